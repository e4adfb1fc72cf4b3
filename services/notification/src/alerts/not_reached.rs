//! Tells operators about a rider who has not got a text message, so that somebody calls them.

use hexcab_chassis::Clock;
use hexcab_pg::PgError;

use super::Alerts;
use crate::{
    domain::alert::{AlertKind, NewAlert},
    store::sent_texts::RideText,
};

#[derive(Clone)]
pub struct NotReached {
    pub alerts: Alerts,
    /// The city's time.
    pub city: Clock,
}

impl NotReached {
    /// Raises the alert, unless the trip has one of this kind.
    pub async fn raise(&self, text: RideText) -> Result<(), PgError> {
        // Not the id of the message, because whoever knows that one can send reports.
        let id = uuid::Uuid::now_v7().into();
        let alert = NewAlert {
            trip: Some(text.trip),
            rider: Some(text.rider),
            ..NewAlert::new(id, AlertKind::NotReached, text.city, self.city.now())
        };
        self.alerts.raise(&alert).await.map(drop)
    }
}
