//! A partner fleet: another company whose cars serve riders of the same city.

use hexcab_phone::Phone;
use hexcab_types::{BasisPoints, Email, Timestamp, id::FleetId};

/// Maximum number of fleets. A list of them has one page.
pub const FLEETS_MAX: i64 = 1_000;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fleet {
    /// Its id, which never changes.
    pub id: FleetId,
    pub title: String,
    /// The e-mail address of its office.
    pub email: Option<Email>,
    pub phone: Option<Phone>,
    /// For invoices; may be empty.
    pub address: String,
    /// For invoices; may be empty.
    pub tax_id: String,
    /// Whether it accepts every ride that another fleet offers for at most this commission.
    pub accepts_rides: bool,
    /// The highest commission that it accepts without being asked.
    pub max_commission: BasisPoints,
    pub created_at: Timestamp,
}
