//! The errors of the API: each has a reason, and names the field that caused it.

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn every_error_has_its_reason_code() {
    let mut service = Service::start().await;
    let trip = service.create(1).await;
    let name = trip.name.clone();
    service.offer(&name, 1).await;
    let client = &mut service.client.clone();
    let accept = |driver_n: u128, epoch| proto::AcceptOfferRequest {
        name: name.clone(),
        request_id: id(),
        driver: driver(driver_n).name(),
        epoch,
    };
    let is = |code, reason: &str| (code, reason.to_owned());
    let missing = format!("trips/{}", Uuid::new_v4());

    assert_eq!(
        code_and_reason(
            client
                .get_trip(proto::GetTripRequest {
                    name: missing.clone()
                })
                .await
        ),
        is(Code::NotFound, "TRIP_NOT_FOUND")
    );
    assert_eq!(
        code_and_reason(
            client
                .list_trip_events(proto::ListTripEventsRequest {
                    name: missing.clone()
                })
                .await
        ),
        is(Code::NotFound, "TRIP_NOT_FOUND")
    );
    assert_eq!(
        code_and_reason(
            client
                .accept_offer(proto::AcceptOfferRequest {
                    name: missing,
                    ..accept(1, 1)
                })
                .await
        ),
        is(Code::NotFound, "TRIP_NOT_FOUND")
    );
    assert_eq!(
        code_and_reason(client.accept_offer(accept(2, 1)).await),
        is(Code::PermissionDenied, "NOT_YOUR_OFFER")
    );
    assert_eq!(
        code_and_reason(client.accept_offer(accept(1, 7)).await),
        is(Code::FailedPrecondition, "NO_OPEN_OFFER")
    );
    assert_eq!(
        code_and_reason(client.offer_trip(offer_request(&name, 2)).await),
        is(Code::FailedPrecondition, "OFFER_PENDING")
    );

    let used = accept(1, 1);
    let other_body = proto::AcceptOfferRequest {
        epoch: 2,
        ..used.clone()
    };
    client.accept_offer(used).await.unwrap();
    assert_eq!(
        code_and_reason(client.accept_offer(other_body).await),
        is(Code::InvalidArgument, "REQUEST_ID_REUSED")
    );

    let no_show = proto::ReportNoShowRequest {
        name: name.clone(),
        request_id: id(),
        driver: driver(1).name(),
        evidence: None,
    };
    assert_eq!(
        code_and_reason(client.report_no_show(no_show).await),
        is(Code::FailedPrecondition, "NOT_ARRIVED")
    );
    let far = proto::ArriveTripRequest {
        name: name.clone(),
        request_id: id(),
        driver: driver(1).name(),
        position: Some(LatLng {
            lat_e7: 0,
            lon_e7: 0,
        }),
        accuracy_m: 0,
        tap_time: None,
    };
    assert_eq!(
        code_and_reason(client.arrive_trip(far).await),
        is(Code::FailedPrecondition, "TOO_FAR_FROM_PICKUP")
    );
    let foreign = proto::CancelTripRequest {
        name: name.clone(),
        request_id: id(),
        reason: proto::CancelReason::ChangedMind.into(),
        by: Some(proto::cancel_trip_request::By::Rider(rider(2).name())),
        evidence: None,
    };
    assert_eq!(
        code_and_reason(client.cancel_trip(foreign).await),
        is(Code::PermissionDenied, "NOT_YOUR_TRIP")
    );
    let stale = proto::OfferTripRequest {
        version: 9,
        ..offer_request(&service.create(3).await.name, 4)
    };
    assert_eq!(
        code_and_reason(client.offer_trip(stale).await),
        is(Code::Aborted, "TRIP_CHANGED")
    );
    service.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn forged_expired_used_and_foreign_quotes_are_refused() {
    let mut service = Service::start().await;
    let (stranger, _) = generate_keys().unwrap();
    let stranger = Signer::from_pem(&stranger).unwrap();
    let forged = stranger.sign(QUOTE_TOKEN_TYPE, &quote(rider(1))).unwrap();
    let other_kind = service.pricing.sign("at+jwt", &quote(rider(1))).unwrap();
    for quote_token in [forged, other_kind, "nonsense".to_owned()] {
        let request = proto::CreateTripRequest {
            quote_token,
            ..service.request(1)
        };
        assert_eq!(
            code_and_reason(service.client.create_trip(request).await),
            (Code::InvalidArgument, "QUOTE_FORGED".to_owned())
        );
    }
    let anothers = proto::CreateTripRequest {
        rider: rider(2).name(),
        ..service.request(1)
    };
    assert_eq!(
        code_and_reason(service.client.create_trip(anothers).await),
        (Code::PermissionDenied, "NOT_YOUR_QUOTE".to_owned())
    );

    let request = service.request(1);
    service.client.create_trip(request.clone()).await.unwrap();
    let reused = proto::CreateTripRequest {
        request_id: id(),
        ..request.clone()
    };
    assert_eq!(
        code_and_reason(service.client.create_trip(reused).await),
        (Code::FailedPrecondition, "QUOTE_USED".to_owned())
    );
    let busy = service.request(1);
    assert_eq!(
        code_and_reason(service.client.create_trip(busy).await),
        (Code::FailedPrecondition, "RIDER_BUSY".to_owned())
    );

    service
        .manual_clock
        .advance(std::time::Duration::from_secs(121));
    let old = service.request(4);
    assert_eq!(
        code_and_reason(service.client.create_trip(old).await),
        (Code::FailedPrecondition, "QUOTE_EXPIRED".to_owned())
    );
    // A repeated request gets its first answer, although the quote has expired.
    service.client.create_trip(request).await.unwrap();
    service.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_field_is_named_in_the_error() {
    let mut service = Service::start().await;
    let name = service.create(1).await.name;
    let client = &mut service.client.clone();
    let field = |result: Result<(), Status>| {
        let status = result.expect_err("an error");
        assert_eq!(status.code(), Code::InvalidArgument, "{status:?}");
        assert_eq!(status::reason(&status).as_deref(), Some("FIELD_INVALID"));
        status.message().split(':').next().unwrap().to_owned()
    };
    let offer = || offer_request(&name, 1);
    macro_rules! bad {
        ($method:ident, $request:expr) => {
            field(client.$method($request).await.map(|_| ()))
        };
    }
    assert_eq!(
        bad!(
            get_trip,
            proto::GetTripRequest {
                name: String::new()
            }
        ),
        "name"
    );
    assert_eq!(
        bad!(
            get_trip,
            proto::GetTripRequest {
                name: rider(1).name()
            }
        ),
        "name"
    );
    assert_eq!(
        bad!(
            offer_trip,
            proto::OfferTripRequest {
                request_id: String::new(),
                ..offer()
            }
        ),
        "request_id"
    );
    assert_eq!(
        bad!(
            offer_trip,
            proto::OfferTripRequest {
                request_id: "x".into(),
                ..offer()
            }
        ),
        "request_id"
    );
    assert_eq!(
        bad!(
            offer_trip,
            proto::OfferTripRequest {
                driver: rider(1).name(),
                ..offer()
            }
        ),
        "driver"
    );
    assert_eq!(
        bad!(
            offer_trip,
            proto::OfferTripRequest {
                decision: "why".into(),
                ..offer()
            }
        ),
        "decision"
    );
    assert_eq!(
        bad!(
            offer_trip,
            proto::OfferTripRequest {
                pickup_eta_s: -1,
                ..offer()
            }
        ),
        "pickup_eta_s"
    );
    assert_eq!(
        bad!(
            offer_trip,
            proto::OfferTripRequest {
                version: -1,
                ..offer()
            }
        ),
        "version"
    );
    let accept = proto::AcceptOfferRequest {
        name: name.clone(),
        request_id: id(),
        driver: driver(1).name(),
        epoch: 0,
    };
    assert_eq!(bad!(accept_offer, accept), "epoch");
    let arrive = |position| proto::ArriveTripRequest {
        name: name.clone(),
        request_id: id(),
        driver: driver(1).name(),
        position,
        accuracy_m: 0,
        tap_time: None,
    };
    assert_eq!(bad!(arrive_trip, arrive(None)), "position");
    assert_eq!(
        bad!(
            arrive_trip,
            arrive(Some(LatLng {
                lat_e7: i32::MAX,
                lon_e7: 0
            }))
        ),
        "position"
    );
    let start = proto::StartTripRequest {
        name: name.clone(),
        request_id: id(),
        driver: driver(1).name(),
        start_code: "12a4".into(),
        evidence: None,
        tap_time: None,
    };
    assert_eq!(bad!(start_trip, start), "start_code");
    let cancel = |by, reason: i32| proto::CancelTripRequest {
        name: name.clone(),
        request_id: id(),
        by,
        reason,
        evidence: None,
    };
    let by_rider = || Some(proto::cancel_trip_request::By::Rider(rider(1).name()));
    assert_eq!(bad!(cancel_trip, cancel(None, 1)), "by");
    for reason in [0, 3, 4, 5, 6, 99] {
        assert_eq!(bad!(cancel_trip, cancel(by_rider(), reason)), "reason");
    }
    let by_service = || {
        Some(proto::cancel_trip_request::By::System(
            proto::SystemActor::default(),
        ))
    };
    for reason in [0, 1, 2, 4, 5, 6] {
        assert_eq!(bad!(cancel_trip, cancel(by_service(), reason)), "reason");
    }
    let shells = proto::CreateTripRequest {
        payment_method: 9,
        ..service.request(2)
    };
    assert_eq!(bad!(create_trip, shells), "payment_method");
    let cash_by_card = proto::CreateTripRequest {
        payment_method: proto::PaymentMethod::Cash.into(),
        card: "cards/00000000-0000-0000-0000-000000000007".into(),
        ..service.request(2)
    };
    assert_eq!(bad!(create_trip, cash_by_card), "card");
    let no_instant = proto::CreateTripRequest {
        pickup_time: Some(prost_types::Timestamp {
            seconds: i64::MAX,
            nanos: 0,
        }),
        ..service.request(2)
    };
    assert_eq!(bad!(create_trip, no_instant), "pickup_time");
    let reassign = proto::ReassignTripRequest {
        name: name.clone(),
        request_id: id(),
        operator: operator().name(),
        note: "\n".into(),
    };
    assert_eq!(bad!(reassign_trip, reassign), "note");
    let end = proto::ForceEndTripRequest {
        name: name.clone(),
        request_id: id(),
        operator: operator().name(),
        note: " ".into(),
    };
    assert_eq!(bad!(force_end_trip, end), "note");
    let list = proto::ListTripsRequest::default;
    assert_eq!(
        bad!(
            list_trips,
            proto::ListTripsRequest {
                city: "San Francisco".into(),
                ..list()
            }
        ),
        "city"
    );
    assert_eq!(
        bad!(
            list_trips,
            proto::ListTripsRequest {
                states: vec![0],
                ..list()
            }
        ),
        "states"
    );
    assert_eq!(
        bad!(
            list_trips,
            proto::ListTripsRequest {
                page_size: -1,
                ..list()
            }
        ),
        "page_size"
    );
    assert_eq!(
        bad!(
            list_trips,
            proto::ListTripsRequest {
                page_token: "2".into(),
                ..list()
            }
        ),
        "page_token"
    );
    for micros in [i64::MIN / 2, -1, 253_402_300_800_000_000, i64::MAX] {
        let page_token = format!("{micros}.{}", Uuid::new_v4());
        assert_eq!(
            bad!(
                list_trips,
                proto::ListTripsRequest {
                    page_token,
                    ..list()
                }
            ),
            "page_token",
            "{micros}"
        );
    }
    service.stop().await;
}
