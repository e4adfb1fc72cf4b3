//! Passes an RPC through the admission of its REST route, and gives its adapter the arguments of
//! that route's handler.

use std::{collections::HashMap, sync::Arc};

use anyhow::Context as _;
use axum::{
    body::Body,
    extract::{FromRequestParts, State},
    response::IntoResponse as _,
};
use futures::FutureExt as _;
use hexcab_proto::convert;
use hexcab_types::TripId;
use http::{HeaderValue, Method, Uri, header::COOKIE, request::Parts};
use tokio::sync::oneshot;
use tonic::{Request, Response, Status, metadata::MetadataMap};

use super::requests::{Envelope, with_proto_field};
use crate::{
    api::{path_parameter::PathParameter, problem::Problem},
    callers::{
        auth,
        limits::forwarded_address,
        quote_token::VerifiedQuote,
        request_ids::{KEY_HEADER, parse_key},
    },
    gateway::Gateway,
    rest::{
        Shared,
        input::{
            Caller, ClientAddress, Driver, IdempotencyKey, Operator, Quoted, RequiredKey, Rider,
            Trip,
        },
        route::Gate,
    },
    server::admission::{Handler, MiddlewareState, Rpc},
};

pub(super) type Reply<T> = Result<Response<T>, Status>;

/// Implements the public services.
pub(super) struct PublicApi {
    pub(super) admission: MiddlewareState,
    routes: HashMap<&'static str, RestRoute>,
}

struct RestRoute {
    rpc: &'static str,
    method: Method,
    path: &'static str,
    gate: Gate,
}

impl PublicApi {
    pub(super) fn new(admission: MiddlewareState) -> anyhow::Result<Self> {
        let mut routes = HashMap::new();
        for &(rpc, method, path) in hexcab_proto::REST_ROUTES {
            let method = method.parse()?;
            let gate = admission
                .gate(&method, path)
                .with_context(|| format!("{rpc} names the unknown route {method} {path}"))?;
            routes.insert(
                rpc,
                RestRoute {
                    rpc,
                    method,
                    path,
                    gate,
                },
            );
        }
        Ok(Self { admission, routes })
    }

    /// Runs `adapter` once the call is admitted and the caller has access.
    pub(super) async fn serve<M, T, F>(
        &self,
        request: Request<M>,
        adapter: impl FnOnce(Call, M) -> F + Send + 'static,
    ) -> Reply<T>
    where
        M: Envelope + Send + 'static,
        T: Send + 'static,
        F: Future<Output = Result<T, Problem>> + Send + 'static,
    {
        let (metadata, extensions, message) = request.into_parts();
        let route = self
            .route(&extensions)
            .ok_or_else(|| Problem::internal().grpc())?;
        let head = self.head(route, Request::from_parts(metadata, extensions, &message));
        let trip_field = message.trip().map_or("name", |_| "trip");
        let gateway = self.admission.gateway.clone();
        let (sender, mut result) = oneshot::channel();
        let handler: Handler = Box::new(move |request| {
            let (parts, _) = request.into_parts();
            // Nobody receives the result if the client has left.
            adapter(Call { gateway, parts }, message)
                .map(|done| done.map(|value| drop(sender.send(value))).into_response())
                .boxed()
        });
        let metadata = self.admit(route, head, handler, trip_field).await?;
        let value = result.try_recv().map_err(|_| Problem::internal().grpc())?;
        Ok(Response::from_parts(
            metadata,
            value,
            http::Extensions::new(),
        ))
    }

    /// Returns the metadata of the response.
    async fn admit(
        &self,
        route: &RestRoute,
        head: http::Request<Body>,
        handler: Handler,
        trip_field: &str,
    ) -> Result<MetadataMap, Status> {
        let gate = route.gate;
        let gateway = self.admission.gateway.clone();
        let checked: Handler = Box::new(move |request| {
            Box::pin(async move {
                match gate.check(&gateway, request.extensions()).await {
                    Ok(()) => handler(request).await,
                    Err(problem) => problem.into_response(),
                }
            })
        });
        let (mut response, _) = self
            .admission
            .serve(route.path.into(), head, checked)
            .await
            .into_parts();
        let Some(problem) = response.extensions.remove::<Problem>() else {
            return Ok(MetadataMap::from_headers(response.headers));
        };
        let mut status = with_proto_field(problem, trip_field).grpc();
        if let Some(trace) = response.headers.remove("traceparent") {
            status.metadata_mut().as_mut().insert("traceparent", trace);
        }
        Err(status)
    }

    fn route(&self, extensions: &http::Extensions) -> Option<&RestRoute> {
        self.routes
            .get(extensions.get::<Uri>()?.path().strip_prefix('/')?)
    }

    /// The call as the admission reads it: with the key and the trip where REST has them.
    fn head(&self, route: &RestRoute, request: Request<&dyn Envelope>) -> http::Request<Body> {
        let proxies = self.admission.gateway.config.http.proxies;
        let client = forwarded_address(request.metadata().as_ref(), proxies)
            .or_else(|| request.remote_addr().map(|address| address.ip()));
        let (metadata, mut extensions, message) = request.into_parts();
        let mut headers = metadata.into_headers();
        // Only web apps have sessions in cookies.
        headers.remove(COOKIE);
        if let Some(key) = message.request_id().filter(|key| !key.is_empty()) {
            headers.insert(KEY_HEADER, key_header(key));
        }
        if let Some(name) = message.name().or(message.trip()) {
            let id = convert::name::<TripId>(name, "id").map(|id| id.to_string());
            extensions.insert(PathParameter::new(id.map_err(Problem::from)));
        }
        if let Some(client) = client {
            extensions.insert(ClientAddress(client));
        }
        extensions.insert(Rpc {
            name: route.rpc,
            quote_token: message.quote_token().map(str::to_owned),
        });
        let mut head = http::Request::new(Body::empty());
        *head.method_mut() = route.method.clone();
        *head.headers_mut() = headers;
        *head.extensions_mut() = extensions;
        head
    }
}

/// The quotes keep spaces at the ends. A header cannot have a line break, so such a key is replaced
/// by its id, or by an empty one if it is too long.
fn key_header(key: &str) -> HeaderValue {
    HeaderValue::from_bytes(format!("\"{key}\"").as_bytes())
        .ok()
        .or_else(|| parse_key(key, "").ok()?.to_string().try_into().ok())
        .unwrap_or(HeaderValue::from_static(""))
}

/// An admitted call.
pub(super) struct Call {
    pub(super) gateway: Arc<Gateway>,
    parts: Parts,
}

macro_rules! arguments {
    ($($name:ident: $extractor:ty),*) => {$(
        pub(super) fn $name(&mut self) -> Result<$extractor, Problem> {
            self.argument()
        }
    )*};
}

impl Call {
    arguments! {
        caller: Caller, rider: Rider, driver: Driver, operator: Operator, trip: Trip,
        key: IdempotencyKey, required_key: RequiredKey
    }

    /// Any argument that a handler takes from the head of its request. None of them waits.
    pub(super) fn argument<T>(&mut self) -> Result<T, Problem>
    where
        T: FromRequestParts<Arc<Gateway>, Rejection = Problem>,
    {
        T::from_request_parts(&mut self.parts, &self.gateway)
            .now_or_never()
            .ok_or_else(Problem::internal)?
    }

    pub(super) fn state(&self) -> Shared {
        State(self.gateway.clone())
    }

    /// An order with its quote, which the admission has verified.
    pub(super) fn quoted<T>(&mut self, order: T) -> Result<Quoted<T>, Problem> {
        let verified: Option<Result<VerifiedQuote, Problem>> = self.parts.extensions.remove();
        Ok(Quoted(order, verified.ok_or_else(Problem::internal)??))
    }

    pub(super) fn bearer(&self) -> Option<&str> {
        auth::bearer(&self.parts.headers)
    }
}
