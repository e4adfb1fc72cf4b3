//! The configuration of a real fleet: what follows from its public address, and what is off while it
//! has no provider of text messages or no payment processor.
//!
//! Invariant: nothing is pretended. No sandbox runs, so without a processor no trip is paid by
//! card. Without a provider no text message counts as sent.

pub mod options_file;
pub mod public_url;
pub mod systemd;

use anyhow::bail;
use hexcab_chassis::Clock;
use hexcab_cities::City;

use crate::{fleet::public_url::PublicUrl, services::Service, settings::ServiceSetting};

/// The file in a city's folder that lists what its server needs help with.
pub const PROBLEMS_FILE: &str = "problems.json";

/// Whether sign-in codes go to real phones.
pub fn has_sms_provider(settings: &[ServiceSetting]) -> bool {
    sends(settings, Service::Identity, "SENDER")
}

/// Whether the settings name a payment processor.
pub fn has_processor(settings: &[ServiceSetting]) -> bool {
    value(settings, Service::Payment, "PROCESSOR__URL").is_some()
}

/// # Errors
/// Fails when a setting would make a service act as in a trial.
pub fn check_settings(settings: &[ServiceSetting]) -> anyhow::Result<()> {
    if let Some(setting) = settings.iter().find(|it| it.variable == "TRIAL") {
        let key = setting.key();
        bail!("a city with a public address is no trial; remove the setting with --unset {key}");
    }
    Ok(())
}

/// What the owner must enter before a real installation takes orders, one item on each line.
pub fn missing_setup(city: &City) -> Option<String> {
    let lines: Vec<String> = city
        .missing_setup(Clock::system().now())
        .iter()
        .map(|missing| format!("- {missing}"))
        .collect();
    (!lines.is_empty()).then(|| lines.join("\n"))
}

/// What a fleet with these settings cannot do yet, and how to change that.
pub fn notices(settings: &[ServiceSetting]) -> Vec<String> {
    [
        (
            has_sms_provider(settings),
            "sign-in codes reach no phone, because identity.sender is not set; `hexcab codes` prints them (docs/operate/messaging.md)",
        ),
        (
            sends(settings, Service::Notification, "SMS"),
            "riders and drivers get no SMS, because notification.sms is not set (docs/operate/messaging.md)",
        ),
        (
            has_processor(settings),
            "riders pay in the car only, because payment.processor.url is not set (docs/operate/stripe.md)",
        ),
        (
            ["OWNER__EMAIL", "OWNER__PHONE"].iter().any(|name| value(settings, Service::Notification, name).is_some()),
            "only the console shows when this server needs help, because notification.owner is not set (docs/operate/server.md)",
        ),
    ]
    .into_iter()
    .filter(|(is_set, _)| !is_set)
    .map(|(_, notice)| notice.to_owned())
    .collect()
}

/// The settings that follow from the public address. Those of the user, `own`, override them.
pub(crate) fn settings(url: &PublicUrl, own: &[ServiceSetting]) -> Vec<ServiceSetting> {
    use Service::{Gateway, Identity, Notification};
    let mut all = vec![
        // The gateway listens on loopback only, so every request of the public has passed the
        // proxy.
        (Gateway, "HTTP__PROXIES", "1".to_owned()),
        (Gateway, "HTTP__ALLOWED_ORIGINS", url.to_string()),
        (Gateway, "TAKES_CARDS", has_processor(own).to_string()),
        (Notification, "PUBLIC_URL", url.to_string()),
        (Notification, "PUSH__CONTACT", url.to_string()),
        (
            Identity,
            "MAIL__OPERATOR_LINK",
            format!("{url}/v1/operator/link"),
        ),
    ];
    if value(own, Identity, "SINGLE_SIGN_ON__ISSUER").is_some() {
        let callback = format!("{url}/v1/operator/sign-in/single-sign-on/callback");
        all.push((Identity, "SINGLE_SIGN_ON__REDIRECT_URL", callback));
    }
    // Browsers have no passkeys for IP addresses. Operators then use their passwords.
    if let Some(domain) = url.domain() {
        all.push((Identity, "PASSKEYS__DOMAIN", domain.to_owned()));
        all.push((Identity, "PASSKEYS__ORIGINS", format!("[\"{url}\"]")));
    }
    all.into_iter()
        .map(|(service, variable, value)| ServiceSetting {
            service,
            variable: variable.to_owned(),
            value,
        })
        .collect()
}

/// Whether the sender in this section of a service's configuration reaches phones.
fn sends(settings: &[ServiceSetting], service: Service, section: &str) -> bool {
    match value(settings, service, &format!("{section}__KIND")) {
        Some(kind) => kind != "log",
        // Identity sends to a webhook unless the settings name another kind.
        None => service == Service::Identity && value(settings, service, "SENDER__URL").is_some(),
    }
}

fn value<'a>(settings: &'a [ServiceSetting], service: Service, variable: &str) -> Option<&'a str> {
    settings
        .iter()
        .rfind(|setting| setting.service == service && setting.variable == variable)
        .map(|setting| setting.value.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(texts: &[&str]) -> Vec<ServiceSetting> {
        texts.iter().map(|text| text.parse().unwrap()).collect()
    }

    #[test]
    fn a_notice_ends_when_its_provider_is_set() {
        assert_eq!(notices(&[]).len(), 4);
        assert_eq!(notices(&parsed(&["identity.sender.kind=log"])).len(), 4);
        let all = parsed(&[
            "identity.sender.kind=http",
            "notification.sms.kind=http",
            "notification.owner.phone=+14155550100",
            "payment.processor.url=https://processor.example",
        ]);
        assert!(notices(&all).is_empty());
    }

    #[test]
    fn an_ip_address_has_no_passkeys() {
        let domain = |url: &str| {
            let all = settings(&url.parse().unwrap(), &[]);
            value(&all, Service::Identity, "PASSKEYS__DOMAIN").map(str::to_owned)
        };
        assert_eq!(domain("https://taxi.example:8443").unwrap(), "taxi.example");
        assert_eq!(domain("https://192.0.2.7"), None);
    }
}
