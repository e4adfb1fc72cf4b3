//! Clients of the gateway for REST and WebSockets. Each answer and each message is compared with
//! the API reference.

use futures::{SinkExt as _, StreamExt as _};
use serde_json::Value;
use tokio::{net::TcpStream, time::timeout};
use tokio_tungstenite::{
    MaybeTlsStream, WebSocketStream,
    tungstenite::{self, Message, client::IntoClientRequest as _, protocol::CloseFrame},
};

use super::{Harness, TEST_TIMEOUT};

pub struct User<'a> {
    pub harness: &'a Harness,
    pub token: String,
}

#[derive(Debug)]
pub struct HttpResponse {
    pub status: u16,
    pub headers: reqwest::header::HeaderMap,
    pub body: Value,
}

impl HttpResponse {
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    #[track_caller]
    pub fn refused(self, status: u16, reason: &str) -> Self {
        assert_eq!(
            (self.status, self.body["reason"].as_str()),
            (status, Some(reason)),
            "{self:?}"
        );
        assert_eq!(
            self.header("content-type"),
            Some("application/problem+json")
        );
        assert_eq!(self.body["status"], status);
        assert!(
            self.body["title"].is_string() && self.body["detail"].is_string(),
            "{self:?}"
        );
        assert!(
            self.body["type"]
                .as_str()
                .unwrap()
                .starts_with("urn:hexcab:problem:"),
            "{self:?}"
        );
        assert!(
            self.header("traceparent")
                .unwrap()
                .contains(self.body["instance"].as_str().unwrap())
        );
        self
    }
}

impl User<'_> {
    pub async fn get(&self, path: &str) -> HttpResponse {
        let url = self.harness.url(path);
        read(self.harness.client.get(url).bearer_auth(&self.token)).await
    }

    pub async fn post(&self, path: &str, body: Value) -> HttpResponse {
        self.post_with(path, &[], body).await
    }

    pub async fn post_with(
        &self,
        path: &str,
        headers: &[(&'static str, &str)],
        body: Value,
    ) -> HttpResponse {
        let url = self.harness.url(path);
        let request = self.harness.client.post(url).bearer_auth(&self.token);
        read(with_headers(request.json(&body), headers)).await
    }

    pub async fn put(&self, path: &str, body: Value) -> HttpResponse {
        let request = self.harness.client.put(self.harness.url(path));
        read(request.bearer_auth(&self.token).json(&body)).await
    }

    pub async fn delete(&self, path: &str) -> HttpResponse {
        let url = self.harness.url(path);
        read(self.harness.client.delete(url).bearer_auth(&self.token)).await
    }

    /// Sends the preflight request of a web app with this origin.
    pub async fn preflight(&self, origin: &str) -> HttpResponse {
        let url = self.harness.url("/v1/quotes");
        let request = self.harness.client.request(reqwest::Method::OPTIONS, url);
        let asked = request
            .header("origin", origin)
            .header("access-control-request-method", "POST")
            .header("access-control-request-headers", "authorization");
        read(asked).await
    }

    pub async fn ws(&self, path: &str) -> Ws {
        self.try_ws(path).await.unwrap()
    }

    /// Opens a WebSocket, unless the gateway refuses it.
    pub async fn try_ws(&self, path: &str) -> Result<Ws, tungstenite::Error> {
        let mut request = format!("ws://{}{path}", self.harness.http)
            .into_client_request()
            .unwrap();
        let bearer = format!("Bearer {}", self.token).parse().unwrap();
        request.headers_mut().insert("authorization", bearer);
        let (socket, _) = tokio_tungstenite::connect_async(request).await?;
        Ok(Ws(socket))
    }
}

pub fn with_headers(
    request: reqwest::RequestBuilder,
    headers: &[(&'static str, &str)],
) -> reqwest::RequestBuilder {
    headers.iter().fold(request, |request, (name, value)| {
        request.header(*name, *value)
    })
}

/// Sends a request, and checks that the API reference describes the answer.
pub async fn read(request: reqwest::RequestBuilder) -> HttpResponse {
    let (client, request) = request.build_split();
    let request = request.unwrap();
    let method = request.method().clone();
    let path = request.url().path().to_owned();
    let response = client.execute(request).await.unwrap();
    let status = response.status().as_u16();
    let headers = response.headers().clone();
    let text = response.text().await.unwrap();
    let body = serde_json::from_str(&text).unwrap_or(Value::String(text));
    let answer = HttpResponse {
        status,
        headers,
        body,
    };
    crate::reference::check(&method, &path, &answer);
    answer
}

/// Parses a message of the gateway, and checks that the API reference describes it.
fn parse(text: &str) -> Value {
    let message = serde_json::from_str(text).unwrap();
    crate::reference::check_message(&message);
    message
}

pub struct Ws(pub WebSocketStream<MaybeTlsStream<TcpStream>>);

impl Ws {
    pub async fn send(&mut self, message: Value) {
        self.send_text(&message.to_string()).await;
    }

    pub async fn send_text(&mut self, text: &str) {
        self.0
            .send(Message::Text(text.to_owned().into()))
            .await
            .unwrap();
    }

    /// Waits for the next message.
    pub async fn receive(&mut self) -> Value {
        match self.next().await {
            Some(Message::Text(text)) => parse(&text),
            other => panic!("expected a message, got {other:?}"),
        }
    }

    /// The messages until the end of the connection, and the close frame.
    pub async fn receive_all(&mut self) -> (Vec<Value>, Option<CloseFrame>) {
        let mut received = Vec::new();
        loop {
            match self.next().await {
                Some(Message::Text(text)) => received.push(parse(&text)),
                Some(Message::Close(frame)) => return (received, frame),
                Some(_) => {}
                None => return (received, None),
            }
        }
    }

    /// Waits for the end of the connection, and asserts the code and reason of the close frame.
    /// Returns the messages before it.
    pub async fn closed_with(&mut self, code: u16, reason: &str) -> Vec<Value> {
        let (received, close) = self.receive_all().await;
        let close = close.expect("the gateway sends a close frame");
        assert_eq!(u16::from(close.code), code, "{close:?}");
        assert_eq!(close.reason.as_str(), reason);
        received
    }

    async fn next(&mut self) -> Option<Message> {
        loop {
            match timeout(TEST_TIMEOUT, self.0.next())
                .await
                .expect("a message arrives in time")
            {
                Some(Ok(Message::Ping(_) | Message::Pong(_))) => {}
                Some(Ok(message)) => return Some(message),
                Some(Err(_)) | None => return None,
            }
        }
    }
}
