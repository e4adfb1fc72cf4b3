//! Upgrades a request to a WebSocket.

use std::sync::Arc;

use axum::extract::{WebSocketUpgrade, ws::rejection::WebSocketUpgradeRejection};
use futures::stream::BoxStream;
use http::StatusCode;
use serde::Serialize;
use tokio::sync::mpsc;

use super::output::Upgraded;
use crate::{
    api::problem::Problem,
    callers::auth::Login,
    gateway::Gateway,
    sessions::{heartbeat, registry::CloseSignal, ws},
};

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

/// Accepts the upgrade. The WebSocket sends `messages`, passes what it receives to `handle_frames`,
/// and ends with the login at the latest.
pub fn serve<M, F>(
    upgrade: WebSocketUpgrade,
    gateway: Arc<Gateway>,
    login: Login,
    messages: mpsc::Receiver<M>,
    close_signal: CloseSignal,
    handle_frames: impl FnOnce(BoxStream<'static, ws::Frame>) -> F + Send + 'static,
) -> Upgraded
where
    M: Serialize + Send + Sync + 'static,
    F: Future<Output = ()> + Send + 'static,
{
    Upgraded(upgrade.on_upgrade(move |socket| async move {
        let config = &gateway.config.session;
        let running = ws::run(
            socket,
            messages,
            close_signal.clone(),
            config,
            handle_frames,
        );
        ws::run_until_signed_out(
            &gateway.withdrawals,
            &gateway.browsers,
            &gateway.peers,
            &login,
            close_signal,
            running,
        )
        .await;
    }))
}
