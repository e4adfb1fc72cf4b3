//! The gRPC API for API keys.

use std::collections::BTreeSet;

use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::{FieldError, name, optional_name, page, parsed, to_timestamp},
    identity::v1::{self as pb, api_key_service_server::ApiKeyService},
};
use hexcab_types::{
    RequestId,
    id::{CustomerId, FleetId},
};
use tonic::{Request, Response, Status};
use uuid::Uuid;

use crate::{
    customers::hooks::first_unknown_customer,
    database::Database,
    domain::line::Line,
    operators::{
        domain::api_key::{ApiKey, CUSTOMERS_MAX, KeySecret, names_customers},
        store::{OperatorStore, api_keys::NewKey},
    },
    status::Failure,
};

/// Implements the gRPC service `ApiKeyService`.
#[derive(Clone)]
pub struct ApiKeyApi {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
}

impl ApiKeyApi {
    fn store(&self) -> OperatorStore {
        OperatorStore::new(self.store.clone())
    }

    /// Reads the customers for a key with these scopes, each once.
    async fn customers(
        &self,
        names: &[String],
        scopes: &[String],
        fleet: Option<&FleetId>,
    ) -> Result<Vec<CustomerId>, Status> {
        let invalid = |problem: String| Err(FieldError::new("customers", problem).into());
        if !names.is_empty() && !names_customers(scopes, fleet) {
            return invalid("is only for a key of the host fleet with orders:write".to_owned());
        }
        if names.len() > CUSTOMERS_MAX {
            return invalid(format!("can have at most {CUSTOMERS_MAX} entries"));
        }
        let ids: BTreeSet<CustomerId> = names
            .iter()
            .map(|customer| name(customer, "customers"))
            .collect::<Result<_, _>>()?;
        let ids = Vec::from_iter(ids);
        let unknown = first_unknown_customer(self.store.pg.pool(), &ids).await;
        match unknown.map_err(Failure::from)? {
            Some(id) => invalid(format!("has {id}, which is not the id of a customer")),
            None => Ok(ids),
        }
    }
}

#[tonic::async_trait]
impl ApiKeyService for ApiKeyApi {
    async fn create_api_key(
        &self,
        request: Request<pb::CreateApiKeyRequest>,
    ) -> Result<Response<pb::CreateApiKeyResponse>, Status> {
        let request = request.into_inner();
        let secret = KeySecret::new(rand::random());
        let title: Line = parsed(&request.title, "title")?;
        let scopes = scopes(request.scopes)?;
        let fleet = optional_name(&request.fleet, "fleet")?;
        let customers = self
            .customers(&request.customers, &scopes, fleet.as_ref())
            .await?;
        let new = NewKey {
            id: Uuid::now_v7().into(),
            request: parsed(&request.request_id, "request_id")?,
            title: title.to_string(),
            scopes,
            fleet,
            customers,
            secret_hash: secret.hash(),
            created_by: name(&request.created_by, "created_by")?,
            created_at: self.clock.now(),
        };
        let key = self.store().create_key(&new).await.map_err(Failure::from)?;
        Ok(Response::new(pb::CreateApiKeyResponse {
            key: Some(key.into()),
            secret: secret.into_text(),
        }))
    }

    async fn list_api_keys(
        &self,
        request: Request<pb::ListApiKeysRequest>,
    ) -> Result<Response<pb::ListApiKeysResponse>, Status> {
        let request = request.get_ref();
        let page = page(request.page_size, &request.page_token)?;
        let (keys, next) = self.store().keys(&page).await.map_err(Failure::from)?;
        Ok(Response::new(pb::ListApiKeysResponse {
            keys: keys.into_iter().map(Into::into).collect(),
            next_page_token: next.map_or_else(String::new, |token| token.to_string()),
        }))
    }

    async fn end_api_key(
        &self,
        request: Request<pb::EndApiKeyRequest>,
    ) -> Result<Response<pb::EndApiKeyResponse>, Status> {
        let request = request.get_ref();
        // Ending a key twice has the effect of once, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let key = name(&request.key, "key")?;
        let ended = self.store().end_key(key, self.clock.now()).await;
        if ended.map_err(Failure::from)? {
            Ok(Response::new(pb::EndApiKeyResponse {}))
        } else {
            Err(Failure::KeyNotFound.into())
        }
    }

    async fn set_api_key_customers(
        &self,
        request: Request<pb::SetApiKeyCustomersRequest>,
    ) -> Result<Response<pb::SetApiKeyCustomersResponse>, Status> {
        let request = request.get_ref();
        // Setting the same list twice has the effect of once, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let store = self.store();
        let key = store
            .open_key(name(&request.key, "key")?)
            .await
            .map_err(Failure::from)?
            .ok_or(Failure::KeyNotFound)?;
        let customers = self
            .customers(&request.customers, &key.scopes, key.fleet.as_ref())
            .await?;
        let changed = store
            .set_key_customers(key.id, &customers)
            .await
            .map_err(Failure::from)?
            .ok_or(Failure::KeyNotFound)?;
        Ok(Response::new(pb::SetApiKeyCustomersResponse {
            key: Some(changed.into()),
        }))
    }

    async fn find_api_key(
        &self,
        request: Request<pb::FindApiKeyRequest>,
    ) -> Result<Response<pb::FindApiKeyResponse>, Status> {
        let hash = KeySecret::sent(&request.get_ref().secret).hash();
        let key = self
            .store()
            .find_key(hash, self.clock.now())
            .await
            .map_err(Failure::from)?
            .ok_or(Failure::KeyInvalid)?;
        let is_of_house = key.fleet.is_none();
        let (key, fleet_key) = if is_of_house {
            (Some(key.into()), None)
        } else {
            (None, Some(key.into()))
        };
        Ok(Response::new(pb::FindApiKeyResponse { key, fleet_key }))
    }
}

/// The names of the scopes, each once. The gateway knows which ones exist.
fn scopes(names: Vec<String>) -> Result<Vec<String>, FieldError> {
    let is_name = |name: &String| {
        (1..=32).contains(&name.len())
            && name
                .bytes()
                .all(|byte| matches!(byte, b'a'..=b'z' | b'_' | b':'))
    };
    if names.is_empty() || !names.iter().all(is_name) {
        let problem = "must have names of scopes, such as trips:read";
        return Err(FieldError::new("scopes", problem));
    }
    let names: BTreeSet<String> = names.into_iter().collect();
    Ok(names.into_iter().collect())
}

impl From<ApiKey> for pb::ApiKey {
    fn from(key: ApiKey) -> Self {
        Self {
            name: key.id.name(),
            title: key.title,
            scopes: key.scopes,
            customers: key.customers.into_iter().map(CustomerId::name).collect(),
            created_by: key.created_by.name(),
            create_time: Some(to_timestamp(key.created_at)),
            last_use_time: key.last_used_at.map(to_timestamp),
            end_time: key.ended_at.map(to_timestamp),
            fleet: key.fleet.as_ref().map(FleetId::name).unwrap_or_default(),
        }
    }
}
