//! Fakes of the other services. They record their calls and return the responses that a test sets.

mod block;
mod conversation;
mod credit;
mod customer;
mod dispatch;
mod identity;
mod location;
mod pricing;
mod trip;

use std::{
    collections::{HashMap, HashSet, VecDeque},
    net::SocketAddr,
    sync::Arc,
};

use hexcab_chassis::{Tasks, status};
use hexcab_proto::{
    dispatch::v1::{SuggestionMade, dispatch_service_server::DispatchServiceServer},
    identity::v1::{
        Action, Driver, SigningKey, WatchAccessResponse, WorkSpan,
        access_service_server::AccessServiceServer, api_key_service_server::ApiKeyServiceServer,
        audit_service_server::AuditServiceServer, contact_service_server::ContactServiceServer,
        customer_service_server::CustomerServiceServer,
        directory_service_server::DirectoryServiceServer,
        driver_count_service_server::DriverCountServiceServer,
        driver_service_server::DriverServiceServer, fleet_service_server::FleetServiceServer,
        identity_service_server::IdentityServiceServer,
        operator_service_server::OperatorServiceServer,
        orderer_service_server::OrdererServiceServer, passkey_service_server::PasskeyServiceServer,
        photo_service_server::PhotoServiceServer,
        position_key_service_server::PositionKeyServiceServer,
        privacy_service_server::PrivacyServiceServer,
        recovery_code_service_server::RecoveryCodeServiceServer,
        rider_service_server::RiderServiceServer, session_service_server::SessionServiceServer,
        shift_service_server::ShiftServiceServer,
        signing_key_service_server::SigningKeyServiceServer,
        single_sign_on_service_server::SingleSignOnServiceServer,
    },
    location::v1::{
        GetDriverPositionResponse, GetDriverTrackResponse, Ping, WatchAreaResponse,
        location_service_server::LocationServiceServer,
        track_erasure_service_server::TrackErasureServiceServer,
    },
    notification::v1::{
        Alert, Line, Message, alert_service_server::AlertServiceServer,
        conversation_service_server::ConversationServiceServer,
        device_service_server::DeviceServiceServer,
        notification_service_server::NotificationServiceServer,
        preference_service_server::PreferenceServiceServer,
        webhook_service_server::WebhookServiceServer,
    },
    payment::v1::{
        Intent, books_service_server::BooksServiceServer,
        commission_service_server::CommissionServiceServer,
        compensation_service_server::CompensationServiceServer,
        credit_service_server::CreditServiceServer, debt_service_server::DebtServiceServer,
        invoice_service_server::InvoiceServiceServer,
        payment_method_service_server::PaymentMethodServiceServer,
        payment_service_server::PaymentServiceServer, receipt_service_server::ReceiptServiceServer,
    },
    pricing::v1::{Quote, SurgeLevel, pricing_service_server::PricingServiceServer},
    trip::v1::{
        Block, Trip, TripRecord, block_service_server::BlockServiceServer,
        booking_service_server::BookingServiceServer,
        handover_service_server::HandoverServiceServer, link_service_server::LinkServiceServer,
        objection_service_server::ObjectionServiceServer,
        rating_service_server::RatingServiceServer, report_service_server::ReportServiceServer,
        trip_search_service_server::TripSearchServiceServer,
        trip_service_server::TripServiceServer,
    },
};
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Code, Request, Response, Status};

pub use self::{
    customer::{CUSTOMER, DESK, DESK_KEY, MEMBER_EMAIL, VOUCHER_CODE},
    identity::{ACCOUNT, SESSION},
    pricing::{QuoteKey, signed_quote, signed_quote_with},
};
use crate::access::{Owners, Ownership};

#[derive(Debug, Clone)]
pub struct Call {
    /// The name of the method, such as `accept_offer`.
    pub method: &'static str,
    pub traceparent: Option<String>,
    pub authorization: Option<String>,
    pub timeout: Option<String>,
    /// The request in debug format.
    pub body: String,
}

/// The state of all fakes: their data, the recorded calls, and the failures to come.
#[derive(Debug, Default)]
pub struct Peers {
    pub trips: Mutex<HashMap<String, Trip>>,
    /// Events that `ListTripEvents` returns before that of the current version.
    pub history: Mutex<Vec<hexcab_proto::trip::v1::TripEvent>>,
    /// The payments of trips, the newest first. Other trips have a hold.
    pub payments: Mutex<Vec<Intent>>,
    /// The quotes for customers by name.
    pub quotes: Mutex<HashMap<String, Quote>>,
    pub quote_key: Mutex<QuoteKey>,
    /// The e-mail address of every user, and whether they have confirmed it.
    pub email: Mutex<Option<(String, bool)>>,
    /// The riders without a debt.
    pub debtless: Mutex<HashSet<String>>,
    /// The riders without a card.
    pub cardless: Mutex<HashSet<String>>,
    pub positions: Mutex<HashMap<String, GetDriverPositionResponse>>,
    pub pings: Mutex<Vec<Ping>>,
    /// The addresses from which streams of pings were opened.
    pub ping_senders: Mutex<HashSet<std::net::SocketAddr>>,
    pub tracks: Mutex<HashMap<String, GetDriverTrackResponse>>,
    /// The positions of drivers' trips by driver.
    pub track_positions: Mutex<HashMap<String, Vec<hexcab_track::Fix>>>,
    pub is_track_partial: Mutex<bool>,
    pub watched: Mutex<WatchAreaResponse>,
    /// The open suggestions by driver.
    pub suggestions: Mutex<HashMap<String, SuggestionMade>>,
    /// The drivers with an account by name.
    pub drivers: Mutex<HashMap<String, Driver>>,
    /// The drivers who are offline for the positions of their keys.
    pub offline: Mutex<HashSet<String>>,
    pub actions: Mutex<Vec<Action>>,
    /// The messages of every user.
    pub messages: Mutex<Vec<Message>>,
    pub alerts: Mutex<Vec<Alert>>,
    /// The conversations by the name of their trip.
    pub lines: Mutex<HashMap<String, Vec<Line>>>,
    pub blocks: Mutex<Vec<Block>>,
    pub trip_records: Mutex<Vec<TripRecord>>,
    /// The quotes of the present week. The quotes of all trips have the first level.
    pub surge_levels: Mutex<Vec<SurgeLevel>>,
    /// The published keys of access tokens, the newest first.
    pub signing_keys: Mutex<Vec<SigningKey>>,
    /// The trips that a fleet may see besides those for its cars, with the fleet.
    pub handed: Mutex<HashSet<(String, String)>>,
    /// When drivers were at work.
    pub work: Mutex<Vec<WorkSpan>>,
    /// The first call of `WatchAccess` takes this stream.
    pub access_changes:
        Mutex<Option<futures::channel::mpsc::UnboundedReceiver<WatchAccessResponse>>>,
    /// Who owns which object, in tests of access.
    pub owners: Owners,
    calls: Mutex<Vec<Call>>,
    failures: Mutex<HashMap<&'static str, VecDeque<Status>>>,
}

impl Call {
    pub fn request_id(&self) -> &str {
        let (_, rest) = self.body.split_once("request_id: \"").unwrap();
        rest.split_once('"').unwrap().0
    }
}

impl Peers {
    pub fn fail_next(&self, method: &'static str, status: Status) {
        self.failures
            .lock()
            .entry(method)
            .or_default()
            .push_back(status);
    }

    pub fn calls(&self, method: &str) -> Vec<Call> {
        self.calls
            .lock()
            .iter()
            .filter(|call| call.method == method)
            .cloned()
            .collect()
    }

    pub fn all_calls(&self) -> Vec<Call> {
        self.calls.lock().clone()
    }

    pub fn forget_calls(&self) {
        self.calls.lock().clear();
    }

    pub fn put(&self, trip: &Trip) {
        self.trips.lock().insert(trip.name.clone(), trip.clone());
    }

    pub fn put_position(&self, driver: &str, position: GetDriverPositionResponse) {
        self.positions.lock().insert(driver.to_owned(), position);
    }

    pub fn record<T: std::fmt::Debug>(
        &self,
        method: &'static str,
        request: Request<T>,
    ) -> Result<T, Status> {
        let header = |name: &str| {
            request
                .metadata()
                .get(name)
                .and_then(|value| value.to_str().ok())
                .map(str::to_owned)
        };
        self.calls.lock().push(Call {
            method,
            traceparent: header("traceparent"),
            authorization: header("authorization"),
            timeout: header("grpc-timeout"),
            body: format!("{:?}", request.get_ref()),
        });
        match self
            .failures
            .lock()
            .get_mut(method)
            .and_then(VecDeque::pop_front)
        {
            Some(failure) => Err(failure),
            None => Ok(request.into_inner()),
        }
    }
}

/// Creates an error like those of the real services.
pub fn refuse(code: Code, reason: &str) -> Status {
    status::error(code, reason, "trip.hexcab", format!("because {reason}"))
}

pub async fn serve(peers: Arc<Peers>, tasks: &Tasks) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    serve_on(peers, tasks, listener).await
}

pub async fn serve_on(peers: Arc<Peers>, tasks: &Tasks, listener: TcpListener) -> SocketAddr {
    let addr = listener.local_addr().unwrap();
    let server = FakeServer(peers);
    let serving = tonic::transport::Server::builder()
        .layer(Ownership(server.0.clone()))
        .add_service(TripServiceServer::new(server.clone()))
        .add_service(RatingServiceServer::new(server.clone()))
        .add_service(PricingServiceServer::new(server.clone()))
        .add_service(DispatchServiceServer::new(server.clone()))
        .add_service(PaymentServiceServer::new(server.clone()))
        .add_service(PaymentMethodServiceServer::new(server.clone()))
        .add_service(DebtServiceServer::new(server.clone()))
        .add_service(ReceiptServiceServer::new(server.clone()))
        .add_service(IdentityServiceServer::new(server.clone()))
        .add_service(OperatorServiceServer::new(server.clone()))
        .add_service(PasskeyServiceServer::new(server.clone()))
        .add_service(RecoveryCodeServiceServer::new(server.clone()))
        .add_service(SingleSignOnServiceServer::new(server.clone()))
        .add_service(FleetServiceServer::new(server.clone()))
        .add_service(HandoverServiceServer::new(server.clone()))
        .add_service(AccessServiceServer::new(server.clone()))
        .add_service(ApiKeyServiceServer::new(server.clone()))
        .add_service(PositionKeyServiceServer::new(server.clone()))
        .add_service(PrivacyServiceServer::new(server.clone()))
        .add_service(RiderServiceServer::new(server.clone()))
        .add_service(ContactServiceServer::new(server.clone()))
        .add_service(AuditServiceServer::new(server.clone()))
        .add_service(DriverServiceServer::new(server.clone()))
        .add_service(SessionServiceServer::new(server.clone()))
        .add_service(SigningKeyServiceServer::new(server.clone()))
        .add_service(NotificationServiceServer::new(server.clone()))
        .add_service(WebhookServiceServer::new(server.clone()))
        .add_service(LinkServiceServer::new(server.clone()))
        .add_service(AlertServiceServer::new(server.clone()))
        .add_service(DeviceServiceServer::new(server.clone()))
        .add_service(PreferenceServiceServer::new(server.clone()))
        .add_service(BookingServiceServer::new(server.clone()))
        .add_service(BlockServiceServer::new(server.clone()))
        .add_service(ConversationServiceServer::new(server.clone()))
        .add_service(ObjectionServiceServer::new(server.clone()))
        .add_service(CompensationServiceServer::new(server.clone()))
        .add_service(CommissionServiceServer::new(server.clone()))
        .add_service(ShiftServiceServer::new(server.clone()))
        .add_service(PhotoServiceServer::new(server.clone()))
        .add_service(DirectoryServiceServer::new(server.clone()))
        .add_service(TripSearchServiceServer::new(server.clone()))
        .add_service(ReportServiceServer::new(server.clone()))
        .add_service(DriverCountServiceServer::new(server.clone()))
        .add_service(CustomerServiceServer::new(server.clone()))
        .add_service(OrdererServiceServer::new(server.clone()))
        .add_service(CreditServiceServer::new(server.clone()))
        .add_service(BooksServiceServer::new(server.clone()))
        .add_service(InvoiceServiceServer::new(server.clone()))
        .add_service(TrackErasureServiceServer::new(server.clone()))
        .add_service(LocationServiceServer::new(server))
        .serve_with_incoming_shutdown(
            TcpListenerStream::new(listener),
            tasks.shutdown().cancelled_owned(),
        );
    tasks.spawn("peers", async move { Ok(serving.await?) });
    addr
}

#[derive(Clone)]
pub struct FakeServer(pub Arc<Peers>);

pub type GrpcResult<T> = Result<Response<T>, Status>;

/// Implements RPCs that record their call and return an empty response. `async_trait` does not look
/// into macros, so the signature is the one that it would generate.
macro_rules! record_only {
    ($($method:ident($request:ty) -> $response:ty;)*) => {$(
        fn $method<'fake, 'call>(
            &'fake self,
            request: tonic::Request<$request>,
        ) -> futures::future::BoxFuture<'call, $crate::peers::GrpcResult<$response>>
        where
            'fake: 'call,
            Self: 'call,
        {
            let recorded = self.0.record(stringify!($method), request);
            Box::pin(async { recorded.map(|_| tonic::Response::new(<$response>::default())) })
        }
    )*};
}
pub(crate) use record_only;
