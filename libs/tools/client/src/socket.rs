//! WebSocket connections to the gateway. Their buffers are small, because there are thousands of
//! connections.

use std::{io, net::Ipv4Addr, time::Duration};

use futures::{SinkExt as _, StreamExt as _};
use reqwest::header::{AUTHORIZATION, HeaderValue};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::net::{TcpSocket, TcpStream};
use tokio_tungstenite::{
    WebSocketStream, client_async_with_config,
    tungstenite::{
        self, Message, Utf8Bytes, client::IntoClientRequest as _, protocol::WebSocketConfig,
    },
};

use crate::{CallError, Client, wire::ServerMessage};

/// The buffer is cleared before each read, and most reads find nothing.
const READ_BUFFER_BYTES: usize = 512;
const LOOPBACK_ADDRESSES: u8 = 64;
const MESSAGE_MAX_BYTES: usize = 64 * 1024;

/// A connection. It cannot be used after an error.
#[derive(Debug)]
pub struct Socket {
    stream: WebSocketStream<TcpStream>,
    timeout: Duration,
}

impl Client {
    pub async fn open_rider_socket(&self, token: &str) -> Result<Socket, CallError> {
        self.open_socket(token, "/v1/rider/ws").await
    }

    pub async fn open_driver_socket(&self, token: &str, city: &str) -> Result<Socket, CallError> {
        self.open_socket(token, &format!("/v1/driver/ws?city={city}"))
            .await
    }

    async fn open_socket(&self, token: &str, path: &str) -> Result<Socket, CallError> {
        let bad = |_| CallError::Refused("BAD_ADDRESS".to_owned());
        let mut request = format!("{}{path}", self.gateway().replacen("http", "ws", 1))
            .into_client_request()
            .map_err(bad)?;
        let bearer = HeaderValue::from_str(&format!("Bearer {token}"))
            .map_err(|_| CallError::Unauthorized)?;
        request.headers_mut().insert(AUTHORIZATION, bearer);
        let config = WebSocketConfig::default()
            .read_buffer_size(READ_BUFFER_BYTES)
            .max_message_size(Some(MESSAGE_MAX_BYTES));
        let connecting = async {
            let uri = request.uri();
            let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
            let stream = open(host, uri.port_u16().unwrap_or(80)).await?;
            stream.set_nodelay(true)?;
            client_async_with_config(request, stream, Some(config)).await
        };
        match tokio::time::timeout(self.timeout, connecting).await {
            Ok(Ok((socket, _))) => Ok(Socket {
                stream: socket,
                timeout: self.timeout,
            }),
            Ok(Err(tungstenite::Error::Http(refusal))) => {
                Err(CallError::from_response(refusal.status().as_u16(), ""))
            }
            Ok(Err(error)) => Err(CallError::Network {
                reason: "CONNECT",
                source: Some(error.into()),
            }),
            Err(_) => Err(CallError::NO_ANSWER),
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
    /// The next frame that is a text or a keepalive, for which the text is empty. `None` when the
    /// connection has ended. Cancel safe.
    pub async fn next_frame(&mut self) -> Option<Utf8Bytes> {
        match self.stream.next().await?.ok()? {
            Message::Text(text) => Some(text),
            Message::Close(_) => None,
            Message::Binary(_) | Message::Ping(_) | Message::Pong(_) | Message::Frame(_) => {
                Some(Utf8Bytes::default())
            }
        }
    }

    /// The next message with all its fields; `None` when the connection has ended. Cancel safe.
    pub async fn next_json(&mut self) -> Option<Value> {
        loop {
            if let Some(message) = parse(&self.next_frame().await?) {
                return Some(message);
            }
        }
    }

    /// The next message; `None` when the connection has ended. Driver positions and unknown
    /// messages are skipped. Cancel safe.
    pub async fn next(&mut self) -> Option<ServerMessage> {
        loop {
            let text = self.next_frame().await?;
            if !text.starts_with(r#"{"type":"driver_position""#)
                && let Some(message) = parse(&text)
                && message != ServerMessage::Other
            {
                return Some(message);
            }
        }
    }

    pub async fn send(&mut self, text: String) -> Result<(), CallError> {
        self.send_all([text]).await
    }

    /// Sends the texts in one write.
    pub async fn send_all(
        &mut self,
        texts: impl IntoIterator<Item = String>,
    ) -> Result<(), CallError> {
        let sending = async {
            for text in texts {
                self.stream.feed(Message::text(text)).await?;
            }
            self.stream.flush().await
        };
        tokio::time::timeout(self.timeout, sending)
            .await
            .map_err(|_| CallError::NO_ANSWER)?
            .map_err(|_| CallError::CUT)
    }

    /// Ends the sending half. Messages that are on their way can still be read.
    pub async fn close(&mut self) {
        // The gateway may already have closed the connection, which is fine.
        let _ = tokio::time::timeout(self.timeout, self.stream.close(None)).await;
    }

    /// Discards messages until the gateway has ended the TCP connection.
    pub async fn drain(mut self) {
        while let Some(Ok(_)) = self.stream.next().await {}
    }
}

fn parse<T: DeserializeOwned>(text: &str) -> Option<T> {
    if text.is_empty() {
        return None;
    }
    serde_json::from_str(text)
        .inspect_err(
            |error| tracing::warn!(%error, text, "cannot parse a message from the gateway"),
        )
        .ok()
}
