//! Drivers as they themselves, operators and riders see them.

use chrono::NaiveDate;
use hexcab_proto::{
    convert::EnumText as _,
    identity::v1::{Document, Driver, DriverState, Obstacle, Vehicle},
};
use hexcab_text::plain;
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use super::{instant, optional_resource_id, photo::PhotoView, resource_id};
use crate::api::text::{EnumName, non_empty};

/// What a rider sees of their driver.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct DriverProfileView {
    /// The driver's first name.
    #[schemars(example = &"Ana")]
    pub first_name: String,
    /// The vehicle that the driver uses.
    pub vehicle: Option<RiderVehicleView>,
}

/// What a rider sees of a vehicle.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct RiderVehicleView {
    /// The registration plate.
    #[schemars(example = &"7ABC123")]
    pub plate: String,
    /// The manufacturer.
    #[schemars(example = &"Toyota")]
    pub make: String,
    /// The model.
    #[schemars(example = &"Prius")]
    pub model: String,
    /// The colour.
    #[schemars(example = &"white")]
    pub colour: String,
}

impl DriverProfileView {
    /// The view of a driver with this vehicle. None if the driver has not applied.
    pub fn new(driver: &Driver, vehicle: Option<&Vehicle>) -> Option<Self> {
        let vehicle = vehicle.map(|vehicle| RiderVehicleView {
            plate: plain(&vehicle.plate),
            make: plain(&vehicle.make),
            model: plain(&vehicle.model),
            colour: plain(&vehicle.colour),
        });
        let first_name = plain(&driver.first_name);
        (!first_name.is_empty()).then_some(Self {
            first_name,
            vehicle,
        })
    }
}

/// A driver as they themselves and operators see them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct DriverView {
    /// The id of the driver.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The phone number; empty if it belongs to another person now.
    #[schemars(example = &"+14155550100")]
    pub phone: String,
    /// NEW (has signed in), APPLIED (waits for an operator), APPROVED or SUSPENDED.
    #[schemars(with = "EnumName<DriverState>")]
    pub state: &'static str,
    /// Why the driver may not go online. An empty list means that they may.
    pub obstacles: Vec<ObstacleView>,
    /// The name that riders see.
    pub first_name: Option<String>,
    /// The rest of the name.
    pub last_name: Option<String>,
    /// A new name that waits for approval.
    pub new_name: Option<NewNameView>,
    /// The vehicles. An approved one can have a second version that waits for approval.
    pub vehicles: Vec<VehicleView>,
    /// The plate of the vehicle that the driver uses.
    pub vehicle_in_use: Option<String>,
    /// The documents. An approved one can have a successor that waits for approval.
    pub documents: Vec<DocumentView>,
    /// Photos of documents, vehicles and the face, the oldest first. An approved one can have a
    /// successor that waits or was rejected.
    pub photos: Vec<PhotoView>,
    /// Why the driver is suspended.
    pub suspension_reason: Option<String>,
    /// The number of the last change.
    #[schemars(example = 2)]
    pub version: i32,
    /// When the driver applied.
    pub created_at: Option<Timestamp>,
}

/// A driver as operators see them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OperatorDriverView {
    /// The fields that the driver sees, too.
    #[serde(flatten)]
    pub driver: DriverView,
    /// The operator who approved or suspended the driver last.
    #[schemars(with = "Option<Uuid>")]
    pub decided_by: Option<String>,
    /// The partner fleet for which they drive; null for the host fleet.
    #[schemars(example = &"acme")]
    pub fleet: Option<String>,
}

/// A reason why a driver may not go online.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ObstacleView {
    /// The reason code, such as DOCUMENT_EXPIRED.
    #[schemars(example = &"DOCUMENT_EXPIRED")]
    pub reason: String,
    /// A description for the driver.
    #[schemars(example = &"the insurance expired on 2027-01-31; submit the new one")]
    pub detail: String,
}

/// A name that waits for approval.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct NewNameView {
    /// The name that riders will see.
    #[schemars(example = &"Ana")]
    pub first_name: String,
    /// The rest of the name.
    pub last_name: Option<String>,
}

/// A vehicle.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct VehicleView {
    /// The registration plate.
    #[schemars(example = &"7ABC123")]
    pub plate: String,
    /// The manufacturer.
    #[schemars(example = &"Toyota")]
    pub make: String,
    /// The model.
    #[schemars(example = &"Prius")]
    pub model: String,
    /// The colour.
    #[schemars(example = &"white")]
    pub colour: String,
    /// The number of seats for riders.
    #[schemars(example = 4)]
    pub seats: i32,
    /// The products that the vehicle can serve.
    pub products: Vec<String>,
    /// The same as the feature `wheelchair`.
    pub wheelchair_access: bool,
    /// What the vehicle offers, such as wheelchair or child_seat.
    #[schemars(example = ["child_seat"])]
    pub features: Vec<String>,
    /// Whether an operator has approved it.
    pub approved: bool,
}

/// A document.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct DocumentView {
    /// The kind, such as driving_licence.
    #[schemars(example = &"driving_licence")]
    pub kind: String,
    /// The number.
    #[schemars(example = &"D1234567")]
    pub number: String,
    /// The last valid day; null if the document does not expire.
    pub expires_on: Option<NaiveDate>,
    /// Whether an operator has approved it.
    pub approved: bool,
}

impl From<Driver> for DriverView {
    fn from(driver: Driver) -> Self {
        let state = driver.state().text();
        let new_name = non_empty(driver.new_first_name).map(|first_name| NewNameView {
            first_name,
            last_name: non_empty(driver.new_last_name),
        });
        Self {
            id: resource_id(&driver.name),
            state,
            phone: driver.phone,
            obstacles: driver.obstacles.into_iter().map(Into::into).collect(),
            first_name: non_empty(driver.first_name),
            last_name: non_empty(driver.last_name),
            new_name,
            vehicles: driver.vehicles.into_iter().map(Into::into).collect(),
            vehicle_in_use: non_empty(driver.vehicle_in_use),
            documents: driver.documents.into_iter().map(Into::into).collect(),
            photos: driver.photos.into_iter().map(Into::into).collect(),
            suspension_reason: non_empty(driver.suspension_reason),
            version: driver.version,
            created_at: instant(driver.create_time),
        }
    }
}

impl From<Driver> for OperatorDriverView {
    fn from(driver: Driver) -> Self {
        Self {
            decided_by: optional_resource_id(&driver.decided_by),
            fleet: optional_resource_id(&driver.fleet),
            driver: driver.into(),
        }
    }
}

impl From<Obstacle> for ObstacleView {
    fn from(obstacle: Obstacle) -> Self {
        Self {
            reason: obstacle.reason,
            detail: obstacle.detail,
        }
    }
}

impl From<Vehicle> for VehicleView {
    fn from(vehicle: Vehicle) -> Self {
        Self {
            plate: vehicle.plate,
            make: vehicle.make,
            model: vehicle.model,
            colour: vehicle.colour,
            seats: vehicle.seats,
            products: vehicle.products,
            wheelchair_access: vehicle.wheelchair_access,
            features: vehicle.features,
            approved: vehicle.approved,
        }
    }
}

impl From<Document> for DocumentView {
    fn from(document: Document) -> Self {
        Self {
            kind: document.kind,
            number: document.number,
            expires_on: document.expire_date.parse().ok(),
            approved: document.approved,
        }
    }
}
