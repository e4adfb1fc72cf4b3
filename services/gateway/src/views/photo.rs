//! Photos of drivers: what is known about one, and its file.

use axum::response::{IntoResponse, Response};
use hexcab_proto::{
    convert::EnumText as _,
    identity::v1::{GetPhotoContentResponse, Photo, PhotoFormat, PhotoState, PhotoSubject},
};
use hexcab_types::Timestamp;
use http::header;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use super::{instant, resource_id};
use crate::api::{
    operation::{Describe, Operation},
    text::{EnumName, non_empty},
};

const JPEG: &str = "image/jpeg";
const PNG: &str = "image/png";
const WEBP: &str = "image/webp";

/// A photo of a document, a vehicle or the driver's face.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PhotoView {
    /// The id of the photo.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// What it shows.
    #[schemars(with = "EnumName<PhotoSubject>")]
    pub subject: &'static str,
    /// The kind of the document that it shows.
    #[schemars(example = &"driving_licence")]
    pub document: Option<String>,
    /// The plate of the vehicle that it shows. Spaces and dashes can differ from the vehicle's.
    pub plate: Option<String>,
    /// WAITING (for an operator), APPROVED or REJECTED.
    #[schemars(with = "EnumName<PhotoState>")]
    pub state: &'static str,
    /// Why an operator has rejected it.
    pub rejection_reason: Option<String>,
    /// When it was uploaded.
    pub created_at: Option<Timestamp>,
    /// When it is deleted; null if it is kept until it is replaced.
    pub kept_until: Option<Timestamp>,
}

impl From<Photo> for PhotoView {
    fn from(photo: Photo) -> Self {
        Self {
            id: resource_id(&photo.name),
            subject: photo.subject().text(),
            state: photo.state().text(),
            document: non_empty(photo.document),
            plate: non_empty(photo.plate),
            rejection_reason: non_empty(photo.rejection_reason),
            created_at: instant(photo.create_time),
            kept_until: instant(photo.delete_time),
        }
    }
}

/// The file of a photo.
pub struct PhotoFile {
    pub content_type: &'static str,
    pub content: Vec<u8>,
}

impl From<GetPhotoContentResponse> for PhotoFile {
    fn from(response: GetPhotoContentResponse) -> Self {
        let content_type = match response.format() {
            PhotoFormat::Jpeg | PhotoFormat::Unspecified => JPEG,
            PhotoFormat::Png => PNG,
            PhotoFormat::Webp => WEBP,
        };
        Self {
            content_type,
            content: response.content,
        }
    }
}

impl IntoResponse for PhotoFile {
    /// Only the first bytes of the file were checked. So a browser must never take it for a page,
    /// and other sites may not embed it. No cache keeps it beyond its deletion.
    fn into_response(self) -> Response {
        let headers = [
            (header::CONTENT_TYPE, self.content_type),
            (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
            (
                header::CONTENT_SECURITY_POLICY,
                "default-src 'none'; sandbox",
            ),
            (header::CACHE_CONTROL, "private, no-store"),
            (
                header::HeaderName::from_static("cross-origin-resource-policy"),
                "same-origin",
            ),
        ];
        (headers, self.content).into_response()
    }
}

impl Describe for PhotoFile {
    fn describe(operation: &mut Operation<'_>) {
        operation.result_file(&[JPEG, PNG, WEBP], "The image, as it was uploaded.");
    }
}
