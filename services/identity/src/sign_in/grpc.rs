//! The gRPC API of identity. It converts requests and responses; [`SignIn`] and [`Sessions`] do the
//! work.

pub(crate) mod contacts;
pub mod sessions;
pub(crate) mod signing_keys;

use hexcab_proto::{
    convert::{optional_name, parsed, required, to_timestamp},
    identity::v1::{self as pb, identity_service_server::IdentityService},
};
use hexcab_types::SessionId;
use tonic::{Request, Response, Status};

use super::{
    domain::session::Session,
    sessions::{Sessions, Tokens},
    store::{attempt::Attempt, valid_codes::ValidCode},
};
use crate::{
    domain::account::Role,
    fields::{account, device, phone_owner},
    sign_in::{CodeRequest, SignIn},
};

/// Implements the gRPC service `IdentityService`.
#[derive(Clone)]
pub struct IdentityApi {
    sign_in: SignIn,
    sessions: Sessions,
}

impl IdentityApi {
    pub fn new(sign_in: SignIn, sessions: Sessions) -> Self {
        Self { sign_in, sessions }
    }
}

#[tonic::async_trait]
impl IdentityService for IdentityApi {
    async fn send_code(
        &self,
        request: Request<pb::SendCodeRequest>,
    ) -> Result<Response<pb::SendCodeResponse>, Status> {
        let request = request.into_inner();
        let request = CodeRequest {
            id: parsed(&request.request_id, "request_id")?,
            owner: phone_owner(&request.phone, request.role)?,
            address: Some(request.address).filter(|address| !address.is_empty()),
            installation: self.sign_in.installation(&request.installation),
        };
        let expires_at = self.sign_in.send_code(request).await?;
        Ok(Response::new(pb::SendCodeResponse {
            expire_time: Some(to_timestamp(expires_at)),
        }))
    }

    async fn list_codes(
        &self,
        _: Request<pb::ListCodesRequest>,
    ) -> Result<Response<pb::ListCodesResponse>, Status> {
        let codes = self.sign_in.valid_codes().await?;
        Ok(Response::new(pb::ListCodesResponse {
            codes: codes.into_iter().map(Into::into).collect(),
        }))
    }

    async fn sign_in(
        &self,
        request: Request<pb::SignInRequest>,
    ) -> Result<Response<pb::SignInResponse>, Status> {
        let request = request.into_inner();
        let attempt = Attempt {
            request: parsed(&request.request_id, "request_id")?,
            owner: phone_owner(&request.phone, request.role)?,
            code: parsed(&request.code, "code")?,
            device: device(&request.device),
            installation: self.sign_in.installation(&request.installation),
        };
        let session = self.sign_in.sign_in(attempt).await?;
        let tokens = self.sessions.first_tokens(&session).await?;
        Ok(Response::new(pb::SignInResponse {
            account: session.account.name(),
            session: session.id.name(),
            tokens: Some(tokens.into()),
            created: session.created_account,
        }))
    }

    async fn refresh_session(
        &self,
        request: Request<pb::RefreshSessionRequest>,
    ) -> Result<Response<pb::RefreshSessionResponse>, Status> {
        let token = Some(&request.get_ref().refresh_token).filter(|token| !token.is_empty());
        let tokens = self
            .sessions
            .refresh(required(token, "refresh_token")?)
            .await?;
        Ok(Response::new(pb::RefreshSessionResponse {
            tokens: Some(tokens.into()),
        }))
    }

    async fn list_sessions(
        &self,
        request: Request<pb::ListSessionsRequest>,
    ) -> Result<Response<pb::ListSessionsResponse>, Status> {
        let sessions = self
            .sessions
            .list(account(&request.get_ref().account)?)
            .await?;
        Ok(Response::new(pb::ListSessionsResponse {
            sessions: sessions.into_iter().map(Into::into).collect(),
        }))
    }

    async fn end_sessions(
        &self,
        request: Request<pb::EndSessionsRequest>,
    ) -> Result<Response<pb::EndSessionsResponse>, Status> {
        let request = request.get_ref();
        let session: Option<SessionId> = optional_name(&request.session, "session")?;
        self.sessions
            .end(account(&request.account)?, session)
            .await?;
        Ok(Response::new(pb::EndSessionsResponse {}))
    }
}

impl From<Tokens> for pb::Tokens {
    fn from(tokens: Tokens) -> Self {
        Self {
            access_token: tokens.access,
            access_expire_time: Some(to_timestamp(tokens.access_expires_at)),
            refresh_token: tokens.refresh,
            refresh_expire_time: Some(to_timestamp(tokens.refresh_expires_at)),
            browser_secret: tokens.browser_secret,
        }
    }
}

impl From<Session> for pb::Session {
    fn from(session: Session) -> Self {
        Self {
            name: session.id.name(),
            device: session.device,
            create_time: Some(to_timestamp(session.created_at)),
            refresh_time: Some(to_timestamp(session.refreshed_at)),
        }
    }
}

impl From<ValidCode> for pb::ValidCode {
    fn from(valid: ValidCode) -> Self {
        let role = match valid.role {
            Role::Rider => pb::Role::Rider,
            Role::Driver => pb::Role::Driver,
            Role::Operator => pb::Role::Unspecified,
        };
        Self {
            phone: valid.phone,
            role: role.into(),
            code: valid.code.as_str().to_owned(),
            expire_time: Some(to_timestamp(valid.expires_at)),
        }
    }
}
