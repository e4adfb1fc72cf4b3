//! The gRPC API for alerts about the safety of riders and drivers.

use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::{
        EnumText as _, FieldError, enum_text, name, optional_name, page, parsed, point,
        to_timestamp,
    },
    notification::v1::{self as pb, alert_service_server::AlertService},
};
use hexcab_types::{DriverId, OperatorId, RiderId, id::AlertId};
use tonic::{Request, Response, Status};
use uuid::Uuid;

use crate::{
    alerts::Alerts,
    domain::{
        alert::{Alert, AlertKind, NewAlert},
        operator_text::operator_text,
        user::User,
    },
    promises,
    status::Failure,
    store::{
        Store,
        alerts::{AlertChange, AlertFilter},
    },
};

/// Implements the gRPC service `AlertService`.
#[derive(Clone)]
pub struct AlertApi {
    pub store: Store,
    pub alerts: Alerts,
    /// The city's clock.
    pub city: Clock,
}

/// The kind of alerts in a list; none for all of them.
fn kind(value: i32) -> Result<Option<AlertKind>, FieldError> {
    if value == i32::from(pb::AlertKind::Unspecified) {
        return Ok(None);
    }
    Ok(AlertKind::parse(enum_text::<pb::AlertKind>(value, "kind")?))
}

#[tonic::async_trait]
impl AlertService for AlertApi {
    async fn raise_sos(
        &self,
        request: Request<pb::RaiseSosRequest>,
    ) -> Result<Response<pb::RaiseSosResponse>, Status> {
        let new = self.sos(request.into_inner())?;
        let alert = self.alerts.raise(&new).await.map_err(Failure::from)?;
        Ok(Response::new(pb::RaiseSosResponse {
            alert: Some(alert.into()),
        }))
    }

    async fn report_faked_position(
        &self,
        request: Request<pb::ReportFakedPositionRequest>,
    ) -> Result<Response<pb::ReportFakedPositionResponse>, Status> {
        let new = self.faked_position(request.into_inner())?;
        let alert = self.alerts.raise(&new).await.map_err(Failure::from)?;
        Ok(Response::new(pb::ReportFakedPositionResponse {
            alert: Some(alert.into()),
        }))
    }

    async fn request_review(
        &self,
        request: Request<pb::RequestReviewRequest>,
    ) -> Result<Response<pb::RequestReviewResponse>, Status> {
        let new = self.review(request.into_inner())?;
        let alert = self.alerts.raise(&new).await.map_err(Failure::from)?;
        Ok(Response::new(pb::RequestReviewResponse {
            alert: Some(alert.into()),
        }))
    }

    async fn report_refused_completion(
        &self,
        request: Request<pb::ReportRefusedCompletionRequest>,
    ) -> Result<Response<pb::ReportRefusedCompletionResponse>, Status> {
        promises::grpc::record_refused_completion(
            &self.store,
            request.into_inner(),
            self.city.now(),
        )
        .await?;
        Ok(Response::new(pb::ReportRefusedCompletionResponse {}))
    }

    async fn list_broken_promises(
        &self,
        request: Request<pb::ListBrokenPromisesRequest>,
    ) -> Result<Response<pb::ListBrokenPromisesResponse>, Status> {
        promises::grpc::list(&self.store, request.into_inner())
            .await
            .map(Response::new)
    }

    async fn list_alerts(
        &self,
        request: Request<pb::ListAlertsRequest>,
    ) -> Result<Response<pb::ListAlertsResponse>, Status> {
        let request = request.into_inner();
        let filter = AlertFilter {
            page: page(request.page_size, &request.page_token)?,
            open_only: request.open_only,
            kind: kind(request.kind)?,
            user: optional_name(&request.user, "user")?,
            trip: optional_name(&request.trip, "trip")?,
            city: request.city,
        };
        let (alerts, next) = self.store.alerts(&filter).await.map_err(Failure::from)?;
        Ok(Response::new(pb::ListAlertsResponse {
            alerts: alerts.into_iter().map(Into::into).collect(),
            next_page_token: next.map_or_else(String::new, |token| token.to_string()),
        }))
    }

    async fn take_alert(
        &self,
        request: Request<pb::TakeAlertRequest>,
    ) -> Result<Response<pb::TakeAlertResponse>, Status> {
        let request = request.into_inner();
        // Taking an alert twice has the effect of once, so the id is only checked.
        let _: Uuid = parsed(&request.request_id, "request_id")?;
        let id: AlertId = name(&request.name, "name")?;
        let operator: OperatorId = name(&request.operator, "operator")?;
        let taken = self.store.take_alert(id, operator, self.city.now()).await;
        Ok(Response::new(pb::TakeAlertResponse {
            alert: Some(changed(taken.map_err(Failure::from)?)?),
        }))
    }

    async fn close_alert(
        &self,
        request: Request<pb::CloseAlertRequest>,
    ) -> Result<Response<pb::CloseAlertResponse>, Status> {
        let request = request.into_inner();
        let request_id = parsed(&request.request_id, "request_id")?;
        let id: AlertId = name(&request.name, "name")?;
        let operator: OperatorId = name(&request.operator, "operator")?;
        let note =
            operator_text(&request.note).map_err(|error| FieldError::new("note", error.problem))?;
        let at = self.city.now();
        let closed = self
            .store
            .close_alert(id, request_id, operator, &note, at)
            .await;
        Ok(Response::new(pb::CloseAlertResponse {
            alert: Some(changed(closed.map_err(Failure::from)?)?),
        }))
    }
}

impl AlertApi {
    fn faked_position(
        &self,
        request: pb::ReportFakedPositionRequest,
    ) -> Result<NewAlert, FieldError> {
        // All reports of a day find the same alert, so the id is only checked.
        let _: Uuid = parsed(&request.request_id, "request_id")?;
        let driver: DriverId = name(&request.driver, "driver")?;
        let at = self.city.now();
        let day = u128::from(at.timestamp().unsigned_abs() / 86_400);
        let bits = (driver.uuid().as_u128() ^ day).to_be_bytes();
        let id = uuid::Builder::from_custom_bytes(bits).into_uuid().into();
        Ok(NewAlert {
            driver: Some(driver),
            position: Some(point(request.position, "position")?),
            ..NewAlert::new(id, AlertKind::FakedPosition, request.city, at)
        })
    }

    fn review(&self, request: pb::RequestReviewRequest) -> Result<NewAlert, FieldError> {
        let id = parsed::<Uuid>(&request.request_id, "request_id")?.into();
        let reviews = [
            AlertKind::StepConflict,
            AlertKind::DistanceEstimated,
            AlertKind::FareImplausible,
        ];
        let Some(kind) = kind(request.kind)?.filter(|kind| reviews.contains(kind)) else {
            let problem = "must be STEP_CONFLICT, DISTANCE_ESTIMATED or FARE_IMPLAUSIBLE";
            return Err(FieldError::new("kind", problem));
        };
        Ok(NewAlert {
            trip: Some(name(&request.trip, "trip")?),
            driver: Some(name(&request.driver, "driver")?),
            ..NewAlert::new(id, kind, request.city, self.city.now())
        })
    }

    fn sos(&self, request: pb::RaiseSosRequest) -> Result<NewAlert, FieldError> {
        let user: User = name(&request.user, "user")?;
        let mut driver: Option<DriverId> = optional_name(&request.driver, "driver")?;
        let mut rider: Option<RiderId> = optional_name(&request.rider, "rider")?;
        match user {
            User::Rider(id) => rider = Some(id),
            User::Driver(id) => driver = Some(id),
        }
        let position = request.position.map(|at| point(Some(at), "position"));
        // A repeated request has the same id, so it finds the alert of the first one, even after an
        // operator has closed it.
        let id = parsed(&request.request_id, "request_id")?;
        Ok(NewAlert {
            trip: optional_name(&request.trip, "trip")?,
            user: Some(user),
            driver,
            rider,
            position: position.transpose()?,
            accuracy_m: i32::try_from(request.accuracy_m).unwrap_or(i32::MAX),
            ..NewAlert::new(id, AlertKind::Sos, request.city, self.city.now())
        })
    }
}

fn changed(change: AlertChange) -> Result<pb::Alert, Failure> {
    match change {
        AlertChange::Changed(alert) => Ok((*alert).into()),
        AlertChange::Closed => Err(Failure::AlertClosed),
        AlertChange::NotFound => Err(Failure::AlertNotFound),
    }
}

impl From<Alert> for pb::Alert {
    fn from(alert: Alert) -> Self {
        let raised = alert.raised;
        let kind = pb::AlertKind::from_text(raised.kind.as_str());
        let operator =
            |by: Option<(OperatorId, _)>| by.map(|(id, _)| id.name()).unwrap_or_default();
        Self {
            name: raised.id.name(),
            kind: kind.unwrap_or_default().into(),
            city: raised.city,
            trip: raised.trip.map(|id| id.name()).unwrap_or_default(),
            user: raised.user.map(|user| user.to_string()).unwrap_or_default(),
            driver: raised.driver.map(DriverId::name).unwrap_or_default(),
            rider: raised.rider.map(RiderId::name).unwrap_or_default(),
            position: raised.position.map(Into::into),
            accuracy_m: raised.accuracy_m.unsigned_abs(),
            create_time: Some(to_timestamp(raised.at)),
            update_time: Some(to_timestamp(alert.updated_at)),
            stopped_s: raised.measured.stopped_s,
            driven_m: raised.measured.driven_m,
            remaining_m: raised.measured.remaining_m,
            expected_m: raised.measured.expected_m,
            taken_by: operator(alert.taken),
            take_time: alert.taken.map(|(_, at)| to_timestamp(at)),
            closed_by: operator(alert.closed),
            close_time: alert.closed.map(|(_, at)| to_timestamp(at)),
            note: alert.note,
            invoice: raised.invoice.map(|id| id.name()).unwrap_or_default(),
        }
    }
}
