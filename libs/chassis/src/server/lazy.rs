//! A gRPC service that is built at its first call. Reflection indexes every proto of hexcab, which
//! costs more than the rest of a server's start, and most processes are never asked for it.

use std::{
    convert::Infallible,
    fmt::Display,
    sync::{Arc, LazyLock},
    task::{Context, Poll},
};

use futures::{FutureExt as _, future::BoxFuture};
use http::{Request, Response};
use tonic::{Status, body::Body, server::NamedService};
use tower::{Service, ServiceExt as _};

type Build<S> = Box<dyn FnOnce() -> Result<S, Status> + Send>;

#[derive(Clone)]
pub(super) struct LazyService<S>(Arc<LazyLock<Result<S, Status>, Build<S>>>);

impl<S: NamedService> LazyService<S> {
    pub(super) fn new<E: Display>(build: impl FnOnce() -> Result<S, E> + Send + 'static) -> Self {
        Self(Arc::new(LazyLock::new(Box::new(|| {
            build().map_err(|error| Status::internal(format!("cannot set up {}: {error}", S::NAME)))
        }))))
    }
}

impl<S: NamedService> NamedService for LazyService<S> {
    const NAME: &'static str = S::NAME;
}

impl<S> Service<Request<Body>> for LazyService<S>
where
    S: Service<Request<Body>, Response = Response<Body>, Error = Infallible>,
    S: Clone + Send + 'static,
    S::Future: Send,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        match LazyLock::force(&self.0).clone() {
            Ok(service) => service.oneshot(request).boxed(),
            Err(status) => std::future::ready(Ok(status.into_http())).boxed(),
        }
    }
}
