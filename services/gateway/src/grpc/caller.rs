//! The adapters of `CallerService`.

use axum::Json;
use futures::stream::BoxStream;
use hexcab_proto::gateway::v1::{self as proto, caller_service_server::CallerService};
use tonic::{Request, Status};

use super::{
    call::{PublicApi, Reply},
    requests::{self, change, order},
    responses::IntoProto as _,
    watch,
};
use crate::{
    rest::{
        input::{Body, Query},
        note::OperatorNote,
        output::Created,
    },
    routes::{
        booking::{edits, phone_bookings, pickup},
        console::operator::{self, TripsQuery},
    },
};

#[tonic::async_trait]
impl CallerService for PublicApi {
    async fn create_caller_quote(
        &self,
        request: Request<proto::CreateCallerQuoteRequest>,
    ) -> Reply<proto::CreateCallerQuoteResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = Body(order::caller_quote(sent)?);
            let Created(quote) = phone_bookings::quote(
                call.state(),
                call.operator()?,
                call.argument()?,
                call.key()?,
                call.argument()?,
                body,
            )
            .await?;
            Ok(proto::CreateCallerQuoteResponse {
                quote: Some(quote.into_proto()),
            })
        })
        .await
    }

    async fn create_caller_trip(
        &self,
        request: Request<proto::CreateCallerTripRequest>,
    ) -> Reply<proto::CreateCallerTripResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = call.quoted(order::caller_trip(sent)?)?;
            let audit = call.argument()?;
            let Created(view) = phone_bookings::book(
                call.state(),
                call.operator()?,
                call.argument()?,
                call.required_key()?,
                audit,
                body,
            )
            .await?;
            let (trip, office) = view.into_proto();
            Ok(proto::CreateCallerTripResponse {
                trip: Some(trip),
                office: Some(office),
            })
        })
        .await
    }

    async fn get_caller_trip(
        &self,
        request: Request<proto::GetCallerTripRequest>,
    ) -> Reply<proto::GetCallerTripResponse> {
        self.serve(request, |mut call, _| async move {
            let Json(shown) = operator::show(
                call.state(),
                call.operator()?,
                call.argument()?,
                call.trip()?,
            )
            .await?;
            let view = shown.trip;
            let (trip, office) = view.into_proto();
            Ok(proto::GetCallerTripResponse {
                trip: Some(trip),
                office: Some(office),
            })
        })
        .await
    }

    async fn list_caller_trips(
        &self,
        request: Request<proto::ListCallerTripsRequest>,
    ) -> Reply<proto::ListCallerTripsResponse> {
        self.serve(request, |mut call, sent| async move {
            let query =
                TripsQuery::of_own_orders(Some(requests::states(sent.states)?), sent.page_token);
            let Json(page) = operator::list(
                call.state(),
                call.operator()?,
                call.argument()?,
                call.argument()?,
                Query(query),
            )
            .await?;
            Ok(proto::ListCallerTripsResponse {
                trips: page
                    .trips
                    .into_iter()
                    .map(|view| view.into_proto().0)
                    .collect(),
                next_page_token: page.next_page_token.unwrap_or_default(),
            })
        })
        .await
    }

    async fn report_caller_ready(
        &self,
        request: Request<proto::ReportCallerReadyRequest>,
    ) -> Reply<proto::ReportCallerReadyResponse> {
        self.serve(request, |mut call, _| async move {
            let Json(view) = pickup::ready(
                call.state(),
                call.operator()?,
                call.argument()?,
                call.trip()?,
                call.key()?,
            )
            .await?;
            let (trip, office) = view.into_proto();
            Ok(proto::ReportCallerReadyResponse {
                trip: Some(trip),
                office: Some(office),
            })
        })
        .await
    }

    async fn quote_caller_edit(
        &self,
        request: Request<proto::QuoteCallerEditRequest>,
    ) -> Reply<proto::QuoteCallerEditResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = Body(change::edit_quote(sent)?);
            let Created(quote) = edits::quote(
                call.state(),
                call.operator()?,
                call.trip()?,
                call.key()?,
                call.argument()?,
                body,
            )
            .await?;
            Ok(proto::QuoteCallerEditResponse {
                quote: Some(quote.into_proto()),
            })
        })
        .await
    }

    async fn edit_caller_trip(
        &self,
        request: Request<proto::EditCallerTripRequest>,
    ) -> Reply<proto::EditCallerTripResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = Body(change::edit(sent)?);
            let Json(view) = edits::edit_booking(
                call.state(),
                call.operator()?,
                call.trip()?,
                call.key()?,
                body,
            )
            .await?;
            let (trip, office) = view.into_proto();
            Ok(proto::EditCallerTripResponse {
                trip: Some(trip),
                office: Some(office),
            })
        })
        .await
    }

    async fn cancel_caller_trip(
        &self,
        request: Request<proto::CancelCallerTripRequest>,
    ) -> Reply<proto::CancelCallerTripResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = Body(OperatorNote {
                note: sent.note.into(),
            });
            let Json(view) = operator::end(
                call.state(),
                call.operator()?,
                call.trip()?,
                call.key()?,
                body,
            )
            .await?;
            let (trip, office) = view.into_proto();
            Ok(proto::CancelCallerTripResponse {
                trip: Some(trip),
                office: Some(office),
            })
        })
        .await
    }

    async fn watch_caller_trip(
        &self,
        request: Request<proto::WatchCallerTripRequest>,
    ) -> Reply<BoxStream<'static, Result<proto::WatchCallerTripResponse, Status>>> {
        let admission = self.admission.clone();
        self.serve(request, |call, sent| async move {
            watch::open(call, &admission, sent.after_version).await
        })
        .await
    }
}
