//! Encodes the events of topic `hexcab.trip.v1`, and consumes the events of payment and identity. A
//! declined hold usually cancels its trip, an erased account removes personal data from its trips
//! ([`erasure`]), drivers move between fleets, and a suspended driver loses their offer and bookings.
//!
//! An event and its effect are one transaction, so a repeated event has no effect. An event that
//! cannot be decoded goes to the dead letters. An event that fails because Postgres is not
//! available is retried. The relay publishes the events of trips from the outbox.

use async_trait::async_trait;
use hexcab_bus::{Failure, Handler, Incoming, topic};
use hexcab_proto::{
    convert::{FieldError, name, optional_name},
    identity::v1::{IdentityEvent, identity_event::Event as AccountEvent},
    payment::v1::{PaymentEvent, payment_event::Event as Happened},
};
use hexcab_types::TripId;
use prost::Message as _;

use crate::{
    domain::{Canceller, Command, Event, Trip},
    erasure,
    store::{ConsumeResult, EncodedEvent, ExecuteError, TripStore},
    wire,
};

/// Encodes an event. `after` is the trip after the event.
pub fn encode(after: &Trip, event: &Event) -> EncodedEvent {
    EncodedEvent {
        kind: format!("hexcab.trip.v1.{}", event.kind()),
        payload: wire::event(after, event).encode_to_vec(),
    }
}

pub struct PaymentEvents {
    trips: TripStore,
}

impl PaymentEvents {
    pub fn new(trips: TripStore) -> Self {
        Self { trips }
    }
}

#[async_trait]
impl Handler for PaymentEvents {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        if event.topic == topic::IDENTITY {
            move_driver(&self.trips, event).await?;
            suspend_driver(&self.trips, event).await?;
            return erasure::handle(&self.trips, event).await;
        }
        let payment: PaymentEvent = event.decode()?;
        // An event without an effect needs no record in the inbox.
        let Some(command) = command_for(&payment)? else {
            return Ok(());
        };
        let consumed = self
            .trips
            .consume(event, Some(command))
            .await
            .map_err(to_failure)?;
        match consumed {
            ConsumeResult::Executed(trip) => {
                tracing::info!(trip.id = %trip.id, state = trip.state.name(), "the hold of the trip was declined")
            }
            ConsumeResult::Refused(refusal) => {
                tracing::info!(
                    trip = payment.trip,
                    refusal = refusal.reason(),
                    "the trip's state does not allow a cancellation for a declined hold"
                );
            }
            ConsumeResult::Duplicate | ConsumeResult::Ignored => {}
        }
        Ok(())
    }
}

/// Stores the fleet of a driver who has moved. Repeating this does no harm, so the inbox has no
/// record of it.
async fn move_driver(trips: &TripStore, event: &Incoming) -> Result<(), Failure> {
    let identity: IdentityEvent = event.decode()?;
    let Some(AccountEvent::DriverMoved(moved)) = identity.event else {
        return Ok(());
    };
    let invalid = |error: FieldError| Failure::Poison(error.to_string());
    let driver = name(&identity.account, "account").map_err(invalid)?;
    let fleet = optional_name(&moved.fleet, "fleet").map_err(invalid)?;
    let stored = trips.move_driver(driver, fleet.as_ref()).await;
    stored.map_err(to_failure)
}

async fn suspend_driver(trips: &TripStore, event: &Incoming) -> Result<(), Failure> {
    let identity: IdentityEvent = event.decode()?;
    let Some(AccountEvent::DriverSuspended(_)) = identity.event else {
        return Ok(());
    };
    let driver =
        name(&identity.account, "account").map_err(|error| Failure::Poison(error.to_string()))?;
    trips
        .suspend_driver(event, driver)
        .await
        .map_err(to_failure)
}

/// The command that follows from an event of payment, if any.
fn command_for(payment: &PaymentEvent) -> Result<Option<(TripId, Command)>, Failure> {
    match &payment.event {
        Some(Happened::HoldDeclined(declined)) if !declined.is_obsolete => {
            let trip =
                name(&payment.trip, "trip").map_err(|error| Failure::Poison(error.to_string()))?;
            let command = if declined.is_unconfirmed {
                Command::NoteUnconfirmedHold
            } else {
                Command::Cancel(Canceller::PaymentDeclined)
            };
            Ok(Some((trip, command)))
        }
        Some(
            Happened::HoldPlaced(_)
            | Happened::HoldDeclined(_)
            | Happened::TripCorrected(_)
            | Happened::ConfirmationRequired(_)
            | Happened::HoldRaised(_)
            | Happened::RaiseDeclined(_)
            | Happened::Captured(_)
            | Happened::CaptureFailed(_)
            | Happened::Voided(_)
            | Happened::CashCollected(_)
            | Happened::TerminalCollected(_)
            | Happened::Billed(_)
            | Happened::DebtIncurred(_)
            | Happened::RestCharged(_)
            | Happened::RestDeclined(_)
            | Happened::Refunded(_)
            | Happened::RefundReturned(_)
            | Happened::RefundFailed(_)
            | Happened::TipCharged(_)
            | Happened::TipDeclined(_)
            | Happened::ChargebackOpened(_)
            | Happened::ChargebackClosed(_)
            | Happened::PayoutBatchCreated(_)
            | Happened::PayoutBatchConfirmed(_)
            | Happened::MismatchFound(_)
            | Happened::MismatchResolved(_)
            | Happened::InvoiceMailRequested(_)
            | Happened::ReceiptIssued(_),
        )
        | None => Ok(None),
    }
}

fn to_failure(error: ExecuteError) -> Failure {
    match error {
        ExecuteError::Pg(_) | ExecuteError::VersionConflict => Failure::Dependency(error.into()),
        ExecuteError::NoSuchTrip | ExecuteError::Refused(_) | ExecuteError::Unreadable(_) => {
            Failure::Poison(error.to_string())
        }
    }
}
