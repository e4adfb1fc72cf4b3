//! Counts the round trips of payment's serial transactions (ADR 13) in what a client sends to
//! PostgreSQL. So any release is counted in the same way, from BEGIN to COMMIT.

use std::{
    collections::HashSet,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

/// A transaction that stores events, or results of the processor, has a statement with one of these.
const SERIAL_STATEMENTS: [&str; 2] = ["INSERT INTO inbox", "SET finished_at = now()"];

pub(super) struct SerialRoundTrips {
    total: Arc<AtomicU64>,
    unread: Vec<u8>,
    /// The names of the prepared serial statements.
    statements: HashSet<String>,
    round_trips: u64,
    is_serial: bool,
}

impl SerialRoundTrips {
    pub fn new(total: Arc<AtomicU64>) -> Self {
        Self {
            total,
            unread: Vec::new(),
            statements: HashSet::new(),
            round_trips: 0,
            is_serial: false,
        }
    }

    pub fn observe(&mut self, chunk: &[u8]) {
        let mut unread = std::mem::take(&mut self.unread);
        unread.extend(chunk);
        let mut rest = unread.as_slice();
        while let Some((kind, body, after)) = split_message(rest) {
            self.read(kind, body);
            rest = after;
        }
        self.unread = rest.to_vec();
    }

    fn read(&mut self, kind: u8, body: &[u8]) {
        let mut texts = body.split(|byte| *byte == 0).map(String::from_utf8_lossy);
        let first = texts.next().unwrap_or_default();
        let second = texts.next().unwrap_or_default();
        match kind {
            b'P' if SERIAL_STATEMENTS.iter().any(|part| second.contains(part)) => {
                self.statements.insert(first.into_owned());
            }
            b'B' => self.is_serial |= self.statements.contains(&*second),
            b'Q' if first.starts_with("BEGIN") => {
                self.round_trips = 1;
                self.is_serial = false;
            }
            b'Q' if self.is_serial && ["COMMIT", "ROLLBACK"].contains(&&*first) => {
                self.total
                    .fetch_add(self.round_trips + 1, Ordering::Relaxed);
                self.is_serial = false;
            }
            // A simple query, or the Sync after an extended one.
            b'Q' | b'S' => self.round_trips += 1,
            _ => {}
        }
    }
}

/// The kind and the body of the first message, and what follows it. The messages that begin a
/// connection have no kind: they begin with their length, whose first byte is 0.
fn split_message(bytes: &[u8]) -> Option<(u8, &[u8], &[u8])> {
    let kind = *bytes.first()?;
    let (length, rest) = bytes[usize::from(kind != 0)..].split_first_chunk()?;
    let (body, rest) =
        rest.split_at_checked((u32::from_be_bytes(*length) as usize).checked_sub(4)?)?;
    Some((kind, body, rest))
}
