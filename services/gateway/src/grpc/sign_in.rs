//! The adapters of `SignInService`.

use axum::Json;
use hexcab_proto::{
    convert,
    gateway::v1::{
        self as proto, add_device_request::Address as Sent, sign_in_service_server::SignInService,
    },
    identity::v1::Role,
    notification::v1::add_device_request::Address,
};
use hexcab_types::{DriverId, RiderId, SessionId};
use tonic::Request;

use super::{
    call::{PublicApi, Reply},
    requests::{choice, optional_text, required_text},
    responses::{IntoProto as _, name},
};
use crate::{
    rest::{
        input::{Body, LoggedIn},
        signed_in::Client,
    },
    routes::accounts::{
        current_session,
        sign_in::{self, CodeBody, RefreshBody, SignInBody},
    },
    routes::notifications::messages,
};

#[tonic::async_trait]
impl SignInService for PublicApi {
    async fn send_code(
        &self,
        request: Request<proto::SendCodeRequest>,
    ) -> Reply<proto::SendCodeResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = CodeBody {
                phone: required_text(sent.phone, "phone")?,
                role: convert::required(choice(sent.role, "role")?, "role")?,
                installation: optional_text(sent.installation, "installation")?,
            };
            let Json(code) =
                sign_in::send_code(call.state(), call.argument()?, call.argument()?, Body(body))
                    .await?;
            Ok(code.into_proto())
        })
        .await
    }

    async fn sign_in(
        &self,
        request: Request<proto::SignInRequest>,
    ) -> Reply<proto::SignInResponse> {
        self.serve(request, |mut call, sent| async move {
            let role = convert::required(choice(sent.role, "role")?, "role")?;
            let body = SignInBody {
                phone: required_text(sent.phone, "phone")?,
                role,
                code: required_text(sent.code, "code")?,
                device: sent.device.into(),
                installation: optional_text(sent.installation, "installation")?,
            };
            let account = sign_in::sign_in(call.state(), call.argument()?, Client::APP, Body(body))
                .await?
                .view;
            let collection = if role == Role::Driver {
                DriverId::COLLECTION
            } else {
                RiderId::COLLECTION
            };
            Ok(proto::SignInResponse {
                name: name(collection, Some(account.id)),
                role: role.into(),
                created: account.created,
                session: name(SessionId::COLLECTION, Some(account.session)),
                tokens: account.tokens.into_proto(),
            })
        })
        .await
    }

    async fn refresh_session(
        &self,
        request: Request<proto::RefreshSessionRequest>,
    ) -> Reply<proto::RefreshSessionResponse> {
        self.serve(request, |call, sent| async move {
            let refresh_token = required_text(sent.refresh_token, "refresh_token")?;
            let Json(tokens) =
                sign_in::refresh(call.state(), Body(RefreshBody { refresh_token })).await?;
            Ok(proto::RefreshSessionResponse {
                tokens: Some(tokens.into_proto()),
            })
        })
        .await
    }

    async fn add_device(
        &self,
        request: Request<proto::AddDeviceRequest>,
    ) -> Reply<proto::AddDeviceResponse> {
        self.serve(request, |mut call, sent| async move {
            let address = match convert::required(sent.address, "address")? {
                Sent::WebPush(subscription) => Address::WebPush(subscription),
                Sent::FcmToken(token) => Address::FcmToken(token),
                Sent::ApnsToken(token) => Address::ApnsToken(token),
            };
            let LoggedIn(login) = call.argument()?;
            let key = call.key()?;
            let device =
                messages::register(&call.gateway, &login, key, sent.title.into(), address).await?;
            Ok(proto::AddDeviceResponse {
                device: name("devices", Some(device.id)),
            })
        })
        .await
    }

    async fn sign_out(
        &self,
        request: Request<proto::SignOutRequest>,
    ) -> Reply<proto::SignOutResponse> {
        self.serve(request, |mut call, _| async move {
            current_session::sign_out(call.state(), call.argument()?, call.argument()?).await?;
            Ok(proto::SignOutResponse {})
        })
        .await
    }
}
