//! The declaration of a route: method, path, who may call it, handler and description. From it
//! follow the router, the access check and the API reference ([`crate::routes::reference`]).
//!
//! ```ignore
//! pub fn routes() -> Vec<Route> {
//!     vec![
//!         get("/v1/trips/{id}/payment", Access::Rider, of_rider, "Get the payment of your trip")
//!             .calls(&["PaymentService/GetIntent"]),
//!         post("/v1/operator/trips/{id}/refund", Access::Operator(Scope::PaymentsWrite), refund, "Refund a trip")
//!             .details("The rider gets the money back on the card.")
//!             .calls(&["PaymentService/RefundTrip"]),
//!     ]
//! }
//! ```
//!
//! - **Access.** [`Access`] lists the roles and whose objects they may use. It is checked before
//!   the handler runs. A route for operators names the [`Scope`](crate::callers::access::Scope)
//!   that an API key needs.
//! - **Partner fleets.** Their operators and API keys may use only routes that say on which
//!   objects, with [`Route::for_fleets`]. This is checked before the handler runs, too.
//! - **Fields** come from the handler's arguments and result: [`Body`](super::input::Body),
//!   [`Query`](super::input::Query), `Json<T>` (200), [`Created<T>`](super::output::Created) (201),
//!   `NoContent` (204). Their types derive `JsonSchema`, and the doc comment of each field is its
//!   description. `#[schemars(example = &"sf")]` adds an example, `#[schemars(with = "Uuid")]` and
//!   `#[schemars(with = "EnumName<State>")]` ([`crate::api::text::EnumName`]) give a `String` a
//!   more exact type.
//! - **Errors** come from the arguments, and from the comments of the RPCs in [`Route::calls`].
//!   [`Route::fails`] adds others.
//! - [`crate::routes::groups`] lists the routes of every module.
//! - `tests/it/access.rs` calls each route as every role, with the examples as request.

mod upload;

use std::sync::Arc;

use axum::{
    Router,
    body::Bytes,
    extract::{Request, State},
    handler::Handler,
    middleware::{self, Next},
    response::{IntoResponse as _, Response},
    routing::{MethodFilter, MethodRouter, on},
};
use futures::future::BoxFuture;
use http::{Extensions, Method, StatusCode};

pub use self::upload::Upload;
use super::input::{HasQuote, Quoted};
use crate::callers::{auth::User, own_orders};
use crate::{
    api::{
        operation::{HasOperation, Operation},
        problem::Problem,
    },
    callers::{
        access::{Access, Scope},
        auth::Authentication,
        browser,
        fleet_access::{self, FleetRule},
    },
    gateway::Gateway,
};

/// A `POST` below these paths changes the trip.
const TRIP_PATHS: [&str; 2] = ["/v1/trips/{id}/", "/v1/operator/trips/{id}/"];

pub struct Route {
    pub method: Method,
    /// The path, such as `/v1/trips/{id}`.
    pub path: &'static str,
    /// Who may call it.
    pub access: Access,
    /// What it does, in a few words without a full stop.
    pub summary: &'static str,
    /// More about it, as Markdown.
    pub details: &'static str,
    /// The RPCs that it calls, such as `TripService/GetTrip`. Their errors are also those of the
    /// route.
    pub rpcs: &'static [&'static str],
    /// On which objects operators and API keys of partner fleets may use it. None if they may not.
    pub fleets: Option<FleetRule>,
    /// Whether callers who were signed out are refused, also if their access token is still valid.
    needs_session: bool,
    /// Whether the body is an [`Upload`], which has limits of its own.
    pub takes_upload: bool,
    /// Whether it may take [`crate::peers::REPORT_DEADLINE`], even if `http.deadline_ms` is shorter.
    pub is_long_report: bool,
    /// Whether it is refused while its action cannot be written to the audit log.
    pub moves_money: bool,
    pub errors: &'static [(StatusCode, &'static str)],
    /// Describes the arguments and the result of the handler.
    pub(crate) describe: fn(&mut Operation<'_>),
    /// How a request finds the trace of its ride. None if it is no step of a ride.
    pub(crate) ride_step: Option<RideStep>,
    handler: MethodRouter<Arc<Gateway>>,
}

/// A request that belongs into the trace of a ride.
#[derive(Clone, Copy)]
pub enum RideStep {
    /// It requests a trip. The function is [`Quoted::parse`] for its body.
    Request(fn(Result<Bytes, Problem>, &mut Extensions) -> Option<String>),
    /// It changes the trip in its path.
    Command,
}

macro_rules! methods {
    ($($name:ident $method:ident)*) => {$(
        #[doc = concat!("Declares a `", stringify!($method), "` route.")]
        pub fn $name<H, T, I>(
            path: &'static str,
            access: Access,
            handler: H,
            summary: &'static str,
        ) -> Route
        where
            H: Handler<T, Arc<Gateway>> + HasOperation<I>,
            T: 'static,
        {
            let handler: AnyHandler = Arc::new(move |request, gateway| {
                Box::pin(handler.clone().call(request, gateway))
            });
            route(Method::$method, path, access, handler, H::describe, summary)
        }
    )*};
}
methods! { get GET post POST put PUT delete DELETE }

/// A handler without its type. For each of axum's wrappers around a handler, the compiler proves
/// again that the handler's future is `Send`, which would be a quarter of its time for this crate.
type AnyHandler = Arc<dyn Fn(Request, Arc<Gateway>) -> BoxFuture<'static, Response> + Send + Sync>;

fn route(
    method: Method,
    path: &'static str,
    access: Access,
    handler: AnyHandler,
    describe: fn(&mut Operation<'_>),
    summary: &'static str,
) -> Route {
    let filter = MethodFilter::try_from(method.clone()).expect("the method is a standard one");
    let is_in_person = matches!(
        access,
        Access::OperatorInPerson | Access::OperatorInAnyRole | Access::OperatorWith(_)
    );
    let needs_session = is_in_person && !method.is_safe();
    let is_command = method == Method::POST && TRIP_PATHS.iter().any(|trip| path.starts_with(trip));
    Route {
        method,
        path,
        access,
        summary,
        details: "",
        rpcs: &[],
        fleets: None,
        needs_session,
        takes_upload: false,
        is_long_report: false,
        moves_money: access.scope_of_role() == Some(Scope::PaymentsWrite),
        errors: &[],
        describe,
        ride_step: is_command.then_some(RideStep::Command),
        handler: on(filter, move |State(gateway), request| {
            handler(request, gateway)
        }),
    }
}

impl Route {
    /// Adds further sentences to the description.
    #[must_use]
    pub(crate) fn details(mut self, details: &'static str) -> Self {
        self.details = details;
        self
    }

    #[must_use]
    pub(crate) fn calls(mut self, rpcs: &'static [&'static str]) -> Self {
        self.rpcs = rpcs;
        self
    }

    /// Opens the route to operators and API keys of partner fleets, for these objects.
    #[must_use]
    pub(crate) fn for_fleets(mut self, rule: FleetRule) -> Self {
        self.fleets = Some(rule);
        self
    }

    /// Refuses callers who were signed out. An access token is valid for some minutes after its
    /// session has ended, and what the route changes lasts longer. Routes for operators who signed
    /// in always do this, unless they only read.
    #[must_use]
    pub(crate) fn needs_session(mut self) -> Self {
        self.needs_session = true;
        self
    }

    /// Receives the body with the limits of an [`Upload`], which the handler takes.
    #[must_use]
    pub(crate) fn takes_upload(mut self) -> Self {
        self.takes_upload = true;
        self
    }

    /// Gives the handler [`crate::peers::REPORT_DEADLINE`], because it reads all rides of a period,
    /// or imports a whole file.
    #[must_use]
    pub(crate) fn long_report(mut self) -> Self {
        self.is_long_report = true;
        self
    }

    /// Refuses the action while it cannot be written to the audit log. Routes that need
    /// `payments:write` always do this.
    #[must_use]
    pub(crate) fn moves_money(mut self) -> Self {
        self.moves_money = true;
        self
    }

    /// Continues the trace of the quote in the body. The handler takes the body as [`Quoted<T>`].
    #[must_use]
    pub(crate) fn continues_quote<T: HasQuote>(mut self) -> Self {
        self.ride_step = Some(RideStep::Request(Quoted::<T>::parse));
        self
    }

    /// Adds errors that follow neither from the arguments nor from the RPCs.
    #[must_use]
    pub(crate) fn fails(mut self, errors: &'static [(StatusCode, &'static str)]) -> Self {
        self.errors = errors;
        self
    }

    pub(crate) fn gate(&self) -> Gate {
        Gate {
            path: self.path,
            access: self.access,
            fleets: self.fleets,
            needs_session: self.needs_session,
        }
    }

    /// Adds the route to a router. Its access is checked before its handler runs.
    pub(crate) fn add_to(
        self,
        router: Router<Arc<Gateway>>,
        gateway: &Arc<Gateway>,
    ) -> Router<Arc<Gateway>> {
        let gateway = gateway.clone();
        let gate = self.gate();
        let check = middleware::from_fn(move |request: Request, next: Next| {
            check(gateway.clone(), gate, request, next)
        });
        // `route_layer` runs only for this method, so another method gets 405 and not this check.
        router.route(self.path, self.handler.route_layer(check))
    }
}

/// Who may call a route, and its RPC.
#[derive(Clone, Copy)]
pub(crate) struct Gate {
    path: &'static str,
    access: Access,
    fleets: Option<FleetRule>,
    needs_session: bool,
}

impl Gate {
    pub(crate) async fn check(
        self,
        gateway: &Gateway,
        request: &Extensions,
    ) -> Result<(), Problem> {
        let Authentication(login) = request.get().ok_or_else(Problem::internal)?;
        self.access.check(login)?;
        let Some(login) = login.as_ref().ok().filter(|_| self.access.needs_token()) else {
            return Ok(());
        };
        if let User::Operator(key) = login.user
            && login.has_only_own_orders()
        {
            Box::pin(own_orders::check(
                &gateway.peers,
                key,
                self.path,
                self.access,
                request,
            ))
            .await?;
        }
        if let Some(fleet) = &login.fleet {
            Box::pin(fleet_access::check(
                &gateway.peers,
                fleet,
                self.fleets,
                request,
            ))
            .await?;
        }
        if self.needs_session
            && let Some(session) = login.session
            && !Box::pin(browser::is_open(&gateway.peers, session.id)).await
        {
            let detail = "you were signed out; sign in again";
            return Err(Problem::unauthenticated("SESSION_ENDED", detail));
        }
        Ok(())
    }
}

async fn check(gateway: Arc<Gateway>, gate: Gate, request: Request, next: Next) -> Response {
    match gate.check(&gateway, request.extensions()).await {
        Ok(()) => next.run(request).await,
        Err(problem) => problem.into_response(),
    }
}
