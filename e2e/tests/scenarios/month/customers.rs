//! The customers of the month. The office books for patients, the hotel has a desk and a voucher,
//! and a member of the school orders in the app.

use hexcab_e2e::{LatLon, Response, Rider};
use serde_json::{Value, json};

use super::CITY_ID;
use crate::{
    backups::sign_in_again,
    customers::{Office, id},
    sign_in::Phone,
};

/// How many rides the hotel's voucher pays.
pub const VOUCHER_USES: usize = 5;

#[derive(Clone)]
pub struct Place {
    pub name: String,
    pub point: LatLon,
}

pub struct Way {
    pub from: Place,
    pub to: Place,
    /// A fee that the driver pays and passes on, in cents.
    pub parking_minor: i64,
}

impl Way {
    pub const fn new(from: Place, to: Place) -> Self {
        Self {
            from,
            to,
            parking_minor: 0,
        }
    }

    fn quote_request(&self) -> Value {
        json!({"city": CITY_ID, "pickup": self.from.point.json(), "dropoff": self.to.point.json()})
    }

    fn order(&self, quote: &Value) -> Value {
        json!({"quote_token": quote["token"], "pickup_place": {"name": self.from.name}, "dropoff_place": {"name": self.to.name}})
    }
}

pub struct Customers {
    pub clinic: String,
    pub hotel: String,
    pub school: String,
    /// The beginning of the paths of the hotel's desk.
    desk: String,
    voucher_code: Value,
    secretary: Rider,
}

impl Customers {
    pub async fn create(office: &Office<'_>) -> Self {
        let clinic = json!({
            "title": "Nierenzentrum Musterstadt gGmbH", "invoice_email": "buchhaltung@klinik.example", "vat_id": "DE987654321",
            "payment_days": 30, "credit_limit_minor": 1_000_000,
            "cost_centres": [{"code": "4711", "title": "Dialyse"}, {"code": "4712", "title": "Onkologie"}],
            "fields": [{"label": "Patientennummer", "is_required": true, "pattern": "P-[0-9]{4}", "example": "P-0001"}],
            "price_terms": {"rates": [{"product": "standard", "base_minor": 350, "per_km_minor": 205, "minimum_minor": 800}]},
        });
        let hotel = json!({
            "title": "Hotel am Markt KG", "invoice_email": "empfang@hotel.example", "payment_days": 30, "invoice_period": "weekly",
            "shows_passengers": true, "fields": [{"label": "Zimmer", "is_required": true}], "price_terms": {"discount_bp": 500},
        });
        let school = json!({
            "title": "Grundschule am Park", "invoice_email": "sekretariat@schule.example", "payment_days": 14,
            "buyer_reference": "04011000-12345-03", "rules": {"hours": [{"weekdays": [1, 2, 3, 4, 5], "from": "06:00", "to": "17:00"}]},
        });
        let clinic = create(office, clinic, "Klinikstraße 5").await;
        let hotel = create(office, hotel, "Markt 2").await;
        let school = create(office, school, "Parkweg 9").await;

        let path = format!("customers/{hotel}/desks");
        let desk = office.post(&path, json!({"title": "Empfang"})).await;
        let page = desk["page_path"].as_str().expect("a page");
        let path = format!("customers/{hotel}/vouchers");
        let voucher = json!({"title": "Tagung", "max_uses": VOUCHER_USES});
        let voucher = office.post(&path, voucher).await;
        Self {
            desk: page.replace("/desk/", "/v1/desks/"),
            voucher_code: voucher["code"].clone(),
            secretary: add_member(office, &school).await,
            clinic,
            hotel,
            school,
        }
    }

    pub async fn order_for_patient(&self, office: &Office<'_>, patient: u32, way: &Way) -> Value {
        let cost_centre = if patient < 6 { "4711" } else { "4712" };
        let field = json!({"label": "Patientennummer", "value": format!("P-{:04}", 100 + patient)});
        let billing =
            json!({"customer": self.clinic, "cost_centre": cost_centre, "fields": [field]});
        let phone = format!("+4930231251{patient:02}");
        let call = json!({"phone": phone, "billing": billing});
        let quote = office
            .post("quotes", with(way.quote_request(), &call))
            .await;
        let mut order = with(way.order(&quote), &call);
        order["name"] = json!(format!("Patient {patient}"));
        office.post("trips", order).await
    }

    pub async fn order_at_desk(&self, office: &Office<'_>, room: u32, way: &Way) -> Value {
        let api = &office.city.api;
        let path = format!("{}/quotes", self.desk);
        let quote = api.post_without_token(&path, &way.quote_request()).await;
        let guest = json!({"passenger": {"name": format!("Gast {room}")}, "fields": [{"label": "Zimmer", "value": room.to_string()}]});
        let order = with(way.order(&quote.ok()), &guest);
        let path = format!("{}/trips", self.desk);
        api.post_without_token(&path, &order).await.ok()
    }

    pub async fn order_for_pupil(&self, way: &Way) -> Value {
        let billing = json!({"billing": {"customer": self.school}});
        let pupil = with(json!({"passenger": {"name": "Schulkind 1"}}), &billing);
        let ordered = order_in_app(&self.secretary, way, &billing, &pupil).await;
        ordered.ok()
    }

    pub async fn order_with_voucher(&self, guest: &Rider, way: &Way) -> Response {
        let billing = json!({"billing": {"voucher": self.voucher_code}});
        order_in_app(guest, way, &billing, &billing).await
    }
}

/// Gets a quote and orders the ride. Each request also gets the fields of one object.
pub async fn order_in_app(
    rider: &Rider,
    way: &Way,
    of_quote: &Value,
    of_order: &Value,
) -> Response {
    let request = with(way.quote_request(), of_quote);
    let quote = rider.api.post(&rider.token, "/v1/quotes", &request).await;
    let order = with(way.order(&quote.ok()), of_order);
    rider.api.post(&rider.token, "/v1/trips", &order).await
}

async fn create(office: &Office<'_>, customer: Value, street: &str) -> String {
    let address =
        json!({"street": street, "post_code": "12345", "town": "Musterstadt", "country": "DE"});
    let customer = with(customer, &json!({"city": CITY_ID, "address": address}));
    id(&office.post("customers", customer).await).to_owned()
}

/// A rider who may order for others at the customer's cost.
async fn add_member(office: &Office<'_>, customer: &str) -> Rider {
    let city = office.city;
    let phone = Phone::new("rider");
    let members = json!({"members": [{"contact": phone.number, "orders_for_others": true}]});
    let path = format!("customers/{customer}/members");
    office.post(&path, members).await;
    let id = id(&phone.sign_in(city).await).to_owned();
    Rider {
        api: city.api.clone(),
        // The token of a session lasts only ten minutes.
        token: sign_in_again(city, "rider", &id).await,
        id,
    }
}

/// Adds the fields of one object to another one.
fn with(mut object: Value, more: &Value) -> Value {
    for (name, value) in more.as_object().expect("an object") {
        object[name] = value.clone();
    }
    object
}
