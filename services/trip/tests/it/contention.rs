//! 32 concurrent clients change 60 trips with 30 drivers through two replicas. The answers about
//! each trip must be possible if its commands ran one after the other.

use std::{
    collections::{BTreeMap, HashMap},
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use futures::future::join_all;
use hexcab_chassis::{client::Channel, deadline, status};
use hexcab_pg::Pg;
use hexcab_proto::{
    convert,
    trip::v1::{
        self as proto, State, TripEvent, trip_event::Event, trip_service_client::TripServiceClient,
    },
};
use hexcab_testkit::{ChaCha8Rng, eventually, seeded};
use hexcab_trip::{
    city_rules::CityRules,
    domain::{Command, Refusal, Rules, Trip},
    store::{TripFilter, TripStore},
};
use hexcab_types::{DriverId, Page, Timestamp};
use prost::Message as _;
use rand::{RngExt as _, SeedableRng as _};
use tonic::Code;

use crate::{
    api::id,
    fixture::*,
    linearize::{self, Observation, Operation},
    replicas::{CityClock, Replicas, send},
};

const CLIENTS: u64 = 32;
const TRIPS: u128 = 60;
const DRIVERS: u128 = 30;
const OPS_EACH: usize = 40;
/// The deadline of a client that waits for the answer.
const DEADLINE: Duration = Duration::from_secs(90);

struct SharedState {
    clients: Vec<TripServiceClient<Channel>>,
    clock: CityClock,
    /// A counter that orders the starts and answers of all operations.
    instant: AtomicU64,
    /// The last version of each trip that a client has seen. It may be outdated.
    last_seen: Mutex<Vec<proto::Trip>>,
    histories: Mutex<Vec<Vec<Operation>>>,
    given_up: AtomicU64,
}

impl SharedState {
    fn now(&self) -> u64 {
        self.instant.fetch_add(1, Ordering::SeqCst)
    }

    fn update_last_seen(&self, n: usize, trip: &proto::Trip) {
        let mut seen = self.last_seen.lock().unwrap();
        if seen[n].version < trip.version {
            seen[n] = trip.clone();
        }
    }

    /// Advances the clock past every offer, and waits until the sweepers have ended them.
    async fn wait_until_no_offer_is_open(&self, trips: &TripStore) {
        self.clock.advance(Duration::from_secs(20));
        let open = TripFilter {
            states: vec!["OFFERED"],
            page: Page::first(1),
            ..TripFilter::default()
        };
        eventually(|| async {
            let (left, _) = trips.list(&open).await.unwrap();
            left.is_empty().then_some(())
        })
        .await;
    }

    fn record(&self, n: usize, op: Operation) {
        if let Observation::Executed(_, trip) | Observation::Read(trip) = &op.what {
            self.update_last_seen(n, trip);
        }
        self.histories.lock().unwrap()[n].push(op);
    }
}

/// A client that sends one request after another.
struct Client {
    shared: Arc<SharedState>,
    rng: ChaCha8Rng,
}

impl Client {
    async fn run(mut self) {
        for _ in 0..OPS_EACH {
            // Half of the operations go to a few trips, to cause conflicts.
            let n = if self.rng.random_bool(0.5) {
                self.rng.random_range(0..TRIPS as usize / 8)
            } else {
                self.rng.random_range(0..TRIPS as usize)
            };
            if self.rng.random_bool(0.1) {
                self.read(n).await;
            } else {
                self.send_command(n).await;
            }
            // The clock advances with the operations, so that an offer stays open for some hundred
            // of them.
            if self.rng.random_bool(0.04) {
                self.shared.clock.advance(Duration::from_millis(700));
            }
        }
    }

    fn replica(&mut self) -> TripServiceClient<Channel> {
        let which = self.rng.random_range(0..self.shared.clients.len());
        self.shared.clients[which].clone()
    }

    async fn read(&mut self, n: usize) {
        let name = self.shared.last_seen.lock().unwrap()[n].name.clone();
        let mut client = self.replica();
        let started = self.shared.now();
        let got = client.get_trip(proto::GetTripRequest { name }).await;
        let trip = got.unwrap().into_inner().trip.unwrap();
        self.shared.record(
            n,
            Operation {
                started,
                finished: Some(self.shared.now()),
                possible_times: Vec::new(),
                what: Observation::Read(Box::new(trip)),
            },
        );
    }

    async fn send_command(&mut self, n: usize) {
        let seen = self.shared.last_seen.lock().unwrap()[n].clone();
        let command = self.command(n, &seen);
        let request = id();
        let started = self.shared.now();
        let tick = self.shared.clock.ticks();
        // Some calls have a very short deadline, so that their outcome is not known.
        let gives_up_early = self.rng.random_bool(0.05);
        let timeout = if gives_up_early {
            Duration::from_millis(self.rng.random_range(1..6))
        } else {
            DEADLINE
        };
        let mut client = self.replica();
        let sent = send(&mut client, &seen.name, &request, &command);
        let mut answer = deadline::scope(timeout, sent).await;
        let first_attempt_may_succeed = is_outcome_unknown(&answer);
        // Most of these clients repeat the request, perhaps on the other replica.
        while is_outcome_unknown(&answer) && self.rng.random_bool(0.7) {
            let mut client = self.replica();
            let again = send(&mut client, &seen.name, &request, &command);
            answer = deadline::scope(DEADLINE, again).await;
        }
        let finished = self.shared.now();
        let possible_times = self.shared.clock.since(tick);
        let (finished, what) = match answer {
            Ok(trip) => (
                Some(finished),
                Observation::Executed(command, Box::new(trip)),
            ),
            Err(_) if is_outcome_unknown(&answer) => (None, Observation::Unknown(command)),
            Err(error) => match refusal(&error) {
                Some(refusal) => (Some(finished), Observation::Refused(command, refusal)),
                // Only the repeated request is known to have had no effect.
                None if first_attempt_may_succeed => (None, Observation::Unknown(command)),
                // The command lost against others several times and had no effect.
                None => {
                    self.shared.given_up.fetch_add(1, Ordering::Relaxed);
                    return;
                }
            },
        };
        self.shared.record(
            n,
            Operation {
                started,
                finished,
                possible_times,
                what,
            },
        );
    }

    /// Chooses a command for a trip that had this state recently. Some commands are invalid or too
    /// late.
    fn command(&mut self, n: usize, seen: &proto::Trip) -> Command {
        let any_driver = driver(self.rng.random_range(0..DRIVERS));
        let trip_driver: DriverId = convert::name(&seen.driver, "driver").unwrap_or(any_driver);
        let offered_driver: DriverId = seen
            .offer
            .as_ref()
            .and_then(|offer| convert::name(&offer.driver, "driver").ok())
            .unwrap_or(any_driver);
        let offer_number = (seen.epoch - self.rng.random_range(0..2)).max(1);
        let percent = self.rng.random_range(0..100);
        match (seen.state(), percent) {
            (_, 0..3) => cancel(rider(n as u128 + 1)),
            (_, 3..5) => cancel(rider(n as u128 + 2)),
            (_, 5) => force_end(),
            (_, 6..12) => accept(any_driver, offer_number),
            (State::Requested, _) => offer_to(any_driver),
            (State::Offered, ..50) => accept(offered_driver, seen.epoch),
            (State::Offered, ..75) => decline(offered_driver, seen.epoch),
            (State::Offered, _) => offer_to(any_driver),
            (State::EnRoute, ..40) => Command::Release {
                driver: trip_driver,
            },
            (State::EnRoute, ..60) => reassign(),
            (State::EnRoute, ..75) => arrive(trip_driver),
            (State::EnRoute, ..90) => accept(trip_driver, seen.epoch),
            (State::EnRoute, _) => decline(trip_driver, seen.epoch),
            (State::Arrived, ..60) => Command::Release {
                driver: trip_driver,
            },
            (State::Arrived, _) => reassign(),
            (_, ..50) => offer_to(any_driver),
            (_, _) => complete_ride(trip_driver),
        }
    }
}

/// Whether the command may have been executed.
fn is_outcome_unknown(answer: &Result<proto::Trip, tonic::Status>) -> bool {
    let Err(error) = answer else { return false };
    // ABORTED with this reason means that the first attempt is still running.
    let in_flight = status::reason(error).as_deref() == Some("REQUEST_IN_FLIGHT");
    matches!(
        error.code(),
        Code::DeadlineExceeded | Code::Unavailable | Code::Cancelled
    ) || (error.code() == Code::Aborted && in_flight)
}

/// The refusal, or `None` if the service gave up because of contention. Any other error fails the
/// test.
fn refusal(error: &tonic::Status) -> Option<Refusal> {
    let reason = status::reason(error).unwrap_or_else(|| panic!("no reason: {error:?}"));
    match (error.code(), reason.as_str()) {
        (Code::Aborted, "CONTENDED" | "TRIP_CHANGED") => None,
        (Code::FailedPrecondition | Code::PermissionDenied, reason) => Some(
            Refusal::from_reason(reason)
                .unwrap_or_else(|| panic!("{reason} is not a known refusal")),
        ),
        _ => panic!("{error:?}"),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn concurrent_commands_are_linearizable() {
    let (seed, _) = seeded("contention");
    let replicas = Replicas::start(2).await;
    let initial = join_all((1..=TRIPS).map(|n| replicas.create(n))).await;
    let shared = Arc::new(SharedState {
        clients: replicas.clients.clone(),
        clock: replicas.clock.clone(),
        instant: AtomicU64::new(1),
        histories: Mutex::new(vec![Vec::new(); initial.len()]),
        last_seen: Mutex::new(initial.clone()),
        given_up: AtomicU64::new(0),
    });
    let pg = replicas.pg.clone();
    let trips = Store::client(&pg, hexcab_chassis::Clock::manual(start()).0).0;
    let starts = join_all(initial.iter().map(|trip| load(&trips, trip))).await;

    join_all((0..CLIENTS).map(|n| {
        let client = Client {
            shared: shared.clone(),
            rng: ChaCha8Rng::seed_from_u64(seed ^ (n << 32)),
        };
        client.run()
    }))
    .await;
    shared.wait_until_no_offer_is_open(&trips).await;
    replicas.stop().await;
    end_sessions_of_replicas(&pg).await;

    let mut histories = shared.histories.lock().unwrap().clone();
    let mut events = Vec::new();
    for (n, trip) in initial.iter().enumerate() {
        let all = events_of(&trips, &starts[n]).await;
        add_times_of_unknown_operations(&mut histories[n], &all);
        histories[n].extend(operations_of_the_sweeper(&all));
        let started = shared.now();
        let last = load(&trips, trip).await;
        histories[n].push(Operation {
            started,
            finished: Some(shared.now()),
            possible_times: Vec::new(),
            what: Observation::Read(Box::new((&last).into())),
        });
        events.push(all);
    }

    let rules_by_product = CityRules::load(&["sf".to_owned()]).unwrap();
    let order = &starts[0].order;
    let rules = rules_by_product
        .get(&order.city, &order.product, starts[0].created_at)
        .unwrap();
    for (n, history) in histories.iter().enumerate() {
        check(&starts[n], &rules, history, &events[n]);
    }
    check_busy_drivers(&histories, &events);
    report(&histories, &shared);
    println!(
        "commands that failed because of contention: {}",
        shared.given_up.load(Ordering::Relaxed)
    );
}

/// Ends the last commands whose clients gave up. Postgres executes a statement although its client
/// has disconnected, and a session that has not read its statement yet looks idle.
async fn end_sessions_of_replicas(pg: &Pg) {
    let others = "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity
        WHERE datname = current_database() AND application_name = 'trip'";
    eventually(|| async {
        let running: i64 = sqlx::query_scalar(others)
            .fetch_one(pg.pool())
            .await
            .unwrap();
        (running == 0).then_some(())
    })
    .await;
}

async fn load(trips: &TripStore, created: &proto::Trip) -> Trip {
    let id = convert::name(&created.name, "name").unwrap();
    trips.get(id).await.unwrap()
}

async fn events_of(trips: &TripStore, trip: &Trip) -> Vec<TripEvent> {
    let payloads = trips.events(trip.id).await.unwrap();
    payloads
        .iter()
        .map(|payload| TripEvent::decode(payload.as_slice()).unwrap())
        .collect()
}

/// A command with an unknown outcome may have been executed long after its client gave up. This
/// adds the times of all later events.
fn add_times_of_unknown_operations(history: &mut [Operation], events: &[TripEvent]) {
    let instants: Vec<Timestamp> = events.iter().map(instant).collect();
    for op in history {
        if let Observation::Unknown(_) = op.what {
            let started = op.possible_times[0];
            op.possible_times = instants
                .iter()
                .copied()
                .filter(|at| *at >= started)
                .collect();
        }
    }
}

fn instant(event: &TripEvent) -> Timestamp {
    let at = event.after.as_ref().unwrap().update_time.unwrap();
    Timestamp::from_timestamp(at.seconds, at.nanos.unsigned_abs()).unwrap()
}

/// The commands that the sweeper executed. Their start is not known, but the event has the time of
/// the city's clock.
fn operations_of_the_sweeper(events: &[TripEvent]) -> Vec<Operation> {
    let by_the_clock = |event: &TripEvent| {
        let command = match event.event.as_ref().unwrap() {
            Event::OfferExpired(expired) => Command::ExpireOffer {
                offer_number: expired.epoch,
            },
            Event::Expired(_) => Command::ExpireRequest,
            Event::Requested(_)
            | Event::OfferMade(_)
            | Event::OfferAccepted(_)
            | Event::OfferDeclined(_)
            | Event::DriverArrived(_)
            | Event::Started(_)
            | Event::Completed(_)
            | Event::Cancelled(_)
            | Event::Released(_)
            | Event::Exchanged(_)
            | Event::Scheduled(_)
            | Event::Promised(_)
            | Event::PromiseConfirmed(_)
            | Event::PromiseEnded(_)
            | Event::PickupReminded(_)
            | Event::HandedOver(_)
            | Event::Moved(_)
            | Event::Edited(_)
            | Event::Overdue(_)
            | Event::DestinationChanged(_)
            | Event::DriverKept(_)
            | Event::StopReached(_)
            | Event::StopLeft(_)
            | Event::Doubted(_)
            | Event::PaymentUnconfirmed(_)
            | Event::PaymentMethodChanged(_)
            | Event::Activated(_) => return None,
        };
        Some(Operation {
            started: 0,
            finished: None,
            possible_times: vec![instant(event)],
            what: Observation::Executed(command, Box::new(event.after.clone().unwrap())),
        })
    };
    events.iter().filter_map(by_the_clock).collect()
}

/// Checks the history of one trip: it is linearizable, its events are numbered 1..n, and each
/// answer is one of them.
fn check(initial: &Trip, rules: &Rules, history: &[Operation], events: &[TripEvent]) {
    let versions: Vec<i64> = events.iter().map(|event| event.version).collect();
    assert_eq!(versions, (1..=events.len() as i64).collect::<Vec<_>>());
    let mut winners = BTreeMap::<i64, u32>::new();
    for op in history {
        if let Observation::Executed(_, trip) = &op.what {
            *winners.entry(trip.version).or_default() += 1;
            let event = &events[usize::try_from(trip.version).unwrap() - 1];
            assert_eq!(event.after.as_ref(), Some(trip.as_ref()));
        }
    }
    assert!(
        winners.values().all(|winners| *winners == 1),
        "each version must be the result of one command: {winners:?}"
    );
    if linearize::find_order(initial, rules, history).is_none() {
        let mut history = history.to_vec();
        history.sort_by_key(|op| op.started);
        for op in &history {
            println!("{op:?}");
        }
        panic!("the answers of {} are not linearizable", initial.id);
    }
}

/// Checks each refusal with DRIVER_BUSY: another trip had or may have had this driver at that time.
fn check_busy_drivers(histories: &[Vec<Operation>], events: &[Vec<TripEvent>]) {
    // The trip, and the earliest start and latest end of its time with the driver.
    let mut engagements: HashMap<String, Vec<(usize, u64, u64)>> = HashMap::new();
    for (n, events) in events.iter().enumerate() {
        let told_of = |version: i64| {
            histories[n].iter().find(
                |op| matches!(&op.what, Observation::Executed(_, trip) if trip.version == version),
            )
        };
        let mut engaged: Option<(String, u64)> = None;
        for event in events {
            let after = event.after.as_ref().unwrap();
            let op = told_of(event.version);
            let now = match after.offer.as_ref() {
                Some(offer) => Some(offer.driver.clone()),
                None if after.end_time.is_none() && !after.driver.is_empty() => {
                    Some(after.driver.clone())
                }
                None => None,
            };
            if let Some((who, from)) = engaged.take() {
                if now.as_ref() == Some(&who) {
                    engaged = Some((who, from));
                    continue;
                }
                let to = op.and_then(|op| op.finished).unwrap_or(u64::MAX);
                engagements.entry(who).or_default().push((n, from, to));
            }
            engaged = now.map(|who| (who, op.map_or(0, |op| op.started)));
        }
        if let Some((who, from)) = engaged {
            engagements
                .entry(who)
                .or_default()
                .push((n, from, u64::MAX));
        }
    }
    for (n, history) in histories.iter().enumerate() {
        for op in history {
            let Observation::Refused(Command::Offer(to), Refusal::DriverBusy) = &op.what else {
                continue;
            };
            let had = engagements
                .get(&to.driver.name())
                .is_some_and(|engagements| {
                    engagements.iter().any(|(other, from, to)| {
                        *other != n && *from < op.finished.unwrap_or(u64::MAX) && *to > op.started
                    })
                });
            assert!(had, "no other trip had the driver {}: {op:?}", to.driver);
        }
    }
}

/// Prints the number of operations by result, and checks that the important ones occurred.
fn report(histories: &[Vec<Operation>], shared: &SharedState) {
    let mut counts = BTreeMap::<String, u32>::new();
    for op in histories.iter().flatten() {
        let what = match &op.what {
            Observation::Executed(command, _) => format!("{} ok", command.name()),
            Observation::Refused(_, refusal) => format!("refused {}", refusal.reason()),
            Observation::Unknown(_) => "unknown".to_owned(),
            Observation::Read(_) => "read".to_owned(),
        };
        *counts.entry(what).or_default() += 1;
    }
    println!(
        "clock ticks: {}, operations: {counts:#?}",
        shared.clock.ticks()
    );
    for needed in [
        "accept ok",
        "decline ok",
        "cancel ok",
        "release ok",
        "expire offer ok",
        "reassign ok",
        "refused DRIVER_BUSY",
        "refused TRIP_CANCELLED",
    ] {
        assert!(
            counts.contains_key(needed),
            "no operation was {needed}: {counts:#?}"
        );
    }
}
