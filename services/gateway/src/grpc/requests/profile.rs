//! Reads a driver's application.

use hexcab_proto::gateway::v1 as proto;

use super::{each, optional_text, text};
use crate::{
    api::problem::Problem,
    routes::fleet::driver_profiles::{DocumentBody, ProfileBody, VehicleBody},
};

pub(crate) fn profile(sent: proto::SubmitProfileRequest) -> Result<ProfileBody, Problem> {
    Ok(ProfileBody {
        first_name: sent.first_name.into(),
        last_name: sent.last_name.into(),
        vehicles: each(sent.vehicles, "vehicles", vehicle)?,
        documents: each(sent.documents, "documents", document)?,
        vehicle_in_use: text(sent.vehicle_in_use, "vehicle_in_use")?,
    })
}

fn vehicle(sent: proto::SubmittedVehicle, field: &str) -> Result<VehicleBody, Problem> {
    Ok(VehicleBody {
        plate: text(sent.plate, &format!("{field}.plate"))?,
        make: sent.make.into(),
        model: sent.model.into(),
        colour: sent.colour.into(),
        seats: sent.seats,
        products: each(sent.products, &format!("{field}.products"), text)?,
        wheelchair_access: sent.wheelchair_access,
        features: each(sent.features, &format!("{field}.features"), text)?,
    })
}

fn document(sent: proto::SubmittedDocument, field: &str) -> Result<DocumentBody, Problem> {
    Ok(DocumentBody {
        kind: text(sent.kind, &format!("{field}.kind"))?,
        number: sent.number.into(),
        expires_on: optional_text(sent.expire_date, &format!("{field}.expire_date"))?,
    })
}
