//! Upgrades a request to a WebSocket.

use axum::extract::{WebSocketUpgrade, ws::rejection::WebSocketUpgradeRejection};
use http::StatusCode;

use crate::{api::problem::Problem, gateway::Gateway, sessions::heartbeat};

/// The WebSocket subprotocol of the API. Browsers send it together with another protocol that
/// contains the token ([`crate::callers::auth::subprotocol`]).
const SUBPROTOCOL: &str = "hexcab";

/// Sets the subprotocol and the size limits of a WebSocket.
///
/// # Errors
/// 400 WEBSOCKET_WANTED when the request is not a WebSocket upgrade.
pub fn sized(
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
    gateway: &Gateway,
) -> Result<WebSocketUpgrade, Problem> {
    let max = gateway.config.session.message_max_bytes;
    let upgrade = upgrade.map_err(|error| {
        Problem::new(
            StatusCode::BAD_REQUEST,
            "WEBSOCKET_WANTED",
            error.body_text(),
        )
    })?;
    Ok(upgrade
        .protocols([heartbeat::SUBPROTOCOL, SUBPROTOCOL])
        .max_message_size(max)
        .max_frame_size(max)
        // The buffer is cleared before each read, and most messages are positions of 200 bytes.
        .read_buffer_size(512)
        .write_buffer_size(0))
}
