//! Who may call what, and on whose objects.
//!
//! Every route ([`crate::rest::route`]) and every RPC for apps ([`crate::grpc`]) declares one
//! [`Access`]. The gateway checks it before the handler runs. For [`Objects::Own`], a foreign
//! object gives the same answer as a missing one; the handler or the service behind it compares the
//! owner. Operators may do what belongs to their role ([`Scopes::of_role`]), and
//! [`super::fleet_access`] limits those of partner fleets further.

use hexcab_types::{OperatorRole, text_enum};
use http::StatusCode;

use super::auth::{Login, User};
use crate::api::problem::Problem;

text_enum! {
    pub enum Role {
        Rider = "rider",
        Driver = "driver",
        /// An operator who signed in.
        Operator = "operator",
        /// Another system, with an API key of an operator.
        Integration = "integration",
        /// An app that reports a driver's position, with a position key.
        Tracker = "tracker",
        /// A caller without a valid token.
        Stranger = "stranger",
    }
}

text_enum! {
    /// The objects on which a caller may use a route.
    pub enum Objects {
        /// Their own ones, such as the rider's trips. All others seem to be missing.
        Own = "own",
        /// All of them.
        Any = "any",
    }
}

text_enum! {
    /// What an API key or the role of an operator may allow. Most routes for operators name one.
    pub enum Scope {
        /// See trips, their events and dispatch decisions, and the live map with the positions of
        /// all drivers.
        TripsRead = "trips:read",
        /// Book trips for callers, whose names, addresses and cards it shows. Assign, complete and
        /// end trips. Write to users.
        TripsWrite = "trips:write",
        /// See drivers, their vehicles and documents.
        DriversRead = "drivers:read",
        /// Approve and suspend drivers.
        DriversWrite = "drivers:write",
        /// See payments, payouts and the ledger.
        PaymentsRead = "payments:read",
        /// Refund trips and pay drivers.
        PaymentsWrite = "payments:write",
        /// See the state of services and cities.
        StatusRead = "status:read",
        /// See what operators and API keys have done.
        AuditRead = "audit:read",
    }
}

/// The scopes of an API key or of the role of an operator.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Scopes(u32);

impl Scopes {
    pub fn of_role(role: OperatorRole) -> Self {
        use Scope as S;
        let scopes: &[Scope] = match role {
            OperatorRole::Administrator => &S::ALL,
            OperatorRole::Accountant => &[
                S::TripsRead,
                S::DriversRead,
                S::PaymentsRead,
                S::PaymentsWrite,
                S::StatusRead,
            ],
            OperatorRole::Dispatcher => {
                &[S::TripsRead, S::TripsWrite, S::DriversRead, S::StatusRead]
            }
            OperatorRole::Viewer => &[S::TripsRead, S::DriversRead, S::PaymentsRead, S::StatusRead],
        };
        scopes.iter().copied().collect()
    }

    pub const fn contains(self, scope: Scope) -> bool {
        self.0 & (1 << scope as u32) != 0
    }
}

/// The scopes of an API key that sees only the trips that it has booked, and what each grants.
pub(crate) const ORDER_SCOPES: [(&str, Scope); 2] = [
    ("orders:read", Scope::TripsRead),
    ("orders:write", Scope::TripsWrite),
];

impl Scopes {
    const OWN_ORDERS: u32 = 1 << 31;

    /// Unknown names grant nothing.
    pub(crate) fn of_key(names: &[String]) -> Self {
        let limited: Self = ORDER_SCOPES
            .into_iter()
            .filter(|(name, _)| names.iter().any(|it| it == name))
            .map(|(_, scope)| scope)
            .collect();
        if limited == Self::default() {
            names.iter().filter_map(|name| Scope::parse(name)).collect()
        } else {
            Self(limited.0 | Self::OWN_ORDERS)
        }
    }
}

impl Login {
    pub(crate) fn has_only_own_orders(&self) -> bool {
        self.scopes
            .is_some_and(|scopes| scopes.0 & Scopes::OWN_ORDERS != 0)
    }
}

impl FromIterator<Scope> for Scopes {
    fn from_iter<T: IntoIterator<Item = Scope>>(scopes: T) -> Self {
        Self(
            scopes
                .into_iter()
                .fold(0, |all, one| all | (1 << one as u32)),
        )
    }
}

/// Who may call a route or an RPC.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// Everybody, with or without a token.
    Everybody,
    /// Riders, drivers and operators.
    Users(Objects),
    /// Riders, drivers and operators, and API keys with this scope. The answer contains nothing
    /// about users.
    UsersAndKeys(Scope),
    /// Riders, for their own objects.
    Rider,
    /// Drivers, for their own objects.
    Driver,
    /// Riders and drivers, for their own objects.
    RiderOrDriver,
    /// Apps that report a driver's position, with a position key of this driver.
    PositionKey,
    /// Operators whose role has this scope, for all objects, and API keys with it.
    Operator(Scope),
    /// Operators who signed in and whose role has this scope, for all objects. API keys may not.
    OperatorWith(Scope),
    /// Operators whose role has one scope, and API keys with another one. It is for personal data
    /// that programs read with the scope that the role `VIEWER` has, too.
    OperatorOrKey { role: Scope, key: Scope },
    /// Operators who signed in, whatever their role is.
    OperatorInAnyRole,
    /// Administrators who signed in, for all objects. API keys may not, so that no key can create a
    /// stronger one.
    OperatorInPerson,
}

impl Access {
    /// The objects on which this role may use the route, or `None` if it may not call it.
    pub const fn objects(self, role: Role) -> Option<Objects> {
        match (self, role) {
            (Self::Everybody, _)
            | (
                Self::UsersAndKeys(_),
                Role::Rider | Role::Driver | Role::Operator | Role::Integration,
            ) => Some(Objects::Any),
            (Self::Users(objects), Role::Rider | Role::Driver | Role::Operator) => Some(objects),
            (Self::Rider | Self::RiderOrDriver, Role::Rider)
            | (Self::Driver | Self::RiderOrDriver, Role::Driver)
            | (Self::PositionKey, Role::Tracker) => Some(Objects::Own),
            (
                Self::Operator(_)
                | Self::OperatorOrKey { .. }
                | Self::OperatorWith(_)
                | Self::OperatorInAnyRole
                | Self::OperatorInPerson,
                Role::Operator,
            )
            | (Self::Operator(_) | Self::OperatorOrKey { .. }, Role::Integration) => {
                Some(Objects::Any)
            }
            (
                Self::Users(_)
                | Self::UsersAndKeys(_)
                | Self::Rider
                | Self::Driver
                | Self::RiderOrDriver
                | Self::Operator(_)
                | Self::OperatorOrKey { .. }
                | Self::OperatorWith(_)
                | Self::OperatorInAnyRole
                | Self::OperatorInPerson,
                Role::Tracker | Role::Stranger,
            )
            | (Self::Users(_), Role::Integration)
            | (Self::Rider, Role::Driver | Role::Operator | Role::Integration)
            | (Self::Driver, Role::Rider | Role::Operator | Role::Integration)
            | (Self::RiderOrDriver, Role::Operator | Role::Integration)
            | (Self::Operator(_) | Self::OperatorOrKey { .. }, Role::Rider | Role::Driver)
            | (
                Self::OperatorWith(_) | Self::OperatorInAnyRole | Self::OperatorInPerson,
                Role::Rider | Role::Driver | Role::Integration,
            )
            | (
                Self::PositionKey,
                Role::Rider | Role::Driver | Role::Operator | Role::Integration | Role::Stranger,
            ) => None,
        }
    }

    pub const fn needs_token(self) -> bool {
        self.objects(Role::Stranger).is_none()
    }

    /// The scope that an API key needs.
    pub const fn scope(self) -> Option<Scope> {
        match self {
            Self::Operator(scope)
            | Self::UsersAndKeys(scope)
            | Self::OperatorOrKey { key: scope, .. } => Some(scope),
            Self::Everybody
            | Self::Users(_)
            | Self::Rider
            | Self::Driver
            | Self::RiderOrDriver
            | Self::PositionKey
            | Self::OperatorWith(_)
            | Self::OperatorInAnyRole
            | Self::OperatorInPerson => None,
        }
    }

    /// The scope that the role of an operator needs.
    pub const fn scope_of_role(self) -> Option<Scope> {
        match self {
            Self::Operator(scope)
            | Self::OperatorWith(scope)
            | Self::OperatorOrKey { role: scope, .. } => Some(scope),
            Self::Everybody
            | Self::Users(_)
            | Self::UsersAndKeys(_)
            | Self::Rider
            | Self::Driver
            | Self::RiderOrDriver
            | Self::PositionKey
            | Self::OperatorInAnyRole
            | Self::OperatorInPerson => None,
        }
    }

    /// Whether operators in this role may call the route, if it is for operators.
    pub fn allows_role(self, role: OperatorRole) -> bool {
        match self.scope_of_role() {
            Some(needed) => Scopes::of_role(role).contains(needed),
            None => self != Self::OperatorInPerson || role == OperatorRole::Administrator,
        }
    }

    /// Checks that this caller may call.
    ///
    /// # Errors
    /// The error of the authentication, 403 WRONG_ROLE, or 403 SCOPE_MISSING for an API key without
    /// the scope.
    pub fn check(self, login: &Result<Login, Problem>) -> Result<(), Problem> {
        if !self.needs_token() {
            return Ok(());
        }
        let login = login.as_ref().map_err(Clone::clone)?;
        if self.objects(login.role()).is_none() {
            return Err(wrong_role(self.callers()));
        }
        if login.role() == Role::Operator {
            let role = login.operator_role.ok_or_else(Problem::internal)?;
            if !self.allows_role(role) {
                return Err(self.wrong_operator_role(role));
            }
        }
        match (self.scope(), login.scopes) {
            (Some(needed), Some(scopes)) if !scopes.contains(needed) => {
                let detail = format!(
                    "this API key needs the scope {}; create a key that has it",
                    needed.as_str()
                );
                Err(Problem::new(StatusCode::FORBIDDEN, "SCOPE_MISSING", detail))
            }
            (Some(_) | None, Some(_) | None) => Ok(()),
        }
    }

    fn wrong_operator_role(self, role: OperatorRole) -> Problem {
        let allowed: Vec<String> = OperatorRole::ALL
            .into_iter()
            .filter(|role| self.allows_role(*role))
            .map(|role| role.as_str().to_lowercase())
            .collect();
        let detail = format!(
            "your role is {}, and this needs the role {}; ask an administrator to do it, or to change your role",
            role.as_str().to_lowercase(),
            allowed.join(" or ")
        );
        Problem::new(StatusCode::FORBIDDEN, "WRONG_ROLE", detail)
    }

    /// Who may call, in words.
    pub const fn callers(self) -> &'static str {
        match self {
            Self::Everybody => "everybody",
            Self::Users(_) | Self::UsersAndKeys(_) => "rider, driver or operator",
            Self::Rider => "rider",
            Self::Driver => "driver",
            Self::RiderOrDriver => "rider or driver",
            Self::PositionKey => "app with a position key",
            Self::Operator(_) | Self::OperatorOrKey { .. } => "operator",
            Self::OperatorWith(_) | Self::OperatorInAnyRole => "operator who signed in",
            Self::OperatorInPerson => "administrator who signed in",
        }
    }
}

impl Login {
    /// Whether the caller may read riders' phone numbers and a trip's fields, such as a patient's
    /// number, on a route that has them. A person needs `trips:write`. For an API key, the scope of
    /// the route decides.
    pub fn may_read_rider_details(&self) -> bool {
        self.scopes.is_some()
            || self
                .operator_role
                .is_some_and(|role| Scopes::of_role(role).contains(Scope::TripsWrite))
    }

    pub const fn role(&self) -> Role {
        match (self.user, self.scopes) {
            (User::Rider(_), _) => Role::Rider,
            (User::Driver(_), None) => Role::Driver,
            (User::Driver(_), Some(_)) => Role::Tracker,
            (User::Operator(_), None) => Role::Operator,
            (User::Operator(_), Some(_)) => Role::Integration,
        }
    }
}

/// The error 403 WRONG_ROLE.
pub fn wrong_role(needed: &str) -> Problem {
    let article = if needed.starts_with(['a', 'e', 'i', 'o']) {
        "an"
    } else {
        "a"
    };
    Problem::new(
        StatusCode::FORBIDDEN,
        "WRONG_ROLE",
        format!("this request needs the token of {article} {needed}"),
    )
}

#[cfg(test)]
mod tests {
    use hexcab_types::{OperatorId, RiderId};
    use tokio::time::Instant;
    use uuid::Uuid;

    use super::*;

    fn login(user: User, scopes: Option<Scopes>) -> Result<Login, Problem> {
        let until = Instant::now();
        Ok(Login {
            user,
            fleet: None,
            operator_role: None,
            approval: None,
            scopes,
            session: None,
            until,
        })
    }

    fn reason(checked: Result<(), Problem>) -> String {
        checked.map_or_else(|problem| problem.reason, |()| "OK".to_owned())
    }

    #[test]
    fn a_refusal_names_the_caller_with_the_right_article() {
        for (access, ending) in [
            (Access::OperatorInPerson, "an administrator who signed in"),
            (Access::Operator(Scope::TripsRead), "an operator"),
            (Access::PositionKey, "an app with a position key"),
            (Access::Driver, "a driver"),
        ] {
            let detail = wrong_role(access.callers()).detail;
            assert!(detail.ends_with(ending), "{detail}");
        }
    }

    #[tokio::test]
    async fn an_api_key_needs_the_scope_of_the_route() {
        let id = OperatorId::from(Uuid::from_u128(7));
        let key = |scopes: &[Scope]| {
            let scopes = scopes.iter().copied().collect();
            login(User::Operator(id), Some(scopes))
        };
        let access = Access::Operator(Scope::TripsWrite);
        for (scopes, expected) in [
            (&[][..], "SCOPE_MISSING"),
            (&[Scope::TripsRead, Scope::StatusRead], "SCOPE_MISSING"),
            (&[Scope::TripsRead, Scope::TripsWrite], "OK"),
        ] {
            for access in [access, Access::UsersAndKeys(Scope::TripsWrite)] {
                assert_eq!(reason(access.check(&key(scopes))), expected, "{scopes:?}");
            }
        }
        let all = key(&Scope::ALL);
        assert_eq!(reason(Access::OperatorInPerson.check(&all)), "WRONG_ROLE");
        let person = login(User::Operator(id), None).map(|login| Login {
            operator_role: Some(OperatorRole::Administrator),
            ..login
        });
        for access in [
            access,
            Access::UsersAndKeys(Scope::TripsWrite),
            Access::OperatorInPerson,
        ] {
            assert_eq!(reason(access.check(&person)), "OK");
        }
    }

    #[tokio::test]
    async fn an_operator_may_do_what_belongs_to_their_role() {
        use OperatorRole as R;
        let id = OperatorId::from(Uuid::from_u128(7));
        let of_role = |role| {
            let login = login(User::Operator(id), None);
            login.map(|login| Login {
                operator_role: Some(role),
                ..login
            })
        };
        for (access, allowed) in [
            (Access::OperatorInPerson, &[R::Administrator][..]),
            (Access::Operator(Scope::AuditRead), &[R::Administrator]),
            (Access::Operator(Scope::DriversWrite), &[R::Administrator]),
            (
                Access::Operator(Scope::PaymentsWrite),
                &[R::Administrator, R::Accountant],
            ),
            (
                Access::Operator(Scope::TripsWrite),
                &[R::Administrator, R::Dispatcher],
            ),
            (
                Access::OperatorWith(Scope::TripsWrite),
                &[R::Administrator, R::Dispatcher],
            ),
            (Access::Operator(Scope::TripsRead), &R::ALL),
            (Access::OperatorInAnyRole, &R::ALL),
            (Access::Users(Objects::Any), &R::ALL),
            (Access::UsersAndKeys(Scope::TripsWrite), &R::ALL),
        ] {
            for role in R::ALL {
                let expected = if allowed.contains(&role) {
                    "OK"
                } else {
                    "WRONG_ROLE"
                };
                assert_eq!(
                    reason(access.check(&of_role(role))),
                    expected,
                    "{access:?} {role:?}"
                );
            }
        }
    }

    #[tokio::test]
    async fn only_public_routes_accept_a_caller_without_a_token() {
        let stranger = Err(Problem::unauthenticated("TOKEN_MISSING", ""));
        let rider = login(User::Rider(RiderId::from(Uuid::from_u128(7))), None);
        for (access, without_token, of_rider) in [
            (Access::Everybody, "OK", "OK"),
            (Access::Users(Objects::Any), "TOKEN_MISSING", "OK"),
            (Access::RiderOrDriver, "TOKEN_MISSING", "OK"),
            (Access::Driver, "TOKEN_MISSING", "WRONG_ROLE"),
        ] {
            assert_eq!(reason(access.check(&stranger)), without_token, "{access:?}");
            assert_eq!(reason(access.check(&rider)), of_rider, "{access:?}");
        }
    }
}
