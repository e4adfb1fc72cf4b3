//! The heartbeat of a WebSocket. Scripts in a browser cannot see pings, so without it they cannot
//! tell a quiet connection from a dead one.
//!
//! Only apps that ask for it get it, because an app may fail on a message that it does not know.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Serialize;

/// The subprotocol with which an app asks for the heartbeat.
pub const SUBPROTOCOL: &str = "hexcab.heartbeat";
/// The time without a message after which the heartbeat is sent. Apps are promised a message every
/// 5 s, and the rest is left for a busy gateway.
pub const INTERVAL: Duration = Duration::from_secs(4);

#[derive(Debug, Serialize, JsonSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum HeartbeatMessage {
    /// The connection is alive. Only an app that asks for the subprotocol `hexcab.heartbeat` gets
    /// this message, and then gets a message immediately and at least every 5 seconds.
    Heartbeat,
}
