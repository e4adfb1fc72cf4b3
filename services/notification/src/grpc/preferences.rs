//! The gRPC API for users' preferences, with the e-mail that confirms an address for receipts.

use std::sync::Arc;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use chrono::NaiveTime;
use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::{name, parsed, required},
    notification::v1::{self as pb, preference_service_server::PreferenceService},
};
use hexcab_sender::{
    SendError,
    mail::{Mail, Mailer},
};
use hexcab_types::{Email, RequestId};
use tonic::{Request, Response, Status};
use uuid::Uuid;

use crate::{
    domain::{
        email::{self, CodeRequest},
        preferences::{Preferences, QuietHours, TIME},
        text::{self, MailKind},
        user::User,
    },
    keys::Keys,
    status::Failure,
    store::{
        Store,
        preferences::{NewCode, ReceiptAddress},
    },
    texts::Texts,
};

/// Implements the gRPC service `PreferenceService`.
#[derive(Clone)]
pub struct PreferenceApi {
    pub store: Store,
    /// The machine's time.
    pub clock: Clock,
    /// Hashes codes.
    pub keys: Keys,
    pub texts: Arc<Texts>,
    /// Sends codes, if there is a server for e-mail.
    pub mailer: Option<Arc<Mailer>>,
}

#[tonic::async_trait]
impl PreferenceService for PreferenceApi {
    async fn get_preferences(
        &self,
        request: Request<pb::GetPreferencesRequest>,
    ) -> Result<Response<pb::GetPreferencesResponse>, Status> {
        let user = name(&request.get_ref().user, "user")?;
        let languages = self.texts.languages();
        Ok(Response::new(pb::GetPreferencesResponse {
            preferences: Some(self.read(user).await?),
            languages: languages.into_iter().map(str::to_owned).collect(),
        }))
    }

    async fn update_preferences(
        &self,
        request: Request<pb::UpdatePreferencesRequest>,
    ) -> Result<Response<pb::UpdatePreferencesResponse>, Status> {
        let request = request.into_inner();
        // Setting the same preferences twice has the effect of once, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let user: User = name(&request.user, "user")?;
        let given = required(request.preferences, "preferences")?;
        let preferences = self.checked(&given)?;
        if given.email.is_empty() {
            self.store
                .set_preferences(user, &preferences, None, self.clock.now())
                .await
                .map_err(Failure::from)?;
        } else {
            let address = email::receipt_address(&given.email).ok_or(Failure::EmailInvalid)?;
            self.set_with_address(user, &preferences, &address).await?;
        }
        Ok(Response::new(pb::UpdatePreferencesResponse {
            preferences: Some(self.read(user).await?),
        }))
    }

    async fn confirm_email(
        &self,
        request: Request<pb::ConfirmEmailRequest>,
    ) -> Result<Response<pb::ConfirmEmailResponse>, Status> {
        let request = request.get_ref();
        // A code can confirm its address again, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let user: User = name(&request.user, "user")?;
        let code = request.code.trim();
        let is_right = |sent: &email::SentCode| {
            let hash = self.keys.email_code_hash(sent.id, code);
            verify_slices_are_equal(&hash, &sent.hash).is_ok()
        };
        let confirmed = self
            .store
            .confirm_email(user, is_right, self.clock.now())
            .await;
        if !confirmed.map_err(Failure::from)? {
            return Err(Failure::EmailCodeWrong.into());
        }
        Ok(Response::new(pb::ConfirmEmailResponse {
            preferences: Some(self.read(user).await?),
        }))
    }
}

impl PreferenceApi {
    async fn read(&self, user: User) -> Result<pb::Preferences, Failure> {
        let (preferences, address) = self.store.preferences(user).await?;
        Ok(to_proto(preferences, address))
    }

    fn checked(&self, given: &pb::Preferences) -> Result<Preferences, Failure> {
        let languages = self.texts.languages();
        if !given.language.is_empty() && !languages.contains(&*given.language) {
            let known: Vec<&str> = languages.into_iter().collect();
            return Err(Failure::LanguageUnknown(known.join(", ")));
        }
        let quiet_hours = given.quiet_hours.as_ref().map(quiet_hours).transpose()?;
        Ok(Preferences {
            language: given.language.clone(),
            push: given.push,
            sms: given.sms,
            quiet_hours,
        })
    }

    /// Saves preferences with an address for receipts. A new address gets a code.
    async fn set_with_address(
        &self,
        user: User,
        preferences: &Preferences,
        address: &Email,
    ) -> Result<(), Failure> {
        let mailer = self.mailer.as_ref().ok_or(Failure::EmailNotConfigured)?;
        let id = Uuid::now_v7();
        let digits = email::code(rand::random_range(0..email::CODES));
        let code = NewCode {
            id,
            address: address.as_str().to_owned(),
            hash: self.keys.email_code_hash(id, &digits).to_vec(),
        };
        let saved = self
            .store
            .set_preferences(user, preferences, Some(&code), self.clock.now());
        match saved.await? {
            CodeRequest::WasSent => return Ok(()),
            CodeRequest::Limited(retry_after) => {
                return Err(Failure::EmailCodesLimited { retry_after });
            }
            CodeRequest::Send => {}
        }
        let language = self.texts.language("", &preferences.language);
        let template =
            |part| language.text(&format!("mail.{}.{part}", MailKind::ConfirmEmail.as_str()));
        let templates = text::MailTemplate {
            subject: template("subject"),
            text: template("text"),
        };
        let content = text::mail(
            templates,
            &[("code", &digits)],
            &text::ReceiptLines::default(),
            "",
        );
        let mail = Mail {
            id,
            to: address.as_str(),
            subject: Some(&content.subject),
            text: content.text,
            html: Some(content.html),
        };
        match mailer.send(mail, &[]).await {
            // Without an answer, the code may have arrived.
            Ok(()) | Err(SendError::Unanswered(_)) => {
                Ok(self.store.email_code_was_sent(id).await?)
            }
            Err(error @ (SendError::Refused(_) | SendError::NotSent { .. })) => {
                tracing::warn!(%error, "a code for an e-mail address was not sent");
                Err(Failure::EmailNotSent)
            }
        }
    }
}

fn quiet_hours(given: &pb::QuietHours) -> Result<QuietHours, Failure> {
    let time = |text: &str| NaiveTime::parse_from_str(text, TIME);
    let from = time(&given.from);
    let to = time(&given.to);
    let (Ok(from), Ok(to)) = (from, to) else {
        return Err(Failure::QuietHoursInvalid);
    };
    if from == to {
        return Err(Failure::QuietHoursInvalid);
    }
    let time_zone = given.time_zone.parse();
    Ok(QuietHours {
        from,
        to,
        time_zone: time_zone.map_err(|_| Failure::TimeZoneUnknown)?,
    })
}

fn to_proto(preferences: Preferences, address: Option<ReceiptAddress>) -> pb::Preferences {
    let quiet_hours = preferences.quiet_hours.map(|quiet| pb::QuietHours {
        from: quiet.from.format(TIME).to_string(),
        to: quiet.to.format(TIME).to_string(),
        time_zone: quiet.time_zone.name().to_owned(),
    });
    pb::Preferences {
        language: preferences.language,
        push: preferences.push,
        sms: preferences.sms,
        quiet_hours,
        email_confirmed: address.as_ref().is_some_and(|address| address.confirmed),
        email: address.map_or_else(String::new, |address| address.address),
    }
}
