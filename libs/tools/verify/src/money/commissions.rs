//! Compares the commissions in the ledger with the trips that fleets handed over. Trips from before
//! payment posted commissions have none in either place.

use std::collections::BTreeMap;

use anyhow::Context as _;
use hexcab_types::{BasisPoints, Currency, Money};
use serde::Deserialize;
use sqlx::{FromRow, types::Json};
use uuid::Uuid;

use super::finding;
use crate::{CheckResult, Databases};

/// A trip that ended with a charge after it was handed over.
#[derive(FromRow)]
struct HandedTrip {
    id: Uuid,
    currency: String,
    /// The charge without extras and rounding.
    price_minor: i64,
    commissions: Json<Vec<Commission>>,
}

/// What trip stores about a commission. A fleet that is `None` is the house.
#[derive(Deserialize)]
struct Commission {
    handover: Uuid,
    debtor: Option<String>,
    creditor: Option<String>,
    rate: BasisPoints,
}

#[derive(Debug, Clone, PartialEq, Eq, FromRow)]
struct Transfer {
    reference: Uuid,
    debit: String,
    credit: String,
    amount_minor: i64,
    currency: String,
}

fn account(fleet: Option<&str>) -> String {
    match fleet {
        Some(fleet) => format!("fleets/{fleet}"),
        None => "platform:commissions".to_owned(),
    }
}

impl HandedTrip {
    /// The transfers that the ledger must have, by the ids of the hand-overs.
    fn transfers(&self) -> anyhow::Result<Vec<(Uuid, Transfer)>> {
        let currency: Currency = self.currency.parse()?;
        let price = Money::new(self.price_minor, currency).payable()?;
        let transfer = |owed: &Commission| {
            let transfer = Transfer {
                reference: self.id,
                debit: account(owed.debtor.as_deref()),
                credit: account(owed.creditor.as_deref()),
                amount_minor: price.times(owed.rate)?.minor,
                currency: self.currency.clone(),
            };
            Ok((owed.handover, transfer))
        };
        let transfers: anyhow::Result<Vec<_>> = self.commissions.iter().map(transfer).collect();
        Ok(transfers?
            .into_iter()
            .filter(|(_, transfer)| transfer.amount_minor > 0)
            .collect())
    }
}

/// Checks that each commission was posted once, and with the agreed part of the charge.
pub async fn run(databases: &mut Databases) -> anyhow::Result<CheckResult> {
    let sql = "SELECT id, reference, debit::text, credit::text, amount_minor, currency::text FROM ledger.transfers WHERE code = 'commission'";
    let posted: Vec<(Uuid, Uuid, String, String, i64, String)> = sqlx::query_as(sql)
        .fetch_all(&mut databases.payment)
        .await
        .context("cannot read the commissions in the ledger")?;
    let posted =
        posted
            .into_iter()
            .map(|(id, reference, debit, credit, amount_minor, currency)| {
                let transfer = Transfer {
                    reference,
                    debit,
                    credit,
                    amount_minor,
                    currency,
                };
                (id, transfer)
            });
    let mut posted: BTreeMap<Uuid, Transfer> = posted.collect();
    let sql = "SELECT id, currency, charge_minor - extras_minor - rounding_minor AS price_minor, commissions
               FROM trips WHERE commissions IS NOT NULL AND charge_minor > 0";
    let trips: Vec<HandedTrip> = sqlx::query_as(sql)
        .fetch_all(&mut databases.trip)
        .await
        .context("cannot read the trips that were handed over")?;
    let mut count = 0;
    let mut findings = Vec::new();
    for trip in &trips {
        for (handover, expected) in trip.transfers()? {
            count += 1;
            let found = posted.remove(&handover);
            if found.as_ref() != Some(&expected) {
                let detail = format!("the ledger has {found:?} instead of {expected:?}");
                findings.push(finding(handover, detail));
            }
        }
    }
    let unknown = posted
        .into_iter()
        .map(|(id, transfer)| finding(id, format!("no trip has this commission: {transfer:?}")));
    findings.extend(unknown);
    Ok(CheckResult::tracked(
        "commissions",
        "each fleet that took a trip over owes the agreed part of the charge, without extras and rounding, to the one that had it before",
        count,
        findings,
    ))
}
