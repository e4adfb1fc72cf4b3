//! The paths that released versions have for what is now in the folder of a capability. Nothing in
//! this crate uses them.

mod forwarded;

pub use crate::{
    config::Config,
    operators::{
        invitation_mail, openid, passkeys, passwords, recovery_codes, single_sign_on, webauthn,
    },
};
