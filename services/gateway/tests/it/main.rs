//! Integration tests: the real gateway with an embedded Kafka, and fakes of the other services.

#![allow(
    clippy::unwrap_used,
    clippy::wildcard_enum_match_arm,
    reason = "a test panics where a fact is missing"
)]

mod access;
mod alerts;
mod auth;
mod blocks;
mod bookings;
mod books;
mod browsers;
mod cards;
mod cells;
mod conversation;
mod customers;
mod destination;
mod directory;
mod documentation;
mod driven;
mod driver_ws;
mod drivers;
mod driving_times;
mod edited_bookings;
mod erasure;
mod export;
mod fleets;
mod grpc;
mod harness;
mod heartbeat;
mod invoices;
mod layers;
mod links;
mod live;
mod messages;
mod objections;
mod on_account;
mod operator;
mod operator_accounts;
mod orders;
mod passkeys;
mod peers;
mod people;
mod phone_bookings;
mod photos;
mod pickup_price;
mod places;
mod public_rpcs;
mod quote_tokens;
mod ratings;
mod receipts;
mod reference;
mod rest;
mod rider_ws;
mod sign_in;
mod start_page;
mod street_rides;
mod suggestions;
mod tariffs;
mod today;
mod traccar;
mod tracing_rules;
mod trip_details;
mod trip_search;
mod waiting;
mod web_api;
mod withdrawals;
mod work;
