//! Finishes the workflows that a gateway has left between two writing calls. What is due follows
//! from the rows of the trip service, and every step is idempotent, so all replicas do this without
//! a lease. `docs/concepts/guarantees.md` lists the workflows.

use std::{sync::Arc, time::Duration};

use chrono::TimeDelta;
use hexcab_chassis::{Periodic, Schedule};
use hexcab_proto::{
    convert::to_timestamp,
    trip::v1::{GetRecentDecisionsRequest, Objection},
};
use hexcab_types::{ObjectionId, Timestamp};

use super::{handover, objection};
use crate::{api::problem::Problem, call, gateway::Gateway, views::instant};

pub const SCHEDULE: Schedule = Schedule::every(Duration::from_secs(15)).delayed();
/// A younger claim can belong to a request that still runs.
const CLAIM_ABANDONED_AFTER: TimeDelta = TimeDelta::seconds(30);
/// How far back a new process looks for unsent answers.
const LOOK_BACK: TimeDelta = TimeDelta::days(1);
/// Covers the difference between this clock and that of the trip service.
const OVERLAP: TimeDelta = TimeDelta::minutes(10);

pub struct UnfinishedWorkflows {
    gateway: Arc<Gateway>,
    /// The answers of all earlier decisions are sent.
    answered_until: Timestamp,
}

impl UnfinishedWorkflows {
    pub fn new(gateway: Arc<Gateway>) -> Self {
        Self {
            answered_until: gateway.clock.now() - LOOK_BACK,
            gateway,
        }
    }

    async fn finish_disputes(&mut self) -> Result<(), Problem> {
        let now = self.gateway.clock.now();
        let request = GetRecentDecisionsRequest {
            since_time: Some(to_timestamp(self.answered_until)),
        };
        let recent = call!(self.gateway.peers.objections, get_recent_decisions(request)).await?;
        let mut result = Ok(());
        for dispute in recent.objections {
            // A refusal is final: the dispute is open again, or its person was erased.
            if let Err(problem) = self.finish_dispute(dispute, now).await
                && problem.comes_back()
            {
                result = Err(problem);
            }
        }
        result.inspect(|()| self.answered_until = now - OVERLAP)
    }

    async fn finish_dispute(&self, mut dispute: Objection, now: Timestamp) -> Result<(), Problem> {
        let id = ObjectionId::from_name(&dispute.name).map_err(|_| Problem::internal())?;
        if let Some(claim) = dispute.claim.take() {
            if instant(claim.claim_time).is_some_and(|at| now - at < CLAIM_ABANDONED_AFTER) {
                return Ok(());
            }
            let fallback = objection::REFUND_REASON.to_owned();
            (dispute, _) =
                objection::carry_out(&self.gateway, id, &dispute, claim, fallback).await?;
            tracing::info!(objection.id = %id, "finished an interrupted decision on a fare dispute");
        }
        objection::send_answer(&self.gateway, id, &dispute).await
    }
}

impl Periodic for UnfinishedWorkflows {
    async fn run_once(&mut self) {
        let disputes = self.finish_disputes().await;
        let handovers = handover::accept_open(&self.gateway).await;
        if let Err(problem) = disputes.and(handovers) {
            tracing::warn!(%problem, "cannot finish interrupted workflows; retrying");
        }
    }
}
