//! Converts the views of cities, places, routes and surge.

use hexcab_proto::{common::v1::Turn, gateway::v1 as proto};
use hexcab_types::id::SnapshotId;

use super::{IntoProto, lat_lng, name};
use crate::{
    lookups::{
        places::{FoundPlaces, PlaceView},
        served_cities::{ServedCity, ServedExtra, ServedNeed, ServedProduct},
    },
    routes::ride::city::AnonymousDriver,
    views::{
        quote::{SurgeCellView, SurgeView},
        turn::TurnView,
    },
};

impl IntoProto for ServedCity {
    type Proto = proto::City;

    fn into_proto(self) -> Self::Proto {
        proto::City {
            id: self.id,
            name: self.name,
            time_zone: self.time_zone,
            country: self.country.unwrap_or_default(),
            products: self.products.into_proto(),
            needs: self.needs.into_proto(),
            has_queues: self.has_queues,
            limits_shifts: self.limits_shifts,
            cards: self.cards,
            cash: self.cash,
            cash_step_minor: self.cash_step_minor,
            terminal: self.terminal,
            street_rides: self.street_rides,
            extras: self.extras.into_proto(),
            book_ahead_s: self.book_ahead_s,
        }
    }
}

impl IntoProto for ServedProduct {
    type Proto = proto::Product;

    fn into_proto(self) -> Self::Proto {
        proto::Product {
            id: self.id,
            name: self.name,
            seats: self.seats.into(),
            cancellation_fee: Some(self.cancellation_fee.into_proto()),
            free_cancellation_s: self.free_cancellation_s,
        }
    }
}

impl IntoProto for ServedNeed {
    type Proto = proto::Need;

    fn into_proto(self) -> Self::Proto {
        proto::Need {
            id: self.id,
            names: self.names.into_iter().collect(),
        }
    }
}

impl IntoProto for ServedExtra {
    type Proto = proto::ExtraKind;

    fn into_proto(self) -> Self::Proto {
        proto::ExtraKind {
            id: self.id,
            name: self.name,
            max: Some(self.max.into_proto()),
        }
    }
}

impl IntoProto for FoundPlaces {
    type Proto = proto::SearchPlacesResponse;

    fn into_proto(self) -> Self::Proto {
        proto::SearchPlacesResponse {
            places: self.places.into_proto(),
            attribution: self.attribution.to_owned(),
        }
    }
}

impl IntoProto for PlaceView {
    type Proto = proto::FoundPlace;

    fn into_proto(self) -> Self::Proto {
        proto::FoundPlace {
            kind: self.kind.to_owned(),
            name: self.name,
            area: self.area.unwrap_or_default(),
            category: self.category.unwrap_or_default(),
            point: Some(lat_lng(self.lat, self.lon)),
            distance_m: self.distance_m,
            is_estimated: self.is_estimated,
            unknown_number: self.unknown_number.unwrap_or_default(),
            unknown_words: self.unknown_words.unwrap_or_default(),
            flat: self.flat.unwrap_or_default(),
            has_scheduled_flights: self.has_scheduled_flights,
        }
    }
}

impl IntoProto for TurnView {
    type Proto = Turn;

    fn into_proto(self) -> Self::Proto {
        Turn {
            kind: self.kind,
            modifier: self.modifier.unwrap_or_default(),
            street: self.street,
            exit: self.exit.unwrap_or_default(),
            distance_m: self.distance_m,
            line_index: self.line_index,
        }
    }
}

impl IntoProto for AnonymousDriver {
    type Proto = proto::NearbyDriver;

    fn into_proto(self) -> Self::Proto {
        proto::NearbyDriver {
            position: Some(lat_lng(self.lat, self.lon)),
            heading_deg: self.heading_deg,
            age_ms: self.age_ms,
            eta_s: self.eta_s,
        }
    }
}

impl IntoProto for SurgeView {
    type Proto = proto::GetSurgeResponse;

    fn into_proto(self) -> Self::Proto {
        proto::GetSurgeResponse {
            snapshot: name(SnapshotId::COLLECTION, self.snapshot),
            create_time: self.created_at.into_proto(),
            cells: self.cells.into_proto(),
        }
    }
}

impl IntoProto for SurgeCellView {
    type Proto = proto::SurgeCell;

    fn into_proto(self) -> Self::Proto {
        proto::SurgeCell {
            cell: self.cell,
            surge_bp: self.surge_bp,
            demand: self.demand,
            supply: self.supply,
            corners: self.corners.into_proto(),
        }
    }
}
