//! The people of a story. Drivers are the simulator's, and act by themselves. Riders and the office
//! act only in a step.

use std::{
    cell::Cell,
    collections::HashMap,
    f64::consts::{GOLDEN_RATIO, TAU},
    rc::Rc,
    sync::Arc,
    time::Duration,
};

use anyhow::{Context as _, ensure};
use hexcab_client::{Login, Role};
use hexcab_proto::gateway::v1::{
    CreateTripRequest, ListTripsRequest, Trip, WatchTripRequest,
    rider_app_service_client::RiderAppServiceClient,
};
use hexcab_simulator::{Controls, DriverPlan, OnlinePeriod, Simulation, User, run_controlled};
use hexcab_types::{DriverId, Money, Point, Timestamp};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::{
    app::{App, rpc},
    check::Place,
    step::DriverName,
};

/// A crowd stands within this distance of its place, in degrees of latitude: about 150 m.
const CROWD_RADIUS: f64 = 0.001_35;
const REPLAY_TIMEOUT: Duration = Duration::from_secs(10);

pub struct Cast {
    pub riders: Vec<Rider>,
    pub stage: Stage,
    tasks: JoinSet<()>,
    shutdown: CancellationToken,
}

/// Everything but the riders, so that all of a crowd can use it at once.
pub struct Stage {
    pub simulation: Arc<Simulation>,
    pub office: App,
    pub drivers: Vec<Driver>,
    pub places: HashMap<String, Place>,
    pub patience: Rc<Cell<Duration>>,
}

pub struct Driver {
    /// As the story introduces them. `name` is in lower case.
    pub label: String,
    pub name: String,
    pub id: DriverId,
    pub app: App,
    pub controls: Controls,
}

pub struct Rider {
    pub label: String,
    pub name: String,
    pub id: Uuid,
    pub app: App,
    pub place: Point,
    pub pays_cash: bool,
    pub comes_to_car: bool,
    pub phone: Option<String>,
    pub last_order: Option<CreateTripRequest>,
    /// The known versions of the latest trip.
    pub history: Vec<Trip>,
    /// The names of all trips.
    pub trips: Vec<String>,
}

impl Cast {
    pub fn new(simulation: Arc<Simulation>, patience: Duration) -> Self {
        let patience = Rc::new(Cell::new(patience));
        let office = App::new(simulation.user(Role::Operator, 0), Rc::clone(&patience));
        Self {
            riders: Vec::new(),
            stage: Stage {
                simulation,
                office,
                drivers: Vec::new(),
                places: HashMap::new(),
                patience,
            },
            tasks: JoinSet::new(),
            shutdown: CancellationToken::new(),
        }
    }

    pub fn enter(&mut self, role: Role, name: &str, count: usize, place: &str) {
        for nth in 0..count {
            let place = scatter(self.stage.point(place), nth, count);
            let label = name.to_owned();
            let name = name.to_lowercase();
            let id = Uuid::now_v7();
            let app = self.stage.sign_in(role, id);
            if role == Role::Driver {
                let controls = self.start_driver(id, place);
                self.stage.drivers.push(Driver {
                    label,
                    name,
                    id: id.into(),
                    app,
                    controls,
                });
            } else {
                self.riders.push(Rider {
                    label,
                    name,
                    id,
                    app,
                    place,
                    pays_cash: false,
                    comes_to_car: true,
                    phone: None,
                    last_order: None,
                    history: Vec::new(),
                    trips: Vec::new(),
                });
            }
        }
    }

    fn start_driver(&mut self, id: Uuid, start: Point) -> Controls {
        let simulation = Arc::clone(&self.stage.simulation);
        let number = self.stage.drivers.len() as u64;
        simulation.driver_ids.lock().insert(number, id);
        let periods = vec![OnlinePeriod {
            from: self.stage.now(),
            until: None,
            start,
        }];
        let controls = Controls::default();
        self.tasks.spawn(run_controlled(
            simulation,
            controls.clone(),
            DriverPlan { number, periods },
            self.shutdown.child_token(),
        ));
        controls
    }

    /// Returns indices of [`Stage::drivers`].
    pub async fn find_drivers(&mut self, who: &DriverName) -> anyhow::Result<Vec<usize>> {
        let drivers = &self.stage.drivers;
        let name = match who {
            DriverName::Own(name) => {
                return Ok((0..drivers.len())
                    .filter(|at| drivers[*at].name == *name)
                    .collect());
            }
            DriverName::OfRider(name) => name,
        };
        let mut found = Vec::new();
        for rider in named(&mut self.riders, name) {
            // During an outage, the last known driver counts.
            let _ = rider.refresh().await;
            let accepted = rider.history.iter().rfind(|trip| !trip.driver.is_empty());
            found.extend(accepted.and_then(|trip| {
                drivers
                    .iter()
                    .position(|driver| driver.id.name() == trip.driver)
            }));
        }
        ensure!(
            !found.is_empty(),
            "no driver of this story has accepted {name}'s trip; wait until it is en route"
        );
        Ok(found)
    }

    pub async fn send_drivers_home(&mut self) {
        self.shutdown.cancel();
        while self.tasks.join_next().await.is_some() {}
    }
}

pub fn named<'a>(riders: &'a mut [Rider], name: &'a str) -> impl Iterator<Item = &'a mut Rider> {
    riders.iter_mut().filter(move |rider| rider.name == name)
}

/// Spreads a crowd evenly over a disc, along a spiral that begins at its centre.
fn scatter(centre: Point, nth: usize, count: usize) -> Point {
    let radius = CROWD_RADIUS * (nth as f64 / count as f64).sqrt();
    let (north, east) = (nth as f64 * GOLDEN_RATIO * TAU).sin_cos();
    Point::from_degrees(
        centre.lat() + radius * north,
        centre.lon() + radius * east / centre.lat().to_radians().cos(),
    )
    .unwrap_or(centre)
}

impl Stage {
    pub fn sign_in(&self, role: Role, id: Uuid) -> App {
        App::new(
            User::new(&self.simulation, role, Login::Id(id), id.as_u64_pair().1),
            Rc::clone(&self.patience),
        )
    }

    pub fn city(&self) -> String {
        self.simulation.city.id.to_string()
    }

    pub fn point(&self, place: &str) -> Point {
        self.places[place].point
    }

    pub fn now(&self) -> Timestamp {
        self.simulation.clock.now()
    }

    pub fn local_time(&self, at: Timestamp) -> String {
        at.with_timezone(&self.simulation.city.time_zone)
            .time()
            .format("%T")
            .to_string()
    }

    pub fn money(&self, minor: i64) -> Money {
        Money::new(minor, self.simulation.city.currency)
    }

    pub fn minor_per_unit(&self) -> f64 {
        10_f64.powf(self.simulation.city.currency.minor_digits().into())
    }

    /// The name in the story, for an id or a resource name.
    pub fn driver_name(&self, id: &str) -> &str {
        self.drivers
            .iter()
            .find(|driver| id.ends_with(&driver.id.to_string()))
            .map_or("a driver from outside the story", |driver| &driver.label)
    }
}

impl Rider {
    pub fn trip(&self) -> anyhow::Result<&Trip> {
        self.history
            .last()
            .with_context(|| format!("there is no order of {}", self.label))
    }

    pub fn is_waiting_or_riding(&self) -> bool {
        self.history
            .last()
            .is_some_and(|trip| trip.end_time.is_none())
    }

    /// Unlike `GetTrip`, this adds no spans to a ride's trace.
    pub async fn list_trips(&self) -> anyhow::Result<Vec<Trip>> {
        let request = ListTripsRequest::default();
        Ok(rpc!(self.app, RiderAppServiceClient::list_trips(request))?.trips)
    }

    /// Reads the new versions of the trip, also those that lasted only a moment. An open stream would
    /// miss them while Kafka is down.
    pub async fn refresh(&mut self) -> anyhow::Result<()> {
        let known = self.trip()?;
        if known.end_time.is_some() {
            return Ok(());
        }
        let request = WatchTripRequest {
            name: known.name.clone(),
            after_version: known.version,
        };
        let newest = self
            .list_trips()
            .await?
            .into_iter()
            .find(|trip| trip.name == request.name)
            .context("the trip is not in the rider's list")?;
        if newest.version > request.after_version + 1 {
            let mut versions = rpc!(self.app, RiderAppServiceClient::watch_trip(request))?;
            while self.trip()?.version < newest.version - 1
                && let Ok(Ok(Some(next))) =
                    tokio::time::timeout(REPLAY_TIMEOUT, versions.message()).await
            {
                self.history.extend(next.trip);
            }
        }
        if newest.version > self.trip()?.version {
            self.history.push(newest);
        }
        Ok(())
    }
}

/// The id in `trips/{id}`.
pub fn trip_id(name: &str) -> &str {
    name.trim_start_matches("trips/")
}
