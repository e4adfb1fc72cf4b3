//! The adapters of `DriverTripService` and `DriverProfileService`.

use axum::Json;
use hexcab_proto::{
    convert,
    gateway::v1::{
        self as proto, driver_profile_service_server::DriverProfileService,
        driver_trip_service_server::DriverTripService,
    },
};
use tonic::Request;

use super::{
    call::{Call, PublicApi, Reply},
    requests::{
        choice,
        profile::profile,
        required_text,
        session::{extras, parse_ping},
    },
    responses::{IntoProto as _, session::offer_to_proto},
};
use crate::{
    api::{problem::Problem, text::Label},
    rest::input::{Body, Driver},
    routes::{
        fleet::driver_profiles,
        ride::{
            destination,
            driver::{self, StepRequest},
        },
    },
    sessions::driver::command::{Completion, Step},
};

#[tonic::async_trait]
impl DriverTripService for PublicApi {
    async fn report_pings(
        &self,
        request: Request<proto::ReportPingsRequest>,
    ) -> Reply<proto::ReportPingsResponse> {
        self.serve(request, |mut call, sent| async move {
            let Driver(id) = call.driver()?;
            let city: Label = required_text(sent.city, "city")?;
            let pings = sent.pings.into_iter().map(parse_ping);
            let Json(report) = driver::report_pings(&call.gateway, id, city.into(), pings).await?;
            Ok(report.into_proto())
        })
        .await
    }

    async fn get_current_offer(
        &self,
        request: Request<proto::GetCurrentOfferRequest>,
    ) -> Reply<proto::GetCurrentOfferResponse> {
        self.serve(request, |mut call, _| async move {
            let Json(current) = driver::current(call.state(), call.driver()?).await?;
            Ok(proto::GetCurrentOfferResponse {
                offer: current.offer.map(offer_to_proto),
                trip: current.trip.into_proto(),
            })
        })
        .await
    }

    async fn accept_offer(
        &self,
        request: Request<proto::AcceptOfferRequest>,
    ) -> Reply<proto::AcceptOfferResponse> {
        self.serve(request, |call, sent| async move {
            let trip = execute(call, Step::Accept { epoch: sent.epoch }, None).await?;
            Ok(proto::AcceptOfferResponse { trip })
        })
        .await
    }

    async fn decline_offer(
        &self,
        request: Request<proto::DeclineOfferRequest>,
    ) -> Reply<proto::DeclineOfferResponse> {
        self.serve(request, |call, sent| async move {
            let trip = execute(call, Step::Decline { epoch: sent.epoch }, None).await?;
            Ok(proto::DeclineOfferResponse { trip })
        })
        .await
    }

    async fn arrive_trip(
        &self,
        request: Request<proto::ArriveTripRequest>,
    ) -> Reply<proto::ArriveTripResponse> {
        self.serve(request, |call, sent| async move {
            let step = Step::Arrive {
                position: convert::point(sent.position, "position")?,
                accuracy_m: sent.accuracy_m,
            };
            let trip = execute(call, step, Some(sent.record_time_ms)).await?;
            Ok(proto::ArriveTripResponse { trip })
        })
        .await
    }

    async fn start_trip(
        &self,
        request: Request<proto::StartTripRequest>,
    ) -> Reply<proto::StartTripResponse> {
        self.serve(request, |call, sent| async move {
            let trip = execute(
                call,
                Step::Start { code: sent.code },
                Some(sent.record_time_ms),
            )
            .await?;
            Ok(proto::StartTripResponse { trip })
        })
        .await
    }

    async fn get_driven_price(
        &self,
        request: Request<proto::GetDrivenPriceRequest>,
    ) -> Reply<proto::GetDrivenPriceResponse> {
        self.serve(request, |mut call, _| async move {
            let Json(price) =
                destination::driven_price(call.state(), call.caller()?, call.trip()?).await?;
            Ok(price.into_proto())
        })
        .await
    }

    async fn complete_trip(
        &self,
        request: Request<proto::CompleteTripRequest>,
    ) -> Reply<proto::CompleteTripResponse> {
        self.serve(request, |call, sent| async move {
            let position = sent
                .position
                .map(|at| convert::point(Some(at), "position"))
                .transpose()?;
            let step = Step::Complete(Completion {
                position,
                metered: sent.metered,
                extras: extras(sent.extras)?,
                paid_with: choice(sent.paid_with, "paid_with")?.unwrap_or_default(),
                is_unpaid: sent.is_unpaid,
                is_amount_confirmed: sent.is_amount_confirmed,
            });
            let trip = execute(call, step, Some(sent.record_time_ms)).await?;
            Ok(proto::CompleteTripResponse { trip })
        })
        .await
    }

    async fn release_trip(
        &self,
        request: Request<proto::ReleaseTripRequest>,
    ) -> Reply<proto::ReleaseTripResponse> {
        self.serve(request, |call, _| async move {
            let trip = execute(call, Step::Release, None).await?;
            Ok(proto::ReleaseTripResponse { trip })
        })
        .await
    }

    async fn report_no_show(
        &self,
        request: Request<proto::ReportNoShowRequest>,
    ) -> Reply<proto::ReportNoShowResponse> {
        self.serve(request, |call, _| async move {
            let trip = execute(call, Step::NoShow, None).await?;
            Ok(proto::ReportNoShowResponse { trip })
        })
        .await
    }
}

async fn execute(
    mut call: Call,
    step: Step,
    recorded_ms: Option<i64>,
) -> Result<Option<proto::Trip>, Problem> {
    let request: StepRequest = call.argument()?;
    let Json(trip) = request
        .tapped(recorded_ms)
        .execute(&call.gateway, step)
        .await?;
    Ok(Some(trip.into_proto()))
}

#[tonic::async_trait]
impl DriverProfileService for PublicApi {
    async fn submit_profile(
        &self,
        request: Request<proto::SubmitProfileRequest>,
    ) -> Reply<proto::SubmitProfileResponse> {
        self.serve(request, |mut call, sent| async move {
            let body = Body(profile(sent)?);
            let Json(driver) =
                driver_profiles::submit(call.state(), call.driver()?, call.key()?, body).await?;
            Ok(proto::SubmitProfileResponse {
                driver: Some(driver.into_proto()),
            })
        })
        .await
    }

    async fn get_profile(
        &self,
        request: Request<proto::GetProfileRequest>,
    ) -> Reply<proto::GetProfileResponse> {
        self.serve(request, |mut call, _| async move {
            let Json(driver) = driver_profiles::own(call.state(), call.driver()?).await?;
            Ok(proto::GetProfileResponse {
                driver: Some(driver.into_proto()),
            })
        })
        .await
    }
}
