//! Whole simulations against a fake gateway that closes connections and loses responses.

#![expect(clippy::unwrap_used, reason = "tests")]

mod accounts;
mod gateway;
mod rides;
