//! Decides whether a city is a test city, and lets its pages use the sign-in endpoint.
//!
//! The pages of a test city show sign-in codes, sign operators in, and start simulated drivers. They
//! call the sign-in endpoint for that, which only this computer can reach.

use axum::{
    extract::Request,
    http::{
        HeaderValue, StatusCode,
        header::{ACCESS_CONTROL_ALLOW_ORIGIN, CACHE_CONTROL, ORIGIN},
    },
    middleware::Next,
    response::{IntoResponse as _, Response},
};

use crate::{services::Service, settings::ServiceSetting};

/// The beginnings of the settings with which a city reaches real phones or real money, or is
/// reached through a proxy.
const SETTINGS_OF_A_FLEET: [(Service, &str); 6] = [
    (Service::Identity, "SENDER__"),
    (Service::Notification, "SMS__"),
    (Service::Notification, "PUBLIC_URL"),
    (Service::Payment, "PROCESSOR__URL"),
    (Service::Payment, "PROCESSOR__API_KEY"),
    (Service::Gateway, "HTTP__PROXIES"),
];

/// Whether a city with these settings is a test city: it sends no text message and charges no card.
pub fn is_test_city(settings: &[ServiceSetting]) -> bool {
    !settings.iter().any(|setting| {
        SETTINGS_OF_A_FLEET.iter().any(|(service, start)| {
            setting.service == *service && setting.variable.starts_with(start)
        })
    })
}

/// Lets pages of this computer read the answers, and refuses those of other websites.
pub async fn allow_local_pages(request: Request, next: Next) -> Response {
    let Some(origin) = request.headers().get(ORIGIN).cloned() else {
        return next.run(request).await;
    };
    if !origin.to_str().is_ok_and(is_local) {
        let problem = "only pages of this computer may use the sign-in endpoint\n";
        return (StatusCode::FORBIDDEN, problem).into_response();
    }
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

fn is_local(origin: &str) -> bool {
    reqwest::Url::parse(origin)
        .is_ok_and(|url| matches!(url.host_str(), Some("127.0.0.1" | "localhost" | "[::1]")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_city_with_real_phones_or_real_money_is_no_test_city() {
        assert!(is_test_city(&[]));
        for (setting, expected) in [
            ("gateway.peers_timeout_ms=5000", true),
            ("identity.codes.per_day=100000", true),
            ("payment.processor.timeout_ms=9000", true),
            ("identity.sender.kind=http", false),
            ("identity.sender.url=https://sms.example", false),
            ("notification.sms.kind=http", false),
            ("notification.public_url=https://rides.example", false),
            ("payment.processor.url=https://processor.example", false),
            ("payment.processor.api_key_file=/keys/processor", false),
            ("gateway.http.proxies=1", false),
        ] {
            let settings = [setting.parse().unwrap()];
            assert_eq!(is_test_city(&settings), expected, "{setting}");
        }
    }

    #[test]
    fn only_origins_of_this_computer_are_local() {
        assert!(is_local("http://127.0.0.1:8080") && is_local("http://localhost:5173"));
        for origin in ["null", "https://rides.example", "http://localhost.example"] {
            assert!(!is_local(origin), "{origin}");
        }
    }
}
