//! The layout for large fleets: each replica appends its new positions to a log of its own, and
//! reads the logs of the others.
//!
//! A log consists of numbered chunks with up to [`CHUNK_POSITIONS_MAX`] positions. The table
//! `position_logs` has the newest number of each log. So the store gets two requests for a chunk
//! instead of two rows for a position, and each replica reads a position once.
//!
//! - [`chunk`]: the format of a chunk
//! - [`cql`]: the tables and statements
//! - [`writer`]: appends to the log of this process
//! - [`reader`]: follows the logs of the other processes
//!
//! Invariants:
//! - A log belongs to one process, and a restarted replica begins a new one. So no number is used
//!   twice, and no clock decides what a reader gets.
//! - The newest number of a log is written after its chunk.
//! - A number can have no chunk, because its write failed or the chunk has expired. The positions
//!   of a failed write are in a later chunk.

mod chunk;
pub mod cql;
mod reader;
mod writer;

use uuid::Uuid;

pub use self::{reader::LogReader, writer::LogWriter};

/// A chunk with this many positions has about 65 kB.
const CHUNK_POSITIONS_MAX: usize = 1_000;

/// The place of a chunk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ChunkId {
    pub log: Uuid,
    /// Counted from 1.
    pub number: i64,
}
