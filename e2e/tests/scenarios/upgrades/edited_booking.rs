//! A card booking that the office moves to a voucher in the middle of a rollout. The edit is an
//! event that payment and notification of release 0.1.4 do not know.

use chrono::TimeDelta;
use hexcab_e2e::{City, Rider, eventually};
use serde_json::{Value, json};

use crate::{
    bookings::book,
    customers::{Office, id},
    edits::{add_hotel, edit},
    sign_in::{self, Phone},
};

pub struct EditedBooking<'a> {
    office: Office<'a>,
    rider: Rider,
    trip: String,
    vouchers: String,
    code: Value,
}

impl<'a> EditedBooking<'a> {
    pub async fn book(city: &'a City) -> Self {
        let office = Office::new(city).await;
        let vouchers = format!("customers/{}/vouchers", add_hotel(&office).await);
        let voucher = json!({"title": "Gala", "max_uses": 1});
        let code = office.post(&vouchers, voucher).await["code"].take();
        let rider = sign_in::rider(city, &Phone::new("rider").sign_in(city).await);
        let booked = book(&rider, city.clock().now() + TimeDelta::days(1)).await;
        assert_eq!(booked["payment_method"], "CARD", "{booked}");
        Self {
            office,
            rider,
            trip: id(&booked).to_owned(),
            vouchers,
            code,
        }
    }

    pub async fn edit(&self) {
        let billing = json!({"billing": {"voucher": self.code}});
        edit(&self.office, &self.trip, Some(billing.clone()), billing).await;
    }

    pub async fn expect_effects(&self) {
        eventually("payment counts the voucher's use", || async {
            let listed = self.office.get(&self.vouchers).await;
            (listed["vouchers"][0]["uses"] == 1).then_some(())
        })
        .await;
        eventually("the rider has one message about the edit", || async {
            let page = self.rider.api.get(&self.rider.token, "/v1/messages").await;
            let edits = page.body["messages"]
                .as_array()?
                .iter()
                .filter(|message| message["kind"] == "RIDE_EDITED");
            (edits.count() == 1).then_some(())
        })
        .await;
        eventually("no dead letter is open", || async {
            let (_, listed) = self.office.city.hexcab(&["events", "dlq", "list"]).await;
            (listed.trim() == "0 dead letters").then_some(())
        })
        .await;
        self.rider.cancel(&self.trip).await.ok();
    }
}
