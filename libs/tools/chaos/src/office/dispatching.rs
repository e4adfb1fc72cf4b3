//! The tasks of dispatchers. Callers ride between the places of simulated riders, so any city works.

use hexcab_client::Request;
use serde_json::{Value, json};

use super::{Office, Operator, path, repeat};

/// A short ride, and a date and time for bookings, which no run reaches.
const RIDE: &str = "SELECT city, created_at + interval '2 days' AS later, created_at::date + 2 AS first_day, created_at::date + 4 AS last_day,
        jsonb_build_object('lat', pickup_lat_e7 / 1e7, 'lon', pickup_lon_e7 / 1e7) AS pickup,
        jsonb_build_object('lat', dropoff_lat_e7 / 1e7, 'lon', dropoff_lon_e7 / 1e7) AS dropoff
    FROM (SELECT * FROM trips WHERE booked_by IS NULL ORDER BY created_at DESC LIMIT 10) newest ORDER BY duration_s LIMIT 1";
const ABOUT_TO_START: &str = "SELECT id, version FROM trips WHERE state IN ('EN_ROUTE', 'ARRIVED') ORDER BY state, random() LIMIT 1";
const CALLER_WITH_DRIVER: &str = "SELECT id FROM trips WHERE state = 'EN_ROUTE' AND booked_by IS NOT NULL ORDER BY created_at DESC LIMIT 1";
const CALLERS_AT_THE_CAR: &str =
    "SELECT id FROM trips WHERE state = 'ARRIVED' AND booked_by IS NOT NULL";
const HELD_ON_CARD: &str = "SELECT id, version FROM trips WHERE state = 'EN_ROUTE' AND payment_method = 'CARD' ORDER BY random() LIMIT 1";
const CALLER_ON_BOARD: &str = "SELECT id FROM trips WHERE state = 'IN_PROGRESS' AND booked_by IS NOT NULL ORDER BY payment_method = 'CASH', random() LIMIT 1";
const PARTNER: &str = "chaos_partner";

impl Office {
    pub(super) async fn dispatch(&self) {
        let ride = async || self.find("trip", RIDE).await;
        tokio::join!(
            repeat(async || self.order_on_account(&ride().await?).await),
            repeat(async || self.order_with_voucher(&ride().await?).await),
            repeat(async || self.order_in_cash(&ride().await?).await),
            repeat(async || self.edit_price(&ride().await?).await),
            repeat(async || self.change_series(&ride().await?).await),
            repeat(async || self.hand_over(&ride().await?).await),
            repeat(async || self.replace(&ride().await?).await),
            repeat(async || self.reassign().await),
            repeat(async || self.edit_note().await),
            repeat(async || self.edit_payment().await),
            repeat(async || self.settle().await),
            repeat(async || self.start_rides().await),
        );
    }

    /// A caller cannot tell a simulated driver the start code.
    async fn start_rides(&self) -> Option<Value> {
        for trip in self.rows("trip", CALLERS_AT_THE_CAR).await.ok()? {
            self.hasty
                .post("start", &path("trips", &trip, "start"), note())
                .await;
        }
        None
    }

    async fn order_on_account(&self, ride: &Value) -> Option<Value> {
        let customer = self.customer().await?;
        self.both(async |operator| {
            let call = json!({ "phone": phone(), "billing": { "customer": customer["id"] } });
            order(operator, "order on account", ride, &call, None).await
        })
        .await
    }

    async fn order_in_cash(&self, ride: &Value) -> Option<Value> {
        let phone = phone();
        let wanted = json!({ "phone": phone, "city": ride["city"], "pickup": ride["pickup"], "dropoff": ride["dropoff"] });
        let quote = self
            .patient
            .post("quote", "operator/quotes", wanted)
            .await?;
        let order =
            json!({ "phone": phone, "quote_token": quote["token"], "payment_method": "CASH" });
        self.patient
            .post("order in cash", "operator/trips", order)
            .await
    }

    /// Two callers try to use its one ride.
    async fn order_with_voucher(&self, ride: &Value) -> Option<Value> {
        let vouchers = path("customers", &self.customer().await?, "vouchers");
        let voucher = self
            .patient
            .post(
                "voucher",
                &vouchers,
                json!({ "title": "Gala", "max_uses": 1 }),
            )
            .await?;
        self.both(async |operator| {
            let call = json!({ "phone": phone(), "billing": { "voucher": voucher["code"] } });
            order(operator, "order with a voucher", ride, &call, None).await
        })
        .await
    }

    async fn call_for_later(&self, ride: &Value) -> Option<Value> {
        let customer = self.customer().await?;
        Some(
            json!({ "phone": phone(), "pickup_at": ride["later"], "billing": { "customer": customer["id"] } }),
        )
    }

    /// Both reserve the higher price, and the one who loses must give it back.
    async fn edit_price(&self, ride: &Value) -> Option<Value> {
        let trip = order(
            &self.patient,
            "book",
            ride,
            &self.call_for_later(ride).await?,
            None,
        )
        .await?;
        let there_and_back = json!({ "stops": [ride["dropoff"], ride["pickup"]] });
        self.both(async |operator| {
            let quote = operator
                .post(
                    "quote",
                    &path("trips", &trip, "edit/quote"),
                    there_and_back.clone(),
                )
                .await?;
            let edit = json!({ "version": trip["version"], "quote_token": quote["token"] });
            operator
                .post("edit a price", &path("trips", &trip, "edit"), edit)
                .await
        })
        .await
    }

    /// This also races with the driver, who starts the ride.
    async fn edit_note(&self) -> Option<Value> {
        let trip = self.find("trip", ABOUT_TO_START).await?;
        self.both(async |operator| {
            let edit = json!({ "version": trip["version"], "note": operator.id });
            operator
                .post("edit a note", &path("trips", &trip, "edit"), edit)
                .await
        })
        .await
    }

    async fn edit_payment(&self) -> Option<Value> {
        let trip = self.find("trip", HELD_ON_CARD).await?;
        let edit = json!({ "version": trip["version"], "payment_method": "CASH" });
        self.hasty
            .post("change to cash", &path("trips", &trip, "edit"), edit)
            .await
    }

    /// The second operator, and sometimes both, find the ride completed, and correct it.
    async fn settle(&self) -> Option<Value> {
        let settle = path(
            "trips",
            &self.find("trip", CALLER_ON_BOARD).await?,
            "settle",
        );
        self.both(async |operator| operator.post("settle", &settle, note()).await)
            .await
    }

    async fn replace(&self, ride: &Value) -> Option<Value> {
        let call = self.call_for_later(ride).await?;
        let old = order(&self.patient, "book", ride, &call, None).await?;
        self.both(async |operator| order(operator, "replace", ride, &call, Some(&old["id"])).await)
            .await
    }

    async fn reassign(&self) -> Option<Value> {
        let reassign = path(
            "trips",
            &self.find("trip", CALLER_WITH_DRIVER).await?,
            "reassign",
        );
        self.both(async |operator| operator.post("reassign", &reassign, note()).await)
            .await
    }

    async fn hand_over(&self, ride: &Value) -> Option<Value> {
        let fleet = json!({ "id": PARTNER, "name": "Partner", "accepts_rides": true, "max_commission_bp": 1_000 });
        let save = Request::put("/v1/operator/fleets", &fleet);
        self.patient.send("fleet", save).await?;
        let trip = order(
            &self.patient,
            "book",
            ride,
            &self.call_for_later(ride).await?,
            None,
        )
        .await?;
        let offer = json!({ "to": PARTNER, "commission_bp": 500 });
        self.hasty
            .post("hand over", &path("trips", &trip, "handover"), offer)
            .await
    }

    /// Each change is for all rides, so they must have the same version in the end.
    async fn change_series(&self, ride: &Value) -> Option<Value> {
        let series = self.book_series(ride).await?;
        let trips = series["trips"].as_array()?;
        let edit = path("trips", trips.first()?, "series/edit");
        self.both(async |operator| {
            let rides: Vec<Value> = trips
                .iter()
                .map(|trip| json!({ "id": trip["id"], "edit": { "version": trip["version"], "note": operator.id } }))
                .collect();
            operator.post("edit a series", &edit, json!({ "rides": rides })).await
        })
        .await;
        let ids: Vec<&Value> = trips.iter().map(|trip| &trip["id"]).collect();
        self.hasty
            .post(
                "move a series",
                "operator/bookings/move",
                json!({ "trips": ids, "time": "09:30" }),
            )
            .await;
        self.hasty
            .post(
                "cancel a series",
                "operator/bookings/cancel",
                json!({ "trips": ids, "note": "chaos" }),
            )
            .await
    }

    async fn book_series(&self, ride: &Value) -> Option<Value> {
        let phone = phone();
        let billing = json!({ "customer": self.customer().await?["id"] });
        let plan = json!({ "phone": phone, "series": {
            "city": ride["city"], "pickup": ride["pickup"], "dropoff": ride["dropoff"], "billing": billing,
            "from": ride["first_day"], "until": ride["last_day"], "time": "08:00",
            "days": ["MON", "TUE", "WED", "THU", "FRI", "SAT", "SUN"],
        } });
        let priced = self
            .patient
            .post("quote", "operator/series/quotes", plan)
            .await?;
        let rides: Vec<Value> = priced["rides"]
            .as_array()?
            .iter()
            .map(|ride| json!({ "pickup_at": ride["pickup_at"], "quote_token": ride["quote"]["token"] }))
            .collect();
        let order = json!({ "phone": phone, "series": { "rides": rides, "billing": billing } });
        self.patient
            .post("book a series", "operator/series", order)
            .await
    }
}

/// `call` has the fields that the quote and the order share.
async fn order(
    operator: &Operator,
    task: &str,
    ride: &Value,
    call: &Value,
    replaces: Option<&Value>,
) -> Option<Value> {
    let mut wanted = call.clone();
    for field in ["city", "pickup", "dropoff"] {
        wanted[field] = ride[field].clone();
    }
    let mut order = call.clone();
    order["quote_token"] = operator.post("quote", "operator/quotes", wanted).await?["token"].take();
    order["replaces"] = json!(replaces);
    operator.post(task, "operator/trips", order).await
}

/// One of the hundred numbers that are reserved for fiction, so some callers call again.
fn phone() -> String {
    format!("+120255501{:02}", rand::random_range(0..100))
}

pub(super) fn note() -> Value {
    json!({ "note": "chaos" })
}
