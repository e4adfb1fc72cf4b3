//! A rider, who gets quotes, requests trips, polls their state, and cancels them.

use parking_lot::Mutex;
use serde_json::{Value, json};

use crate::{Api, FAR_SOUTH, FERRY_BUILDING, LatLon, Response, TEST_TIMEOUT, api::new_key, within};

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
        let body = json!({"city": "sf", "pickup": from.json(), "dropoff": to.json()});
        self.api.post(&self.token, "/v1/quotes", &body).await
    }

    /// Requests a quote and returns its token. Panics if the request fails.
    pub async fn quote_token(&self, from: LatLon, to: LatLon) -> String {
        self.quote(from, to).await.ok()["token"]
            .as_str()
            .expect("a token")
            .to_owned()
    }

    pub async fn request_with_quote(&self, quote_token: &str, key: &str) -> Response {
        let body = json!({"quote_token": quote_token});
        self.api
            .post_with_key(&self.token, "/v1/trips", key, &body)
            .await
    }

    /// Gets a quote and requests the trip. Returns the trip's ID.
    pub async fn request(&self, from: LatLon, to: LatLon) -> String {
        self.order(&self.quote_token(from, to).await).await
    }

    /// A quote for a trip that gets no offer.
    pub async fn unserved_quote_token(&self) -> String {
        let quote = self
            .api
            .post(&self.token, "/v1/quotes", &Self::unserved_ride())
            .await;
        quote.ok()["token"].as_str().expect("a token").to_owned()
    }

    /// Requests a trip that gets no offer, and returns its ID.
    pub async fn request_unserved(&self) -> String {
        self.order(&self.unserved_quote_token().await).await
    }

    /// The body of a quote for a product that no driver of the scenarios has.
    pub fn unserved_ride() -> Value {
        json!({"city": "sf", "product": "xl", "pickup": FAR_SOUTH.json(), "dropoff": FERRY_BUILDING.json()})
    }

    async fn order(&self, quote_token: &str) -> String {
        let trip = self.request_with_quote(quote_token, &new_key()).await.ok();
        trip["id"].as_str().expect("an id").to_owned()
    }

    pub async fn trip(&self, id: &str) -> Response {
        self.api.get(&self.token, &format!("/v1/trips/{id}")).await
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
        let path = format!("/v1/trips/{id}/cancel");
        let body = json!({"reason": "changed_mind"});
        self.api.post(&self.token, &path, &body).await
    }
}
