//! Prepares a city before its services start: the stores, the endpoints of `hexcab up`, the proxies
//! for fault injection, and the configuration of every service.

mod flags;

use std::{
    collections::BTreeMap,
    net::{Ipv4Addr, SocketAddr},
    path::Path,
    sync::Arc,
    time::Instant,
};

use hexcab_chassis::{ClockConfig, Tasks};
use hexcab_verify::trace_index::TraceIndex;
use parking_lot::Mutex;

use crate::{
    ENDPOINTS_STOP_TIMEOUT, Options,
    child::Child,
    endpoints::{
        access::Access,
        receiver::Receiver,
        sign_in::{self, Issuer, LocalCity},
        test_city::is_test_city,
        test_drivers::TestDrivers,
    },
    faults::{links::Links, node::Node},
    folder::{CityFile, Folder, ServiceEntry, StoreEntry, keys},
    health::Probe,
    machine::ports::Ports,
    open_files::GATEWAYS_MAX,
    process::Process as _,
    running::{Running, member::Member},
    services::{PortPlan, Service, ServiceSpecs, hexcab, url},
    stores::{Programs, RunningStores, database::Database, store_processes},
};

/// The number of spans in the trace index of a city that runs in real time, and therefore for months.
/// Most of its traces have one span, and need about 500 bytes. A simulation keeps more, because it
/// checks the traces of all its rides at the end.
const SPANS_IN_REAL_TIME: usize = 50_000;

const GATEWAY_REPLICAS: [&str; GATEWAYS_MAX as usize - 1] = ["gateway-2", "gateway-3", "gateway-4"];

pub(crate) struct CityPorts {
    pub reserved: Ports,
    pub plan: PortPlan,
    /// The gRPC port of each gateway but the first.
    pub gateway_replicas: Vec<u16>,
}

/// Prepares everything except the services' processes. If a step fails, everything that was started
/// is stopped again.
pub(crate) async fn prepare_city(
    options: &Options,
    folder: Folder,
    binaries: &Path,
    ports: CityPorts,
    database: Arc<Database>,
    programs: Option<Programs>,
) -> anyhow::Result<Arc<Running>> {
    let CityPorts {
        reserved,
        plan,
        gateway_replicas,
    } = ports;
    let endpoints = Tasks::new();
    let supervisors = Tasks::new();
    let made = store_processes(
        programs.as_ref(),
        options,
        &folder,
        binaries,
        &plan,
        &database,
    );
    let running_stores = match made {
        Ok(store_processes) => RunningStores::start(database, store_processes, &plan, &supervisors),
        Err(error) => {
            database.stop().await;
            folder.close().await;
            return Err(error);
        }
    };
    match prepare(
        options,
        &folder,
        binaries,
        plan,
        &gateway_replicas,
        &running_stores,
        &endpoints,
    )
    .await
    {
        Err(error) => {
            endpoints.stop(ENDPOINTS_STOP_TIMEOUT).await;
            running_stores.stop().await;
            folder.close().await;
            Err(error)
        }
        Ok(Prepared {
            links,
            receiver,
            members,
            services,
            file,
            access,
        }) => Ok(Arc::new(Running {
            clock: Mutex::new(clock(options, &folder)),
            folder,
            file: Mutex::new(file),
            _ports: reserved,
            options: options.clone(),
            plan,
            access,
            started: Instant::now(),
            links,
            receiver,
            running_stores,
            members,
            services,
            endpoints,
            supervisors,
        })),
    }
}

/// The city's clock, whose speed can change through a file in the city's folder if the options
/// allow it.
fn clock(options: &Options, folder: &Folder) -> ClockConfig {
    if options.keeps_pace {
        options.clock.clone().paced_by(folder.pace())
    } else {
        options.clock.clone()
    }
}

struct Prepared {
    links: Links,
    receiver: Receiver,
    members: Vec<Member>,
    services: Vec<Arc<Child>>,
    file: CityFile,
    access: Access,
}

async fn prepare(
    options: &Options,
    folder: &Folder,
    binaries: &Path,
    ports: PortPlan,
    gateway_replicas: &[u16],
    running_stores: &RunningStores,
    endpoints: &Tasks,
) -> anyhow::Result<Prepared> {
    let index = if options.clock == ClockConfig::default() {
        TraceIndex::with_limit(SPANS_IN_REAL_TIME)
    } else {
        TraceIndex::default()
    };
    let is_trial = options.public_url.is_none();
    // Not the service token, because a service can be told to send its telemetry elsewhere.
    let otlp_token = (!is_trial).then(keys::random);
    let senders = otlp_token.clone().map_or(Access::Open, Access::Token);
    let collector = options.otlp.as_deref();
    let receiver = Receiver::start(ports.otlp, collector, index, &senders, endpoints).await?;
    let keys = folder.keys()?;
    let access = if is_trial {
        Access::Open
    } else {
        Access::Token(
            std::fs::read_to_string(&keys.service_token)?
                .trim()
                .to_owned(),
        )
    };
    let issuer = Issuer::new(&std::fs::read_to_string(&keys.user.private)?)?;
    let drivers = TestDrivers {
        program: hexcab(binaries)?,
        gateway: url(ports.http),
        sign_in: url(ports.sign_in),
        city: options.city.clone(),
        clock: clock(options, folder),
        data: options.data.clone(),
        log: folder.log("drivers"),
    };
    let city = LocalCity {
        gateway: url(ports.http),
        drivers: (is_trial && is_test_city(&options.settings)).then_some(drivers),
        access: access.clone(),
    };
    sign_in::serve(loopback(ports.sign_in), issuer, Some(city), endpoints).await?;
    let links = if options.faults {
        Links::start(options.stores, &ports).await?
    } else {
        Links::default()
    };
    let rules = crate::rules::load(&options.city, Some(folder.path()))?.city;
    let specs = ServiceSpecs {
        binaries,
        folder,
        ports,
        links: &links,
        postgres: running_stores.database.url().to_owned(),
        brokers: running_stores.kafka.bootstrap().to_owned(),
        kafka_password: running_stores.kafka.password().map(str::to_owned),
        stores: options.stores,
        otlp: url(links.collector_port(ports.otlp)),
        otlp_token,
        lines: options.otlp.is_some(),
        clock: clock(options, folder).to_string(),
        faults: options.faults,
        city: options.city.clone(),
        city_id: rules.id.to_string(),
        language: rules.language(),
        public_url: options.public_url.clone(),
        access: access.clone(),
        data: options.data.clone(),
        forecast: options.forecast.clone(),
        policy: options.policy.clone(),
        settings: options.settings.clone(),
        keys,
    };
    let mut members = running_stores.members();
    let stores = members
        .iter()
        .map(|store| (store.name.to_owned(), StoreEntry { pid: None }));
    let mut file = city_file(&specs, stores.collect());
    file.options = flags::arguments(options);
    file.data_dir = options.data.clone();
    file.program = hexcab(binaries)?;
    let mut services = Vec::new();
    for service in specs.services() {
        let child = Arc::new(Child::new(specs.spec(service)?));
        services.push(child.clone());
        members.push(Member::supervised(
            service.name(),
            child,
            specs.probe(service),
        ));
    }
    for (name, &port) in GATEWAY_REPLICAS.into_iter().zip(gateway_replicas) {
        let child = Arc::new(Child::new(specs.gateway_replica(name, port)?));
        services.push(child.clone());
        members.push(Member::supervised(name, child, Probe::Grpc(url(port))));
        file.services.insert(
            name.to_owned(),
            ServiceEntry {
                grpc: url(port),
                pid: None,
            },
        );
    }
    Ok(Prepared {
        file,
        access,
        links,
        receiver,
        members,
        services,
    })
}

fn city_file(specs: &ServiceSpecs<'_>, stores: BTreeMap<String, StoreEntry>) -> CityFile {
    let ports = &specs.ports;
    let entry = |service| ServiceEntry {
        grpc: ports.url(service),
        pid: None,
    };
    CityFile {
        gateway: url(specs
            .links
            .port(Node::Clients, Node::Service(Service::Gateway), ports.http)),
        gateway_grpc: ports.url(Service::Gateway),
        sign_in: specs.access.url(ports.sign_in),
        control: specs.access.url(ports.control),
        postgres: specs.postgres.clone(),
        brokers: specs.brokers.clone(),
        kafka_password: specs.kafka_password.clone(),
        otlp: url(ports.otlp),
        clock: specs.clock.clone(),
        city: specs.city.clone(),
        pid: std::process::id(),
        stack: specs.stores.name().to_owned(),
        stores,
        services: specs
            .services()
            .map(|service| (service.name().to_owned(), entry(service)))
            .collect(),
        service_token_file: specs.keys.service_token.clone(),
        public_url: specs.public_url.as_ref().map(ToString::to_string),
        version: env!("CARGO_PKG_VERSION").to_owned(),
        ..CityFile::default()
    }
}

fn loopback(port: u16) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, port).into()
}
