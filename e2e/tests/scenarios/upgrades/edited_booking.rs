//! A card booking that the office moves to a voucher in the middle of a rollout, so that services
//! of both releases handle the edit.

use std::{fs, path::Path};

use chrono::TimeDelta;
use hexcab_chassis::{
    Clock,
    token::{Signer, USER_TOKEN_TYPE, user_claims},
};
use hexcab_e2e::{City, Rider, eventually};
use hexcab_types::OperatorRole;
use serde_json::{Value, json};
use uuid::Uuid;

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

/// A token that the gateways of both versions accept. Those of the running launcher name no role.
fn administrator_token(city: &City) -> String {
    let service_token = Path::new(city.file["service_token_file"].as_str().unwrap());
    let key = fs::read_to_string(service_token.with_file_name("user-private.pem")).unwrap();
    let subject = OperatorRole::Administrator.subject(Uuid::now_v7().into());
    let claims = user_claims(subject, Clock::system().now().timestamp(), 3_600);
    let signer = Signer::from_pem(&key).unwrap();
    signer.sign(USER_TOKEN_TYPE, &claims).unwrap()
}

impl<'a> EditedBooking<'a> {
    pub async fn book(city: &'a City) -> Self {
        let token = administrator_token(city);
        let office = Office { city, token };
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
