//! Tests of drivers' photos: the limits of an upload, and how an image is served and exported.

use futures::future::{join_all, select_all};
use hexcab_gateway::Upload;
use hexcab_proto::identity::v1::{self as pb, photo_service_server::PhotoService};
use hexcab_testkit::TEST_TIMEOUT;
use serde_json::json;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
    time::timeout,
};
use tonic::{Request, Response};
use uuid::Uuid;

use crate::{
    harness::{Harness, HttpResponse, driver, id, read, rider},
    peers::{FakeServer, GrpcResult},
};

/// The content of every photo of the fake.
const CONTENT: &str = "<script>";

fn named(name: String) -> Option<pb::Driver> {
    Some(pb::Driver {
        name,
        state: pb::DriverState::Applied.into(),
        ..pb::Driver::default()
    })
}

#[tonic::async_trait]
impl PhotoService for FakeServer {
    async fn upload_photo(
        &self,
        request: Request<pb::UploadPhotoRequest>,
    ) -> GrpcResult<pb::UploadPhotoResponse> {
        // The record has the size instead of millions of numbers.
        let request = request.map(|request| {
            let shown = format!("{} bytes of {}", request.content.len(), request.document);
            (request.driver, shown)
        });
        let (driver, _) = self.0.record("upload_photo", request)?;
        Ok(Response::new(pb::UploadPhotoResponse {
            driver: named(driver),
            photo: None,
        }))
    }

    async fn get_photo_content(
        &self,
        request: Request<pb::GetPhotoContentRequest>,
    ) -> GrpcResult<pb::GetPhotoContentResponse> {
        self.0.record("get_photo_content", request)?;
        Ok(Response::new(pb::GetPhotoContentResponse {
            format: pb::PhotoFormat::Png.into(),
            content: CONTENT.into(),
        }))
    }

    async fn reject_photo(
        &self,
        request: Request<pb::RejectPhotoRequest>,
    ) -> GrpcResult<pb::RejectPhotoResponse> {
        let driver = named(self.0.record("reject_photo", request)?.driver);
        Ok(Response::new(pb::RejectPhotoResponse { driver }))
    }

    async fn delete_photo(
        &self,
        request: Request<pb::DeletePhotoRequest>,
    ) -> GrpcResult<pb::DeletePhotoResponse> {
        let driver = named(self.0.record("delete_photo", request)?.driver);
        Ok(Response::new(pb::DeletePhotoResponse { driver }))
    }
}

async fn send(harness: &Harness, user: &str, path: &str, bytes: usize) -> HttpResponse {
    let request = harness.client.post(harness.url(path));
    read(
        request
            .bearer_auth(harness.token(user))
            .body(vec![7; bytes]),
    )
    .await
}

#[tokio::test]
async fn only_an_upload_of_somebody_who_may_upload_can_be_larger_than_other_bodies() {
    let harness = Harness::with(|config| config.http.max_body_bytes = 1_000).await;
    let path = "/v1/driver/photos?subject=DOCUMENT_FRONT&document=insurance";
    let name = driver();
    let largest = send(&harness, &name, path, Upload::MAX_BYTES).await;
    assert_eq!(largest.status, 200, "{largest:?}");
    let sent = &harness.peers.calls("upload_photo")[0].body;
    assert!(sent.contains("3145728 bytes of insurance"), "{sent}");
    for (user, path, bytes) in [
        (&name, path, Upload::MAX_BYTES + 1),
        (&name, "/v1/driver/profile", 1_001),
        (&rider(), path, 1_001),
    ] {
        let answer = send(&harness, user, path, bytes).await;
        answer.refused(413, "BODY_TOO_LARGE");
    }
}

#[tokio::test]
async fn a_user_can_hold_only_some_uploads_in_memory() {
    let harness = Harness::open().await;
    let url = harness.url("");
    let address = url.trim_start_matches("http://");
    let unfinished = format!(
        "POST /v1/driver/photos?subject=FACE HTTP/1.1\r\nhost: {address}\r\n\
         authorization: Bearer {}\r\ncontent-length: 100\r\n\r\n",
        harness.token(&driver())
    );
    let uploads = (0..=Upload::PER_USER_MAX).map(async |_| {
        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(unfinished.as_bytes()).await.unwrap();
        stream
    });
    let answers = join_all(uploads).await.into_iter().map(|mut stream| {
        Box::pin(async move {
            let mut status = [0; 12];
            stream.read_exact(&mut status).await.unwrap();
            status
        })
    });
    let (first, ..) = timeout(TEST_TIMEOUT, select_all(answers)).await.unwrap();
    assert_eq!(&first, b"HTTP/1.1 429");
}

#[tokio::test]
async fn an_image_is_never_taken_for_a_page_and_never_cached() {
    let harness = Harness::open().await;
    let name = driver();
    let path = format!("/v1/driver/photos?photo={}", Uuid::new_v4());
    let image = harness.user(&name).get(&path).await;
    assert_eq!(image.body, CONTENT);
    for (header, value) in [
        ("content-type", "image/png"),
        ("x-content-type-options", "nosniff"),
        ("content-security-policy", "default-src 'none'; sandbox"),
        ("cache-control", "private, no-store"),
        ("cross-origin-resource-policy", "same-origin"),
    ] {
        assert_eq!(image.header(header), Some(value), "{header}");
    }
    let asked = &harness.peers.calls("get_photo_content")[0].body;
    assert!(asked.contains(&name), "{asked}");
}

#[tokio::test]
async fn the_export_of_a_driver_has_their_images() {
    let harness = Harness::with(|config| {
        // The fakes of all services have one address.
        config.peers.payment = config.peers.trip.clone();
        config.peers.notification = String::new();
    })
    .await;
    let name = driver();
    let photo = pb::Photo {
        name: format!("photos/{}", Uuid::new_v4()),
        subject: pb::PhotoSubject::Face.into(),
        state: pb::PhotoState::Waiting.into(),
        ..pb::Photo::default()
    };
    let known = pb::Driver {
        photos: vec![photo.clone()],
        ..named(name.clone()).unwrap()
    };
    harness.peers.drivers.lock().insert(name.clone(), known);
    let export = harness.user(&name).get("/v1/account/export").await;
    let parts = export.body["parts"].as_array().unwrap();
    let part = parts.iter().find(|part| part["name"] == "photos").unwrap();
    assert_eq!(part["data"][0]["id"], json!(id(&photo.name)));
    assert_eq!(
        part["data"][0]["image"],
        "data:image/png;base64,PHNjcmlwdD4="
    );
}
