//! The configuration of identity. Only the two keys have no default.
//!
//! There is no city clock here: codes, sessions and tokens follow the machine's time.

use hexcab_bus::BusConfig;
use hexcab_chassis::{Secret, ServerConfig};
use hexcab_pg::PgConfig;
use hexcab_sender::{config::SenderConfig, mail::MailConfig};
use hexcab_telemetry::TelemetryConfig;
use serde::{Deserialize, Serialize};

use crate::{
    drivers::config::DriversConfig,
    operators::{config::OperatorsConfig, openid::SingleSignOnConfig, webauthn::PasskeyConfig},
    sign_in::domain::limits::CodeLimits,
};

/// The configuration of identity.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// The address and limits of the gRPC server.
    pub server: ServerConfig,
    /// The Postgres database.
    pub postgres: PgConfig,
    /// The Kafka brokers, for the events of accounts.
    pub kafka: BusConfig,
    /// Traces, metrics and logs.
    pub telemetry: TelemetryConfig,
    /// The Ed25519 private key that signs access tokens, as PEM (PKCS #8). The gateway has its
    /// public key (`auth.public_key`). Prefer `user_private_key_file`, which reads it from a file.
    pub user_private_key: Secret,
    /// After how many days a new key signs the access tokens. 0 keeps the key until
    /// `RotateSigningKey` is called. Update all gateways before the first change.
    pub signing_key_days: u32,
    /// The secret for refresh tokens and for hashes of codes: at least 32 random characters, the
    /// same in all replicas. Changing it ends all sessions. Prefer `secret_file`, which reads it
    /// from a file.
    pub secret: Secret,
    /// How many codes are sent.
    pub codes: CodeLimits,
    /// How codes are sent.
    pub sender: SenderConfig,
    /// The SMS to the earlier number of an account whose number was changed. Name your
    /// company and its number in it.
    pub phone_changed_text: String,
    /// How e-mail is sent to operators.
    pub mail: MailConfig,
    /// The sessions of operators.
    pub operators: OperatorsConfig,
    /// Where the passkeys of operators work.
    pub passkeys: PasskeyConfig,
    /// The provider at which operators can sign in.
    pub single_sign_on: SingleSignOnConfig,
    /// What drivers need before they may go online.
    pub drivers: DriversConfig,
    /// The accounts of riders.
    pub riders: RidersConfig,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RidersConfig {
    /// After this many days without use, a sign-in on an unknown device begins an empty account,
    /// because the phone number may belong to somebody else. 0 always opens the old account. An
    /// open pre-booking does not count as use: it is still driven, but stays with the old account.
    pub unused_number_days: u32,
}

impl Default for RidersConfig {
    fn default() -> Self {
        Self {
            unused_number_days: 120,
        }
    }
}
