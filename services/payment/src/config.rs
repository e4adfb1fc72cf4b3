//! The settings of the payment service.

pub mod cities;

use std::{net::SocketAddr, path::PathBuf, time::Duration};

use hexcab_bus::BusConfig;
use hexcab_chassis::{ClockConfig, Secret, ServerConfig};
use hexcab_pg::PgConfig;
use hexcab_telemetry::TelemetryConfig;
use hexcab_types::BasisPoints;
use serde::{Deserialize, Serialize};

use crate::{
    database::Rules,
    intents::domain::tip::TipRules,
    invoices::domain::reminder::ReminderSteps,
    payouts::domain::pain001::{AddressInput, Debtor},
};

/// How much longer a worker's lease lasts than the processor's request timeout.
const LEASE_MARGIN: Duration = Duration::from_secs(10);
/// The prefix of Stripe's test payment methods. Stripe refuses them with a live key.
pub(crate) const TEST_METHODS: &str = "pm_card_";

/// The configuration of `hexcab-payment`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// The gRPC server.
    pub server: ServerConfig,
    /// The service's own database.
    pub postgres: PgConfig,
    /// Kafka: the service consumes trip events and publishes payment events.
    pub kafka: BusConfig,
    /// Export of spans and logs.
    pub telemetry: TelemetryConfig,
    /// The city's clock.
    pub clock: ClockConfig,
    /// Whether this installation is a trial, which issues receipts and invoices in the name of the
    /// city. Otherwise they wait until the city's rules have the company's name and address.
    pub trial: bool,
    /// The payment processor.
    pub processor: ProcessorConfig,
    /// The endpoint for the processor's webhooks.
    pub webhook: WebhookConfig,
    /// The comparison of the processor's records with ours.
    pub reconciler: ReconcilerConfig,
    /// Payouts to drivers.
    pub payouts: PayoutsConfig,
    /// Invoices to customers.
    pub invoices: InvoicesConfig,
    /// The cities whose receipts this process issues: built-in ids or directories. Their
    /// `city.toml` has the company. All other work is the same for every city and does not need
    /// this.
    pub cities: Vec<String>,
    /// A file with a JSON array of more cities, each the id of a built-in one or a directory. A
    /// city that is added to the file is served without a restart.
    pub city_list: Option<PathBuf>,
    /// Endpoints of the services that know what a receipt shows.
    pub peers: PeersConfig,
    /// The credential of payment for calls to these services.
    pub peers_token: Option<Secret>,
    /// Number of workers, which is the maximum number of payment steps in progress. A worker has no
    /// connection to Postgres while it waits for the processor.
    pub workers: u32,
    /// How long a worker may take for one step, in seconds of real time. After that, another worker
    /// takes over the step. The effective value is never less than `processor.timeout_ms` + 10 s.
    pub lease_s: u32,
    /// This setting has no effect. It remains so that existing configuration files still load.
    pub search_lag_ms: u64,
    /// How much more than the fare is put on hold, in the smallest unit of the currency. A waiting
    /// fee up to this amount is then captured with the fare, even if holds cannot be increased.
    pub waiting_reserve_minor: u32,
    /// How many days after the end of a trip the rider can still tip, in the city's time.
    pub tip_within_days: u32,
    /// The highest tip, in hundredths of a percent of the trip's charge.
    pub tip_max_bp: BasisPoints,
    /// The highest amount that an operator can give a driver for a trip, in the smallest unit of
    /// the currency. The default is 500.00 in a currency with two decimals, and is meant to catch a
    /// wrong digit; choose another one for a currency such as KRW.
    pub compensation_max_minor: i64,
    /// The shortest interval for checking the database for due work, such as retries and steps
    /// whose lease expired; milliseconds of real time. While no work becomes due, the interval is
    /// 5 s.
    pub poll_ms: u64,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            server: ServerConfig::default(),
            postgres: PgConfig::default(),
            kafka: BusConfig::default(),
            telemetry: TelemetryConfig::default(),
            clock: ClockConfig::default(),
            trial: false,
            processor: ProcessorConfig::default(),
            webhook: WebhookConfig::default(),
            reconciler: ReconcilerConfig::default(),
            payouts: PayoutsConfig::default(),
            invoices: InvoicesConfig::default(),
            cities: vec!["sf".to_owned()],
            city_list: None,
            peers: PeersConfig::default(),
            peers_token: None,
            workers: 128,
            lease_s: 60,
            search_lag_ms: 60_000,
            waiting_reserve_minor: 0,
            tip_within_days: 30,
            tip_max_bp: BasisPoints(20_000),
            compensation_max_minor: 50_000,
            poll_ms: 250,
        }
    }
}

impl Config {
    /// The processor's settings. Only in a trial does a test card pay for riders without a card.
    pub fn processor_in_use(&self) -> ProcessorConfig {
        let mut processor = self.processor.clone();
        if !self.trial && processor.payment_method.starts_with(TEST_METHODS) {
            processor.payment_method.clear();
        }
        processor
    }

    /// The limits that the store applies.
    pub fn rules(&self) -> Rules {
        let answered = Duration::from_millis(self.processor.timeout_ms) + LEASE_MARGIN;
        Rules {
            lease: Duration::from_secs(self.lease_s.into()).max(answered),
            waiting_reserve_minor: self.waiting_reserve_minor,
            incremental_authorization: self.processor.incremental_authorization,
            tip: TipRules {
                within: Duration::from_secs(u64::from(self.tip_within_days) * 86_400),
                at_most: self.tip_max_bp,
            },
            confirm_within: Duration::from_secs(self.processor.confirm_within_s.into()),
            changed_account_wait: Duration::from_secs(
                u64::from(self.payouts.changed_account_wait_h) * 3_600,
            ),
            has_payer_address: !self.payouts.debtor_town.trim().is_empty(),
        }
    }
}

/// Endpoints of other services, such as `http://127.0.0.1:7001`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PeersConfig {
    /// The trip service, which knows when a ride took place and where. Without it, receipts wait.
    /// They are issued when it is set.
    pub trip: String,
    /// The pricing service, which has the lines of a fare. Without it, a receipt has one line for
    /// the whole fare.
    pub pricing: String,
    /// The location service, which has the route driven. Without it, a receipt shows only pickup and
    /// destination.
    pub location: String,
    /// The identity service, which has the drivers, and the names and addresses of partner fleets.
    /// Without it, a receipt does not say who drove the rider, and in whose car, and no invoice is
    /// issued.
    pub identity: String,
}

/// The connection to the payment processor, which is either the sandbox or Stripe.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ProcessorConfig {
    /// The base URL, such as `https://api.stripe.com`. If it is empty, there is no processor, and
    /// every payment by card is declined.
    pub url: String,
    /// The secret key, sent as `Authorization: Bearer`. It is usually set with `api_key_file`.
    pub api_key: Secret,
    /// The version of Stripe's API that the requests are written for.
    pub api_version: String,
    /// The payment method that is charged for riders who have no card of their own, such as
    /// `pm_card_visa` in a trial. If it is empty, or a test payment method outside of a trial or
    /// with a live key, the payments of these riders are declined.
    pub payment_method: String,
    /// The Stripe customer (`cus_…`) that `payment_method` belongs to. Stripe rejects a saved
    /// payment method without its customer. Leave this empty for Stripe's test payment methods.
    pub customer: String,
    /// Request timeout in milliseconds of real time, including waits for the rate limit. After a
    /// timeout the result of the request is unknown. Stripe's own libraries use 80 s.
    pub timeout_ms: u64,
    /// The most requests per second that this process sends to each endpoint. 0 means Stripe's
    /// usual limit of 25 for Stripe, and no limit for the sandbox. Processes that use the same
    /// account share its limit.
    pub requests_per_s: u32,
    /// How long a rider can confirm a hold if their bank wants that (3-D Secure), in seconds of
    /// real time. After that the hold counts as declined. The trip is cancelled, unless it is
    /// booked.
    pub confirm_within_s: u32,
    /// How often the processor's fees and its payouts to the bank are posted to the ledger, in
    /// seconds of real time. 0 posts nothing, for those who enter them by hand.
    pub balance_interval_s: u32,
    /// Whether a waiting fee or a new destination increases the hold. Otherwise the amount above
    /// the hold is charged separately. Stripe rejects every hold if this is set and the account
    /// does not have incremental authorization.
    pub incremental_authorization: bool,
}

impl Default for ProcessorConfig {
    fn default() -> Self {
        Self {
            url: String::new(),
            api_key: Secret::default(),
            api_version: "2026-12-16.endive".to_owned(),
            payment_method: String::new(),
            customer: String::new(),
            timeout_ms: 80_000,
            requests_per_s: 0,
            confirm_within_s: 300,
            balance_interval_s: 3_600,
            incremental_authorization: false,
        }
    }
}

impl ProcessorConfig {
    /// Settings for a test, in which a test card pays for riders without their own.
    pub fn for_tests() -> Self {
        Self {
            payment_method: "pm_card_visa".to_owned(),
            ..Self::default()
        }
    }
}

/// The endpoint for the processor's webhooks. The service also works without webhooks, but it then
/// notices changes at the processor later.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct WebhookConfig {
    /// Address and port of `POST /webhooks`. Port 0 selects a free port.
    pub listen: SocketAddr,
    /// Whether another process may bind the same port, so that a new version can start before this
    /// one exits.
    pub share_port: bool,
    /// The webhook signing secrets, usually set with `secrets_file`. During a rotation, list the
    /// old and the new secret on separate lines. Without a secret the endpoint is disabled.
    pub secrets: Secret,
    /// Maximum size of a request body in bytes.
    pub max_body_bytes: usize,
    /// Maximum number of webhooks that are received concurrently. Others are rejected with 503, and
    /// the processor sends them again.
    pub max_concurrent: usize,
    /// Number of workers that process received webhooks.
    pub followers: u32,
}

impl Default for WebhookConfig {
    fn default() -> Self {
        Self {
            listen: SocketAddr::from(([127, 0, 0, 1], 0)),
            share_port: false,
            secrets: Secret::default(),
            max_body_bytes: 256 * 1024,
            max_concurrent: 64,
            followers: 2,
        }
    }
}

/// Payouts to drivers.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PayoutsConfig {
    /// The holder of the account from which drivers are paid, as the bank knows it. SEPA payouts
    /// need this and `debtor_iban`.
    pub debtor_name: String,
    /// The IBAN of this account.
    pub debtor_iban: String,
    /// The BIC of this account. Most banks do not need it.
    pub debtor_bic: String,
    /// The address of the holder: the street with the number. Banks outside the EEA need the
    /// address, in Switzerland and the United Kingdom, for example. Without it, drivers with such
    /// an account are left out of SEPA payouts.
    pub debtor_street: String,
    /// The postcode of the holder.
    pub debtor_postcode: String,
    /// The town of the holder. An address needs this and `debtor_country`.
    pub debtor_town: String,
    /// The country of the holder, ISO 3166-1, such as `DE`.
    pub debtor_country: String,
    /// After a driver's bank account was replaced, it is not paid for this time, in hours of the
    /// city's time. The driver can then notice that somebody else has changed it. 0 pays it at
    /// once.
    pub changed_account_wait_h: u32,
}

impl Default for PayoutsConfig {
    fn default() -> Self {
        Self {
            debtor_name: String::new(),
            debtor_iban: String::new(),
            debtor_bic: String::new(),
            debtor_street: String::new(),
            debtor_postcode: String::new(),
            debtor_town: String::new(),
            debtor_country: String::new(),
            changed_account_wait_h: 24,
        }
    }
}

impl PayoutsConfig {
    /// The account from which drivers are paid by SEPA, if it is configured.
    ///
    /// # Errors
    /// Fails if a setting is wrong; the error names it.
    pub fn debtor(&self) -> anyhow::Result<Option<Debtor>> {
        let address = AddressInput {
            street: &self.debtor_street,
            postcode: &self.debtor_postcode,
            town: &self.debtor_town,
            country: &self.debtor_country,
        };
        Debtor::new(&self.debtor_name, &self.debtor_iban, &self.debtor_bic)
            .and_then(|debtor| {
                debtor
                    .map(|debtor| debtor.with_address(address))
                    .transpose()
            })
            .map_err(|(setting, problem)| {
                anyhow::anyhow!("configuration: payouts.{setting} {problem}")
            })
    }
}

/// Invoices to customers.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct InvoicesConfig {
    /// The days from the due date of an open invoice to each of its reminders. `[]` sends none.
    pub reminder_days: Vec<u16>,
    /// This setting has no effect. It remains so that existing configuration files still load.
    pub require_company: bool,
}

impl Default for InvoicesConfig {
    fn default() -> Self {
        Self {
            reminder_days: vec![7, 21, 35],
            require_company: false,
        }
    }
}

impl InvoicesConfig {
    /// # Errors
    /// Fails if the days do not ascend.
    pub fn reminder_steps(&self) -> anyhow::Result<ReminderSteps> {
        ReminderSteps::new(self.reminder_days.clone())
            .map_err(|problem| anyhow::anyhow!("configuration: invoices.reminder_days {problem}"))
    }
}

/// The comparison of the processor's records with ours. All durations are real time.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ReconcilerConfig {
    /// Interval between two comparisons in seconds; 0 disables periodic comparisons. Each
    /// comparison reads at least three lists. Stripe allows a small company 10,000 reads a month,
    /// which are four comparisons an hour.
    pub interval_s: u32,
    /// How far back the processor's lists are read, in hours. Payments that are still open are
    /// compared whatever their age.
    pub window_h: u32,
    /// A payment that only the processor knows is reported when it is older than this, in seconds.
    pub grace_s: u32,
    /// A step that was started longer ago than this and is still open is reported, in seconds.
    pub stuck_unknown_s: u32,
    /// A hold that is older than this and neither captured nor voided is reported, in seconds. The
    /// value must be longer than any ride and shorter than the time after which processors release
    /// holds (usually 7 days).
    pub stuck_hold_s: u32,
}

impl Default for ReconcilerConfig {
    fn default() -> Self {
        Self {
            interval_s: 900,
            window_h: 8 * 24,
            grace_s: 60,
            stuck_unknown_s: 900,
            stuck_hold_s: 12 * 3_600,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    /// The loader refuses a key that the serialized defaults do not have.
    #[test]
    fn a_file_may_name_the_setting_without_effect() {
        let known = json!(Config::default());
        assert!(known["invoices"]["require_company"].is_boolean());
        from_value::<InvoicesConfig>(json!({"require_company": true})).unwrap();
    }
}
