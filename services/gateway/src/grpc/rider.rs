//! The adapters of `RiderAppService`.

use std::num::NonZeroU32;

use axum::Json;
use futures::{StreamExt as _, TryStreamExt as _, stream::BoxStream};
use hexcab_proto::{
    convert,
    gateway::v1::{self as proto, rider_app_service_server::RiderAppService},
    trip::v1::CancelReason,
};
use tonic::{Request, Status};

use super::{
    call::{PublicApi, Reply},
    requests::{self, change, order, required_text},
    responses::IntoProto as _,
    watch,
};
use crate::{
    api::problem::Problem,
    rest::{
        input::{Body, Query},
        output::Created,
    },
    routes::{
        booking::pickup,
        money::{
            cards::{self, DebtPayment, NewCard},
            payments::{self, TipRequest},
            receipts,
        },
        ride::{
            destination,
            ratings::{self, RatingBody},
            rider::{self, CancelRequest, RiderReason, TripsQuery},
        },
    },
};

#[tonic::async_trait]
impl RiderAppService for PublicApi {
    async fn create_quote(
        &self,
        request: Request<proto::CreateQuoteRequest>,
    ) -> Reply<proto::CreateQuoteResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = Body(order::quote(sent)?);
            let Created(quote) =
                rider::quote(call.state(), call.rider()?, call.key()?, body).await?;
            Ok(proto::CreateQuoteResponse {
                quote: Some(quote.into_proto()),
            })
        })
        .await
    }

    async fn create_trip(
        &self,
        request: Request<proto::CreateTripRequest>,
    ) -> Reply<proto::CreateTripResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = call.quoted(order::trip(sent)?)?;
            let Created(trip) =
                rider::request(call.state(), call.rider()?, call.required_key()?, body).await?;
            Ok(proto::CreateTripResponse {
                trip: Some(trip.into_proto()),
            })
        })
        .await
    }

    async fn get_trip(
        &self,
        request: Request<proto::GetTripRequest>,
    ) -> Reply<proto::GetTripResponse> {
        self.serve(request, |mut call, _| async move {
            let Json(trip) = rider::show(call.state(), call.caller()?, call.trip()?).await?;
            Ok(proto::GetTripResponse {
                trip: Some(trip.into_proto()),
            })
        })
        .await
    }

    async fn list_trips(
        &self,
        request: Request<proto::ListTripsRequest>,
    ) -> Reply<proto::ListTripsResponse> {
        self.serve(request, |mut call, sent| async move {
            let query = trips_query(sent)?;
            let Json(page) = rider::list(call.state(), call.caller()?, Query(query)).await?;
            Ok(proto::ListTripsResponse {
                trips: page.trips.into_proto(),
                next_page_token: page.next_page_token.unwrap_or_default(),
            })
        })
        .await
    }

    async fn watch_trip(
        &self,
        request: Request<proto::WatchTripRequest>,
    ) -> Reply<BoxStream<'static, Result<proto::WatchTripResponse, Status>>> {
        let admission = self.admission.clone();
        self.serve(request, |call, sent| async move {
            let updates = watch::open(call, &admission, sent.after_version).await?;
            let responses = updates.map_ok(|update| proto::WatchTripResponse {
                trip: update.trip,
                driver_position: update.driver_position,
            });
            Ok(responses.boxed())
        })
        .await
    }

    async fn correct_pickup(
        &self,
        request: Request<proto::CorrectPickupRequest>,
    ) -> Reply<proto::CorrectPickupResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = Body(change::pickup(sent)?);
            let Json(trip) =
                pickup::correct(call.state(), call.rider()?, call.trip()?, call.key()?, body)
                    .await?;
            Ok(proto::CorrectPickupResponse {
                trip: Some(trip.into_proto()),
            })
        })
        .await
    }

    async fn quote_destination(
        &self,
        request: Request<proto::QuoteDestinationRequest>,
    ) -> Reply<proto::QuoteDestinationResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = Body(change::destination_quote(sent)?);
            let Created(quote) = destination::quote_own(
                call.state(),
                call.caller()?,
                call.trip()?,
                call.key()?,
                body,
            )
            .await?;
            Ok(proto::QuoteDestinationResponse {
                quote: Some(quote.into_proto()),
            })
        })
        .await
    }

    async fn set_destination(
        &self,
        request: Request<proto::SetDestinationRequest>,
    ) -> Reply<proto::SetDestinationResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = Body(change::destination(sent)?);
            let Json(trip) = destination::change_own(
                call.state(),
                call.caller()?,
                call.trip()?,
                call.key()?,
                body,
            )
            .await?;
            Ok(proto::SetDestinationResponse {
                trip: Some(trip.into_proto()),
            })
        })
        .await
    }

    async fn report_ready(
        &self,
        request: Request<proto::ReportReadyRequest>,
    ) -> Reply<proto::ReportReadyResponse> {
        self.serve(request, |mut call, _| async move {
            let Json(trip) =
                pickup::ready_own(call.state(), call.rider()?, call.trip()?, call.key()?).await?;
            Ok(proto::ReportReadyResponse {
                trip: Some(trip.into_proto()),
            })
        })
        .await
    }

    async fn cancel_trip(
        &self,
        request: Request<proto::CancelTripRequest>,
    ) -> Reply<proto::CancelTripResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = Body(CancelRequest {
                reason: rider_reason(sent.reason())?,
            });
            let Json(trip) =
                rider::cancel(call.state(), call.rider()?, call.trip()?, call.key()?, body).await?;
            Ok(proto::CancelTripResponse {
                trip: Some(trip.into_proto()),
            })
        })
        .await
    }

    async fn get_payment(
        &self,
        request: Request<proto::GetPaymentRequest>,
    ) -> Reply<proto::GetPaymentResponse> {
        self.serve(request, |mut call, _| async move {
            let Json(payment) =
                payments::of_rider(call.state(), call.rider()?, call.trip()?).await?;
            Ok(proto::GetPaymentResponse {
                payment: Some(payment.into_proto()),
            })
        })
        .await
    }

    async fn get_receipt(
        &self,
        request: Request<proto::GetReceiptRequest>,
    ) -> Reply<proto::GetReceiptResponse> {
        self.serve(request, |mut call, _| async move {
            let Json(receipt) =
                receipts::of_rider(call.state(), call.rider()?, call.trip()?).await?;
            Ok(proto::GetReceiptResponse {
                receipt: Some(receipt.into_proto()),
            })
        })
        .await
    }

    async fn tip_trip(
        &self,
        request: Request<proto::TipTripRequest>,
    ) -> Reply<proto::TipTripResponse> {
        self.serve(request, |mut call, sent| async move {
            let amount = order::amount(convert::required(sent.amount, "amount")?, "amount")?;
            let Created(charge) = payments::tip(
                call.state(),
                call.rider()?,
                call.trip()?,
                call.required_key()?,
                Body(TipRequest { amount }),
            )
            .await?;
            Ok(proto::TipTripResponse {
                charge: Some(charge.into_proto()),
            })
        })
        .await
    }

    async fn rate_trip(
        &self,
        request: Request<proto::RateTripRequest>,
    ) -> Reply<proto::RateTripResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = Body(RatingBody { stars: sent.stars });
            let Json(rating) =
                ratings::rate(call.state(), call.rider()?, call.trip()?, body).await?;
            Ok(proto::RateTripResponse {
                stars: rating.stars.unwrap_or_default(),
            })
        })
        .await
    }

    async fn get_rating(
        &self,
        request: Request<proto::GetRatingRequest>,
    ) -> Reply<proto::GetRatingResponse> {
        self.serve(request, |mut call, _| async move {
            let Json(rating) = ratings::of_trip(call.state(), call.rider()?, call.trip()?).await?;
            Ok(proto::GetRatingResponse {
                stars: rating.stars,
            })
        })
        .await
    }

    async fn list_debts(
        &self,
        request: Request<proto::ListDebtsRequest>,
    ) -> Reply<proto::ListDebtsResponse> {
        self.serve(request, |mut call, _| async move {
            let Json(owed) = cards::debts(call.state(), call.rider()?).await?;
            Ok(proto::ListDebtsResponse {
                debts: owed.debts.into_proto(),
            })
        })
        .await
    }

    async fn pay_debt(
        &self,
        request: Request<proto::PayDebtRequest>,
    ) -> Reply<proto::PayDebtResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = Body(DebtPayment {
                currency: required_text(sent.currency_code, "currency_code")?,
                return_url: sent.return_url.into(),
            });
            let Created(page) = cards::pay(call.state(), call.rider()?, call.key()?, body).await?;
            Ok(proto::PayDebtResponse {
                url: page.url,
                amount: page.amount.into_proto(),
            })
        })
        .await
    }

    async fn add_card(
        &self,
        request: Request<proto::AddCardRequest>,
    ) -> Reply<proto::AddCardResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = Body(NewCard {
                return_url: sent.return_url.into(),
            });
            let Created(page) = cards::add(call.state(), call.rider()?, call.key()?, body).await?;
            Ok(proto::AddCardResponse { url: page.url })
        })
        .await
    }

    async fn list_cards(
        &self,
        request: Request<proto::ListCardsRequest>,
    ) -> Reply<proto::ListCardsResponse> {
        self.serve(request, |mut call, _| async move {
            let Json(list) = cards::list(call.state(), call.rider()?).await?;
            Ok(proto::ListCardsResponse {
                cards: list.cards.into_proto(),
            })
        })
        .await
    }
}

fn trips_query(sent: proto::ListTripsRequest) -> Result<TripsQuery, Problem> {
    let page_size = u32::try_from(sent.page_size)
        .map_err(|_| Problem::field("page_size", "must not be negative"))?;
    Ok(TripsQuery {
        state: Some(requests::states(sent.states)?),
        page_size: NonZeroU32::new(page_size),
        page_token: sent.page_token,
    })
}

fn rider_reason(sent: CancelReason) -> Result<RiderReason, Problem> {
    match sent {
        CancelReason::ChangedMind => Ok(RiderReason::ChangedMind),
        CancelReason::WaitedTooLong => Ok(RiderReason::WaitedTooLong),
        CancelReason::Unspecified
        | CancelReason::PaymentDeclined
        | CancelReason::Operator
        | CancelReason::NoShow
        | CancelReason::RiderBusy
        | CancelReason::NotCalled
        | CancelReason::Unconfirmed => Err(Problem::field(
            "reason",
            "must be CANCEL_REASON_CHANGED_MIND or CANCEL_REASON_WAITED_TOO_LONG",
        )),
    }
}
