//! A driver who gets a suggestion where to wait.

use super::*;

fn suggestion() -> hexcab_client::wire::Suggestion {
    hexcab_client::wire::Suggestion {
        suggestion: Uuid::from_u128(9),
        expires_at: at(120),
        destination: point(37.80).into(),
    }
}

/// The distance that was driven for this purpose, in metres.
fn driven(test_driver: &TestDriver, what: DrivePurpose) -> u64 {
    let recorded = test_driver.recorded.borrow();
    recorded
        .events
        .iter()
        .map(|event| {
            if let DriverEvent::Drove(of, metres) = event
                && *of == what
            {
                *metres
            } else {
                0
            }
        })
        .sum()
}

#[test]
fn a_driver_who_follows_a_suggestion_confirms_it_and_drives_there() {
    let mut test_driver = test_driver(OfferAnswer::Accept);
    test_driver.driver.on_suggestion(&suggestion(), at(0));
    let suggested = Uuid::from_u128(9);
    let command = test_driver
        .driver
        .step(at(0))
        .map(|(_, command)| command.clone());
    assert_eq!(
        command,
        Some(Command::Follow {
            suggestion: suggested
        })
    );
    assert_eq!(
        test_driver.driver.step(at(0)),
        None,
        "the answer is sent only once"
    );
    assert!(test_driver.driver.is_free());
    assert_eq!(test_driver.driver.status(), Status::Available);
    assert_eq!(test_driver.driver.motion(at(30)).at, point(37.78));
    assert_eq!(test_driver.driver.due(), Some(at(60)));
    assert_eq!(test_driver.driver.step(at(60)), None);
    assert_eq!(test_driver.driver.phase(), &Phase::Idle);
    assert_eq!(test_driver.driver.motion(at(61)).at, point(37.80));
    let distance_m = point(37.76).distance_m(point(37.80));
    assert!((driven(&test_driver, DrivePurpose::Reposition) as f64 - distance_m).abs() < 2.0);
    assert!(
        test_driver
            .recorded
            .borrow()
            .events
            .contains(&DriverEvent::Repositioned)
    );
}

#[test]
fn a_repositioning_driver_keeps_driving_until_the_offer_is_accepted() {
    let mut test_driver = test_driver(OfferAnswer::Accept);
    test_driver.driver.on_suggestion(&suggestion(), at(0));
    test_driver.driver.step(at(0));
    test_driver.driver.on_offer(offer(1), at(3));
    assert!(matches!(
        test_driver.driver.phase(),
        Phase::Considering { .. }
    ));
    assert_eq!(test_driver.driver.motion(at(3)).at, point(37.762));
    assert_eq!(test_driver.driver.motion(at(6)).at, point(37.764));
    test_driver.succeeds("accept", at(6));
    let ahead = hexcab_road::Movement {
        heading_deg: 0,
        age_s: 0.0,
    };
    let driving = Origin {
        at: point(37.764),
        movement: Some(ahead),
    };
    let starts = test_driver.recorded.borrow().starts.clone();
    assert_eq!(starts, [Origin::standing(point(37.76)), driving]);
    let distance_m = point(37.76).distance_m(point(37.764));
    assert!((driven(&test_driver, DrivePurpose::Reposition) as f64 - distance_m).abs() < 2.0);
}

#[test]
fn a_declined_or_ignored_offer_does_not_end_a_repositioning_drive() {
    for answer in [OfferAnswer::Decline, OfferAnswer::Ignore] {
        let mut test_driver = test_driver(answer);
        test_driver.driver.on_suggestion(&suggestion(), at(0));
        test_driver.driver.step(at(0));
        test_driver.driver.on_offer(offer(1), at(3));
        match answer {
            OfferAnswer::Decline => test_driver.succeeds("decline", at(6)),
            OfferAnswer::Accept | OfferAnswer::Ignore => {
                assert_eq!(test_driver.next_command(at(20)), None)
            }
        }
        assert_eq!(test_driver.driver.motion(at(30)).at, point(37.78));
        assert_eq!(test_driver.driver.step(at(60)), None);
        assert_eq!(test_driver.driver.phase(), &Phase::Idle);
        assert_eq!(test_driver.driver.motion(at(61)).at, point(37.80));
        let distance_m = point(37.76).distance_m(point(37.80));
        assert!((driven(&test_driver, DrivePurpose::Reposition) as f64 - distance_m).abs() < 2.0);
    }
}

#[test]
fn a_driver_who_dismisses_or_ignores_a_suggestion_stays() {
    for (answer, expected) in [
        (
            SuggestionAnswer::Dismiss,
            Some(Command::Dismiss {
                suggestion: Uuid::from_u128(9),
            }),
        ),
        (SuggestionAnswer::Ignore, None),
    ] {
        let mut test_driver = test_driver_with(OfferAnswer::Accept, answer);
        test_driver.driver.on_suggestion(&suggestion(), at(0));
        let command = test_driver
            .driver
            .step(at(0))
            .map(|(_, command)| command.clone());
        assert_eq!(command, expected);
        assert_eq!(test_driver.driver.phase(), &Phase::Idle);
        assert_eq!(test_driver.driver.motion(at(60)).at, point(37.76));
    }
}

#[test]
fn expired_suggestions_and_those_during_an_offer_are_ignored() {
    let mut test_driver = test_driver(OfferAnswer::Accept);
    test_driver.driver.on_suggestion(&suggestion(), at(120));
    assert_eq!(
        test_driver.driver.phase(),
        &Phase::Idle,
        "the suggestion has expired"
    );
    test_driver.driver.on_offer(offer(1), at(0));
    test_driver.driver.on_suggestion(&suggestion(), at(1));
    assert!(matches!(
        test_driver.driver.phase(),
        Phase::Considering { .. }
    ));
    assert!(
        !test_driver
            .recorded
            .borrow()
            .events
            .iter()
            .any(|event| matches!(event, DriverEvent::Suggested(_)))
    );
}
