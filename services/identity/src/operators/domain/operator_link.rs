//! One-time links, with which operators set up their password and second factor.
//!
//! The secret of a link contains a hash with the service's secret, so the database stores no
//! secret, and a repeated request gets the same link.

use std::time::Duration;

use hexcab_types::{Email, OperatorRole, RequestId, Timestamp, id::FleetId};
use uuid::Uuid;

use crate::{
    domain::hash_key::{HashKey, Purpose},
    sign_in::domain::code::{CodeCheck, UsedBy},
};

/// How long a link works.
pub const LINK_TTL: Duration = Duration::from_secs(24 * 3_600);

#[derive(Debug, Clone)]
pub struct OperatorLink {
    pub id: Uuid,
    /// The operator's address. The first operator chooses it when they use the link.
    pub email: Option<Email>,
    /// The fleet for which the operator will work; none for the house.
    pub fleet: Option<FleetId>,
    pub role: OperatorRole,
    pub expires_at: Timestamp,
    /// The request that has used it.
    pub used_by: Option<UsedBy>,
}

impl OperatorLink {
    pub fn check(&self, request: RequestId, now: Timestamp) -> CodeCheck {
        match self.used_by {
            None if now < self.expires_at => CodeCheck::Right,
            Some(used) if used.request == request => CodeCheck::Repeated(used.session),
            None | Some(_) => CodeCheck::Wrong,
        }
    }
}

/// The secret of the link with this id. It is always the same.
pub(crate) fn encode(id: Uuid, key: &HashKey) -> String {
    key.secret_of(Purpose::OperatorLink, id)
}

/// The id of the link with this secret. Returns none if this service has not made it.
pub fn decode(secret: &str, key: &HashKey) -> Option<Uuid> {
    key.id_of(Purpose::OperatorLink, secret)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_secret_of_this_service_can_be_read() {
        let key = |secret: &str| HashKey::new(&secret.repeat(32)).unwrap();
        let id = Uuid::from_u128(7);
        let secret = encode(id, &key("a"));
        assert_eq!(decode(&format!(" {secret}\n"), &key("a")), Some(id));
        assert_eq!(decode(&secret, &key("b")), None);
        for wrong in ["", "x", &secret[1..], &secret[..22]] {
            assert_eq!(decode(wrong, &key("a")), None, "{wrong}");
        }
    }

    #[test]
    fn a_link_works_once_until_it_expires() {
        let at = |second| Timestamp::from_timestamp(second, 0).unwrap();
        let request = |number| RequestId::from(Uuid::from_u128(number));
        let session = Uuid::from_u128(9).into();
        let link = |used_by: Option<u128>| OperatorLink {
            id: Uuid::from_u128(7),
            email: None,
            fleet: None,
            role: OperatorRole::Viewer,
            expires_at: at(100),
            used_by: used_by.map(|by| UsedBy {
                request: request(by),
                session,
            }),
        };
        for (used_by, second, expected) in [
            (None, 99, CodeCheck::Right),
            (None, 100, CodeCheck::Wrong),
            (Some(1), 100, CodeCheck::Repeated(session)),
            (Some(2), 99, CodeCheck::Wrong),
        ] {
            let answer = link(used_by).check(request(1), at(second));
            assert_eq!(answer, expected, "{used_by:?} {second}");
        }
    }
}
