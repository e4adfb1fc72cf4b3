//! Converts trips and their events to protos, for responses and for published events.

mod details;
mod edit;
pub(crate) mod evidence;

use hexcab_proto::{convert::to_timestamp, trip::v1 as proto};
use hexcab_types::{
    CardId, DecisionId, DriverId, Money, OperatorId, SeriesId, TripId, id::FleetId,
};
use prost::Message as _;

use crate::domain::{
    Actor, Booking, Cancellation, CancelledBy, Commission, Completion, Event, Exchanged, Exclusion,
    ExclusionReason, Intervention, Offer, PaymentMethod, PromiseEnd, ReleasedBy, State, Trip,
    booked::booking,
};

impl From<&Trip> for proto::Trip {
    fn from(trip: &Trip) -> Self {
        let order = &trip.order;
        let progress = trip.state.progress();
        let acceptance = progress.acceptance();
        let arrival = progress.arrival();
        let ride = progress.ride();
        Self {
            name: trip.id.name(),
            city: order.city.to_string(),
            product: order.product.to_string(),
            rider: order.rider.name(),
            state: state(&trip.state).into(),
            version: trip.version,
            epoch: trip.offer_number,
            driver: name_or_empty(trip.driver()),
            offer: offer(&trip.state),
            pickup: Some(order.pickup.into()),
            dropoff: Some(order.dropoff.into()),
            tax_bp: details::billed_tax_bp(order),
            taxed_fees: order.taxed_fees,
            billing: order.billing.as_ref().map(Into::into),
            passenger: order.passenger.as_ref().map(details::passenger),
            pickup_place: order.places.pickup.as_ref().map(details::place),
            dropoff_place: order.places.dropoff.as_ref().map(details::place),
            stops: details::stops(trip),
            paid_waiting_time: trip.paid_waiting_from().map(to_timestamp),
            waiting_per_minute: order
                .waiting
                .map(|terms| terms.per_minute)
                .filter(|price| price.minor > 0 && order.meter.is_none())
                .map(Money::into),
            unpaid: trip.unpaid().map(Money::into),
            has_no_destination: order.journey.has_no_destination,
            passenger_count: order.journey.passenger_count.into(),
            luggage_count: order.journey.luggage_count.into(),
            // Payment's evidence against a chargeback must not claim that a code was entered.
            starts_without_code: order.starts_without_code
                || ride.is_some_and(|ride| ride.started_by.is_some()),
            is_street_ride: order.is_street_ride,
            waits_for_call: order.waits_for_call,
            extras: details::extras(trip),
            rounding: details::rounding(trip).map(Money::into),
            quote: order.quote.name(),
            fare: Some(order.fare.into()),
            charge: trip.charge().map(Money::into),
            start_code: order.start_code.as_str().to_owned(),
            cancellation: cancellation(&trip.state),
            completion: completion(&trip.state),
            excluded_drivers: trip
                .excluded
                .iter()
                .map(|exclusion| exclusion.driver.name())
                .collect(),
            exclusions: trip.excluded.iter().map(exclusion).collect(),
            request_expire_time: Some(to_timestamp(trip.request_expires_at)),
            create_time: Some(to_timestamp(trip.created_at)),
            update_time: Some(to_timestamp(trip.updated_at)),
            accept_time: acceptance.map(|acceptance| to_timestamp(acceptance.at)),
            arrive_time: arrival.map(|arrival| to_timestamp(arrival.at)),
            start_time: ride.map(|ride| to_timestamp(ride.at)),
            end_time: trip.state.ended_at().map(to_timestamp),
            traceparent: order.traceparent.clone().unwrap_or_default(),
            trip_duration_s: order.duration_s,
            trip_distance_m: order.distance_m,
            driver_pay: Some(details::driver_pay(trip).into()),
            tax: Some(trip.tax().into()),
            pickup_time: order.pickup_time.map(to_timestamp),
            payment_method: payment_method(order.payment_method).into(),
            card: order.card.map(CardId::name).unwrap_or_default(),
            note: order.note.clone().unwrap_or_default(),
            booked_by: order.booked_by.map(OperatorId::name).unwrap_or_default(),
            needs: trip.needs().names(),
            series: order.series.map(SeriesId::name).unwrap_or_default(),
            promise: promise(trip),
            meter: meter(trip),
            fleet: fleet_name(trip.fleet.as_ref()),
            evidence: trip.evidence.map(Into::into),
            is_payment_unconfirmed: trip.is_payment_unconfirmed,
            is_in_doubt: trip.is_in_doubt(),
            commissions: trip.commissions.iter().map(commission).collect(),
            waiting_fee: ride.map(|ride| ride.waiting_fee.into()),
            driver_due: trip.driver_due().map(Money::into),
            activate_time: order.search_begins_at().map(to_timestamp),
            stall_time: acceptance.map(|acceptance| to_timestamp(acceptance.state_deadline)),
            no_show_time: arrival.map(|arrival| to_timestamp(arrival.no_show_from)),
            exchange_limit_time: acceptance
                .map(|acceptance| to_timestamp(acceptance.exchange_until)),
            exchange_until_time: acceptance
                .filter(|acceptance| !acceptance.is_kept)
                .map(|acceptance| to_timestamp(acceptance.exchange_until)),
        }
    }
}

fn commission(commission: &Commission) -> proto::Commission {
    proto::Commission {
        handover: commission.handover.name(),
        debtor: fleet_name(commission.debtor.as_ref()),
        creditor: fleet_name(commission.creditor.as_ref()),
        rate_bp: commission.rate.0.cast_signed(),
    }
}

fn meter(trip: &Trip) -> Option<proto::Meter> {
    let terms = trip.order.meter?;
    Some(proto::Meter {
        hold: Some(terms.hold.into()),
        limit: Some(terms.limit.into()),
        tax_bp: terms.tax.0.cast_signed(),
        shown: trip.metered().map(|metered| metered.shown.into()),
        is_by_way: terms.is_by_way,
    })
}

/// Converts an event. `after` is the trip after it.
pub fn event(after: &Trip, event: &Event) -> proto::TripEvent {
    proto::TripEvent {
        trip: after.id.name(),
        version: after.version,
        occur_time: Some(to_timestamp(after.updated_at)),
        after: Some(after.into()),
        displaced_driver: displaced_driver(event),
        event: Some(event_body(event)),
    }
}

fn displaced_driver(event: &Event) -> String {
    if let Event::Started {
        former_state,
        arrival,
        ..
    } = event
    {
        return edit::former(former_state.as_deref(), arrival.acceptance.driver).1;
    }
    if let Event::Completed {
        settled: Some(settled),
        ride,
        ..
    } = event
    {
        return edit::former(Some(&settled.former_state), ride.arrival.acceptance.driver).1;
    }
    String::new()
}

/// Decodes a stored event and returns the trip after it.
pub fn trip_after(event: &[u8]) -> Option<proto::Trip> {
    proto::TripEvent::decode(event).ok()?.after
}

/// Decodes the stored event of an exchange and returns all its trips, each with its version after
/// the exchange.
pub fn exchanged_trips(event: &[u8]) -> Option<Vec<(TripId, i64)>> {
    let decoded = proto::TripEvent::decode(event).ok()?;
    let Some(proto::trip_event::Event::Exchanged(exchanged)) = decoded.event else {
        return None;
    };
    exchanged
        .trips
        .iter()
        .map(|trip| Some((TripId::from_name(&trip.trip).ok()?, trip.version)))
        .collect()
}

fn event_body(event: &Event) -> proto::trip_event::Event {
    use proto::trip_event::Event as Proto;
    match event {
        Event::Requested { .. } => Proto::Requested(proto::TripRequested {}),
        Event::Scheduled { .. } => Proto::Scheduled(proto::TripScheduled {}),
        Event::Activated { .. } | Event::Called { .. } => Proto::Activated(proto::TripActivated {}),
        Event::Promised {
            driver, given_by, ..
        } => {
            let (operator, note) = intervention(given_by.as_ref());
            Proto::Promised(proto::TripPromised {
                driver: driver.name(),
                operator,
                note,
            })
        }
        Event::PromiseConfirmed { driver, .. } => {
            Proto::PromiseConfirmed(proto::PromiseConfirmed {
                driver: driver.name(),
            })
        }
        Event::PromiseEnded { driver, by, .. } => Proto::PromiseEnded(promise_end(*driver, by)),
        Event::Moved(moved) => Proto::Moved(proto::TripMoved {
            from_time: moved.from.map(to_timestamp),
            driver: name_or_empty(moved.booking.promise.as_ref().map(|promise| promise.driver)),
            operator: moved.operator.map(OperatorId::name).unwrap_or_default(),
            offered_driver: name_or_empty(moved.offered_driver),
        }),
        Event::Edited(edited) => Proto::Edited(edit::edited(edited)),
        Event::Overdue { former_state, .. } => Proto::Overdue(edit::overdue(former_state)),
        Event::Doubted { may_be_driven, .. } => Proto::Doubted(proto::TripDoubted {
            may_be_driven: *may_be_driven,
        }),
        Event::DestinationChanged(changed) => {
            Proto::DestinationChanged(proto::DestinationChanged {
                by: match changed.by {
                    Actor::Rider(rider) => rider.name(),
                    Actor::Driver(driver) => driver.name(),
                    Actor::Operator(operator) => operator.name(),
                },
                former_fare: Some(changed.former_fare.into()),
            })
        }
        Event::DriverKept { operator, .. } => Proto::DriverKept(proto::DriverKept {
            operator: operator.name(),
        }),
        Event::Reminded { booking } => Proto::PickupReminded(proto::PickupReminded {
            driver: name_or_empty(booking.promise.as_ref().map(|promise| promise.driver)),
        }),
        Event::HandedOver {
            handover,
            from,
            fleet,
            ..
        } => Proto::HandedOver(proto::TripHandedOver {
            from_fleet: fleet_name(from.as_ref()),
            fleet: fleet_name(fleet.as_ref()),
            handover: handover.name(),
        }),
        Event::OfferMade { offer, chosen_by } => Proto::OfferMade(proto::OfferMade {
            driver: offer.driver.name(),
            epoch: offer.offer_number,
            operator: chosen_by
                .as_ref()
                .map(|by| by.operator.name())
                .unwrap_or_default(),
            note: chosen_by
                .as_ref()
                .map(|by| by.note.clone())
                .unwrap_or_default(),
        }),
        Event::OfferAccepted {
            driver,
            offer_number,
            ..
        } => Proto::OfferAccepted(proto::OfferAccepted {
            driver: driver.name(),
            epoch: *offer_number,
        }),
        Event::OfferDeclined {
            driver,
            offer_number,
        } => Proto::OfferDeclined(proto::OfferDeclined {
            driver: driver.name(),
            epoch: *offer_number,
        }),
        Event::OfferExpired {
            driver,
            offer_number,
            withdrawn_by,
        } => Proto::OfferExpired(proto::OfferExpired {
            driver: driver.name(),
            epoch: *offer_number,
            operator: withdrawn_by.map(OperatorId::name).unwrap_or_default(),
        }),
        Event::Arrived { .. } => Proto::DriverArrived(proto::DriverArrived {}),
        Event::Started {
            forced_by,
            former_state,
            arrival,
            ..
        } => {
            let (operator, note) = intervention(forced_by.as_ref());
            let (former_state, _) =
                edit::former(former_state.as_deref(), arrival.acceptance.driver);
            Proto::Started(proto::TripStarted {
                operator,
                note,
                former_state,
            })
        }
        Event::Completed { settled, ride, .. } => {
            let before = settled.as_ref().map(|settled| &settled.former_state);
            let (former_state, _) = edit::former(before, ride.arrival.acceptance.driver);
            Proto::Completed(proto::TripCompleted { former_state })
        }
        Event::StopReached { index, .. } => Proto::StopReached(proto::StopReached {
            index: *index as i32,
        }),
        Event::StopLeft { index, .. } => Proto::StopLeft(proto::StopLeft {
            index: *index as i32,
        }),
        Event::Cancelled {
            progress,
            offered_driver,
            ..
        } => {
            let driver = progress
                .acceptance()
                .map(|acceptance| acceptance.driver)
                .or(*offered_driver);
            Proto::Cancelled(proto::TripCancelled {
                driver: name_or_empty(driver),
            })
        }
        Event::Released { driver, by, .. } => Proto::Released(release_body(*driver, by)),
        Event::Exchanged(exchanged) => Proto::Exchanged(exchange_body(exchanged)),
        Event::Expired => Proto::Expired(proto::TripExpired {}),
        Event::PaymentUnconfirmed => Proto::PaymentUnconfirmed(proto::PaymentUnconfirmed {}),
        Event::PaymentMethodChanged { operator, .. } => {
            Proto::PaymentMethodChanged(proto::PaymentMethodChanged {
                operator: operator.name(),
            })
        }
    }
}

/// The operator and their reason, or empty texts.
fn intervention(by: Option<&Intervention>) -> (String, String) {
    by.map(|by| (by.operator.name(), by.note.clone()))
        .unwrap_or_default()
}

fn promise_end(driver: DriverId, by: &PromiseEnd) -> proto::PromiseEnded {
    use proto::PromiseEndReason as Reason;
    let (reason, operator) = match by {
        PromiseEnd::Withdrawn => (Reason::Withdrawn, None),
        PromiseEnd::NotConfirmed => (Reason::NotConfirmed, None),
        PromiseEnd::Busy => (Reason::Busy, None),
        PromiseEnd::Moved => (Reason::Moved, None),
        PromiseEnd::Operator(operator) => (Reason::Operator, Some(operator)),
    };
    let (operator, note) = intervention(operator);
    proto::PromiseEnded {
        driver: driver.name(),
        reason: reason.into(),
        operator,
        note,
    }
}

fn promise(trip: &Trip) -> Option<proto::Promise> {
    let State::Scheduled(Booking {
        promise: Some(promise),
        ..
    }) = &trip.state
    else {
        return None;
    };
    let confirm_until = booking::confirm_until(&trip.order).filter(|_| !promise.is_confirmed);
    Some(proto::Promise {
        driver: promise.driver.name(),
        create_time: Some(to_timestamp(promise.at)),
        confirmed: promise.is_confirmed,
        confirm_until_time: confirm_until.map(to_timestamp),
    })
}

fn exclusion(exclusion: &Exclusion) -> proto::Exclusion {
    let reason = match exclusion.reason {
        ExclusionReason::Declined => proto::ExclusionReason::Declined,
        ExclusionReason::TimedOut => proto::ExclusionReason::TimedOut,
        ExclusionReason::Released => proto::ExclusionReason::Released,
        ExclusionReason::PickupTimeout => proto::ExclusionReason::Stalled,
        ExclusionReason::Reassigned => proto::ExclusionReason::Reassigned,
        ExclusionReason::Exchanged => proto::ExclusionReason::Exchanged,
        ExclusionReason::Withdrawn => proto::ExclusionReason::Withdrawn,
    };
    proto::Exclusion {
        driver: exclusion.driver.name(),
        epoch: exclusion.offer_number,
        reason: reason.into(),
    }
}

fn exchange_body(exchanged: &Exchanged) -> proto::TripExchanged {
    let trip = |(trip, version, driver): &(TripId, i64, DriverId)| proto::ExchangedTrip {
        trip: trip.name(),
        version: *version,
        driver: driver.name(),
    };
    proto::TripExchanged {
        exchange: exchanged.exchange.name(),
        driver: exchanged.acceptance.driver.name(),
        epoch: exchanged.acceptance.offer_number,
        former_driver: name_or_empty(exchanged.former.map(|former| former.driver)),
        former_epoch: exchanged.former.map_or(0, |former| former.offer_number),
        compensation: exchanged.former.map(|former| former.compensation.into()),
        decision: exchanged.decision.map(DecisionId::name).unwrap_or_default(),
        pickup_eta_s: exchanged.pickup_eta_s,
        pickup_distance_m: exchanged.pickup_distance_m,
        trips: exchanged.trips.iter().map(trip).collect(),
    }
}

fn release_body(driver: DriverId, by: &ReleasedBy) -> proto::TripReleased {
    let (reason, operator, note) = match by {
        ReleasedBy::Driver => (proto::ReleaseReason::Driver, String::new(), ""),
        ReleasedBy::PickupTimeout => (proto::ReleaseReason::Stalled, String::new(), ""),
        ReleasedBy::Operator { operator, note } => (
            proto::ReleaseReason::Reassigned,
            operator.name(),
            note.as_str(),
        ),
    };
    proto::TripReleased {
        driver: driver.name(),
        reason: reason.into(),
        operator,
        note: note.to_owned(),
    }
}

const fn payment_method(method: PaymentMethod) -> proto::PaymentMethod {
    match method {
        PaymentMethod::Card => proto::PaymentMethod::Card,
        PaymentMethod::Cash => proto::PaymentMethod::Cash,
        PaymentMethod::Terminal => proto::PaymentMethod::Terminal,
        PaymentMethod::Account => proto::PaymentMethod::Account,
    }
}

fn state(state: &State) -> proto::State {
    match state {
        State::Scheduled(_) => proto::State::Scheduled,
        State::Requested => proto::State::Requested,
        State::Offered(_) => proto::State::Offered,
        State::EnRoute(_) => proto::State::EnRoute,
        State::Arrived(_) => proto::State::Arrived,
        State::InProgress(_) => proto::State::InProgress,
        State::Completed { .. } => proto::State::Completed,
        State::Cancelled { .. } => proto::State::Cancelled,
        State::Expired { .. } => proto::State::Expired,
    }
}

fn offer(state: &State) -> Option<proto::Offer> {
    let State::Offered(Offer {
        driver,
        offer_number,
        expires_at,
        decision,
        pickup_eta_s,
        pickup_distance_m,
    }) = state
    else {
        return None;
    };
    Some(proto::Offer {
        driver: driver.name(),
        epoch: *offer_number,
        expire_time: Some(to_timestamp(*expires_at)),
        decision: decision.map(DecisionId::name).unwrap_or_default(),
        pickup_eta_s: *pickup_eta_s,
        pickup_distance_m: *pickup_distance_m,
    })
}

fn completion(state: &State) -> Option<proto::Completion> {
    let State::Completed {
        completion: Some(Completion { operator, note }),
        ..
    } = state
    else {
        return None;
    };
    Some(proto::Completion {
        operator: operator.name(),
        note: note.clone(),
    })
}

fn cancellation(state: &State) -> Option<proto::Cancellation> {
    let State::Cancelled {
        cancellation: Cancellation { by, fee, .. },
        ..
    } = state
    else {
        return None;
    };
    use proto::{CancelReason as Reason, CancelledBy as By};
    let (operator, note) = by
        .operator_and_note()
        .map(|(operator, note)| (operator.name(), note))
        .unwrap_or_default();
    let replaced_by = by.replacement().map(TripId::name).unwrap_or_default();
    let (by, reason) = match by {
        CancelledBy::RiderChangedMind => (By::Rider, Reason::ChangedMind),
        CancelledBy::RiderWaitedTooLong => (By::Rider, Reason::WaitedTooLong),
        CancelledBy::PaymentDeclined => (By::System, Reason::PaymentDeclined),
        CancelledBy::RiderBusy => (By::System, Reason::RiderBusy),
        CancelledBy::NotCalled => (By::System, Reason::NotCalled),
        CancelledBy::Unconfirmed => (By::System, Reason::Unconfirmed),
        CancelledBy::NoShow => (By::Driver, Reason::NoShow),
        CancelledBy::Operator { .. } | CancelledBy::Replaced { .. } => {
            (By::Operator, Reason::Operator)
        }
    };
    Some(proto::Cancellation {
        by: by.into(),
        reason: reason.into(),
        fee: Some((*fee).into()),
        note,
        operator,
        replaced_by,
    })
}

fn fleet_name(fleet: Option<&FleetId>) -> String {
    fleet.map(FleetId::name).unwrap_or_default()
}

fn name_or_empty(driver: Option<DriverId>) -> String {
    driver.map(DriverId::name).unwrap_or_default()
}
