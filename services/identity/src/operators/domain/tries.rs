//! How many wrong passwords and codes are accepted.
//!
//! Strangers must not be able to lock an operator out. An address from which the operator has
//! signed in before therefore has a count of its own, which tries from elsewhere do not change. All
//! counts end after an hour, and a one-time link works in the meantime.

use std::time::Duration;

/// How long a wrong try counts.
pub const WINDOW: Duration = Duration::from_secs(3_600);
/// How long an address is known after a sign-in.
pub const ADDRESS_KNOWN_FOR: Duration = Duration::from_secs(60 * 24 * 3_600);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Counted {
    /// Tries from the same address, for all accounts.
    FromAddress,
    /// Tries for the same account from the same known address.
    FromKnownAddress,
    /// Tries for the same account from all unknown addresses.
    FromUnknownAddresses,
}

impl Counted {
    /// How many wrong tries are accepted within [`WINDOW`].
    pub const fn max(self) -> u32 {
        match self {
            Self::FromAddress => 30,
            Self::FromKnownAddress | Self::FromUnknownAddresses => 10,
        }
    }

    pub const fn limits(address_is_known: bool) -> [Self; 2] {
        let of_account = if address_is_known {
            Self::FromKnownAddress
        } else {
            Self::FromUnknownAddresses
        };
        [of_account, Self::FromAddress]
    }
}
