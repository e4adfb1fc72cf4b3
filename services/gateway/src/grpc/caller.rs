//! The adapters of `CallerService`.

use axum::Json;
use futures::stream::BoxStream;
use hexcab_proto::gateway::v1::{self as proto, caller_service_server::CallerService};
use tonic::{Request, Status};

use super::{
    call::{PublicApi, Reply},
    requests::order,
    responses::IntoProto as _,
    watch,
};
use crate::{
    rest::{input::Body, note::OperatorNote, output::Created},
    routes::{booking::phone_bookings, console::operator},
};

#[tonic::async_trait]
impl CallerService for PublicApi {
    async fn create_caller_quote(
        &self,
        request: Request<proto::CreateCallerQuoteRequest>,
    ) -> Reply<proto::CreateCallerQuoteResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = Body(order::caller_quote(sent)?);
            let fleet = call.argument()?;
            let Created(quote) = phone_bookings::audited_quote(
                call.state(),
                call.operator()?,
                fleet,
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
            let fleet = call.argument()?;
            let audit = call.argument()?;
            let Created(view) = phone_bookings::book(
                call.state(),
                call.operator()?,
                fleet,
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

    type WatchCallerTripStream = BoxStream<'static, Result<proto::WatchCallerTripResponse, Status>>;

    async fn watch_caller_trip(
        &self,
        request: Request<proto::WatchCallerTripRequest>,
    ) -> Reply<Self::WatchCallerTripStream> {
        let admission = self.admission.clone();
        self.serve(request, |call, sent| async move {
            watch::open(call, &admission, sent.after_version).await
        })
        .await
    }
}
