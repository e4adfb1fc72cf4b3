//! Parses values of command-line flags: durations, and configuration values for single services
//! (`--set SERVICE.KEY=VALUE`).
//!
//! Services start with a clean environment, so variables of the user's shell do not change their
//! configuration by accident.

use std::{fmt, str::FromStr, time::Duration};

use super::services::Service;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServiceSetting {
    pub service: Service,
    /// The environment variable without the prefix `HEXCAB_`, such as `HTTP__ALLOWED_ORIGINS`.
    pub variable: String,
    /// The value as the user wrote it.
    pub value: String,
}

impl FromStr for ServiceSetting {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let usage = || {
            let names = Service::ALL.map(Service::name).join(", ");
            format!(
                "write SERVICE.KEY=VALUE, such as gateway.peers_timeout_ms=5000; SERVICE is one of {names}"
            )
        };
        let (name, value) = text.split_once('=').ok_or_else(usage)?;
        let (service, key) = name.trim().split_once('.').ok_or_else(usage)?;
        let service = Service::ALL
            .into_iter()
            .find(|known| known.name() == service);
        let is_key = |key: &str| {
            !key.is_empty()
                && key
                    .chars()
                    .all(|letter| letter.is_ascii_alphanumeric() || letter == '_' || letter == '.')
        };
        match service {
            Some(service) if is_key(key) => Ok(Self {
                service,
                variable: key.replace('.', "__").to_uppercase(),
                value: value.to_owned(),
            }),
            Some(_) | None => Err(usage()),
        }
    }
}

impl ServiceSetting {
    /// The setting without its value, such as `gateway.http.allowed_origins`.
    pub fn key(&self) -> String {
        let key = self.variable.to_lowercase().replace("__", ".");
        format!("{}.{key}", self.service.name())
    }
}

impl fmt::Display for ServiceSetting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.key(), self.value)
    }
}

const DURATION_MAX_H: u64 = 8_760;

/// Parses a duration in real time, such as `90s` or `5m`.
///
/// # Errors
/// Returns a message that explains the format.
pub fn duration(text: &str) -> Result<Duration, String> {
    let wrong =
        || format!("{text:?} is not a duration; write a number with s, m or h, such as 60s or 5m");
    let (digits, unit_s) = match text.char_indices().next_back().ok_or_else(wrong)? {
        (at, 's') => (&text[..at], 1),
        (at, 'm') => (&text[..at], 60),
        (at, 'h') => (&text[..at], 3_600),
        _ => return Err(wrong()),
    };
    let count: u32 = digits.parse().map_err(|_| wrong())?;
    let duration = Duration::from_secs(u64::from(count) * unit_s);
    if duration > Duration::from_hours(DURATION_MAX_H) {
        return Err(format!(
            "{text} is too long; write at most {DURATION_MAX_H}h, which is a year"
        ));
    }
    Ok(duration)
}

/// The value of a limit that no simulation reaches.
const UNLIMITED: &str = "1000000";

/// Settings without which a city refuses so many sign-ins from one machine. Its codes cost no
/// money.
pub fn settings_for_accounts() -> Vec<ServiceSetting> {
    let setting = |service, variable: &str| ServiceSetting {
        service,
        variable: variable.to_owned(),
        value: UNLIMITED.to_owned(),
    };
    let codes = [
        "CODES__PER_NUMBER_PER_HOUR",
        "CODES__PER_NUMBER_PER_DAY",
        "CODES__PER_ADDRESS_PER_HOUR",
        "CODES__PER_PREFIX_PER_HOUR",
        "CODES__PER_DAY",
    ];
    let requests = ["RATE__STRANGERS_PER_SECOND", "RATE__STRANGERS_BURST"];
    let codes = codes.map(|variable| setting(Service::Identity, variable));
    let requests = requests.map(|variable| setting(Service::Gateway, variable));
    codes.into_iter().chain(requests).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_setting_names_its_service_key_and_value() {
        let setting: ServiceSetting = r#"gateway.http.allowed_origins=["https://rides.example"]"#
            .parse()
            .unwrap();
        assert_eq!(setting.service, Service::Gateway);
        assert_eq!(setting.variable, "HTTP__ALLOWED_ORIGINS");
        assert_eq!(setting.value, r#"["https://rides.example"]"#);
        assert_eq!(setting.to_string().parse(), Ok(setting));
    }

    #[test]
    fn an_invalid_setting_is_refused_with_the_correct_format() {
        for text in [
            "gateway",
            "gateway=1",
            "nobody.key=1",
            "gateway.=1",
            "gateway.a b=1",
        ] {
            let error = text.parse::<ServiceSetting>().unwrap_err();
            assert!(error.contains("SERVICE.KEY=VALUE"), "{text}: {error}");
        }
    }
}
