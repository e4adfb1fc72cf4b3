//! Steps that no simulated driver takes: reporting unpaid cash, and starting a ride that the office
//! has just taken away. They are sent for the drivers of callers.

use hexcab_client::{Role, ride};
use serde_json::{Value, json};

use super::{Office, Operator, path, repeat};

const PAYS_CASH: &str = "SELECT id, engaged_driver AS driver FROM trips
    WHERE state = 'IN_PROGRESS' AND booked_by IS NOT NULL AND payment_method = 'CASH' ORDER BY random() LIMIT 1";
const ON_THE_WAY: &str = "SELECT id, version, engaged_driver AS driver, start_code,
        jsonb_build_object('lat', pickup_lat_e7 / 1e7, 'lon', pickup_lon_e7 / 1e7) AS pickup,
        jsonb_build_object('lat', dropoff_lat_e7 / 1e7, 'lon', dropoff_lon_e7 / 1e7) AS dropoff
    FROM trips WHERE state = 'EN_ROUTE' AND booked_by IS NOT NULL AND payment_method = 'CASH' ORDER BY random() LIMIT 1";

impl Office {
    pub(super) async fn drive(&self) {
        tokio::join!(
            repeat(async || self.report_unpaid_cash().await),
            repeat(async || self.start_late().await),
        );
    }

    /// Of the two reports, one becomes a debt.
    async fn report_unpaid_cash(&self) -> Option<Value> {
        let trip = self.find("trip", PAYS_CASH).await?;
        let unpaid = json!({ "paid_with": "UNPAID" });
        self.both(async |sender| {
            step(sender, "report unpaid cash", &trip, "complete", &unpaid).await
        })
        .await
    }

    /// The start races with the next driver's acceptance.
    async fn start_late(&self) -> Option<Value> {
        let trip = self.find("trip", ON_THE_WAY).await?;
        let reversed = json!({ "pickup": trip["dropoff"], "dropoff": trip["pickup"] });
        let quote = self
            .patient
            .post("quote", &path("trips", &trip, "edit/quote"), reversed)
            .await?;
        let edit = json!({ "version": trip["version"], "quote_token": quote["token"] });
        self.patient
            .post("move a pickup", &path("trips", &trip, "edit"), edit)
            .await?;
        let code = json!({ "code": trip["start_code"] });
        step(&self.patient, "start late", &trip, "start", &code).await
    }
}

async fn step(
    sender: &Operator,
    task: &str,
    trip: &Value,
    action: &str,
    body: &Value,
) -> Option<Value> {
    let driver = trip["driver"].as_str()?.parse().ok()?;
    let request = ride::command(trip["id"].as_str()?, action, body.clone());
    sender.send_as(Role::Driver, driver, task, request).await
}
