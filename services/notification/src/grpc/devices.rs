//! The gRPC API for users' devices.

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::{EnumText as _, name, optional_name, parsed, required, to_timestamp},
    notification::v1::{
        self as pb, add_device_request::Address as Given, device_service_server::DeviceService,
    },
};
use hexcab_types::RequestId;
use tonic::{Request, Response, Status};

use crate::{
    channels::{
        outgoing::Outgoing,
        push::{Senders, encryption},
    },
    domain::title::title,
    status::Failure,
    store::{
        Store,
        devices::{Address, Device},
    },
};

/// Maximum length of a token of FCM or APNs. Both companies say that the length can change.
const TOKEN_MAX: usize = 2_000;

/// Implements the gRPC service `DeviceService`.
#[derive(Clone)]
pub struct DeviceApi {
    pub store: Store,
    /// The machine's time.
    pub clock: Clock,
    /// Checks URLs.
    pub outgoing: Outgoing,
    /// The push services that are configured.
    pub senders: Senders,
}

#[tonic::async_trait]
impl DeviceService for DeviceApi {
    async fn add_device(
        &self,
        request: Request<pb::AddDeviceRequest>,
    ) -> Result<Response<pb::AddDeviceResponse>, Status> {
        let request = request.into_inner();
        // Adding a device twice has the effect of once, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let user = name(&request.user, "user")?;
        let title = title(&request.title)?;
        let session = optional_name(&request.session, "session")?;
        let address = self.address(required(request.address, "address")?)?;
        if !self.senders.can_send(address.provider()) {
            return Err(Failure::PushNotConfigured.into());
        }
        let device = self
            .store
            .add_device(user, &title, &address, session, self.clock.now())
            .await
            .map_err(Failure::from)?;
        Ok(Response::new(pb::AddDeviceResponse {
            device: Some(device.into()),
        }))
    }

    async fn list_devices(
        &self,
        request: Request<pb::ListDevicesRequest>,
    ) -> Result<Response<pb::ListDevicesResponse>, Status> {
        let user = name(&request.get_ref().user, "user")?;
        let devices = self.store.devices(user).await.map_err(Failure::from)?;
        Ok(Response::new(pb::ListDevicesResponse {
            devices: devices.into_iter().map(Into::into).collect(),
            web_push_key: self.senders.web_push_key(),
        }))
    }

    async fn remove_device(
        &self,
        request: Request<pb::RemoveDeviceRequest>,
    ) -> Result<Response<pb::RemoveDeviceResponse>, Status> {
        let request = request.get_ref();
        // Removing a device twice has the effect of once, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let user = name(&request.user, "user")?;
        let device = name(&request.device, "device")?;
        let removed = self.store.remove_device(user, device).await;
        removed.map_err(Failure::from)?;
        Ok(Response::new(pb::RemoveDeviceResponse {}))
    }
}

impl DeviceApi {
    fn address(&self, given: Given) -> Result<Address, Failure> {
        let invalid = |problem: &str| Failure::AddressInvalid(problem.to_owned());
        let is_token = |token: &str| {
            (1..=TOKEN_MAX).contains(&token.len())
                && token.bytes().all(|byte| byte.is_ascii_graphic())
        };
        match given {
            Given::WebPush(given) => {
                let url = self.outgoing.check(&given.endpoint);
                url.map_err(|error| {
                    Failure::AddressInvalid(format!("has an endpoint that {error}"))
                })?;
                // Some browsers add the padding.
                let decode = |text: &str| URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok();
                let public_key = decode(&given.p256dh).filter(|key| encryption::is_public_key(key));
                let auth_secret = decode(&given.auth)
                    .filter(|secret| secret.len() == encryption::AUTH_SECRET_LEN);
                Ok(Address::WebPush {
                    endpoint: given.endpoint,
                    public_key: public_key.ok_or_else(|| invalid("has an invalid p256dh"))?,
                    auth_secret: auth_secret.ok_or_else(|| invalid("has an invalid auth"))?,
                })
            }
            Given::FcmToken(token) if is_token(&token) => Ok(Address::Fcm(token)),
            Given::ApnsToken(token) if is_token(&token) && hex::decode(&token).is_ok() => {
                Ok(Address::Apns(token.to_lowercase()))
            }
            Given::FcmToken(_) | Given::ApnsToken(_) => Err(invalid("is not a valid token")),
        }
    }
}

impl From<Device> for pb::Device {
    fn from(device: Device) -> Self {
        let provider = pb::PushProvider::from_text(device.provider.as_str());
        Self {
            name: device.id.name(),
            title: device.title,
            provider: provider.unwrap_or_default().into(),
            create_time: Some(to_timestamp(device.created_at)),
        }
    }
}
