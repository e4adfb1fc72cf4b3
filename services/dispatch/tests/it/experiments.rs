//! Tests of a city with an experiment, which alternates two policies by time and place.

use std::{fs, path::Path};

use hexcab_cities::City;
use hexcab_matching::{Arm, Switchback};
use hexcab_proto::{
    convert::timestamp,
    dispatch::v1::{DecisionMade, explain_offer_request::What},
    trip::v1::State,
};
use hexcab_testkit::eventually;
use hexcab_types::{DriverId, Point, TripId};
use tempfile::TempDir;

use crate::{Harness, place};

/// San Francisco with an experiment. Each cell with edges of half a kilometre has one policy for
/// the whole day.
const RULES: &str = "
[dispatch.experiment]
id = \"night\"
arms = [\"batched\", \"swaps\"]
period_s = 86400
cell_resolution = 8
seed = 3
";

/// San Francisco with further rules.
pub fn city_with(more: &str) -> TempDir {
    let folder = TempDir::new().unwrap();
    let sf = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../infra/cities/sf");
    let rules = fs::read_to_string(sf.join("city.toml")).unwrap();
    // No swap expires while a test waits for a processor.
    let rules = rules.replace(
        "offer_ttl_s = 15\nrequest_ttl_s = 480",
        "offer_ttl_s = 3600\nrequest_ttl_s = 3600",
    );
    fs::write(folder.path().join("city.toml"), rules + more).unwrap();
    fs::create_dir(folder.path().join("profile")).unwrap();
    for file in fs::read_dir(sf.join("profile")).unwrap() {
        let file = file.unwrap();
        let to = folder.path().join("profile").join(file.file_name());
        fs::copy(file.path(), to).unwrap();
    }
    City::read(folder.path()).unwrap();
    folder
}

impl Harness {
    async fn experimenting(policy: Option<&str>) -> (Self, TempDir) {
        let folder = city_with(RULES);
        let mut harness = Self::without_dispatch().await;
        harness.cities = vec![folder.path().display().to_string()];
        harness.policy = policy.map(str::to_owned);
        harness.start().await;
        (harness, folder)
    }

    /// The arm of a request at this place today.
    fn arm(&self, at: Point) -> Arm {
        let switchback = Switchback::new("night", 86_400, 8, 3).unwrap();
        switchback.slot(self.clock.now(), at).arm
    }

    /// The first step to the north of `from` that belongs to the arm.
    fn step_of(&self, arm: Arm, from: i32) -> i32 {
        let mut steps = from..57;
        steps.find(|step| self.arm(place(*step)) == arm).unwrap()
    }

    /// Requests a trip at a place with a driver right there.
    async fn somebody_asks(&self, step: i32) {
        self.location.driver_at(place(step));
        let trip = self.trip.request(place(step)).await;
        self.until_offered(trip, 1).await;
    }

    async fn decision(&self, trip: TripId) -> DecisionMade {
        self.explain(What::Trip(trip.name())).await.unwrap()
    }

    /// Creates a trip whose driver is on the way from far north, and then adds a closer free
    /// driver.
    async fn with_a_nearer_driver(&self, step: i32) -> (TripId, DriverId, DriverId) {
        let far = self.location.driver_at(place(step + 25));
        let trip = self.trip.request(place(step)).await;
        assert_eq!(self.until_offered(trip, 1).await, far.name());
        self.trip.accept(trip).await;
        (trip, far, self.location.driver_at(place(step + 6)))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_arm_of_a_request_selects_its_policy_and_is_published() {
    let (harness, _folder) = Harness::experimenting(None).await;
    for (arm, policy) in [(Arm::A, "batched"), (Arm::B, "swaps")] {
        let at = place(harness.step_of(arm, -30));
        harness.location.driver_at(at);
        let trip = harness.trip.request(at).await;
        harness.until_offered(trip, 1).await;
        let made = harness.decision(trip).await;
        assert_eq!(made.policy, policy);
        let trial = made.trial.unwrap();
        assert_eq!(
            (trial.experiment.as_str(), trial.arm),
            ("night", arm.to_string())
        );
        assert_eq!(trial.cell_group, at.cell(8).unwrap().to_u64());
        let begun = timestamp(trial.period_start_time, "period_start_time").unwrap();
        assert_eq!(begun.timestamp(), trial.period * 86_400);
        let explanation = harness.words(trip).await;
        let group = at.cell(8).unwrap();
        let expected = format!("The trip is in arm {arm} of experiment night: cell group {group}");
        assert!(explanation.contains(&expected), "{explanation}");
    }
    let status = harness.status().await.unwrap();
    assert_eq!(
        (status.policy.as_str(), status.experiment.as_str()),
        ("batched, swaps", "night")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_arm_with_swaps_exchanges_trips_in_a_common_window() {
    let (harness, _folder) = Harness::experimenting(None).await;
    harness.accept_all_swaps();
    // The places are so far apart that no driver of one is the nearest for the other.
    let of_a = harness.step_of(Arm::A, -100);
    let of_b = harness.step_of(Arm::B, of_a + 50);
    let (kept, far, _) = harness.with_a_nearer_driver(of_a).await;
    let (changes, _, near) = harness.with_a_nearer_driver(of_b).await;
    // Another request closes a window in which both trips could be exchanged.
    eventually(|| async {
        harness.somebody_asks(of_a + 35).await;
        (harness.trip.trip(changes).driver == near.name()).then_some(())
    })
    .await;
    harness.somebody_asks(of_a + 35).await;
    let now = harness.trip.trip(kept);
    assert_eq!((now.state(), now.driver), (State::EnRoute, far.name()));
    let legs = harness.trip.exchanges().into_iter().flat_map(|it| it.legs);
    assert!(legs.into_iter().all(|leg| leg.trip == changes.name()));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_policy_setting_disables_the_experiment() {
    let (harness, _folder) = Harness::experimenting(Some("nearest")).await;
    harness.location.driver_at(place(1));
    let trip = harness.trip.request(place(0)).await;
    harness.until_offered(trip, 1).await;
    let made = harness.decision(trip).await;
    assert_eq!((made.policy.as_str(), made.trial), ("nearest", None));
    assert_eq!(harness.status().await.unwrap().experiment, "");
    assert!(!harness.words(trip).await.contains("experiment"));
}
