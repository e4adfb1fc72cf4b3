//! Links by which people without an app follow a trip or drive it, and offers by text message.

use std::collections::BTreeSet;

use chrono::TimeDelta;
use hexcab_proto::trip::v1::{self as proto, link_service_server::LinkService as _};
use hexcab_trip::{
    domain::{
        Command, State,
        records::link::{self, LinkEnd, LinkKind},
    },
    grpc::links::LinkApi,
    text_offers::TextOffers,
};
use tonic::{Code, Request};

use crate::{api::id, fixture::*};

fn offer_link(n: u128, offer_number: i32) -> LinkKind {
    LinkKind::Offer {
        driver: driver(n),
        offer_number,
    }
}

#[test]
fn a_link_to_follow_works_until_half_an_hour_after_the_end() {
    for state in [
        "SCHEDULED",
        "REQUESTED",
        "OFFERED",
        "EN_ROUTE",
        "ARRIVED",
        "IN_PROGRESS",
    ] {
        let end = link::end(&trip_in(state), LinkKind::Follow);
        assert_eq!(end, LinkEnd::Open, "{state}");
    }
    for state in ["COMPLETED", "CANCELLED", "EXPIRED"] {
        let trip = trip_in(state);
        let ended = trip.state.ended_at().unwrap();
        let end = link::end(&trip, LinkKind::Follow);
        let minutes = |minutes| ended + TimeDelta::minutes(minutes);
        assert!(
            !end.is_over(minutes(29)) && end.is_over(minutes(30)),
            "{state}"
        );
    }
}

#[test]
fn the_link_of_an_offer_works_for_the_driver_who_has_it_or_the_trip() {
    for (state, works) in [
        ("REQUESTED", false),
        ("OFFERED", true),
        ("EN_ROUTE", true),
        ("IN_PROGRESS", true),
        ("COMPLETED", true),
        ("CANCELLED", false),
    ] {
        let trip = trip_in(state);
        let end = |kind| link::end(&trip, kind) != LinkEnd::Over;
        assert_eq!(end(offer_link(1, 1)), works, "{state}");
        assert!(!end(offer_link(2, 1)) && !end(offer_link(1, 2)), "{state}");
    }
}

#[tokio::test]
async fn everybody_gets_the_same_link_until_an_operator_ends_it() {
    let store = Store::new().await;
    let api = LinkApi::new(store.trips.0.clone());
    let trip_id = store.en_route(1).await.id;
    let trip = trip_id.name();
    let create = async || {
        let request = proto::CreateFollowLinkRequest {
            request_id: id(),
            trip: trip.clone(),
        };
        let created = api.create_follow_link(Request::new(request)).await;
        created.unwrap().into_inner().link.unwrap()
    };
    let find = async |key: &str| {
        let key = key.to_owned();
        let found = api.find_link(Request::new(proto::FindLinkRequest { key }));
        found
            .await
            .map(|found| found.into_inner().trip.unwrap().name)
    };
    let link = create().await;
    assert_eq!((link.key.len(), &link.expire_time), (22, &None));
    assert_eq!(create().await, link);
    assert_eq!(find(&link.key).await.unwrap(), trip);

    let request = proto::EndFollowLinkRequest {
        request_id: id(),
        trip: trip.clone(),
    };
    api.end_follow_link(Request::new(request)).await.unwrap();
    assert_eq!(find(&link.key).await.unwrap_err().code(), Code::NotFound);
    let missing = proto::EndFollowLinkRequest {
        request_id: id(),
        trip: format!("trips/{}", id()),
    };
    let refused = api.end_follow_link(Request::new(missing)).await;
    assert_eq!(refused.unwrap_err().code(), Code::NotFound);
    let next = create().await;
    assert_ne!(next.key, link.key);
    for wrong in ["", "\0", &"a".repeat(1_000)] {
        assert_eq!(find(wrong).await.unwrap_err().code(), Code::NotFound);
    }

    store.execute_all(trip_id, [force_end()]).await;
    assert_eq!(
        find(&next.key).await.unwrap(),
        trip,
        "the trip has just ended"
    );
    store.advance(31 * 60);
    assert_eq!(find(&next.key).await.unwrap_err().code(), Code::NotFound);
    let late = proto::CreateFollowLinkRequest {
        request_id: id(),
        trip,
    };
    let refused = api
        .create_follow_link(Request::new(late))
        .await
        .unwrap_err();
    assert_eq!(refused.code(), Code::FailedPrecondition);
}

#[tokio::test]
async fn a_link_is_deleted_after_60_days_if_its_trip_has_ended() {
    let store = Store::new().await;
    let booked = store.book(1, 7200).await.id;
    let ended = store.request(2).await.id;
    for trip in [booked, ended] {
        store.trips.link(trip, LinkKind::Follow).await.unwrap();
    }
    store.execute_all(ended, [cancel(rider(2))]).await;
    store.advance(3601);
    for (days, deleted) in [(59, 0), (61, 1), (300, 0)] {
        sqlx::query("UPDATE links SET written_at = now() - make_interval(days => $1)")
            .bind(days)
            .execute(store.pg.pool())
            .await
            .unwrap();
        assert_eq!(
            store.trips.delete_old_links().await.unwrap(),
            deleted,
            "{days} days"
        );
    }
}

#[tokio::test]
async fn a_driver_without_the_app_has_more_time_for_an_offer() {
    let store = Store::new().await;
    let trips = store.trips.0.clone();
    trips.set_text_offers(driver(2), true).await.unwrap();
    trips.set_text_offers(driver(2), true).await.unwrap();
    assert_eq!(trips.text_offer_drivers(), [driver(2)]);

    for (n, seconds) in [(1, 15), (2, 90)] {
        let trip = store.request(n).await;
        trips
            .execute(key(), trip.id, offer_to(driver(n)))
            .await
            .unwrap();
        let trip = trips.get(trip.id).await.unwrap();
        let State::Offered(offer) = trip.state else {
            panic!("{:?}", trip.state);
        };
        assert_eq!(offer.expires_at, start() + TimeDelta::seconds(seconds));
    }
    trips.set_text_offers(driver(2), false).await.unwrap();
    assert!(trips.text_offer_drivers().is_empty());
}

#[test]
fn only_offers_have_another_limit_for_these_drivers() {
    let text_offers = TextOffers::default();
    text_offers.set_drivers(BTreeSet::from([driver(1)]));
    let longer = TimeDelta::seconds(90);
    let ttl = |command: &Command| text_offers.rules_for(command, longer, rules()).offer_ttl;
    assert_eq!(ttl(&offer_to(driver(1))), TimeDelta::seconds(90));
    assert_eq!(
        ttl(&Command::Assign(assignment(driver(1)))),
        TimeDelta::seconds(90)
    );
    assert_eq!(ttl(&offer_to(driver(2))), TimeDelta::seconds(15));
    assert_eq!(ttl(&accept(driver(1), 1)), TimeDelta::seconds(15));
}
