//! The tables of the logs, and their statements.
//!
//! `position_chunks` has a partition for each chunk, so chunks are spread over all nodes.
//! `position_logs` has one partition with a row for each log. The row of an ended process expires
//! with its last chunk.

use std::{pin::pin, sync::Arc, time::Duration};

use scylla::{client::session::Session, statement::prepared::PreparedStatement};
use uuid::Uuid;

use super::ChunkId;
use crate::store::{
    StoreError,
    cql::{TABLE_OPTIONS, prepare},
    traced::WriteSampler,
};

/// Longer than for single rows, because chunks are large and no client waits for them.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

pub const TABLES: [&str; 2] = ["position_chunks", "position_logs"];

pub fn create_tables(keyspace: &str) -> [String; 2] {
    [
        format!(
            "CREATE TABLE IF NOT EXISTS {keyspace}.position_chunks (log uuid, number bigint, positions blob, \
             PRIMARY KEY ((log, number))) WITH {TABLE_OPTIONS}"
        ),
        format!(
            "CREATE TABLE IF NOT EXISTS {keyspace}.position_logs (bucket int, log uuid, newest bigint, \
             PRIMARY KEY (bucket, log)) WITH {TABLE_OPTIONS}"
        ),
    ]
}

/// The prepared statements of the logs.
pub struct Logs {
    session: Arc<Session>,
    write_chunk: PreparedStatement,
    write_newest: PreparedStatement,
    read_chunk: PreparedStatement,
    read_newest: PreparedStatement,
    chunk_sampler: WriteSampler,
}

impl Logs {
    pub async fn prepare(session: Arc<Session>, keyspace: &str) -> Result<Self, StoreError> {
        let write_chunk = format!(
            "INSERT INTO {keyspace}.position_chunks (log, number, positions) VALUES (?, ?, ?)"
        );
        let write_newest =
            format!("INSERT INTO {keyspace}.position_logs (bucket, log, newest) VALUES (0, ?, ?)");
        let read_chunk = format!(
            "SELECT positions FROM {keyspace}.position_chunks WHERE log = ? AND number = ?"
        );
        let read_newest =
            format!("SELECT log, newest FROM {keyspace}.position_logs WHERE bucket = 0");
        Ok(Self {
            write_chunk: prepare(&session, write_chunk, REQUEST_TIMEOUT).await?,
            write_newest: prepare(&session, write_newest, REQUEST_TIMEOUT).await?,
            read_chunk: prepare(&session, read_chunk, REQUEST_TIMEOUT).await?,
            read_newest: prepare(&session, read_newest, REQUEST_TIMEOUT).await?,
            chunk_sampler: WriteSampler::default(),
            session,
        })
    }

    /// Writes a chunk, and makes it the newest of its log.
    pub async fn append(&self, id: ChunkId, chunk: Vec<u8>) -> Result<(), StoreError> {
        let request = pin!(
            self.session
                .execute_unpaged(&self.write_chunk, (id.log, id.number, chunk))
        );
        self.chunk_sampler
            .write("INSERT", &self.write_chunk, request)
            .await?;
        self.session
            .execute_unpaged(&self.write_newest, (id.log, id.number))
            .await?;
        Ok(())
    }

    /// The newest chunk of each log.
    pub async fn newest_chunks(&self) -> Result<Vec<ChunkId>, StoreError> {
        self.session
            .execute_unpaged(&self.read_newest, ())
            .await?
            .into_rows_result()
            .map_err(StoreError::invalid_response)?
            .rows::<(Uuid, i64)>()
            .map_err(StoreError::invalid_response)?
            .map(|row| {
                let (log, number) = row.map_err(StoreError::invalid_response)?;
                Ok(ChunkId { log, number })
            })
            .collect()
    }

    pub async fn chunk(&self, id: ChunkId) -> Result<Option<Vec<u8>>, StoreError> {
        let row = self
            .session
            .execute_unpaged(&self.read_chunk, (id.log, id.number))
            .await?
            .into_rows_result()
            .map_err(StoreError::invalid_response)?
            .maybe_first_row::<(Vec<u8>,)>()
            .map_err(StoreError::invalid_response)?;
        Ok(row.map(|(chunk,)| chunk))
    }
}
