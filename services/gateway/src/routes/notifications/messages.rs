//! The routes with which riders and drivers read their messages and manage their devices.

use axum::{Json, extract::State, response::NoContent};
use hexcab_proto::notification::v1::{
    AddDeviceRequest, ListDevicesRequest, ListMessagesRequest, RemoveDeviceRequest, WebPushAddress,
    add_device_request::Address,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::FreeText},
    call,
    callers::access::Access,
    callers::auth::Login,
    gateway::Gateway,
    rest::{
        Shared,
        errors::NO_NOTIFICATION,
        input::{Body, Caller, Device, IdempotencyKey, LoggedIn, Query},
        output::Created,
        route::{Route, delete, get, post},
    },
    sessions::message_feed,
    views::notification::{DeviceView, MessageView},
};

pub fn routes() -> Vec<Route> {
    const ACCESS: Access = Access::RiderOrDriver;
    vec![
        get("/v1/messages", ACCESS, list, "List own messages")
            .details(
                "The messages after `since`, the oldest first, at most 100. For more, send the `seq` of the last one. The \
                 WebSockets send the same messages in the same order.",
            )
            .calls(&["NotificationService/ListMessages"])
            .fails(NO_NOTIFICATION),
        post("/v1/messages/acknowledge", ACCESS, acknowledge, "Acknowledge own messages")
            .details("The devices of the user are not notified about these messages any more.")
            .calls(&["NotificationService/AcknowledgeMessages"])
            .fails(NO_NOTIFICATION),
        get("/v1/devices", ACCESS, devices, "List own devices for push notifications")
            .calls(&["DeviceService/ListDevices"])
            .fails(NO_NOTIFICATION),
        post("/v1/devices", ACCESS, add_device, "Add a device for push notifications")
            .needs_session()
            .details(
                "Send one of `web_push`, `fcm_token` and `apns_token`. A device that is known already moves to this user.",
            )
            .calls(&["DeviceService/AddDevice"])
            .fails(NO_NOTIFICATION),
        delete("/v1/devices/{id}", ACCESS, remove_device, "Remove your device")
            .calls(&["DeviceService/RemoveDevice"])
            .fails(NO_NOTIFICATION),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SinceQuery {
    /// Only messages with a higher `seq`.
    #[serde(default)]
    #[schemars(example = 12)]
    since: i64,
}

#[derive(Serialize, JsonSchema)]
pub struct Messages {
    /// The messages, the oldest first.
    messages: Vec<MessageView>,
    /// The number of the user's newest message; 0 if there was none.
    #[schemars(example = 14)]
    last_seq: i64,
    /// All messages up to this one are acknowledged.
    #[schemars(example = 12)]
    acknowledged_seq: i64,
}

/// `GET /v1/messages`
pub async fn list(
    State(gateway): Shared,
    Caller(user): Caller,
    Query(query): Query<SinceQuery>,
) -> Result<Json<Messages>, Problem> {
    let request = ListMessagesRequest {
        user: user.to_string(),
        since: query.since,
        page_size: 0,
    };
    let messages = &gateway.peers.notification()?.messages;
    let page = call!(messages, list_messages(request)).await?;
    Ok(Json(Messages {
        messages: page.messages.iter().map(Into::into).collect(),
        last_seq: page.last_seq,
        acknowledged_seq: page.acknowledged_seq,
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AcknowledgeBody {
    /// The `seq` of the last message that the app has.
    #[schemars(example = 12)]
    seq: i64,
}

#[derive(Serialize, JsonSchema)]
pub struct Acknowledged {
    /// All messages up to this one are acknowledged.
    #[schemars(example = 12)]
    acknowledged_seq: i64,
}

/// `POST /v1/messages/acknowledge`
pub async fn acknowledge(
    State(gateway): Shared,
    Caller(user): Caller,
    Body(body): Body<AcknowledgeBody>,
) -> Result<Json<Acknowledged>, Problem> {
    let acknowledged_seq = message_feed::acknowledge(&gateway.peers, user, body.seq).await?;
    Ok(Json(Acknowledged { acknowledged_seq }))
}

#[derive(Serialize, JsonSchema)]
pub struct Devices {
    /// The devices, the newest first.
    devices: Vec<DeviceView>,
    /// The `applicationServerKey` with which a browser subscribes.
    #[schemars(
        example = &"BP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A8"
    )]
    web_push_key: String,
}

/// `GET /v1/devices`
pub async fn devices(
    State(gateway): Shared,
    Caller(user): Caller,
) -> Result<Json<Devices>, Problem> {
    let request = ListDevicesRequest {
        user: user.to_string(),
    };
    let devices = &gateway.peers.notification()?.devices;
    let response = call!(devices, list_devices(request)).await?;
    Ok(Json(Devices {
        devices: response.devices.into_iter().map(Into::into).collect(),
        web_push_key: response.web_push_key,
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DeviceBody {
    /// The name of the device, at most 60 characters.
    #[serde(default)]
    #[schemars(example = &"Firefox")]
    title: FreeText,
    /// The `PushSubscription` of a browser.
    web_push: Option<PushSubscription>,
    /// The registration token of an app with Firebase Cloud Messaging.
    #[schemars(example = &"bk3RNwTe3H0:CI2k_HHwgIpoDKCIZvvDMExUdFQ3P1")]
    fcm_token: Option<String>,
    /// The device token of an app on an Apple device, in hexadecimal.
    apns_token: Option<String>,
}

/// A browser's `PushSubscription`, as its `toJSON()` returns it.
#[derive(Deserialize, JsonSchema)]
pub struct PushSubscription {
    /// The URL of the browser's push service.
    #[schemars(example = &"https://push.example/send/1")]
    endpoint: String,
    /// The keys of the subscription.
    keys: PushKeys,
}

/// The keys of a browser's subscription, in base64url.
#[derive(Deserialize, JsonSchema)]
pub struct PushKeys {
    /// The browser's public key.
    #[schemars(
        example = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"
    )]
    p256dh: String,
    /// The authentication secret.
    #[schemars(example = &"BTBZMqHH6r4Tts7J_aSIgg")]
    auth: String,
}

impl DeviceBody {
    fn address(&mut self) -> Result<Address, Problem> {
        let web_push = self.web_push.take().map(|subscription| {
            Address::WebPush(WebPushAddress {
                endpoint: subscription.endpoint,
                p256dh: subscription.keys.p256dh,
                auth: subscription.keys.auth,
            })
        });
        let fcm = self.fcm_token.take().map(Address::FcmToken);
        let apns = self.apns_token.take().map(Address::ApnsToken);
        let mut given = [web_push, fcm, apns].into_iter().flatten();
        match (given.next(), given.next()) {
            (Some(address), None) => Ok(address),
            _ => Err(Problem::field(
                "web_push",
                "send one of web_push, fcm_token and apns_token",
            )),
        }
    }
}

/// `POST /v1/devices`
pub async fn add_device(
    State(gateway): Shared,
    LoggedIn(login): LoggedIn,
    key: IdempotencyKey,
    Body(mut body): Body<DeviceBody>,
) -> Result<Created<DeviceView>, Problem> {
    let address = body.address()?;
    register(&gateway, &login, key, body.title, address)
        .await
        .map(Created)
}

pub(crate) async fn register(
    gateway: &Gateway,
    login: &Login,
    key: IdempotencyKey,
    title: FreeText,
    address: Address,
) -> Result<DeviceView, Problem> {
    let request = AddDeviceRequest {
        request_id: key.or_generate().to_string(),
        user: login.user.to_string(),
        session: login
            .session
            .map(|session| session.id.name())
            .unwrap_or_default(),
        address: Some(address),
        title: title.into(),
    };
    let devices = &gateway.peers.notification()?.devices;
    let response = call!(devices, add_device(request)).await?;
    let device = response.device.ok_or_else(Problem::internal)?;
    Ok(device.into())
}

/// `DELETE /v1/devices/{id}`
pub async fn remove_device(
    State(gateway): Shared,
    Caller(user): Caller,
    Device(device): Device,
    key: IdempotencyKey,
) -> Result<NoContent, Problem> {
    let request = RemoveDeviceRequest {
        request_id: key.or_generate().to_string(),
        user: user.to_string(),
        device: device.name(),
    };
    let devices = &gateway.peers.notification()?.devices;
    call!(devices, remove_device(request)).await?;
    Ok(NoContent)
}
