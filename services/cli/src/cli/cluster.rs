//! The command line of `hexcab cluster`.

use std::{net::SocketAddr, path::PathBuf};

use clap::{Subcommand, value_parser};

/// The subcommands of `hexcab cluster`, for the deployments in `infra/compose.yaml` and
/// `infra/helm`.
#[derive(Debug, Subcommand)]
pub enum ClusterCommand {
    /// Create missing keys and secrets: for user tokens, sign-in, quotes, the services' credentials
    /// and the payment processor
    Keys {
        /// Directory for the keys
        #[arg(long, value_name = "DIR")]
        dir: PathBuf,
    },
    /// Like `keys`, but can also give each service a directory with only its own keys
    Credentials {
        /// Directory for the keys
        #[arg(long, value_name = "DIR")]
        dir: PathBuf,
        /// Directory with a subdirectory for each service, which gets a copy of that service's keys
        #[arg(long, value_name = "DIR")]
        share_to: Option<PathBuf>,
    },
    /// Write the credentials of one service. The Helm chart runs this before each pod's service
    PodCredentials {
        /// Name of the service
        #[arg(long, value_name = "NAME")]
        service: String,
        /// Directory with all keys
        #[arg(long, value_name = "DIR")]
        dir: PathBuf,
        /// Directory that the service reads
        #[arg(long, value_name = "DIR")]
        to: PathBuf,
        /// Also write a TLS certificate for this name, and the authority of all pods
        #[arg(long, value_name = "NAME")]
        host: Option<String>,
        /// Wait while this service has replicas of a release that may refuse the credential
        #[arg(long, value_name = "URL")]
        server: Vec<String>,
    },
    /// Create missing Kafka topics. For a cell, set HEXCAB_KAFKA__PREFIX to its name
    Topics {
        /// Kafka brokers, as HOST:PORT[,HOST:PORT…]
        #[arg(long, value_name = "ADDRESSES")]
        brokers: String,
        /// Number of replicas of each partition. By default one on each broker, up to three
        #[arg(long, value_name = "N")]
        replicas: Option<i32>,
        /// Number of partitions of a new topic for trips. A city is in one partition, so this
        /// limits how many replicas of dispatch, payment and notification share the work
        #[arg(long, value_name = "N", default_value_t = 12, value_parser = value_parser!(i32).range(1..))]
        trip_partitions: i32,
    },
    /// Copy this binary to another file. The gateway of a cluster needs it to try changed rules
    Program {
        /// The new file, such as one on a volume of the gateway
        #[arg(long, value_name = "FILE")]
        to: PathBuf,
    },
    /// Run a sign-in endpoint that issues a token for any user and role without a password. Use it
    /// only in a trusted network
    SignIn {
        /// Address to listen on
        #[arg(long, value_name = "ADDRESS")]
        listen: SocketAddr,
        /// Private key for user tokens, in PEM format. The gateway needs the matching public key
        #[arg(long, value_name = "FILE")]
        key: PathBuf,
        /// Check whether the endpoint on this address works, and exit
        #[arg(long)]
        healthcheck: bool,
    },
}
