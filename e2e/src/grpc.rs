//! Runs scenarios that are written for REST over the public gRPC port.
//!
//! Within [`over_grpc`], each request whose route has an RPC is sent as that RPC, and drivers use a
//! gRPC session. `shape` pairs the fields of both transports, and `values` translates them.

mod codec;
mod parity;
mod shape;
mod values;

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use futures::{StreamExt as _, channel::mpsc::Receiver, stream::BoxStream};
use hexcab_chassis::status::reason;
use hexcab_client::wire::Ping;
use prost_reflect::{DescriptorPool, DynamicMessage, MethodDescriptor, ReflectMessage as _};
use serde_json::{Value, json};
use tonic::{
    Code, Request, Status,
    client::Grpc,
    transport::{Channel, Endpoint},
};
use tonic_types::StatusExt as _;

pub use self::parity::differences;
use self::{
    codec::DynamicCodec,
    shape::{Pairing, Shape},
};
use crate::{City, Response};

const SESSION: &str = "hexcab.gateway.v1.DriverAppService/OpenSession";

tokio::task_local! {
    static TRANSPORT: Arc<Transport>;
}

/// Panics if the scenario makes no RPC.
pub async fn over_grpc<T>(city: &City, scenario: impl Future<Output = T>) -> T {
    let transport = Arc::new(Transport::new(city).await);
    let result = TRANSPORT.scope(transport.clone(), scenario).await;
    assert!(
        transport.calls.load(Ordering::Relaxed) > 0,
        "all requests went over REST"
    );
    result
}

pub(crate) struct Transport {
    channel: Channel,
    calls: AtomicUsize,
    protos: DescriptorPool,
    openapi: Value,
    asyncapi: Value,
}

impl Transport {
    async fn new(city: &City) -> Self {
        let address = city.file["gateway_grpc"].as_str().expect("an address");
        Self {
            channel: Endpoint::new(address.to_owned())
                .expect("a URL")
                .connect_lazy(),
            calls: AtomicUsize::new(0),
            protos: crate::reference::pool().expect("the descriptors"),
            openapi: city.api.get_without_token("/v1/openapi.json").await.ok(),
            asyncapi: city.api.get_without_token("/v1/asyncapi.json").await.ok(),
        }
    }

    pub(crate) fn current() -> Option<Arc<Self>> {
        TRANSPORT.try_with(Arc::clone).ok()
    }

    /// Returns `None` if the route has no unary RPC.
    pub(crate) async fn send(&self, request: &hexcab_client::Request) -> Option<Response> {
        let url = reqwest::Url::parse(&format!("http://gateway{}", request.path)).expect("a path");
        let path = url.path();
        let id = path
            .split('/')
            .find(|part| part.parse::<uuid::Uuid>().is_ok());
        let route = id.map_or_else(|| path.to_owned(), |id| path.replace(id, "{id}"));
        let (name, method, route) = hexcab_proto::REST_ROUTES
            .iter()
            .find(|(_, method, known)| request.method == *method && *known == route)?;
        let rpc = Some(self.rpc(name)).filter(|rpc| !rpc.is_server_streaming())?;
        let operation = Pairing::new(&self.openapi).operation(&rpc, method, route);

        let mut sent = request.json.clone().unwrap_or_default();
        for (name, value) in url.query_pairs() {
            sent[&*name] = json!(value);
        }
        sent["id"] = json!(id);
        sent["Idempotency-Key"] = json!(request.idempotency_key);
        let call = authorized(operation.request.to_proto(&sent), request.token.as_deref());

        self.calls.fetch_add(1, Ordering::Relaxed);
        let path = format!("/{name}").parse().expect("a path");
        Some(
            match self
                .client()
                .await
                .unary(call, path, DynamicCodec(rpc.output()))
                .await
            {
                Ok(response) => Response {
                    status: operation.status,
                    body: operation.response.to_json(response.get_ref()),
                    content_type: "application/json".to_owned(),
                },
                Err(status) => problem(&status),
            },
        )
    }

    /// Opens a driver's session, which takes pings and yields messages as the WebSocket has them.
    pub(crate) async fn open_session(
        self: Arc<Self>,
        token: &str,
        city: &str,
        pings: Receiver<Ping>,
    ) -> Result<BoxStream<'static, Result<Value, Status>>, Status> {
        let rpc = self.rpc(SESSION);
        let input = rpc.input();
        let shape = self.session_shape(&input.get_field_by_name("ping").expect("a field"));
        let messages = pings.map(move |ping| {
            let mut message = DynamicMessage::new(input.clone());
            message.set_field_by_name(
                "ping",
                prost_reflect::Value::Message(shape.to_proto(&json!(ping))),
            );
            message
        });
        let mut call = authorized(messages, Some(token));
        call.metadata_mut()
            .insert("hexcab-city", city.parse().expect("an id"));
        let path = format!("/{SESSION}").parse().expect("a path");
        let responses = self
            .client()
            .await
            .streaming(call, path, DynamicCodec(rpc.output()))
            .await?;
        Ok(responses
            .into_inner()
            .map(move |response| {
                let response = response?;
                let field = response
                    .descriptor()
                    .fields()
                    .find(|field| response.has_field(field))
                    .expect("a message");
                let mut json = self
                    .session_shape(&field)
                    .to_json(response.get_field(&field).as_message().expect("a message"));
                json["type"] = json!(field.name());
                Ok(json)
            })
            .boxed())
    }

    fn session_shape(&self, field: &prost_reflect::FieldDescriptor) -> Shape {
        Pairing::new(&self.asyncapi).session_message(field)
    }

    fn rpc(&self, name: &str) -> MethodDescriptor {
        let (service, method) = name.split_once('/').expect("service/method");
        let service = self.protos.get_service_by_name(service).expect("a service");
        service
            .methods()
            .find(|rpc| rpc.name() == method)
            .expect("an RPC")
    }

    async fn client(&self) -> Grpc<Channel> {
        let mut client = Grpc::new(self.channel.clone());
        client.ready().await.expect("a lazy channel is ready");
        client
    }
}

fn authorized<T>(message: T, token: Option<&str>) -> Request<T> {
    let mut request = Request::new(message);
    if let Some(token) = token {
        request.metadata_mut().insert(
            "authorization",
            format!("Bearer {token}").parse().expect("a header"),
        );
    }
    request
}

fn problem(status: &Status) -> Response {
    let violation = status
        .get_details_bad_request()
        .and_then(|mut bad| bad.field_violations.pop());
    Response {
        status: http_status(status.code()),
        body: json!({"reason": reason(status), "detail": status.message(), "field": violation.map(|it| it.field)}),
        content_type: "application/problem+json".to_owned(),
    }
}

fn http_status(code: Code) -> u16 {
    match code {
        Code::InvalidArgument => 400,
        Code::Unauthenticated => 401,
        Code::PermissionDenied => 403,
        Code::NotFound => 404,
        Code::FailedPrecondition | Code::Aborted => 409,
        Code::ResourceExhausted => 429,
        // The last two are those of a broken connection.
        Code::Unavailable | Code::Unknown | Code::Cancelled => 503,
        Code::DeadlineExceeded => 504,
        Code::Ok
        | Code::AlreadyExists
        | Code::OutOfRange
        | Code::Unimplemented
        | Code::Internal
        | Code::DataLoss => 500,
    }
}
