//! The fake of identity, in which everybody who signs in has the same account and session.

use hexcab_proto::{
    convert::to_timestamp,
    identity::v1::{self as identity, identity_service_server::IdentityService},
};
use tonic::{Request, Response};

use super::{FakeServer, GrpcResult, record_only};

/// The account and the session of everyone who signs in.
pub const ACCOUNT: &str = "riders/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f";
pub const SESSION: &str = "sessions/0d9c8b7a-6f3e-4f43-8e3a-1a2b3c4d5e6f";

/// Tokens that are named by the call that returns them, and do not expire during a test.
fn tokens(of: &str) -> Option<identity::Tokens> {
    let later = Some(to_timestamp("2100-01-01T00:00:00Z".parse().unwrap()));
    Some(identity::Tokens {
        access_token: format!("access-{of}"),
        access_expire_time: later,
        refresh_token: format!("refresh-{of}"),
        refresh_expire_time: later,
        browser_secret: format!("browser-{of}"),
    })
}

#[tonic::async_trait]
impl IdentityService for FakeServer {
    record_only! {
        end_sessions(identity::EndSessionsRequest) -> identity::EndSessionsResponse;
    }

    async fn send_code(
        &self,
        request: Request<identity::SendCodeRequest>,
    ) -> GrpcResult<identity::SendCodeResponse> {
        self.0.record("send_code", request)?;
        Ok(Response::new(identity::SendCodeResponse {
            expire_time: Some(to_timestamp("2100-01-01T00:00:00Z".parse().unwrap())),
        }))
    }

    async fn sign_in(
        &self,
        request: Request<identity::SignInRequest>,
    ) -> GrpcResult<identity::SignInResponse> {
        self.0.record("sign_in", request)?;
        Ok(Response::new(identity::SignInResponse {
            account: ACCOUNT.to_owned(),
            session: SESSION.to_owned(),
            tokens: tokens("sign_in"),
            created: true,
        }))
    }

    async fn refresh_session(
        &self,
        request: Request<identity::RefreshSessionRequest>,
    ) -> GrpcResult<identity::RefreshSessionResponse> {
        self.0.record("refresh_session", request)?;
        let tokens = tokens("refresh_session");
        Ok(Response::new(identity::RefreshSessionResponse { tokens }))
    }

    async fn list_sessions(
        &self,
        request: Request<identity::ListSessionsRequest>,
    ) -> GrpcResult<identity::ListSessionsResponse> {
        self.0.record("list_sessions", request)?;
        let session = identity::Session {
            name: SESSION.to_owned(),
            device: "Pixel 9".to_owned(),
            create_time: Some(to_timestamp(crate::harness::evening())),
            refresh_time: Some(to_timestamp(crate::harness::evening())),
        };
        Ok(Response::new(identity::ListSessionsResponse {
            sessions: vec![session],
        }))
    }
}
