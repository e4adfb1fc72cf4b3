//! The gRPC API with which operators find and create riders who order by phone.

use hexcab_chassis::Clock;
use hexcab_phone::Phone;
use hexcab_proto::{
    convert::{FieldError, name, parsed, to_timestamp},
    identity::v1::{self as pb, rider_service_server::RiderService},
};
use hexcab_types::{RequestId, RiderId};
use tonic::{Request, Response, Status};

use crate::{
    database::Database,
    directory::store::{DirectoryStore, riders::Rider},
    domain::hash_key::HashKey,
    status::{Failure, phone_invalid},
};

/// Maximum length of a name, in characters.
const NAME_MAX: usize = 100;
const RIDERS_MAX: usize = 1000;

/// Implements the gRPC service `RiderService`.
#[derive(Clone)]
pub struct RiderApi {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
    pub hash_key: HashKey,
}

impl RiderApi {
    fn store(&self) -> DirectoryStore {
        DirectoryStore::new(self.store.clone())
    }
}

#[tonic::async_trait]
impl RiderService for RiderApi {
    async fn find_rider(
        &self,
        request: Request<pb::FindRiderRequest>,
    ) -> Result<Response<pb::FindRiderResponse>, Status> {
        let phone: Phone = request.get_ref().phone.parse().map_err(phone_invalid)?;
        let rider = self.store().rider(&phone).await.map_err(Failure::from)?;
        // This runs for known numbers too, so that the response time does not tell them apart.
        let new = self
            .store()
            .new_rider_id(&phone, &self.hash_key)
            .await
            .map_err(Failure::from)?;
        Ok(Response::new(pb::FindRiderResponse {
            new_rider: if rider.is_none() {
                new.name()
            } else {
                String::new()
            },
            rider: rider.map(|rider| to_proto(Some(&phone), rider)),
            phone: phone.to_string(),
        }))
    }

    async fn add_rider(
        &self,
        request: Request<pb::AddRiderRequest>,
    ) -> Result<Response<pb::AddRiderResponse>, Status> {
        let request = request.get_ref();
        // Adding a rider twice has the effect of once, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let phone: Phone = request.phone.parse().map_err(phone_invalid)?;
        let new: RiderId = name(&request.new_rider, "new_rider")?;
        let full_name = full_name(&request.full_name)?;
        let rider = self
            .store()
            .add_rider(&phone, full_name.as_deref(), new, self.clock.now())
            .await
            .map_err(Failure::from)?
            .ok_or(Failure::RiderIdUsed)?;
        Ok(Response::new(pb::AddRiderResponse {
            rider: Some(to_proto(Some(&phone), rider)),
        }))
    }

    async fn rename_rider(
        &self,
        request: Request<pb::RenameRiderRequest>,
    ) -> Result<Response<pb::RenameRiderResponse>, Status> {
        let request = request.get_ref();
        // Giving a rider the same name twice has the effect of once.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let id: RiderId = name(&request.name, "name")?;
        let full_name = full_name(&request.full_name)?;
        self.store()
            .rename_rider(id, full_name.as_deref())
            .await
            .map_err(Failure::from)?;
        let found = self.store().riders(&[id]).await.map_err(Failure::from)?;
        let (phone, rider) = found.into_iter().next().ok_or(Failure::ContactNotFound)?;
        Ok(Response::new(pb::RenameRiderResponse {
            rider: Some(to_proto(phone.as_ref(), rider)),
        }))
    }

    async fn get_riders(
        &self,
        request: Request<pb::GetRidersRequest>,
    ) -> Result<Response<pb::GetRidersResponse>, Status> {
        let names = &request.get_ref().names;
        if names.len() > RIDERS_MAX {
            let problem = format!("has more than {RIDERS_MAX} entries");
            return Err(FieldError::new("names", problem).into());
        }
        let ids: Vec<RiderId> = names
            .iter()
            .map(|rider| name(rider, "names"))
            .collect::<Result<_, FieldError>>()?;
        let riders = self
            .store()
            .riders(&ids)
            .await
            .map_err(Failure::from)?
            .into_iter();
        Ok(Response::new(pb::GetRidersResponse {
            riders: riders
                .map(|(phone, rider)| to_proto(phone.as_ref(), rider))
                .collect(),
        }))
    }
}

fn full_name(text: &str) -> Result<Option<String>, FieldError> {
    let text = text.trim();
    if text.chars().count() > NAME_MAX {
        let problem = format!("has more than {NAME_MAX} characters");
        return Err(FieldError::new("full_name", problem));
    }
    if text.contains(char::is_control) {
        return Err(FieldError::new("full_name", "contains control characters"));
    }
    Ok(Some(text.to_owned()).filter(|name| !name.is_empty()))
}

fn to_proto(phone: Option<&Phone>, rider: Rider) -> pb::Rider {
    pb::Rider {
        name: rider.id.name(),
        phone: phone.map(ToString::to_string).unwrap_or_default(),
        full_name: rider.full_name.unwrap_or_default(),
        create_time: Some(to_timestamp(rider.created_at)),
    }
}
