//! Looks up what the processor did for a trip between a backup and its restore.

use std::collections::HashMap;

use chrono::TimeDelta;
use hexcab_types::{Money, Timestamp, TripId};

use super::{CLOCK_SKEW_MAX, Worker};
use crate::{
    intents::{
        domain::{
            FinalAnswer, ProcessorId,
            decide::Command,
            plan::{ProcessorCall, ProcessorResult},
            replay,
        },
        store::Claim,
    },
    processor::{Payment, Refund, RefundStatus, TimeRange, lists},
};

/// A server's former city runs on until the restored one replaces it.
const RAN_ON_MAX: TimeDelta = TimeDelta::minutes(10);

/// It is read once, because no service runs during a restore. It is empty without a recent one.
#[derive(Default)]
pub struct LostPeriod {
    until: Option<Timestamp>,
    payments: HashMap<TripId, Vec<Payment>>,
}

impl LostPeriod {
    fn concerns(&self, claim: &Claim) -> bool {
        // Only the id has the real time at which the intent was created.
        let created_s = claim
            .intent
            .id
            .uuid()
            .get_timestamp()
            .map_or(0, |time| time.to_unix().0);
        self.payments.contains_key(&claim.intent.trip)
            || self
                .until
                .is_some_and(|until| created_s <= until.timestamp().unsigned_abs())
    }

    /// The payments that can answer this step.
    fn candidates<'a>(&'a self, claim: &'a Claim) -> impl Iterator<Item = &'a ProcessorId> {
        let payments = self.payments.get(&claim.intent.trip).into_iter().flatten();
        payments
            .filter(|payment| replay::is_made_by(payment, claim.step.kind()))
            .map(|payment| &payment.id)
    }
}

impl Worker {
    /// Returns [`ProcessorResult::NotYet`] if the request must be sent.
    pub(super) async fn replay(
        &self,
        claim: &Claim,
        call: &ProcessorCall,
    ) -> anyhow::Result<ProcessorResult> {
        let lost = self
            .lost_period
            .get_or_try_init(|| self.read_lost_period())
            .await?;
        if !lost.concerns(claim) {
            return Ok(ProcessorResult::NotYet);
        }
        let candidates: Vec<&ProcessorId> = match call {
            ProcessorCall::Hold { .. } | ProcessorCall::Charge(_) => {
                lost.candidates(claim).collect()
            }
            ProcessorCall::IncrementAuthorization { id, .. }
            | ProcessorCall::Capture { id, .. }
            | ProcessorCall::Void { id } => vec![id],
            ProcessorCall::Refund { refund, payment } => {
                let found = self.lost_refund(claim, payment, refund.amount).await?;
                return Ok(found.map_or(ProcessorResult::NotYet, |found| call.of_refund(Ok(found))));
            }
        };
        for id in candidates {
            let payment = self.processor.get(id).await?;
            let Some(command) = replay::answer(call, &payment) else {
                continue;
            };
            if matches!(
                command,
                Command::Capture { .. } | Command::AnswerCharge(_, FinalAnswer::Done { .. })
            ) {
                // The trip brings this money into the ledger, so an earlier adoption must go.
                self.store
                    .reports()
                    .set_adopted(id, Money::zero(payment.amount.currency))
                    .await?;
            }
            return Ok(ProcessorResult::Known(command));
        }
        Ok(ProcessorResult::NotYet)
    }

    /// A refund of this amount that this service has made, and has no record of.
    async fn lost_refund(
        &self,
        claim: &Claim,
        payment: &ProcessorId,
        amount: Money,
    ) -> anyhow::Result<Option<Refund>> {
        let theirs = self.processor.refunds_of(payment).await?;
        let known = self.store.recorded_refunds(claim.intent.id).await?;
        Ok(theirs.into_iter().find(|refund| {
            refund.label.is_some()
                && refund.amount == amount
                && !matches!(refund.status, RefundStatus::Failed { .. })
                && !known.contains(&refund.id)
        }))
    }

    async fn read_lost_period(&self) -> anyhow::Result<LostPeriod> {
        let mut lost = LostPeriod::default();
        for restore in self.store.reports().recent_restores().await? {
            let within = TimeRange {
                from: restore.backup_time - CLOCK_SKEW_MAX,
                until: restore.restore_time + RAN_ON_MAX,
            };
            let listed = lists::all(|after| async move {
                self.processor.trip_payments(within, after.as_deref()).await
            });
            for (trip, payment) in listed.await? {
                lost.payments.entry(trip).or_default().push(payment);
            }
            lost.until = lost.until.max(Some(restore.restore_time));
        }
        Ok(lost)
    }
}
