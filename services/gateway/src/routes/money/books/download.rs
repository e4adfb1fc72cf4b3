//! Passes a file from payment to the client, part by part. A failure midway aborts the response, so
//! that no client takes a part of the books for all of them.

use axum::{
    body::Body,
    response::{IntoResponse, Response},
};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use hexcab_chassis::client::Channel;
use hexcab_proto::payment::v1::{
    ExportBooksRequest, StreamBooksRequest, books_service_client::BooksServiceClient,
};
use http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_TYPE, X_CONTENT_TYPE_OPTIONS};
use tonic::Status;

use crate::api::operation::{Describe, Operation};

pub(super) struct Download {
    file_name: String,
    content_type: String,
    content: Body,
}

impl Download {
    pub(super) async fn begin(
        mut books: BooksServiceClient<Channel>,
        request: StreamBooksRequest,
    ) -> Result<tonic::Response<Self>, Status> {
        let mut parts = books.stream_books(request).await?.into_inner();
        let first = parts.message().await?.unwrap_or_default();
        let content = stream::iter([Ok(first.content)]).chain(parts.map_ok(|part| part.content));
        Ok(tonic::Response::new(Self {
            file_name: first.file_name,
            content_type: first.content_type,
            content: Body::from_stream(content),
        }))
    }

    pub(super) async fn whole(
        mut books: BooksServiceClient<Channel>,
        request: StreamBooksRequest,
    ) -> Result<tonic::Response<Self>, Status> {
        let request = ExportBooksRequest {
            period: request.period,
            file: request.file,
            language: request.language,
        };
        Ok(books.export_books(request).await?.map(|file| Self {
            file_name: file.file_name,
            content_type: file.content_type,
            content: file.content.into(),
        }))
    }
}

impl IntoResponse for Download {
    fn into_response(self) -> Response {
        let attachment = format!("attachment; filename=\"{}\"", self.file_name);
        let headers = [
            (CONTENT_TYPE, self.content_type.as_str()),
            (CONTENT_DISPOSITION, &attachment),
            (CACHE_CONTROL, "private, no-store"),
            (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        ];
        (headers, self.content).into_response()
    }
}

impl Describe for Download {
    fn describe(operation: &mut Operation<'_>) {
        operation.result_file(&["text/csv"], "The file.");
    }
}
