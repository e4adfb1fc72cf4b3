//! A fake of the payment service with the payments of trips.

use hexcab_proto::payment::v1::{self as payment, payment_service_server::PaymentService};
use tonic::{Code, Request, Response};
use uuid::Uuid;

use crate::{
    harness::usd,
    peers::{FakeServer, GrpcResult, record_only, refuse},
};

/// How many payments are listed at once.
const PAGE: usize = 2;

/// Only what the routes for riders, the export of a driver and the erasure of accounts need.
#[tonic::async_trait]
impl PaymentService for FakeServer {
    record_only! {
        get_driver_statement(payment::GetDriverStatementRequest) -> payment::GetDriverStatementResponse;
        refund_trip(payment::RefundTripRequest) -> payment::RefundTripResponse;
    }

    async fn get_intent(
        &self,
        request: Request<payment::GetIntentRequest>,
    ) -> GrpcResult<payment::GetIntentResponse> {
        let request = self.0.record("get_intent", request)?;
        let payments = self.0.payments.lock().clone();
        if let Some(known) = payments.into_iter().find(|one| one.trip == request.trip) {
            return Ok(Response::new(payment::GetIntentResponse {
                intent: Some(known),
            }));
        }
        let trip = self
            .0
            .trips
            .lock()
            .get(&request.trip)
            .cloned()
            .ok_or_else(|| refuse(Code::NotFound, "INTENT_NOT_FOUND"))?;
        let intent = payment::Intent {
            trip: trip.name,
            rider: trip.rider,
            state: payment::IntentState::Held.into(),
            method: payment::PaymentMethod::Card.into(),
            held: trip.fare,
            ..payment::Intent::default()
        };
        Ok(Response::new(payment::GetIntentResponse {
            intent: Some(intent),
        }))
    }

    async fn list_intents(
        &self,
        request: Request<payment::ListIntentsRequest>,
    ) -> GrpcResult<payment::ListIntentsResponse> {
        let request = self.0.record("list_intents", request)?;
        let listed = self
            .0
            .payments
            .lock()
            .clone()
            .into_iter()
            .filter(|one| one.rider == request.rider)
            .filter(|one| request.states.is_empty() || request.states.contains(&one.state));
        let before = request.page_token.parse().unwrap_or(0);
        let mut intents: Vec<payment::Intent> = listed.skip(before).collect();
        let next = (intents.len() > PAGE).then(|| (before + PAGE).to_string());
        intents.truncate(PAGE);
        Ok(Response::new(payment::ListIntentsResponse {
            intents,
            next_page_token: next.unwrap_or_default(),
        }))
    }

    async fn get_payout_account(
        &self,
        request: Request<payment::GetPayoutAccountRequest>,
    ) -> GrpcResult<payment::GetPayoutAccountResponse> {
        self.0.record("get_payout_account", request)?;
        Err(refuse(Code::NotFound, "PAYOUT_ACCOUNT_NOT_FOUND"))
    }

    async fn tip_trip(
        &self,
        request: Request<payment::TipTripRequest>,
    ) -> GrpcResult<payment::TipTripResponse> {
        let request = self.0.record("tip_trip", request)?;
        let trip = self
            .0
            .trips
            .lock()
            .get(&request.trip)
            .cloned()
            .ok_or_else(|| refuse(Code::NotFound, "INTENT_NOT_FOUND"))?;
        if trip.rider != request.rider {
            return Err(refuse(Code::PermissionDenied, "NOT_YOUR_TRIP"));
        }
        let charge = payment::Charge {
            name: format!("charges/{}", Uuid::new_v4()),
            kind: payment::ChargeKind::Tip.into(),
            state: payment::AnswerState::Awaited.into(),
            amount: Some(usd(200)),
            ..payment::Charge::default()
        };
        Ok(Response::new(payment::TipTripResponse {
            charge: Some(charge),
        }))
    }
}
