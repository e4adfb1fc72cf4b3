//! Basic types that several services share: ids, places, money and time. No I/O, no clock and no
//! randomness.
//!
//! - [`id`] has a type for each kind of id; [`email`] has e-mail addresses.
//! - [`place`] has points on earth in units of 1e-7 degrees, their distance, and H3 cells
//!   ([`Cell`]).
//! - `money` has amounts in integer minor units with a currency.
//! - `billing` has to whom a ride on account is billed, and the prices of a customer.
//! - `needs` has what a vehicle offers and what a request needs.
//! - `operator_role` has what operators do.
//! - `quote` has the claims of a signed quote, which pricing writes and trip reads.
//! - [`time`] has the [`Timestamp`] in UTC and microseconds.
//! - `page` has the pages of lists, and `request` the key of an idempotent request.
//! - [`text_enum!`] declares an enum whose values have a text.

mod billing;
pub mod conventions;
pub mod email;
pub mod id;
mod money;
mod needs;
mod operator_role;
mod page;
pub mod place;
mod quote;
mod request;
mod text;
pub mod time;

pub use billing::{AgreedRate, Billing, BillingField, PriceTerms};
pub use email::Email;
pub use id::{
    ApiKeyId, CardId, ChargeId, CityId, DebtPaymentId, DecisionId, DriverId, EventId, ExchangeId,
    IdError, IntentId, Named, ObjectionId, OperatorId, PasskeyId, PayoutId, PositionKeyId,
    ProductId, QuoteId, RefundId, RequestId, RiderId, SeriesId, SessionId, SnapshotId,
    SuggestionId, TripId,
};
pub use money::{BasisPoints, Currency, Money, MoneyError};
pub use needs::{Feature, FeatureSet};
pub use operator_role::OperatorRole;
pub use page::{Page, PageToken};
pub use place::{Cell, EARTH_RADIUS_M, PlaceError, Point};
pub use quote::{
    Journey, MeterTerms, QUOTE_TOKEN_TYPE, QuoteClaims, STOPS_MAX, Stop, WaitingTerms,
};
pub use request::RequestKey;
pub use time::Timestamp;
