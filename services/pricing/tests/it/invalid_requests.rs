//! Invalid requests are refused, and the error names the field.

use hexcab_proto::{
    common::v1::LatLng,
    pricing::v1::{CreateQuoteRequest, GetQuoteRequest, GetSurgeRequest},
};
use tonic::Code::{self, FailedPrecondition, InvalidArgument, NotFound};

use crate::test_service::{TestService, quote_request, refusal};

const OFF_EARTH: LatLng = LatLng {
    lat_e7: 0,
    lon_e7: i32::MAX,
};
const OAKLAND: LatLng = LatLng {
    lat_e7: 378_044_000,
    lon_e7: -1_222_712_000,
};

type Change = fn(&mut CreateQuoteRequest);

#[tokio::test]
async fn an_invalid_field_is_named_in_the_error() {
    let mut service = TestService::start().await;
    let mut assert_refused = async |change: Change, reason: &str, code: Code, names: &str| {
        let mut request = quote_request();
        change(&mut request);
        let refused = refusal(service.quote(request).await);
        assert_eq!(
            (refused.0.as_str(), refused.1),
            (reason, code),
            "{names}: {refused:?}"
        );
        assert!(refused.2.contains(names), "{names}: {refused:?}");
    };
    let invalid: [(&str, Change); 11] = [
        ("request_id", |it| it.request_id.clear()),
        ("request_id", |it| it.request_id = "7".into()),
        ("rider", |it| it.rider.clear()),
        ("rider", |it| it.rider = "drivers/7".into()),
        ("city", |it| it.city.clear()),
        ("city", |it| it.city = "San Francisco".into()),
        ("product", |it| it.product = "a boat".into()),
        ("pickup", |it| it.pickup = None),
        ("dropoff", |it| it.dropoff = None),
        ("pickup", |it| it.pickup = Some(OFF_EARTH)),
        ("needs", |it| it.needs = vec!["Pets!".into()]),
    ];
    for (field, change) in invalid {
        assert_refused(change, "FIELD_INVALID", InvalidArgument, field).await;
    }
    let outside: [(&str, Change); 2] = [
        ("pickup", |it| it.pickup = Some(OAKLAND)),
        ("dropoff", |it| it.dropoff = Some(OAKLAND)),
    ];
    for (field, change) in outside {
        assert_refused(change, "OUT_OF_SERVICE_AREA", FailedPrecondition, field).await;
    }
    let city: Change = |it| it.city = "atlantis".into();
    assert_refused(city, "CITY_UNKNOWN", NotFound, "atlantis").await;
    let product: Change = |it| it.product = "boat".into();
    assert_refused(product, "PRODUCT_UNKNOWN", InvalidArgument, "boat").await;
    let need: Change = |it| it.needs = vec!["pets".into(), "helicopter".into()];
    assert_refused(need, "NEED_UNKNOWN", InvalidArgument, "helicopter").await;

    let name = quote_request().rider.replace("riders", "quotes");
    let (reason, code, _) = refusal(service.client.get_quote(GetQuoteRequest { name }).await);
    assert_eq!((reason.as_str(), code), ("QUOTE_UNKNOWN", NotFound));
    let name = "quotes/7".into();
    let (reason, ..) = refusal(service.client.get_quote(GetQuoteRequest { name }).await);
    assert_eq!(reason, "FIELD_INVALID");
    let city = "atlantis".into();
    let (reason, ..) = refusal(service.client.get_surge(GetSurgeRequest { city }).await);
    assert_eq!(reason, "CITY_UNKNOWN");
}
