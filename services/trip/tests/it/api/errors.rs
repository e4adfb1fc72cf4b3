//! The errors of the API: each has a reason, and names the field that caused it.

use super::*;

/// The name of a field, and a change of a request that makes this field invalid.
type InvalidField<Request> = (&'static str, fn(&mut Request));

#[tokio::test(flavor = "multi_thread")]
async fn every_error_has_its_reason_code() {
    let mut service = Service::start().await;
    let trip = service.create(1).await;
    let name = trip.name.clone();
    service.offer(&name, 1).await;
    let client = &mut service.client.clone();
    let accept = |n, epoch| accept_request(&name, n, epoch);
    let is = |code, reason: &str| (code, reason.to_owned());
    let missing = format!("trips/{}", Uuid::new_v4());

    let accept_missing = accept_request(&missing, 1, 1);
    let get = proto::GetTripRequest {
        name: missing.clone(),
    };
    let list_events = proto::ListTripEventsRequest { name: missing };
    let errors = [
        code_and_reason(client.get_trip(get).await),
        code_and_reason(client.list_trip_events(list_events).await),
        code_and_reason(client.accept_offer(accept_missing).await),
    ];
    assert_eq!(
        errors,
        ["TRIP_NOT_FOUND"; 3].map(|reason| is(Code::NotFound, reason))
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

    let no_show = no_show_request(&name, 1);
    assert_eq!(
        code_and_reason(client.report_no_show(no_show).await),
        is(Code::FailedPrecondition, "NOT_ARRIVED")
    );
    let far = arrive_request(&name, 1, Some(LatLng::default()));
    assert_eq!(
        code_and_reason(client.arrive_trip(far).await),
        is(Code::FailedPrecondition, "TOO_FAR_FROM_PICKUP")
    );
    let foreign = cancel_request(&name, 2);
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

    macro_rules! bad {
        ($method:ident, $request:expr) => {
            field(client.$method($request).await.map(|_| ()))
        };
    }
    for name in [String::new(), rider(1).name()] {
        let request = proto::GetTripRequest { name };
        assert_eq!(bad!(get_trip, request.clone()), "name", "{request:?}");
    }
    let offers: [InvalidField<proto::OfferTripRequest>; 6] = [
        ("request_id", |it| it.request_id.clear()),
        ("request_id", |it| it.request_id = "x".into()),
        ("driver", |it| it.driver = rider(1).name()),
        ("decision", |it| it.decision = "why".into()),
        ("pickup_eta_s", |it| it.pickup_eta_s = -1),
        ("version", |it| it.version = -1),
    ];
    for (expected, change) in offers {
        let mut request = offer_request(&name, 1);
        change(&mut request);
        assert_eq!(bad!(offer_trip, request.clone()), expected, "{request:?}");
    }
    let accept = accept_request(&name, 1, 0);
    assert_eq!(bad!(accept_offer, accept), "epoch");
    let arrive = |position| arrive_request(&name, 1, position);
    assert_eq!(bad!(arrive_trip, arrive(None)), "position");
    let off_earth = LatLng {
        lat_e7: i32::MAX,
        lon_e7: 0,
    };
    assert_eq!(bad!(arrive_trip, arrive(Some(off_earth))), "position");
    let start = start_request(&name, 1, "12a4".into());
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
    let lists: [InvalidField<proto::ListTripsRequest>; 4] = [
        ("city", |it| it.city = "San Francisco".into()),
        ("states", |it| it.states = vec![0]),
        ("page_size", |it| it.page_size = -1),
        ("page_token", |it| it.page_token = "2".into()),
    ];
    for (expected, change) in lists {
        let mut request = proto::ListTripsRequest::default();
        change(&mut request);
        assert_eq!(bad!(list_trips, request), expected);
    }
    for micros in [i64::MIN / 2, -1, 253_402_300_800_000_000, i64::MAX] {
        let request = proto::ListTripsRequest {
            page_token: format!("{micros}.{}", Uuid::new_v4()),
            ..Default::default()
        };
        assert_eq!(bad!(list_trips, request), "page_token", "{micros}");
    }
    service.stop().await;
}
