//! The gRPC API for partner fleets.

use hexcab_chassis::Clock;
use hexcab_phone::Phone;
use hexcab_proto::{
    convert::{FieldError, name, optional_name, required, to_timestamp},
    identity::v1::{self as pb, fleet_service_server::FleetService},
};
use hexcab_types::{BasisPoints, Email, id::FleetId};
use tonic::{Request, Response, Status};

use crate::{
    database::Database,
    drivers::{domain::fleet::Fleet, store::DriverStore},
    fields::{optional, text},
    status::Failure,
};

/// Maximum length of the name of a company, characters.
const TITLE_MAX: usize = 100;
/// Maximum length of an address, characters.
const ADDRESS_MAX: usize = 300;
/// Maximum length of a tax id, characters.
const TAX_ID_MAX: usize = 40;

/// Implements the gRPC service `FleetService`.
#[derive(Clone)]
pub struct FleetApi {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
}

impl FleetApi {
    fn store(&self) -> DriverStore {
        DriverStore::new(self.store.clone())
    }
}

#[tonic::async_trait]
impl FleetService for FleetApi {
    async fn save_fleet(
        &self,
        request: Request<pb::SaveFleetRequest>,
    ) -> Result<Response<pb::SaveFleetResponse>, Status> {
        let fleet = required(request.into_inner().fleet, "fleet")?;
        let title = text(&fleet.title, "fleet.title", TITLE_MAX)?;
        if title.is_empty() {
            return Err(
                FieldError::new("fleet.title", "is required: the name of the company").into(),
            );
        }
        let commission = u32::try_from(fleet.max_commission_bp)
            .map(BasisPoints)
            .ok()
            .filter(|rate| *rate <= BasisPoints::ONE);
        let new = Fleet {
            id: name(&fleet.name, "fleet.name")?,
            title,
            email: optional::<Email>(&fleet.email, "fleet.email")?,
            phone: optional::<Phone>(&fleet.phone, "fleet.phone")?,
            address: text(&fleet.address, "fleet.address", ADDRESS_MAX)?,
            tax_id: text(&fleet.tax_id, "fleet.tax_id", TAX_ID_MAX)?,
            accepts_rides: fleet.accepts_rides,
            max_commission: commission
                .ok_or_else(|| FieldError::new("fleet.max_commission_bp", "must be 0 to 10000"))?,
            created_at: self.clock.now(),
        };
        let saved = self.store().save_fleet(&new).await.map_err(Failure::from)?;
        let fleet = saved.ok_or(Failure::FleetsLimited)?;
        Ok(Response::new(pb::SaveFleetResponse {
            fleet: Some(fleet.into()),
        }))
    }

    async fn list_fleets(
        &self,
        _: Request<pb::ListFleetsRequest>,
    ) -> Result<Response<pb::ListFleetsResponse>, Status> {
        let fleets = self.store().fleets().await.map_err(Failure::from)?;
        Ok(Response::new(pb::ListFleetsResponse {
            fleets: fleets.into_iter().map(Into::into).collect(),
        }))
    }

    async fn move_driver(
        &self,
        request: Request<pb::MoveDriverRequest>,
    ) -> Result<Response<pb::MoveDriverResponse>, Status> {
        let request = request.get_ref();
        let driver = name(&request.driver, "driver")?;
        let fleet: Option<FleetId> = optional_name(&request.fleet, "fleet")?;
        let now = self.clock.now();
        let moved = self.store().move_driver(driver, fleet.as_ref(), now).await;
        if moved.map_err(Failure::from)? {
            Ok(Response::new(pb::MoveDriverResponse {}))
        } else {
            Err(Failure::DriverNotFound.into())
        }
    }
}

impl From<Fleet> for pb::Fleet {
    fn from(fleet: Fleet) -> Self {
        Self {
            name: fleet.id.name(),
            title: fleet.title,
            email: fleet
                .email
                .map_or_else(String::new, |email| email.as_str().to_owned()),
            phone: fleet
                .phone
                .map_or_else(String::new, |phone| phone.as_str().to_owned()),
            address: fleet.address,
            tax_id: fleet.tax_id,
            accepts_rides: fleet.accepts_rides,
            max_commission_bp: i32::try_from(fleet.max_commission.0).unwrap_or(i32::MAX),
            create_time: Some(to_timestamp(fleet.created_at)),
        }
    }
}
