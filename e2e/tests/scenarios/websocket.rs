//! WebSockets whose messages a scenario reads one after the other.

use hexcab_client::Socket;
use serde_json::Value;

/// Returns the next message. Panics if the WebSocket was closed.
pub async fn next_message(socket: &mut Socket) -> Value {
    loop {
        let text = socket.next_frame().await.expect("the WebSocket stays open");
        if !text.is_empty() {
            return serde_json::from_str(&text).expect("JSON");
        }
    }
}
