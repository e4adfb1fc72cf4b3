//! Extractors for the handlers. Invalid input gives a 400 error that names the field. Each
//! extractor also describes itself for the API reference.

use std::{net::IpAddr, sync::Arc};

use axum::{
    body::Bytes,
    extract::{FromRequest, FromRequestParts, Request},
};
use hexcab_types::{
    ApiKeyId, CardId, DebtPaymentId, DriverId, ObjectionId, OperatorId, PasskeyId, PayoutId, Point,
    PositionKeyId, RequestId, RiderId, SessionId, TripId,
    id::{
        AlertId, BankEntryId, CustomerId, DeliveryId, DeviceId, FleetId, HandoverId, InvoiceId,
        WebhookId,
    },
};
use http::{Extensions, StatusCode, request::Parts};
use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use uuid::Uuid;

use crate::{
    api::{
        encoding,
        operation::{Describe, Operation},
        path_parameter::PathParameter,
        problem::Problem,
    },
    callers::{
        access::{Access, Scope},
        auth::{Authentication, Login, User},
        browser::Cookie,
        quote_token::VerifiedQuote,
        request_ids::{self, KeyText, idempotency_key},
    },
    gateway::Gateway,
};

/// What the API reference says about it.
const KEY_TEXT: &str =
    "Any text, such as a UUID: a new one for each request, and the same one for a retry.";

/// Whether the caller accepts a body that is compressed with gzip.
pub struct AcceptsGzip(pub bool);

/// A caller of any role, with their session.
pub struct LoggedIn(pub Login);

pub struct BrowserCookie(pub Cookie);

pub struct Caller(pub User);

/// A caller who must be a rider.
pub struct Rider(pub RiderId);

/// A caller who must be a driver.
pub struct Driver(pub DriverId);

/// A caller who must be an operator.
pub struct Operator(pub OperatorId);

/// The partner fleet to which the caller is limited; none for the house. A route with
/// [`FleetRule::Limited`] needs it.
///
/// [`FleetRule::Limited`]: crate::callers::fleet_access::FleetRule::Limited
pub struct OfFleet(pub Option<FleetId>);

fn login(parts: &Parts) -> Result<Login, Problem> {
    let authentication = parts
        .extensions
        .get::<Authentication>()
        .ok_or_else(Problem::internal)?;
    authentication.0.clone()
}

impl FromRequestParts<Arc<Gateway>> for AcceptsGzip {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Problem> {
        Ok(Self(encoding::accepts(&parts.headers, "gzip")))
    }
}

impl FromRequestParts<Arc<Gateway>> for LoggedIn {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Problem> {
        login(parts).map(Self)
    }
}

impl FromRequestParts<Arc<Gateway>> for BrowserCookie {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Problem> {
        Ok(Self(Cookie::for_request(&parts.headers, &parts.uri)))
    }
}

impl FromRequestParts<Arc<Gateway>> for Caller {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Problem> {
        Ok(Self(login(parts)?.user))
    }
}

impl FromRequestParts<Arc<Gateway>> for Rider {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Problem> {
        login(parts)?.user.rider().map(Self)
    }
}

impl FromRequestParts<Arc<Gateway>> for Driver {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Problem> {
        login(parts)?.user.driver().map(Self)
    }
}

impl FromRequestParts<Arc<Gateway>> for Operator {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Problem> {
        login(parts)?.user.operator().map(Self)
    }
}

impl FromRequestParts<Arc<Gateway>> for OfFleet {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Problem> {
        Ok(Self(login(parts)?.fleet))
    }
}

impl Describe for http::Version {}
impl Describe for OfFleet {}
impl Describe for AcceptsGzip {}
impl Describe for LoggedIn {}
impl Describe for BrowserCookie {}
impl Describe for Caller {}
impl Describe for Rider {}
impl Describe for Driver {}
impl Describe for Operator {}

/// Declares extractors for the id in the path, with their description in the API reference. An
/// invalid one is 400 FIELD_INVALID.
macro_rules! ids_in_path {
    ($($(#[$doc:meta])* $name:ident($id:ty): $description:literal;)*) => {$(
        $(#[$doc])*
        pub struct $name(pub $id);

        impl FromRequestParts<Arc<Gateway>> for $name {
            type Rejection = Problem;
            async fn from_request_parts(
                parts: &mut Parts,
                _: &Arc<Gateway>,
            ) -> Result<Self, Problem> {
                let id = PathParameter::get(&parts.extensions)?.id()?;
                Ok(Self(id.into()))
            }
        }

        impl Describe for $name {
            fn describe(operation: &mut Operation<'_>) {
                operation.id("id", $description);
            }
        }
    )*};
}

ids_in_path! {
    Trip(TripId): "The id of the trip.";
    ObjectionInPath(ObjectionId): "The id of the fare dispute.";
    Session(SessionId): "The id of the session.";
    Card(CardId): "The id of the card.";
    DebtPaymentInPath(DebtPaymentId): "The id of the payment.";
    RiderInPath(RiderId): "The id of the rider.";
    DriverInPath(DriverId): "The id of the driver.";
    OperatorInPath(OperatorId): "The id of the operator.";
    PasskeyInPath(PasskeyId): "The id of the passkey.";
    KeyInPath(ApiKeyId): "The id of the API key.";
    PositionKeyInPath(PositionKeyId): "The id of the position key.";
    Device(DeviceId): "The id of the device.";
    WebhookInPath(WebhookId): "The id of the webhook.";
    /// The offer of a trip to another fleet in the path.
    HandoverInPath(HandoverId): "The id of the offer.";
    AlertInPath(AlertId): "The id of the alert.";
    DeliveryInPath(DeliveryId): "The id of the delivery.";
    PayoutInPath(PayoutId): "The id of the payout batch.";
    CustomerInPath(CustomerId): "The id of the customer.";
    InvoiceInPath(InvoiceId): "The id of the invoice or credit note.";
    ClosureInPath(uuid::Uuid): "The id of the closure.";
    BankEntryInPath(BankEntryId): "The id of the imported transfer.";
}

/// The address of the client, as the middleware has found it.
#[derive(Clone, Copy)]
pub struct ClientAddress(pub IpAddr);

impl FromRequestParts<Arc<Gateway>> for ClientAddress {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Problem> {
        parts
            .extensions
            .get()
            .copied()
            .ok_or_else(Problem::internal)
    }
}

impl Describe for ClientAddress {}

/// The optional header `Idempotency-Key`.
///
/// Handlers get a request id that is unique per user ([`request_ids::scoped_request_id`]).
pub struct IdempotencyKey {
    user: User,
    key: Option<RequestId>,
}

impl IdempotencyKey {
    /// The request id, or a new one if the client sent no key.
    pub fn or_generate(self) -> RequestId {
        match self.key {
            Some(key) => request_ids::scoped_request_id(self.user, key),
            None => RequestId::from(Uuid::now_v7()),
        }
    }

    /// The request id.
    ///
    /// # Errors
    /// 400 FIELD_INVALID when the client sent no key.
    pub fn required(self) -> Result<RequestId, Problem> {
        let user = self.user;
        let key = self.key.ok_or_else(|| {
            Problem::field(
                "Idempotency-Key",
                "is required: send a new key for each request, and the same one for a retry",
            )
        })?;
        Ok(request_ids::scoped_request_id(user, key))
    }
}

impl FromRequestParts<Arc<Gateway>> for IdempotencyKey {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Problem> {
        Ok(Self {
            user: login(parts)?.user,
            key: idempotency_key(&parts.headers)?,
        })
    }
}

impl Describe for IdempotencyKey {
    fn describe(operation: &mut Operation<'_>) {
        operation.header::<KeyText>("Idempotency-Key", KEY_TEXT, false);
    }
}

/// The header `Idempotency-Key` of a request that needs it, because it moves money.
pub struct RequiredKey(IdempotencyKey);

impl RequiredKey {
    /// The request id. Handlers call this after they have read the body, so that an error of the
    /// body comes first.
    ///
    /// # Errors
    /// 400 FIELD_INVALID when the client sent no key.
    pub fn id(self) -> Result<RequestId, Problem> {
        self.0.required()
    }
}

impl FromRequestParts<Arc<Gateway>> for RequiredKey {
    type Rejection = Problem;
    async fn from_request_parts(
        parts: &mut Parts,
        gateway: &Arc<Gateway>,
    ) -> Result<Self, Problem> {
        let key = IdempotencyKey::from_request_parts(parts, gateway).await?;
        Ok(Self(key))
    }
}

impl Describe for RequiredKey {
    fn describe(operation: &mut Operation<'_>) {
        operation.header::<KeyText>("Idempotency-Key", KEY_TEXT, true);
    }
}

/// The request id of a call without a token: the header `Idempotency-Key` as it was sent, or a new
/// id. Identity keeps the ids of each phone number apart, and the routes of desks those of each desk.
pub struct SignInRequestId(pub RequestId);

impl FromRequestParts<Arc<Gateway>> for SignInRequestId {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Problem> {
        let key = idempotency_key(&parts.headers)?;
        Ok(Self(key.unwrap_or_else(|| RequestId::from(Uuid::now_v7()))))
    }
}

impl Describe for SignInRequestId {
    fn describe(operation: &mut Operation<'_>) {
        operation.header::<KeyText>("Idempotency-Key", KEY_TEXT, false);
    }
}

pub struct Query<T>(pub T);

impl<T: DeserializeOwned> FromRequestParts<Arc<Gateway>> for Query<T> {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Problem> {
        let read = axum::extract::Query::<T>::try_from_uri(&parts.uri);
        let problem = |error: axum::extract::rejection::QueryRejection| {
            let text = error.body_text();
            // axum offers the path of the field only as a part of its text.
            let (_, message) = text.split_once("query string: ").unwrap_or(("", &text));
            let (path, message) = message.split_once(": ").unwrap_or(("", message));
            Problem::field(field_of(path, message, "query"), message)
        };
        read.map(|query| Self(query.0)).map_err(problem)
    }
}

impl<T: JsonSchema> Describe for Query<T> {
    fn describe(operation: &mut Operation<'_>) {
        operation.query::<T>();
    }
}

/// A JSON body. An empty body is read as `{}`.
pub struct Body<T>(pub T);

impl<T: DeserializeOwned> FromRequest<Arc<Gateway>> for Body<T> {
    type Rejection = Problem;
    async fn from_request(request: Request, gateway: &Arc<Gateway>) -> Result<Self, Problem> {
        let bytes = read_body(request.into_body(), gateway.config.http.max_body_bytes).await?;
        read_json(&bytes).map(Self)
    }
}

impl<T: JsonSchema> Describe for Body<T> {
    fn describe(operation: &mut Operation<'_>) {
        operation.body::<T>();
    }
}

pub trait HasQuote: DeserializeOwned + Clone + Send + Sync + 'static {
    fn quote(&self) -> &str;
}

/// A JSON body with a quote, on a route that declares it with
/// [`Route::continues_quote`](super::route::Route::continues_quote).
///
/// The quote names the trace of the ride, and a span gets its parent when it begins. So the
/// middleware parses this body and verifies its quote before the handler's span exists, and both
/// results wait in the request.
#[derive(Clone)]
pub struct Quoted<T>(pub T, pub VerifiedQuote);

impl<T: HasQuote> Quoted<T> {
    /// Parses a body and adds the result to the request. Returns the token to verify.
    pub fn parse(body: Result<Bytes, Problem>, extensions: &mut Extensions) -> Option<String> {
        let parsed: Result<T, Problem> = body.and_then(|bytes| read_json(&bytes));
        let token = parsed.as_ref().ok().map(|body| body.quote().to_owned());
        extensions.insert(parsed);
        token
    }
}

impl<T: HasQuote> FromRequestParts<Arc<Gateway>> for Quoted<T> {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Problem> {
        let parsed: Option<Result<T, Problem>> = parts.extensions.remove();
        let body = parsed.ok_or_else(Problem::internal)??;
        let verified: Option<Result<VerifiedQuote, Problem>> = parts.extensions.remove();
        Ok(Self(body, verified.ok_or_else(Problem::internal)??))
    }
}

impl<T: JsonSchema> Describe for Quoted<T> {
    fn describe(operation: &mut Operation<'_>) {
        operation.body::<T>();
    }
}

fn read_json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Problem> {
    let mut json =
        serde_json::Deserializer::from_slice(if bytes.is_empty() { b"{}" } else { bytes });
    let value = serde_path_to_error::deserialize(&mut json).map_err(|error| {
        let path = error.path().to_string();
        let inner = error.inner();
        if inner.is_syntax() || inner.is_eof() {
            return Problem::new(
                StatusCode::BAD_REQUEST,
                "BODY_NOT_JSON",
                format!("the body is not JSON: {inner}"),
            );
        }
        let text = inner.to_string();
        Problem::field(field_of(&path, &text, "body"), text)
    })?;
    // serde stops after the first value, and would ignore what follows.
    json.end().map_err(|_| {
        Problem::new(
            StatusCode::BAD_REQUEST,
            "BODY_NOT_JSON",
            "the body contains more than one JSON value",
        )
    })?;
    Ok(value)
}

/// The name of the invalid field: `path`, or the missing or unknown field that serde names in its
/// message. Returns `whole` when neither names one.
pub fn field_of(path: &str, text: &str, whole: &str) -> String {
    let path = path.trim_matches('.');
    match field_in(text)
        .filter(|_| text.starts_with("missing field") || text.starts_with("unknown field"))
    {
        Some(named) if path.is_empty() => named.to_owned(),
        Some(named) if path == named || path.ends_with(&format!(".{named}")) => path.to_owned(),
        Some(named) => format!("{path}.{named}"),
        None if path.is_empty() => whole.to_owned(),
        None => path.to_owned(),
    }
}

// serde names a missing or unknown field only in its message, between backticks.
fn field_in(text: &str) -> Option<&str> {
    text.split('`').nth(1)
}

/// Reads the whole body.
///
/// # Errors
/// 413 BODY_TOO_LARGE, or 400 BODY_BROKEN when the connection failed.
pub async fn read_body(body: axum::body::Body, max_bytes: usize) -> Result<Bytes, Problem> {
    axum::body::to_bytes(body, max_bytes)
        .await
        .map_err(|error| {
            if std::error::Error::source(&error)
                .is_some_and(|cause| cause.is::<http_body_util::LengthLimitError>())
            {
                let detail = format!("the body is longer than {max_bytes} bytes");
                Problem::new(StatusCode::PAYLOAD_TOO_LARGE, "BODY_TOO_LARGE", detail)
            } else {
                Problem::new(
                    StatusCode::BAD_REQUEST,
                    "BODY_BROKEN",
                    "the connection failed before the whole body arrived",
                )
            }
        })
}

/// Whether an operator or API key has a scope besides the one that the route needs.
pub fn has_scope(login: &Login, scope: Scope) -> bool {
    Access::Operator(scope).check(&Ok(login.clone())).is_ok()
}

/// Parses `37.7651,-122.4215`.
pub fn point(text: &str, field: &str) -> Result<Point, Problem> {
    let parse = || {
        let (lat, lon) = text.split_once(',')?;
        Point::from_degrees(lat.trim().parse().ok()?, lon.trim().parse().ok()?).ok()
    };
    let problem =
        "must be a latitude and a longitude with a comma between them, such as 37.7651,-122.4215";
    parse().ok_or_else(|| Problem::field(field, problem))
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;
    use crate::views::PointView;

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Asked {
        #[expect(dead_code, reason = "only read from JSON")]
        city: String,
        #[expect(dead_code, reason = "only read from JSON")]
        pickup: PointView,
    }

    fn refused(body: &str) -> (String, Option<String>) {
        let problem = read_json::<Asked>(body.as_bytes()).unwrap_err();
        assert_eq!(problem.status, StatusCode::BAD_REQUEST);
        (problem.reason, problem.field)
    }

    #[test]
    fn an_error_names_the_invalid_field() {
        let invalid = |field: &str| ("FIELD_INVALID".to_owned(), Some(field.to_owned()));
        assert_eq!(refused(r#"{"city":"sf"}"#), invalid("pickup"));
        assert_eq!(
            refused(r#"{"city":"sf","pickup":{"lat":1}}"#),
            invalid("pickup.lon")
        );
        assert_eq!(
            refused(r#"{"city":"sf","pickup":{"lat":"x","lon":1}}"#),
            invalid("pickup.lat")
        );
        assert_eq!(
            refused(r#"{"city":"sf","pickup":{"lat":1,"lon":1,"alt":1}}"#),
            invalid("pickup.alt")
        );
        assert_eq!(refused(r#"{"city":7}"#), invalid("city"));
        assert_eq!(refused(r#"{"town":"sf"}"#), invalid("town"));
        assert_eq!(refused("[]").1.as_deref(), Some("body"));
    }

    #[test]
    fn an_invalid_json_body_has_its_own_reason() {
        for body in [
            "{",
            "hello",
            r#"{"city":"sf","pickup":{"lat":1,"lon":1}} {}"#,
        ] {
            assert_eq!(refused(body).0, "BODY_NOT_JSON", "{body}");
        }
    }
}
