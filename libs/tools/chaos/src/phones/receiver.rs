//! Receives the requests of webhooks and push notifications, and accepts all of them.

use std::{collections::HashSet, convert::Infallible, net::Ipv4Addr, sync::Arc};

use anyhow::Context as _;
use axum::{
    Router,
    extract::State,
    http::{HeaderMap, StatusCode},
};
use parking_lot::Mutex;
use tokio::net::TcpListener;
use uuid::Uuid;

#[derive(Debug, Clone, Default)]
pub struct Received {
    pub events: HashSet<Uuid>,
    pub pushes: usize,
}

/// An HTTP server on this machine.
pub struct Receiver {
    pub url: String,
    /// Taken by [`Receiver::serve`].
    listener: Mutex<Option<TcpListener>>,
    received: Arc<Mutex<Received>>,
}

impl Receiver {
    /// Opens a free port.
    ///
    /// # Errors
    /// Fails when there is none.
    pub async fn bind() -> anyhow::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))
            .await
            .context("cannot open a port for notifications")?;
        Ok(Self {
            url: format!("http://{}", listener.local_addr()?),
            listener: Mutex::new(Some(listener)),
            received: Arc::default(),
        })
    }

    /// Answers requests until the future is dropped.
    pub async fn serve(&self) -> Infallible {
        let app = Router::new()
            .fallback(receive)
            .with_state(self.received.clone());
        let listener = self.listener.lock().take();
        if let Some(listener) = listener {
            // It only returns after a shutdown signal, which there is none.
            let _ended = axum::serve(listener, app).await;
        }
        std::future::pending().await
    }

    /// Returns what was received so far.
    pub fn received(&self) -> Received {
        self.received.lock().clone()
    }
}

async fn receive(State(received): State<Arc<Mutex<Received>>>, headers: HeaderMap) -> StatusCode {
    let event = headers.get("webhook-id").and_then(|id| id.to_str().ok());
    let mut received = received.lock();
    match event.and_then(|id| id.parse().ok()) {
        Some(event) => {
            received.events.insert(event);
        }
        None => received.pushes += 1,
    }
    StatusCode::CREATED
}
