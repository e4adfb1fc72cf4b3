//! Finds the account of a trip that the office edits or replaces.

use hexcab_proto::{
    identity::v1::{Orderer, Payer},
    trip::v1::Trip,
};

use super::{AccountOrder, OrderedBy, find_payer, ordered_ride::OrderedRide};
use crate::{
    api::{billing::BillingBody, problem::Problem},
    peers::Peers,
};

impl AccountOrder {
    /// The account after an edit. Unless `billing` names a payer, what it leaves out stays.
    ///
    /// # Errors
    /// 400 FIELD_INVALID if neither the trip nor the edit has a payer.
    pub async fn edited(
        peers: &Peers,
        trip: &Trip,
        billing: Option<BillingBody>,
    ) -> Result<Self, Problem> {
        let names_payer = billing
            .as_ref()
            .is_some_and(|it| it.customer.is_some() || it.voucher.is_some());
        let Some(before) = trip.billing.clone().filter(|_| !names_payer) else {
            let order = Self::read(peers, OrderedBy::Operator(None), billing).await?;
            return order
                .ok_or_else(|| Problem::field("billing", "is required for a ride on account"));
        };
        let mut order = Self {
            orderer: Orderer {
                customer: before.customer,
                is_operator: before.voucher.is_empty(),
                voucher: before.voucher,
                ..Orderer::default()
            },
            cost_centre: before.cost_centre,
            fields: before.fields,
        };
        if let Some(billing) = billing {
            order.cost_centre = billing.cost_centre.map_or(order.cost_centre, Into::into);
            if !billing.fields.is_empty() {
                order.fields = billing.fields.into_iter().map(Into::into).collect();
            }
        }
        Ok(order)
    }

    /// # Errors
    /// Those of [`find_payer`].
    pub async fn payer(self, peers: &Peers) -> Result<Payer, Problem> {
        find_payer(peers, self.orderer).await
    }
}

impl OrderedRide {
    /// Identity checks and returns the cost centre and the fields only for a new ride.
    pub fn with_new_billing(self) -> Self {
        Self {
            former_price_minor: None,
            ..self
        }
    }
}
