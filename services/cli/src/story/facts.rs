//! Looks once whether a fact holds.

use std::ops::RangeInclusive;

use futures::future::try_join_all;
use hexcab_proto::{
    common::v1::Money,
    convert::{EnumText, timestamp},
    gateway::v1::{GetSurgeRequest, Payment, Trip, city_service_client::CityServiceClient},
    payment::v1::{AnswerState, IntentState},
};
use hexcab_types::{Point, Timestamp};

use super::{
    app::{items, rpc, text},
    cast::{Cast, Driver, Rider, Stage, named, trip_id},
    faults::Faults,
    sentence::in_words,
    step::{Bound, Fact, RiderFact},
};

const SURGE_RESOLUTION: u8 = 8;

/// The worst comes first, and decides for a crowd.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    /// Waiting cannot make it true.
    Never,
    NotYet,
    /// Nobody waits or rides, but the services may still have work.
    Settling,
    Holds,
}

pub struct Observation {
    pub verdict: Verdict,
    pub seen: String,
    /// Since when it holds, if that is known.
    pub since: Option<Timestamp>,
    /// The trip that shows it.
    pub trip: Option<String>,
}

impl Observation {
    pub fn new(holds: bool, otherwise: Verdict, seen: impl ToString) -> Self {
        Self {
            verdict: if holds { Verdict::Holds } else { otherwise },
            seen: seen.to_string(),
            since: None,
            trip: None,
        }
    }
}

/// The time in which the versions of a trip count.
pub struct Window {
    pub time: RangeInclusive<Timestamp>,
    /// Whether all of them must fit, or one.
    pub is_throughout: bool,
}

pub async fn observe(
    fact: &Fact,
    window: &Window,
    cast: &mut Cast,
    faults: &Faults,
) -> anyhow::Result<Observation> {
    match fact {
        Fact::Rider(name, fact) => {
            let riders = named(&mut cast.riders, name)
                .map(|rider| rider.observe(fact, window, &cast.stage, faults));
            Ok(combine(try_join_all(riders).await?))
        }
        Fact::Served {
            riders,
            bound,
            is_percent,
        } => {
            try_join_all(named(&mut cast.riders, riders).map(Rider::refresh)).await?;
            let trips: Vec<&Trip> = named(&mut cast.riders, riders)
                .filter_map(|rider| rider.history.last())
                .collect();
            Ok(observe_served(
                &trips,
                *bound,
                *is_percent,
                *window.time.end(),
            ))
        }
        Fact::Earned(who, bound) => {
            let found = cast.find_drivers(who).await?;
            try_join_all(
                cast.riders
                    .iter_mut()
                    .filter(|it| it.is_waiting_or_riding())
                    .map(Rider::refresh),
            )
            .await?;
            let otherwise = if cast.riders.iter().any(Rider::is_waiting_or_riding) {
                Verdict::NotYet
            } else {
                Verdict::Settling
            };
            let earned = try_join_all(
                found
                    .iter()
                    .map(|at| earned_minor(&cast.stage.drivers[*at])),
            )
            .await?;
            Ok(combine(
                earned
                    .into_iter()
                    .map(|minor| cast.stage.compare(minor, *bound, otherwise))
                    .collect(),
            ))
        }
        Fact::Surge(place, bound) => {
            let surge = cast.stage.surge(cast.stage.point(place)).await?;
            Ok(Observation::new(
                bound.allows(surge),
                Verdict::NotYet,
                format!("{surge:.2}"),
            ))
        }
    }
}

fn combine(all: Vec<Observation>) -> Observation {
    let count = all.len();
    let holding = all.iter().filter(|it| it.verdict == Verdict::Holds).count();
    let since = all.iter().filter_map(|it| it.since).max();
    let worst = all
        .into_iter()
        .min_by_key(|it| it.verdict)
        .expect("a name stands for somebody");
    let seen = match count {
        1 => worst.seen,
        _ if holding == count => String::new(),
        _ => format!(
            "true for {holding} of {count}; for one of the others: {}",
            worst.seen
        ),
    };
    Observation {
        seen,
        since,
        ..worst
    }
}

/// It holds once the riders who still wait cannot change that.
fn observe_served(
    trips: &[&Trip],
    bound: Bound,
    is_percent: bool,
    until: Timestamp,
) -> Observation {
    let served = trips
        .iter()
        .filter(|trip| timestamp(trip.start_time, "").is_ok_and(|at| at <= until))
        .count();
    let unserved = trips
        .iter()
        .filter(|trip| trip.start_time.is_none() && trip.end_time.is_some())
        .count();
    let scale = if is_percent {
        100.0 / trips.len() as f64
    } else {
        1.0
    };
    let possible: Vec<bool> = (served..=trips.len() - unserved)
        .map(|count| bound.allows(count as f64 * scale))
        .collect();
    let otherwise = if possible.contains(&true) {
        Verdict::NotYet
    } else {
        Verdict::Never
    };
    let seen = format!(
        "{served} served, {unserved} not served, {} waiting",
        possible.len() - 1
    );
    Observation {
        trip: trips
            .iter()
            .find(|trip| trip.start_time.is_none())
            .map(|trip| trip.name.clone()),
        ..Observation::new(!possible.contains(&false), otherwise, seen)
    }
}

async fn earned_minor(driver: &Driver) -> anyhow::Result<i64> {
    let response = driver.app.get("driver/statement").await?;
    Ok(items(&response["statements"])
        .flat_map(|statement| items(&statement["lines"]))
        .filter(|line| {
            ["EARNING", "TIP", "COMPENSATION", "CLAWBACK"].contains(&text(&line["kind"]))
        })
        .filter_map(|line| line["amount"]["amount_minor"].as_i64())
        .sum())
}

impl Rider {
    async fn observe(
        &mut self,
        fact: &RiderFact,
        window: &Window,
        stage: &Stage,
        faults: &Faults,
    ) -> anyhow::Result<Observation> {
        if self.history.is_empty() && !matches!(fact, RiderFact::Trips(_)) {
            return Ok(Observation::new(false, Verdict::Never, "no order"));
        }
        if self.is_waiting_or_riding() {
            self.refresh().await?;
        }
        let otherwise = if self.is_waiting_or_riding() {
            Verdict::NotYet
        } else {
            Verdict::Settling
        };
        let versions = |fits: &dyn Fn(&Trip) -> bool| {
            let (verdict, shown) = judge(&self.history, window, fits);
            let seen = if verdict == Verdict::Holds {
                String::new()
            } else {
                stage.describe(shown)
            };
            Observation {
                verdict,
                seen,
                since: Some(changed_at(shown)),
                trip: None,
            }
        };
        let observed = match fact {
            RiderFact::State(state) => versions(&|trip| trip.state() == *state),
            RiderFact::CancelledWith(reason) => versions(&|trip| {
                trip.cancellation
                    .as_ref()
                    .is_some_and(|it| it.reason() == *reason)
            }),
            RiderFact::Driver(name) => {
                versions(&|trip| stage.driver_name(&trip.driver).to_lowercase() == *name)
            }
            RiderFact::Trips(count) => {
                let listed = self.list_trips().await?.len();
                Observation::new(listed == *count, Verdict::Never, listed)
            }
            RiderFact::Price(bound) => {
                stage.compare(minor(&self.trip()?.fare), *bound, Verdict::Never)
            }
            RiderFact::Paid(bound) => self.observe_paid(*bound, stage).await?,
            RiderFact::Payment(state) => {
                let seen = self.payment().await?.state();
                Observation::new(seen == *state, otherwise, in_words(seen.text()))
            }
            RiderFact::CaptureReceived => {
                let has_arrived = faults.has_received_capture(self.id).await?;
                Observation::new(
                    has_arrived,
                    otherwise,
                    if has_arrived { "" } else { "no capture" },
                )
            }
            RiderFact::Alert(kind) => {
                observe_kind(*kind, &stage.alerts(self.trip()?).await?, otherwise)
            }
            RiderFact::BrokenPromise(kind) => observe_kind(
                *kind,
                &stage.broken_promises(self.trip()?).await?,
                otherwise,
            ),
        };
        Ok(Observation {
            trip: self.trips.last().cloned(),
            ..observed
        })
    }

    async fn observe_paid(
        &self,
        bound: Option<Bound>,
        stage: &Stage,
    ) -> anyhow::Result<Observation> {
        if self.is_waiting_or_riding() {
            return Ok(Observation::new(
                false,
                Verdict::NotYet,
                stage.describe(self.trip()?),
            ));
        }
        let payment = self.payment().await?;
        if !is_settled(&payment) {
            return Ok(Observation::new(
                false,
                Verdict::Settling,
                format!(
                    "the payment is {}, and not settled",
                    in_words(payment.state().text())
                ),
            ));
        }
        let price = minor(&self.history[0].fare);
        let wanted = bound.unwrap_or(Bound::Exactly(price as f64 / stage.minor_per_unit()));
        let mut observed = stage.compare(paid_minor(&payment), wanted, Verdict::Never);
        if observed.verdict != Verdict::Holds {
            observed.seen += &format!(" for a price of {}", stage.money(price));
        }
        Ok(observed)
    }
}

fn changed_at(trip: &Trip) -> Timestamp {
    timestamp(trip.update_time, "").unwrap_or_default()
}

/// Also returns the version that shows the verdict.
fn judge<'a>(
    history: &'a [Trip],
    window: &Window,
    fits: &dyn Fn(&Trip) -> bool,
) -> (Verdict, &'a Trip) {
    let valid_at = |time: &Timestamp| {
        history
            .iter()
            .rposition(|trip| changed_at(trip) <= *time)
            .unwrap_or(0)
    };
    let versions = &history[valid_at(window.time.start())..=valid_at(window.time.end())];
    let last = &versions[versions.len() - 1];
    if window.is_throughout {
        return versions
            .iter()
            .find(|trip| !fits(trip))
            .map_or((Verdict::Holds, last), |other| (Verdict::Never, other));
    }
    match versions.iter().find(|trip| fits(trip)) {
        Some(trip) => (Verdict::Holds, trip),
        None if last.end_time.is_some() => (Verdict::Never, last),
        None => (Verdict::NotYet, last),
    }
}

fn observe_kind(
    wanted: Option<impl EnumText>,
    found: &[String],
    otherwise: Verdict,
) -> Observation {
    let seen = if found.is_empty() {
        "none".to_owned()
    } else {
        found.join(", ")
    };
    match wanted {
        Some(kind) => Observation::new(found.iter().any(|it| it == kind.text()), otherwise, seen),
        None => Observation::new(found.is_empty(), Verdict::Never, seen),
    }
}

fn minor(amount: &Option<Money>) -> i64 {
    amount.as_ref().map_or(0, |amount| amount.amount_minor)
}

/// Whether the payment of an ended trip waits for nothing.
pub fn is_settled(payment: &Payment) -> bool {
    use IntentState::{AwaitsCash, Held, RequiresHold, Unknown};
    let mut further = payment
        .charges
        .iter()
        .map(|it| it.state())
        .chain(payment.refunds.iter().map(|it| it.state()));
    ![RequiresHold, Held, Unknown, AwaitsCash].contains(&payment.state())
        && further.all(|state| [AnswerState::Done, AnswerState::Refused].contains(&state))
}

fn paid_minor(payment: &Payment) -> i64 {
    let fare = if payment.state() == IntentState::CashCollected {
        &payment.charge
    } else {
        &payment.captured
    };
    let further: i64 = payment
        .charges
        .iter()
        .filter(|it| it.state() == AnswerState::Done)
        .map(|it| minor(&it.amount))
        .sum();
    minor(fare) + further - minor(&payment.refunded)
}

impl Stage {
    fn compare(&self, minor: i64, bound: Bound, otherwise: Verdict) -> Observation {
        Observation::new(
            bound.allows(minor as f64 / self.minor_per_unit()),
            otherwise,
            self.money(minor),
        )
    }

    fn describe(&self, trip: &Trip) -> String {
        let mut text = format!("the trip is {}", in_words(trip.state().text()));
        if let Some(cancellation) = &trip.cancellation {
            text += &format!(" with {}", cancellation.reason().text());
        }
        if !trip.driver.is_empty() {
            text += &format!(", and its driver is {}", self.driver_name(&trip.driver));
        }
        text
    }

    async fn surge(&self, at: Point) -> anyhow::Result<f64> {
        let cell = at.cell(SURGE_RESOLUTION)?.h3().to_string();
        let request = GetSurgeRequest { city: self.city() };
        let cells = rpc!(self.office, CityServiceClient::get_surge(request))?.cells;
        Ok(cells
            .iter()
            .find(|it| it.cell == cell)
            .map_or(1.0, |it| f64::from(it.surge_bp) / 10_000.0))
    }

    async fn alerts(&self, trip: &Trip) -> anyhow::Result<Vec<String>> {
        self.kinds_about(trip, "operator/closed-alerts?", "alerts")
            .await
    }

    pub async fn broken_promises(&self, trip: &Trip) -> anyhow::Result<Vec<String>> {
        let date = |at| self.simulation.city.local_time(at).date;
        let mut kinds = Vec::new();
        for day in date(timestamp(trip.create_time, "")?)
            .iter_days()
            .take_while(|day| *day <= date(self.now()))
        {
            let query = format!("operator/broken-promises?city={}&date={day}&", self.city());
            kinds.extend(self.kinds_about(trip, &query, "promises").await?);
        }
        Ok(kinds)
    }

    /// Reads all pages of a list.
    async fn kinds_about(
        &self,
        trip: &Trip,
        query: &str,
        list: &str,
    ) -> anyhow::Result<Vec<String>> {
        let mut kinds = Vec::new();
        let mut next = Some(String::new());
        while let Some(token) = next {
            let page = self
                .office
                .get(&format!("{query}page_token={token}"))
                .await?;
            kinds.extend(
                items(&page[list])
                    .filter(|it| it["trip"] == trip_id(&trip.name))
                    .map(|it| text(&it["kind"]).to_owned()),
            );
            next = page["next_page_token"].as_str().map(str::to_owned);
        }
        Ok(kinds)
    }
}

#[cfg(test)]
mod tests {
    use hexcab_proto::{convert::to_timestamp, trip::v1::State};

    use super::{
        Verdict::{Holds, Never, NotYet},
        *,
    };

    fn at(second: i64) -> Timestamp {
        Timestamp::from_timestamp(second, 0).unwrap()
    }

    fn trip(state: State, second: i64) -> Trip {
        let time = Some(to_timestamp(at(second)));
        Trip {
            state: state.into(),
            update_time: time,
            start_time: time.filter(|_| state == State::InProgress),
            end_time: time.filter(|_| state == State::Expired),
            ..Trip::default()
        }
    }

    #[test]
    fn a_state_counts_only_within_the_time_of_its_step() {
        let history = [
            trip(State::Requested, 0),
            trip(State::Offered, 10),
            trip(State::Requested, 11),
            trip(State::Expired, 60),
        ];
        for (state, from, until, is_throughout, expected) in [
            (State::Offered, 0, 99, false, Holds),
            (State::Offered, 0, 9, false, NotYet),
            (State::Offered, 11, 99, false, Never),
            (State::Requested, 0, 30, true, Never),
            (State::Requested, 11, 30, true, Holds),
        ] {
            let window = Window {
                time: at(from)..=at(until),
                is_throughout,
            };
            assert_eq!(
                judge(&history, &window, &|trip| trip.state() == state).0,
                expected,
                "{state:?} from {from} until {until}"
            );
        }
    }

    #[test]
    fn a_share_holds_only_when_waiting_riders_cannot_change_it() {
        let trips = [
            State::InProgress,
            State::InProgress,
            State::Requested,
            State::Expired,
        ]
        .map(|state| trip(state, 0));
        for (bound, expected) in [
            (Bound::AtLeast(50.0), Holds),
            (Bound::AtMost(50.0), NotYet),
            (Bound::Exactly(75.0), NotYet),
            (Bound::MoreThan(75.0), Never),
            (Bound::LessThan(50.0), Never),
        ] {
            assert_eq!(
                observe_served(&trips.each_ref(), bound, true, at(0)).verdict,
                expected,
                "{bound:?}"
            );
        }
    }
}
