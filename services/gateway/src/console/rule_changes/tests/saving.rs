//! Saving: two operators, edits by hand, repeated requests, crashes, and undo.

use std::os::unix::fs::{PermissionsExt as _, symlink};

use super::*;

fn undo(number: u32) -> Value {
    json!({"type": "undo", "number": number})
}

#[test]
fn of_two_changes_of_one_version_the_second_is_refused() {
    let folder = Folder::with("");
    let second = folder.change(None, set(BASE, "300"));
    folder.save(None, set(BASE, "250"));
    let refusal = folder.send(&second, Uuid::new_v4());
    assert!(matches!(refusal, Err(Refusal::Outdated)));
    assert_eq!(folder.base_on("2027-03-01"), 250);
}

#[test]
fn nothing_is_saved_while_another_gateway_has_the_lock() {
    let folder = Folder::with("");
    let history = History::new(&folder.editor.file).unwrap();
    let locked = history.lock().unwrap();
    let change = folder.change(None, set(BASE, "250"));
    assert!(matches!(
        folder.send(&change, Uuid::nil()),
        Err(Refusal::Busy)
    ));
    drop(locked);
    folder.send(&change, Uuid::nil()).unwrap();
}

#[test]
fn a_repeated_request_changes_nothing_even_after_an_undo() {
    let folder = Folder::with("");
    let change = folder.change(None, set(BASE, "250"));
    let request_id = Uuid::new_v4();
    folder.send(&change, request_id).unwrap();
    folder.save(None, undo(1));
    assert_eq!(folder.send(&change, request_id).unwrap().number, 1);
    assert_eq!(folder.text(), SF);

    let other = folder.send(&folder.change(None, set(BASE, "260")), request_id);
    assert!(matches!(other, Err(Refusal::RequestReused)));
}

#[test]
fn an_edit_by_hand_is_in_the_history_and_survives_an_undo() {
    let folder = Folder::with("");
    folder.save(None, set(BASE, "250"));
    let by_hand = folder.text().replace("cap = 25000", "cap = 20000");
    folder.write(&by_hand);
    folder.save(None, undo(1));
    let changes = folder.editor.changes(None, 10).unwrap();
    let is_by_hand = changes.iter().map(|entry| entry.request.is_none());
    assert_eq!(is_by_hand.collect::<Vec<_>>(), [false, true, false]);
    assert_eq!(changes[1].differences.values[0].key, "surge.cap");
    folder.save(None, undo(3));
    assert_eq!(folder.text(), by_hand);
}

#[test]
fn a_file_that_the_services_refuse_is_not_overwritten() {
    let folder = Folder::with("");
    let change = folder.change(None, set(BASE, "250"));
    for (old, new) in [("cap = 25000", "cap = 2.5"), ("\"USD\"", "\"EUR\"")] {
        folder.write(&SF.replace(old, new));
        let refusal = folder.send(&change, Uuid::new_v4());
        assert!(matches!(refusal, Err(Refusal::FileRefused(_))), "{new}");
    }
}

#[test]
fn an_undo_cannot_remove_a_product_of_the_running_services() {
    let mut folder = Folder::with("");
    folder.save(None, set(BASE, "250"));
    folder.write(&folder.text().replace("id = \"xl\"", "id = \"van\""));
    folder.editor.in_effect = City::parse(CITY_FILE, &folder.text()).unwrap();
    let refusal = folder.draft(None, undo(1));
    assert!(matches!(refusal, Err(Refusal::NeedsRestart(_))));
}

#[test]
fn after_a_crash_the_history_has_a_change_only_if_the_file_has_it() {
    for (is_replaced, count) in [(true, 1), (false, 0)] {
        let folder = Folder::with("");
        folder.save(None, set(BASE, "250"));
        let history = folder.directory.path().join("history");
        let entry = fs::read_dir(&history)
            .unwrap()
            .map(|file| file.unwrap().path())
            .find(|path| path.extension().is_some());
        fs::rename(entry.unwrap(), history.join("pending.json")).unwrap();
        if !is_replaced {
            folder.write(SF);
        }
        assert_eq!(folder.editor.changes(None, 10).unwrap().len(), count);
    }
}

#[test]
fn the_file_keeps_its_permissions_and_a_link_stays_a_link() {
    let folder = Folder::with("");
    let link = folder.directory.path().join(CITY_FILE);
    let target = folder.directory.path().join("rules.toml");
    fs::rename(&link, &target).unwrap();
    symlink(&target, &link).unwrap();
    fs::set_permissions(&target, fs::Permissions::from_mode(0o664)).unwrap();
    folder.save(None, set(BASE, "250"));
    assert!(link.is_symlink());
    assert_eq!(
        target.metadata().unwrap().permissions().mode() & 0o777,
        0o664
    );
}

#[test]
fn the_first_change_of_a_built_in_city_creates_its_file() {
    let mut folder = Folder::with("");
    folder.editor.file = RulesFile::new("sf", Some(&folder.directory.path().join("rules")));
    assert!(folder.editor.is_writable());
    folder.save(None, set(BASE, "250"));
    assert!(folder.directory.path().join("rules/sf/city.toml").is_file());
    assert_eq!(folder.base_on("2027-03-01"), 250);
}

#[test]
fn the_company_and_a_new_product_are_saved() {
    let folder = Folder::with("");
    folder.save(None, set("company.post_code", "01067"));
    folder.save(None, set("company.address", "1 Main St\nSan Francisco"));
    let product = serde_json::json!({"id": "van", "name": "Van", "seats": 8, "like": "xl"});
    folder.save(
        None,
        serde_json::json!({"type": "add_product", "product": product}),
    );
    let city = City::parse(CITY_FILE, &folder.text()).unwrap();
    assert_eq!(city.company.post_code, "01067");
    assert_eq!(city.company.address, ["1 Main St", "San Francisco"]);
    let [_, xl, .., van] = &city.products[..] else {
        panic!("{:?}", city.products);
    };
    assert_eq!((van.id.as_str(), &van.fare), ("van", &xl.fare));
}
