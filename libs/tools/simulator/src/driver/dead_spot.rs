//! A driver without a network. As in the app, the trip goes on, and the phone later sends its stored
//! positions, and then each step with the time of its tap.

use std::{collections::VecDeque, sync::Arc, time::Duration};

use chrono::TimeDelta;
use hexcab_client::{
    CallError, DriverSession, Patience, is_temporary,
    wire::{AppMessage, Command, Ping, ServerMessage},
};
use hexcab_types::Timestamp;
use rand::RngExt as _;
use uuid::Uuid;

use super::{
    COMMAND_TIMEOUT, Driver,
    state_machine::{CommandResult, Phase},
};
use crate::{random::Stream, statistics::DriverEvent};

/// As many as one request can have: more than an hour's.
const STORED_POSITIONS_MAX: usize = 1_000;
/// The occasions of a driver's other decisions have lower numbers.
const FIRST_OCCASION: u64 = 1 << 33;

/// How often a phone loses the network at the pickup, and for how long.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct DeadSpots {
    pub rate: f64,
    pub length: TimeDelta,
}

#[derive(Default)]
pub(super) struct Backlog {
    positions: VecDeque<Ping>,
    steps: VecDeque<(Uuid, Command, Timestamp)>,
    dead_until: Timestamp,
    last_pickup: Uuid,
    pickups: u64,
}

impl Backlog {
    pub fn has_steps(&self) -> bool {
        !self.steps.is_empty()
    }

    pub fn store(&mut self, position: Ping) {
        if self.positions.len() == STORED_POSITIONS_MAX {
            self.positions.pop_front();
        }
        self.positions.push_back(position);
    }
}

impl Driver {
    pub(super) fn has_network(&self, now: Timestamp) -> bool {
        now >= self.backlog.dead_until && !self.controls.conduct().has_no_network
    }

    /// Decides once at each pickup whether a dead spot begins.
    pub(super) fn draw_dead_spot(&mut self, now: Timestamp) {
        if let Phase::Waiting { active, .. } = self.state_machine.phase()
            && active.trip != self.backlog.last_pickup
        {
            self.backlog.last_pickup = active.trip;
            self.backlog.pickups += 1;
            let occasion = FIRST_OCCASION + self.backlog.pickups;
            if self
                .simulation
                .random
                .stream(Stream::Supply, self.number, occasion)
                .random_bool(self.dead_spots.rate)
            {
                self.backlog.dead_until = now + self.dead_spots.length;
            }
        }
    }

    pub(super) fn step_without_network(&mut self, now: Timestamp) {
        self.hold_back(now);
        self.backlog.store(self.position(now));
        if let Some((
            id,
            step @ (Command::Arrive { .. } | Command::Start { .. } | Command::Complete { .. }),
        )) = self.state_machine.step(now)
        {
            self.backlog.steps.push_back((id, step.clone(), now));
            let assumed = CommandResult {
                ok: true,
                reason: String::new(),
                trip: None,
            };
            self.state_machine.on_result(id, &assumed, now);
        }
    }

    pub(super) async fn send_backlog(&mut self, link: &mut DriverSession) -> Result<(), CallError> {
        let mut positions = std::mem::take(&mut self.backlog.positions);
        if !positions.is_empty() {
            // Without the location service, rides must still end.
            let _counted = self.report_positions(positions.make_contiguous()).await;
        }
        while let Some((id, step, at)) = self.backlog.steps.front() {
            link.send(AppMessage::command(id, step.clone(), Some(*at)))
                .await?;
            match tokio::time::timeout(COMMAND_TIMEOUT, wait_for_result(link, *id)).await {
                Ok(Ok(())) => {}
                Ok(Err(CallError::Refused(reason))) => self
                    .simulation
                    .statistics
                    .driver(DriverEvent::Refused(step.verb(), reason)),
                Ok(Err(error)) => return Err(error),
                Err(_) => return Err(CallError::NO_ANSWER),
            }
            self.backlog.steps.pop_front();
        }
        Ok(())
    }

    async fn report_positions(&mut self, pings: &[Ping]) -> Result<(), CallError> {
        let simulation = Arc::clone(&self.simulation);
        let api = &simulation.api;
        // The next step of a story relies on the positions, so only its drivers retry.
        let retry_for = if api.uses_grpc() {
            COMMAND_TIMEOUT
        } else {
            Duration::ZERO
        };
        let mut patience = Patience::lasting(retry_for);
        let mut attempt = 0;
        loop {
            let token = self.user.token().await?;
            let call = api.report_pings(&token, simulation.city.id.as_str(), pings);
            let Err(error) = simulation.response_times.measure(call).await else {
                return Ok(());
            };
            self.user
                .wait_for_retry("driver.positions", error, attempt, &mut patience)
                .await?;
            attempt += 1;
        }
    }
}

/// Other messages are outdated, and the driver asks for the current work afterwards.
async fn wait_for_result(link: &mut DriverSession, command: Uuid) -> Result<(), CallError> {
    while let Some(message) = link.next().await {
        if let ServerMessage::Result {
            request_id,
            ok,
            reason,
            ..
        } = message
            && request_id == command
        {
            return match reason.filter(|_| !ok) {
                None => Ok(()),
                Some(reason) if is_temporary(&reason) => Err(CallError::Temporary(reason)),
                Some(reason) => Err(CallError::Refused(reason)),
            };
        }
    }
    Err(CallError::CUT)
}
