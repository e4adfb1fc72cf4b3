//! The routes for photos of drivers' documents, vehicles and faces. The rules are in identity.
//!
//! Invariant: every call names the driver of the token or of the path, and identity finds only
//! their photos. So whoever may not see a driver gets none of them, whatever id they send.

use axum::{Json, extract::State};
use hexcab_proto::identity::v1::{
    DeletePhotoRequest, Driver as DriverProto, GetPhotoContentRequest, PhotoSubject,
    RejectPhotoRequest, UploadPhotoRequest,
};
use hexcab_types::{DriverId, OperatorId};
use schemars::JsonSchema;
use serde::Deserialize;
use uuid::Uuid;

use crate::{
    api::{
        problem::Problem,
        text::{EnumName, FreeText, Label, enum_value},
    },
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::FleetRule,
    },
    gateway::Gateway,
    rest::{
        Shared,
        input::{Body, Driver, DriverInPath, IdempotencyKey, Operator, Query},
        route::{Route, Upload, delete, get, post},
    },
    views::{
        driver::{DriverView, OperatorDriverView},
        photo::PhotoFile,
    },
};

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::DriversRead);
    const WRITE: Access = Access::Operator(Scope::DriversWrite);
    const OWN: &str = "/v1/driver/photos";
    const OF_DRIVER: &str = "/v1/operator/drivers/{id}/photos";
    const REJECT: &str = "/v1/operator/drivers/{id}/photos/reject";
    const UPLOAD: &str = "The body is a JPEG, PNG or WebP file of at most 3 MiB, which is stored with its metadata. Submit the \
        document or vehicle first. The photo waits for approval, and replaces one of the same subject that is not approved.";
    vec![
        post(
            OWN,
            Access::Driver,
            upload_own,
            "Upload a photo of your document, vehicle or face",
        )
        .takes_upload()
        .details(UPLOAD)
        .calls(&["PhotoService/UploadPhoto"]),
        get(OWN, Access::Driver, show_own, "Download your photo")
            .calls(&["PhotoService/GetPhotoContent"]),
        delete(
            OWN,
            Access::Driver,
            delete_own,
            "Delete your photo before it is approved",
        )
        .calls(&["PhotoService/DeletePhoto"]),
        post(
            OF_DRIVER,
            WRITE,
            upload_for,
            "Upload a photo in place of a driver",
        )
        .takes_upload()
        .for_fleets(FleetRule::Driver)
        .details(UPLOAD)
        .calls(&["PhotoService/UploadPhoto"]),
        get(
            OF_DRIVER,
            READ,
            show_of,
            "Get the image of a driver's photo",
        )
        .for_fleets(FleetRule::Driver)
        .calls(&["PhotoService/GetPhotoContent"]),
        delete(OF_DRIVER, WRITE, delete_of, "Delete a photo of a driver")
            .calls(&["PhotoService/DeletePhoto"]),
        post(
            REJECT,
            WRITE,
            reject,
            "Reject a photo that waits for approval",
        )
        .for_fleets(FleetRule::Driver)
        .details("The driver sees the reason, and can upload another photo.")
        .calls(&["PhotoService/RejectPhoto"]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SubjectQuery {
    /// What the photo shows.
    #[serde(deserialize_with = "enum_value")]
    #[schemars(with = "EnumName<PhotoSubject>")]
    subject: PhotoSubject,
    /// The kind of the document, for its front or back.
    #[serde(default)]
    #[schemars(example = &"driving_licence")]
    document: Label,
    /// The plate, for a vehicle.
    #[serde(default)]
    #[schemars(example = &"7ABC123")]
    plate: Label,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PhotoQuery {
    /// The id of the photo, from `photos` of the driver.
    photo: Uuid,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PhotoRejectionBody {
    /// The id of the photo.
    photo: Uuid,
    /// Why. The driver sees it.
    #[schemars(example = &"The photo is blurred.")]
    reason: FreeText,
}

/// `POST /v1/driver/photos`
pub async fn upload_own(
    State(gateway): Shared,
    Driver(driver): Driver,
    key: IdempotencyKey,
    Query(query): Query<SubjectQuery>,
    file: Upload,
) -> Result<Json<DriverView>, Problem> {
    let driver = upload(&gateway, driver, key, query, file).await?;
    Ok(Json(driver.into()))
}

/// `POST /v1/operator/drivers/{id}/photos`
pub async fn upload_for(
    State(gateway): Shared,
    Operator(_): Operator,
    DriverInPath(driver): DriverInPath,
    key: IdempotencyKey,
    Query(query): Query<SubjectQuery>,
    file: Upload,
) -> Result<Json<OperatorDriverView>, Problem> {
    let driver = upload(&gateway, driver, key, query, file).await?;
    Ok(Json(driver.into()))
}

async fn upload(
    gateway: &Gateway,
    driver: DriverId,
    key: IdempotencyKey,
    query: SubjectQuery,
    file: Upload,
) -> Result<DriverProto, Problem> {
    let request = UploadPhotoRequest {
        request_id: key.or_generate().to_string(),
        driver: driver.name(),
        subject: query.subject.into(),
        document: query.document.into(),
        plate: query.plate.into(),
        content: file.0.to_vec(),
    };
    let response = call!(gateway.peers.identity()?.photos, upload_photo(request)).await?;
    response.driver.ok_or_else(Problem::internal)
}

/// `GET /v1/driver/photos`
pub async fn show_own(
    State(gateway): Shared,
    Driver(driver): Driver,
    Query(query): Query<PhotoQuery>,
) -> Result<PhotoFile, Problem> {
    show(&gateway, driver, query.photo).await
}

/// `GET /v1/operator/drivers/{id}/photos`
pub async fn show_of(
    State(gateway): Shared,
    Operator(_): Operator,
    DriverInPath(driver): DriverInPath,
    Query(query): Query<PhotoQuery>,
) -> Result<PhotoFile, Problem> {
    show(&gateway, driver, query.photo).await
}

async fn show(gateway: &Gateway, driver: DriverId, photo: Uuid) -> Result<PhotoFile, Problem> {
    let request = GetPhotoContentRequest {
        driver: driver.name(),
        photo: photo_name(photo),
    };
    let response = call!(gateway.peers.identity()?.photos, get_photo_content(request)).await?;
    Ok(response.into())
}

/// `DELETE /v1/driver/photos`
pub async fn delete_own(
    State(gateway): Shared,
    Driver(driver): Driver,
    key: IdempotencyKey,
    Query(query): Query<PhotoQuery>,
) -> Result<Json<DriverView>, Problem> {
    let driver = remove(&gateway, driver, None, key, query.photo).await?;
    Ok(Json(driver.into()))
}

/// `DELETE /v1/operator/drivers/{id}/photos`
pub async fn delete_of(
    State(gateway): Shared,
    Operator(operator): Operator,
    DriverInPath(driver): DriverInPath,
    key: IdempotencyKey,
    Query(query): Query<PhotoQuery>,
) -> Result<Json<OperatorDriverView>, Problem> {
    let driver = remove(&gateway, driver, Some(operator), key, query.photo).await?;
    Ok(Json(driver.into()))
}

async fn remove(
    gateway: &Gateway,
    driver: DriverId,
    operator: Option<OperatorId>,
    key: IdempotencyKey,
    photo: Uuid,
) -> Result<DriverProto, Problem> {
    let request = DeletePhotoRequest {
        request_id: key.or_generate().to_string(),
        driver: driver.name(),
        photo: photo_name(photo),
        operator: operator.map(OperatorId::name).unwrap_or_default(),
    };
    let response = call!(gateway.peers.identity()?.photos, delete_photo(request)).await?;
    response.driver.ok_or_else(Problem::internal)
}

/// `POST /v1/operator/drivers/{id}/photos/reject`
pub async fn reject(
    State(gateway): Shared,
    Operator(_): Operator,
    DriverInPath(driver): DriverInPath,
    key: IdempotencyKey,
    Body(body): Body<PhotoRejectionBody>,
) -> Result<Json<OperatorDriverView>, Problem> {
    let request = RejectPhotoRequest {
        request_id: key.or_generate().to_string(),
        driver: driver.name(),
        photo: photo_name(body.photo),
        reason: body.reason.into(),
    };
    let response = call!(gateway.peers.identity()?.photos, reject_photo(request)).await?;
    Ok(Json(response.driver.ok_or_else(Problem::internal)?.into()))
}

fn photo_name(id: Uuid) -> String {
    format!("photos/{id}")
}
