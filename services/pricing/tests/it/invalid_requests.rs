//! Invalid requests are refused, and the error names the field.

use hexcab_proto::{
    common::v1::LatLng,
    pricing::v1::{CreateQuoteRequest, GetQuoteRequest, GetSurgeRequest},
};
use tonic::Code::{FailedPrecondition, InvalidArgument, NotFound};

use crate::test_service::{TestService, quote_request, refusal};

#[tokio::test]
async fn an_invalid_field_is_named_in_the_error() {
    let mut service = TestService::start().await;
    let off_earth = Some(LatLng {
        lat_e7: 0,
        lon_e7: i32::MAX,
    });
    let oakland = Some(LatLng {
        lat_e7: 378_044_000,
        lon_e7: -1_222_712_000,
    });
    for (request, reason, code, names) in [
        (
            CreateQuoteRequest {
                request_id: String::new(),
                ..quote_request()
            },
            "FIELD_INVALID",
            InvalidArgument,
            "request_id",
        ),
        (
            CreateQuoteRequest {
                request_id: "7".into(),
                ..quote_request()
            },
            "FIELD_INVALID",
            InvalidArgument,
            "request_id",
        ),
        (
            CreateQuoteRequest {
                rider: String::new(),
                ..quote_request()
            },
            "FIELD_INVALID",
            InvalidArgument,
            "rider",
        ),
        (
            CreateQuoteRequest {
                rider: "drivers/7".into(),
                ..quote_request()
            },
            "FIELD_INVALID",
            InvalidArgument,
            "rider",
        ),
        (
            CreateQuoteRequest {
                city: String::new(),
                ..quote_request()
            },
            "FIELD_INVALID",
            InvalidArgument,
            "city",
        ),
        (
            CreateQuoteRequest {
                city: "San Francisco".into(),
                ..quote_request()
            },
            "FIELD_INVALID",
            InvalidArgument,
            "city",
        ),
        (
            CreateQuoteRequest {
                city: "atlantis".into(),
                ..quote_request()
            },
            "CITY_UNKNOWN",
            NotFound,
            "atlantis",
        ),
        (
            CreateQuoteRequest {
                product: "boat".into(),
                ..quote_request()
            },
            "PRODUCT_UNKNOWN",
            InvalidArgument,
            "boat",
        ),
        (
            CreateQuoteRequest {
                product: "a boat".into(),
                ..quote_request()
            },
            "FIELD_INVALID",
            InvalidArgument,
            "product",
        ),
        (
            CreateQuoteRequest {
                pickup: None,
                ..quote_request()
            },
            "FIELD_INVALID",
            InvalidArgument,
            "pickup",
        ),
        (
            CreateQuoteRequest {
                dropoff: None,
                ..quote_request()
            },
            "FIELD_INVALID",
            InvalidArgument,
            "dropoff",
        ),
        (
            CreateQuoteRequest {
                pickup: off_earth,
                ..quote_request()
            },
            "FIELD_INVALID",
            InvalidArgument,
            "pickup",
        ),
        (
            CreateQuoteRequest {
                pickup: oakland,
                ..quote_request()
            },
            "OUT_OF_SERVICE_AREA",
            FailedPrecondition,
            "pickup",
        ),
        (
            CreateQuoteRequest {
                dropoff: oakland,
                ..quote_request()
            },
            "OUT_OF_SERVICE_AREA",
            FailedPrecondition,
            "dropoff",
        ),
        (
            CreateQuoteRequest {
                needs: vec!["pets".into(), "helicopter".into()],
                ..quote_request()
            },
            "NEED_UNKNOWN",
            InvalidArgument,
            "helicopter",
        ),
        (
            CreateQuoteRequest {
                needs: vec!["Pets!".into()],
                ..quote_request()
            },
            "FIELD_INVALID",
            InvalidArgument,
            "needs",
        ),
    ] {
        let refused = refusal(service.quote(request).await);
        assert_eq!(
            (refused.0.as_str(), refused.1),
            (reason, code),
            "{refused:?}"
        );
        assert!(refused.2.contains(names), "{refused:?}");
    }
    let (reason, code, _) = refusal(
        service
            .client
            .get_quote(GetQuoteRequest {
                name: quote_request().rider.replace("riders", "quotes"),
            })
            .await,
    );
    assert_eq!((reason.as_str(), code), ("QUOTE_UNKNOWN", NotFound));
    let (reason, ..) = refusal(
        service
            .client
            .get_quote(GetQuoteRequest {
                name: "quotes/7".into(),
            })
            .await,
    );
    assert_eq!(reason, "FIELD_INVALID");
    let (reason, ..) = refusal(
        service
            .client
            .get_surge(GetSurgeRequest {
                city: "atlantis".into(),
            })
            .await,
    );
    assert_eq!(reason, "CITY_UNKNOWN");
}
