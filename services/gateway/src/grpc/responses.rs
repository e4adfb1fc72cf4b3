//! Converts the views that handlers return to protobuf. This file has the parts that several share.

mod account;
mod city;
mod driver;
mod payment;
mod quote;
pub(super) mod session;
mod trip;

use hexcab_proto::{
    common::v1::{Billing, BillingField, LatLng, Money},
    convert::{self, EnumText},
    trip::v1::{Extra, Passenger, Place, Stop},
};
use hexcab_types::{
    Timestamp,
    id::{CustomerId, DeskId, VoucherId},
};

use crate::views::{
    MoneyView, PointView,
    billing::{BillingFieldView, BillingView},
    cost::ExtraView,
    place::{PassengerView, PlaceView, StopView},
};

pub(super) trait IntoProto {
    type Proto;

    fn into_proto(self) -> Self::Proto;
}

/// The resource name of an id, or the empty text.
pub(super) fn name(collection: &str, id: Option<String>) -> String {
    id.map(|id| format!("{collection}/{id}"))
        .unwrap_or_default()
}

/// The number of an enum's value, by its name in a view.
fn number<T: EnumText + Into<i32>>(text: &str) -> i32 {
    T::from_text(text).map_or(0, Into::into)
}

fn lat_lng(lat: f64, lon: f64) -> LatLng {
    LatLng {
        lat_e7: (lat * 1e7).round() as i32,
        lon_e7: (lon * 1e7).round() as i32,
    }
}

impl<T: IntoProto> IntoProto for Option<T> {
    type Proto = Option<T::Proto>;

    fn into_proto(self) -> Self::Proto {
        self.map(T::into_proto)
    }
}

impl<T: IntoProto> IntoProto for Vec<T> {
    type Proto = Vec<T::Proto>;

    fn into_proto(self) -> Self::Proto {
        self.into_iter().map(T::into_proto).collect()
    }
}

impl IntoProto for Timestamp {
    type Proto = prost_types::Timestamp;

    fn into_proto(self) -> Self::Proto {
        convert::to_timestamp(self)
    }
}

impl IntoProto for PointView {
    type Proto = LatLng;

    fn into_proto(self) -> Self::Proto {
        lat_lng(self.lat, self.lon)
    }
}

impl IntoProto for MoneyView {
    type Proto = Money;

    fn into_proto(self) -> Self::Proto {
        Money {
            currency_code: self.currency,
            amount_minor: self.amount_minor,
        }
    }
}

impl IntoProto for PlaceView {
    type Proto = Place;

    fn into_proto(self) -> Self::Proto {
        self.into()
    }
}

impl IntoProto for StopView {
    type Proto = Stop;

    fn into_proto(self) -> Self::Proto {
        Stop {
            point: Some(lat_lng(self.lat, self.lon)),
            wait_s: self.wait_s,
            place: self.place.into_proto(),
            arrive_time: None,
            leave_time: None,
        }
    }
}

impl IntoProto for PassengerView {
    type Proto = Passenger;

    fn into_proto(self) -> Self::Proto {
        Passenger {
            name: self.name,
            phone: self.phone.unwrap_or_default(),
        }
    }
}

impl IntoProto for ExtraView {
    type Proto = Extra;

    fn into_proto(self) -> Self::Proto {
        Extra {
            kind: self.kind,
            label: self.label,
            amount: self.amount.into_proto(),
        }
    }
}

impl IntoProto for BillingView {
    type Proto = Billing;

    fn into_proto(self) -> Self::Proto {
        Billing {
            customer: name(CustomerId::COLLECTION, Some(self.customer)),
            cost_centre: self.cost_centre.unwrap_or_default(),
            fields: self.fields.into_proto(),
            voucher: name(VoucherId::COLLECTION, self.voucher),
            desk: name(DeskId::COLLECTION, self.desk),
        }
    }
}

impl IntoProto for BillingFieldView {
    type Proto = BillingField;

    fn into_proto(self) -> Self::Proto {
        BillingField {
            label: self.label,
            value: self.value,
        }
    }
}
