//! Compares the payment processor's records with ours: payments, refunds, disputes and the total
//! balance.

use std::collections::{BTreeMap, HashMap, HashSet};

use uuid::Uuid;

use super::{
    finding,
    rows::{AdditionalCharge, Intent, ProcessorPayment, ProcessorRecords},
};
use crate::{CheckResult, Finding};

pub fn run(records: &ProcessorRecords) -> Vec<CheckResult> {
    vec![
        payments(records),
        keys(records),
        refunds(records),
        disputes(records),
        account(records),
    ]
}

fn payments(records: &ProcessorRecords) -> CheckResult {
    let by_id: HashMap<&str, &ProcessorPayment> = records
        .payments
        .iter()
        .map(|payment| (payment.id.as_str(), payment))
        .collect();
    let mut findings = Vec::new();
    let mut known: HashSet<&str> = records.adopted.keys().map(String::as_str).collect();
    for intent in records
        .intents
        .iter()
        .filter(|it| !is_adopted(records, it.processor_id.as_deref()))
    {
        findings.extend(check_hold(intent, &by_id));
        known.extend(intent.processor_id.as_deref());
    }
    for extra in records
        .extras
        .iter()
        .filter(|it| !is_adopted(records, it.processor_id.as_deref()))
    {
        findings.extend(check_extra(extra, &by_id));
        known.extend(extra.processor_id.as_deref());
    }
    known.extend(records.debt_payments.iter().map(|(id, _)| id.as_str()));
    // A declined payment may be missing in our records, but a payment with held or captured money
    // must not be.
    let unknown = records.payments.iter().filter(|payment| {
        let status = payment.status.as_str();
        !known.contains(payment.id.as_str()) && matches!(status, "requires_capture" | "succeeded")
    });
    findings.extend(unknown.map(|payment| {
        finding(
            &payment.id,
            format!(
                "is {} at the processor, but missing in our records",
                payment.status
            ),
        )
    }));
    CheckResult::tracked(
        "processor",
        "the processor's payments match our intents and additional charges",
        records.payments.len(),
        findings,
    )
}

/// Such a payment differs from its intent. [`account`] checks that the ledger has the difference.
fn is_adopted(records: &ProcessorRecords, payment: Option<&str>) -> bool {
    payment.is_some_and(|payment| records.adopted.contains_key(payment))
}

fn check_hold(intent: &Intent, by_id: &HashMap<&str, &ProcessorPayment>) -> Option<Finding> {
    let Some(id) = &intent.processor_id else {
        let state = intent.state.as_str();
        let none = !intent.is_captured() && !matches!(state, "HELD" | "CAPTURE_FAILED");
        return (!none).then(|| {
            finding(
                intent.id,
                format!("is {state}, but has no payment at the processor"),
            )
        });
    };
    let payment = by_id.get(id.as_str());
    let agrees = payment.is_some_and(|payment| matches_payment(intent, payment));
    let theirs = payment.map_or("nothing".to_owned(), |payment| {
        format!(
            "{} with {} {}",
            payment.status, payment.amount_received, payment.currency
        )
    });
    let detail = format!(
        "is {} with {}, but the processor's {id} is {theirs}",
        intent.state, intent.captured_minor
    );
    (!agrees).then(|| finding(intent.id, detail))
}

fn matches_payment(intent: &Intent, payment: &ProcessorPayment) -> bool {
    let status = payment.status.as_str();
    let is = match intent.state.as_str() {
        "HELD" => status == "requires_capture",
        "CAPTURED" | "PARTLY_REFUNDED" | "REFUNDED" => status == "succeeded",
        "VOIDED" => status == "canceled",
        // The processor refused the capture or the hold expired, so nothing may have been captured.
        "CAPTURE_FAILED" => status != "succeeded",
        // The processor has not answered yet, so every status is possible.
        _ => return true,
    };
    is && payment.amount == intent.held_minor
        && payment.currency == intent.currency
        && payment.amount_received == intent.captured_minor
}

fn check_extra(
    extra: &AdditionalCharge,
    by_id: &HashMap<&str, &ProcessorPayment>,
) -> Option<Finding> {
    let id = extra.processor_id.as_deref()?;
    let agrees = by_id.get(id).is_some_and(|payment| {
        payment.status == "succeeded"
            && payment.amount_received == extra.amount_minor
            && extra.state == "DONE"
    });
    let detail = format!(
        "{} of {} does not match the processor's {id}",
        extra.kind, extra.amount_minor
    );
    (!agrees).then(|| finding(extra.id, detail))
}

/// Checks that each idempotency key produced one payment or refund, however often a request was
/// repeated.
fn keys(records: &ProcessorRecords) -> CheckResult {
    let mut made: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for payment in &records.payments {
        if let Some(key) = &payment.key {
            made.entry(key).or_default().push(&payment.id);
        }
    }
    for refund in &records.processor_refunds {
        if let Some(key) = &refund.key {
            made.entry(key).or_default().push(&refund.id);
        }
    }
    let rows_checked = made.len();
    let findings = made
        .into_iter()
        .filter(|(_, ids)| ids.len() > 1)
        .map(|(key, ids)| finding(key, format!("produced {}", ids.join(", "))));
    CheckResult::tracked(
        "processor keys",
        "each idempotency key produced at most one payment or refund",
        rows_checked,
        findings.collect(),
    )
}

fn refunds(records: &ProcessorRecords) -> CheckResult {
    let mut differences: BTreeMap<&str, i64> = BTreeMap::new();
    let mut ours = HashSet::new();
    for refund in records
        .refunds
        .iter()
        .filter(|refund| refund.state == "DONE")
    {
        let payment = refund.payment.as_deref().unwrap_or("no payment");
        *differences.entry(payment).or_default() += refund.amount_minor;
        ours.extend(refund.processor_id.as_deref());
    }
    for refund in records
        .processor_refunds
        .iter()
        .filter(|refund| refund.status != "failed")
    {
        *differences.entry(&refund.payment_intent).or_default() -= refund.amount;
    }
    let mut findings: Vec<Finding> = differences
        .iter()
        .filter(|(payment, difference)| **difference != 0 && !is_adopted(records, Some(payment)))
        .map(|(payment, difference)| {
            finding(
                payment,
                format!("our refunds exceed the processor's by {difference}"),
            )
        })
        .collect();
    let theirs: HashSet<&str> = records
        .processor_refunds
        .iter()
        .map(|refund| refund.id.as_str())
        .collect();
    let missing = ours.iter().filter(|id| !theirs.contains(**id));
    findings.extend(missing.map(|id| finding(id, "the processor does not know this refund")));
    CheckResult::tracked(
        "processor refunds",
        "the refunds of each payment match the processor's",
        records.processor_refunds.len(),
        findings,
    )
}

fn disputes(records: &ProcessorRecords) -> CheckResult {
    let ours: HashMap<&str, _> = records
        .disputes
        .iter()
        .map(|dispute| (dispute.id.as_str(), dispute))
        .collect();
    let theirs: HashMap<&str, _> = records
        .processor_disputes
        .iter()
        .map(|dispute| (dispute.id.as_str(), dispute))
        .collect();
    let wrong = records.processor_disputes.iter().filter_map(|dispute| {
        let state = match dispute.status.as_str() {
            "won" => "WON",
            "lost" => "LOST",
            _ => "OPEN",
        };
        let agrees = ours.get(dispute.id.as_str()).is_some_and(|known| {
            (known.state.as_str(), known.amount_minor) == (state, dispute.amount)
                && known.payment == dispute.payment_intent
        });
        let detail = format!(
            "is {} with {} at the processor, but different in our records",
            dispute.status, dispute.amount
        );
        (!agrees).then(|| finding(&dispute.id, detail))
    });
    let unknown = records
        .disputes
        .iter()
        .filter(|dispute| !theirs.contains_key(dispute.id.as_str()))
        .map(|dispute| finding(&dispute.id, "the processor does not know this dispute"));
    CheckResult::tracked(
        "processor disputes",
        "the processor's disputes match ours",
        records.processor_disputes.len(),
        wrong.chain(unknown).collect(),
    )
}

/// The intent or debt payment that each of the processor's payments belongs to.
fn references(records: &ProcessorRecords) -> HashMap<&str, Uuid> {
    let holds = records.intents.iter().map(|it| (&it.processor_id, it.id));
    let extras = records
        .extras
        .iter()
        .map(|it| (&it.processor_id, it.intent));
    let debts = records.debt_payments.iter();
    holds
        .chain(extras)
        .filter_map(|(payment, intent)| Some((payment.as_deref()?, intent)))
        .chain(debts.map(|(payment, id)| (payment.as_str(), *id)))
        .collect()
}

/// A wrong total is reported by its parts, so that a lasting difference can be told from captures
/// in progress.
fn account(records: &ProcessorRecords) -> CheckResult {
    let references = references(records);
    let reference = |payment: &str| {
        let known = references.get(payment);
        known.map_or_else(|| payment.to_owned(), Uuid::to_string)
    };
    let mut differences: BTreeMap<(&str, String), i64> = BTreeMap::new();
    let mut currencies: HashMap<&str, &str> = HashMap::new();
    for payment in &records.payments {
        currencies.insert(&payment.id, &payment.currency);
        let part = (payment.currency.as_str(), reference(&payment.id));
        *differences.entry(part).or_default() += payment.amount_received;
    }
    let mut subtract = |payment: &str, minor: i64| {
        if let Some(currency) = currencies.get(payment) {
            *differences
                .entry((currency, reference(payment)))
                .or_default() -= minor;
        }
    };
    for refund in records
        .processor_refunds
        .iter()
        .filter(|refund| refund.status != "failed")
    {
        subtract(&refund.payment_intent, refund.amount);
    }
    for dispute in records
        .processor_disputes
        .iter()
        .filter(|dispute| dispute.status != "won")
    {
        subtract(&dispute.payment_intent, dispute.amount);
    }
    for (payment, minor) in &records.adopted {
        subtract(payment, *minor);
    }
    for (currency, id, balance) in &records.processor_balances {
        // The amount that the processor owes us is negative in the ledger.
        *differences.entry((currency, id.to_string())).or_default() += balance;
    }
    let mut totals: HashMap<&str, i64> = HashMap::new();
    for ((currency, _), difference) in &differences {
        *totals.entry(currency).or_default() += difference;
    }
    let findings = differences
        .iter()
        .filter(|((currency, _), difference)| **difference != 0 && totals.get(currency) != Some(&0))
        .map(|((currency, id), difference)| {
            finding(
                id,
                format!("the processor captured {difference} minor units of {currency} more than the ledger has"),
            )
        });
    CheckResult::tracked(
        "processor account",
        "the processor's ledger account equals the captured amounts less refunds and disputes",
        records.payments.len(),
        findings.collect(),
    )
}
