//! Converts the views of sign-ins and drivers' profiles.

use hexcab_proto::{
    gateway::v1 as proto,
    identity::v1::{DriverState, PhotoState, PhotoSubject},
};
use hexcab_types::id::DriverId;

use super::{IntoProto, name, number};
use crate::views::{
    accounts::sign_in::{CodeView, TokensView},
    driver::{DocumentView, DriverView, NewNameView, ObstacleView, VehicleView},
    photo::PhotoView,
};

impl IntoProto for CodeView {
    type Proto = proto::SendCodeResponse;

    fn into_proto(self) -> Self::Proto {
        proto::SendCodeResponse {
            phone: self.phone,
            expires_in_s: self.expires_in_s,
        }
    }
}

impl IntoProto for TokensView {
    type Proto = proto::Tokens;

    fn into_proto(self) -> Self::Proto {
        proto::Tokens {
            access_token: self.access_token,
            access_expires_in_s: self.access_expires_in_s,
            refresh_token: self.refresh_token,
            refresh_expires_in_s: self.refresh_expires_in_s,
        }
    }
}

impl IntoProto for DriverView {
    type Proto = proto::Driver;

    fn into_proto(self) -> Self::Proto {
        proto::Driver {
            name: name(DriverId::COLLECTION, Some(self.id)),
            phone: self.phone,
            state: number::<DriverState>(self.state),
            obstacles: self.obstacles.into_proto(),
            first_name: self.first_name.unwrap_or_default(),
            last_name: self.last_name.unwrap_or_default(),
            new_name: self.new_name.into_proto(),
            vehicles: self.vehicles.into_proto(),
            vehicle_in_use: self.vehicle_in_use.unwrap_or_default(),
            documents: self.documents.into_proto(),
            photos: self.photos.into_proto(),
            suspension_reason: self.suspension_reason.unwrap_or_default(),
            version: self.version,
            create_time: self.created_at.into_proto(),
        }
    }
}

impl IntoProto for ObstacleView {
    type Proto = proto::Obstacle;

    fn into_proto(self) -> Self::Proto {
        proto::Obstacle {
            reason: self.reason,
            detail: self.detail,
        }
    }
}

impl IntoProto for NewNameView {
    type Proto = proto::NewName;

    fn into_proto(self) -> Self::Proto {
        proto::NewName {
            first_name: self.first_name,
            last_name: self.last_name.unwrap_or_default(),
        }
    }
}

impl IntoProto for VehicleView {
    type Proto = proto::Vehicle;

    fn into_proto(self) -> Self::Proto {
        proto::Vehicle {
            plate: self.plate,
            make: self.make,
            model: self.model,
            colour: self.colour,
            seats: self.seats,
            products: self.products,
            wheelchair_access: self.wheelchair_access,
            features: self.features,
            approved: self.approved,
        }
    }
}

impl IntoProto for DocumentView {
    type Proto = proto::Document;

    fn into_proto(self) -> Self::Proto {
        proto::Document {
            kind: self.kind,
            number: self.number,
            expire_date: self
                .expires_on
                .map(|day| day.to_string())
                .unwrap_or_default(),
            approved: self.approved,
        }
    }
}

impl IntoProto for PhotoView {
    type Proto = proto::Photo;

    fn into_proto(self) -> Self::Proto {
        proto::Photo {
            name: name("photos", Some(self.id)),
            subject: number::<PhotoSubject>(self.subject),
            document: self.document.unwrap_or_default(),
            plate: self.plate.unwrap_or_default(),
            state: number::<PhotoState>(self.state),
            rejection_reason: self.rejection_reason.unwrap_or_default(),
            create_time: self.created_at.into_proto(),
            keep_until_time: self.kept_until.into_proto(),
        }
    }
}
