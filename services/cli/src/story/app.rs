//! A user of the simulator, whom several steps of a story can share.

use std::{cell::Cell, fmt, rc::Rc, time::Duration};

use hexcab_client::{Attempt, CallError, Connection, Patience, Request, new_key};
use hexcab_simulator::User;
use serde_json::Value;
use tokio::sync::Mutex;

/// Calls a public RPC, and waits for its response.
macro_rules! rpc {
    ($app:expr, $client:ident::$method:ident($request:ident)) => {
        $app.rpc(&|connection| {
            let request = Clone::clone(&$request);
            Box::pin(async move { $client::new(connection).$method(request).await })
        })
        .await
    };
}
pub(super) use rpc;

/// The clock slows down by the response times of at least eight calls a second. On a busy machine a
/// story makes fewer, so each counts as many.
const SAMPLES_PER_CALL: usize = 8;

pub struct App {
    user: Mutex<User>,
    /// For how long temporary errors are retried. All apps of a story share it.
    patience: Rc<Cell<Duration>>,
}

#[derive(Debug)]
pub struct Refusal(pub CallError);

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the request failed with {}", self.0)
    }
}

impl std::error::Error for Refusal {}

impl App {
    pub fn new(user: User, patience: Rc<Cell<Duration>>) -> Self {
        Self {
            user: Mutex::new(user),
            patience,
        }
    }

    pub async fn token(&self) -> Result<String, Refusal> {
        self.user.lock().await.token().await.map_err(Refusal)
    }

    pub async fn rpc<T>(
        &self,
        call: &(dyn Fn(Connection) -> Attempt<T> + Sync),
    ) -> Result<T, Refusal> {
        let patience = Patience::lasting(self.patience.get());
        let mut user = self.user.lock().await;
        let _measured = [(); SAMPLES_PER_CALL].map(|()| user.simulation().response_times.begin());
        user.rpc(patience, call).await.map_err(Refusal)
    }

    /// For what gRPC does not have.
    pub async fn get(&self, path: &str) -> Result<Value, Refusal> {
        self.call(Request::get(format!("/v1/{path}"))).await
    }

    pub async fn post(&self, path: &str, body: Value) -> Result<Value, Refusal> {
        self.call(Request::post(format!("/v1/{path}"), body).key(new_key()))
            .await
    }

    async fn call(&self, request: Request) -> Result<Value, Refusal> {
        let patience = Patience::lasting(self.patience.get());
        let mut user = self.user.lock().await;
        Box::pin(user.call_with_retries("story", &request, patience))
            .await
            .map_err(Refusal)
    }
}

/// The elements of a list in a response.
pub fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
