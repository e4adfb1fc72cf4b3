//! The trips of a rider or driver.

use std::sync::Arc;

use futures::{
    TryStreamExt as _,
    stream::{self, StreamExt as _},
};
use hexcab_proto::trip::v1::{ListTripsRequest, State, Trip};
use serde_json::json;

use super::pages::{PAGE, Pages, paged};
use crate::{api::problem::Problem, callers::auth::User, peers::Peers, views::trip::TripView};

/// For how many trips the rating is read at once.
const RATINGS_AT_ONCE: usize = 8;

pub(super) fn trips(peers: &Arc<Peers>, person: User) -> Pages {
    paged(peers.clone(), move |peers, page_token| async move {
        let mut request = ListTripsRequest {
            page_size: PAGE,
            page_token,
            ..ListTripsRequest::default()
        };
        let view: fn(&Trip) -> TripView = match person {
            User::Rider(rider) => {
                request.rider = rider.name();
                TripView::for_rider
            }
            User::Driver(_) | User::Operator(_) => {
                request.driver = person.to_string();
                // The passenger and the notes of places are data about somebody else.
                TripView::for_other_driver
            }
        };
        let page = peers.list_trips(request).await?;
        let trips = stream::iter(page.trips)
            .map(|trip| {
                let peers = peers.clone();
                async move {
                    let mut exported = json!(view(&trip));
                    if let User::Rider(rider) = person
                        && trip.state() == State::Completed
                    {
                        exported["rating"] = json!(peers.trip_rating(rider, trip.name).await?);
                    }
                    Ok::<_, Problem>(exported)
                }
            })
            .buffered(RATINGS_AT_ONCE)
            .try_collect()
            .await?;
        Ok((trips, page.next_page_token))
    })
}
