//! A rider, who gets quotes, requests trips, polls their state, and cancels them.

use hexcab_client::{Request, ride};
use parking_lot::Mutex;
use serde_json::Value;

use crate::{Api, FAR_SOUTH, FERRY_BUILDING, LatLon, Response, TEST_TIMEOUT, new_key, within};

const FINAL_STATES: [&str; 3] = ["COMPLETED", "CANCELLED", "EXPIRED"];

#[derive(Debug, Clone)]
pub struct Rider {
    pub api: Api,
    pub token: String,
    pub id: String,
}

impl Rider {
    pub async fn new(api: &Api) -> Self {
        let (token, id) = api.sign_in("rider").await;
        Self {
            api: api.clone(),
            token,
            id,
        }
    }

    pub async fn quote(&self, from: LatLon, to: LatLon) -> Response {
        self.api
            .submit(&self.token, ride::quote("sf", from, to))
            .await
    }

    /// Requests a quote and returns its token. Panics if the request fails.
    pub async fn quote_token(&self, from: LatLon, to: LatLon) -> String {
        read_text(self.quote(from, to).await, "token")
    }

    pub async fn request_with_quote(&self, quote_token: &str, key: &str) -> Response {
        self.api
            .send(ride::order(quote_token).token(&self.token).key(key))
            .await
    }

    /// Gets a quote and requests the trip. Returns the trip's ID.
    pub async fn request(&self, from: LatLon, to: LatLon) -> String {
        self.order(&self.quote_token(from, to).await).await
    }

    /// A quote for a trip that gets no offer.
    pub async fn unserved_quote_token(&self) -> String {
        read_text(
            self.api.submit(&self.token, Self::unserved_quote()).await,
            "token",
        )
    }

    /// Requests a trip that gets no offer, and returns its ID.
    pub async fn request_unserved(&self) -> String {
        self.order(&self.unserved_quote_token().await).await
    }

    /// The request of a quote for a product that no driver of the scenarios has.
    pub fn unserved_quote() -> Request {
        ride::quote("sf", FAR_SOUTH, FERRY_BUILDING).field("product", "xl")
    }

    /// Requests a trip with this quote, and returns its ID.
    pub async fn order(&self, quote_token: &str) -> String {
        read_text(self.request_with_quote(quote_token, &new_key()).await, "id")
    }

    pub async fn trip(&self, id: &str) -> Response {
        self.api.send(ride::get_trip(id).token(&self.token)).await
    }

    /// Waits until the trip is in this state, and returns it. Panics if the trip ends in another
    /// state or takes too long.
    pub async fn wait_for_state(&self, id: &str, state: &str) -> Value {
        let last = Mutex::new(Value::Null);
        let expected = || format!("trip {id} is {state}; it is {}", last.lock());
        within(TEST_TIMEOUT, expected, || async {
            let trip = self.trip(id).await.body;
            let current = trip["state"].as_str().unwrap_or_default();
            if current == state {
                return Some(trip);
            }
            assert!(
                !FINAL_STATES.contains(&current),
                "the trip ended before it was {state}: {trip}"
            );
            *last.lock() = trip;
            None
        })
        .await
    }

    pub async fn cancel(&self, id: &str) -> Response {
        self.api
            .submit(&self.token, ride::cancel(id, "changed_mind"))
            .await
    }
}

#[track_caller]
fn read_text(response: Response, field: &str) -> String {
    response.ok()[field].as_str().expect("a text").to_owned()
}
