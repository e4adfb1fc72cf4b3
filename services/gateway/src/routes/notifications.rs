//! Messages to riders and drivers, and webhooks.

pub mod messages;
pub mod operator_messages;
pub mod preferences;
pub mod text_reports;
pub mod webhooks;
