//! Makes recovery codes for operators. [`crate::operators`] accepts them.

use hexcab_chassis::Clock;
use hexcab_types::{OperatorId, RequestId};
use uuid::Uuid;

use super::{
    domain::recovery_code::RecoveryCode,
    store::{
        OperatorStore,
        recovery_codes::{NewCodes, Unused},
    },
};
use crate::{database::Database, domain::hash_key::HashKey, status::Failure};

#[derive(Clone)]
pub struct RecoveryCodes {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
    pub hash_key: HashKey,
}

impl RecoveryCodes {
    fn store(&self) -> OperatorStore {
        OperatorStore::new(self.store.clone())
    }

    /// Makes codes, which replace all earlier ones. A repeated request gets the same ones.
    ///
    /// # Errors
    /// Returns an error when the operator does not exist or has no password, or the database is not
    /// available.
    pub async fn create(
        &self,
        operator: OperatorId,
        request: RequestId,
    ) -> Result<Vec<RecoveryCode>, Failure> {
        let profile = self.store().operator_profile(operator).await?;
        if !profile.ok_or(Failure::OperatorNotFound)?.has_password {
            return Err(Failure::PasswordMissing);
        }
        let set = Uuid::new_v4();
        let codes = RecoveryCode::of_set(set, &self.hash_key);
        let new = NewCodes {
            operator,
            request,
            set,
            hashes: codes
                .iter()
                .map(|code| code.hash(operator, &self.hash_key).to_vec())
                .collect(),
        };
        let set = self
            .store()
            .replace_recovery_codes(&new, self.clock.now())
            .await?;
        Ok(RecoveryCode::of_set(set, &self.hash_key))
    }

    /// How many codes an operator has left.
    pub async fn count(&self, operator: OperatorId) -> Result<Unused, Failure> {
        Ok(self.store().unused_recovery_codes(operator).await?)
    }
}
