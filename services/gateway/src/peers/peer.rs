//! A service with its retries.

use std::{future::Future, sync::Arc};

use futures::future::BoxFuture;
use hexcab_chassis::{client::Channel, retry::RetryBudget};
use tonic::{Response, Status};

use super::Client;
use crate::api::problem::Problem;

/// A service and its retry budget. Each service has its own, so that an outage of one does not use
/// up the retries of the others. Clones share the connection and the budget.
#[derive(Clone)]
pub struct Peer<C> {
    pub(super) client: C,
    budget: Arc<RetryBudget>,
}

/// One attempt of a call. It is boxed so that the retry loop is compiled once for an RPC, and not
/// for each place that calls it.
type Attempt<C, Q, A> = fn(C, Q) -> BoxFuture<'static, Result<Response<A>, Status>>;

/// Calls a method of a service: `call!(peer, get_trip(request))` is a future with the response.
/// `Peer::call` has the rules for retries.
macro_rules! call {
    ($peer:expr, $method:ident($request:expr)) => {
        $peer.call($request, |mut client, request| {
            Box::pin(async move { client.$method(request).await })
        })
    };
}
pub(crate) use call;

impl<C: Client> Peer<C> {
    pub(super) fn new(channel: &Channel) -> Self {
        Self {
            client: C::through(channel.clone()),
            budget: Arc::default(),
        }
    }

    /// Calls the service.
    ///
    /// # Errors
    /// The service's error, as apps see it.
    pub async fn call<Q: Clone, A>(
        &self,
        request: Q,
        attempt: Attempt<C, Q, A>,
    ) -> Result<A, Problem> {
        let again = || attempt(self.client.clone(), request.clone());
        Ok(self.budget.run(again).await?.into_inner())
    }

    /// Calls the service without a retry, because the call itself already waits for somebody else.
    ///
    /// # Errors
    /// The service's error, as apps see it.
    pub async fn call_once<A, F>(&self, call: impl FnOnce(C) -> F) -> Result<A, Problem>
    where
        F: Future<Output = Result<Response<A>, Status>>,
    {
        Ok(call(self.client.clone()).await?.into_inner())
    }
}
