//! Authenticates callers by their EdDSA token. [`super::browser`] does so for browsers, and
//! [`super::api_keys`] for other programs.
//!
//! Invariant: the role is part of the user's name in the token, so a rider's token is never
//! accepted as a driver's. Whether a user may see a trip is checked where the trip is loaded.

use std::{borrow::Cow, fmt, sync::Arc, time::Duration};

use hexcab_chassis::{
    Clock, status,
    token::{DriverApproval, TokenError},
};
use hexcab_types::{DriverId, OperatorId, OperatorRole, RiderId, SessionId, id::FleetId};
use http::{
    HeaderMap, Uri,
    header::{AUTHORIZATION, SEC_WEBSOCKET_PROTOCOL},
};
use tokio::time::Instant;

use super::{
    access::{Scopes, wrong_role},
    user_keys::UserKeys,
};
use crate::api::problem::{DOMAIN, Problem};

/// Upper limit for the lifetime of a login, whatever the token says.
pub const LOGIN_MAX: Duration = Duration::from_secs(24 * 60 * 60);

#[derive(Debug, Clone)]
pub struct Login {
    pub user: User,
    /// The partner fleet to which an operator or API key is limited; none for the house
    /// ([`super::fleet_access`]).
    pub fleet: Option<FleetId>,
    /// The role of an operator who signed in; `None` for all other callers.
    pub operator_role: Option<OperatorRole>,
    /// What the token of a driver says about their approval.
    pub approval: Option<Arc<DriverApproval>>,
    /// The scopes of an API key, and none for a position key, which is a login of its driver;
    /// `None` for a person.
    pub scopes: Option<Scopes>,
    /// Their session; `None` for an API key, and for a token that identity has not issued.
    pub session: Option<LoginSession>,
    /// When the token expires. This is real time, not the city's clock, which may run faster.
    pub until: Instant,
}

/// The session of identity in which somebody has signed in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LoginSession {
    pub id: SessionId,
    /// Whether a browser has sent its cookie, and no token.
    pub is_browser: bool,
}

/// A user, and what an operator may do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Account {
    pub user: User,
    /// The partner fleet to which an operator is limited; none for the house.
    pub fleet: Option<FleetId>,
    /// `None` for riders and drivers, and if the name of an operator has no role.
    pub operator_role: Option<OperatorRole>,
}

impl Account {
    /// Reads a name like [`User::from_name`]. That of an operator can begin with their fleet and
    /// their role:
    /// `fleets/{fleet}/roles/{role}/operators/{id}`.
    pub fn from_name(name: &str) -> Option<Self> {
        let (fleet, rest) = collection_item(name, "fleets/");
        let (role, user) = collection_item(rest, "roles/");
        let user = User::from_name(user)?;
        if user.operator().is_err() && (fleet.is_some() || role.is_some()) {
            return None;
        }
        Some(Self {
            user,
            fleet: fleet.map(FleetId::new).transpose().ok()?,
            operator_role: match role {
                Some(role) => Some(OperatorRole::parse(&role.to_uppercase())?),
                None => None,
            },
        })
    }

    /// Reads the name of a user who has a session in identity. During a rollout, the preceding
    /// version of identity answers too, and it names every role but the administrator's.
    pub fn from_session(name: &str) -> Option<Self> {
        let mut account = Self::from_name(name)?;
        if account.user.operator().is_ok() {
            account.operator_role = account.operator_role.or(Some(OperatorRole::Administrator));
        }
        Some(account)
    }
}

/// Splits `fleets/acme/operators/…` into `acme` and `operators/…`. A name that does not begin with
/// the collection has no item.
fn collection_item<'a>(name: &'a str, collection: &str) -> (Option<&'a str>, &'a str) {
    let item = name.strip_prefix(collection);
    match item.and_then(|rest| rest.split_once('/')) {
        Some((item, rest)) => (Some(item), rest),
        None => (None, name),
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum User {
    Rider(RiderId),
    Driver(DriverId),
    Operator(OperatorId),
}

impl User {
    /// Reads `riders/{id}`, `drivers/{id}` or `operators/{id}`.
    pub fn from_name(name: &str) -> Option<Self> {
        match name.split_once('/')?.0 {
            RiderId::COLLECTION => RiderId::from_name(name).ok().map(Self::Rider),
            DriverId::COLLECTION => DriverId::from_name(name).ok().map(Self::Driver),
            OperatorId::COLLECTION => OperatorId::from_name(name).ok().map(Self::Operator),
            _ => None,
        }
    }

    /// The id of the rider.
    ///
    /// # Errors
    /// 403 WRONG_ROLE for drivers and operators.
    pub fn rider(self) -> Result<RiderId, Problem> {
        match self {
            Self::Rider(rider) => Ok(rider),
            Self::Driver(_) | Self::Operator(_) => Err(wrong_role("rider")),
        }
    }

    /// The id of the driver.
    ///
    /// # Errors
    /// 403 WRONG_ROLE for riders and operators.
    pub fn driver(self) -> Result<DriverId, Problem> {
        match self {
            Self::Driver(driver) => Ok(driver),
            Self::Rider(_) | Self::Operator(_) => Err(wrong_role("driver")),
        }
    }

    /// The id of the operator.
    ///
    /// # Errors
    /// 403 WRONG_ROLE for riders and drivers.
    pub fn operator(self) -> Result<OperatorId, Problem> {
        match self {
            Self::Operator(operator) => Ok(operator),
            Self::Rider(_) | Self::Driver(_) => Err(wrong_role("operator")),
        }
    }
}

impl fmt::Display for User {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Rider(id) => write!(f, "riders/{id}"),
            Self::Driver(id) => write!(f, "drivers/{id}"),
            Self::Operator(id) => write!(f, "operators/{id}"),
        }
    }
}

/// Verifies a bearer token and returns its user and expiry.
///
/// # Errors
/// 401 TOKEN_MISSING, TOKEN_EXPIRED or TOKEN_INVALID. 503 DEPENDENCY_UNAVAILABLE if the token may
/// have a key that the gateway does not know yet.
pub fn login(keys: &UserKeys, token: Option<&str>) -> Result<Login, Problem> {
    let token = token.ok_or_else(|| {
        Problem::unauthenticated(
            "TOKEN_MISSING",
            "send a user token as `Authorization: Bearer <token>`",
        )
    })?;
    let claims = keys.verify(token).map_err(|error| match error {
        TokenError::Expired => {
            Problem::unauthenticated("TOKEN_EXPIRED", "the token has expired; sign in again")
        }
        TokenError::Invalid(_) if keys.is_missing_key_of(token) => {
            status::unavailable(DOMAIN, "the keys of tokens are not known yet; try again").into()
        }
        TokenError::Invalid(_) | TokenError::Key(_) => invalid(),
    })?;
    // Other issuers can have a claim `sid` too, but only identity writes it as `sessions/{uuid}`.
    let session = claims.sid.and_then(|name| SessionId::from_name(&name).ok());
    let account = match session {
        Some(_) => Account::from_session(&claims.sub),
        None => Account::from_name(&claims.sub),
    };
    let Account {
        user,
        fleet,
        operator_role,
    } = account.ok_or_else(invalid)?;
    if user.operator().is_ok() && operator_role.is_none() {
        return Err(role_missing());
    }
    let until = Instant::now() + time_left(claims.exp, Clock::system().now().timestamp_millis());
    Ok(Login {
        user,
        fleet,
        operator_role,
        approval: claims.approval.map(Arc::new),
        scopes: None,
        session: session.map(|id| LoginSession {
            id,
            is_browser: false,
        }),
        until,
    })
}

/// Time until a token expires. It is 0 for a token that was accepted shortly after its expiry
/// because clocks may differ.
fn time_left(exp_s: i64, now_ms: i64) -> Duration {
    let left = exp_s.saturating_mul(1_000).saturating_sub(now_ms);
    Duration::from_millis(left.max(0).unsigned_abs()).min(LOGIN_MAX)
}

fn invalid() -> Problem {
    Problem::unauthenticated(
        "TOKEN_INVALID",
        "the token is not a valid user token; sign in again",
    )
}

fn role_missing() -> Problem {
    let roles = OperatorRole::ALL.map(|role| role.as_str().to_lowercase());
    let detail = format!(
        "the token names no role for its operator; its issuer must write the subject as \
         roles/{{role}}/operators/{{id}}, where the role is one of {}",
        roles.join(", ")
    );
    Problem::unauthenticated("TOKEN_INVALID", detail)
}

/// The token in the header `Authorization: Bearer …`.
pub fn bearer(headers: &HeaderMap) -> Option<&str> {
    let (scheme, token) = headers.get(AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}

/// The token in `Sec-WebSocket-Protocol: hexcab, bearer.<token>`. Browsers can set no other header
/// of a WebSocket.
pub fn subprotocol(headers: &HeaderMap) -> Option<&str> {
    headers
        .get_all(SEC_WEBSOCKET_PROTOCOL)
        .iter()
        .filter_map(|line| line.to_str().ok())
        .flat_map(|line| line.split(','))
        .find_map(|protocol| protocol.trim().strip_prefix("bearer."))
}

/// The token in `?access_token=`, for WebSocket clients that can set no header. Proxies may write
/// it to their logs.
pub fn access_token(uri: &Uri) -> Option<Cow<'_, str>> {
    form_urlencoded::parse(uri.query()?.as_bytes())
        .find_map(|(name, token)| (name == "access_token").then_some(token))
}

/// The authenticated caller, or the error of the authentication.
#[derive(Debug, Clone)]
pub struct Authentication(pub Result<Login, Problem>);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_names_of_riders_drivers_and_operators_are_users() {
        let id = "7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f";
        assert!(matches!(
            User::from_name(&format!("riders/{id}")),
            Some(User::Rider(_))
        ));
        assert!(matches!(
            User::from_name(&format!("operators/{id}")),
            Some(User::Operator(_))
        ));
        for bad in [
            format!("trips/{id}"),
            id.to_owned(),
            "riders/".to_owned(),
            "riders/7".to_owned(),
        ] {
            assert_eq!(User::from_name(&bad), None, "{bad}");
        }
    }

    #[test]
    fn the_name_of_an_operator_says_what_they_may_do() {
        use OperatorRole::{Administrator, Dispatcher};
        let id = "7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f";
        let acme = || Some(FleetId::new("acme").unwrap());
        for (prefix, fleet, operator_role) in [
            ("", None, None),
            ("fleets/acme/", acme(), None),
            ("roles/administrator/", None, Some(Administrator)),
            ("fleets/acme/roles/dispatcher/", acme(), Some(Dispatcher)),
        ] {
            let name = format!("{prefix}operators/{id}");
            let account = Account::from_name(&name).unwrap();
            assert_eq!(
                (account.fleet, account.operator_role),
                (fleet, operator_role),
                "{name}"
            );
        }
        for bad in [
            format!("fleets/acme/drivers/{id}"),
            format!("fleets/Acme/operators/{id}"),
            format!("fleets//operators/{id}"),
            format!("roles/king/operators/{id}"),
            format!("roles//operators/{id}"),
            format!("roles/dispatcher/riders/{id}"),
            format!("roles/dispatcher/fleets/acme/operators/{id}"),
            "fleets/acme".to_owned(),
        ] {
            assert_eq!(Account::from_name(&bad), None, "{bad}");
        }
    }

    #[test]
    fn the_remaining_lifetime_of_a_token_is_between_zero_and_one_day() {
        let left_ms = |exp_s, now_ms| time_left(exp_s, now_ms).as_millis();
        assert_eq!(left_ms(700, 100_250), 599_750);
        assert_eq!(left_ms(700, 703_000), 0);
        assert_eq!(left_ms(i64::MAX, 0), 86_400_000);
        assert_eq!(left_ms(i64::MIN, 0), 0);
    }

    #[test]
    fn the_authorization_scheme_is_case_insensitive() {
        let mut headers = HeaderMap::new();
        headers.insert(AUTHORIZATION, "bearer abc".parse().unwrap());
        assert_eq!(bearer(&headers), Some("abc"));
        headers.insert(AUTHORIZATION, "Basic abc".parse().unwrap());
        assert_eq!(bearer(&headers), None);
    }
}
