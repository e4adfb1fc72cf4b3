//! A separate type for each kind of id, so that ids cannot be confused.
//!
//! Ids are UUIDs, and protos contain them as resource names (`trips/{trip}`). This module creates
//! no ids. The caller does (`TripId::from(Uuid::now_v7())`), so that domain code stays
//! deterministic.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// An invalid id or resource name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{given:?} is not a {expected}")]
pub struct IdError {
    given: String,
    expected: String,
}

impl IdError {
    /// `given` is not a valid `expected`.
    pub(crate) fn new(given: impl Into<String>, expected: impl Into<String>) -> Self {
        Self {
            given: given.into(),
            expected: expected.into(),
        }
    }
}

/// Parses the UUID of an id. The nil UUID is the default value of a forgotten field, so it is no
/// id.
///
/// # Errors
/// If the text is not a UUID.
pub fn parse_uuid(text: &str) -> Result<Uuid, IdError> {
    Uuid::parse_str(text)
        .ok()
        .filter(|id| !id.is_nil())
        .ok_or_else(|| IdError::new(text, "UUID"))
}

/// An id with a resource name, for code that is generic over ids.
pub trait Named: Sized {
    /// Parses a resource name `collection/{id}`.
    ///
    /// # Errors
    /// If it belongs to another collection or contains no UUID.
    fn from_name(name: &str) -> Result<Self, IdError>;
}

macro_rules! uuid_id {
    ($(#[$doc:meta])* $name:ident, $collection:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(transparent)]
        pub struct $name(Uuid);

        impl $name {
            /// The collection of this id, as in `collection/{id}`.
            pub const COLLECTION: &'static str = $collection;

            #[inline]
            pub const fn uuid(self) -> Uuid {
                self.0
            }

            /// The resource name, `collection/{id}`.
            pub fn name(self) -> String {
                format!("{}/{}", $collection, self.0)
            }

            /// Parses a resource name `collection/{id}`.
            ///
            /// # Errors
            /// If it belongs to another collection or contains no UUID.
            pub fn from_name(name: &str) -> Result<Self, IdError> {
                name.strip_prefix(concat!($collection, "/"))
                    .and_then(|id| parse_uuid(id).ok())
                    .map(Self)
                    .ok_or_else(|| IdError {
                        given: name.to_owned(),
                        expected: format!("name of the form {}/{{uuid}}", $collection),
                    })
            }
        }

        impl Named for $name {
            fn from_name(name: &str) -> Result<Self, IdError> {
                Self::from_name(name)
            }
        }

        impl From<Uuid> for $name {
            fn from(id: Uuid) -> Self {
                Self(id)
            }
        }

        impl FromStr for $name {
            type Err = IdError;
            fn from_str(text: &str) -> Result<Self, IdError> {
                parse_uuid(text).map(Self)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}({})", stringify!($name), self.0)
            }
        }
    };
}

uuid_id!(
    /// A trip.
    TripId,
    "trips"
);
uuid_id!(
    /// Trips that were booked together.
    SeriesId,
    "series"
);
uuid_id!(
    /// An objection to what a trip cost or paid.
    ObjectionId,
    "objections"
);
uuid_id!(
    /// A rider.
    RiderId,
    "riders"
);
uuid_id!(
    /// A driver.
    DriverId,
    "drivers"
);
uuid_id!(
    /// An operator: an employee who runs the city.
    OperatorId,
    "operators"
);
uuid_id!(
    /// An API key, with which another program calls the gateway.
    ApiKeyId,
    "keys"
);
uuid_id!(
    /// A position key, with which another app reports where a driver is.
    PositionKeyId,
    "positionKeys"
);
uuid_id!(
    /// A passkey, with which an operator signs in.
    PasskeyId,
    "passkeys"
);
uuid_id!(
    /// A webhook: a URL that gets events.
    WebhookId,
    "webhooks"
);
uuid_id!(
    /// An event on its way to a webhook.
    DeliveryId,
    "deliveries"
);
uuid_id!(
    /// An alert about the safety of a rider or driver.
    AlertId,
    "alerts"
);
uuid_id!(
    /// The offer of a trip to another fleet.
    HandoverId,
    "handovers"
);
uuid_id!(
    /// A device that gets push notifications.
    DeviceId,
    "devices"
);
uuid_id!(
    /// A session: a device on which a user has signed in.
    SessionId,
    "sessions"
);
uuid_id!(
    /// A signed price for one ride.
    QuoteId,
    "quotes"
);
uuid_id!(
    /// A decision of dispatch: which drivers were considered for a trip, their costs, and who was
    /// chosen.
    DecisionId,
    "decisions"
);
uuid_id!(
    /// A suggestion to an idle driver of where to wait.
    SuggestionId,
    "suggestions"
);
uuid_id!(
    /// An exchange: several trips swap their drivers at the same time.
    ExchangeId,
    "exchanges"
);
uuid_id!(
    /// A payment intent: the payment of one trip at the processor.
    IntentId,
    "intents"
);
uuid_id!(
    /// A charge in addition to a trip's hold: an amount above the hold, or a tip.
    ChargeId,
    "charges"
);
uuid_id!(
    /// A refund to a rider.
    RefundId,
    "refunds"
);
uuid_id!(
    /// A receipt, or a credit note for a refund.
    ReceiptId,
    "receipts"
);
uuid_id!(
    /// A payment with which a rider paid a debt.
    DebtPaymentId,
    "debtPayments"
);
uuid_id!(
    /// A rider's saved card.
    CardId,
    "cards"
);
uuid_id!(
    /// A batch of payouts to drivers.
    PayoutId,
    "payouts"
);
uuid_id!(
    /// A company or institution whose rides are paid by invoice.
    CustomerId,
    "customers"
);
uuid_id!(
    /// A reception desk of a customer, which orders with a secret link.
    DeskId,
    "desks"
);
uuid_id!(
    /// A code with which somebody rides at a customer's cost.
    VoucherId,
    "vouchers"
);
uuid_id!(
    /// An invoice to a customer, or a credit note for one.
    InvoiceId,
    "invoices"
);
uuid_id!(
    /// An incoming transfer in a statement of the bank.
    BankEntryId,
    "bankEntries"
);
uuid_id!(
    /// A surge snapshot: the multipliers of all cells of a city at one time.
    SnapshotId,
    "snapshots"
);
uuid_id!(
    /// An event; the `id` in CloudEvents.
    EventId,
    "events"
);
uuid_id!(
    /// The idempotency key of a request, chosen by the caller.
    RequestId,
    "requests"
);

macro_rules! slug_id {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(try_from = "String", into = "String")]
        pub struct $name(String);

        impl $name {
            /// Parses a slug: 1 to 32 characters of `a-z`, `0-9` and `_`.
            ///
            /// # Errors
            /// If the text has another form.
            pub fn new(text: impl Into<String>) -> Result<Self, IdError> {
                let text = text.into();
                let fits = (1..=32).contains(&text.len())
                    && text.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_');
                if fits {
                    Ok(Self(text))
                } else {
                    Err(IdError { given: text, expected: "slug of a-z, 0-9 and _ (1 to 32 characters)".to_owned() })
                }
            }

            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl TryFrom<String> for $name {
            type Error = IdError;
            fn try_from(text: String) -> Result<Self, IdError> {
                Self::new(text)
            }
        }

        impl From<$name> for String {
            fn from(id: $name) -> String {
                id.0
            }
        }

        impl FromStr for $name {
            type Err = IdError;
            fn from_str(text: &str) -> Result<Self, IdError> {
                Self::new(text)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}({})", stringify!($name), self.0)
            }
        }
    };
}

slug_id!(
    /// A city; also the name of its folder under `infra/cities`.
    CityId
);
slug_id!(
    /// A vehicle class that a city offers, such as `standard`.
    ProductId
);
slug_id!(
    /// A partner fleet. Trips for its cars have the need `fleet:{fleet}`.
    FleetId
);

impl FleetId {
    /// The collection of this id, as in `fleets/{fleet}`.
    pub const COLLECTION: &'static str = "fleets";

    pub fn name(&self) -> String {
        format!("{}/{}", Self::COLLECTION, self.0)
    }
}

impl Named for FleetId {
    fn from_name(name: &str) -> Result<Self, IdError> {
        let id = name.strip_prefix("fleets/").map(Self::new);
        id.and_then(Result::ok).ok_or_else(|| {
            IdError::new(
                name,
                "name of the form fleets/{fleet}, with 1 to 32 characters of a-z, 0-9 and _",
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_resource_name_can_be_parsed_again() {
        let id = TripId::from(Uuid::from_u128(7));
        assert_eq!(TripId::from_name(&id.name()), Ok(id));
    }

    #[test]
    fn a_name_of_another_collection_is_rejected() {
        let rider = RiderId::from(Uuid::from_u128(7));
        let error = TripId::from_name(&rider.name()).unwrap_err();
        assert!(error.to_string().contains("trips/{uuid}"), "{error}");
    }

    #[test]
    fn the_nil_id_is_rejected() {
        assert!(TripId::from_name("trips/00000000-0000-0000-0000-000000000000").is_err());
        assert!(
            "00000000-0000-0000-0000-000000000000"
                .parse::<DriverId>()
                .is_err()
        );
    }

    #[test]
    fn a_fleet_has_a_slug_in_its_name() {
        let acme = FleetId::new("acme").unwrap();
        assert_eq!(FleetId::from_name(&acme.name()), Ok(acme));
        for bad in ["acme", "fleets/", "fleets/-", "trips/acme", "fleets/a/b"] {
            assert!(FleetId::from_name(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_slug_is_short_and_lower_case() {
        assert!(CityId::new("sf").is_ok());
        for bad in ["", "SF", "san francisco", &"x".repeat(33)] {
            assert!(CityId::new(bad).is_err(), "{bad}");
        }
    }
}
