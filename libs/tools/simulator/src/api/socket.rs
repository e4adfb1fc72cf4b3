//! WebSocket connections to the gateway. Their buffers are small, because there are thousands of
//! connections.

use std::{io, net::Ipv4Addr, time::Duration};

use bytes::Bytes;
use futures::{SinkExt as _, StreamExt as _};
use reqwest::header::{AUTHORIZATION, HeaderValue};
use tokio::net::{TcpSocket, TcpStream};
use tokio_tungstenite::{
    WebSocketStream, client_async_with_config,
    tungstenite::{
        self, Message, Utf8Bytes, client::IntoClientRequest as _, protocol::WebSocketConfig,
    },
};

use super::{Api, error::CallError, wire::ServerMessage};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const SEND_TIMEOUT: Duration = Duration::from_secs(10);
/// The buffer is cleared before each read, and most reads find nothing.
const READ_BUFFER_BYTES: usize = 512;
const LOOPBACK_ADDRESSES: u8 = 64;
const MESSAGE_MAX_BYTES: usize = 64 * 1024;

/// A connection. It cannot be used after an error.
#[derive(Debug)]
pub struct Socket(WebSocketStream<TcpStream>);

impl Api {
    /// Opens a WebSocket at a path such as `/v1/rider/ws`.
    ///
    /// # Errors
    /// When the gateway is unavailable or rejects the token.
    pub async fn connect(&self, token: &str, path: &str) -> Result<Socket, CallError> {
        let bad = |_| CallError::Refused("BAD_ADDRESS".to_owned());
        let mut request = format!("{}{path}", self.web_socket)
            .into_client_request()
            .map_err(bad)?;
        let bearer = HeaderValue::from_str(&format!("Bearer {token}"))
            .map_err(|_| CallError::Unauthorized)?;
        request.headers_mut().insert(AUTHORIZATION, bearer);
        let config = WebSocketConfig::default()
            .read_buffer_size(READ_BUFFER_BYTES)
            .write_buffer_size(0)
            .max_message_size(Some(MESSAGE_MAX_BYTES));
        let connecting = async {
            let uri = request.uri();
            let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
            let stream = open(host, uri.port_u16().unwrap_or(80)).await?;
            stream.set_nodelay(true)?;
            client_async_with_config(request, stream, Some(config)).await
        };
        match tokio::time::timeout(CONNECT_TIMEOUT, connecting).await {
            Ok(Ok((socket, _))) => Ok(Socket(socket)),
            Ok(Err(tungstenite::Error::Http(refusal))) => Err(CallError::from_response(
                refusal.status().as_u16(),
                String::new(),
            )),
            Ok(Err(_)) => Err(CallError::Network("CONNECT".to_owned())),
            Err(_) => Err(CallError::Network("NO_ANSWER".to_owned())),
        }
    }
}

/// Linux has 28,000 ports for the connections between two addresses, and searches for milliseconds
/// once half of them are taken. So phones on the gateway's machine use several loopback addresses.
async fn open(host: &str, port: u16) -> io::Result<TcpStream> {
    match host.parse::<Ipv4Addr>() {
        Ok(gateway) if gateway.is_loopback() => {
            let socket = TcpSocket::new_v4()?;
            let own = Ipv4Addr::new(127, 0, 1, rand::random_range(1..=LOOPBACK_ADDRESSES));
            socket.bind((own, 0).into())?;
            socket.connect((gateway, port).into()).await
        }
        Ok(_) | Err(_) => TcpStream::connect((host, port)).await,
    }
}

impl Socket {
    /// The next message; `None` when the connection has ended. Driver positions and unknown
    /// messages are skipped. Cancel safe.
    pub async fn next(&mut self) -> Option<ServerMessage> {
        loop {
            match self.0.next().await?.ok()? {
                Message::Text(text) if text.starts_with(r#"{"type":"driver_position""#) => {}
                Message::Text(text) => match serde_json::from_str(&text) {
                    Ok(ServerMessage::Other) => {}
                    Ok(down) => return Some(down),
                    Err(error) => {
                        tracing::warn!(%error, %text, "cannot parse a message from the gateway")
                    }
                },
                Message::Close(_) => return None,
                Message::Binary(_) | Message::Ping(_) | Message::Pong(_) | Message::Frame(_) => {}
            }
        }
    }

    /// Sends a JSON text.
    ///
    /// # Errors
    /// When the connection has ended.
    pub async fn send(&mut self, json: Bytes) -> Result<(), CallError> {
        let text =
            Utf8Bytes::try_from(json).map_err(|_| CallError::Refused("NOT_UTF8".to_owned()))?;
        match tokio::time::timeout(SEND_TIMEOUT, self.0.send(Message::Text(text))).await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(_)) => Err(CallError::Network("CUT".to_owned())),
            Err(_) => Err(CallError::Network("NO_ANSWER".to_owned())),
        }
    }

    pub async fn close(mut self) {
        // The gateway may already have closed the connection, which is fine.
        let _ = tokio::time::timeout(SEND_TIMEOUT, self.0.close(None)).await;
    }
}
