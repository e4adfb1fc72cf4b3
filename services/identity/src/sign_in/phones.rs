//! Changes the phone numbers with which riders and drivers sign in.
//!
//! The account keeps its id, and with it trips, money and usual addresses. Other services ask for
//! the number with each message, so from this moment nothing about the account's trips goes to the
//! earlier one.

use hexcab_chassis::Clock;
use hexcab_phone::Phone;
use hexcab_types::{OperatorId, RequestKey, SessionId};

use super::{
    phone_notice::PhoneNotice,
    store::{SignInStore, attempt::Attempt, phone_history::PhoneChange},
};
use crate::{
    database::Database,
    domain::{account::AccountId, hash_key::HashKey},
    status::Failure,
};

#[derive(Clone)]
pub struct Phones {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
    pub hash_key: HashKey,
    pub notice: PhoneNotice,
}

impl Phones {
    pub(super) fn store(&self) -> SignInStore {
        SignInStore::new(self.store.clone())
    }

    /// Gives an account the number whose code its owner has entered. Only the session `kept` stays
    /// open.
    ///
    /// # Errors
    /// If the code is wrong, the number has an account of its own, there is no such account, or the
    /// database is not available.
    pub async fn change_own(
        &self,
        account: AccountId,
        attempt: &Attempt,
        kept: Option<SessionId>,
    ) -> Result<(), Failure> {
        let now = self.clock.now();
        let store = self.store();
        let changed = store.change_own_phone(account, attempt, kept, &self.hash_key, now);
        if let Some(earlier) = done(account, changed.await?)? {
            self.notice.send(&earlier).await;
        }
        Ok(())
    }

    /// Gives an account another number for an operator. Without a number, the earlier one belongs
    /// to another person, who gets no message about the account.
    ///
    /// # Errors
    /// The same as for [`Self::change_own`], but without a code.
    pub async fn change_for(
        &self,
        request: &RequestKey,
        account: AccountId,
        new: Option<&Phone>,
        operator: OperatorId,
    ) -> Result<(), Failure> {
        let now = self.clock.now();
        let changed = self
            .store()
            .change_phone(request, account, new, operator, now)
            .await?;
        if let (Some(earlier), Some(_)) = (done(account, changed)?, new) {
            self.notice.send(&earlier).await;
        }
        Ok(())
    }
}

/// The earlier number of an account that has just got another one.
fn done(account: AccountId, change: PhoneChange) -> Result<Option<Phone>, Failure> {
    match change {
        PhoneChange::Done { earlier } => {
            let account = account.name();
            tracing::info!(account, "the phone number of an account was changed");
            Ok(earlier)
        }
        PhoneChange::CodeWrong => Err(Failure::CodeWrong),
        PhoneChange::Taken => Err(Failure::PhoneTaken),
        PhoneChange::NoAccount => Err(Failure::ContactNotFound),
    }
}
