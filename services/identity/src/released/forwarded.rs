//! The methods of the released `Store`. Each calls the store of its capability.

use hexcab_pg::PgError;
use hexcab_types::{
    Email, Page, PageToken, RequestKey, RiderId, Timestamp,
    id::{CustomerId, DeskId, VoucherId},
};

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
}
