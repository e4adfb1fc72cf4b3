//! Photos of drivers: who gets them, what an approval covers, and their deletion.

use std::time::Duration;

use hexcab_chassis::client::Channel;
use hexcab_identity::{database::Database, drivers::domain::image::IMAGE_MAX_BYTES};
use hexcab_pg::Pg;
use hexcab_proto::identity::v1::{
    ApproveDriverRequest, DeletePhotoRequest, Driver, GetPhotoContentRequest,
    GetPhotoContentResponse, PhotoFormat, PhotoState, PhotoSubject, RejectPhotoRequest,
    UploadPhotoRequest, photo_service_client::PhotoServiceClient,
};
use tonic::{Code, Status};

use crate::{
    drivers::{Fleet, application, approval, new_id, suspension},
    guards::refused_by,
    test_service::{PHONE, refusal},
};

const JPEG: &[u8] = b"\xff\xd8\xff\xc0\0\x11\x08\x03\0\x04\0 and the rest of the file";
const DAY: Duration = Duration::from_secs(24 * 3_600);

struct Applicant {
    fleet: Fleet,
    photos: PhotoServiceClient<Channel>,
    name: String,
    pg: Pg,
}

impl Applicant {
    async fn new() -> Self {
        let mut fleet = Fleet::start().await;
        let name = fleet.sign_in(PHONE).await;
        fleet.submit(application(&name)).await.unwrap();
        Self {
            photos: PhotoServiceClient::new(fleet.service.channel.clone()),
            pg: fleet.service.db.connect().await,
            fleet,
            name,
        }
    }

    fn face(&self) -> UploadPhotoRequest {
        UploadPhotoRequest {
            request_id: new_id(),
            driver: self.name.clone(),
            subject: PhotoSubject::Face.into(),
            content: JPEG.to_vec(),
            ..UploadPhotoRequest::default()
        }
    }

    fn licence(&self) -> UploadPhotoRequest {
        UploadPhotoRequest {
            subject: PhotoSubject::DocumentBack.into(),
            document: "driving_licence".to_owned(),
            ..self.face()
        }
    }

    async fn upload(&self, request: UploadPhotoRequest) -> Result<Driver, Status> {
        let response = self.photos.clone().upload_photo(request).await?;
        Ok(response.into_inner().driver.unwrap())
    }

    async fn content(&self, driver: &str, photo: &str) -> Result<GetPhotoContentResponse, Status> {
        let request = GetPhotoContentRequest {
            driver: driver.to_owned(),
            photo: photo.to_owned(),
        };
        let response = self.photos.clone().get_photo_content(request).await?;
        Ok(response.into_inner())
    }

    async fn approve(&mut self, version: i32) -> Result<Driver, Status> {
        let request = ApproveDriverRequest {
            version,
            ..approval(&self.name)
        };
        self.fleet.approve(request).await
    }

    async fn images(&self) -> i64 {
        sqlx::query_scalar("SELECT count(*) FROM photo_images")
            .fetch_one(self.pg.pool())
            .await
            .unwrap()
    }

    /// The number of images that are left after the cleanup of a later day.
    async fn images_after(&self, days: u32) -> i64 {
        let later = self.fleet.service.clock.now() + DAY * days;
        let store = Database::new(self.pg.clone());
        store.delete_expired(later).await.unwrap();
        self.images().await
    }
}

fn reason<T: std::fmt::Debug>(answer: Result<T, Status>) -> String {
    refusal(answer).0
}

#[tokio::test]
async fn the_largest_image_is_stored_once_and_read_only_with_its_driver() {
    let mut applicant = Applicant::new().await;
    let mut request = applicant.licence();
    request.content.resize(IMAGE_MAX_BYTES, 7);
    let first = applicant.upload(request.clone()).await.unwrap();
    let repeated = applicant.upload(request.clone()).await.unwrap();
    assert_eq!(repeated.version, first.version);
    let photo = &repeated.photos[0];
    assert_eq!(photo.name, first.photos[0].name);
    assert_eq!(photo.subject(), PhotoSubject::DocumentBack);
    assert_eq!(photo.document, "driving_licence");

    let read = applicant.content(&first.name, &photo.name).await.unwrap();
    assert_eq!(read.format(), PhotoFormat::Jpeg);
    assert!(read.content == request.content);
    let other = applicant.fleet.sign_in("+14155550101").await;
    assert_eq!(
        refusal(applicant.content(&other, &photo.name).await),
        ("PHOTO_NOT_FOUND".to_owned(), Code::NotFound)
    );

    applicant.upload(applicant.licence()).await.unwrap();
    assert_eq!(applicant.images().await, 1, "the replaced one is deleted");
}

#[tokio::test]
async fn an_invalid_photo_is_refused() {
    let applicant = Applicant::new().await;
    let page = UploadPhotoRequest {
        content: b"<html>".to_vec(),
        ..applicant.face()
    };
    assert_eq!(reason(applicant.upload(page).await), "PHOTO_NOT_AN_IMAGE");
    for document in ["", "permit"] {
        let request = UploadPhotoRequest {
            document: document.to_owned(),
            ..applicant.licence()
        };
        assert_eq!(reason(applicant.upload(request).await), "FIELD_INVALID");
    }
    assert_eq!(applicant.images().await, 0);
}

#[tokio::test]
async fn a_photo_that_arrives_during_the_check_is_not_approved() {
    let mut applicant = Applicant::new().await;
    let checked = applicant.upload(applicant.face()).await.unwrap();
    let current = applicant.upload(applicant.face()).await.unwrap();
    let late = applicant.approve(checked.version).await;
    assert_eq!(reason(late), "DRIVER_CHANGED");
    applicant.approve(current.version).await.unwrap();
    let stored = applicant.fleet.driver(&current.name).await.unwrap();
    assert_eq!(stored.photos[0].state(), PhotoState::Approved);
}

#[tokio::test]
async fn a_driver_sees_why_a_photo_was_rejected_and_can_delete_it() {
    let mut applicant = Applicant::new().await;
    let driver = applicant.upload(applicant.face()).await.unwrap();
    let rejection = RejectPhotoRequest {
        request_id: new_id(),
        driver: driver.name.clone(),
        photo: driver.photos[0].name.clone(),
        reason: "It is too dark.".to_owned(),
    };
    applicant.photos.reject_photo(rejection).await.unwrap();
    let stored = applicant.fleet.driver(&driver.name).await.unwrap();
    assert_eq!(stored.photos[0].state(), PhotoState::Rejected);
    assert_eq!(stored.photos[0].rejection_reason, "It is too dark.");
    let deletion = DeletePhotoRequest {
        request_id: new_id(),
        driver: driver.name.clone(),
        photo: driver.photos[0].name.clone(),
        operator: String::new(),
    };
    applicant.photos.delete_photo(deletion).await.unwrap();
    assert_eq!(applicant.images().await, 0);
}

#[tokio::test]
async fn images_are_deleted_after_the_check_of_a_document_and_after_a_suspension() {
    let mut applicant = Applicant::new().await;
    applicant.upload(applicant.face()).await.unwrap();
    let driver = applicant.upload(applicant.licence()).await.unwrap();
    applicant.approve(driver.version).await.unwrap();
    assert_eq!(applicant.images_after(29).await, 2);
    assert_eq!(applicant.images_after(31).await, 1);
    assert_eq!(applicant.images_after(1_000).await, 1);
    let suspended = applicant.fleet.suspend(suspension(&driver.name)).await;
    assert_eq!(suspended.unwrap().photos[0].subject(), PhotoSubject::Face);
    assert_eq!(applicant.images_after(29).await, 1);
    assert_eq!(applicant.images_after(31).await, 0);
}

#[tokio::test]
async fn an_erasure_deletes_the_images() {
    let applicant = Applicant::new().await;
    applicant.upload(applicant.face()).await.unwrap();
    applicant.fleet.service.erase(&applicant.name).await;
    assert_eq!(applicant.images().await, 0);
}

#[tokio::test]
async fn the_database_keeps_no_photo_without_a_driver_or_a_time_of_deletion() {
    let applicant = Applicant::new().await;
    applicant.upload(applicant.licence()).await.unwrap();
    for (sql, guard) in [
        (
            "UPDATE photos SET account_id = gen_random_uuid()",
            "photos_driver_known",
        ),
        (
            "UPDATE photos SET state = 'APPROVED', delete_time = NULL",
            "photos_kept_only_if_approved",
        ),
        (
            "UPDATE photo_images SET photo_id = gen_random_uuid()",
            "photo_images_photo_known",
        ),
    ] {
        assert_eq!(refused_by(&applicant.pg, sql).await, guard);
    }
}
