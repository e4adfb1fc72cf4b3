//! A driver's photos with their images. A page has one photo, because each has up to 3 MiB.

use std::sync::Arc;

use base64::{Engine as _, engine::general_purpose::STANDARD};
use futures::stream::{self, StreamExt as _};
use hexcab_proto::identity::v1::{Driver, GetPhotoContentRequest, Photo};
use serde_json::{Value, json};

use super::pages::Pages;
use crate::{
    api::problem::Problem,
    call,
    peers::Peers,
    views::photo::{PhotoFile, PhotoView},
};

pub(super) fn photos(peers: Arc<Peers>, driver: &Driver) -> Pages {
    let name = driver.name.clone();
    stream::iter(driver.photos.clone())
        .then(move |photo| with_image(peers.clone(), name.clone(), photo))
        .boxed()
}

async fn with_image(
    peers: Arc<Peers>,
    driver: String,
    photo: Photo,
) -> Result<Vec<Value>, Problem> {
    let request = GetPhotoContentRequest {
        driver,
        photo: photo.name.clone(),
    };
    let file = match call!(peers.identity()?.photos, get_photo_content(request)).await {
        Ok(response) => PhotoFile::from(response),
        // It was replaced or deleted during the download.
        Err(problem) if problem.reason == "PHOTO_NOT_FOUND" => return Ok(Vec::new()),
        Err(problem) => return Err(problem),
    };
    let content = STANDARD.encode(file.content);
    let mut entry = json!(PhotoView::from(photo));
    entry["image"] = format!("data:{};base64,{content}", file.content_type).into();
    Ok(vec![entry])
}
