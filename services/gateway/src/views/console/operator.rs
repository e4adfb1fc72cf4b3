//! The views that only operators get, in addition to trips: events, decisions and status.

use hexcab_proto::{
    convert::EnumText as _,
    dispatch::v1::{ConsideredDriver, DecisionMade, GetCityStatusResponse},
    trip::v1::{State, TripEdited, TripEvent, TripOverdue, trip_event::Event},
};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use crate::{
    api::text::{EnumName, non_empty},
    views::{instant, optional_resource_id, resource_id},
};

/// An event of a trip.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct EventView {
    /// The number of the event in its trip, from 1 without gaps.
    #[schemars(example = 3)]
    pub version: i64,
    /// The type of the event, such as OfferMade.
    #[schemars(example = &"OfferMade")]
    pub kind: &'static str,
    /// When it occurred, by the city's clock.
    pub occurred_at: Option<Timestamp>,
    /// The driver that the event names. For a swap, the driver who has the trip after it.
    #[schemars(with = "Option<Uuid>")]
    pub driver: Option<String>,
    /// The offer number that the event names.
    #[schemars(example = 1)]
    pub epoch: Option<i32>,
    /// The operator who chose the driver of an offer or a pre-booking, withdrew it, took the trip
    /// from its driver, moved, edited or started it, changed its destination, or told a caller which car
    /// comes.
    #[schemars(with = "Option<Uuid>")]
    pub operator: Option<String>,
    /// The operator's reason.
    #[schemars(example = &"the car broke down")]
    pub note: Option<String>,
    /// The state of the trip after the event.
    #[schemars(with = "Option<EnumName<State>>")]
    pub state: Option<&'static str>,
}

impl From<&TripEvent> for EventView {
    fn from(event: &TripEvent) -> Self {
        let (kind, named, epoch) = parts(event.event.as_ref());
        let driver = match &event.event {
            Some(Event::Exchanged(exchanged)) => Some(exchanged.driver.as_str()),
            Some(_) | None => named,
        };
        let (operator, note) = match &event.event {
            Some(Event::OfferMade(made)) => (made.operator.as_str(), made.note.as_str()),
            Some(Event::OfferExpired(expired)) => (expired.operator.as_str(), ""),
            Some(Event::Released(released)) => (released.operator.as_str(), released.note.as_str()),
            Some(Event::Promised(promised)) => (promised.operator.as_str(), promised.note.as_str()),
            Some(Event::PromiseEnded(ended)) => (ended.operator.as_str(), ended.note.as_str()),
            Some(Event::Moved(moved)) => (moved.operator.as_str(), ""),
            Some(Event::Edited(edited)) => (edited.operator.as_str(), ""),
            Some(Event::Started(started)) => (started.operator.as_str(), started.note.as_str()),
            Some(Event::DriverKept(kept)) => (kept.operator.as_str(), ""),
            Some(Event::PaymentMethodChanged(changed)) => (changed.operator.as_str(), ""),
            Some(Event::Cancelled(_)) => {
                let evidence = event.after.as_ref().and_then(|trip| trip.evidence.as_ref());
                (evidence.map_or("", |evidence| &evidence.operator), "")
            }
            Some(Event::DestinationChanged(changed)) if changed.by.starts_with("operators/") => {
                (changed.by.as_str(), "")
            }
            Some(_) | None => ("", ""),
        };
        Self {
            version: event.version,
            kind,
            occurred_at: instant(event.occur_time),
            driver: driver.and_then(optional_resource_id),
            epoch,
            operator: optional_resource_id(operator),
            note: non_empty(note.to_owned()),
            state: event.after.as_ref().map(|after| after.state().text()),
        }
    }
}

/// The type, the driver and the offer number of an event.
fn parts(event: Option<&Event>) -> (&'static str, Option<&str>, Option<i32>) {
    match event {
        None => ("Unknown", None, None),
        Some(Event::Requested(_)) => ("TripRequested", None, None),
        Some(Event::Scheduled(_)) => ("TripScheduled", None, None),
        Some(Event::Activated(_)) => ("TripActivated", None, None),
        Some(Event::Promised(e)) => ("TripPromised", Some(&e.driver), None),
        Some(Event::PromiseConfirmed(e)) => ("PromiseConfirmed", Some(&e.driver), None),
        Some(Event::PromiseEnded(e)) => ("PromiseEnded", Some(&e.driver), None),
        Some(Event::PickupReminded(e)) => ("PickupReminded", Some(&e.driver), None),
        Some(Event::HandedOver(_)) => ("TripHandedOver", None, None),
        Some(Event::Moved(e)) => ("TripMoved", Some(&e.driver), None),
        Some(Event::Edited(e)) => ("TripEdited", Some(&e.former_driver), None),
        Some(Event::Overdue(e)) => ("TripOverdue", Some(&e.former_driver), None),
        Some(Event::OfferMade(e)) => ("OfferMade", Some(&e.driver), Some(e.epoch)),
        Some(Event::OfferAccepted(e)) => ("OfferAccepted", Some(&e.driver), Some(e.epoch)),
        Some(Event::OfferDeclined(e)) => ("OfferDeclined", Some(&e.driver), Some(e.epoch)),
        Some(Event::OfferExpired(e)) => ("OfferExpired", Some(&e.driver), Some(e.epoch)),
        Some(Event::DriverArrived(_)) => ("DriverArrived", None, None),
        Some(Event::Started(_)) => ("TripStarted", None, None),
        Some(Event::DestinationChanged(_)) => ("DestinationChanged", None, None),
        Some(Event::StopReached(_)) => ("StopReached", None, None),
        Some(Event::StopLeft(_)) => ("StopLeft", None, None),
        Some(Event::Doubted(_)) => ("TripDoubted", None, None),
        Some(Event::DriverKept(_)) => ("DriverKept", None, None),
        Some(Event::PaymentUnconfirmed(_)) => ("PaymentUnconfirmed", None, None),
        Some(Event::PaymentMethodChanged(_)) => ("PaymentMethodChanged", None, None),
        Some(Event::Completed(_)) => ("TripCompleted", None, None),
        Some(Event::Cancelled(e)) => ("TripCancelled", Some(&e.driver), None),
        Some(Event::Released(e)) => ("TripReleased", Some(&e.driver), None),
        Some(Event::Exchanged(e)) => ("TripExchanged", Some(&e.former_driver), Some(e.epoch)),
        Some(Event::Expired(_)) => ("TripExpired", None, None),
    }
}

/// The driver whose offer or trip an event is about. After an exchange this is the driver who had
/// the trip before; the trip after the event names the new one. A promise is neither: its driver
/// gets a message.
pub fn named_driver(event: &TripEvent) -> Option<&str> {
    if let Some(Event::Moved(moved)) = &event.event {
        return non_empty(moved.offered_driver.as_str());
    }
    if let Some(Event::Started(_) | Event::Completed(_)) = &event.event {
        return non_empty(event.displaced_driver.as_str());
    }
    if let Some(
        Event::Edited(TripEdited { former_state, .. })
        | Event::Overdue(TripOverdue { former_state, .. }),
    ) = event.event
        && former_state == State::Scheduled as i32
    {
        return None;
    }
    if let Some(
        Event::Promised(_)
        | Event::PromiseConfirmed(_)
        | Event::PromiseEnded(_)
        | Event::PickupReminded(_),
    ) = event.event
    {
        return None;
    }
    parts(event.event.as_ref()).1
}

/// A dispatch decision: the chosen driver and the alternatives.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct DecisionView {
    /// The id of the decision.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    pub trip: String,
    /// The id of the city.
    #[schemars(example = &"sf")]
    pub city: String,
    /// When it was made, by the city's clock.
    pub occurred_at: Option<Timestamp>,
    /// The dispatch policy.
    #[schemars(example = &"batched")]
    pub policy: String,
    /// The version of the policy.
    #[schemars(example = 1)]
    pub policy_version: i32,
    /// The number of the matching window.
    #[schemars(example = 8_812)]
    pub window: i64,
    /// The number of open requests in the window.
    #[schemars(example = 6)]
    pub window_requests: i32,
    /// The chosen driver; null when none was chosen.
    #[schemars(with = "Option<Uuid>")]
    pub driver: Option<String>,
    /// The drivers that were considered, with the lowest cost first.
    pub considered: Vec<ConsideredView>,
    /// The driver who had the trip before a swap; null when the trip had none.
    #[schemars(with = "Option<Uuid>")]
    pub held_driver: Option<String>,
    /// The swap that the decision is part of; null for an offer.
    #[schemars(with = "Option<Uuid>")]
    pub exchange: Option<String>,
    /// An explanation in sentences.
    #[schemars(example = ["Driver 0198 was the nearest free one: 3 minutes away."])]
    pub words: Vec<String>,
}

/// A driver that was considered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ConsideredView {
    /// The id of the driver.
    #[schemars(with = "Uuid")]
    pub driver: String,
    /// Estimated drive to the pickup, seconds.
    #[schemars(example = 180)]
    pub eta_s: i32,
    /// Straight-line distance to the pickup, metres.
    #[schemars(example = 900)]
    pub distance_m: i32,
    /// The age of the driver's position, milliseconds.
    #[schemars(example = 1_200)]
    pub position_age_ms: i32,
    /// The cost that the policy calculated, in milliseconds of driving time.
    #[schemars(example = 180_000)]
    pub cost_ms: i64,
}

impl From<DecisionMade> for DecisionView {
    fn from(decision: DecisionMade) -> Self {
        Self {
            id: resource_id(&decision.decision),
            trip: resource_id(&decision.trip),
            city: decision.city,
            occurred_at: instant(decision.occur_time),
            policy: decision.policy,
            policy_version: decision.policy_version,
            window: decision.window,
            window_requests: decision.window_requests,
            driver: optional_resource_id(&decision.driver),
            considered: decision.considered.iter().map(Into::into).collect(),
            held_driver: optional_resource_id(&decision.held_driver),
            exchange: optional_resource_id(&decision.exchange),
            words: Vec::new(),
        }
    }
}

impl From<&ConsideredDriver> for ConsideredView {
    fn from(driver: &ConsideredDriver) -> Self {
        Self {
            driver: resource_id(&driver.driver),
            eta_s: driver.eta_s,
            distance_m: driver.distance_m,
            position_age_ms: driver.position_age_ms,
            cost_ms: driver.cost_ms,
        }
    }
}

/// The status of the system.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct StatusView {
    /// The status of each service.
    pub peers: Vec<PeerView>,
    /// The status of each city in dispatch.
    pub cities: Vec<CityView>,
    /// The number of rider sessions in this replica.
    pub rider_sessions: usize,
    /// The number of driver sessions in this replica.
    pub driver_sessions: usize,
    /// Pings that full queues have dropped since the start.
    pub pings_dropped: u64,
}

/// Whether a service is serving.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PeerView {
    /// The name of the service.
    #[schemars(example = &"trip")]
    pub name: &'static str,
    /// Whether its health check says that it is serving.
    pub serving: bool,
    /// The result of the health check otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(example = &"NOT_SERVING")]
    pub problem: Option<String>,
}

/// The status of a city in dispatch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct CityView {
    /// The id of the city.
    #[schemars(example = &"sf")]
    pub city: String,
    /// Why the status is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(example = &"DEPENDENCY_UNAVAILABLE")]
    pub problem: Option<String>,
    /// Trips that wait for a driver.
    pub open_requests: Vec<OpenRequestView>,
    /// The number of matching windows since this dispatch replica took over the city.
    pub windows: i64,
    /// Duration of the last window, milliseconds.
    #[schemars(example = 12)]
    pub last_window_ms: Option<i64>,
    /// The dispatch policy.
    #[schemars(example = &"batched")]
    pub policy: String,
    /// When dispatch last loaded the open trips from the trip service.
    pub rebuilt_at: Option<Timestamp>,
}

/// A trip that waits for a driver.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OpenRequestView {
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    pub trip: String,
    /// When it was requested, by the city's clock.
    pub created_at: Option<Timestamp>,
    /// The number of drivers who get no further offer of this trip.
    pub excluded_drivers: i32,
}

impl From<GetCityStatusResponse> for CityView {
    fn from(status: GetCityStatusResponse) -> Self {
        let open = status.open_requests.iter().map(|request| OpenRequestView {
            trip: resource_id(&request.trip),
            created_at: instant(request.create_time),
            excluded_drivers: request.excluded_drivers,
        });
        Self {
            open_requests: open.collect(),
            problem: None,
            windows: status.windows,
            last_window_ms: status
                .last_window
                .map(|took| took.seconds * 1000 + i64::from(took.nanos) / 1_000_000),
            policy: status.policy,
            rebuilt_at: instant(status.rebuild_time),
            city: status.city,
        }
    }
}

impl CityView {
    pub fn unknown(city: String, problem: String) -> Self {
        Self {
            city,
            problem: Some(problem),
            open_requests: Vec::new(),
            windows: 0,
            last_window_ms: None,
            policy: String::new(),
            rebuilt_at: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use hexcab_proto::trip::v1::TripExchanged;

    use super::*;

    #[test]
    fn an_exchange_shows_the_driver_who_has_the_trip_after_it() {
        let [new, former] = [1, 2].map(|id| format!("drivers/{}", Uuid::from_u128(id)));
        let exchanged = TripExchanged {
            driver: new.clone(),
            former_driver: former.clone(),
            ..TripExchanged::default()
        };
        let event = TripEvent {
            event: Some(Event::Exchanged(exchanged)),
            ..TripEvent::default()
        };
        assert_eq!(EventView::from(&event).driver, optional_resource_id(&new));
        assert_eq!(named_driver(&event), Some(former.as_str()));
    }
}
