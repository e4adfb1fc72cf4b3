//! What riders pay with, have paid and owe, and the prices that they have asked for.

use std::sync::Arc;

use hexcab_proto::{
    identity::v1::Membership,
    payment::v1::{
        Intent, ListCardsRequest, ListDebtPaymentsRequest, ListDebtsRequest, ListIntentsRequest,
        ListReceiptsRequest,
    },
    pricing::v1::ListQuotesRequest,
};
use hexcab_types::{RiderId, Timestamp};
use serde::Serialize;
use serde_json::json;

use super::pages::{PAGE, Pages, once, paged, values};
use crate::{
    api::text::non_empty,
    call,
    cells::CellPeers,
    lookups::memberships::{confirmed_emails, list_all},
    peers::Peers,
    views::{
        MoneyView, instant,
        money::IntentView,
        payments::{card::CardView, debt::DebtPaymentView, receipt::ReceiptView},
        quote::QuoteView,
        resource_id,
    },
};

pub(super) fn cards(peers: Arc<Peers>, rider: RiderId) -> Pages {
    once(async move {
        let request = ListCardsRequest {
            rider: rider.name(),
        };
        let cards = &peers.cards;
        let listed = call!(cards, list_cards(request));
        Ok(values::<_, CardView>(listed.await?.cards))
    })
}

pub(super) fn memberships(peers: Arc<Peers>, cells: Vec<CellPeers>, rider: RiderId) -> Pages {
    let exported = |membership: Membership| {
        let member = membership.member.unwrap_or_default();
        json!({
            "customer": membership.payer.unwrap_or_default().title,
            "contact": member.contact,
            "cost_centre": non_empty(member.cost_centre),
            "max_ride_minor": (member.max_ride_minor > 0).then_some(member.max_ride_minor),
            "orders_for_others": member.orders_for_others,
            "created_at": instant(member.create_time),
        })
    };
    once(async move {
        let emails = confirmed_emails(&cells, rider).await?;
        let listed = list_all(&peers, rider, &emails).await?;
        Ok(listed.into_iter().map(exported).collect())
    })
}

pub(super) fn debts(peers: Arc<Peers>, rider: RiderId) -> Pages {
    once(async move {
        let request = ListDebtsRequest {
            rider: rider.name(),
        };
        let debts = &peers.debts;
        let listed = call!(debts, list_debts(request));
        Ok(values::<_, MoneyView>(listed.await?.debts))
    })
}

#[derive(Serialize)]
struct PaymentOfTrip {
    trip: String,
    created_at: Option<Timestamp>,
    #[serde(flatten)]
    payment: IntentView,
}

impl From<Intent> for PaymentOfTrip {
    fn from(intent: Intent) -> Self {
        Self {
            trip: resource_id(&intent.trip),
            created_at: instant(intent.create_time),
            payment: IntentView::for_rider(intent),
        }
    }
}

pub(super) fn payments(peers: Arc<Peers>, rider: RiderId) -> Pages {
    paged(peers, move |peers, page_token| async move {
        let request = ListIntentsRequest {
            states: Vec::new(),
            page_size: PAGE,
            page_token,
            rider: rider.name(),
        };
        let payment = &peers.payment;
        let page = call!(payment, list_intents(request)).await?;
        Ok((
            values::<_, PaymentOfTrip>(page.intents),
            page.next_page_token,
        ))
    })
}

pub(super) fn receipts(peers: Arc<Peers>, rider: RiderId) -> Pages {
    paged(peers, move |peers, page_token| async move {
        let request = ListReceiptsRequest {
            rider: rider.name(),
            page_size: PAGE,
            page_token,
        };
        let receipts = &peers.receipts;
        let page = call!(receipts, list_receipts(request)).await?;
        Ok((
            values::<_, ReceiptView>(page.receipts),
            page.next_page_token,
        ))
    })
}

pub(super) fn debt_payments(peers: Arc<Peers>, rider: RiderId) -> Pages {
    paged(peers, move |peers, page_token| async move {
        let request = ListDebtPaymentsRequest {
            rider: rider.name(),
            page_size: PAGE,
            page_token,
        };
        let debts = &peers.debts;
        let page = call!(debts, list_debt_payments(request)).await?;
        Ok((
            values::<_, DebtPaymentView>(page.payments),
            page.next_page_token,
        ))
    })
}

pub(super) fn quotes(peers: Arc<Peers>, rider: RiderId) -> Pages {
    paged(peers, move |peers, page_token| async move {
        let request = ListQuotesRequest {
            rider: rider.name(),
            page_size: PAGE,
            page_token,
        };
        let pricing = &peers.pricing;
        let page = call!(pricing, list_quotes(request)).await?;
        Ok((values::<_, QuoteView>(page.quotes), page.next_page_token))
    })
}
