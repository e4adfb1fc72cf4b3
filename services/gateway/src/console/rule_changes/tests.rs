//! Changes of the rules of San Francisco in a temporary folder.

use std::fs;

use serde_json::{Value, json};
use tempfile::TempDir;

use super::{comparison::Length, *};

mod saving;

const SF: &str = include_str!("../../../../../infra/cities/sf/city.toml");
const BASE: &str = "products.standard.fare.base_minor";
const TEN_KM: Length = Length {
    distance_m: 10_000,
    duration_s: 1_200,
};

struct Folder {
    directory: TempDir,
    editor: Editor,
}

impl Folder {
    /// The city on Monday, 1 March 2027, with more lines at the end of its file.
    fn with(more: &str) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let text = format!("{SF}{more}");
        fs::write(directory.path().join(CITY_FILE), &text).unwrap();
        let editor = Editor {
            file: RulesFile::new(directory.path().to_str().unwrap(), None),
            in_effect: City::parse(CITY_FILE, &text).unwrap(),
            now: "2027-03-01T20:00:00Z".parse().unwrap(),
        };
        Self { directory, editor }
    }

    fn change(&self, from: Option<&str>, edit: Value) -> Change {
        Change {
            version: self.editor.present().unwrap().version(),
            from: from.map(day),
            edit: serde_json::from_value(edit).unwrap(),
        }
    }

    fn draft(&self, from: Option<&str>, edit: Value) -> Result<Draft, Refusal> {
        self.editor.draft(&self.change(from, edit))
    }

    fn send(&self, change: &Change, request_id: Uuid) -> Result<Entry, Refusal> {
        self.editor.save(change, request_id, Uuid::nil().into())
    }

    fn save(&self, from: Option<&str>, edit: Value) -> Entry {
        self.send(&self.change(from, edit), Uuid::new_v4()).unwrap()
    }

    fn text(&self) -> String {
        self.editor.file.text().unwrap()
    }

    fn write(&self, text: &str) {
        fs::write(self.directory.path().join(CITY_FILE), text).unwrap();
    }

    fn base_on(&self, date: &str) -> i64 {
        let city = self.editor.present().unwrap().city;
        city.products[0].fare_on(day(date)).base_minor
    }

    fn tariff_names(&self) -> Vec<String> {
        let tariffs = self.editor.present().unwrap().city.tariffs;
        tariffs.into_iter().map(|tariff| tariff.name).collect()
    }
}

fn day(text: &str) -> NaiveDate {
    text.parse().unwrap()
}

fn set(key: &str, value: &str) -> Value {
    json!({"type": "set_values", "values": [{"key": key, "value": value}]})
}

fn night(per_km_minor: i64) -> Value {
    json!({"name": "Night", "products": ["standard"], "hours": ["22:00-06:00"], "per_km_minor": per_km_minor})
}

fn add(tariff: Value) -> Value {
    json!({"type": "add_tariff", "tariff": tariff})
}

#[test]
fn a_new_value_changes_nothing_else_in_the_file() {
    let folder = Folder::with("");
    folder.save(None, set("products.standard.fare.tax", "400"));
    assert_eq!(folder.text(), SF.replacen("tax = 325", "tax = 400", 1));
}

#[test]
fn a_small_share_is_written_in_percent() {
    let folder = Folder::with("");
    let draft = folder
        .draft(None, set("products.xl.fare.tax", "5"))
        .unwrap();
    assert_eq!(draft.after.city.products[1].fare.tax.0, 5);
}

#[test]
fn a_fare_with_a_date_counts_from_that_day_in_any_order_of_saving() {
    let folder = Folder::with("");
    folder.save(Some("2027-06-01"), set(BASE, "300"));
    folder.save(Some("2027-04-01"), set(BASE, "240"));
    let entry = folder.save(Some("2027-04-01"), set(BASE, "250"));
    let days = ["2027-03-31", "2027-04-01", "2027-05-31", "2027-06-01"];
    assert_eq!(days.map(|date| folder.base_on(date)), [220, 250, 250, 300]);
    assert_eq!(
        serde_json::to_value(entry.differences.values).unwrap(),
        json!([{"key": BASE, "from": "2027-04-01", "before": "240", "after": "250"}])
    );

    let cancel = json!({"type": "cancel_planned", "product": "standard", "date": "2027-04-01"});
    folder.save(None, cancel);
    assert_eq!(days.map(|date| folder.base_on(date)), [220, 220, 220, 300]);
}

#[test]
fn a_change_of_an_earlier_day_does_not_hide_a_value_that_counts_at_once() {
    let folder = Folder::with("\n[[products.changes]]\nfrom = 2027-01-01\nbase_minor = 230\n");
    let draft = folder.draft(None, set("products.accessible.fare.base_minor", "260"));
    let fare = draft.unwrap().after.city.products[2].fare_on(day("2027-03-01"));
    assert_eq!(fare.base_minor, 260);
}

#[test]
fn changes_that_the_services_would_refuse_or_misread_are_refused() {
    let folder = Folder::with("");
    for (from, edit, expected) in [
        (None, set(BASE, "-1"), "must be 0 to"),
        (None, set(BASE, "2.50"), "base_minor"),
        (None, set("surge.cap", "9000"), "surge.cap must be"),
        (None, set("surge.top", "1"), "unknown field"),
        (None, set("currency", "EUR"), "only in city.toml"),
        (None, set("products.xl.id", "van"), "only in city.toml"),
        (None, set("products.xl.name", " "), "must not be empty"),
        (None, set("products.van.seats", "8"), "no product"),
        (Some("2027-02-28"), set(BASE, "250"), "before today"),
        (Some("2027-04-01"), set("surge.cap", "20000"), "at once"),
        (None, json!({"type": "undo", "number": 7}), "no change 7"),
    ] {
        let refusal = folder.draft(from, edit).unwrap_err().to_string();
        assert!(refusal.contains(expected), "{refusal}");
    }
}

#[test]
fn a_name_stays_text() {
    let folder = Folder::with("");
    for name in ["7", "XL\"\nseats = 9"] {
        let draft = folder.draft(None, set("products.xl.name", name)).unwrap();
        assert_eq!(draft.after.city.products[1].name, name);
    }
}

#[test]
fn a_new_tariff_goes_above_the_others_unless_it_would_hide_one() {
    let folder = Folder::with("");
    folder.save(None, add(night(125)));
    let late = json!({"name": "Late", "hours": ["01:00-04:00"], "products": ["standard"], "per_km_minor": 150});
    folder.save(None, add(late));
    let evening = json!({"name": "Evening", "hours": ["18:00-05:00"], "base_minor": 300});
    folder.save(None, add(evening));
    assert_eq!(folder.tariff_names(), ["Late", "Evening", "Night"]);

    let moved = json!({"type": "move_tariff", "position": 2, "above": 1});
    assert!(folder.save(None, moved).differences.is_reordered);
    assert_eq!(folder.tariff_names(), ["Late", "Night", "Evening"]);
}

#[test]
fn tariffs_that_contradict_each_other_have_their_own_reasons() {
    let folder = Folder::with("");
    folder.save(None, add(night(125)));
    let twice = folder.draft(None, add(night(130)));
    assert!(matches!(twice, Err(Refusal::TariffNeverApplies(_))));
    let same_name = folder.draft(None, add(json!({"name": "Night", "surcharge_minor": 100})));
    assert!(matches!(same_name, Err(Refusal::TariffNameTaken(_))));
}

#[test]
fn a_tariff_that_changes_on_a_date_keeps_its_price_until_the_day_before() {
    let folder = Folder::with("");
    folder.save(None, add(night(125)));
    let replace = json!({"type": "replace_tariff", "position": 0, "tariff": night(140)});
    folder.save(Some("2027-04-01"), replace);
    let remove = json!({"type": "remove_tariff", "position": 1});
    folder.save(Some("2027-05-01"), remove);
    let tariffs = folder.editor.present().unwrap().city.tariffs;
    let found: Vec<Value> = tariffs
        .iter()
        .map(|tariff| json!([tariff.from, tariff.until, tariff.per_km_minor]))
        .collect();
    let expected = [
        json!([null, "2027-03-31", 125]),
        json!(["2027-04-01", "2027-04-30", 140]),
    ];
    assert_eq!(found, expected);
}

#[test]
fn a_changed_tariff_keeps_its_comments() {
    let lines = "\n# By order of the town.\n[[tariffs]]\nname = \"Night\"\nproducts = [\"standard\"]\nhours = \"22:00-06:00\"\n\
                 per_km_minor = 125 # since 2020\n";
    let folder = Folder::with(lines);
    let replace = json!({"type": "replace_tariff", "position": 0, "tariff": night(140)});
    folder.save(None, replace);
    assert_eq!(
        folder.text(),
        format!("{SF}{}", lines.replace("125", "140"))
    );
}

#[test]
fn an_example_is_a_ride_to_which_the_new_tariff_applies() {
    let folder = Folder::with("\n[holidays]\nChristmas = \"12-25\"\n");
    let examples = |tariff| {
        let draft = folder.draft(None, add(tariff)).unwrap();
        serde_json::to_value(comparison::examples(&draft, TEN_KM, day("2027-03-01"))).unwrap()
    };
    assert_eq!(
        examples(night(125)),
        json!([{"product": "standard", "date": "2027-03-01", "time": "23:00", "before_minor": 2_318, "after_minor": 2_628}])
    );
    let holiday = examples(json!({"name": "Holiday", "days": ["holiday"], "surcharge_bp": 2_000}));
    assert_eq!(holiday[0]["date"], "2027-12-25");
    assert_eq!(holiday[0]["after_minor"], 2_721);
}
