//! The gRPC API with which the gateway finds sessions.

use hexcab_proto::{
    convert::{name, to_timestamp},
    identity::v1::{self as pb, session_service_server::SessionService},
};
use hexcab_types::id::FleetId;
use tonic::{Request, Response, Status};

use crate::sign_in::sessions::Sessions;

/// Implements the gRPC service `SessionService`.
#[derive(Clone)]
pub struct SessionApi(pub Sessions);

#[tonic::async_trait]
impl SessionService for SessionApi {
    async fn find_browser_session(
        &self,
        request: Request<pb::FindBrowserSessionRequest>,
    ) -> Result<Response<pb::FindBrowserSessionResponse>, Status> {
        let session = self
            .0
            .find_by_browser_secret(&request.get_ref().browser_secret)
            .await?;
        Ok(Response::new(pb::FindBrowserSessionResponse {
            account: session.user(),
            session: session.id.name(),
        }))
    }

    async fn get_session(
        &self,
        request: Request<pb::GetSessionRequest>,
    ) -> Result<Response<pb::GetSessionResponse>, Status> {
        let (session, contact) = self.0.get(name(&request.get_ref().name, "name")?).await?;
        Ok(Response::new(pb::GetSessionResponse {
            account: session.account.name(),
            phone: contact.phone.unwrap_or_default(),
            email: contact.email.unwrap_or_default(),
            fleet: session
                .fleet
                .as_ref()
                .map(FleetId::name)
                .unwrap_or_default(),
            fleet_title: contact.company.unwrap_or_default(),
            expire_time: Some(to_timestamp(session.expires_at)),
            session: Some(session.into()),
        }))
    }
}
