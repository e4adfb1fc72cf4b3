//! What the access tokens of drivers say about their approval. It counts while identity has given no
//! answer about the driver's account.

use std::{sync::Arc, time::Duration};

use hexcab_chassis::token::DriverApproval;
use hexcab_types::DriverId;
use tokio::time::Instant;

use super::{Profile, expiry::Expiry};
use crate::{
    callers::auth::{LOGIN_MAX, Login, User},
    sessions::per_driver::PerDriver,
};

/// Two logins with the same token differ in their expiry by less than this.
const SAME_TOKEN: Duration = Duration::from_secs(1);

/// The newest token of each driver.
#[derive(Debug)]
pub(super) struct Tokens(PerDriver<Token>);

#[derive(Debug, Clone)]
struct Token {
    profile: Arc<Profile>,
    until: Instant,
}

impl Default for Tokens {
    fn default() -> Self {
        Self(PerDriver::new(LOGIN_MAX))
    }
}

impl Tokens {
    pub(super) fn note(&self, login: &Login) {
        let User::Driver(driver) = login.user else {
            return;
        };
        if self
            .0
            .read(driver, |known| login.until < known.until + SAME_TOKEN)
            == Some(true)
        {
            return;
        }
        let profile = match (&login.approval, login.session) {
            (Some(approval), _) => Profile::from(&**approval),
            (None, Some(_)) => Profile::unknown(),
            // Another sign-in service has issued the token, and decides who drives.
            (None, None) => Profile::default(),
        };
        let token = Token {
            profile: Arc::new(profile),
            until: login.until,
        };
        self.0.insert(driver, token);
    }

    pub(super) fn profile(&self, driver: DriverId) -> Option<Arc<Profile>> {
        let token = self.0.get(driver)?;
        (Instant::now() < token.until + SAME_TOKEN).then_some(token.profile)
    }
}

impl From<&DriverApproval> for Profile {
    fn from(approval: &DriverApproval) -> Self {
        Self {
            products: approval.products.clone(),
            features: Some(approval.features.iter().cloned().collect()),
            next_expiry: approval
                .next_to_expire
                .as_ref()
                .and_then(|document| Expiry::new(&document.kind, &document.expire_date)),
            ..Self::default()
        }
    }
}
