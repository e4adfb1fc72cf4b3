//! The routes with which riders and drivers choose how they are notified.

use axum::{Json, extract::State};
use hexcab_proto::notification::v1::{
    self as pb, ConfirmEmailRequest, GetPreferencesRequest, UpdatePreferencesRequest,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::Label},
    call,
    callers::access::Access,
    rest::{
        Shared,
        errors::NO_NOTIFICATION,
        input::{Body, Caller, IdempotencyKey},
        route::{Route, get, post, put},
    },
    views::preferences::{PreferencesView, QuietHours},
};

pub fn routes() -> Vec<Route> {
    const ACCESS: Access = Access::RiderOrDriver;
    vec![
        get("/v1/preferences", ACCESS, read, "Get own preferences for notifications")
            .calls(&["PreferenceService/GetPreferences"])
            .fails(NO_NOTIFICATION),
        put("/v1/preferences", ACCESS, replace, "Replace own preferences for notifications")
            .details(
                "A new `email` gets a code. Receipts are sent to it after `POST /v1/preferences/confirm-email` with this code.",
            )
            .calls(&["PreferenceService/UpdatePreferences"])
            .fails(NO_NOTIFICATION),
        post("/v1/preferences/confirm-email", ACCESS, confirm_email, "Confirm the own e-mail address for receipts")
            .needs_session()
            .calls(&["PreferenceService/ConfirmEmail"])
            .fails(NO_NOTIFICATION),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PreferencesBody {
    /// The language of SMS and e-mail; without it, that of the city.
    #[schemars(example = &"de")]
    language: Option<Label>,
    /// Whether devices get push notifications.
    #[schemars(example = true)]
    push: bool,
    /// Whether SMS are sent when no device can be reached.
    #[schemars(example = true)]
    sms: bool,
    /// When devices stay silent.
    quiet_hours: Option<QuietHours>,
    /// The address for receipts.
    #[schemars(example = &"ana@example.com")]
    email: Option<String>,
}

/// Preferences, and what can be chosen.
#[derive(Serialize, JsonSchema)]
pub struct PreferencesWithChoices {
    /// The preferences.
    #[serde(flatten)]
    preferences: PreferencesView,
    /// The languages that can be chosen.
    #[schemars(example = ["de", "en"])]
    languages: Vec<String>,
}

/// `GET /v1/preferences`
pub async fn read(
    State(gateway): Shared,
    Caller(user): Caller,
) -> Result<Json<PreferencesWithChoices>, Problem> {
    let request = GetPreferencesRequest {
        user: user.to_string(),
    };
    let preferences = &gateway.peers.notification()?.preferences;
    let found = call!(preferences, get_preferences(request)).await?;
    Ok(Json(PreferencesWithChoices {
        preferences: found.preferences.unwrap_or_default().into(),
        languages: found.languages,
    }))
}

/// `PUT /v1/preferences`
pub async fn replace(
    State(gateway): Shared,
    Caller(user): Caller,
    key: IdempotencyKey,
    Body(body): Body<PreferencesBody>,
) -> Result<Json<PreferencesView>, Problem> {
    let request = UpdatePreferencesRequest {
        request_id: key.or_generate().to_string(),
        user: user.to_string(),
        preferences: Some(pb::Preferences {
            language: body.language.map_or_else(String::new, Into::into),
            push: body.push,
            sms: body.sms,
            quiet_hours: body.quiet_hours.map(|quiet| pb::QuietHours {
                from: quiet.from,
                to: quiet.to,
                time_zone: quiet.time_zone,
            }),
            email: body.email.unwrap_or_default(),
            email_confirmed: false,
        }),
    };
    // The service waits for the server for e-mail, and a repeated call could send a second code.
    let preferences = &gateway.peers.notification()?.preferences;
    let saved = preferences
        .call_once(|mut p| async move { p.update_preferences(request).await })
        .await?;
    Ok(Json(saved.preferences.unwrap_or_default().into()))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EmailCodeBody {
    /// The code that was sent to the address.
    #[schemars(example = &"123456")]
    code: Label,
}

/// `POST /v1/preferences/confirm-email`
pub async fn confirm_email(
    State(gateway): Shared,
    Caller(user): Caller,
    key: IdempotencyKey,
    Body(body): Body<EmailCodeBody>,
) -> Result<Json<PreferencesView>, Problem> {
    let request = ConfirmEmailRequest {
        request_id: key.or_generate().to_string(),
        user: user.to_string(),
        code: body.code.into(),
    };
    let preferences = &gateway.peers.notification()?.preferences;
    let confirmed = call!(preferences, confirm_email(request)).await?;
    Ok(Json(confirmed.preferences.unwrap_or_default().into()))
}
