//! Keeps the open dead letters in a file while a city is stopped, because its next broker may be
//! another one, or start empty. All other events are in the outboxes.
//!
//! Invariant: the file is deleted only when the broker has all its letters.

use std::{
    collections::HashSet,
    fs,
    io::ErrorKind,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::Context as _;
use hexcab_bus::dlq;
use hexcab_events::{
    dead_letters,
    kafka::{Record, Writer},
};
use hexcab_stack::{folder::CityFile, private_file, terminal};
use serde::{Deserialize, Serialize};

const FILE: &str = "dead-letters.json";
const TIMEOUT: Duration = Duration::from_secs(30);

/// A record with its bytes in hexadecimal.
#[derive(Serialize, Deserialize)]
struct StoredLetter {
    topic: String,
    key: String,
    payload: String,
    headers: Vec<(String, String)>,
}

pub struct LetterFile {
    path: PathBuf,
    brokers: String,
}

impl LetterFile {
    pub fn new(dir: &Path, city: &CityFile) -> Self {
        Self {
            path: dir.join(FILE),
            brokers: city.brokers_with_password(),
        }
    }

    /// Adds the broker's open letters to the file. A failure only prints a warning.
    pub async fn save(&self) {
        warn_on_failure("save the dead letters", self.try_save()).await;
    }

    /// Gives the broker the letters that it does not have. A failure only prints a warning.
    pub async fn restore(&self) {
        warn_on_failure("restore the dead letters", self.try_restore()).await;
    }

    async fn try_save(&self) -> anyhow::Result<()> {
        let mut letters = self.read_file()?;
        letters.extend(self.open_letters().await?);
        let mut seen = HashSet::new();
        letters.retain(|letter| seen.insert(identity(letter)));
        if letters.is_empty() {
            return Ok(());
        }
        let stored: Vec<StoredLetter> = letters.iter().map(StoredLetter::new).collect();
        private_file::write(&self.path, &serde_json::to_string(&stored)?)
    }

    async fn try_restore(&self) -> anyhow::Result<()> {
        let letters = self.read_file()?;
        if letters.is_empty() {
            return Ok(());
        }
        let present: HashSet<_> = self.open_letters().await?.iter().map(identity).collect();
        let writer = Writer::new(&self.brokers)?;
        for letter in &letters {
            if !present.contains(&identity(letter)) {
                writer.write(&letter.topic, letter).await?;
            }
        }
        Ok(fs::remove_file(&self.path)?)
    }

    async fn open_letters(&self) -> anyhow::Result<Vec<Record>> {
        Ok(dead_letters::read(&self.brokers).await?.open)
    }

    fn read_file(&self) -> anyhow::Result<Vec<Record>> {
        let read = || -> anyhow::Result<Vec<Record>> {
            let stored: Vec<StoredLetter> = match fs::read(&self.path) {
                Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
                bytes => serde_json::from_slice(&bytes?)?,
            };
            stored.into_iter().map(StoredLetter::into_record).collect()
        };
        read().with_context(|| format!("cannot read {}", self.path.display()))
    }
}

async fn warn_on_failure(action: &str, work: impl Future<Output = anyhow::Result<()>>) {
    let result = tokio::time::timeout(TIMEOUT, work).await;
    if let Err(error) = result.context("the broker does not respond").flatten() {
        terminal::warn(format_args!("cannot {action}: {error:#}"));
    }
}

/// What two letters have in common if one consumer has refused the same event twice. An unreadable
/// event can be without an id.
fn identity(letter: &Record) -> (String, String, Vec<u8>) {
    (
        letter.header(dlq::CONSUMER),
        letter.header("ce_id"),
        letter.payload.clone(),
    )
}

impl StoredLetter {
    fn new(letter: &Record) -> Self {
        let encode = |(name, value): &(String, Vec<u8>)| (name.clone(), hex::encode(value));
        Self {
            topic: letter.topic.clone(),
            key: hex::encode(&letter.key),
            payload: hex::encode(&letter.payload),
            headers: letter.headers.iter().map(encode).collect(),
        }
    }

    fn into_record(self) -> anyhow::Result<Record> {
        let decode = |(name, value): (String, String)| anyhow::Ok((name, hex::decode(value)?));
        Ok(Record {
            topic: self.topic,
            partition: 0,
            offset: 0,
            key: hex::decode(self.key)?,
            payload: hex::decode(self.payload)?,
            headers: self
                .headers
                .into_iter()
                .map(decode)
                .collect::<Result<_, _>>()?,
        })
    }
}
