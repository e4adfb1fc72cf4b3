//! Tests of what replaces a photo, and of when it is deleted.

use chrono::TimeDelta;

use super::*;
use crate::drivers::domain::driver::{
    Changes,
    tests::{applicant, document, operator, signed_in},
};

fn day(number: i64) -> Timestamp {
    Timestamp::UNIX_EPOCH + TimeDelta::days(number)
}

fn licence() -> Subject {
    Subject::DocumentFront("driving_licence".parse().unwrap())
}

fn car() -> Subject {
    Subject::Vehicle("7abc-123".parse().unwrap())
}

fn add(driver: &mut Driver, id: u128, subject: Subject) {
    let id = Uuid::from_u128(id);
    driver.add_photo(id, subject, day(0)).unwrap();
}

/// Approves what there is. Photos of documents are kept until day 365.
fn approve(driver: &mut Driver) {
    driver
        .approve_with_photos(operator(), Some(0), day(365))
        .unwrap();
}

/// The id and the state of each photo, and the day of its deletion.
fn photos(driver: &Driver) -> Vec<(u128, &'static str, Option<i64>)> {
    let summary = |photo: &Photo| {
        let deleted = photo.delete_at.map(|at| (at - day(0)).num_days());
        (photo.id.as_u128(), photo.state.as_str(), deleted)
    };
    let application = driver.application.as_ref().unwrap();
    application.photos.iter().map(summary).collect()
}

#[test]
fn a_photo_shows_something_that_the_driver_has_submitted() {
    let add = |mut driver: Driver, subject| driver.add_photo(Uuid::max(), subject, day(0));
    assert_eq!(add(signed_in(), Subject::Face), Err(Refusal::NotApplied));
    let permit = Subject::DocumentBack("permit".parse().unwrap());
    assert_eq!(
        add(applicant(), permit),
        Err(Refusal::PhotoOfUnknownDocument)
    );
    let other = Subject::Vehicle("8XYZ999".parse().unwrap());
    assert_eq!(add(applicant(), other), Err(Refusal::PhotoOfUnknownVehicle));
}

#[test]
fn an_approved_photo_stays_until_its_successor_is_approved() {
    let mut driver = applicant();
    add(&mut driver, 1, Subject::Face);
    add(&mut driver, 2, Subject::Face);
    assert_eq!(photos(&driver), [(2, "WAITING", Some(90))]);
    approve(&mut driver);
    add(&mut driver, 3, Subject::Face);
    assert_eq!(
        photos(&driver),
        [(2, "APPROVED", None), (3, "WAITING", Some(90))]
    );
    approve(&mut driver);
    assert_eq!(photos(&driver), [(3, "APPROVED", None)]);
}

#[test]
fn an_approval_without_a_version_approves_no_photo() {
    let mut driver = applicant();
    add(&mut driver, 1, Subject::Face);
    driver
        .approve_with_photos(operator(), None, day(365))
        .unwrap();
    assert_eq!(photos(&driver), [(1, "WAITING", Some(90))]);
}

#[test]
fn the_photo_of_a_document_is_deleted_after_its_check_or_with_the_document() {
    let mut driver = applicant();
    add(&mut driver, 1, licence());
    approve(&mut driver);
    // A later approval does not keep it longer.
    driver
        .approve_with_photos(operator(), Some(0), day(400))
        .unwrap();
    assert_eq!(photos(&driver), [(1, "APPROVED", Some(365))]);
    let renewed = Changes {
        documents: vec![document("driving_licence", 2037)],
        ..Changes::default()
    };
    driver.submit(renewed, day(1)).unwrap();
    approve(&mut driver);
    assert!(photos(&driver).is_empty());
}

#[test]
fn the_photo_of_a_vehicle_is_deleted_with_the_vehicle() {
    let mut driver = applicant();
    add(&mut driver, 1, car());
    add(&mut driver, 2, Subject::Face);
    driver.remove_vehicle(&"7ABC123".parse().unwrap());
    assert_eq!(photos(&driver), [(2, "WAITING", Some(90))]);
}

#[test]
fn a_rejected_photo_is_not_approved_and_the_next_one_replaces_it() {
    let mut driver = applicant();
    add(&mut driver, 1, Subject::Face);
    let reject = |driver: &mut Driver, id| driver.reject_photo(Uuid::from_u128(id), "dark", day(2));
    assert_eq!(reject(&mut driver, 7), Err(Refusal::PhotoUnknown));
    reject(&mut driver, 1).unwrap();
    approve(&mut driver);
    assert_eq!(photos(&driver), [(1, "REJECTED", Some(32))]);
    add(&mut driver, 2, Subject::Face);
    approve(&mut driver);
    assert_eq!(photos(&driver), [(2, "APPROVED", None)]);
    assert_eq!(reject(&mut driver, 2), Err(Refusal::PhotoApproved));
}

#[test]
fn the_photos_of_a_suspended_driver_are_deleted_unless_the_suspension_ends() {
    let mut driver = applicant();
    add(&mut driver, 1, Subject::Face);
    add(&mut driver, 2, licence());
    approve(&mut driver);
    add(&mut driver, 3, car());
    // The second suspension does not keep them longer.
    for today in [day(5), day(20)] {
        driver
            .suspend_with_photos(operator(), "why".to_owned(), today)
            .unwrap();
        let expected = [
            (1, "APPROVED", Some(35)),
            (2, "APPROVED", Some(365)),
            (3, "WAITING", Some(35)),
        ];
        assert_eq!(photos(&driver), expected);
    }
    approve(&mut driver);
    let expected = [
        (1, "APPROVED", None),
        (2, "APPROVED", Some(365)),
        (3, "APPROVED", None),
    ];
    assert_eq!(photos(&driver), expected);
}

#[test]
fn only_an_operator_deletes_an_approved_photo() {
    let mut driver = applicant();
    add(&mut driver, 1, Subject::Face);
    approve(&mut driver);
    add(&mut driver, 2, Subject::Face);
    let mut delete = |id, by| driver.delete_photo(Uuid::from_u128(id), by);
    assert_eq!(delete(1, DeletedBy::Driver), Err(Refusal::PhotoApproved));
    assert_eq!(delete(2, DeletedBy::Driver), Ok(()));
    assert_eq!(delete(1, DeletedBy::Operator), Ok(()));
    assert!(photos(&driver).is_empty());
}

#[test]
fn the_number_of_photos_is_limited_but_one_can_still_be_replaced() {
    let mut driver = signed_in();
    let kinds = || (0..PHOTOS_MAX).map(|number| format!("kind_{number}"));
    let changes = Changes {
        name: Some(crate::drivers::domain::driver::tests::name("Ana")),
        documents: kinds().map(|kind| document(&kind, 2027)).collect(),
        ..Changes::default()
    };
    driver.submit(changes, day(0)).unwrap();
    for (id, kind) in (1..).zip(kinds()) {
        add(
            &mut driver,
            id,
            Subject::DocumentFront(kind.parse().unwrap()),
        );
    }
    let more = driver.add_photo(Uuid::max(), Subject::Face, day(0));
    assert_eq!(more, Err(Refusal::TooManyPhotos));
    add(
        &mut driver,
        99,
        Subject::DocumentFront("kind_0".parse().unwrap()),
    );
}
