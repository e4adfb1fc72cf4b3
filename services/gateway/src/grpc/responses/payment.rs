//! Converts the views of payments and receipts.

use hexcab_proto::{
    gateway::v1 as proto,
    payment::v1::{AnswerState, ChargeKind, IntentState, PricedBy, ReceiptKind},
    trip::v1::PaymentMethod,
};
use hexcab_types::id::{CardId, ChargeId, ReceiptId, RefundId, TripId};

use super::{IntoProto, lat_lng, name, number};
use crate::views::{
    money::{ChargeView, ConfirmView, IntentView, RefundView},
    payments::{
        card::CardView,
        receipt::{
            CompanyView, CreditNoteView, ReceiptLineView, ReceiptPlaceView, ReceiptRideView,
            ReceiptRouteView, ReceiptStopView, ReceiptView,
        },
    },
};

impl IntoProto for IntentView {
    type Proto = proto::Payment;

    fn into_proto(self) -> Self::Proto {
        proto::Payment {
            state: number::<IntentState>(self.state),
            method: number::<PaymentMethod>(self.method),
            card: self.card.into_proto(),
            held: self.held.into_proto(),
            captured: self.captured.into_proto(),
            charge: self.charge.into_proto(),
            owed: self.owed.into_proto(),
            refunded: self.refunded.into_proto(),
            decline_code: self.decline_code.unwrap_or_default(),
            confirm: self.confirm.into_proto(),
            charges: self.charges.into_proto(),
            refunds: self.refunds.into_proto(),
        }
    }
}

impl IntoProto for CardView {
    type Proto = proto::Card;

    fn into_proto(self) -> Self::Proto {
        proto::Card {
            name: name(CardId::COLLECTION, Some(self.id)),
            brand: self.brand,
            last4: self.last4,
            expiry_month: self.expiry_month,
            expiry_year: self.expiry_year,
            is_default: self.is_default,
        }
    }
}

impl IntoProto for ConfirmView {
    type Proto = proto::Confirmation;

    fn into_proto(self) -> Self::Proto {
        proto::Confirmation {
            url: self.url,
            expire_time: self.expires_at.into_proto(),
        }
    }
}

impl IntoProto for ChargeView {
    type Proto = proto::Charge;

    fn into_proto(self) -> Self::Proto {
        proto::Charge {
            name: name(ChargeId::COLLECTION, Some(self.id)),
            kind: number::<ChargeKind>(self.kind),
            amount: self.amount.into_proto(),
            state: number::<AnswerState>(self.state),
            decline_code: self.decline_code.unwrap_or_default(),
            create_time: self.created_at.into_proto(),
        }
    }
}

impl IntoProto for RefundView {
    type Proto = proto::Refund;

    fn into_proto(self) -> Self::Proto {
        proto::Refund {
            name: name(RefundId::COLLECTION, Some(self.id)),
            amount: self.amount.into_proto(),
            state: number::<AnswerState>(self.state),
            reason: self.reason,
            create_time: self.created_at.into_proto(),
        }
    }
}

impl IntoProto for ReceiptView {
    type Proto = proto::Receipt;

    fn into_proto(self) -> Self::Proto {
        proto::Receipt {
            name: name(ReceiptId::COLLECTION, Some(self.id)),
            kind: number::<ReceiptKind>(self.kind),
            number: self.number,
            issue_time: self.issued_at.into_proto(),
            trip: name(TripId::COLLECTION, Some(self.trip)),
            company: Some(self.company.into_proto()),
            carrier: self.carrier.into_proto(),
            lines: self.lines.into_proto(),
            total: self.total.into_proto(),
            tax: self.tax.into_proto(),
            taxed: self.taxed.into_proto(),
            tax_bp: self.tax_bp,
            payment_method: number::<PaymentMethod>(self.payment_method),
            owed: self.owed.into_proto(),
            receipt_number: self.receipt_number.unwrap_or_default(),
            ride: self.ride.into_proto(),
            passenger_name: self.passenger_name.unwrap_or_default(),
            route: self.route.into_proto(),
            tip: self.tip.into_proto(),
            credit_notes: self.credit_notes.into_proto(),
            page: self.page,
        }
    }
}

impl IntoProto for CompanyView {
    type Proto = proto::Company;

    fn into_proto(self) -> Self::Proto {
        proto::Company {
            name: self.name,
            address: self.address,
            tax_id: self.tax_id,
            contact: self.contact,
        }
    }
}

impl IntoProto for ReceiptLineView {
    type Proto = proto::ReceiptLine;

    fn into_proto(self) -> Self::Proto {
        proto::ReceiptLine {
            label: self.label,
            amount: self.amount.into_proto(),
            extra_kind: self.extra_kind.unwrap_or_default(),
        }
    }
}

impl IntoProto for ReceiptRideView {
    type Proto = proto::ReceiptRide;

    fn into_proto(self) -> Self::Proto {
        proto::ReceiptRide {
            city: self.city,
            product: self.product,
            start_time: self.started_at.into_proto(),
            end_time: self.ended_at.into_proto(),
            distance_m: self.distance_m,
            duration_s: self.duration_s,
            surge_bp: self.surge_bp,
            priced_by: number::<PricedBy>(self.priced_by.unwrap_or_default()),
        }
    }
}

impl IntoProto for ReceiptRouteView {
    type Proto = proto::ReceiptRoute;

    fn into_proto(self) -> Self::Proto {
        proto::ReceiptRoute {
            pickup: self.pickup.into_proto(),
            dropoff: self.dropoff.into_proto(),
            line: self.line.into_proto(),
            pickup_place: self.pickup_place.into_proto(),
            dropoff_place: self.dropoff_place.into_proto(),
            stops: self.stops.into_proto(),
            driver_first_name: self.driver_first_name.unwrap_or_default(),
            plate: self.plate.unwrap_or_default(),
        }
    }
}

impl IntoProto for ReceiptPlaceView {
    type Proto = proto::ReceiptPlace;

    fn into_proto(self) -> Self::Proto {
        proto::ReceiptPlace {
            name: self.name.unwrap_or_default(),
            address: self.address.unwrap_or_default(),
            entrance: self.entrance.unwrap_or_default(),
        }
    }
}

impl IntoProto for ReceiptStopView {
    type Proto = proto::ReceiptStop;

    fn into_proto(self) -> Self::Proto {
        proto::ReceiptStop {
            point: Some(lat_lng(self.lat, self.lon)),
            place: self.place.into_proto(),
        }
    }
}

impl IntoProto for CreditNoteView {
    type Proto = proto::CreditNote;

    fn into_proto(self) -> Self::Proto {
        proto::CreditNote {
            number: self.number,
            total: self.total.into_proto(),
            issue_time: self.issued_at.into_proto(),
            page: self.page,
        }
    }
}
