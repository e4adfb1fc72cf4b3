//! Writes the pages and images that browsers get. Nothing here calls another service.
//!
//! - [`web`]: the files of the web apps
//! - [`receipt_page`]: receipts, and the evidence against a chargeback
//! - [`link_page`]: pages for people without an app, who follow a trip or drive it;
//!   [`street_map`]: small images of the map for them
//! - [`desk_page`]: the page on which a reception desk orders rides
//! - [`language`]: the language that a reader asks for

pub mod desk_page;
pub mod language;
pub mod link_page;
pub mod receipt_page;
pub mod street_map;
pub mod web;
