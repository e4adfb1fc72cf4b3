//! The rules for the safety of riders and drivers: who is told about an SOS, and when a ride is
//! reported to the operators.

use hexcab_types::BasisPoints;
use serde::{Deserialize, Serialize};

use super::check::{CheckResult, require, within};

/// The maximum number of phone numbers, and of e-mail addresses.
const CONTACTS_MAX: usize = 5;
/// The maximum length of an e-mail address.
const EMAIL_MAX: usize = 254;
/// The shortest and the longest stop that can be reported. A shorter one is a traffic light.
const STOP_S: std::ops::RangeInclusive<u32> = 60..=7_200;

/// When operators are alerted about a ride, and who is told about an SOS besides them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SafetyRules {
    /// Up to 5 phone numbers in international form that get an SMS about each SOS.
    pub phones: Vec<String>,
    /// Up to 5 e-mail addresses that get a message about each SOS.
    pub emails: Vec<String>,
    /// A car that is stationary for this long with a rider is reported, in seconds. 0 reports none.
    pub stop_s: u32,
    /// A ride is reported when the distance driven and the remaining route exceed the quoted
    /// distance by this factor. 10000 reports none.
    pub detour: BasisPoints,
    /// The minimum length of a detour that is reported, in metres.
    pub detour_min_m: u32,
}

impl Default for SafetyRules {
    /// docs/fleet/safety.md has the rate of false alerts with these values.
    fn default() -> Self {
        Self {
            phones: Vec::new(),
            emails: Vec::new(),
            stop_s: 600,
            detour: BasisPoints(20_000),
            detour_min_m: 3_000,
        }
    }
}

pub(super) fn check(rules: &SafetyRules) -> CheckResult {
    let SafetyRules {
        phones,
        emails,
        stop_s,
        detour,
        detour_min_m,
    } = rules;
    for (field, contacts) in [("safety.phones", phones), ("safety.emails", emails)] {
        let rule = format!("must have at most {CONTACTS_MAX} entries");
        let many = contacts.len();
        require(field, many <= CONTACTS_MAX, &rule, &many)?;
    }
    for phone in phones {
        let rule = "must be phone numbers in international form, such as +14155550100";
        require(
            "safety.phones",
            is_phone(phone),
            rule,
            &format_args!("{phone:?}"),
        )?;
    }
    for email in emails {
        let rule = "must be e-mail addresses, such as night@cabs.example";
        require(
            "safety.emails",
            is_email(email),
            rule,
            &format_args!("{email:?}"),
        )?;
    }
    if *stop_s != 0 {
        within("safety.stop_s", *stop_s, *STOP_S.start(), *STOP_S.end())?;
    }
    let one = BasisPoints::ONE.0;
    within("safety.detour", detour.0, one, 10 * one)?;
    within("safety.detour_min_m", *detour_min_m, 500, 100_000)
}

/// A country code and a number, at most 15 digits (E.164).
fn is_phone(text: &str) -> bool {
    let digits = text.strip_prefix('+').unwrap_or_default();
    (8..=15).contains(&digits.len())
        && digits.bytes().all(|digit| digit.is_ascii_digit())
        && !digits.starts_with('0')
}

fn is_email(text: &str) -> bool {
    let is_plain = |part: &str| {
        !part.is_empty()
            && !part.contains(|letter: char| {
                letter == '@' || letter.is_control() || letter.is_whitespace()
            })
    };
    text.len() <= EMAIL_MAX
        && text
            .split_once('@')
            .is_some_and(|(name, host)| is_plain(name) && is_plain(host))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn problem(change: impl FnOnce(&mut SafetyRules)) -> String {
        let mut rules = SafetyRules::default();
        change(&mut rules);
        check(&rules).map_or_else(|invalid| invalid.field, |()| "none".to_owned())
    }

    #[test]
    fn contacts_can_be_reached() {
        let phones = |phone: &str| problem(|rules| rules.phones = vec![phone.to_owned()]);
        assert_eq!(phones("+4915112345678"), "none");
        for wrong in [
            "015112345678",
            "+49 151 12345678",
            "+0151123456",
            "+49",
            "112",
        ] {
            assert_eq!(phones(wrong), "safety.phones", "{wrong}");
        }
        let emails = |email: &str| problem(|rules| rules.emails = vec![email.to_owned()]);
        assert_eq!(emails("night@cabs.example"), "none");
        for wrong in ["night", "night@", "a@b@c", "a@b\nBcc: c@d", "a b@c"] {
            assert_eq!(emails(wrong), "safety.emails", "{wrong}");
        }
        let many = problem(|rules| rules.emails = vec!["night@cabs.example".to_owned(); 6]);
        assert_eq!(many, "safety.emails");
    }

    #[test]
    fn alerts_can_be_switched_off_but_not_sent_for_each_traffic_light() {
        assert_eq!(problem(|rules| rules.stop_s = 0), "none");
        assert_eq!(problem(|rules| rules.stop_s = 20), "safety.stop_s");
        assert_eq!(problem(|rules| rules.detour = BasisPoints::ONE), "none");
        let shorter = problem(|rules| rules.detour = BasisPoints(9_000));
        assert_eq!(shorter, "safety.detour");
        assert_eq!(
            problem(|rules| rules.detour_min_m = 0),
            "safety.detour_min_m"
        );
    }
}
