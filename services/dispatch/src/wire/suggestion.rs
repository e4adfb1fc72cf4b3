//! Converts suggestions to protobuf, and creates their events.

use hexcab_bus::{Outgoing, topic};
use hexcab_market::{
    suggestion::{Reason, Suggestion, SuggestionOutcome, ZoneEstimate},
    suggestion_registry::SuggestionRecord,
};
use hexcab_proto::{convert::to_timestamp, dispatch::v1 as pb};
use hexcab_types::{CityId, Timestamp};
use prost::Message as _;

use super::round_to_i32;

pub fn made(city: &CityId, made: &Suggestion) -> pb::SuggestionMade {
    let others = made.others.iter();
    pb::SuggestionMade {
        suggestion: made.id.name(),
        driver: made.driver.name(),
        city: city.to_string(),
        occur_time: Some(to_timestamp(made.made_at)),
        expire_time: Some(to_timestamp(made.expires_at)),
        position: Some(made.from.into()),
        destination: Some(made.to().into()),
        cell: made.there.cell.to_u64(),
        reason: reason(made.reason()).into(),
        reason_text: made.text(),
        drive_s: round_to_i32(made.there.drive_s.into()),
        horizon_s: round_to_i32(made.horizon_s.into()),
        here: Some(place(&made.here)),
        considered: std::iter::once(&made.there)
            .chain(others)
            .map(place)
            .collect(),
        policy: made.policy.to_owned(),
        policy_version: i32::try_from(made.policy_version).unwrap_or(i32::MAX),
    }
}

/// Converts the end of a suggestion; `None` while it is open.
pub fn ended(city: &CityId, record: &SuggestionRecord) -> Option<pb::SuggestionEnded> {
    let (how, at) = record.ended?;
    Some(pb::SuggestionEnded {
        suggestion: record.made.id.name(),
        driver: record.made.driver.name(),
        city: city.to_string(),
        occur_time: Some(to_timestamp(at)),
        outcome: outcome(how).into(),
        followed: record.followed_at.is_some(),
    })
}

/// The event of a new suggestion, for the topic `hexcab.dispatch.v1` with the driver as key.
pub fn made_event(city: &CityId, record: &SuggestionRecord) -> Outgoing {
    event(
        record,
        "SuggestionMade",
        record.made.made_at,
        made(city, &record.made).encode_to_vec(),
    )
}

pub fn ended_event(city: &CityId, record: &SuggestionRecord) -> Outgoing {
    let at = record.ended.map(|(_, at)| at);
    let ended = ended(city, record);
    event(
        record,
        "SuggestionEnded",
        at.unwrap_or(record.made.made_at),
        ended.unwrap_or_default().encode_to_vec(),
    )
}

fn event(record: &SuggestionRecord, kind: &str, time: Timestamp, payload: Vec<u8>) -> Outgoing {
    Outgoing {
        topic: topic::DISPATCH,
        key: record.made.driver.to_string(),
        kind: format!("hexcab.dispatch.v1.{kind}"),
        source: "dispatch",
        subject: record.made.id.name(),
        time,
        payload,
        // A suggestion belongs to no ride.
        traceparent: None,
    }
}

fn place(place: &ZoneEstimate) -> pb::ConsideredPlace {
    pb::ConsideredPlace {
        cell: place.cell.to_u64(),
        point: Some(place.at.into()),
        expected_requests: place.expected,
        cabs: i32::try_from(place.cabs).unwrap_or(i32::MAX),
        chance: place.chance,
        drive_s: round_to_i32(place.drive_s.into()),
        worth: place.worth,
    }
}

const fn reason(reason: Reason) -> pb::SuggestionReason {
    match reason {
        Reason::MoreRidersThanCabs => pb::SuggestionReason::MoreRidersThanCabs,
        Reason::BetterChance => pb::SuggestionReason::BetterChance,
    }
}

const fn outcome(outcome: SuggestionOutcome) -> pb::SuggestionOutcome {
    match outcome {
        SuggestionOutcome::Arrived => pb::SuggestionOutcome::Arrived,
        SuggestionOutcome::Dismissed => pb::SuggestionOutcome::Dismissed,
        SuggestionOutcome::Expired => pb::SuggestionOutcome::Expired,
        SuggestionOutcome::Offered => pb::SuggestionOutcome::Offered,
        SuggestionOutcome::Replaced => pb::SuggestionOutcome::Replaced,
        SuggestionOutcome::GivenUp => pb::SuggestionOutcome::GivenUp,
        SuggestionOutcome::WentOffline => pb::SuggestionOutcome::WentOffline,
    }
}
