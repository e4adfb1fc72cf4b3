//! Tests of the whole notification service: the real `App` and Postgres, a broker, a receiver of
//! requests, and a clock that the test controls.

#![expect(clippy::unwrap_used, reason = "all of this is a test")]

mod absent_drivers;
mod alerts;
mod conversations;
mod early_events;
mod fake_peers;
mod guards;
mod invoices;
mod messages;
mod months;
mod operator_messages;
mod outdated_texts;
mod preferences;
mod pushes;
mod receipts;
mod receiver;
mod recorded_rides;
mod test_service;
mod text_messages;
mod text_offers;
mod webhooks;
