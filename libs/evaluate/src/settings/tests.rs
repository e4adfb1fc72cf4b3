//! Tests that each setting changes only its own value, and that errors name the setting.

use super::*;

fn set(evaluation: &mut Evaluation, text: &str) -> Result<(), SettingError> {
    evaluation.set(text.parse()?)
}

#[test]
fn each_setting_changes_a_different_value() {
    let mut seen = vec![];
    for name in names() {
        let mut evaluation = Evaluation::default();
        let value = if name == "takeover" { "false" } else { "0.75" };
        set(&mut evaluation, &format!("{name}={value}")).unwrap();
        let now = (evaluation.options, evaluation.flow);
        assert!(
            now != (Evaluation::default().options, Evaluation::default().flow)
                && !seen.contains(&now),
            "{name}"
        );
        seen.push(now);
    }
}

#[test]
fn settings_have_the_names_of_city_toml() {
    let mut evaluation = Evaluation::default();
    for text in ["rider_worth_s = 6000", "near_s=90", "min_gain_s=25"] {
        set(&mut evaluation, text).unwrap();
    }
    assert_eq!(
        (evaluation.flow.value_s, evaluation.flow.near_s),
        (6_000.0, 90.0)
    );
    assert_eq!(evaluation.options.swap_price_s, 25.0);
}

#[test]
fn the_last_value_of_a_setting_is_used_and_reported() {
    let mut evaluation = Evaluation::default();
    for text in ["near_s=90", "end_weight=0.3", "near_s=60"] {
        set(&mut evaluation, text).unwrap();
    }
    assert_eq!(evaluation.flow.near_s, 60.0);
    let reported: Vec<String> = evaluation.set.iter().map(ToString::to_string).collect();
    assert_eq!(reported, ["end_weight=0.3", "near_s=60"]);
}

#[test]
fn the_error_for_an_invalid_setting_names_it() {
    let mut evaluation = Evaluation::default();
    for (text, why) in [
        (
            "near_s",
            "\"near_s\" is not a setting; write it as NAME=VALUE",
        ),
        ("value_s=1", "no setting \"value_s\"; use one of max_eta_s,"),
        (
            "near_s=much",
            "near_s=much: the value must be a number, 0 or more",
        ),
        (
            "near_s=-1",
            "near_s=-1: the value must be a number, 0 or more",
        ),
        ("end_weight=inf", "end_weight=inf: the value must be"),
        ("end_weight=NaN", "end_weight=NaN: the value must be"),
        (
            "rider_worth_s=0",
            "rider_worth_s=0: the value must be a number, more than 0",
        ),
        (
            "around_weight=1.5",
            "around_weight=1.5: the value must be a number, 0 to 1",
        ),
        (
            "takeover=yes",
            "takeover=yes: the value must be true or false",
        ),
    ] {
        let error = set(&mut evaluation, text).unwrap_err().to_string();
        assert!(error.contains(why), "{text}: {error}");
    }
    assert!(evaluation.set.is_empty());
    assert_eq!(evaluation.flow, Evaluation::default().flow);
}
