//! Plays the steps of one story in order, cleans up, and checks the city's invariants.

use std::{sync::Arc, time::Duration};

use anyhow::{Context as _, anyhow, bail, ensure};
use chrono::TimeDelta;
use futures::{StreamExt as _, future::join_all, stream};
use hexcab_client::Role;
use hexcab_proto::{convert::timestamp, trip::v1::State};
use hexcab_stack::{stop::Stop, terminal};
use hexcab_types::Timestamp;
use tokio::time::{Instant, sleep};

use super::{
    app::Refusal,
    cast::{Cast, named},
    check, evidence,
    facts::{self, Observation, Verdict, Window},
    faults::Faults,
    file::{Line, Story},
    step::{DriverName, Fact, Fault, Mention, Period, RiderAction, Step},
    target::Target,
    tempo::{POLL_INTERVAL, Tempo, wait_for},
};
use crate::cli::ScenarioArguments;

/// The limit of an expectation that names none, in city time.
const EVENTUALLY: TimeDelta = TimeDelta::hours(1);
/// How long a phone tries to connect while a part is down, in real time.
const OUTAGE_PATIENCE: Duration = Duration::from_secs(10);
/// Real time to open the link of `--watch`.
const HEAD_START: Duration = Duration::from_secs(10);
const REQUESTS_AT_ONCE: usize = 8;
/// Each rider of a crowd makes the pause between two looks longer by this.
const PAUSE_PER_RIDER: Duration = Duration::from_millis(20);

struct Play {
    cast: Cast,
    faults: Faults,
    tempo: Tempo,
    patience: Duration,
    /// When the previous step took effect. Times and states count from then.
    since: Timestamp,
    /// The trip that a failure is about.
    subject: Option<String>,
}

pub async fn play(
    story: &Story,
    target: &mut Target,
    arguments: &ScenarioArguments,
    stop: &Stop,
) -> anyhow::Result<()> {
    target.ensure_fits(story)?;
    let simulation = Arc::new(target.simulation()?);
    let mut cast = Cast::new(Arc::clone(&simulation), arguments.patience);
    let faults = Faults::new(target, arguments.patience).await?;
    cast.stage.places = stop
        .or(
            "the story began",
            check::resolve(story, &cast.stage.office, &cast.stage.city(), &faults),
        )
        .await?;
    if arguments.watch {
        let token = cast.stage.office.token().await?;
        terminal::result(format_args!(
            "  The story begins in {} s. Watch it at {}/console/map#token={token}",
            HEAD_START.as_secs(),
            target.file.gateway
        ));
        let _ = tokio::time::timeout(HEAD_START, stop.cancelled()).await;
    }
    let tempo = Tempo::default();
    let mut play = Play {
        since: cast.stage.now(),
        cast,
        faults,
        tempo: tempo.clone(),
        patience: arguments.patience,
        subject: None,
    };
    let performance = Box::pin(async {
        play.perform(story, stop).await?;
        stop.or(
            "the invariants were checked",
            evidence::verify(story, target, &play.cast, arguments),
        )
        .await
    });
    let result = tokio::select! {
        result = performance => result,
        never = tempo.conduct(target.own_clock(), &simulation) => match never {},
    };
    result.map_err(
        |error| match (!stop.is_cancelled()).then(|| target.keep_logs()).flatten() {
            Some(logs) => anyhow!("{error:#}\n  logs:     {}", logs.display()),
            None => error,
        },
    )
}

impl Play {
    async fn perform(&mut self, story: &Story, stop: &Stop) -> anyhow::Result<()> {
        let mut result = stop.or("the story ended", self.take_steps(story)).await;
        self.tempo.set_fast(false);
        self.cast.stage.patience.set(self.patience);
        if self.faults.has_outage() {
            terminal::result("  bringing back what is down");
        }
        let undone = self.faults.undo().await.context("cannot undo the faults");
        if let (Err(error), Some(trip), false) = (&result, &self.subject, stop.is_cancelled()) {
            result = Err(anyhow!(
                "{error:#}{}",
                evidence::describe_trip(&self.cast, trip).await
            ));
        }
        let left = self
            .leave()
            .await
            .context("cannot cancel the story's open trips");
        super::file::fail_on(&Vec::from_iter(
            [result, undone, left].into_iter().filter_map(Result::err),
        ))
    }

    async fn leave(&mut self) -> anyhow::Result<()> {
        self.cast.send_drivers_home().await;
        for rider in &self.cast.riders {
            // The list also has an order whose response Ctrl-C has cut off.
            for trip in rider
                .list_trips()
                .await?
                .iter()
                .filter(|trip| trip.end_time.is_none())
            {
                match self.cast.stage.cancel(&trip.name).await {
                    Err(Refusal(error))
                        if ["TRIP_COMPLETED", "TRIP_CANCELLED", "TRIP_EXPIRED"]
                            .contains(&error.reason()) => {}
                    cancelled => cancelled?,
                }
            }
        }
        Ok(())
    }

    async fn take_steps(&mut self, story: &Story) -> anyhow::Result<()> {
        for line in &story.lines {
            self.subject = self
                .cast
                .riders
                .iter()
                .find(|rider| {
                    line.mentions
                        .contains(&Mention::Person(Role::Rider, rider.name.clone()))
                })
                .and_then(|rider| rider.trips.last().cloned());
            let seen = Box::pin(self.take(&line.step)).await.map_err(|seen| {
                let expected = line
                    .text
                    .trim_start_matches("expect ")
                    .trim_start_matches("that ");
                let now = self.cast.stage.local_time(self.cast.stage.now());
                story.mistake(
                    line.number,
                    format!("at {now}\n  expected: {expected}\n  seen:     {seen:#}"),
                )
            })?;
            self.print(line, seen);
        }
        Ok(())
    }

    fn print(&self, line: &Line, seen: String) {
        let stage = &self.cast.stage;
        let places = line.mentions.iter().filter_map(|mention| match mention {
            Mention::Place(text) => Some(stage.places[text].found.clone()),
            Mention::Person(..) | Mention::Part(_) => None,
        });
        let remarks: Vec<String> = places
            .chain([seen])
            .filter(|remark| !line.text.contains(remark))
            .collect();
        let remarks = if remarks.is_empty() {
            String::new()
        } else {
            format!(" ({})", remarks.join("; "))
        };
        terminal::result(format_args!(
            "  {}  {}{remarks}",
            stage.local_time(self.since),
            line.text
        ));
    }

    /// Returns what there is to tell about the step.
    async fn take(&mut self, step: &Step) -> anyhow::Result<String> {
        // An expectation repeats its calls by itself, and an outage is a reason for a refusal.
        let retries = !matches!(
            step,
            Step::Expect(..) | Step::Refused(..) | Step::Driver(..)
        ) || !self.faults.has_outage();
        self.cast.stage.patience.set(if retries {
            self.patience
        } else {
            Duration::ZERO
        });
        if !matches!(step, Step::Expect(..)) {
            self.tempo.set_fast(matches!(step, Step::Wait(_)));
        }
        match step {
            Step::Expect(fact, period) => return self.expect(fact, *period).await,
            Step::Rider(name, action) => return self.act(name, action).await,
            Step::Refused(name, action, reason) => {
                return self.expect_refusal(name, action, reason.as_deref()).await;
            }
            Step::GiveBack(who) => {
                let began = self.cast.stage.now();
                for at in self.cast.find_drivers(who).await? {
                    self.cast.stage.drivers[at].give_back().await?;
                }
                self.since = self.find_new_search(began).await;
                return Ok(String::new());
            }
            Step::Enter {
                role,
                name,
                count,
                place,
            } => {
                self.cast.enter(*role, name, *count, place);
                let drivers = self
                    .cast
                    .find_drivers(&DriverName::Own(name.to_lowercase()))
                    .await?;
                self.wait_for_phones(&drivers).await?;
            }
            Step::Driver(who, change) => {
                let drivers = self.cast.find_drivers(who).await?;
                for at in &drivers {
                    self.cast.stage.drivers[*at].controls.change(change);
                }
                self.wait_for_phones(&drivers).await?;
            }
            Step::Fault(fault) => self.cause(fault).await?,
            Step::Wait(time) => {
                self.cast
                    .stage
                    .simulation
                    .clock
                    .sleep_until(self.since + *time)
                    .await
            }
        }
        self.since = self.cast.stage.now();
        Ok(String::new())
    }

    async fn act(&mut self, name: &str, action: &RiderAction) -> anyhow::Result<String> {
        let stage = &self.cast.stage;
        let began = stage.now();
        let results: Vec<_> = stream::iter(named(&mut self.cast.riders, name))
            .map(|rider| rider.act(action, stage))
            .buffered(REQUESTS_AT_ONCE)
            .collect()
            .await;
        let prices = results.into_iter().collect::<anyhow::Result<Vec<_>>>()?;
        self.since = match action {
            RiderAction::Order { .. } | RiderAction::OfficeOrder { .. } => began,
            RiderAction::OfficeReassign | RiderAction::OfficeMovePickup(_) => {
                self.find_new_search(began).await
            }
            RiderAction::PayInCash
            | RiderAction::RepeatOrder
            | RiderAction::Cancel
            | RiderAction::ComeToCar(_)
            | RiderAction::ChangeDestination(_)
            | RiderAction::Tip(_)
            | RiderAction::CallForHelp
            | RiderAction::OfficeCancel
            | RiderAction::OfficeAssign(_)
            | RiderAction::OfficeRefund(_) => stage.now(),
        };
        Ok(match prices[..] {
            [Some(price)] => price.to_string(),
            _ => String::new(),
        })
    }

    /// When a step that `began` has taken a trip from its driver. By the time of the response, the
    /// trip can have the next one.
    async fn find_new_search(&mut self, began: Timestamp) -> Timestamp {
        let now = self.cast.stage.now();
        join_all(self.cast.riders.iter_mut().map(|rider| rider.refresh())).await;
        self.cast
            .riders
            .iter()
            .flat_map(|rider| rider.history.windows(2))
            .filter(|pair| !pair[0].driver.is_empty() && pair[1].state() == State::Requested)
            .filter_map(|pair| timestamp(pair[1].update_time, "").ok())
            .filter(|at| *at >= began)
            .max()
            .unwrap_or(now)
    }

    async fn expect_refusal(
        &mut self,
        name: &str,
        action: &RiderAction,
        wanted: Option<&str>,
    ) -> anyhow::Result<String> {
        let mut reason = String::new();
        for rider in named(&mut self.cast.riders, name) {
            let error = rider
                .act(action, &self.cast.stage)
                .await
                .err()
                .context("the request succeeded")?;
            let refusal: Refusal = error.downcast()?;
            reason = refusal.0.reason().to_owned();
            ensure!(wanted.is_none_or(|wanted| wanted == reason), refusal);
        }
        self.since = self.cast.stage.now();
        Ok(reason)
    }

    /// Waits until the platform knows who of these drivers is online.
    async fn wait_for_phones(&self, drivers: &[usize]) -> anyhow::Result<()> {
        let patience = if self.faults.has_outage() {
            OUTAGE_PATIENCE
        } else {
            self.patience
        };
        let waits = drivers.iter().map(|at| {
            let driver = &self.cast.stage.drivers[*at];
            let conduct = driver.controls.conduct();
            wait_for(patience, async move || {
                conduct.has_no_network
                    || driver.controls.is_connected() != conduct.is_offline
                    || (conduct.is_offline && matches!(driver.current_trip().await, Ok(Some(_))))
            })
        });
        let is_known = !join_all(waits).await.contains(&false);
        ensure!(
            is_known || self.faults.has_outage(),
            "the driver's phone does not reach the gateway"
        );
        Ok(())
    }

    async fn cause(&mut self, fault: &Fault) -> anyhow::Result<()> {
        match fault {
            Fault::Down(part) => self.faults.take_down(part).await?,
            Fault::Back(part) => self.faults.bring_back(part).await?,
            Fault::Crash(part) => {
                self.faults.take_down(part).await?;
                self.faults.bring_back(part).await?;
            }
            Fault::DeclineCard(name) => {
                for rider in named(&mut self.cast.riders, name) {
                    self.faults.decline_card(rider.id).await?;
                }
            }
            Fault::HangAtCapture(name) => {
                for rider in named(&mut self.cast.riders, name) {
                    self.faults.hang_at_capture(rider.id).await?;
                }
            }
            Fault::ProcessorResponds => self.faults.let_processor_respond().await?,
        }
        Ok(())
    }

    async fn expect(&mut self, fact: &Fact, period: Period) -> anyhow::Result<String> {
        let end = self.since
            + match period {
                Period::Eventually => EVENTUALLY,
                Period::Within(time) | Period::Throughout(time) => time,
            };
        let window = Window {
            time: self.since..=end,
            is_throughout: matches!(period, Period::Throughout(_)),
        };
        let mut busy_at = Instant::now();
        loop {
            let now = self.cast.stage.now();
            let observed = facts::observe(fact, &window, &mut self.cast, &self.faults)
                .await
                .unwrap_or_else(|error| {
                    Observation::new(false, Verdict::Settling, format!("{error:#}"))
                });
            self.subject = observed.trip.or(self.subject.take());
            let is_settling = observed.verdict == Verdict::Settling;
            let has_settled = is_settling && busy_at.elapsed() > self.patience;
            let is_over = now >= end || (has_settled && matches!(period, Period::Eventually));
            match (observed.verdict, window.is_throughout) {
                (Verdict::Holds, false) => {
                    self.since = observed.since.unwrap_or(now).max(self.since);
                    return Ok(observed.seen);
                }
                (Verdict::Holds, true) if is_over => {
                    self.since = end;
                    return Ok(observed.seen);
                }
                (Verdict::Holds, true) | (Verdict::NotYet, false) if !is_over => {
                    busy_at = Instant::now()
                }
                (Verdict::Settling, false) if !is_over => {}
                _ => bail!(observed.seen),
            }
            self.tempo.set_fast(!is_settling || has_settled);
            let crowd = match fact {
                Fact::Rider(name, _) | Fact::Served { riders: name, .. } => {
                    named(&mut self.cast.riders, name).count()
                }
                Fact::Earned(..) => self.cast.riders.len(),
                Fact::Surge(..) => 0,
            };
            let second = self
                .cast
                .stage
                .simulation
                .clock
                .to_real(Duration::from_secs(1));
            sleep(
                (second / 2)
                    .max(POLL_INTERVAL)
                    .max(PAUSE_PER_RIDER * crowd as u32),
            )
            .await;
        }
    }
}
