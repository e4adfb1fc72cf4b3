//! The file with what fleets owe each other for rides that they handed over.
//!
//! The commissions come from the ledger of payment. A ride has none there if it was handed over
//! without a commission, or before payment posted them; then its line follows from the terms of the
//! hand-over.

use std::{collections::HashMap, fmt};

use axum::{
    extract::State,
    response::{IntoResponse, Response},
};
use chrono::{NaiveDate, TimeDelta};
use hexcab_proto::{
    convert::{money, to_timestamp},
    payment::v1::{GetCommissionStatementRequest, PostedCommission},
    trip::v1::{Handover, HandoverState, ListHandoversRequest},
};
use hexcab_types::{BasisPoints, Money, Timestamp};
use http::header;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{name_or_all, page};
use crate::{
    api::{
        operation::{Describe, Operation},
        problem::Problem,
    },
    call,
    gateway::Gateway,
    rest::{
        Shared,
        input::{OfFleet, Operator, Query},
    },
    views::{fleet::fleet_or_house, instant, resource_id},
};

/// Maximum number of rides in a statement. A fleet that hands over more in a month reads it in
/// parts.
const RIDES_MAX: usize = 10_000;
/// How long before the statement a ride can have been offered that ended in it. Operators book at
/// most 200 days ahead.
const OFFERED_BEFORE: TimeDelta = TimeDelta::days(200);
const COLUMNS: &str =
    "accepted_at,trip,from,to,charge,currency,commission,owed_by,owed_to,posted_at";

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StatementQuery {
    /// The first day, in UTC.
    #[schemars(example = "2026-12-01")]
    from: NaiveDate,
    /// The last day, in UTC.
    #[schemars(example = "2026-12-31")]
    to: NaiveDate,
}

/// `GET /v1/operator/handovers/statement`
pub async fn statement(
    State(gateway): Shared,
    Operator(_): Operator,
    OfFleet(fleet): OfFleet,
    Query(query): Query<StatementQuery>,
) -> Result<Statement, Problem> {
    let begin = |day: NaiveDate| day.and_time(chrono::NaiveTime::MIN).and_utc();
    let after = query
        .to
        .succ_opt()
        .filter(|after| *after > query.from)
        .ok_or_else(|| Problem::field("to", "must not be before `from`"))?;
    let from = begin(query.from);
    let to = begin(after);
    let fleet = name_or_all(fleet.as_ref());
    let request = GetCommissionStatementRequest {
        fleet: fleet.clone(),
        from_time: Some(to_timestamp(from)),
        to_time: Some(to_timestamp(to)),
    };
    let commissions = &gateway.peers.commissions;
    let posted = call!(commissions, get_commission_statement(request));
    let (posted, handed) = tokio::join!(posted, handed(&gateway, fleet, from, to));
    let posted = posted?.commissions;
    let handed = handed?;
    let accepted: HashMap<&str, Timestamp> = handed
        .iter()
        .filter_map(|handover| Some((&*handover.name, instant(handover.accept_time)?)))
        .collect();
    let from_ledger = posted.iter().filter_map(|commission| {
        let accepted_at = accepted.get(&*commission.handover).copied();
        Line::from_ledger(commission, accepted_at)
    });
    let is_in_time = |handover: &&Handover| instant(handover.create_time) >= Some(from);
    let others = handed.iter().filter(is_in_time);
    let mut lines: Vec<Line> = from_ledger
        .chain(others.filter_map(Line::from_terms))
        .collect();
    if lines.len() > RIDES_MAX {
        return Err(too_long());
    }
    lines.sort_by_key(|line| line.posted_at.or(line.accepted_at));
    Ok(Statement {
        name: format!("handed-rides-{}-{}.csv", query.from, query.to),
        lines: lines.iter().map(Line::to_string).collect(),
    })
}

fn too_long() -> Problem {
    let problem = "has more than 10,000 rides; request a shorter time";
    Problem::field("to", problem)
}

/// The hand-overs that were accepted and can be in the statement, the newest first. Those from
/// before the period are only read for the times at which they were accepted, so the oldest can be
/// missing.
async fn handed(
    gateway: &Gateway,
    fleet: String,
    from: Timestamp,
    to: Timestamp,
) -> Result<Vec<Handover>, Problem> {
    let mut request = ListHandoversRequest {
        fleet,
        states: vec![HandoverState::Accepted.into()],
        from_time: Some(to_timestamp(from - OFFERED_BEFORE)),
        to_time: Some(to_timestamp(to)),
        page_size: 1_000,
        page_token: String::new(),
        trip: String::new(),
    };
    let mut handed: Vec<Handover> = Vec::new();
    loop {
        let (handovers, next) = page(gateway, request.clone()).await?;
        handed.extend(handovers);
        let Some(next) = next else {
            return Ok(handed);
        };
        if handed.len() > RIDES_MAX {
            let oldest = handed.last().and_then(|last| instant(last.create_time));
            return if oldest < Some(from) {
                Ok(handed)
            } else {
                Err(too_long())
            };
        }
        request.page_token = next;
    }
}

/// A ride that was charged, with the commission for one hand-over. All texts are ids, numbers and
/// times, so that no spreadsheet takes one for a formula.
struct Line {
    accepted_at: Option<Timestamp>,
    trip: String,
    /// The fleet that handed the ride over, to which the commission is owed.
    from: String,
    /// The fleet that took it over.
    to: String,
    charge: Money,
    commission: Money,
    posted_at: Option<Timestamp>,
}

impl Line {
    fn from_ledger(posted: &PostedCommission, accepted_at: Option<Timestamp>) -> Option<Self> {
        Some(Self {
            accepted_at,
            trip: resource_id(&posted.trip),
            from: fleet_or_house(&posted.creditor),
            to: fleet_or_house(&posted.debtor),
            charge: money(posted.charge.clone(), "charge").ok()?,
            commission: money(posted.amount.clone(), "amount").ok()?,
            posted_at: instant(posted.post_time),
        })
    }

    /// The line of a ride that cost something and has no commission in the ledger.
    fn from_terms(handover: &Handover) -> Option<Self> {
        let trip = handover.trip.as_ref()?;
        let mut posted = trip.commissions.iter().map(|owed| &owed.handover);
        let charge = money(trip.charge.clone(), "charge").ok()?;
        if charge.minor == 0 || posted.any(|posted| *posted == handover.name) {
            return None;
        }
        let rate = u32::try_from(handover.commission_bp).ok()?;
        Some(Self {
            accepted_at: instant(handover.accept_time),
            trip: resource_id(&trip.name),
            from: fleet_or_house(&handover.from_fleet),
            to: fleet_or_house(&handover.to_fleet),
            charge,
            commission: charge.times(BasisPoints(rate)).ok()?,
            posted_at: None,
        })
    }
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = |at: Option<Timestamp>| {
            let text = at.map(|at| at.format("%Y-%m-%dT%H:%M:%SZ").to_string());
            text.unwrap_or_default()
        };
        let Self { trip, from, to, .. } = self;
        write!(
            f,
            "{},{trip},{from},{to},{},{},{},{to},{from},{}",
            time(self.accepted_at),
            amount(self.charge),
            self.charge.currency,
            amount(self.commission),
            time(self.posted_at),
        )
    }
}

/// An amount without its currency, such as `14.50`.
fn amount(money: Money) -> String {
    let text = money.to_string();
    let (amount, _) = text.split_once(' ').unwrap_or((&text, ""));
    amount.to_owned()
}

pub struct Statement {
    name: String,
    lines: Vec<String>,
}

impl IntoResponse for Statement {
    fn into_response(self) -> Response {
        let headers = [
            (header::CONTENT_TYPE, "text/csv".to_owned()),
            (
                header::CONTENT_DISPOSITION,
                format!("attachment; filename=\"{}\"", self.name),
            ),
        ];
        let mut text = format!("{COLUMNS}\r\n");
        for line in self.lines {
            text += &line;
            text += "\r\n";
        }
        (headers, text).into_response()
    }
}

impl Describe for Statement {
    fn describe(operation: &mut Operation<'_>) {
        operation.result_file(&["text/csv"], "The file, with a line of names first.");
    }
}
