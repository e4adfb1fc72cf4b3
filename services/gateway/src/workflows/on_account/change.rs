//! Finds the orderer whose limits apply to the change of a trip on account, and checks the changed
//! ride like an order of theirs. If its payer stays, the ride already counts against their limits:
//! only an increase is reserved, and a voucher is not used again.

use hexcab_proto::{common::v1::Billing, identity::v1::Orderer, trip::v1::Trip};
use hexcab_types::RiderId;
use http::StatusCode;

use super::{
    AccountOrder,
    check::check_rules,
    credit::{self, Reservation},
    find_payer, member,
    ordered_ride::OrderedRide,
};
use crate::{api::problem::Problem, gateway::Gateway, peers::Peers};

pub const CHANGE_NEEDS_OPERATOR: (StatusCode, &str) =
    (StatusCode::CONFLICT, "CHANGE_NEEDS_OPERATOR");

/// A trip on account as it would be after a change.
#[derive(Debug)]
pub struct ChangedOrder {
    order: AccountOrder,
    ride: OrderedRide,
}

impl ChangedOrder {
    /// An edit or a replacement, whose account the office names.
    pub const fn by_office(order: AccountOrder, ride: OrderedRide) -> Self {
        Self { order, ride }
    }

    /// A move by the rider, who must be a member.
    ///
    /// # Errors
    /// 409 MOVE_NEEDS_OPERATOR, or the error of a service.
    pub async fn moved(
        peers: &Peers,
        trip: &Trip,
        billing: &Billing,
        ride: OrderedRide,
    ) -> Result<Self, Problem> {
        if billing.voucher.is_empty() {
            let orderer = member(peers, rider(trip)?, billing.customer.clone()).await?;
            if may_order(peers, &orderer).await? {
                return Ok(Self::new(orderer, billing, ride));
            }
        }
        let detail = "only the office can move this ride on account; call it, or cancel the ride and order another one";
        Err(Problem::new(
            StatusCode::CONFLICT,
            "MOVE_NEEDS_OPERATOR",
            detail,
        ))
    }

    /// Any other change. It has the limits of the voucher, desk or member that ordered the trip.
    ///
    /// # Errors
    /// 409 CHANGE_NEEDS_OPERATOR, or the error of a service.
    pub async fn as_ordered(
        peers: &Peers,
        trip: &Trip,
        billing: &Billing,
        ride: OrderedRide,
    ) -> Result<Self, Problem> {
        let office = Orderer {
            customer: billing.customer.clone(),
            is_operator: true,
            ..Orderer::default()
        };
        let orderer = if !billing.voucher.is_empty() || !billing.desk.is_empty() {
            Orderer {
                customer: billing.customer.clone(),
                voucher: billing.voucher.clone(),
                desk: billing.desk.clone(),
                ..Orderer::default()
            }
        } else if trip.booked_by.is_empty() {
            member(peers, rider(trip)?, billing.customer.clone()).await?
        } else {
            return Ok(Self::new(office, billing, ride));
        };
        if may_order(peers, &orderer).await? {
            return Ok(Self::new(orderer, billing, ride));
        }
        // The rides of a removed orderer stay valid, but their limits are gone with them.
        if ride.added_minor().is_none() {
            return Ok(Self::new(office, billing, ride));
        }
        let (status, reason) = CHANGE_NEEDS_OPERATOR;
        let detail = "the voucher, desk or member that ordered this ride was removed, so only the office can make it cost more; call it";
        Err(Problem::new(status, reason, detail))
    }

    /// An identity service without `is_change` needs the cost centre and the fields.
    fn new(orderer: Orderer, billing: &Billing, ride: OrderedRide) -> Self {
        let order = AccountOrder {
            orderer,
            cost_centre: billing.cost_centre.clone(),
            fields: billing.fields.clone(),
        };
        Self { order, ride }
    }

    /// Checks the change of this trip, and reserves what it adds. Returns who pays afterwards.
    ///
    /// # Errors
    /// The rule or limit that it breaks, or the error of a service.
    pub async fn check(
        mut self,
        gateway: &Gateway,
        request_id: &str,
        trip: &Trip,
    ) -> Result<(Billing, Reservation), Problem> {
        let limits = check_rules(gateway, &self.order, &self.ride).await?;
        let mut billing = limits.billing.clone().ok_or_else(Problem::internal)?;
        let kept = trip
            .billing
            .as_ref()
            .filter(|it| it.customer == billing.customer && it.voucher == billing.voucher);
        if let Some(before) = kept {
            billing.desk.clone_from(&before.desk);
            self.ride.former_price_minor = trip.fare.as_ref().map(|fare| fare.amount_minor);
        } else if self.ride.quote == trip.quote {
            return Err(Problem::field(
                "quote_token",
                "is required for another payer",
            ));
        }
        let reservation =
            credit::reserve(&gateway.peers, request_id, &limits, &[&self.ride]).await?;
        Ok((billing, reservation))
    }

    /// Checks only the rules, for a price that is shown before the change. It reserves nothing.
    ///
    /// # Errors
    /// The rule that the change breaks, or the error of a service.
    pub async fn preview(self, gateway: &Gateway) -> Result<(), Problem> {
        check_rules(gateway, &self.order, &self.ride)
            .await
            .map(drop)
    }
}

fn rider(trip: &Trip) -> Result<RiderId, Problem> {
    RiderId::from_name(&trip.rider).map_err(|_| Problem::internal())
}

/// Whether the customer still has this orderer.
async fn may_order(peers: &Peers, orderer: &Orderer) -> Result<bool, Problem> {
    match find_payer(peers, orderer.clone()).await {
        Ok(_) => Ok(true),
        Err(problem) if problem.status == StatusCode::NOT_FOUND => Ok(false),
        Err(problem) => Err(problem),
    }
}
