//! Changes that need several services, or that several routes make.
//!
//! A ride is priced by [`quote_request`], checked by [`trip_payment`], and created by [`order`].
//! [`on_account`] is its only way into the back office: it checks and reserves a customer's credit.

pub mod handover;
pub mod objection;
pub mod on_account;
pub mod order;
pub mod people;
pub mod phone_rider;
pub mod quote_request;
pub mod series;
pub mod settlement;
pub mod sign_out;
pub mod sos;
pub mod suitable;
pub mod trip_payment;
pub mod unfinished;
