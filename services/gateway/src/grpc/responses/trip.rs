//! Converts the views of trips.

use hexcab_proto::{
    gateway::v1 as proto,
    trip::v1::{CancelReason, CancelledBy, PaymentMethod, State, TrackFinding},
};
use hexcab_types::id::{
    CardId, DecisionId, DriverId, OperatorId, QuoteId, RiderId, SeriesId, TripId,
};

use super::{IntoProto, lat_lng, name, number};
use crate::views::{
    driver::{DriverProfileView, RiderVehicleView},
    evidence::EvidenceView,
    trip::{
        CancellationView, DriverPositionView, MeterView, OpenOfferView, OperatorTripView,
        PromiseView, TripView,
    },
};

impl IntoProto for TripView {
    type Proto = proto::Trip;

    fn into_proto(self) -> Self::Proto {
        proto::Trip {
            name: name(TripId::COLLECTION, Some(self.id)),
            city: self.city,
            product: self.product,
            state: number::<State>(self.state),
            version: self.version,
            epoch: self.epoch,
            pickup: self.pickup.into_proto(),
            dropoff: self.dropoff.into_proto(),
            pickup_place: self.order.pickup_place.into_proto(),
            dropoff_place: self.order.dropoff_place.into_proto(),
            stops: self.order.stops.into_proto(),
            passenger_count: self.order.passengers,
            luggage_count: self.order.luggage,
            passenger: self.passenger.into_proto(),
            passenger_name: self.passenger_name.unwrap_or_default(),
            needs_code: self.needs_code,
            is_street_ride: self.is_street_ride,
            waits_for_call: self.waits_for_call,
            car_changed: self.car_changed,
            driver_earns: self.driver_earns.into_proto(),
            pickup_time: self.pickup_at.into_proto(),
            payment_method: number::<PaymentMethod>(self.payment_method),
            billing: self.billing.into_proto(),
            fare: self.fare.into_proto(),
            meter: self.meter.into_proto(),
            waiting_fee: self.waiting_fee.into_proto(),
            extras: self.extras.into_proto(),
            rounding: self.rounding.into_proto(),
            charge: self.charge.into_proto(),
            note_to_driver: self.note_to_driver.unwrap_or_default(),
            needs: self.needs,
            promise: self.promise.into_proto(),
            series: name(SeriesId::COLLECTION, self.series),
            driver: name(DriverId::COLLECTION, self.driver),
            driver_position: self.driver_position.into_proto(),
            driver_profile: self.driver_profile.into_proto(),
            card: name(CardId::COLLECTION, self.card),
            start_code: self.start_code.unwrap_or_default(),
            cancellation: self.cancellation.into_proto(),
            evidence: self.evidence.into_proto(),
            is_payment_unconfirmed: self.is_payment_unconfirmed,
            is_in_doubt: self.is_in_doubt,
            create_time: self.created_at.into_proto(),
            update_time: self.updated_at.into_proto(),
            accept_time: self.accepted_at.into_proto(),
            arrive_time: self.arrived_at.into_proto(),
            start_time: self.started_at.into_proto(),
            end_time: self.ended_at.into_proto(),
            request_expire_time: self.request_expires_at.into_proto(),
            no_show_time: self.no_show_at.into_proto(),
            paid_waiting_time: self.paid_waiting_at.into_proto(),
            waiting_per_minute: self.waiting_per_minute.into_proto(),
            reached_stops: self.reached_stops,
            is_at_stop: self.is_at_stop,
            metered_min: self.metered_min.into_proto(),
            metered_max: self.metered_max.into_proto(),
            unpaid: self.unpaid.into_proto(),
            trace_id: self.trace_id.unwrap_or_default(),
        }
    }
}

impl IntoProto for MeterView {
    type Proto = proto::Meter;

    fn into_proto(self) -> Self::Proto {
        proto::Meter {
            limit: self.limit.into_proto(),
            is_by_way: self.is_by_way,
        }
    }
}

impl IntoProto for PromiseView {
    type Proto = proto::Promise;

    fn into_proto(self) -> Self::Proto {
        proto::Promise {
            driver: name(DriverId::COLLECTION, Some(self.driver)),
            confirmed: self.confirmed,
            confirm_until_time: self.confirm_until.into_proto(),
        }
    }
}

impl IntoProto for CancellationView {
    type Proto = proto::Cancellation;

    fn into_proto(self) -> Self::Proto {
        proto::Cancellation {
            by: number::<CancelledBy>(self.by),
            reason: number::<CancelReason>(self.reason),
            fee: self.fee.into_proto(),
        }
    }
}

impl IntoProto for DriverPositionView {
    type Proto = proto::DriverPosition;

    fn into_proto(self) -> Self::Proto {
        proto::DriverPosition {
            position: Some(lat_lng(self.lat, self.lon)),
            heading_deg: self.heading_deg,
            age_ms: self.age_ms,
            eta_s: self.eta_s,
        }
    }
}

impl IntoProto for DriverProfileView {
    type Proto = proto::DriverProfile;

    fn into_proto(self) -> Self::Proto {
        proto::DriverProfile {
            first_name: self.first_name,
            vehicle: self.vehicle.into_proto(),
        }
    }
}

impl IntoProto for RiderVehicleView {
    type Proto = proto::Car;

    fn into_proto(self) -> Self::Proto {
        proto::Car {
            plate: self.plate,
            make: self.make,
            model: self.model,
            colour: self.colour,
        }
    }
}

impl IntoProto for EvidenceView {
    type Proto = proto::Evidence;

    fn into_proto(self) -> Self::Proto {
        proto::Evidence {
            finding: number::<TrackFinding>(self.finding),
            driven_m: self.driven_m,
            estimated_m: self.estimated_m,
            missing_s: self.missing_s,
            distance_m: self.distance_m,
            waited_s: self.waited_s,
            away_s: self.away_s,
            faked_positions: self.faked_positions,
            is_overruled: self.is_overruled,
            waived: self.waived.into_proto(),
        }
    }
}

impl IntoProto for OperatorTripView {
    type Proto = (proto::Trip, proto::OfficeDetails);

    fn into_proto(self) -> Self::Proto {
        let office = proto::OfficeDetails {
            rider: name(RiderId::COLLECTION, Some(self.rider)),
            rider_name: self.rider_name.unwrap_or_default(),
            offer: self.offer.into_proto(),
            excluded_drivers: self
                .excluded_drivers
                .into_iter()
                .map(|id| name(DriverId::COLLECTION, Some(id)))
                .collect(),
            quote: name(QuoteId::COLLECTION, self.quote),
            driver_pay: self.driver_pay.into_proto(),
            driver_due: self.driver_due.into_proto(),
            tax: self.tax.into_proto(),
            booked_by: name(OperatorId::COLLECTION, self.booked_by),
            completed_by: name(OperatorId::COLLECTION, self.completed_by),
            note: self.note.unwrap_or_default(),
            traceparent: self.traceparent.unwrap_or_default(),
        };
        (self.trip.into_proto(), office)
    }
}

impl IntoProto for OpenOfferView {
    type Proto = proto::OpenOffer;

    fn into_proto(self) -> Self::Proto {
        proto::OpenOffer {
            driver: name(DriverId::COLLECTION, Some(self.driver)),
            epoch: self.epoch,
            expire_time: self.expires_at.into_proto(),
            decision: name(DecisionId::COLLECTION, self.decision),
            pickup_eta_s: self.pickup_eta_s,
            pickup_distance_m: self.pickup_distance_m,
        }
    }
}
