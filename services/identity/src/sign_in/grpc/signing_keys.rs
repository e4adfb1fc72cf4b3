//! The gRPC API for the keys that sign access tokens.

use hexcab_proto::{
    convert::{parsed, to_timestamp},
    identity::v1::{self as pb, signing_key_service_server::SigningKeyService},
};
use tonic::{Request, Response, Status};

use crate::sign_in::signing_keys::{PublishedKey, SigningKeys};

/// Implements the gRPC service `SigningKeyService`.
#[derive(Clone)]
pub struct SigningKeyApi(pub SigningKeys);

#[tonic::async_trait]
impl SigningKeyService for SigningKeyApi {
    async fn list_signing_keys(
        &self,
        _: Request<pb::ListSigningKeysRequest>,
    ) -> Result<Response<pb::ListSigningKeysResponse>, Status> {
        let keys = self.0.published().await?;
        Ok(Response::new(pb::ListSigningKeysResponse {
            keys: keys.into_iter().map(Into::into).collect(),
        }))
    }

    async fn rotate_signing_key(
        &self,
        request: Request<pb::RotateSigningKeyRequest>,
    ) -> Result<Response<pb::RotateSigningKeyResponse>, Status> {
        let request = parsed(&request.get_ref().request_id, "request_id")?;
        let key = self.0.rotate(request).await?;
        Ok(Response::new(pb::RotateSigningKeyResponse {
            key: Some(key.into()),
        }))
    }
}

impl From<PublishedKey> for pb::SigningKey {
    fn from(key: PublishedKey) -> Self {
        Self {
            kid: key.pair.kid,
            public_key: key.pair.public_key.to_vec(),
            sign_time: key.signs_from.map(to_timestamp),
        }
    }
}
