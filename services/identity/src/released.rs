//! The paths that released versions have for what is now in the folder of a capability. Nothing in
//! this crate uses them.

mod forwarded;

pub use crate::{
    config::Config,
    operators::{
        invitation_mail, openid, passkeys, passwords, recovery_codes, single_sign_on, webauthn,
    },
    sign_in::{phone_notice, phones, sender, sessions, signing_keys},
};

pub mod grpc {
    pub use crate::{
        customers::grpc::{customers, orderers},
        directory::grpc::{directory, riders},
        drivers::grpc::{driver_counts, drivers, fleets, photos, position_keys, shifts},
        operators::grpc::{api_keys, audit, operators, passkeys, recovery_codes, single_sign_on},
        privacy::grpc as privacy,
        sign_in::grpc::*,
    };
}

pub mod store {
    pub use crate::{
        customers::store::customers,
        database::{DATABASE, Database as Store},
        directory::store::{directory, riders},
        drivers::store::{driver_counts, drivers, fleets, photos, position_keys, work},
        operators::store::{
            actions, api_keys, challenges, operator_links, operators, passkeys, recovery_codes,
            single_sign_on, tries,
        },
        privacy::store as privacy,
        sign_in::store::*,
    };
}
