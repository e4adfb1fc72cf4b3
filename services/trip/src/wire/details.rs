//! Converts who rides, the places, the stops and the extras of a trip to protos.

use hexcab_proto::{convert::to_timestamp, trip::v1 as proto};
use hexcab_types::Money;

use crate::domain::{Extra, Order, Passenger, Place, Trip};

pub fn passenger(passenger: &Passenger) -> proto::Passenger {
    proto::Passenger {
        name: passenger.name.clone(),
        phone: passenger.phone.clone(),
    }
}

pub fn place(place: &Place) -> proto::Place {
    proto::Place {
        name: place.name.clone(),
        address: place.address.clone(),
        entrance: place.entrance.clone(),
        note: place.note.clone(),
    }
}

pub fn stops(trip: &Trip) -> Vec<proto::Stop> {
    let order = &trip.order;
    let visits = trip.stop_visits();
    order
        .journey
        .stops
        .iter()
        .enumerate()
        .map(|(index, stop)| proto::Stop {
            point: Some(stop.point.into()),
            wait_s: stop.wait_s,
            place: order.places.stop(index).map(place),
            arrive_time: visits
                .get(index)
                .map(|visit| to_timestamp(visit.reached_at)),
            leave_time: visits
                .get(index)
                .and_then(|visit| visit.left_at)
                .map(to_timestamp),
        })
        .collect()
}

pub fn extras(trip: &Trip) -> Vec<proto::Extra> {
    let extra = |extra: &Extra| proto::Extra {
        kind: extra.kind.clone(),
        amount: Some(extra.amount.into()),
        label: extra.label.clone(),
    };
    trip.additions()
        .map(|additions| additions.extras.iter().map(extra).collect())
        .unwrap_or_default()
}

/// What the rounding of cash added, or `None` if it changed nothing.
pub fn rounding(trip: &Trip) -> Option<Money> {
    let minor = trip.additions()?.rounding_minor;
    (minor != 0).then(|| Money::new(minor, trip.order.fare.currency))
}

/// The driver's part of the price, without extras. After the end, that of the taximeter's amount
/// replaces the estimate.
pub fn driver_pay(trip: &Trip) -> Money {
    match (trip.order.meter, trip.driver_due().zip(trip.additions())) {
        (Some(_), Some((due, additions))) => {
            Money::new(due.minor - additions.extras_minor(), due.currency)
        }
        (None, _) | (_, None) => trip.order.driver_pay,
    }
}

/// The tax rate of a trip on account or with a corrected rate, or 0.
pub fn billed_tax_bp(order: &Order) -> i32 {
    let quoted = order.tax_rate;
    let rate = quoted.map(|quoted| order.meter.map_or(quoted, |terms| terms.tax));
    rate.map_or(0, |rate| rate.0.cast_signed())
}
