//! The rules for pickups and bookings.

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TripRules {
    /// A driver within this distance of the pickup has arrived, in metres.
    pub pickup_geofence_m: u32,
    /// The time for boarding and payment, in seconds. It is added to the driving time.
    pub boarding_s: u32,
    /// How long before the pickup time the search for a driver begins for a booked ride, in
    /// seconds; earlier if the drive there takes longer. If a ride is booked later than that, the
    /// search begins immediately.
    #[serde(default = "schedule_lead_s")]
    pub schedule_lead_s: u32,
    /// How far in advance a ride can be booked, in seconds.
    #[serde(default = "schedule_ahead_s")]
    pub schedule_ahead_s: u32,
    /// How long a driver must wait at the pickup before they can report a no-show, in seconds.
    #[serde(default = "no_show_after_s")]
    pub no_show_after_s: u32,
    /// The minimum time that a driver has to reach the pickup before the trip is reassigned, in
    /// seconds. If three times the driving time is longer, it applies instead.
    #[serde(default = "stall_min_s")]
    pub stall_min_s: u32,
    /// Whether riders can pay the driver in cash.
    #[serde(default)]
    pub cash: bool,
    /// Whether riders must pay their debts before they can request a trip that is paid by card.
    #[serde(default)]
    pub debts_first: bool,
    /// Which rides begin with the rider's code: `always`, `app` (those that riders order in the app
    /// for themselves) or `never`.
    #[serde(default)]
    pub start_code: StartCodeRule,
    /// Whether riders can pay by card at a terminal in the car.
    #[serde(default)]
    pub terminal: bool,
    /// Cash payments are rounded to a multiple of this amount, which is the smallest coin.
    #[serde(default = "cash_step_minor")]
    pub cash_step_minor: u32,
    /// Whether drivers can take street hails and rank pickups.
    #[serde(default = "street_rides")]
    pub street_rides: bool,
    /// Whether rider and driver get each other's real phone numbers when no provider masks them.
    #[serde(default)]
    pub direct_calls: bool,
    /// Whether the driver of an order by phone sees the passenger's number, or else the caller's.
    #[serde(default)]
    pub show_caller_number: bool,
    /// How many trips one rider can have at the same time: under way, or booked for about that
    /// time.
    #[serde(default = "rider_open_max")]
    pub rider_open_max: u32,
    /// How many pre-bookings one rider can have.
    #[serde(default = "rider_booked_max")]
    pub rider_booked_max: u32,
    /// Replaces `rider_open_max` for orders of operators and desks, unless it is lower.
    #[serde(default = "office_open_max")]
    pub office_open_max: u32,
    /// Replaces `rider_booked_max` for orders of operators and desks, unless it is lower.
    #[serde(default = "office_booked_max")]
    pub office_booked_max: u32,
    /// Whether a rider's order for now is rejected while more riders wait than cars become free
    /// during a search. Pre-bookings and the orders of operators and desks are always taken.
    #[serde(default = "reject_in_shortage")]
    pub reject_in_shortage: bool,
}

/// Which rides begin with a code that the rider tells the driver.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StartCodeRule {
    #[default]
    Always,
    /// Only those that riders order in the app for themselves.
    App,
    Never,
}

const fn cash_step_minor() -> u32 {
    1
}

const fn street_rides() -> bool {
    true
}

const fn reject_in_shortage() -> bool {
    true
}

const fn rider_open_max() -> u32 {
    20
}

/// Two series of the greatest length, and some single rides.
const fn rider_booked_max() -> u32 {
    500
}

const fn office_open_max() -> u32 {
    200
}

/// Half a year of return trips, three times a week, for over a hundred patients of a clinic.
const fn office_booked_max() -> u32 {
    20_000
}

/// 15 minutes.
const fn schedule_lead_s() -> u32 {
    900
}

/// One week.
const fn schedule_ahead_s() -> u32 {
    604_800
}

/// Five minutes.
const fn no_show_after_s() -> u32 {
    300
}

/// 15 minutes.
const fn stall_min_s() -> u32 {
    900
}
