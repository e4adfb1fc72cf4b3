//! What identity has about a person: the export, and the erasure of an account.

pub(crate) mod domain;
pub(crate) mod grpc;
pub mod store;

use hexcab_chassis::{Clock, GrpcServer};
use hexcab_phone::Phone;
use hexcab_proto::identity::v1::privacy_service_server::PrivacyServiceServer;
use hexcab_types::{OperatorId, RequestId, Timestamp};

use self::{grpc::PrivacyApi, store::PrivacyStore};
use crate::{
    context::Context,
    database::Database,
    domain::{account::AccountId, hash_key::HashKey},
    drivers::{
        domain::{driver::Driver, position_key::PositionKey, vehicle_use::VehicleUse},
        grpc::drivers::DriverApi,
        hooks::{find_driver, position_keys, vehicle_use},
    },
    privacy::store::{ErasedAccount, ErasedBy, PhoneRecords},
    sign_in::{
        domain::{code::Code, session::Session},
        hooks::{accounts_that_had, list_sessions},
    },
    status::Failure,
};

pub(crate) fn start(context: &Context, server: GrpcServer, drivers: DriverApi) -> GrpcServer {
    let Context {
        db,
        clock,
        hash_key,
        ..
    } = context;
    let privacy = Privacy {
        store: db.clone(),
        clock: clock.clone(),
        hash_key: hash_key.clone(),
    };
    server.add(PrivacyServiceServer::new(PrivacyApi { privacy, drivers }))
}

/// Everything that identity has about a person.
#[derive(Debug, Clone)]
pub struct Records {
    /// The phone and its codes. None if the person has no account here.
    pub phone: Option<PhoneRecords>,
    /// The open sessions, the newest first.
    pub sessions: Vec<Session>,
    pub driver: Option<Driver>,
    pub position_keys: Vec<PositionKey>,
    pub vehicle_use: Option<VehicleUse>,
}

/// Exports and erases accounts.
#[derive(Clone)]
pub struct Privacy {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
    pub hash_key: HashKey,
}

impl Privacy {
    fn store(&self) -> PrivacyStore {
        PrivacyStore::new(self.store.clone())
    }

    /// Starts an export, and returns everything that identity has about the person. `operator` does
    /// it for them.
    ///
    /// # Errors
    /// If the person has started too many exports, or the database is not available.
    pub async fn export(
        &self,
        request: RequestId,
        account: AccountId,
        operator: Option<OperatorId>,
    ) -> Result<Records, Failure> {
        let now = self.clock.now();
        if operator.is_none()
            && let Some(retry_after) = self.store().start_export(request, account, now).await?
        {
            return Err(Failure::ExportsLimited { retry_after });
        }
        let (driver, position_keys, vehicle_use) = match account {
            AccountId::Driver(driver) => (
                find_driver(&self.store, driver).await?,
                position_keys(&self.store, driver).await?,
                vehicle_use(&self.store, driver).await?,
            ),
            AccountId::Rider(_) | AccountId::Operator(_) => (None, Vec::new(), None),
        };
        Ok(Records {
            phone: self.store().phone_records(account).await?,
            sessions: list_sessions(&self.store, account, now).await?,
            driver: driver.filter(|driver| driver.application.is_some()),
            position_keys,
            vehicle_use,
        })
    }

    /// The accounts of a phone number, and those that had it before.
    pub async fn accounts(
        &self,
        phone: &Phone,
    ) -> Result<(Vec<AccountId>, Vec<AccountId>), Failure> {
        let earlier = accounts_that_had(&self.store, phone);
        Ok((self.store().accounts_of_phone(phone).await?, earlier.await?))
    }

    /// Erases the account of a person who has entered the code that was sent to their phone.
    ///
    /// # Errors
    /// If the code is wrong, or the database is not available.
    pub async fn erase_own(
        &self,
        request: RequestId,
        account: ErasedAccount,
        code: &Code,
    ) -> Result<Timestamp, Failure> {
        let by = ErasedBy::Owner(code, &self.hash_key);
        self.erase(request, account, by).await
    }

    /// Erases an account for a person who has asked an operator. An account that does not exist is
    /// no error.
    ///
    /// # Errors
    /// If the id belongs to an account in another role, or the database is not available.
    pub async fn erase_for(
        &self,
        request: RequestId,
        account: ErasedAccount,
        operator: OperatorId,
    ) -> Result<Timestamp, Failure> {
        if self.store().has_other_role(account.id).await? {
            return Err(Failure::OtherRole);
        }
        let by = ErasedBy::Operator(operator);
        self.erase(request, account, by).await
    }

    async fn erase(
        &self,
        request: RequestId,
        account: ErasedAccount,
        by: ErasedBy<'_>,
    ) -> Result<Timestamp, Failure> {
        let name = account.id.name();
        let store = self.store();
        let erased = store.erase(request, account, by, self.clock.now());
        let erased_at = erased.await?.ok_or(Failure::CodeWrong)?;
        tracing::info!(account = name, "an account was erased");
        Ok(erased_at)
    }
}
