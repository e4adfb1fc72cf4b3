//! Converts the views of quotes.

use hexcab_proto::gateway::v1 as proto;
use hexcab_types::id::QuoteId;

use super::{IntoProto, lat_lng, name};
use crate::views::quote::{LineView, QuoteView, QuotedStop};

impl IntoProto for QuoteView {
    type Proto = proto::Quote;

    fn into_proto(self) -> Self::Proto {
        proto::Quote {
            name: name(QuoteId::COLLECTION, Some(self.id)),
            city: self.city,
            product: self.product,
            pickup: self.pickup.into_proto(),
            dropoff: self.dropoff.into_proto(),
            stops: self.stops.into_proto(),
            passenger_count: self.passengers,
            luggage_count: self.luggage,
            price: self.price.into_proto(),
            is_estimate: self.is_estimate,
            pickup_time: self.pickup_at.into_proto(),
            needs: self.needs,
            is_suitable_online: self.is_suitable_online,
            lines: self.lines.into_proto(),
            surge_bp: self.surge_bp,
            surge_amount: self.surge_amount.into_proto(),
            duration_s: self.duration_s,
            promised_duration_s: self.promised_duration_s,
            distance_m: self.distance_m,
            expire_time: self.expires_at.into_proto(),
            token: self.token,
        }
    }
}

impl IntoProto for QuotedStop {
    type Proto = proto::QuotedStop;

    fn into_proto(self) -> Self::Proto {
        proto::QuotedStop {
            point: Some(lat_lng(self.lat, self.lon)),
            wait_s: self.wait_s,
        }
    }
}

impl IntoProto for LineView {
    type Proto = proto::PriceLine;

    fn into_proto(self) -> Self::Proto {
        proto::PriceLine {
            label: self.label,
            amount: self.amount.into_proto(),
        }
    }
}
