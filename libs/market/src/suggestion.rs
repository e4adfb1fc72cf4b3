//! A suggestion to an idle driver where to wait, with its reasons.

use hexcab_types::{Cell, DriverId, Point, SuggestionId, Timestamp};

/// A suggestion. The [registry](super::suggestion_registry) stores what happens to it.
#[derive(Debug, Clone, PartialEq)]
pub struct Suggestion {
    pub id: SuggestionId,
    pub driver: DriverId,
    /// When it was made, city clock.
    pub made_at: Timestamp,
    /// The driver must reply or be on the way by this time, city clock.
    pub expires_at: Timestamp,
    pub from: Point,
    /// The index of the destination zone.
    pub zone: u32,
    /// The period for which requests are counted, seconds.
    pub horizon_s: f32,
    /// The zone where the driver is or was going.
    pub here: ZoneEstimate,
    pub there: ZoneEstimate,
    pub others: Vec<ZoneEstimate>,
    pub policy: &'static str,
    pub policy_version: u32,
    /// Whether the plan assumes that the driver follows it, until more is known.
    pub assumed: bool,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct ZoneEstimate {
    /// The H3 cell of the zone.
    pub cell: Cell,
    pub at: Point,
    /// The number of requests expected within the horizon.
    pub expected: f32,
    /// The number of other drivers who are in the zone, become free there or are on the way to it.
    pub cabs: u32,
    /// The probability that an additional driver in the zone gets a request.
    pub chance: f32,
    /// The drive to the zone, seconds.
    pub drive_s: f32,
    /// The probability minus the cost of the drive.
    pub worth: f32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reason {
    /// More requests than drivers are expected in the zone.
    MoreRidersThanCabs,
    /// An additional driver is more likely to get a request there than in the current zone.
    BetterChance,
}

hexcab_types::text_enum! {
    #[derive(Hash)]
    pub enum SuggestionOutcome {
        Arrived = "ARRIVED",
        Dismissed = "DISMISSED",
        /// The driver did not reply and was not on the way in time.
        Expired = "EXPIRED",
        /// The driver got an offer of a trip.
        Offered = "OFFERED",
        Replaced = "REPLACED",
        /// The driver followed it but did not arrive in time.
        GivenUp = "GIVEN_UP",
        WentOffline = "WENT_OFFLINE",
    }
}

impl Suggestion {
    pub fn to(&self) -> Point {
        self.there.at
    }

    pub fn reason(&self) -> Reason {
        if self.there.expected > self.there.cabs as f32 {
            Reason::MoreRidersThanCabs
        } else {
            Reason::BetterChance
        }
    }

    pub fn text(&self) -> String {
        let ZoneEstimate {
            expected,
            cabs,
            drive_s,
            ..
        } = self.there;
        format!(
            "{expected:.1} requests are expected there within {:.0} minutes and {} there or on the way; where you are it is \
             {:.1} and {}. The drive takes {:.0} minutes.",
            self.horizon_s / 60.0,
            cabs_are(cabs),
            self.here.expected,
            cabs_are(self.here.cabs),
            (drive_s / 60.0).ceil(),
        )
    }
}

fn cabs_are(count: u32) -> String {
    match count {
        0 => "no other driver is".to_owned(),
        1 => "one other driver is".to_owned(),
        more => format!("{more} other drivers are"),
    }
}
