//! Reads the documents of a period in pages. Unlike the other reports, they have a row for each ride.

use sqlx::{Postgres, Transaction};

use super::{BooksError, DocumentPart, DocumentRow};

/// The transaction waits for the download between two pages. A cursor is otherwise planned for its
/// first rows only.
pub(super) const SETTINGS: &str =
    "SET LOCAL idle_in_transaction_session_timeout = '2min'; SET LOCAL cursor_tuple_fraction = 1";

pub(crate) struct DocumentCursor(pub(super) Transaction<'static, Postgres>);

impl DocumentCursor {
    /// Empty after the last page.
    pub(crate) async fn next_page(&mut self) -> Result<Vec<DocumentPart>, BooksError> {
        let rows = sqlx::query_as("FETCH 1000 FROM documents")
            .persistent(false)
            .fetch_all(&mut *self.0)
            .await?;
        rows.into_iter().map(DocumentRow::read).collect()
    }
}
