//! The gRPC API for the passkeys of operators. It converts requests and responses; [`Passkeys`]
//! does the work.

use hexcab_proto::{
    convert::{name, page, parsed, to_timestamp},
    identity::v1::{self as pb, passkey_service_server::PasskeyService},
};
use hexcab_types::RequestId;
use tonic::{Request, Response, Status};

use crate::{
    domain::line::Line,
    fields::device,
    operators::{
        passkeys::{Addition, PasskeyFailure, PasskeyLogin, Passkeys},
        store::passkeys::Passkey,
    },
    sign_in::sessions::Sessions,
};

/// Implements the gRPC service `PasskeyService`.
#[derive(Clone)]
pub struct PasskeyApi {
    /// Manages passkeys and signs operators in.
    pub passkeys: Passkeys,
    pub sessions: Sessions,
}

#[tonic::async_trait]
impl PasskeyService for PasskeyApi {
    async fn prepare_passkey(
        &self,
        request: Request<pb::PreparePasskeyRequest>,
    ) -> Result<Response<pb::PreparePasskeyResponse>, Status> {
        let operator = name(&request.get_ref().operator, "operator")?;
        let (options_json, expires_at) = self.passkeys.prepare(operator).await?;
        Ok(Response::new(pb::PreparePasskeyResponse {
            options_json,
            expire_time: Some(to_timestamp(expires_at)),
        }))
    }

    async fn add_passkey(
        &self,
        request: Request<pb::AddPasskeyRequest>,
    ) -> Result<Response<pb::AddPasskeyResponse>, Status> {
        let request = request.into_inner();
        let addition = Addition {
            request: parsed(&request.request_id, "request_id")?,
            operator: name(&request.operator, "operator")?,
            title: parsed(&request.title, "title")?,
            credential: request.credential_json,
        };
        let passkey = self.passkeys.add(addition).await?;
        Ok(Response::new(pb::AddPasskeyResponse {
            passkey: Some(passkey.into()),
        }))
    }

    async fn list_passkeys(
        &self,
        request: Request<pb::ListPasskeysRequest>,
    ) -> Result<Response<pb::ListPasskeysResponse>, Status> {
        let request = request.get_ref();
        let operator = name(&request.operator, "operator")?;
        let page = page(request.page_size, &request.page_token)?;
        let listed = self.passkeys.store().passkeys(operator, &page).await;
        let (passkeys, next) = listed.map_err(PasskeyFailure::from)?;
        Ok(Response::new(pb::ListPasskeysResponse {
            passkeys: passkeys.into_iter().map(Into::into).collect(),
            next_page_token: next.map_or_else(String::new, |token| token.to_string()),
        }))
    }

    async fn rename_passkey(
        &self,
        request: Request<pb::RenamePasskeyRequest>,
    ) -> Result<Response<pb::RenamePasskeyResponse>, Status> {
        let request = request.get_ref();
        // Renaming a passkey twice has the effect of once, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let operator = name(&request.operator, "operator")?;
        let passkey = name(&request.passkey, "passkey")?;
        let title: Line = parsed(&request.title, "title")?;
        let store = &self.passkeys.store();
        let renamed = store
            .rename_passkey(operator, passkey, title.as_str())
            .await
            .map_err(PasskeyFailure::from)?;
        let passkey = renamed.ok_or(PasskeyFailure::NotFound)?;
        Ok(Response::new(pb::RenamePasskeyResponse {
            passkey: Some(passkey.into()),
        }))
    }

    async fn remove_passkey(
        &self,
        request: Request<pb::RemovePasskeyRequest>,
    ) -> Result<Response<pb::RemovePasskeyResponse>, Status> {
        let request = request.get_ref();
        // Removing a passkey twice has the effect of once, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let operator = name(&request.operator, "operator")?;
        let passkey = name(&request.passkey, "passkey")?;
        let removed = self
            .passkeys
            .store()
            .remove_passkey(operator, passkey)
            .await;
        removed.map_err(PasskeyFailure::from)?;
        Ok(Response::new(pb::RemovePasskeyResponse {}))
    }

    async fn prepare_passkey_sign_in(
        &self,
        _: Request<pb::PreparePasskeySignInRequest>,
    ) -> Result<Response<pb::PreparePasskeySignInResponse>, Status> {
        let (options_json, expires_at) = self.passkeys.prepare_sign_in().await?;
        Ok(Response::new(pb::PreparePasskeySignInResponse {
            options_json,
            expire_time: Some(to_timestamp(expires_at)),
        }))
    }

    async fn sign_in_with_passkey(
        &self,
        request: Request<pb::SignInWithPasskeyRequest>,
    ) -> Result<Response<pb::SignInWithPasskeyResponse>, Status> {
        let request = request.into_inner();
        let login = PasskeyLogin {
            request: parsed(&request.request_id, "request_id")?,
            credential: request.credential_json,
            device: device(&request.device),
            address: request.address,
        };
        let session = self.passkeys.sign_in(login).await?;
        let tokens = self.sessions.first_tokens(&session).await?;
        Ok(Response::new(pb::SignInWithPasskeyResponse {
            operator: session.account.name(),
            session: session.id.name(),
            tokens: Some(tokens.into()),
        }))
    }
}

impl From<Passkey> for pb::Passkey {
    fn from(passkey: Passkey) -> Self {
        Self {
            name: passkey.id.name(),
            title: passkey.title,
            create_time: Some(to_timestamp(passkey.created_at)),
            last_use_time: passkey.last_used_at.map(to_timestamp),
        }
    }
}
