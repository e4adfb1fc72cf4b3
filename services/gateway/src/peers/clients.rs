//! The clients of all services, with a line for each, and the groups in which optional services
//! have theirs.

use hexcab_chassis::client::Channel;

use super::Peer;

/// The client of a gRPC service.
pub trait Client: Clone {
    fn through(channel: Channel) -> Self;
}

/// Gives the generated clients short names: `Name = package::module::Type`.
macro_rules! clients {
    ($($name:ident = $package:ident::$module:ident::$client:ident;)*) => {$(
        pub type $name = hexcab_proto::$package::v1::$module::$client<Channel>;

        impl Client for $name {
            fn through(channel: Channel) -> Self {
                Self::new(channel)
            }
        }
    )*};
}

clients! {
    AccessChanges = identity::access_service_client::AccessServiceClient;
    Accounts = identity::identity_service_client::IdentityServiceClient;
    Alerts = notification::alert_service_client::AlertServiceClient;
    ApiKeys = identity::api_key_service_client::ApiKeyServiceClient;
    Audit = identity::audit_service_client::AuditServiceClient;
    Blocks = trip::block_service_client::BlockServiceClient;
    Bookings = trip::booking_service_client::BookingServiceClient;
    Books = payment::books_service_client::BooksServiceClient;
    Cards = payment::payment_method_service_client::PaymentMethodServiceClient;
    Commissions = payment::commission_service_client::CommissionServiceClient;
    Compensations = payment::compensation_service_client::CompensationServiceClient;
    Contacts = identity::contact_service_client::ContactServiceClient;
    Conversations = notification::conversation_service_client::ConversationServiceClient;
    Credit = payment::credit_service_client::CreditServiceClient;
    Customers = identity::customer_service_client::CustomerServiceClient;
    Debts = payment::debt_service_client::DebtServiceClient;
    Devices = notification::device_service_client::DeviceServiceClient;
    Directory = identity::directory_service_client::DirectoryServiceClient;
    Dispatch = dispatch::dispatch_service_client::DispatchServiceClient;
    DriverCounts = identity::driver_count_service_client::DriverCountServiceClient;
    Drivers = identity::driver_service_client::DriverServiceClient;
    Fleets = identity::fleet_service_client::FleetServiceClient;
    Handovers = trip::handover_service_client::HandoverServiceClient;
    Invoices = payment::invoice_service_client::InvoiceServiceClient;
    Links = trip::link_service_client::LinkServiceClient;
    Location = location::location_service_client::LocationServiceClient;
    Messages = notification::notification_service_client::NotificationServiceClient;
    Objections = trip::objection_service_client::ObjectionServiceClient;
    Operators = identity::operator_service_client::OperatorServiceClient;
    Orderers = identity::orderer_service_client::OrdererServiceClient;
    Passkeys = identity::passkey_service_client::PasskeyServiceClient;
    Payment = payment::payment_service_client::PaymentServiceClient;
    Photos = identity::photo_service_client::PhotoServiceClient;
    PositionKeys = identity::position_key_service_client::PositionKeyServiceClient;
    Preferences = notification::preference_service_client::PreferenceServiceClient;
    Pricing = pricing::pricing_service_client::PricingServiceClient;
    Privacy = identity::privacy_service_client::PrivacyServiceClient;
    Ratings = trip::rating_service_client::RatingServiceClient;
    Receipts = payment::receipt_service_client::ReceiptServiceClient;
    RecoveryCodes = identity::recovery_code_service_client::RecoveryCodeServiceClient;
    Reports = trip::report_service_client::ReportServiceClient;
    Riders = identity::rider_service_client::RiderServiceClient;
    Sessions = identity::session_service_client::SessionServiceClient;
    OnlineDrivers = identity::online_driver_service_client::OnlineDriverServiceClient;
    Shifts = identity::shift_service_client::ShiftServiceClient;
    SigningKeys = identity::signing_key_service_client::SigningKeyServiceClient;
    SingleSignOn = identity::single_sign_on_service_client::SingleSignOnServiceClient;
    TripSearch = trip::trip_search_service_client::TripSearchServiceClient;
    TrackErasure = location::track_erasure_service_client::TrackErasureServiceClient;
    Trips = trip::trip_service_client::TripServiceClient;
    Webhooks = notification::webhook_service_client::WebhookServiceClient;
}

#[derive(Clone)]
pub struct IdentityPeers {
    /// Without a timeout, for a stream that stays open.
    pub(crate) access_changes: AccessChanges,
    /// Codes, sign-in and sessions of riders and drivers.
    pub accounts: Peer<Accounts>,
    pub api_keys: Peer<ApiKeys>,
    pub audit: Peer<Audit>,
    pub contacts: Peer<Contacts>,
    /// Customers to import. Many take longer than the other calls about customers.
    pub customer_imports: Peer<Customers>,
    /// Customers who pay by invoice.
    pub customers: Peer<Customers>,
    /// The search for riders and drivers, and their names.
    pub directory: Peer<Directory>,
    pub driver_counts: Peer<DriverCounts>,
    pub drivers: Peer<Drivers>,
    pub fleets: Peer<Fleets>,
    /// Drivers to import. Many take longer than the other calls about drivers.
    pub imports: Peer<Drivers>,
    /// Operators: links and sign-in.
    pub operators: Peer<Operators>,
    /// The members, desks and vouchers of customers.
    pub orderers: Peer<Orderers>,
    pub passkeys: Peer<Passkeys>,
    /// Photos of drivers. A large one takes longer than other calls.
    pub photos: Peer<Photos>,
    pub position_keys: Peer<PositionKeys>,
    pub privacy: Peer<Privacy>,
    pub recovery_codes: Peer<RecoveryCodes>,
    /// Riders who order by phone.
    pub riders: Peer<Riders>,
    pub sessions: Peer<Sessions>,
    pub(crate) online_drivers: OnlineDrivers,
    /// Hours of work of drivers.
    pub shifts: Peer<Shifts>,
    pub signing_keys: SigningKeys,
    pub single_sign_on: Peer<SingleSignOn>,
}

impl IdentityPeers {
    /// `patient` is for calls that wait for a provider or hash a password.
    pub(super) fn new(channel: &Channel, patient: &Channel, endless: Channel) -> Self {
        Self {
            access_changes: Client::through(endless),
            accounts: Peer::new(patient),
            api_keys: Peer::new(channel),
            audit: Peer::new(channel),
            contacts: Peer::new(channel),
            customer_imports: Peer::new(patient),
            customers: Peer::new(channel),
            directory: Peer::new(channel),
            driver_counts: Peer::new(channel),
            drivers: Peer::new(channel),
            fleets: Peer::new(channel),
            imports: Peer::new(patient),
            operators: Peer::new(patient),
            orderers: Peer::new(channel),
            passkeys: Peer::new(channel),
            photos: Peer::new(patient),
            position_keys: Peer::new(channel),
            privacy: Peer::new(channel),
            recovery_codes: Peer::new(channel),
            riders: Peer::new(channel),
            sessions: Peer::new(channel),
            online_drivers: Client::through(channel.clone()),
            shifts: Peer::new(channel),
            signing_keys: Client::through(channel.clone()),
            single_sign_on: Peer::new(patient),
        }
    }
}

#[derive(Clone)]
pub struct NotificationPeers {
    pub messages: Peer<Messages>,
    /// Alerts about the safety of riders and drivers.
    pub alerts: Peer<Alerts>,
    /// What riders and drivers write to each other. A call waits for the provider, which can need
    /// seconds.
    pub conversations: Peer<Conversations>,
    pub devices: Peer<Devices>,
    pub webhooks: Peer<Webhooks>,
    /// Users' preferences. A new e-mail address gets a code, which can need seconds.
    pub preferences: Peer<Preferences>,
    /// Without a timeout, for a stream that stays open.
    pub stream: Messages,
}
