//! The ended sessions, revoked API keys and changed roles that identity has reported. They overrule
//! an access token, and a cached answer about a cookie or a key.

use std::{collections::HashMap, future::pending, pin::pin, time::Duration};

use futures::future::select;
use hexcab_types::{OperatorId, OperatorRole, SessionId};
use parking_lot::RwLock;
use tokio::{sync::Notify, time::Instant};
use uuid::Uuid;

use super::auth::{Login, User};
use crate::{api::problem::Problem, config::AuthConfig};

/// Longer than an access token of identity is valid.
const KEPT_MIN: Duration = Duration::from_mins(15);
/// Open connections wait in this many groups, so that a change wakes few of them.
const GROUPS: usize = 256;

/// A change of access.
#[derive(Debug, Clone, Copy)]
pub enum Withdrawal {
    Session(SessionId),
    /// In a login, a key is the operator with its id.
    ApiKey(OperatorId),
    /// The operator has this role instead of the one in their token.
    Role(OperatorId, OperatorRole),
}

impl Withdrawal {
    fn subject(self) -> Uuid {
        match self {
            Self::Session(session) => session.uuid(),
            Self::ApiKey(operator) | Self::Role(operator, _) => operator.uuid(),
        }
    }
}

pub struct Withdrawals {
    /// By subject, with the time of the report.
    recent: RwLock<HashMap<Uuid, (Withdrawal, Instant)>>,
    kept_for: Duration,
    groups: [Notify; GROUPS],
}

impl Withdrawals {
    pub fn new(config: &AuthConfig) -> Self {
        let cached_for =
            Duration::from_millis(config.api_key_cache_ms.max(config.session_cache_ms));
        Self {
            recent: RwLock::default(),
            kept_for: KEPT_MIN.saturating_add(cached_for),
            groups: std::array::from_fn(|_| Notify::new()),
        }
    }

    /// Applies changes to later requests and to open connections.
    pub fn record(&self, withdrawals: &[Withdrawal]) {
        let now = Instant::now();
        let mut recent = self.recent.write();
        recent.retain(|_, (_, reported_at)| now - *reported_at < self.kept_for);
        for withdrawal in withdrawals {
            recent.insert(withdrawal.subject(), (*withdrawal, now));
            self.group(withdrawal.subject()).notify_waiters();
        }
    }

    /// The login with the operator's current role.
    ///
    /// # Errors
    /// 401 SESSION_ENDED, or TOKEN_INVALID for an API key.
    pub fn apply(&self, mut login: Login) -> Result<Login, Problem> {
        login.operator_role = self.current_role(&login)?;
        Ok(login)
    }

    /// Waits until a connection that was opened with this login must close.
    pub async fn outdated(&self, login: &Login) {
        let [session, operator] = subjects(login);
        let (Some(first), Some(second)) = (session.or(operator), operator.or(session)) else {
            return pending().await;
        };
        loop {
            // Created before the check, so that no change falls between the two.
            let of_first = pin!(self.group(first).notified());
            let of_second = pin!(self.group(second).notified());
            if self.current_role(login) != Ok(login.operator_role) {
                return;
            }
            select(of_first, of_second).await;
        }
    }

    fn current_role(&self, login: &Login) -> Result<Option<OperatorRole>, Problem> {
        let recent = self.recent.read();
        let mut role = login.operator_role;
        let found = subjects(login).map(|subject| recent.get(&subject?));
        for (withdrawal, reported_at) in found.into_iter().flatten() {
            match withdrawal {
                Withdrawal::Session(_) => {
                    return Err(Problem::unauthenticated(
                        "SESSION_ENDED",
                        "you were signed out; sign in again",
                    ));
                }
                Withdrawal::ApiKey(_) => {
                    return Err(Problem::unauthenticated(
                        "TOKEN_INVALID",
                        "the API key was revoked; create a new one",
                    ));
                }
                // Later, the tokens are newer than the report.
                Withdrawal::Role(_, current) if reported_at.elapsed() < self.kept_for => {
                    role = role.and(Some(*current))
                }
                Withdrawal::Role(..) => {}
            }
        }
        Ok(role)
    }

    fn group(&self, subject: Uuid) -> &Notify {
        // The last byte of an id is random.
        &self.groups[usize::from(subject.as_bytes()[15])]
    }
}

/// The session and the operator of a login.
fn subjects(login: &Login) -> [Option<Uuid>; 2] {
    let operator = match login.user {
        User::Operator(operator) => Some(operator.uuid()),
        User::Rider(_) | User::Driver(_) => None,
    };
    [login.session.map(|session| session.id.uuid()), operator]
}
