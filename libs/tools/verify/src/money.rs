//! Compares the money of trips in every place that records it: trip, payment intents, the ledger
//! and the payment processor.
//!
//! - [`SHARES`] compares the rows of each intent with the ledger, and [`DEBT_PAYMENTS`] those of
//!   the payments of debts.
//! - [`rows`] reads the records that the other checks compare; [`processor`] checks those of the
//!   payment processor, and [`commissions`] what fleets owe each other.
//!
//! Invariant: the checks do not use sums that payment stores. Who receives which part of a payment
//! is written once, in the database functions `intent_story` and `debt_payment_story`, and the
//! checks call them.

mod commissions;
mod processor;
mod rows;

use std::collections::{BTreeMap, HashMap};

use uuid::Uuid;

use super::{CheckResult, Databases, Finding, SqlCheck};
use rows::{DriverAmount, Intent, ProcessorRecords, Trip, TripBatch};

/// Finds the objects whose rows give an account another amount than the ledger has. `$story` is the
/// function in the database that computes it from the rows.
macro_rules! differences {
    ($objects:literal, $story:literal) => {
        concat!(
            "SELECT o.id::text AS id,
                    string_agg(format('%s: the rows give %s posted and %s pending, but the ledger has %s and %s', account,
                                      coalesce(s.posted, 0), coalesce(s.pending, 0), coalesce(l.posted, 0), coalesce(l.pending, 0)),
                               '; ' ORDER BY account) AS detail
             FROM ", $objects, " o CROSS JOIN (", $story, "(o.id) s FULL JOIN ledger_story(o.id) l USING (account))
             WHERE (s.posted, s.pending) IS DISTINCT FROM (l.posted, l.pending)
             GROUP BY o.id"
        )
    };
}

const SHARES: SqlCheck = SqlCheck {
    name: "money stories",
    rule: "every account received the amount that follows from the trip's intent, charges, refunds and disputes",
    count_sql: "SELECT count(*) FROM intents",
    violations_sql: differences!("intents", "intent_story"),
};

/// The payments with which riders paid debts.
const DEBT_PAYMENTS: SqlCheck = SqlCheck {
    name: "debt payments",
    rule: "every account received the amount that follows from a debt's payment, refunds and disputes",
    count_sql: "SELECT count(*) FROM checkout_sessions WHERE payment IS NOT NULL",
    violations_sql: differences!(
        "(SELECT id FROM checkout_sessions WHERE payment IS NOT NULL)",
        "debt_payment_story"
    ),
};

/// Runs every check. The reconciler of payment compares with other processors than the sandbox.
pub async fn run(databases: &mut Databases) -> anyhow::Result<Vec<CheckResult>> {
    let shares = SHARES.run(&mut databases.payment).await?;
    let debt_payments = DEBT_PAYMENTS.run(&mut databases.payment).await?;
    let commissions = commissions::run(databases).await?;
    let mut results = vec![shares, debt_payments, commissions];
    results.extend(trips_and_holds(databases).await?);
    results.push(drivers_owed(&rows::driver_amounts(databases).await?));
    if let Some(sandbox) = &mut databases.sandbox {
        let records = ProcessorRecords::read(sandbox, &mut databases.payment).await?;
        results.extend(processor::run(&records));
    }
    Ok(results)
}

/// Compares the trips with their intents in batches, so that the memory does not depend on their
/// number.
async fn trips_and_holds(databases: &mut Databases) -> anyhow::Result<[CheckResult; 2]> {
    let mut of_trips = CheckResult::tracked(
        "money of trips",
        "every trip has one intent; it captured the fare, recorded it as the rider's debt or as paid in the car, or billed it to a customer",
        0,
        Vec::new(),
    );
    let rule = "every hold is captured or released when its trip has ended";
    let mut of_holds = CheckResult::tracked("holds", rule, 0, Vec::new());
    let mut next = Some(Uuid::nil());
    while let Some(first) = next {
        let batch = TripBatch::read(databases, first).await?;
        of_trips.add(batch.trips.len(), wrong_trips(&batch));
        of_holds.add(batch.intents.len(), wrong_holds(&batch));
        next = batch.next;
    }
    Ok([of_trips, of_holds])
}

fn is_open(state: &str) -> bool {
    !matches!(state, "COMPLETED" | "CANCELLED" | "EXPIRED")
}

fn finding(id: impl ToString, detail: impl Into<String>) -> Finding {
    Finding {
        id: id.to_string(),
        detail: detail.into(),
    }
}

fn wrong_trips(records: &TripBatch) -> Vec<Finding> {
    let by_trip: HashMap<Uuid, &Intent> = records
        .intents
        .iter()
        .filter(|intent| !intent.is_superseded)
        .map(|intent| (intent.trip, intent))
        .collect();
    let wrong = records.trips.iter().filter_map(|trip| {
        let detail = match (by_trip.get(&trip.id), trip.costs()) {
            // The amount is held when the search for a driver starts, not when the ride is booked.
            (None, _) if trip.state == "SCHEDULED" => None,
            // The office has charged a trip that had ended for free, so it differs from its intent.
            (Some(intent), _) if intent.is_corrected && trip.charge_minor == Some(0) => None,
            // A trip keeps its intent if it is moved to a later time during the search.
            (Some(_), _) if trip.state == "SCHEDULED" && !trip.was_moved => {
                Some("has an intent although the ride is only scheduled".to_owned())
            }
            // Payment follows an edit of such a trip when its next search begins.
            (Some(intent), _)
                if trip.state == "SCHEDULED" && intent.state.starts_with("AWAITS_") =>
            {
                None
            }
            (None, false) => None,
            (None, true) => Some("has no intent".to_owned()),
            (Some(intent), _) => compare_money(trip, intent),
        };
        detail.map(|detail| finding(trip.id, detail))
    });
    wrong.collect()
}

fn compare_money(trip: &Trip, intent: &Intent) -> Option<String> {
    // Payment learns of a change to a payment in the car when the trip ends.
    if trip.was_unconfirmed && is_open(&trip.state) && intent.state == "DECLINED" {
        return None;
    }
    let same = (trip.rider, &trip.currency, &trip.payment_method)
        == (intent.rider, &intent.currency, &intent.method);
    if !same {
        return Some("the intent has another rider, currency or payment method".to_owned());
    }
    if is_open(&trip.state) {
        let fits = match intent.state.as_str() {
            // The hold was declined after the ride had started. The ride continues, and the fare
            // becomes a debt.
            "DECLINED" => trip.state == "IN_PROGRESS",
            _ => intent.is_open(),
        };
        let detail = format!(
            "the trip is {}, but the intent is {}",
            trip.state, intent.state
        );
        return (!fits).then_some(detail);
    }
    let ended = (trip.charge_minor, trip.driver_due_minor);
    if (intent.charge_minor, intent.driver_due_minor) != ended {
        let amounts = [
            ended.0,
            ended.1,
            intent.charge_minor,
            intent.driver_due_minor,
        ];
        let [charge, due, known_charge, known_due] =
            amounts.map(|minor| minor.map_or("none".to_owned(), |minor| minor.to_string()));
        return Some(format!(
            "the trip charges {charge}, with {due} for the driver; the intent has {known_charge} and {known_due}"
        ));
    }
    if (intent.extras_minor, intent.rounding_minor) != (trip.extras_minor, trip.rounding_minor) {
        return Some(format!(
            "the trip has extras of {} and a rounding of {}; the intent has {} and {}",
            trip.extras_minor, trip.rounding_minor, intent.extras_minor, intent.rounding_minor
        ));
    }
    let charge = trip.charge_minor.unwrap_or_default();
    let has_right_tax = intent
        .tax_minor
        .is_some_and(|tax| trip.can_include_tax(tax));
    let concerns_driver = intent.driver_due_minor > Some(0) || intent.state == "CASH_COLLECTED";
    if !has_right_tax || (concerns_driver && intent.driver != trip.driver) {
        return Some(format!(
            "the intent has a wrong tax {:?} or a wrong driver {:?}",
            intent.tax_minor, intent.driver
        ));
    }
    let owed = intent.owed_minor.unwrap_or_default();
    let driven = trip.state == "COMPLETED";
    let method = intent.method.as_str();
    let fits = match (intent.state.as_str(), charge) {
        ("VOIDED" | "DECLINED", 0) => owed == 0,
        ("CAPTURED" | "PARTLY_REFUNDED" | "REFUNDED", charge) => {
            charge > 0 && intent.captured_minor + intent.rest_minor + owed == charge
        }
        ("CAPTURE_FAILED" | "DECLINED", charge) => owed == charge,
        ("CASH_COLLECTED", charge) => driven && charge > 0 && method == "CASH",
        ("TERMINAL_COLLECTED", charge) => driven && charge > 0 && method == "TERMINAL",
        ("BILLED", charge) => charge > 0 && owed == 0 && method == "ACCOUNT",
        ("OWED", charge) => {
            (!driven || trip.unpaid_minor == charge)
                && owed == charge
                && charge > 0
                && matches!(method, "CASH" | "TERMINAL")
        }
        _ => false,
    };
    let detail = format!(
        "the trip is {} and charges {charge}; the intent is {}, captured {} and {}, and {owed} is owed",
        trip.state, intent.state, intent.captured_minor, intent.rest_minor
    );
    (!fits).then_some(detail)
}

fn wrong_holds(records: &TripBatch) -> Vec<Finding> {
    let states: HashMap<Uuid, &str> = records
        .trips
        .iter()
        .map(|trip| (trip.id, trip.state.as_str()))
        .collect();
    let open = records.intents.iter().filter(|intent| intent.is_open());
    let findings = open.filter_map(|intent| {
        let trip = intent.trip;
        let state = &intent.state;
        let detail = match states.get(&trip) {
            None => format!("is {state} for trip {trip}, which does not exist"),
            Some(_) if intent.is_superseded => {
                format!("is {state} although trip {trip} is paid in another way")
            }
            Some(of_trip) if !is_open(of_trip) => {
                format!("is {state} although trip {trip} is {of_trip}")
            }
            Some(_) => return None,
        };
        Some(finding(intent.id, detail))
    });
    findings.collect()
}

/// Compares the account of each driver with what the intents give to them, their compensations,
/// payouts and payments.
fn drivers_owed(amounts: &[DriverAmount]) -> CheckResult {
    let mut owed: BTreeMap<(&str, &str), i64> = BTreeMap::new();
    for amount in amounts {
        let account = (&*amount.account, &*amount.currency);
        *owed.entry(account).or_default() += amount.minor;
    }
    let wrong = owed.iter().filter(|(_, difference)| **difference != 0);
    let findings = wrong.map(|((account, currency), difference)| {
        finding(
            account,
            format!("is owed {difference} minor units of {currency} more than the account has"),
        )
    });
    CheckResult::tracked(
        "drivers owed",
        "a driver's account equals their shares, tips, compensations and payments, less collected cash, refunds and payouts",
        owed.len(),
        findings.collect(),
    )
}
