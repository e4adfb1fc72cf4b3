//! Tracks a rider's trip and counts each of its steps once. Messages may arrive in any order, more
//! than once or not at all: older versions are ignored, and missed steps are counted when a later
//! one arrives.

use hexcab_client::wire::{Amount, State, TripView};
use hexcab_types::Timestamp;
use uuid::Uuid;

use crate::statistics::{Stage, Statistics};

#[derive(Debug)]
pub struct TripTracker {
    trip: Uuid,
    version: i64,
    state: State,
    stage: Stage,
    requested_at: Timestamp,
    matched: bool,
    arrived: bool,
    picked_up: bool,
    cancelling: bool,
    charge: Option<Amount>,
}

impl TripTracker {
    /// Tracks a trip that was just requested. Pass its first state to [`TripTracker::on_trip`],
    /// too.
    pub fn new(view: &TripView, now: Timestamp) -> Self {
        Self {
            trip: view.id,
            version: i64::MIN,
            state: State::Requested,
            stage: Stage::Waiting,
            requested_at: view.created_at.unwrap_or(now),
            matched: false,
            arrived: false,
            picked_up: false,
            cancelling: false,
            charge: None,
        }
    }

    pub const fn trip(&self) -> Uuid {
        self.trip
    }

    pub const fn state(&self) -> State {
        self.state
    }

    /// When the trip was requested, in city time.
    pub const fn requested_at(&self) -> Timestamp {
        self.requested_at
    }

    pub const fn is_over(&self) -> bool {
        self.state.is_final()
    }

    /// The price of the ride, once it is completed.
    pub fn cost(&self) -> Option<&Amount> {
        self.charge
            .as_ref()
            .filter(|_| self.state == State::Completed)
    }

    /// Whether the rider can still cancel: the ride has not started and the rider has not cancelled
    /// yet.
    pub const fn may_cancel(&self) -> bool {
        match self.state {
            State::Requested | State::Offered | State::EnRoute | State::Arrived => !self.cancelling,
            State::InProgress
            | State::Completed
            | State::Cancelled
            | State::Expired
            | State::Unknown => false,
        }
    }

    /// Remembers that the rider cancels, so that it happens only once.
    pub const fn mark_cancelling(&mut self) {
        self.cancelling = true;
    }

    pub fn on_trip(&mut self, view: &TripView, now: Timestamp, statistics: &Statistics) {
        if view.version < self.version || self.is_over() {
            return;
        }
        self.version = view.version;
        self.state = view.state;
        self.charge.clone_from(&view.charge);
        // The state OFFERED can be missed, but the offer number stays.
        if view.epoch > 0 {
            statistics.offered(self.trip);
        }
        let stage = match view.state {
            State::Requested | State::Offered => Stage::Waiting,
            State::EnRoute | State::Arrived => Stage::DriverComing,
            State::InProgress => Stage::Riding,
            State::Completed => Stage::Done,
            State::Cancelled => Stage::Cancelled,
            State::Expired => Stage::Expired,
            State::Unknown => return,
        };
        self.count(view, stage, now, statistics);
        if stage != self.stage {
            statistics.moved(self.stage, stage);
            self.stage = stage;
        }
    }

    /// Counts the steps up to this stage that were not counted yet.
    fn count(&mut self, view: &TripView, stage: Stage, now: Timestamp, statistics: &Statistics) {
        let has_driver = matches!(stage, Stage::DriverComing | Stage::Riding | Stage::Done);
        if (has_driver || view.accepted_at.is_some()) && !self.matched {
            self.matched = true;
            let accepted = view.accepted_at.unwrap_or(now);
            statistics.matched(millis(self.requested_at, accepted));
        }
        if let (Some(accepted), Some(arrived)) = (view.accepted_at, view.arrived_at)
            && !self.arrived
        {
            self.arrived = true;
            statistics.arrived(millis(accepted, arrived));
        }
        if matches!(stage, Stage::Riding | Stage::Done) && !self.picked_up {
            self.picked_up = true;
            statistics.picked_up();
        }
        if stage == Stage::Cancelled {
            let by = view
                .cancellation
                .as_ref()
                .map(|cancellation| cancellation.by.as_str());
            statistics.cancelled(by.filter(|by| !by.is_empty()).unwrap_or("unknown"));
        }
    }
}

fn millis(from: Timestamp, to: Timestamp) -> u64 {
    u64::try_from((to - from).num_milliseconds()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use chrono::TimeDelta;
    use hexcab_client::wire::{Cancellation, LatLon};

    use super::*;

    fn at(seconds: i64) -> Timestamp {
        Timestamp::from_timestamp(1_000 + seconds, 0).unwrap()
    }

    fn view(state: State, version: i64) -> TripView {
        let has_driver = matches!(
            state,
            State::EnRoute | State::Arrived | State::InProgress | State::Completed
        );
        let place = LatLon {
            lat: 37.77,
            lon: -122.41,
        };
        TripView {
            id: Uuid::from_u128(1),
            state,
            version,
            epoch: i32::from(version > 1),
            pickup: place,
            dropoff: Some(place),
            payment_method: "CARD".to_owned(),
            start_code: None,
            cancellation: None,
            fare: None,
            meter: None,
            charge: None,
            created_at: Some(at(0)),
            accepted_at: has_driver.then(|| at(10)),
            arrived_at: (has_driver && state != State::EnRoute).then(|| at(70)),
            no_show_at: None,
        }
    }

    fn track(views: &[TripView]) -> (TripTracker, Statistics) {
        let statistics = Statistics::default();
        statistics.requested(views[0].id);
        let mut tracker = TripTracker::new(&views[0], at(0));
        for view in views {
            tracker.on_trip(view, at(0) + TimeDelta::seconds(100), &statistics);
        }
        (tracker, statistics)
    }

    #[test]
    fn each_step_is_counted_once_when_messages_are_reordered_repeated_or_missing() {
        let whole = [
            view(State::Requested, 1),
            view(State::Offered, 2),
            view(State::EnRoute, 3),
            view(State::Arrived, 4),
            view(State::InProgress, 5),
            view(State::Completed, 6),
        ];
        let mut shaken = whole.to_vec();
        shaken.swap(2, 4);
        shaken.extend(whole.clone());
        let gaps = [whole[0].clone(), whole[5].clone()];
        for views in [&whole[..], &shaken, &gaps] {
            let (tracker, statistics) = track(views);
            assert!(tracker.is_over());
            let report = statistics.report();
            assert_eq!(
                (report.accepted, report.picked_up, report.completed),
                (1, 1, 1)
            );
            assert_eq!((report.offered, report.in_progress), (1, 0));
            assert_eq!(report.match_seconds.p50.map(f64::round), Some(10.0));
            assert_eq!(report.pickup_seconds.p50.map(f64::round), Some(60.0));
        }
    }

    #[test]
    fn a_cancelled_trip_is_counted_by_who_cancelled_it() {
        let by = Cancellation {
            by: "RIDER".to_owned(),
            reason: "CHANGED_MIND".to_owned(),
        };
        let cancelled = TripView {
            cancellation: Some(by),
            ..view(State::Cancelled, 4)
        };
        let (tracker, statistics) = track(&[view(State::EnRoute, 3), cancelled]);
        assert!(!tracker.may_cancel());
        assert_eq!(statistics.report().cancelled["rider"], 1);
        assert_eq!(statistics.report().in_progress, 0);
    }

    #[test]
    fn a_rider_can_cancel_once_and_only_before_the_ride() {
        let (mut tracker, _) = track(&[view(State::EnRoute, 3)]);
        assert!(tracker.may_cancel());
        tracker.mark_cancelling();
        assert!(!tracker.may_cancel());
        let (tracker, _) = track(&[view(State::InProgress, 5)]);
        assert!(!tracker.may_cancel());
    }
}
