//! The gRPC API for photos of drivers. It converts requests and responses;
//! [`crate::drivers::domain::photo`] has the rules.

use hexcab_chassis::status::error;
use hexcab_proto::{
    convert::{
        EnumText as _, FieldError, enum_text, name, optional_name, request_key, to_timestamp,
    },
    identity::v1::{self as pb, photo_service_server::PhotoService},
};
use hexcab_types::{OperatorId, id::parse_uuid};
use tonic::{Code, Request, Response, Status};
use uuid::Uuid;

use super::drivers::{DriverApi, optional, reason_for_driver};
use crate::{
    drivers::{
        DriverFailure, Drivers,
        domain::{
            driver::{Driver, Refusal},
            image::{Image, ImageFormat, InvalidImage},
            photo::{DeletedBy, Photo, Subject},
        },
        store::photos::NewPhoto,
    },
    status::DOMAIN,
};

/// Implements the gRPC service `PhotoService`.
#[derive(Clone)]
pub struct PhotoApi(pub DriverApi);

impl PhotoApi {
    fn drivers(&self) -> &Drivers {
        &self.0.0
    }
}

#[tonic::async_trait]
impl PhotoService for PhotoApi {
    async fn upload_photo(
        &self,
        request: Request<pb::UploadPhotoRequest>,
    ) -> Result<Response<pb::UploadPhotoResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("UploadPhoto", &request.request_id, &request)?;
        let id = name(&request.driver, "driver")?;
        let new = NewPhoto {
            id: Uuid::now_v7(),
            subject: subject(&request)?,
            image: Image::uploaded(request.content).map_err(image_invalid)?,
        };
        let store = self.drivers().store();
        let clock = &self.drivers().clock;
        let driver = store.add_photo(id, &key, &new, clock.now()).await?;
        let photo = driver
            .application
            .iter()
            .flat_map(|application| &application.photos)
            .rfind(|photo| photo.subject == new.subject);
        Ok(Response::new(pb::UploadPhotoResponse {
            driver: Some(self.0.driver(&driver)),
            photo: photo.map(Into::into),
        }))
    }

    async fn get_photo_content(
        &self,
        request: Request<pb::GetPhotoContentRequest>,
    ) -> Result<Response<pb::GetPhotoContentResponse>, Status> {
        let request = request.get_ref();
        let driver = name(&request.driver, "driver")?;
        let photo = photo_id(&request.photo)?;
        let found = self.drivers().store().image(driver, photo).await;
        let image = found
            .map_err(DriverFailure::Store)?
            .ok_or(DriverFailure::Refused(Refusal::PhotoUnknown))?;
        let format = match image.format() {
            ImageFormat::Jpeg => pb::PhotoFormat::Jpeg,
            ImageFormat::Png => pb::PhotoFormat::Png,
            ImageFormat::Webp => pb::PhotoFormat::Webp,
        };
        Ok(Response::new(pb::GetPhotoContentResponse {
            format: format.into(),
            content: image.into_content(),
        }))
    }

    async fn reject_photo(
        &self,
        request: Request<pb::RejectPhotoRequest>,
    ) -> Result<Response<pb::RejectPhotoResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("RejectPhoto", &request.request_id, &request)?;
        let id = name(&request.driver, "driver")?;
        let photo = photo_id(&request.photo)?;
        let reason = reason_for_driver(&request.reason)?;
        let store = self.drivers().store();
        let clock = &self.drivers().clock;
        let now = clock.now();
        let reject = |driver: &mut Driver| driver.reject_photo(photo, reason, now);
        let driver = store.change_driver(id, &key, now, &reject, None).await?;
        let driver = Some(self.0.driver(&driver));
        Ok(Response::new(pb::RejectPhotoResponse { driver }))
    }

    async fn delete_photo(
        &self,
        request: Request<pb::DeletePhotoRequest>,
    ) -> Result<Response<pb::DeletePhotoResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("DeletePhoto", &request.request_id, &request)?;
        let id = name(&request.driver, "driver")?;
        let photo = photo_id(&request.photo)?;
        let operator: Option<OperatorId> = optional_name(&request.operator, "operator")?;
        let by = operator.map_or(DeletedBy::Driver, |_| DeletedBy::Operator);
        let store = self.drivers().store();
        let clock = &self.drivers().clock;
        let now = clock.now();
        let delete = |driver: &mut Driver| driver.delete_photo(photo, by);
        let driver = store.change_driver(id, &key, now, &delete, None).await?;
        let driver = Some(self.0.driver(&driver));
        Ok(Response::new(pb::DeletePhotoResponse { driver }))
    }
}

fn subject(request: &pb::UploadPhotoRequest) -> Result<Subject, FieldError> {
    let text = enum_text::<pb::PhotoSubject>(request.subject, "subject")?;
    let document = optional(&request.document, "document")?;
    let plate = optional(&request.plate, "plate")?;
    Subject::parse(text, document, plate).ok_or_else(|| {
        let problem = "a side of a document needs only `document`, a vehicle only `plate`, and a face neither";
        FieldError::new("subject", problem)
    })
}

fn photo_id(name: &str) -> Result<Uuid, FieldError> {
    name.strip_prefix("photos/")
        .and_then(|id| parse_uuid(id).ok())
        .ok_or_else(|| FieldError::new("photo", "must be of the form photos/{uuid}"))
}

fn image_invalid(invalid: InvalidImage) -> Status {
    let message = invalid.to_string();
    match invalid {
        InvalidImage::Format => error(Code::InvalidArgument, "PHOTO_NOT_AN_IMAGE", DOMAIN, message),
        InvalidImage::TooLarge | InvalidImage::TooManyPixels { .. } => {
            FieldError::new("content", message).into()
        }
    }
}

impl From<&Photo> for pb::Photo {
    fn from(photo: &Photo) -> Self {
        let Photo { subject, state, .. } = photo;
        let document = subject.document().map(|kind| kind.as_str().to_owned());
        Self {
            name: format!("photos/{}", photo.id),
            subject: pb::PhotoSubject::from_text(subject.as_str())
                .unwrap_or_default()
                .into(),
            document: document.unwrap_or_default(),
            plate: subject.plate().map(ToString::to_string).unwrap_or_default(),
            state: pb::PhotoState::from_text(state.as_str())
                .unwrap_or_default()
                .into(),
            rejection_reason: state.rejection_reason().unwrap_or_default().to_owned(),
            create_time: Some(to_timestamp(photo.created_at)),
            delete_time: photo.delete_at.map(to_timestamp),
        }
    }
}
