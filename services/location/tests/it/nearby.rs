//! Searches for nearby drivers through the real service.

use std::time::Duration;

use hexcab_proto::location::v1::{
    CountCellsRequest, DriverStatus, FeatureSet, FindNearbyBatchRequest, FindNearbyRequest,
    GetDriverPositionsRequest, Ping, ReportPingsRequest,
};

use crate::service::{CENTRE, Service, around_centre, driver, refusal};

/// Reports ten drivers north of the centre; driver n is n × 111 m away.
async fn ten_drivers(service: &mut Service) {
    let pings: Vec<Ping> = (1..=10)
        .map(|number| Ping {
            lat_e7: CENTRE.lat_e7 + number as i32 * 10_000,
            ..service.ping(number)
        })
        .collect();
    assert_eq!(service.report(pings).await, (10, 0, 0));
}

async fn names(service: &Service, request: FindNearbyRequest) -> Vec<String> {
    let found = service.find(request).await;
    found.into_iter().map(|found| found.driver).collect()
}

#[tokio::test]
async fn the_nearest_drivers_come_first_with_distance_and_age() {
    let mut service = Service::start().await;
    ten_drivers(&mut service).await;
    service.manual_clock.advance(Duration::from_secs(3));
    let asked = FindNearbyRequest {
        limit: 3,
        ..around_centre()
    };
    let found = service.find(asked).await;
    let names: Vec<&str> = found.iter().map(|found| found.driver.as_str()).collect();
    assert_eq!(names, [driver(1), driver(2), driver(3)]);
    assert!(
        (found[2].distance_m - 333.6).abs() < 0.1,
        "{}",
        found[2].distance_m
    );
    assert_eq!(
        (found[0].age_ms, found[0].status()),
        (3_000, DriverStatus::Available)
    );
}

#[tokio::test]
async fn positions_tell_whether_and_where_a_driver_moves() {
    let mut service = Service::start().await;
    let pings = [(1, 830), (2, 99)].map(|(number, speed_cm_s)| Ping {
        heading_deg: 270,
        speed_cm_s,
        ..service.ping(number)
    });
    assert_eq!(service.report(pings.to_vec()).await, (2, 0, 0));
    let found = service.find(around_centre()).await;
    assert_eq!(found.len(), 2);
    for near in found {
        let position = service.position(near.driver.clone()).await.unwrap();
        let drives = near.driver == driver(1);
        assert_eq!((near.moving, near.heading_deg), (drives, 270));
        assert_eq!((position.moving, position.heading_deg), (drives, 270));
    }
}

#[tokio::test]
async fn the_positions_of_several_drivers_leave_out_unknown_ones() {
    let mut service = Service::start().await;
    ten_drivers(&mut service).await;
    let drivers = [3, 99, 1].map(driver).to_vec();
    let asked = GetDriverPositionsRequest { drivers };
    let found = service
        .client
        .get_driver_positions(asked)
        .await
        .unwrap()
        .into_inner()
        .positions;
    let names: Vec<&str> = found.iter().map(|found| found.driver.as_str()).collect();
    assert_eq!(names, [driver(3), driver(1)]);
    let north = found[0].position.unwrap().lat_e7 - CENTRE.lat_e7;
    assert_eq!(north, 30_000);

    let drivers = vec![driver(1); 1_001];
    let too_many = GetDriverPositionsRequest { drivers };
    let (reason, ..) = refusal(service.client.get_driver_positions(too_many).await);
    assert_eq!(reason, "BATCH_TOO_LARGE");
}

#[tokio::test]
async fn a_search_filters_by_radius_exclusions_status_and_product() {
    let mut service = Service::start().await;
    ten_drivers(&mut service).await;
    let near = FindNearbyRequest {
        radius_m: 250,
        ..around_centre()
    };
    assert_eq!(names(&service, near).await, [driver(1), driver(2)]);
    let without = FindNearbyRequest {
        limit: 2,
        excluded_drivers: vec![driver(1)],
        ..around_centre()
    };
    assert_eq!(names(&service, without).await, [driver(2), driver(3)]);
    service.manual_clock.advance(Duration::from_secs(1));
    let busy = Ping {
        status: DriverStatus::OnTrip.into(),
        product: "xl".into(),
        ..service.ping(1)
    };
    service.report(vec![busy]).await;
    let free = FindNearbyRequest {
        limit: 1,
        ..around_centre()
    };
    assert_eq!(names(&service, free).await, [driver(2)]);
    let on_trip = FindNearbyRequest {
        statuses: vec![DriverStatus::OnTrip.into()],
        ..around_centre()
    };
    assert_eq!(names(&service, on_trip).await, [driver(1)]);
    let xl = FindNearbyRequest {
        product: "xl".into(),
        ..around_centre()
    };
    assert_eq!(names(&service, xl).await, Vec::<String>::new());
}

#[tokio::test]
async fn a_search_with_needs_finds_drivers_with_all_of_these_features() {
    let mut service = Service::start().await;
    let set = |features: &[&str]| FeatureSet {
        features: features.iter().map(ToString::to_string).collect(),
    };
    let request = ReportPingsRequest {
        city: "sf".into(),
        pings: [0, 1, 2, 3, 4]
            .map(|feature_set| Ping {
                feature_set,
                ..service.ping(u128::from(feature_set) + 1)
            })
            .to_vec(),
        // The third set is invalid. Its driver counts as one without features.
        feature_sets: vec![
            set(&["pets"]),
            set(&["wheelchair", "pets"]),
            set(&["Pets!"]),
        ],
    };
    let rejected = service.send(request).await.rejected;
    assert_eq!(
        (rejected.len(), rejected[0].index, &rejected[0].reason[..]),
        (1, 4, "FEATURE_SET_MISSING")
    );
    for (needs, expected) in [
        (vec![], vec![driver(1), driver(2), driver(3), driver(4)]),
        (vec!["pets".to_owned()], vec![driver(2), driver(3)]),
        (vec!["wheelchair".to_owned()], vec![driver(3)]),
        (vec!["child_seat".to_owned()], vec![]),
    ] {
        let asked = FindNearbyRequest {
            needs,
            ..around_centre()
        };
        assert_eq!(names(&service, asked).await, expected);
    }
    let found = service.find(around_centre()).await;
    assert_eq!(found[2].features, ["pets", "wheelchair"]);
    let position = service.position(driver(3)).await.unwrap();
    assert_eq!(position.features, ["pets", "wheelchair"]);
    let invalid = FindNearbyRequest {
        needs: vec!["Pets!".to_owned()],
        ..around_centre()
    };
    let (reason, _, message) = refusal(service.client.find_nearby(invalid).await);
    assert!(
        reason == "FIELD_INVALID" && message.contains("needs"),
        "{message}"
    );
}

#[tokio::test]
async fn drivers_older_than_max_age_are_not_returned() {
    let mut service = Service::start().await;
    ten_drivers(&mut service).await;
    service.manual_clock.advance(Duration::from_secs(15));
    assert_eq!(names(&service, around_centre()).await.len(), 10);
    service.manual_clock.advance(Duration::from_millis(1));
    assert_eq!(
        names(&service, around_centre()).await.len(),
        0,
        "the default maximum age is 15 s"
    );
    let patient = FindNearbyRequest {
        max_age_ms: 60_000,
        ..around_centre()
    };
    assert_eq!(names(&service, patient).await.len(), 10);
}

#[tokio::test]
async fn a_batch_returns_results_in_the_order_of_the_queries() {
    let mut service = Service::start().await;
    ten_drivers(&mut service).await;
    let queries = (1..=100)
        .map(|number| FindNearbyRequest {
            limit: 1 + number % 3,
            ..around_centre()
        })
        .collect();
    let answers = service
        .client
        .find_nearby_batch(FindNearbyBatchRequest { queries })
        .await
        .unwrap()
        .into_inner()
        .answers;
    let counts: Vec<i32> = answers
        .iter()
        .map(|answer| answer.drivers.len() as i32)
        .collect();
    assert_eq!(
        counts,
        (1..=100).map(|number| 1 + number % 3).collect::<Vec<_>>()
    );
}

#[tokio::test]
async fn available_drivers_are_counted_per_cell() {
    let mut service = Service::start().await;
    ten_drivers(&mut service).await;
    let asked = CountCellsRequest {
        city: "sf".into(),
        max_age_ms: 0,
    };
    let count_cells = async || {
        let counted = service.client.clone().count_cells(asked.clone()).await;
        counted.unwrap().into_inner().cells
    };
    let cells = count_cells().await;
    assert_eq!(cells.iter().map(|cell| cell.available).sum::<i32>(), 10);
    service.manual_clock.advance(Duration::from_secs(16));
    assert_eq!(count_cells().await, []);
}
