//! Starts a whole city on this machine: Postgres, Kafka, a receiver for traces and metrics,
//! sign-in, and every service as its own process.
//!
//! Start reading at [`services`], which lists the services and their configuration. [`prepare`]
//! creates everything that they need, and [`running`] starts them and waits until they are healthy.
//! [`process`] is the interface of every process; [`child`] implements it for the programs that we
//! start.
//!
//! - [`stores`]: Postgres, Kafka and Cassandra
//! - [`endpoints`]: what the `hexcab up` process itself serves
//! - [`folder`]: the city's files and keys; [`machine`], [`open_files`]: resources of the machine
//! - [`fleet`]: what a fleet's server needs in addition; [`rules`] lets a city start although its
//!   `city.toml` has a new mistake
//! - [`load`]: runs the simulator; [`faults`]: disturbs processes and connections
//! - [`terminal`]: prints progress; [`stop`]: handles Ctrl-C and other reasons to stop
//!
//! Invariants: stores start before the services that use them, and stop after them. A city has
//! started when all its processes are healthy. No process remains when the city has stopped, even
//! if `hexcab up` was killed. This crate links no service: it starts the binary `hexcab` with the
//! name of each.

pub mod child;
mod endpoints;
mod faults;
pub mod fleet;
pub mod folder;
pub mod health;
pub mod load;
mod machine;
pub mod open_files;
mod prepare;
pub mod process;
pub mod rules;
mod running;
pub mod services;
pub mod settings;
pub mod stop;
mod stores;
pub mod terminal;

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant},
};

use futures::future::join_all;
use hexcab_chassis::ClockConfig;
use hexcab_pg::embedded::Durability;
use hexcab_types::Timestamp;
use hexcab_verify::trace_index::TraceIndex;
use parking_lot::Mutex;

use crate::{
    machine::kept_ports,
    stores::{kafka::change, stored_city},
};
use database::Database;
use fleet::{options_file::OptionsFile, public_url::PublicUrl};
use folder::{CityFile, Folder};
use ports::Ports;
use prepare::{CityPorts, prepare_city};
use process::Process as _;
use running::Running;
use services::RequestedPorts;
use settings::ServiceSetting;
use stop::Stop;

pub use endpoints::{control, metrics, sign_in, test_city::is_test_city};
pub use faults::{node, processes, sandbox::SandboxRules};
pub use machine::{disk, ports, private_file};
pub use stores::{Programs, broker, cassandra, database, kafka, outboxes};

/// The longest time for open requests to the endpoints of `hexcab up` at shutdown.
const ENDPOINTS_STOP_TIMEOUT: Duration = Duration::from_secs(2);

/// The city that is started unless another one is chosen.
pub const DEFAULT_CITY: &str = "sf";

/// How Kafka runs, and whether positions are stored in Cassandra. Postgres is the same in both
/// cases.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, clap::ValueEnum, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Stores {
    /// Built-in broker with Kafka's protocol; nothing to install. Its data is lost at each restart,
    /// and the services publish it again
    #[default]
    Embedded,
    /// Apache Kafka and Apache Cassandra without passwords, for development (a checkout of hexcab
    /// installs them)
    Local,
    /// Apache Kafka with a password, which a public address needs (the package hexcab-kafka installs it)
    Kafka,
}

impl Stores {
    /// Returns the name used on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Embedded => "embedded",
            Self::Local => "local",
            Self::Kafka => "kafka",
        }
    }
}

/// How a city is started.
#[derive(Debug, Clone)]
pub struct Options {
    /// Which Kafka and position store to use.
    pub stores: Stores,
    /// The folder of the city, or `None` for a temporary one.
    pub dir: Option<PathBuf>,
    pub ports: RequestedPorts,
    /// An OpenTelemetry collector that also receives all spans.
    pub otlp: Option<String>,
    pub clock: ClockConfig,
    /// The start time that was asked for. Without one, the clock continues from the city's last run.
    pub from: Option<Timestamp>,
    /// The id of a built-in city, or the folder of a city.
    pub city: String,
    pub data: Option<PathBuf>,
    /// A forecast file that replaces the city's own.
    pub forecast: Option<PathBuf>,
    /// The dispatch policy, which replaces the city's own. It includes repositioning.
    pub policy: Option<String>,
    /// Configuration values of single services.
    pub settings: Vec<ServiceSetting>,
    /// Whether commits wait for the disk.
    pub durability: Durability,
    /// Whether connections can be disturbed and clocks changed, for chaos runs.
    pub faults: bool,
    /// Whether the simulator may slow the clock down when the machine cannot follow.
    pub keeps_pace: bool,
    /// The address of a real fleet.
    pub public_url: Option<PublicUrl>,
    /// What is saved in the folder when the city has started, so that a mistake is not saved.
    pub remembered: Option<OptionsFile>,
    /// Whether [`Self::city`] is the default that nobody has chosen.
    pub is_default_city: bool,
    /// The number of gateway processes, up to [`open_files::GATEWAYS_MAX`]. They share the port of
    /// the REST API and the WebSockets.
    pub gateways: u8,
    /// Further settings of Postgres, as `name=value`.
    pub postgres_settings: Vec<String>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            stores: Stores::default(),
            dir: None,
            ports: RequestedPorts::default(),
            otlp: None,
            clock: ClockConfig::default(),
            from: None,
            city: DEFAULT_CITY.to_owned(),
            data: None,
            forecast: None,
            policy: None,
            settings: Vec::new(),
            durability: Durability::Durable,
            faults: false,
            keeps_pace: false,
            public_url: None,
            remembered: None,
            is_default_city: true,
            gateways: 1,
            postgres_settings: Vec::new(),
        }
    }
}

pub struct Stack {
    running: Arc<Running>,
    stop: Stop,
}

impl Stack {
    /// Starts a city and waits until all its processes are healthy. If the start fails or `stop` is
    /// requested, everything that was started is stopped again.
    ///
    /// # Errors
    /// Fails when a program is missing or a service does not become healthy. The error contains the
    /// end of the service's log.
    pub async fn start(mut options: Options, stop: &Stop) -> anyhow::Result<Self> {
        let started_at = Instant::now();
        open_files::raise_soft_limit();
        terminal::title(format_args!("hexcab: starting the city {}", options.city));
        let programs = match options.stores {
            Stores::Embedded => None,
            Stores::Local => Some(Programs::find()?),
            Stores::Kafka => Some(Programs::only_kafka()?),
        };
        let folder = Folder::open(options.dir.as_deref())?;
        let binaries = folder.binaries();
        services::link_own_program(&binaries)?;
        let mut ports = Ports::default();
        let plan = stop
            .or(
                "its ports were free",
                kept_ports::plan(&mut options, &folder, &mut ports),
            )
            .await?;
        let gateway_replicas = (1..options.gateways)
            .map(|_| ports.take(None))
            .collect::<anyhow::Result<_>>()?;
        terminal::step("preparing postgres");
        let database = match start_database(&mut options, &folder, plan.postgres, stop).await {
            Ok(database) => Arc::new(database),
            Err(error) => {
                folder.close().await;
                return Err(error);
            }
        };
        terminal::step(format_args!("postgres on 127.0.0.1:{}", plan.postgres));
        let ports = CityPorts {
            reserved: ports,
            plan,
            gateway_replicas,
        };
        let stack = Self {
            running: prepare_city(&options, folder, &binaries, ports, database, programs).await?,
            stop: stop.clone(),
        };
        match stop
            .or("the city was ready", stack.running.launch(started_at))
            .await
        {
            Ok(()) => Ok(stack),
            Err(error) => {
                stack.stop().await;
                Err(error)
            }
        }
    }

    /// Returns the addresses and other details of the city.
    pub fn file(&self) -> CityFile {
        self.running.file.lock().clone()
    }

    /// Keeps the folder after the city has stopped, even if it is temporary.
    pub fn keep_folder(&self) {
        self.running.folder.keep();
    }

    /// Ends the changes of the clock's speed. From then on `city.json` has a clock that every
    /// client understands.
    ///
    /// # Errors
    /// Fails when `city.json` cannot be written.
    pub fn fix_clock(&self) -> anyhow::Result<()> {
        let clock = {
            let mut clock = self.running.clock.lock();
            *clock = clock.fixed();
            clock.to_string()
        };
        self.running.file.lock().clock = clock;
        self.running.folder.publish(&self.file())
    }

    pub fn dir(&self) -> &Path {
        self.running.folder.path()
    }

    /// Returns the traces that were received so far.
    pub fn trace_index(&self) -> Arc<Mutex<TraceIndex>> {
        self.running.receiver.trace_index()
    }

    /// Returns how often each store and service was restarted after a crash.
    pub fn restarts(&self) -> BTreeMap<String, u32> {
        self.running
            .members
            .iter()
            .map(|member| (member.name.to_owned(), member.process.status().restarts))
            .collect()
    }

    /// Stops everything: the gateway first, Postgres last. A request for an immediate stop kills
    /// all processes at once.
    pub async fn stop(self) {
        terminal::title("hexcab: stopping the city");
        let members = || self.running.members.iter().rev();
        let gracefully = async {
            for member in members() {
                member.process.stop().await;
            }
        };
        tokio::select! {
            () = gracefully => {}
            () = self.stop.immediate_stop_requested() => {
                join_all(members().map(|member| member.process.stop_immediately())).await;
            }
        }
        self.running.supervisors.stop(child::STOP_TIMEOUT).await;
        self.running.endpoints.stop(ENDPOINTS_STOP_TIMEOUT).await;
        self.running.folder.close().await;
        if !self.running.folder.is_temporary() {
            terminal::step(format_args!(
                "the city's data and logs are in {}",
                self.dir().display()
            ));
        }
    }
}

/// Starts Postgres, sets the clock after its trips, and prepares its outboxes for the broker. Stops
/// it again if that fails, or if it has the data of another city.
async fn start_database(
    options: &mut Options,
    folder: &Folder,
    port: u16,
    stop: &Stop,
) -> anyhow::Result<Database> {
    let city = rules::load(&options.city, Some(folder.path()))?.city;
    let home = folder.path().join("postgres");
    let settings = options.postgres_settings.clone();
    let database = Database::start(home, port, options.durability, settings, stop).await?;
    let wanted = stored_city::Wanted {
        id: city.id.as_str(),
        is_default: options.is_default_city,
    };
    let prepare = async {
        stored_city::check(database.url(), folder.path(), wanted).await?;
        options.clock =
            folder::clock::resume(options, &city, folder.path(), database.url()).await?;
        change::prepare(options.stores, folder, database.url()).await
    };
    if let Err(error) = stop.or("postgres was ready", prepare).await {
        database.stop().await;
        return Err(error);
    }
    Ok(database)
}
