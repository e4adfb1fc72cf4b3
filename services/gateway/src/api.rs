//! What all requests and responses have in common, whoever sends them and over whichever protocol.
//!
//! - [`problem`]: errors as problem+json; [`money`]: amounts
//! - [`text`]: checks on text that apps send; [`encoding`]: the compressions that they accept
//! - [`order`]: the places and the passenger of an order; [`phone`]: phone numbers as people type
//!   them
//! - [`billing`]: the customer who pays for an order
//! - [`path_parameter`]: the id in the path, which checks and handlers share
//! - [`scheme`]: whether a client has used HTTPS
//! - [`operation`]: how arguments and results describe themselves for the API reference
//! - [`spans`]: the trace of a ride

pub mod billing;
pub mod encoding;
pub mod money;
pub mod operation;
pub mod order;
pub mod path_parameter;
pub mod phone;
pub mod problem;
pub mod scheme;
pub mod spans;
pub mod text;
