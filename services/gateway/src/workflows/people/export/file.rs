//! Writes an export as a JSON file. Only one page is in memory at a time.

use std::{fmt::Write as _, io};

use axum::{
    body::{Body, Bytes},
    response::{IntoResponse, Response},
};
use futures::stream::{self, Stream, StreamExt as _};
use hexcab_types::Timestamp;
use http::header;
use schemars::JsonSchema;
use serde_json::{Map, Value};

use super::Part;
use crate::api::{
    operation::{Describe, Operation},
    problem::Problem,
};

/// A file with everything that hexcab has about a person.
pub struct ExportFile {
    pub started_at: Timestamp,
    pub parts: Vec<Part>,
}

/// The content of the file, for the API reference.
#[derive(JsonSchema)]
#[schemars(rename = "Export")]
#[expect(dead_code, reason = "the file is written page by page")]
struct Content {
    /// When the export was made.
    exported_at: Timestamp,
    /// The parts, one for each kind of data and each cell.
    parts: Vec<ContentOfPart>,
}

/// One kind of data.
#[derive(JsonSchema)]
#[schemars(rename = "ExportPart")]
#[expect(dead_code, reason = "the file is written page by page")]
struct ContentOfPart {
    /// What it is.
    #[schemars(example = &"trips")]
    name: String,
    /// An explanation for the person.
    #[schemars(example = &"Your trips with their routes, times and prices, the newest first.")]
    about: String,
    /// The cell that has the entries. It is left out for what is common to all cells, and in an
    /// installation without cells.
    #[schemars(example = &"west", skip_serializing_if = "Option::is_none")]
    cell: Option<String>,
    /// The entries. They have the same fields as in the responses of the other routes.
    data: Vec<Map<String, Value>>,
}

impl Describe for ExportFile {
    fn describe(operation: &mut Operation<'_>) {
        operation.result::<Content>(http::StatusCode::OK);
    }
}

impl IntoResponse for ExportFile {
    fn into_response(self) -> Response {
        let headers = [
            (header::CONTENT_TYPE, "application/json"),
            (
                header::CONTENT_DISPOSITION,
                "attachment; filename=\"hexcab-export.json\"",
            ),
            (header::CACHE_CONTROL, "no-store"),
        ];
        (headers, Body::from_stream(self.chunks())).into_response()
    }
}

impl ExportFile {
    /// The text of the file. An error breaks the connection, so that the client does not take a
    /// part for the whole file.
    fn chunks(self) -> impl Stream<Item = Result<Bytes, io::Error>> + Send + 'static {
        let begin = format!(
            "{{\n  \"exported_at\": {},\n  \"parts\": [",
            Value::from(self.started_at.to_rfc3339())
        );
        let parts = stream::iter(self.parts.into_iter().enumerate())
            .flat_map(|(number, part)| text_of(part, number == 0));
        let end = stream::once(async { Ok("\n  ]\n}\n".to_owned()) });
        let all = stream::once(async { Ok(begin) }).chain(parts).chain(end);
        all.map(|text: Result<String, Problem>| {
            text.map(Bytes::from).map_err(|problem| {
                tracing::warn!(reason = problem.reason, "an export was interrupted");
                io::Error::other(problem.detail)
            })
        })
    }
}

fn text_of(part: Part, is_first: bool) -> impl Stream<Item = Result<String, Problem>> + Send {
    let cell = |name| format!("\n      \"cell\": {},", Value::String(name));
    let begin = format!(
        "{}\n    {{\n      \"name\": {},\n      \"about\": {},{}\n      \"data\": [",
        if is_first { "" } else { "," },
        Value::from(part.name),
        Value::from(part.about),
        part.cell.map(cell).unwrap_or_default(),
    );
    let first = part.first;
    let pages = stream::once(async { Ok(first) }).chain(part.rest);
    let mut is_empty = true;
    let pages = pages.map(move |page| page.map(|page| entries(&page, &mut is_empty)));
    let end = stream::once(async { Ok("\n      ]\n    }".to_owned()) });
    stream::once(async { Ok(begin) }).chain(pages).chain(end)
}

/// The entries of a page. `is_empty` says whether the part has none yet.
fn entries(page: &[Value], is_empty: &mut bool) -> String {
    let mut text = String::new();
    for entry in page {
        let separator = if *is_empty { "" } else { "," };
        *is_empty = false;
        // Line breaks inside of strings are escaped.
        let entry = format!("{entry:#}").replace('\n', "\n        ");
        let _ = write!(text, "{separator}\n        {entry}");
    }
    text
}

#[cfg(test)]
mod tests {
    use futures::TryStreamExt as _;
    use serde_json::json;

    use super::*;

    #[tokio::test]
    async fn the_file_has_all_pages_of_all_parts() {
        let entry = |number| json!({"trip": number, "note": "two\nlines"});
        let rest = stream::iter([Ok(vec![]), Ok(vec![entry(2), entry(3)])]).boxed();
        let parts = vec![
            Part {
                first: vec![entry(1)],
                ..Part::new("trips", "Your trips.", rest)
            },
            Part::known("debts", "What you \"owe\".", vec![]),
        ];
        let file = ExportFile {
            started_at: Timestamp::UNIX_EPOCH,
            parts,
        };
        let chunks: Vec<Bytes> = file.chunks().try_collect().await.unwrap();
        let read: Value = serde_json::from_slice(&chunks.concat()).unwrap();
        let expected = json!({
            "exported_at": "1970-01-01T00:00:00+00:00",
            "parts": [
                {"name": "trips", "about": "Your trips.", "data": [entry(1), entry(2), entry(3)]},
                {"name": "debts", "about": "What you \"owe\".", "data": []},
            ],
        });
        assert_eq!(read, expected);
    }

    #[tokio::test]
    async fn a_failed_page_breaks_the_download() {
        let rest = stream::iter([Err(Problem::internal())]).boxed();
        let file = ExportFile {
            started_at: Timestamp::UNIX_EPOCH,
            parts: vec![Part::new("trips", "Your trips.", rest)],
        };
        let read: Result<Vec<Bytes>, _> = file.chunks().try_collect().await;
        read.unwrap_err();
    }
}
