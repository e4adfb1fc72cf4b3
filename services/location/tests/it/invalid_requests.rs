//! Invalid requests are refused with a reason and the name of the field.

use hexcab_proto::{
    common::v1::LatLng,
    location::v1::{CountCellsRequest, FindNearbyBatchRequest, FindNearbyRequest},
};
use tonic::Code::{InvalidArgument, NotFound};

use crate::service::{Service, around_centre, batch, driver, refusal};

#[tokio::test]
async fn an_invalid_search_is_refused_with_the_name_of_the_field() {
    let mut service = Service::start().await;
    type Change = fn(&mut FindNearbyRequest);
    const OFF_EARTH: LatLng = LatLng {
        lat_e7: i32::MAX,
        lon_e7: 0,
    };
    let invalid = ("FIELD_INVALID", InvalidArgument);
    let cases: [(Change, _, _); 13] = [
        (|it| it.city.clear(), invalid, "city"),
        (
            |it| it.city = "atlantis".into(),
            ("CITY_UNKNOWN", NotFound),
            "atlantis",
        ),
        (|it| it.point = None, invalid, "point"),
        (|it| it.point = Some(OFF_EARTH), invalid, "point"),
        (|it| it.radius_m = -1, invalid, "radius_m"),
        (|it| it.radius_m = 200_001, invalid, "radius_m"),
        (|it| it.limit = 1_001, invalid, "limit"),
        (|it| it.max_age_ms = -1, invalid, "max_age_ms"),
        (|it| it.statuses = vec![0], invalid, "statuses"),
        (|it| it.statuses = vec![77], invalid, "statuses"),
        (
            |it| it.product = "boat".into(),
            ("PRODUCT_UNKNOWN", InvalidArgument),
            "product",
        ),
        (
            |it| it.excluded_drivers = vec!["riders/x".into()],
            invalid,
            "excluded_drivers",
        ),
        (
            |it| it.excluded_drivers = vec![driver(1); 1_001],
            ("BATCH_TOO_LARGE", InvalidArgument),
            "excluded_drivers",
        ),
    ];
    for (change, (reason, code), field) in cases {
        let mut request = around_centre();
        change(&mut request);
        let queries = vec![around_centre(), request.clone()];
        let single = refusal(service.client.find_nearby(request).await);
        assert_eq!((single.0.as_str(), single.1), (reason, code), "{single:?}");
        assert!(single.2.contains(field), "{single:?}");
        let request = FindNearbyBatchRequest { queries };
        let batch = refusal(service.client.find_nearby_batch(request).await);
        assert_eq!((batch.0.as_str(), batch.1), (reason, code), "{batch:?}");
        if reason != "BATCH_TOO_LARGE" {
            assert!(
                batch.2.contains("queries[1]."),
                "the error does not name the query: {batch:?}"
            );
        }
    }
}

#[tokio::test]
async fn a_batch_above_the_limit_is_refused_completely() {
    let mut service = Service::start().await;
    let pings = vec![service.ping(1); 1_001];
    let (reason, _, message) = refusal(service.client.report_pings(batch(pings)).await);
    assert_eq!(reason, "BATCH_TOO_LARGE");
    assert!(
        message.contains("1001") && message.contains("1000"),
        "{message}"
    );
    let queries = vec![around_centre(); 2_001];
    let request = FindNearbyBatchRequest { queries };
    let (reason, ..) = refusal(service.client.find_nearby_batch(request).await);
    assert_eq!(reason, "BATCH_TOO_LARGE");
    let found = service.find(around_centre()).await;
    assert_eq!(found, [], "no ping of the batch was accepted");
}

#[tokio::test]
async fn unknown_drivers_and_cities_are_refused() {
    let mut service = Service::start().await;
    let (reason, ..) = refusal(service.position("drivers/x".into()).await);
    assert_eq!(reason, "FIELD_INVALID");
    let (reason, code, _) = refusal(service.position(driver(404)).await);
    assert_eq!((reason.as_str(), code), ("DRIVER_NOT_SEEN", NotFound));
    let (reason, ..) = refusal(
        service
            .client
            .count_cells(CountCellsRequest {
                city: "x".into(),
                max_age_ms: 0,
            })
            .await,
    );
    assert_eq!(reason, "CITY_UNKNOWN");
}
