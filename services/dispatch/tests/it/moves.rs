//! Tests of suggestions to idle drivers, with a forecast.

use std::{fs, path::Path};

use chrono::NaiveDate;
use hexcab_chassis::status::reason;
use hexcab_cities::{City, Forecast, Zone, forecast::FORECAST_FILE};
use hexcab_proto::dispatch::v1::{
    self as pb, SuggestionOutcome as Outcome, explain_suggestion_request::What,
};
use hexcab_testkit::eventually;
use hexcab_types::{DriverId, Point};
use tempfile::TempDir;
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{Harness, place};

/// The distance to the zone with expected requests, in steps to the north: two and a half
/// kilometres.
const NORTH: i32 = 25;

/// Changes to the rules of San Francisco: plans are made often, and no suggestion expires during a
/// test.
const RULES: [(&str, &str); 3] = [
    ("every_s = 60", "every_s = 5"),
    ("answer_s = 120", "answer_s = 36000"),
    ("dismissed_rest_s = 900", "dismissed_rest_s = 36000"),
];

/// San Francisco with changed rules, and with a forecast from this day of May 2008 that expects
/// requests only in the north.
pub fn city(counted: u32, change: &[(&str, &str)]) -> TempDir {
    let folder = TempDir::new().unwrap();
    let sf = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../infra/cities/sf");
    let mut rules = fs::read_to_string(sf.join("city.toml")).unwrap();
    for (from, to) in RULES.iter().chain(change) {
        assert!(rules.contains(from), "{from}");
        rules = rules.replacen(from, to, 1);
    }
    fs::write(folder.path().join("city.toml"), rules).unwrap();
    fs::create_dir(folder.path().join("profile")).unwrap();
    for file in fs::read_dir(sf.join("profile")).unwrap() {
        let file = file.unwrap();
        fs::copy(
            file.path(),
            folder.path().join("profile").join(file.file_name()),
        )
        .unwrap();
    }
    let day = NaiveDate::from_ymd_opt(2008, 5, counted).unwrap();
    let zone = |at: Point| Zone {
        cell: at.cell(9).unwrap(),
        at,
    };
    let zones = vec![zone(place(0)), zone(place(NORTH))];
    let id = City::built_in("sf").unwrap().id;
    let mut forecast = Forecast::new(id, "a test".to_owned(), vec![day], zones);
    // The clock of the tests starts at 17:00 UTC. The forecast expects two requests per quarter of
    // an hour for several hours.
    for quarter in 0..40 {
        for _ in 0..2 {
            forecast.count(day, (10 * 4 + quarter) * 900_000, 1);
        }
    }
    forecast.write(&folder.path().join(FORECAST_FILE)).unwrap();
    folder
}

impl Harness {
    pub async fn moving(counted: u32, change: &[(&str, &str)]) -> (Self, TempDir) {
        let folder = city(counted, change);
        let mut harness = Self::without_dispatch().await;
        harness.location.show(harness.clock.clone());
        harness.cities = vec![folder.path().display().to_string()];
        harness.start().await;
        (harness, folder)
    }

    async fn suggested(&self, what: What) -> Result<pb::ExplainSuggestionResponse, Status> {
        let request = pb::ExplainSuggestionRequest { what: Some(what) };
        let mut client = self.dispatch.client.clone();
        Ok(client.explain_suggestion(request).await?.into_inner())
    }

    async fn last_of(&self, driver: DriverId) -> Option<pb::ExplainSuggestionResponse> {
        self.suggested(What::Driver(driver.name())).await.ok()
    }

    pub async fn until_suggested(&self, driver: DriverId) -> pb::SuggestionMade {
        let published = eventually(|| async { self.last_of(driver).await }).await;
        published.suggestion.unwrap()
    }

    async fn until_over(&self, driver: DriverId) -> (Outcome, bool) {
        let over = eventually(|| async { self.last_of(driver).await?.ended }).await;
        (over.outcome(), over.followed)
    }

    async fn answer(
        &self,
        suggestion: &str,
        driver: DriverId,
        request: Uuid,
        follow: bool,
    ) -> Result<(), Status> {
        let request = pb::AnswerSuggestionRequest {
            suggestion: suggestion.to_owned(),
            request_id: request.to_string(),
            driver: driver.name(),
            follow,
        };
        let mut client = self.dispatch.client.clone();
        client.answer_suggestion(request).await.map(|_| ())
    }

    async fn repositioning(&self) -> pb::Repositioning {
        self.status().await.unwrap().repositioning.unwrap()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_driver_gets_a_suggestion_that_can_be_explained() {
    let (harness, _folder) = Harness::moving(23, &[]).await;
    let published = harness.listen();
    let driver = harness.location.driver_at(place(1));
    let made = harness.until_suggested(driver).await;
    assert_eq!(made.destination, Some(place(NORTH).into()));
    assert_eq!(made.position, Some(place(1).into()));
    assert_eq!((made.policy.as_str(), made.horizon_s), ("flow", 1_200));
    assert_eq!(made.reason(), pb::SuggestionReason::MoreRidersThanCabs);
    assert!(
        made.reason_text
            .contains("requests are expected there within 20 minutes"),
        "{}",
        made.reason_text
    );
    let there = &made.considered[0];
    assert_eq!((there.cell, there.cabs), (made.cell, 0));
    assert!((2.0..3.5).contains(&there.expected_requests), "{there:?}");
    assert!(there.worth > made.here.unwrap().worth && there.drive_s == made.drive_s);
    let until_s = made.expire_time.unwrap().seconds - made.occur_time.unwrap().seconds;
    assert_eq!(until_s, 36_000);
    let event = published.first().await;
    assert_eq!(event.kind, "hexcab.dispatch.v1.SuggestionMade");
    assert_eq!(
        (event.key.clone(), event.subject.clone()),
        (driver.to_string(), made.suggestion.clone())
    );
    assert_eq!(event.decode::<pb::SuggestionMade>().unwrap(), made);
    let by_name = harness
        .suggested(What::Suggestion(made.suggestion.clone()))
        .await
        .unwrap();
    assert_eq!((by_name.suggestion, by_name.ended), (Some(made), None));
    let city = harness.repositioning().await;
    assert_eq!(
        (
            city.policy.as_str(),
            city.off.as_str(),
            city.open_suggestions
        ),
        ("flow", "", 1)
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_moving_driver_is_seen_to_follow_and_to_arrive() {
    let (harness, _folder) = Harness::moving(23, &[]).await;
    let driver = harness.location.driver_at(place(1));
    harness.until_suggested(driver).await;
    harness.location.move_to(driver, place(10));
    eventually(|| async { harness.last_of(driver).await.filter(|it| it.followed) }).await;
    harness.location.move_to(driver, place(NORTH));
    assert_eq!(harness.until_over(driver).await, (Outcome::Arrived, true));
    let share = harness.repositioning().await;
    assert_eq!((share.follow_share, share.followed_of), (1.0, 1));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_driver_who_dismissed_a_suggestion_gets_no_other() {
    let (harness, _folder) = Harness::moving(23, &[]).await;
    let driver = harness.location.driver_at(place(1));
    let made = harness.until_suggested(driver).await;
    let yes = Uuid::from_u128(1);
    let no = Uuid::from_u128(2);
    let stranger = harness
        .answer(&made.suggestion, Uuid::from_u128(9).into(), yes, true)
        .await;
    assert_eq!(stranger.unwrap_err().code(), Code::PermissionDenied);
    harness
        .answer(&made.suggestion, driver, no, false)
        .await
        .unwrap();
    harness
        .answer(&made.suggestion, driver, no, false)
        .await
        .unwrap();
    let reused = harness
        .answer(&made.suggestion, driver, no, true)
        .await
        .unwrap_err();
    assert_eq!(reason(&reused).as_deref(), Some("REQUEST_ID_REUSED"));
    let late = harness
        .answer(&made.suggestion, driver, yes, true)
        .await
        .unwrap_err();
    assert_eq!(
        (late.code(), reason(&late).as_deref()),
        (Code::FailedPrecondition, Some("SUGGESTION_OVER"))
    );
    assert_eq!(
        harness.until_over(driver).await,
        (Outcome::Dismissed, false)
    );
    // Other drivers get suggestions in two plans, and this driver gets none.
    for _ in 0..2 {
        let other = harness.location.driver_at(place(2));
        harness.until_suggested(other).await;
        harness.location.leave(other);
        assert_eq!(harness.until_over(other).await.0, Outcome::WentOffline);
    }
    let last = harness.last_of(driver).await.unwrap().suggestion.unwrap();
    assert_eq!(last.suggestion, made.suggestion);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_offer_ends_a_suggestion_and_a_busy_driver_gets_none() {
    let (harness, _folder) = Harness::moving(23, &[]).await;
    let driver = harness.location.driver_at(place(1));
    let made = harness.until_suggested(driver).await;
    let trip = harness.trip.request(place(0)).await;
    assert_eq!(harness.until_offered(trip, 1).await, driver.name());
    assert_eq!(harness.until_over(driver).await, (Outcome::Offered, false));
    harness.trip.accept(trip).await;
    let other = harness.location.driver_at(place(2));
    harness.until_suggested(other).await;
    let last = harness.last_of(driver).await.unwrap().suggestion.unwrap();
    assert_eq!(
        last.suggestion, made.suggestion,
        "a busy driver gets no suggestion"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_city_with_disabled_suggestions_reports_the_reason() {
    for (counted, change, why) in [
        (
            23,
            vec![
                ("suggestions = true", "suggestions = false"),
                ("place_values = true", "place_values = false"),
            ],
            "disable",
        ),
        (23, vec![("suggestions = true", "suggestions = false")], ""),
        (30, vec![], "use only days before"),
    ] {
        let (harness, _folder) = Harness::moving(counted, &change).await;
        let driver = harness.location.driver_at(place(1));
        let off = eventually(|| async {
            let city = harness.repositioning().await;
            (why.is_empty() == city.off.is_empty()).then_some(city.off)
        })
        .await;
        assert!(off.contains(why), "{off}");
        // Wait long enough for several plans.
        let from = harness.clock.now();
        eventually(|| async {
            (harness.clock.now() > from + chrono::TimeDelta::seconds(20)).then_some(())
        })
        .await;
        assert_eq!(harness.last_of(driver).await, None);
        harness.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_running_city_follows_its_switches_and_its_forecast() {
    let off = [
        ("suggestions = true", "suggestions = false"),
        ("place_values = true", "place_values = false"),
    ];
    let (harness, folder) = Harness::moving(23, &off).await;
    let replace = |name: &str, other: TempDir| {
        fs::rename(other.path().join(name), folder.path().join(name)).unwrap();
    };
    let until_off = async |why: &str| {
        eventually(async || {
            harness
                .repositioning()
                .await
                .off
                .contains(why)
                .then_some(())
        })
        .await;
    };
    let driver = harness.location.driver_at(place(1));
    replace("city.toml", city(23, &[]));
    harness.until_suggested(driver).await;

    replace(FORECAST_FILE, city(30, &[]));
    until_off("use only days before").await;
    replace("city.toml", city(23, &off));
    until_off("disable").await;
    harness.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn errors_about_suggestions_have_a_reason() {
    let (harness, _folder) = Harness::moving(23, &[]).await;
    let nobody = DriverId::from(Uuid::from_u128(1));
    for (what, code, why) in [
        (
            What::Driver(nobody.name()),
            Code::NotFound,
            "SUGGESTION_NOT_KEPT",
        ),
        (
            What::Driver("drivers/x".into()),
            Code::InvalidArgument,
            "FIELD_INVALID",
        ),
        (
            What::Suggestion("decisions/1".into()),
            Code::InvalidArgument,
            "FIELD_INVALID",
        ),
    ] {
        let status = harness.suggested(what).await.unwrap_err();
        assert_eq!(
            (status.code(), reason(&status).as_deref()),
            (code, Some(why))
        );
    }
    let gone = format!("suggestions/{}", Uuid::from_u128(7));
    let unknown = harness
        .answer(&gone, nobody, Uuid::from_u128(1), true)
        .await
        .unwrap_err();
    assert_eq!(reason(&unknown).as_deref(), Some("SUGGESTION_NOT_KEPT"));
}
