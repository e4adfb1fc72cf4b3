//! The gRPC API for position keys.

use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::{FieldError, name, optional_name, parsed, to_timestamp},
    identity::v1::{self as pb, position_key_service_server::PositionKeyService},
};
use hexcab_types::{CityId, RequestId};
use tonic::{Request, Response, Status};
use uuid::Uuid;

use crate::{
    database::Database,
    domain::line::Line,
    drivers::{
        domain::position_key::{PositionKey, PositionSecret},
        store::{
            DriverStore,
            position_keys::{NewPositionKey, PositionKeyCreation},
        },
    },
    status::Failure,
};

/// Implements the gRPC service `PositionKeyService`.
#[derive(Clone)]
pub struct PositionKeyApi {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
}

impl PositionKeyApi {
    fn store(&self) -> DriverStore {
        DriverStore::new(self.store.clone())
    }
}

#[tonic::async_trait]
impl PositionKeyService for PositionKeyApi {
    async fn create_position_key(
        &self,
        request: Request<pb::CreatePositionKeyRequest>,
    ) -> Result<Response<pb::CreatePositionKeyResponse>, Status> {
        let request = request.into_inner();
        let secret = PositionSecret::new(rand::random());
        let title: Line = parsed(&request.title, "title")?;
        let city = CityId::new(&request.city)
            .map_err(|error| FieldError::new("city", error.to_string()))?;
        let new = NewPositionKey {
            request: parsed(&request.request_id, "request_id")?,
            key: PositionKey {
                id: Uuid::now_v7().into(),
                driver: name(&request.driver, "driver")?,
                title: title.to_string(),
                city: city.to_string(),
                available: request.available,
                created_at: self.clock.now(),
                last_used_at: None,
            },
            secret_hash: secret.hash(),
        };
        let created = self.store().create_position_key(&new).await;
        match created.map_err(Failure::from)? {
            PositionKeyCreation::Created(key) => Ok(Response::new(pb::CreatePositionKeyResponse {
                key: Some(key.into()),
                secret: secret.into_text(),
            })),
            PositionKeyCreation::DriverUnknown => Err(Failure::DriverNotFound.into()),
            PositionKeyCreation::TooMany => Err(Failure::PositionKeysLimited.into()),
        }
    }

    async fn list_position_keys(
        &self,
        request: Request<pb::ListPositionKeysRequest>,
    ) -> Result<Response<pb::ListPositionKeysResponse>, Status> {
        let driver = name(&request.get_ref().driver, "driver")?;
        let keys = self
            .store()
            .position_keys(driver)
            .await
            .map_err(Failure::from)?
            .into_iter();
        Ok(Response::new(pb::ListPositionKeysResponse {
            keys: keys.map(Into::into).collect(),
        }))
    }

    async fn end_position_key(
        &self,
        request: Request<pb::EndPositionKeyRequest>,
    ) -> Result<Response<pb::EndPositionKeyResponse>, Status> {
        let request = request.get_ref();
        // Ending a key twice has the effect of once, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let driver = optional_name(&request.driver, "driver")?;
        let key = name(&request.key, "key")?;
        let now = self.clock.now();
        let ended = self.store().end_position_key(key, driver, now).await;
        if ended.map_err(Failure::from)? {
            Ok(Response::new(pb::EndPositionKeyResponse {}))
        } else {
            Err(Failure::PositionKeyNotFound.into())
        }
    }

    async fn set_position_keys_available(
        &self,
        request: Request<pb::SetPositionKeysAvailableRequest>,
    ) -> Result<Response<pb::SetPositionKeysAvailableResponse>, Status> {
        let request = request.get_ref();
        // The same change twice has the effect of once, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let driver = name(&request.driver, "driver")?;
        let store = &self.store();
        store
            .set_position_keys_available(driver, request.available)
            .await
            .map_err(Failure::from)?;
        Ok(Response::new(pb::SetPositionKeysAvailableResponse {}))
    }

    async fn find_position_key(
        &self,
        request: Request<pb::FindPositionKeyRequest>,
    ) -> Result<Response<pb::FindPositionKeyResponse>, Status> {
        let hash = PositionSecret::sent(&request.get_ref().secret).hash();
        let key = self
            .store()
            .find_position_key(hash, self.clock.now())
            .await
            .map_err(Failure::from)?
            .ok_or(Failure::KeyInvalid)?;
        Ok(Response::new(pb::FindPositionKeyResponse {
            key: Some(key.into()),
        }))
    }
}

impl From<PositionKey> for pb::PositionKey {
    fn from(key: PositionKey) -> Self {
        Self {
            name: key.id.name(),
            driver: key.driver.name(),
            title: key.title,
            city: key.city,
            available: key.available,
            create_time: Some(to_timestamp(key.created_at)),
            last_use_time: key.last_used_at.map(to_timestamp),
        }
    }
}
