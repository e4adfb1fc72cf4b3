//! Writes the bookkeeper's files, in one response or as a stream.

use std::{sync::Arc, time::Duration};

use futures::{StreamExt as _, stream};
use hexcab_chassis::status;
use hexcab_cities::City;
use hexcab_invoice::Language;
use hexcab_proto::{
    convert::FieldError,
    payment::v1::{BooksFile, BooksPeriod, ExportBooksResponse, StreamBooksResponse},
};
use tokio::sync::{mpsc, oneshot};
use tonic::{Code, Status, codegen::BoxStream};

use super::Books;
use crate::{
    books::{
        domain::{Period, datev::Batch, quickbooks, table},
        store::{BooksReader, DocumentCursor},
    },
    wire::status::DOMAIN,
};

/// Each can hold a connection of the pool that payments use.
pub(super) const DOWNLOADS_MAX: usize = 4;
const PART_BYTES: usize = 128 * 1_024;
/// A download that takes no part for this long is ended.
const STALLED_AFTER: Duration = Duration::from_secs(60);

pub(super) struct WantedFile {
    kind: BooksFile,
    city: Arc<City>,
    period: Period,
    language: Language,
}

impl Books {
    pub(super) fn wanted_file(
        &self,
        kind: BooksFile,
        period: Option<BooksPeriod>,
        language: &str,
    ) -> Result<WantedFile, Status> {
        let (city, period) = self.scope(period)?;
        let language = Language::from_tag(match language {
            "" => city.language(),
            tag => tag,
        });
        Ok(WantedFile {
            kind,
            city,
            period,
            language,
        })
    }

    pub(super) async fn export(&self, file: &WantedFile) -> Result<ExportBooksResponse, Status> {
        let books = self.store.books(&file.city, file.period).await?;
        Ok(ExportBooksResponse {
            content: self.content(books, file).await?,
            file_name: file.name(),
            content_type: file.content_type().to_owned(),
        })
    }

    pub(super) async fn stream(
        &self,
        file: WantedFile,
    ) -> Result<BoxStream<StreamBooksResponse>, Status> {
        let permit = self.downloads.clone().try_acquire_owned().map_err(|_| {
            let message =
                format!("{DOWNLOADS_MAX} files are being downloaded; retry when one is complete");
            status::error(
                Code::ResourceExhausted,
                "TOO_MANY_DOWNLOADS",
                DOMAIN,
                message,
            )
        })?;
        let books = self
            .store
            .books(&file.city, file.period)
            .await?
            .without_limit();
        let (first, rest) = if file.kind == BooksFile::Documents {
            let mut cursor = books.document_cursor().await?;
            let page = cursor.next_page().await?;
            (
                table::file(&page, file.language, file.city.currency),
                Some(cursor),
            )
        } else {
            (self.content(books, &file).await?, None)
        };
        // A stalled stream is not polled, so only a task can give up on it.
        let (parts, mut received) = mpsc::channel(1);
        let (end, ended) = oneshot::channel();
        #[expect(
            clippy::disallowed_methods,
            reason = "it ends with its response, for which the server waits"
        )]
        tokio::spawn(async move {
            let sent = file.send(first, rest, parts).await;
            drop(permit);
            end.send(sent)
        });
        let failure = stream::once(ended)
            .filter_map(async |sent| sent.unwrap_or_else(|_| Err(interrupted())).err().map(Err));
        Ok(stream::poll_fn(move |context| received.poll_recv(context))
            .map(Ok)
            .chain(failure)
            .boxed())
    }

    async fn content(&self, books: BooksReader<'_>, file: &WantedFile) -> Result<Vec<u8>, Status> {
        let WantedFile {
            ref city,
            period,
            language,
            kind,
        } = *file;
        let currency = city.currency;
        Ok(match kind {
            BooksFile::Unspecified => return Err(FieldError::new("file", "is required").into()),
            BooksFile::Sales => table::file(&books.sales_lines().await?, language, currency),
            BooksFile::Shifts => table::file(&self.shifts(books, None).await?, language, currency),
            BooksFile::Documents => table::file(&books.documents().await?, language, currency),
            BooksFile::OpenItems => table::file(&books.open_items().await?, language, currency),
            BooksFile::Journal => table::file(&books.journal().await?, language, currency),
            BooksFile::Quickbooks => {
                quickbooks::file(&books.journal().await?, &city.books, currency)
            }
            BooksFile::Datev => {
                let now = self.clock.now().with_timezone(&city.time_zone);
                let batch = Batch {
                    rules: &city.books,
                    period,
                    currency,
                    created_at: now.naive_local(),
                };
                batch.file(&books.journal().await?)?
            }
        })
    }
}

impl WantedFile {
    fn name(&self) -> String {
        let kind = match self.kind {
            BooksFile::Unspecified => "books",
            BooksFile::Sales => "sales",
            BooksFile::Shifts => "shifts",
            BooksFile::Documents => "documents",
            BooksFile::OpenItems => "open-items",
            BooksFile::Journal => "journal",
            BooksFile::Quickbooks => "quickbooks",
            // DATEV offers only files whose name begins with EXTF_ for an import.
            BooksFile::Datev => "EXTF_Buchungsstapel",
        };
        format!(
            "{kind}_{}_{}_{}.csv",
            self.city.id, self.period.first_day, self.period.last_day
        )
    }

    fn content_type(&self) -> &'static str {
        if self.kind == BooksFile::Datev {
            "text/csv; charset=windows-1252"
        } else {
            "text/csv; charset=utf-8"
        }
    }

    async fn send(
        self,
        mut content: Vec<u8>,
        mut rest: Option<DocumentCursor>,
        parts: mpsc::Sender<StreamBooksResponse>,
    ) -> Result<(), Status> {
        while !content.is_empty() {
            for chunk in content.chunks(PART_BYTES) {
                let part = StreamBooksResponse {
                    file_name: self.name(),
                    content_type: self.content_type().to_owned(),
                    content: chunk.to_vec(),
                };
                parts
                    .send_timeout(part, STALLED_AFTER)
                    .await
                    .map_err(|_| interrupted())?;
            }
            let Some(cursor) = &mut rest else { break };
            content = table::lines(
                &cursor.next_page().await?,
                self.language,
                self.city.currency,
            );
        }
        Ok(())
    }
}

fn interrupted() -> Status {
    let message = "the file is incomplete, because its download has stalled; download it again";
    status::error(Code::Aborted, "DOWNLOAD_INTERRUPTED", DOMAIN, message)
}
