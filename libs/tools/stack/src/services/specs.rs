//! The configuration of every service, as environment variables.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use hexcab_chassis::ClockConfig;
use hexcab_cities::map;
use hexcab_verify::database_url;

use super::{Environment, PortPlan, Service, hexcab, listen, url};
use crate::{
    Stores,
    child::Spec,
    endpoints::{access::Access, code_inbox, test_city::is_test_city, text_inbox},
    faults::{links::Links, node::Node},
    fleet::{self, public_url::PublicUrl},
    folder::{Folder, keys::Keys},
    health::Probe,
    settings::ServiceSetting,
    stores::kafka,
};

/// All processes of the city share one machine. While it is busy, a new connection to Postgres can
/// take seconds, and one that is abandoned after the default second has only made it busier.
const ACQUIRE_TIMEOUT_MS: u32 = 5_000;
/// On a busy machine, location waits for a CPU longer than the default of 150 ms, and a search that
/// is abandoned must be repeated in the next window.
const LOCATION_TIMEOUT_MS: u32 = 1_000;
/// A payment step takes at most 2 s for the processor and a few seconds for Postgres, so a worker
/// without an answer after this time has crashed. The value is lower than the default, so that a
/// city recovers from a killed worker within a minute.
const PAYMENT_LEASE_S: u32 = 20;
/// The sandbox answers at once unless a fault is active. The default is for Stripe, which may take
/// 80 s.
const SANDBOX_TIMEOUT_MS: u32 = 2_000;
/// The sandbox finds a new payment at once. The default is for Stripe, whose search may lag by a
/// minute.
const SANDBOX_SEARCH_LAG_MS: u32 = 2_000;
/// The sandbox shares the processors with the city. With more requests at once it is not faster,
/// and on a busy machine they would all time out. The default is for Stripe, which takes a second.
const SANDBOX_WORKERS: u32 = 8;
/// In a trial, it pays for riders who have no card.
const TEST_CARD: &str = "pm_card_visa";

/// Within this time of the city's clock services must answer, because drivers have 15 s for an
/// offer. On a slow clock the services' own default is shorter.
const EXPECTED: Duration = Duration::from_secs(4);
const DEFAULT_EXPECTED: Duration = Duration::from_millis(500);

/// On a fast clock, the default of 100 ms would make positions seconds old.
const FAST_CLOCK_LINGER_MS: u32 = 20;

/// The texts of identity for a city whose language is German. Identity knows no city.
const GERMAN_TEXTS: [(&str, &str); 2] = [
    ("SENDER__TEXT", "{code} ist Ihr Code für die Anmeldung."),
    (
        "PHONE_CHANGED_TEXT",
        "Die Telefonnummer Ihres Kontos wurde geändert. Wenn Sie das nicht veranlasst haben, rufen Sie uns bitte sofort an.",
    ),
];

pub(crate) struct ServiceSpecs<'a> {
    pub binaries: &'a Path,
    pub folder: &'a Folder,
    pub ports: PortPlan,
    /// The proxies between the processes, for fault injection.
    pub links: &'a Links,
    /// The URL of Postgres without a database name.
    pub postgres: String,
    pub brokers: String,
    /// The password of the user [`kafka::USER`], if Kafka requires one.
    pub kafka_password: Option<String>,
    /// Which Kafka and position store the city uses.
    pub stores: Stores,
    /// The URL for spans, metrics and log lines.
    pub otlp: String,
    /// The token that `otlp` requires: letters and digits.
    pub otlp_token: Option<String>,
    /// Whether services also send their log lines to `otlp`. They always write them to files.
    pub lines: bool,
    /// The city's clock, in the format of `HEXCAB_CLOCK`.
    pub clock: String,
    /// Whether clocks can be changed and crash points used.
    pub faults: bool,
    /// The id of a built-in city, or a folder.
    pub city: String,
    pub city_id: String,
    /// The city's language, such as `de`.
    pub language: &'static str,
    /// The address of a real fleet.
    pub public_url: Option<PublicUrl>,
    /// Who may use the sign-in and control endpoints.
    pub access: Access,
    /// The folder with recorded data, if there is one.
    pub data: Option<PathBuf>,
    /// A forecast file that replaces the city's own.
    pub forecast: Option<PathBuf>,
    /// The dispatch policy, which replaces the city's own. It includes repositioning.
    pub policy: Option<String>,
    /// Configuration values of single services.
    pub settings: Vec<ServiceSetting>,
    pub keys: Keys,
}

impl ServiceSpecs<'_> {
    /// The services that run, in the order in which they start. Only a trial has the sandbox.
    pub fn services(&self) -> impl Iterator<Item = Service> {
        Service::ALL
            .into_iter()
            .filter(|service| self.is_trial() || *service != Service::Sandbox)
    }

    /// Returns how to check the health of a service.
    pub fn probe(&self, service: Service) -> Probe {
        match service {
            Service::Sandbox => Probe::Http(format!("{}/healthz", self.ports.url(service))),
            Service::Location
            | Service::Trip
            | Service::Pricing
            | Service::Payment
            | Service::Dispatch
            | Service::Identity
            | Service::Notification
            | Service::Gateway => Probe::Grpc(self.ports.url(service)),
        }
    }

    /// Returns how to start a service.
    ///
    /// # Errors
    /// Fails when the binary is missing.
    pub fn spec(&self, service: Service) -> anyhow::Result<Spec> {
        let program = hexcab(self.binaries)?;
        let mut environment = Environment::inherited();
        self.set_common(service, &mut environment);
        self.set_own(service, &mut environment);
        let of_fleet = self
            .public_url
            .as_ref()
            .map(|url| fleet::settings(url, &self.settings))
            .unwrap_or_default();
        for setting in of_fleet.iter().chain(&self.settings) {
            if setting.service == service {
                environment.set(&setting.variable, &setting.value);
            }
        }
        let name = service.name().to_owned();
        let log = self.folder.log(service.name());
        Ok(Spec {
            name,
            program,
            arguments: vec!["service".into(), service.program().into()],
            environment: environment.into(),
            log,
            ready: (service != Service::Sandbox).then(|| self.folder.ready(service.name())),
        })
    }

    /// Returns how to start a further gateway. It shares the port of the REST API with the first,
    /// and has its own for gRPC, so that its health can be checked.
    pub(crate) fn gateway_replica(&self, name: &str, grpc_port: u16) -> anyhow::Result<Spec> {
        let mut spec = self.spec(Service::Gateway)?;
        let ready = self.folder.ready(name);
        let mut environment = Environment::from(spec.environment);
        environment.set("SERVER__LISTEN", listen(grpc_port));
        environment.set("SERVER__READY_FILE", ready.display());
        spec.environment = environment.into();
        Ok(Spec {
            name: name.to_owned(),
            log: self.folder.log(name),
            ready: Some(ready),
            ..spec
        })
    }

    fn set_common(&self, service: Service, environment: &mut Environment) {
        environment.set("EXIT_WITH_PARENT", std::process::id());
        if let Ok(cores) = std::thread::available_parallelism() {
            environment.share_cores(cores);
        }
        environment.set_state_directory(&self.folder.state(service.name()));
        environment.set_rules_directory(&self.folder.rules());
        let listen = if service == Service::Sandbox {
            "LISTEN"
        } else {
            "SERVER__LISTEN"
        };
        environment.set(listen, self.ports.listen(service));
        if service != Service::Sandbox {
            // A new process can then take over the port before the old one ends.
            environment.set("SERVER__SHARE_PORT", true);
            let ready = self.folder.ready(service.name());
            environment.set("SERVER__READY_FILE", ready.display());
        }
        if service != Service::Sandbox
            && let Some(expected_ms) = self.expected_ms()
        {
            environment.set("SERVER__EXPECTED_MS", expected_ms);
            if service == Service::Gateway {
                environment.set("HTTP__EXPECTED_MS", expected_ms);
                environment.set("PINGS__LINGER_MS", FAST_CLOCK_LINGER_MS);
            }
        }
        environment.set("TELEMETRY__OTLP_ENDPOINT", &self.otlp);
        if let Some(token) = &self.otlp_token {
            environment.set_otlp_token(token);
        }
        environment.set("TELEMETRY__OTLP_LOGS", self.lines.to_string());
        environment.set("TELEMETRY__LOG_FORMAT", "json");
        if matches!(
            service,
            Service::Pricing | Service::Payment | Service::Gateway
        ) {
            environment.set("TRIAL", self.is_trial());
        }
        if service.follows_city() {
            environment.set("CLOCK", &self.clock);
        }
        if service != Service::Sandbox {
            environment.set("KAFKA__BROKERS", &self.brokers);
            environment.set("KAFKA__FETCH_WAIT_MS", fetch_wait_ms(self.stores));
            if let Some(password) = &self.kafka_password {
                environment.set("KAFKA__SECURITY_PROTOCOL", "sasl_plaintext");
                environment.set("KAFKA__SASL_USERNAME", kafka::USER);
                environment.set("KAFKA__SASL_PASSWORD", password);
            }
        }
        if self.faults {
            environment.set("CLOCK_SKEW", self.folder.clock(service.name()).display());
            let crash_point = self.folder.crash_point(service.name());
            environment.set("CRASH_POINT", crash_point.display());
        }
        if let Some(database) = service.database() {
            environment.set("POSTGRES__URL", self.postgres_of(service, database));
            environment.set("POSTGRES__ACQUIRE_TIMEOUT_MS", ACQUIRE_TIMEOUT_MS);
        }
        // Payment and notification handle the events of every city. Payment needs the city's
        // company for receipts.
        if service.follows_city() && !matches!(service, Service::Payment | Service::Notification) {
            // Apps name the city by its id. The other services read the city's folder.
            let name = match service {
                Service::Gateway => &self.city_id,
                Service::Sandbox
                | Service::Location
                | Service::Trip
                | Service::Pricing
                | Service::Payment
                | Service::Dispatch
                | Service::Identity
                | Service::Notification => &self.city,
            };
            environment.set("CITIES", format!("[\"{name}\"]"));
        }
        if !matches!(service, Service::Sandbox | Service::Gateway) {
            let hashes = self.keys.caller_hashes();
            environment.set("SERVER__CALLER_HASHES_FILE", hashes.display());
        }
    }

    fn set_own(&self, service: Service, environment: &mut Environment) {
        match service {
            Service::Location => match self.stores {
                Stores::Embedded | Stores::Kafka => {}
                Stores::Local => {
                    let own = Node::Service(service);
                    let port = self.links.port(own, Node::Cassandra, self.ports.cassandra);
                    environment.set("STORE__NODES", listen(port));
                    // There is only one replica. A successor reads the saved positions when it
                    // starts.
                    environment.set("STORE__READ_THROUGH", false);
                }
            },
            Service::Sandbox => {
                environment.set("API_KEY_FILE", self.keys.processor_key.display());
                let own = Node::Service(service);
                let payment = Node::Service(Service::Payment);
                let webhooks = self.links.port(own, payment, self.ports.webhook);
                environment.set("WEBHOOKS__URL", format!("{}/webhooks", url(webhooks)));
                environment.set("WEBHOOKS__SECRET_FILE", self.keys.webhook_secret.display());
            }
            Service::Trip => {
                environment.set("QUOTE_PUBLIC_KEY_FILE", self.keys.quote.public.display())
            }
            Service::Pricing => {
                environment.set("QUOTE_PRIVATE_KEY_FILE", self.keys.quote.private.display());
                self.data(environment);
            }
            Service::Payment => {
                if self.is_trial() {
                    environment.set("PROCESSOR__URL", self.peer(service, Service::Sandbox));
                    environment.set("PROCESSOR__PAYMENT_METHOD", TEST_CARD);
                }
                environment.set("PROCESSOR__API_KEY_FILE", self.keys.processor_key.display());
                environment.set("WEBHOOK__LISTEN", listen(self.ports.webhook));
                environment.set("WEBHOOK__SHARE_PORT", true);
                environment.set("WEBHOOK__SECRETS_FILE", self.keys.webhook_secret.display());
                environment.set("CITIES", format!("[\"{}\"]", self.city));
                self.credential(service, environment);
                for peer in [
                    Service::Trip,
                    Service::Pricing,
                    Service::Location,
                    Service::Identity,
                ] {
                    environment.set(&peer_key(peer), self.peer(service, peer));
                }
                if self.is_trial() && !fleet::has_processor(&self.settings) {
                    environment.set("PROCESSOR__TIMEOUT_MS", SANDBOX_TIMEOUT_MS);
                    environment.set("LEASE_S", PAYMENT_LEASE_S);
                    environment.set("SEARCH_LAG_MS", SANDBOX_SEARCH_LAG_MS);
                    environment.set("WORKERS", SANDBOX_WORKERS);
                }
            }
            Service::Dispatch => {
                self.peers(service, environment);
                environment.set("LOCATION_TIMEOUT_MS", LOCATION_TIMEOUT_MS);
                self.data(environment);
                if let Some(forecast) = &self.forecast {
                    environment.set("FORECAST", forecast.display());
                }
                if let Some(policy) = &self.policy {
                    environment.set("POLICY", policy);
                }
            }
            Service::Identity => {
                environment.set("USER_PRIVATE_KEY_FILE", self.keys.user.private.display());
                environment.set("SECRET_FILE", self.keys.identity_secret.display());
                self.set_sender_of_codes(environment);
            }
            Service::Notification => {
                environment.set("SECRET_FILE", self.keys.notification_secret.display());
                // Webhooks can be tried with a program on this machine, which has a private
                // address.
                environment.set("REQUESTS__ALLOW_PRIVATE", self.is_trial());
                environment.set("CITIES", format!("[\"{}\"]", self.city));
                environment.set("PUBLIC_URL", url(self.ports.http));
                if self.is_trial() && !self.faults {
                    // People read text messages at the sign-in endpoint.
                    environment.set("SMS__KIND", "webhook");
                    let inbox = format!("{}{}", url(self.ports.sign_in), text_inbox::PATH);
                    environment.set("SMS__URL", inbox);
                    environment.set("SMS__SECRET_FILE", self.keys.sender_secret.display());
                }
                self.peers(service, environment);
            }
            Service::Gateway => {
                environment.set("HTTP__LISTEN", listen(self.ports.http));
                environment.set("WEB__CITIES", format!("[\"{}\"]", self.city));
                if let Some(map) = self.map() {
                    environment.set("WEB__MAP", map.display());
                }
                if self.is_trial() && is_test_city(&self.settings) {
                    environment.set("WEB__TEST_CITY", listen(self.ports.sign_in));
                }
                self.data(environment);
                environment.set("RECORDING__DIR", self.folder.recordings().display());
                if let Some(data) = &self.data {
                    if let Ok(program) = hexcab(self.binaries) {
                        environment.set("DRY_RUN__PROGRAM", program.display());
                    }
                    environment.set(
                        "DRY_RUN__DATA",
                        format!("[{:?}]", data.display().to_string()),
                    );
                }
                if self.public_url.is_some() {
                    let problems = self.folder.path().join(fleet::PROBLEMS_FILE);
                    environment.set("PROBLEMS_FILE", problems.display());
                }
                environment.set("TRACES__JAEGER", self.access.url(self.ports.control));
                environment.set("AUTH__PUBLIC_KEY_FILE", self.keys.user.public.display());
                self.peers(service, environment);
            }
        }
    }

    fn is_trial(&self) -> bool {
        self.public_url.is_none()
    }

    fn set_sender_of_codes(&self, environment: &mut Environment) {
        let shows_codes = self.is_trial() || !fleet::has_sms_provider(&self.settings);
        let kind = if shows_codes {
            "log_and_webhook"
        } else {
            "webhook"
        };
        environment.set("SENDER__KIND", kind);
        environment.set("SENDER__SECRET_FILE", self.keys.sender_secret.display());
        if shows_codes {
            let sign_in = self.access.url(self.ports.sign_in);
            environment.set("SENDER__URL", format!("{sign_in}{}", code_inbox::PATH));
        }
        if self.language == "de" {
            for (key, text) in GERMAN_TEXTS {
                environment.set(key, text);
            }
        }
    }

    /// How fast services must answer in a city with a fast clock; none if the default is fast
    /// enough.
    fn expected_ms(&self) -> Option<u64> {
        let clock = self.clock.parse::<ClockConfig>().ok()?;
        let expected = EXPECTED.div_f64(clock.speed());
        (expected < DEFAULT_EXPECTED)
            .then(|| u64::try_from(expected.as_millis()).unwrap_or(u64::MAX))
    }

    fn credential(&self, service: Service, environment: &mut Environment) {
        let own = self.keys.credential(service.name());
        environment.set("PEERS_TOKEN_FILE", own.display());
        if service == Service::Gateway {
            environment.set("CELL__KEY_FILE", self.keys.cell_key().display());
        }
    }

    fn peers(&self, service: Service, environment: &mut Environment) {
        self.credential(service, environment);
        for peer in service.peers() {
            environment.set(&peer_key(*peer), self.peer(service, *peer));
        }
    }

    /// Returns the URL at which a service reaches another one.
    fn peer(&self, from: Service, to: Service) -> String {
        let own = Node::Service(from);
        let direct = self.ports.port(to);
        url(self.links.port(own, Node::Service(to), direct))
    }

    /// Returns the URL at which a service reaches its database.
    fn postgres_of(&self, service: Service, database: &str) -> String {
        let direct = self.ports.postgres;
        let port = self
            .links
            .port(Node::Service(service), Node::Postgres, direct);
        let server = self.postgres.replace(&listen(direct), &listen(port));
        database_url(&server, database)
    }

    /// Returns the map in the data folder, if the city has none of its own. The gateway finds that.
    fn map(&self) -> Option<PathBuf> {
        let of_data = self.data.as_ref()?.join(map::MAP_FILE);
        (map::find(&self.city).is_none() && of_data.is_file()).then_some(of_data)
    }

    fn data(&self, environment: &mut Environment) {
        if let Some(data) = &self.data {
            environment.set("DATA", data.display());
        }
    }
}

/// Returns the setting with the endpoint of another service.
fn peer_key(peer: Service) -> String {
    format!("PEERS__{}", peer.name().to_uppercase())
}

/// Returns how long the broker may wait for new events before it sends an empty response. The
/// embedded broker always waits for the whole time; Kafka answers at the first event. Shorter times
/// keep a processor busy with empty responses, even if nothing happens in the city.
const fn fetch_wait_ms(stores: Stores) -> u32 {
    match stores {
        Stores::Embedded => 25,
        Stores::Local | Stores::Kafka => 500,
    }
}

#[cfg(test)]
mod tests;
