//! The gRPC API for the single sign-on of operators. It converts requests and responses;
//! [`SingleSignOns`] does the work.

use hexcab_proto::{
    convert::{FieldError, parsed, to_timestamp},
    identity::v1::{self as pb, single_sign_on_service_server::SingleSignOnService},
};
use tonic::{Request, Response, Status};

use crate::{
    fields::device,
    operators::single_sign_on::{Return, SingleSignOns},
    sign_in::sessions::Sessions,
};

/// Implements the gRPC service `SingleSignOnService`.
#[derive(Clone)]
pub struct SingleSignOnApi {
    pub single_sign_ons: SingleSignOns,
    pub sessions: Sessions,
}

#[tonic::async_trait]
impl SingleSignOnService for SingleSignOnApi {
    async fn get_single_sign_on(
        &self,
        _: Request<pb::GetSingleSignOnRequest>,
    ) -> Result<Response<pb::GetSingleSignOnResponse>, Status> {
        let label = self.single_sign_ons.label().unwrap_or_default();
        Ok(Response::new(pb::GetSingleSignOnResponse {
            label: label.to_owned(),
        }))
    }

    async fn start_single_sign_on(
        &self,
        request: Request<pb::StartSingleSignOnRequest>,
    ) -> Result<Response<pb::StartSingleSignOnResponse>, Status> {
        let device = device(&request.get_ref().device);
        let departure = self.single_sign_ons.start(device).await?;
        Ok(Response::new(pb::StartSingleSignOnResponse {
            url: departure.url,
            state: departure.state,
            expire_time: Some(to_timestamp(departure.expires_at)),
        }))
    }

    async fn finish_single_sign_on(
        &self,
        request: Request<pb::FinishSingleSignOnRequest>,
    ) -> Result<Response<pb::FinishSingleSignOnResponse>, Status> {
        let request = request.into_inner();
        for (name, value) in [("state", &request.state), ("code", &request.code)] {
            if value.is_empty() {
                return Err(FieldError::new(name, "is required").into());
            }
        }
        let browser = Return {
            request: parsed(&request.request_id, "request_id")?,
            state: request.state,
            code: request.code,
            address: request.address,
        };
        let session = self.single_sign_ons.finish(browser).await?;
        let tokens = self.sessions.first_tokens(&session).await?;
        Ok(Response::new(pb::FinishSingleSignOnResponse {
            operator: session.account.name(),
            session: session.id.name(),
            tokens: Some(tokens.into()),
        }))
    }
}
