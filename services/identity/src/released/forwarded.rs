//! The methods of the released `Store`. Each calls the store of its capability.

use std::{ops::Range, time::Duration};

use chrono::NaiveDate;
use hexcab_pg::PgError;
use hexcab_phone::Phone;
use hexcab_types::{
    ApiKeyId, DriverId, Email, OperatorId, Page, PageToken, PasskeyId, PositionKeyId, RequestId,
    RequestKey, RiderId, SessionId, Timestamp,
    id::{CustomerId, DeskId, FleetId, VoucherId},
};
use uuid::Uuid;

use crate::{
    customers::{
        domain::{
            customer::Customer,
            orderer::{Desk, Member, MemberId, Voucher, VoucherCode},
        },
        status::CustomerFailure,
        store::{
            CustomerStore,
            customers::{CustomerChange, CustomerFilter, ImportProblems},
        },
    },
    database::Database,
    directory::{
        domain::{Lookup, SearchText},
        store::{
            DirectoryStore,
            directory::{Among, Summary},
            riders::Rider,
        },
    },
    domain::{account::AccountId, hash_key::HashKey},
    drivers::{
        DriverFailure, NewDriver,
        domain::{
            driver::{Driver, Refusal},
            fleet::Fleet,
            image::Image,
            position_key::PositionKey,
            vehicle::Plate,
            vehicle_use::VehicleUse,
        },
        store::{
            DriverStore,
            driver_counts::PendingDrivers,
            drivers::StoredState,
            photos::NewPhoto,
            position_keys::{NewPositionKey, PositionKeyCreation},
            work::WorkSpan,
        },
    },
    events::DriverEvent,
    operators::{
        domain::{api_key::ApiKey, operator_link::OperatorLink},
        store::{
            OperatorStore,
            actions::{Action, ActionFilter},
            api_keys::NewKey,
            challenges::Challenge,
            operator_links::SetUp,
            operators::{Credentials, Operator, OperatorSignIn, Profile},
            passkeys::{AddedPasskey, NewPasskey, Passkey, PasskeyKey, PasskeySignIn},
            recovery_codes::{NewCodes, Unused},
            single_sign_on::{ProviderSignIn, ProviderSignedIn, SingleSignOn},
            tries::NewTry,
        },
    },
    privacy::store::{ErasedAccount, ErasedBy, PhoneRecords, PrivacyStore},
    sign_in::{
        domain::{
            limits::CodeLimits,
            session::{RefreshToken, Session},
            signing_key::{KeyHistory, SigningKey},
        },
        store::{
            SignInStore,
            code_requests::{NewCode, Requested},
            codes::{Attempt, NewSignIn},
            phones::PhoneChange,
            sessions::Contact,
            signing_keys::NewSigningKey,
        },
    },
};

macro_rules! forward {
    ($($store:ident { $(fn $name:ident $(<$life:lifetime>)? ($($argument:ident: $type:ty),* $(,)?) -> $result:ty;)* })*) => {
        impl Database {
            $($(
                #[deprecated = "it is a method of its capability's store"]
                pub async fn $name $(<$life>)? (&self, $($argument: $type),*) -> $result {
                    $store::new(self.clone()).$name($($argument),*).await
                }
            )*)*
        }
    };
}

forward! {
    CustomerStore {
        fn save_customer(
            key: &RequestKey,
            change: &CustomerChange,
            now: Timestamp,
        ) -> Result<Customer, CustomerFailure>;
        fn import_customers(
            key: &RequestKey,
            changes: &[(usize, CustomerChange)],
            is_dry_run: bool,
            now: Timestamp,
        ) -> Result<ImportProblems, PgError>;
        fn customer(id: CustomerId) -> Result<Customer, CustomerFailure>;
        fn customers(filter: &CustomerFilter) -> Result<Vec<Customer>, PgError>;
        fn create_desk(
            key: &RequestKey,
            id: CustomerId,
            desk: &Desk,
            key_hash: [u8; 32],
        ) -> Result<Desk, CustomerFailure>;
        fn desks(customer: CustomerId) -> Result<Vec<Desk>, PgError>;
        fn find_desk(key_hash: [u8; 32]) -> Result<Option<(CustomerId, Desk)>, PgError>;
        fn remove_desk(customer: CustomerId, desk: DeskId) -> Result<(), PgError>;
        fn save_members(
            key: &RequestKey,
            id: CustomerId,
            members: &[Member],
            now: Timestamp,
        ) -> Result<(), CustomerFailure>;
        fn members(
            customer: CustomerId,
            page: &Page,
        ) -> Result<(Vec<Member>, Option<PageToken>), PgError>;
        fn remove_member(customer: CustomerId, member: MemberId) -> Result<(), PgError>;
        fn memberships(
            rider: RiderId,
            email: Option<&Email>,
            only: Option<CustomerId>,
        ) -> Result<Vec<(Customer, Member)>, PgError>;
        fn create_voucher(
            key: &RequestKey,
            id: CustomerId,
            voucher: &Voucher,
        ) -> Result<Voucher, CustomerFailure>;
        fn vouchers(
            customer: CustomerId,
            page: &Page,
        ) -> Result<(Vec<Voucher>, Option<PageToken>), PgError>;
        fn find_voucher(code: &VoucherCode) -> Result<Option<(CustomerId, Voucher)>, PgError>;
        fn active_voucher(
            customer: CustomerId,
            voucher: VoucherId,
        ) -> Result<Option<Voucher>, PgError>;
        fn end_voucher(
            customer: CustomerId,
            voucher: VoucherId,
            now: Timestamp,
        ) -> Result<(), CustomerFailure>;
    }
    OperatorStore {
        fn record_action(action: &Action) -> Result<(), PgError>;
        fn actions(filter: &ActionFilter) -> Result<(Vec<Action>, Option<PageToken>), PgError>;
        fn create_key(new: &NewKey) -> Result<ApiKey, PgError>;
        fn find_key(secret_hash: [u8; 32], now: Timestamp) -> Result<Option<ApiKey>, PgError>;
        fn keys(page: &Page) -> Result<(Vec<ApiKey>, Option<PageToken>), PgError>;
        fn end_key(id: ApiKeyId, now: Timestamp) -> Result<bool, PgError>;
        fn create_challenge(new: &Challenge) -> Result<(), PgError>;
        fn challenge(id: Uuid) -> Result<Option<Challenge>, PgError>;
        fn link(id: Uuid) -> Result<Option<OperatorLink>, PgError>;
        fn use_link(set_up: &SetUp, now: Timestamp) -> Result<Option<Session>, PgError>;
        fn credentials(email: &hexcab_types::email::Email) -> Result<Option<Credentials>, PgError>;
        fn operator_profile(id: OperatorId) -> Result<Option<Profile>, PgError>;
        fn sign_in_operator(
            sign_in: &OperatorSignIn,
            now: Timestamp,
        ) -> Result<Option<Session>, PgError>;
        fn operators(page: &Page) -> Result<(Vec<Operator>, Option<PageToken>), PgError>;
        fn credential_ids(operator: OperatorId) -> Result<Vec<Vec<u8>>, PgError>;
        fn add_passkey(new: &NewPasskey, now: Timestamp) -> Result<AddedPasskey, PgError>;
        fn passkeys(
            operator: OperatorId,
            page: &Page,
        ) -> Result<(Vec<Passkey>, Option<PageToken>), PgError>;
        fn rename_passkey(
            operator: OperatorId,
            id: PasskeyId,
            title: &str,
        ) -> Result<Option<Passkey>, PgError>;
        fn remove_passkey(operator: OperatorId, id: PasskeyId) -> Result<(), PgError>;
        fn passkey_key(credential_id: &[u8]) -> Result<Option<PasskeyKey>, PgError>;
        fn sign_in_with_passkey(
            sign_in: &PasskeySignIn,
            now: Timestamp,
        ) -> Result<Option<Session>, PgError>;
        fn replace_recovery_codes(new: &NewCodes, now: Timestamp) -> Result<Uuid, PgError>;
        fn unused_recovery_codes(operator: OperatorId) -> Result<Unused, PgError>;
        fn create_single_sign_on(new: &SingleSignOn) -> Result<(), PgError>;
        fn single_sign_on(id: Uuid) -> Result<Option<SingleSignOn>, PgError>;
        fn sign_in_from_provider(
            sign_in: &ProviderSignIn,
            now: Timestamp,
        ) -> Result<ProviderSignedIn, PgError>;
        fn count_try(new: &NewTry) -> Result<Option<Duration>, PgError>;
    }
    DriverStore {
        fn pending_drivers(
            expire_date: NaiveDate,
            fleet: Option<&FleetId>,
        ) -> Result<PendingDrivers, PgError>;
        fn online_drivers(
            periods: &[Range<Timestamp>],
            fleet: Option<&FleetId>,
        ) -> Result<Vec<i64>, PgError>;
        fn driver(id: DriverId) -> Result<Option<Driver>, PgError>;
        fn drivers(
            states: &[StoredState],
            fleet: Option<&FleetId>,
            page: Page,
        ) -> Result<(Vec<Driver>, Option<PageToken>), PgError>;
        fn change_driver(
            id: DriverId,
            key: &RequestKey,
            now: Timestamp,
            change: &(dyn Fn(&mut Driver,
        ) -> Result<(), Refusal> + Send + Sync), event: Option<DriverEvent>) -> Result<Driver, DriverFailure>;
        fn import_driver(
            request: RequestId,
            new: &NewDriver,
            account: Uuid,
            now: Timestamp,
        ) -> Result<(Driver, bool), DriverFailure>;
        fn is_erased(driver: DriverId) -> Result<bool, PgError>;
        fn save_fleet(fleet: &Fleet) -> Result<Option<Fleet>, PgError>;
        fn fleets() -> Result<Vec<Fleet>, PgError>;
        fn fleet_title(fleet: &FleetId) -> Result<Option<String>, PgError>;
        fn move_driver(
            driver: DriverId,
            fleet: Option<&FleetId>,
            now: Timestamp,
        ) -> Result<bool, PgError>;
        fn add_photo(
            id: DriverId,
            key: &RequestKey,
            new: &NewPhoto,
            now: Timestamp,
        ) -> Result<Driver, DriverFailure>;
        fn image(driver: DriverId, photo: Uuid) -> Result<Option<Image>, PgError>;
        fn create_position_key(new: &NewPositionKey) -> Result<PositionKeyCreation, PgError>;
        fn position_keys(driver: DriverId) -> Result<Vec<PositionKey>, PgError>;
        fn find_position_key(
            secret_hash: [u8; 32],
            now: Timestamp,
        ) -> Result<Option<PositionKey>, PgError>;
        fn set_position_keys_available(driver: DriverId, available: bool) -> Result<(), PgError>;
        fn end_position_key(
            id: PositionKeyId,
            driver: Option<DriverId>,
            now: Timestamp,
        ) -> Result<bool, PgError>;
        fn record_vehicle_use(report: &VehicleUse) -> Result<(), PgError>;
        fn end_vehicle_use(driver: DriverId) -> Result<(), PgError>;
        fn vehicle_use(driver: DriverId) -> Result<Option<VehicleUse>, PgError>;
        fn uses_of_vehicle(plate: &Plate) -> Result<Vec<VehicleUse>, PgError>;
        fn is_vehicle_shared(driver: DriverId, plate: &Plate) -> Result<bool, PgError>;
        fn record_work(
            driver: DriverId,
            spans: &[WorkSpan],
            since: Timestamp,
            now: Timestamp,
        ) -> Result<Vec<WorkSpan>, PgError>;
    }
    DirectoryStore {
        fn search_text<'a>(typed: &'a str) -> Result<SearchText<'a>, PgError>;
        fn look_up(lookup: &Lookup, among: Among<'_>, limit: u8) -> Result<Vec<Summary>, PgError>;
        fn summaries(ids: &[Uuid], fleet: Option<&FleetId>) -> Result<Vec<Summary>, PgError>;
        fn erased_among(ids: &[Uuid]) -> Result<Vec<Uuid>, PgError>;
        fn rider(phone: &Phone) -> Result<Option<Rider>, PgError>;
        fn new_rider_id(phone: &Phone, key: &HashKey) -> Result<RiderId, PgError>;
        fn riders(ids: &[RiderId]) -> Result<Vec<(Option<Phone>, Rider)>, PgError>;
        fn rename_rider(id: RiderId, full_name: Option<&str>) -> Result<(), PgError>;
        fn add_rider(
            phone: &Phone,
            full_name: Option<&str>,
            new: RiderId,
            now: Timestamp,
        ) -> Result<Option<Rider>, PgError>;
    }
    PrivacyStore {
        fn start_export(
            request: RequestId,
            account: AccountId,
            now: Timestamp,
        ) -> Result<Option<Duration>, PgError>;
        fn phone_records(account: AccountId) -> Result<Option<PhoneRecords>, PgError>;
        fn accounts_of_phone(phone: &Phone) -> Result<Vec<AccountId>, PgError>;
        fn has_other_role(account: AccountId) -> Result<bool, PgError>;
        fn erase(
            request: RequestId,
            account: impl Into<ErasedAccount>,
            by: ErasedBy<'_>,
            now: Timestamp,
        ) -> Result<Option<Timestamp>, PgError>;
        fn repeat_erasures(now: Timestamp) -> Result<(), PgError>;
    }
    SignInStore {
        fn phone(account: AccountId) -> Result<Option<(String, Option<Timestamp>)>, PgError>;
        fn request_code(code: &NewCode, limits: &CodeLimits) -> Result<Requested, PgError>;
        fn code_was_sent(id: Uuid) -> Result<(), PgError>;
        fn code_was_not_sent(id: Uuid) -> Result<(), PgError>;
        fn sign_in(sign_in: &NewSignIn, key: &HashKey) -> Result<Option<Session>, PgError>;
        fn change_own_phone(
            account: AccountId,
            attempt: &Attempt,
            kept: Option<SessionId>,
            key: &HashKey,
            now: Timestamp,
        ) -> Result<PhoneChange, PgError>;
        fn change_phone(
            request: &RequestKey,
            account: AccountId,
            new: Option<&Phone>,
            operator: OperatorId,
            now: Timestamp,
        ) -> Result<PhoneChange, PgError>;
        fn accounts_that_had(phone: &Phone) -> Result<Vec<AccountId>, PgError>;
        fn earlier_phones(account: AccountId) -> Result<Vec<(String, Timestamp)>, PgError>;
        fn session(id: SessionId, now: Timestamp) -> Result<Option<Session>, PgError>;
        fn contact(account: AccountId) -> Result<Contact, PgError>;
        fn replace_newest(token: RefreshToken, now: Timestamp) -> Result<Option<Session>, PgError>;
        fn sessions(account: AccountId, now: Timestamp) -> Result<Vec<Session>, PgError>;
        fn end_sessions(
            account: AccountId,
            session: Option<SessionId>,
            now: Timestamp,
        ) -> Result<(), PgError>;
        fn signing_keys() -> Result<KeyHistory, PgError>;
        fn add_signing_key(new: &NewSigningKey) -> Result<SigningKey, PgError>;
    }
}
