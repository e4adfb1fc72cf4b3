//! Defines the command line: every command and flag with its help text. The commands themselves are
//! in [`crate::command`]. Arguments that only one other crate uses are defined in that crate.

mod backup;
mod city;
mod cluster;
mod drivers;
mod evaluate;
mod events;
mod import;
mod ledger;
mod operator;
mod overload;
mod paused;
mod prices;
mod recovered;
mod scenario;
mod service;
mod setup;
mod up;
mod upgrade;
mod values;

use std::{path::PathBuf, time::Duration};

use clap::{Args, Parser, Subcommand};
use hexcab_chaos::{ChaosCommand, RunArguments};
use hexcab_chassis::ClockConfig;
use hexcab_stack::{Stores, settings::duration};
use uuid::Uuid;

pub use backup::{BackupArguments, RestoreArguments};
pub use city::{
    BuildArguments, CheckArguments, CityArguments, CityCommand, EveningArguments,
    ForecastArguments, LearnArguments, PlacesArguments, TimesArguments,
};
pub use cluster::ClusterCommand;
pub use drivers::{DriversArguments, DriversCommand, ImportDriversArguments};
pub use evaluate::{
    Arms, CarsArguments, EvaluateArguments, ExperimentArguments, LearningArguments, Question,
    RecordingArguments, RepositioningArguments, SurgeArguments, TariffArguments, WeekTime,
    week_time,
};
pub use events::{EventsArguments, EventsCommand};
pub use import::{ImportArguments, bbox};
pub use ledger::{
    LedgerArguments, LedgerCommand, PostArguments, ReconcileArguments, ReconcileCommand,
};
pub use operator::{CodesArguments, InvitedRole, OperatorArguments, OperatorCommand};
pub use overload::OverloadArguments;
pub use paused::{PausedArguments, PausedCommand};
pub use prices::PricesArguments;
pub use recovered::RecoveredArguments;
pub use scenario::ScenarioArguments;
pub use service::ServiceArguments;
pub use setup::SetupArguments;
pub use up::{UpArguments, UpCommand};
pub use upgrade::UpgradeArguments;
pub use values::DaySpan;

/// A ride-dispatch platform. Start a whole city on this machine, run an evening of simulated rides
/// in it, and verify the result
#[derive(Debug, Parser)]
#[command(
    name = "hexcab",
    version,
    propagate_version = true,
    max_term_width = 110
)]
pub struct Cli {
    #[command(subcommand)]
    pub(crate) command: Command,
}

impl Cli {
    /// Whether the command serves or opens thousands of connections.
    pub fn has_many_connections(&self) -> bool {
        matches!(self.command, Command::Simulate(_))
            || matches!(&self.command, Command::Service(service) if service.words[0] == "gateway")
    }
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Start a city and keep it running until Ctrl-C: Postgres, Kafka, and every service as its own
    /// process
    Up(Box<UpCommand>),
    /// Start a city, simulate a San Francisco evening of ride requests in it, and verify the result
    City(Box<CityArguments>),
    /// Make this machine a fleet's server: a service that starts with it, HTTPS, and nightly
    /// backups. Run it again to change the server
    #[command(after_help = setup::EXAMPLES)]
    Setup(Box<SetupArguments>),
    /// After another version was installed on a fleet's server: back up, restart, and check the
    /// result
    Upgrade(UpgradeArguments),
    /// Start a city, inject faults while simulated riders use it, and check that it recovers; exits
    /// with 1 if it does not
    Chaos(Box<ChaosArguments>),
    /// Measure how many rides a city completes while riders want more than it can serve, and
    /// afterwards
    Overload(Box<OverloadArguments>),
    /// Take one ride with one rider and one driver, and print each step
    Ride(RideArguments),
    /// Play stories of riders, drivers and faults in a city; exits with 1 if an expectation fails
    Scenario(Box<ScenarioArguments>),
    /// Check the invariants in the live databases; exits with 1 and lists the affected ids if one
    /// is violated
    Verify(VerifyArguments),
    /// Measure dispatch: simulate recorded days with several policies and compare the results
    Evaluate(Box<EvaluateArguments>),
    /// Explain the latest dispatch decision about a trip: why this driver was chosen and not a
    /// nearer one
    Explain(ExplainArguments),
    /// Write the log of a running city's experiment, one line per request, for
    /// `hexcab evaluate --from-log`
    Log(LogArguments),
    /// Show the state of a running city: services, memory, clock and metrics
    Status(StatusArguments),
    /// Measure how much CPU time, memory, disk and network a running city needs
    Usage(UsageArguments),
    /// Print an access token for curl or grpcurl
    Token(TokenArguments),
    /// Print the addresses of a running city, and tokens for it, as shell variables: eval "$(hexcab
    /// env)"
    Env(RunningCity),
    /// Compare the payment processor's records with hexcab's payments and ledger; exits with 1 if a
    /// mismatch is open
    Reconcile(ReconcileArguments),
    /// Show the trial balance of the ledger, or the statement of a driver or a customer
    Ledger(LedgerArguments),
    /// Import the drivers of a fleet from a CSV file
    Drivers(DriversArguments),
    /// Print the sign-in codes of riders and drivers, while no provider sends them by SMS
    Codes(CodesArguments),
    /// Invite an operator
    Operator(OperatorArguments),
    /// Show events and dead letters, or publish events again to a broker that lost its data
    Events(EventsArguments),
    /// Back up the databases, keys and rules of a city into a directory, and delete old backups
    Backup(BackupArguments),
    /// Restore a backup into a new directory or server
    Restore(RestoreArguments),
    /// Prepare the databases after pgBackRest or a provider has restored them to a point in time
    Recovered(RecoveredArguments),
    /// List the operators, keys, payouts and other access that a restore has paused, or resume them
    Paused(PausedArguments),
    /// Start only a private Postgres and print its URL
    Postgres(PostgresArguments),
    /// Run one service as this process; `hexcab up` starts all services of a city
    Service(ServiceArguments),
    /// Let simulated riders and drivers use a local or remote city
    Simulate(Box<hexcab_simulator::config::Flags>),
    /// Prepare a cluster: create keys and Kafka topics, or run a sign-in endpoint for tests
    #[command(subcommand)]
    Cluster(ClusterCommand),
    /// Run only the embedded stack's Kafka-compatible broker; `hexcab up` starts this process
    #[command(hide = true)]
    Broker(BrokerArguments),
    /// Check whether this machine can run a city, and say how to fix what is missing
    Doctor(DoctorArguments),
}

/// Selects a running city.
#[derive(Debug, Clone, Args)]
pub struct RunningCity {
    /// Directory of the running city, which contains city.json [default: the city that you started
    /// last]
    #[arg(long, value_name = "DIR", global = true)]
    pub dir: Option<PathBuf>,
}

/// Arguments of `hexcab log`.
#[derive(Debug, Args)]
pub struct LogArguments {
    /// The running city.
    #[command(flatten)]
    pub city: RunningCity,
    /// Write the log to this file: JSON, one line per request (format: docs/operate/experiments.md)
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
    /// Id of the experiment [default: the only one that the city has run]
    #[arg(long, value_name = "ID")]
    pub experiment: Option<String>,
}

/// Arguments of `hexcab explain`.
#[derive(Debug, Args)]
pub struct ExplainArguments {
    /// The running city.
    #[command(flatten)]
    pub city: RunningCity,
    /// Id of the trip
    pub trip: Uuid,
    /// Also list every driver who was considered
    #[arg(long)]
    pub all: bool,
}

/// Arguments of `hexcab status`.
#[derive(Debug, Clone, Args)]
pub struct StatusArguments {
    /// The running city.
    #[command(flatten)]
    pub city: RunningCity,
    /// Also show the latest value of each metric of the services
    #[arg(long)]
    pub metrics: bool,
}

/// Arguments of `hexcab usage`.
#[derive(Debug, Args)]
pub struct UsageArguments {
    /// The running city.
    #[command(flatten)]
    pub city: RunningCity,
    /// How long to measure, in real time
    #[arg(long = "for", value_name = "TIME", default_value = "60s", value_parser = duration)]
    pub time: Duration,
}

/// Arguments of `hexcab chaos`.
#[derive(Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    // The limits are the simulator's, which the crate of `RunArguments` does not link.
    mut_arg("drivers", |flag| flag.value_parser(hexcab_simulator::config::drivers)),
    mut_arg("demand_scale", |flag| flag.value_parser(hexcab_simulator::config::scale))
)]
pub struct ChaosArguments {
    /// The subcommand; without one faults are injected.
    #[command(subcommand)]
    pub command: Option<ChaosCommand>,
    /// The city to start.
    #[command(flatten)]
    pub up: UpArguments,
    /// The run.
    #[command(flatten)]
    pub run: RunArguments,
    /// Slow the city's clock down while the platform responds late, as `hexcab city` does. This
    /// suits a busy machine, but faults slow the clock down too, and so meet fewer rides
    #[arg(long)]
    pub adaptive_clock: bool,
}

/// Arguments of `hexcab verify`.
#[derive(Debug, Args)]
pub struct VerifyArguments {
    /// The running city.
    #[command(flatten)]
    pub city: RunningCity,
    /// Check the databases of this server instead, such as postgres://user:password@host:port. The
    /// password can also be in PGPASSWORD
    #[arg(long, value_name = "URL", conflicts_with = "dir")]
    pub postgres: Option<String>,
    /// With --postgres: the city's clock for deadlines, in the format of HEXCAB_CLOCK
    #[arg(long, value_name = "SPEC", default_value = "system")]
    pub clock: ClockConfig,
    /// How long an event or a payment may take before it counts as a violation. A busy city can
    /// need twice this time
    #[arg(long, value_name = "TIME", default_value = "60s", value_parser = duration)]
    pub settle: Duration,
    /// Print the results as JSON
    #[arg(long)]
    pub json: bool,
    /// Also exit with 1 if a promise was broken, such as an order that expired beside a free car
    #[arg(long)]
    pub fail_on_broken_promises: bool,
}

/// Arguments of `hexcab ride`.
#[derive(Debug, Args)]
pub struct RideArguments {
    /// The running city.
    #[command(flatten)]
    pub city: RunningCity,
    /// Use this gateway instead of a running city's; needs --sign-in
    #[arg(long, value_name = "URL", requires = "sign_in")]
    pub gateway: Option<String>,
    /// With --gateway: the endpoint that issues tokens
    #[arg(long, value_name = "URL")]
    pub sign_in: Option<String>,
    /// Which broker and position store to run, if a city must be started for this ride
    #[arg(
        long = "stack",
        value_name = "STACK",
        value_enum,
        default_value_t,
        env = "HEXCAB_STACK"
    )]
    pub stores: Stores,
    /// Also send all spans to this OpenTelemetry collector (OTLP over gRPC), if a city must be
    /// started for this ride
    #[arg(long, value_name = "URL", env = "OTEL_EXPORTER_OTLP_ENDPOINT")]
    pub otlp: Option<String>,
}

/// Arguments of `hexcab token`.
#[derive(Debug, Args)]
pub struct TokenArguments {
    /// The running city.
    #[command(flatten)]
    pub city: RunningCity,
    /// Role of the token's owner. A service token is for calls to internal services
    #[arg(long, value_enum)]
    pub role: TokenRole,
    /// Id of the rider, driver or operator [default: a new one]
    #[arg(long, value_name = "UUID")]
    pub id: Option<Uuid>,
    /// Get the token from this sign-in endpoint, for example a cluster's, and not from a running
    /// city
    #[arg(long, value_name = "URL", conflicts_with = "dir")]
    pub sign_in: Option<String>,
}

/// The role of a token's owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum TokenRole {
    /// A rider; the gateway accepts the token.
    Rider,
    /// A driver; the gateway accepts the token.
    Driver,
    /// An operator; the gateway accepts the token.
    Operator,
    /// A service; every internal service accepts the token.
    Service,
}

/// Arguments of `hexcab postgres`.
#[derive(Debug, Args)]
pub struct PostgresArguments {
    /// Data directory; it is created if it does not exist, and reused otherwise
    #[arg(long, value_name = "DIR")]
    pub dir: PathBuf,
    /// Do not wait for the disk at each commit. Faster, but a crash of the machine can lose data
    #[arg(long)]
    pub fast: bool,
}

/// Arguments of `hexcab broker`.
#[derive(Debug, Args)]
pub struct BrokerArguments {
    /// Port for clients
    #[arg(long, value_name = "PORT")]
    pub port: u16,
    /// Number of brokers that ran on this port before
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub generation: u32,
}

/// Arguments of `hexcab doctor`.
#[derive(Debug, Args)]
pub struct DoctorArguments {
    /// Directory that a city would use for its data [default: the temporary directory]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    /// Data directory to check
    #[arg(long, value_name = "DIR", env = "HEXCAB_DATA")]
    pub data: Option<PathBuf>,
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::command().debug_assert();
    }

    #[test]
    #[should_panic(expected = "Argument names must be unique")]
    fn an_inconsistent_command_line_is_noticed() {
        clap::Command::new("twice")
            .args([clap::Arg::new("name"), clap::Arg::new("name")])
            .debug_assert();
    }
}
