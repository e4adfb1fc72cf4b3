//! Which messages of driver apps are read, and which are refused.

use super::*;

const IDS: &str = r#""request_id":"7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f","trip":"7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e60""#;

fn step(rest: &str) -> Step {
    let text = format!("{{{IDS},{rest}}}");
    match parse(&text) {
        DriverInput::Command(command) => command.step,
        other @ (DriverInput::Ping(_)
        | DriverInput::SuggestionReply(_)
        | DriverInput::Listen(_)
        | DriverInput::Acknowledge(_)
        | DriverInput::Renew { .. }
        | DriverInput::Invalid(_)) => {
            panic!("{text}: {other:?}")
        }
    }
}

#[test]
fn every_command_is_read() {
    let position = hexcab_types::Point::from_degrees(37.5, -122.5).unwrap();
    assert_eq!(
        step(r#""type":"accept","epoch":2"#),
        Step::Accept { epoch: 2 }
    );
    assert_eq!(
        step(r#""type":"decline","epoch":2"#),
        Step::Decline { epoch: 2 }
    );
    assert_eq!(
        step(r#""type":"arrive","lat":37.5,"lon":-122.5,"accuracy_m":64.8"#),
        Step::Arrive {
            position,
            accuracy_m: 65
        }
    );
    assert_eq!(
        step(r#""type":"start","code":"1234""#),
        Step::Start {
            code: "1234".to_owned()
        }
    );
    assert_eq!(
        step(r#""type":"complete","lat":37.5,"lon":-122.5"#),
        Step::Complete(Completion {
            position: Some(position),
            ..Completion::default()
        })
    );
    assert_eq!(
        step(
            r#""type":"complete","lat":37.5,"lon":-122.5,"metered":{"amount_minor":2380,"currency":"EUR"}"#
        ),
        Step::Complete(Completion {
            position: Some(position),
            metered: Some(hexcab_proto::common::v1::Money {
                amount_minor: 2_380,
                currency_code: "EUR".to_owned(),
            }),
            ..Completion::default()
        })
    );
    assert_eq!(
        step(r#""type":"start""#),
        Step::Start {
            code: String::new()
        }
    );
    assert_eq!(step(r#""type":"release""#), Step::Release);
    assert_eq!(step(r#""type":"no_show""#), Step::NoShow);
}

#[test]
fn a_completion_has_its_costs_and_how_it_was_paid() {
    let amount = r#"{"amount_minor":875,"currency":"USD"}"#;
    let Step::Complete(completion) = step(&format!(
        r#""type":"complete","lat":1,"lon":1,"paid_with":"terminal","toll":{amount},"costs":[{{"kind":"parking","amount":{amount}}}]"#
    )) else {
        panic!("another step")
    };
    let kinds: Vec<&str> = completion.extras.iter().map(|extra| &*extra.kind).collect();
    assert_eq!(kinds, ["toll", "parking"]);
    assert_eq!(completion.paid_with, PaymentMethod::Terminal);
}

#[test]
fn a_completion_has_the_time_of_its_tap_and_what_the_driver_says_about_the_amount() {
    let text = format!(
        r#"{{{IDS},"type":"complete","lat":1,"lon":1,"recorded_at_ms":7,"is_unpaid":true,"is_amount_confirmed":false}}"#
    );
    let DriverInput::Command(command) = parse(&text) else {
        panic!("{text}")
    };
    assert_eq!(command.recorded_ms, Some(7));
    let Step::Complete(completion) = command.step else {
        panic!("another step")
    };
    assert!(completion.is_unpaid);
    assert_eq!(completion.is_amount_confirmed, Some(false));
}

#[test]
fn replies_to_suggestions_are_read() {
    for (word, follow) in [("follow", true), ("dismiss", false)] {
        let text = format!(
            r#"{{"type":"{word}","request_id":"7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f","suggestion":"7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e60"}}"#
        );
        let DriverInput::SuggestionReply(answer) = parse(&text) else {
            panic!("{text}")
        };
        assert_eq!(answer.follow, follow);
    }
}

#[test]
fn requests_for_messages_are_read() {
    for (text, input) in [
        (r#"{"type":"listen"}"#, DriverInput::Listen(0)),
        (r#"{"type":"listen","since":7}"#, DriverInput::Listen(7)),
        (
            r#"{"type":"acknowledge","seq":7}"#,
            DriverInput::Acknowledge(7),
        ),
    ] {
        assert_eq!(parse(text), input, "{text}");
    }
}

#[test]
fn a_ping_is_read() {
    let text = r#"{"type":"ping","lat":37.5,"lon":-122.5,"recorded_at_ms":7,"status":"en_route","heading_deg":90}"#;
    let DriverInput::Ping(ping) = parse(text) else {
        panic!("{text}")
    };
    let driver = DriverId::from(uuid::Uuid::from_u128(7));
    let ping = ping.ping(driver).unwrap();
    assert_eq!(
        (ping.driver_id, ping.lat_e7, ping.heading_deg),
        (driver.uuid().into_bytes().to_vec(), 375_000_000, 90)
    );
    assert_eq!(ping.status, i32::from(DriverStatus::EnRoute));
}

#[test]
fn fractions_and_unknown_values_of_phones_are_accepted() {
    let ping = |measured: &str| {
        let text = format!(
            r#"{{"type":"ping","lat":37.5,"lon":-122.5,"recorded_at_ms":1716998400123.6,"status":"AVAILABLE",{measured}}}"#
        );
        let DriverInput::Ping(ping) = parse(&text) else {
            panic!("{text}")
        };
        let ping = ping.ping(DriverId::from(uuid::Uuid::from_u128(7)));
        ping.map(|ping| {
            assert_eq!(ping.record_time_ms, 1_716_998_400_124);
            (ping.heading_deg, ping.speed_cm_s, ping.accuracy_m)
        })
    };
    let fractions = ping(r#""heading_deg":271.4,"speed_cm_s":310.5,"accuracy_m":4.7"#);
    assert_eq!(fractions, Ok((271, 311, 5)));
    let still = ping(r#""heading_deg":-1,"speed_cm_s":-1"#);
    assert_eq!(still, Ok((u32::MAX, u32::MAX, 0)));
    let unknown = ping(r#""heading_deg":null,"speed_cm_s":900,"accuracy_m":null"#);
    assert_eq!(
        unknown,
        Ok((u32::MAX, 900, 0)),
        "an unknown heading is not sent as north"
    );
    let none = ping(r#""accuracy_m":-1"#).unwrap_err();
    assert_eq!(none.reason, "POSITION_MISSING");
}

#[test]
fn invalid_messages_are_refused() {
    let off_earth = format!(r#"{{{IDS},"type":"arrive","lat":91,"lon":0}}"#);
    let stranger = format!(r#"{{{IDS},"type":"accept","epoch":1,"driver":"someone"}}"#);
    for text in [
        "",
        "hello",
        "[]",
        "{}",
        r#"{"type":"dance"}"#,
        r#"{"type":"accept","trip":"7"}"#,
        r#"{"type":"ping","lat":1,"lon":1,"recorded_at_ms":1,"status":"dancing"}"#,
        r#"{"type":"ping","lat":1,"lon":1,"recorded_at_ms":1,"status":"available","driver":"someone"}"#,
        &off_earth,
        &stranger,
    ] {
        assert!(matches!(parse(text), DriverInput::Invalid(_)), "{text}");
    }
}
