//! Dead letters: events that a consumer could not process, with the reason and the original bytes.
//!
//! Kafka cannot delete a single record. A replayed or dropped dead letter is therefore marked by
//! another record in the same `.dlq` topic. A replayed event is sent before its letter is marked.
//! If the command ends in between, the next replay sends the event again, and the consumer's inbox
//! ignores the duplicate. Invariant: a marked letter is not listed, replayed or dropped again.

use anyhow::{Context as _, bail, ensure};
use clap::{Args, Subcommand};
use comfy_table::{Table, presets::UTF8_FULL_CONDENSED};
use hexcab_bus::{
    BusConfig, Prefix,
    dlq::{self, DeadLetters},
    topic,
};

use super::{
    kafka::{Record, Writer, read_all},
    view,
};

/// The subcommands of `hexcab events dlq`.
#[derive(Debug, Subcommand)]
pub enum DlqCommand {
    /// List the dead letters
    List,
    /// Show one dead letter with all its data
    Show {
        /// Dead letter as shown by `list`: TOPIC:PARTITION:OFFSET
        letter: String,
    },
    /// Send dead letters back to their original topics. Consumers that have already processed them
    /// ignore them
    Replay(Letters),
    /// Discard dead letters; `list` does not show them afterwards
    Drop(Letters),
}

/// Selects dead letters.
#[derive(Debug, Clone, PartialEq, Eq, Args)]
pub struct Letters {
    /// Dead letters as shown by `list`: TOPIC:PARTITION:OFFSET
    #[arg(value_name = "LETTER", required_unless_present = "all")]
    pub letters: Vec<String>,
    /// Select every listed dead letter
    #[arg(long, conflicts_with = "letters")]
    pub all: bool,
}

/// Reads the dead letters of all topics.
pub async fn read(brokers: &str) -> anyhow::Result<DeadLetters> {
    let topics = topic::ALL.map(topic::dead_letters).to_vec();
    Ok(DeadLetters::new(read_all(brokers, topics).await?))
}

/// Lists, shows, replays or drops dead letters.
///
/// # Errors
/// Fails when the broker does not answer or a letter does not exist.
pub async fn run(brokers: &str, command: DlqCommand) -> anyhow::Result<()> {
    let all = read(brokers).await?;
    match command {
        DlqCommand::List => list(&all.open),
        DlqCommand::Show { letter } => {
            let show = |letter: &&Record| println!("{}", view::letter(letter));
            all.named(&[letter])?.iter().for_each(show);
        }
        DlqCommand::Replay(letters) => {
            resolve(brokers, &all.wanted(&letters)?, Resolution::Replayed).await?
        }
        DlqCommand::Drop(letters) => {
            resolve(brokers, &all.wanted(&letters)?, Resolution::Dropped).await?
        }
    }
    Ok(())
}

/// Describes every open letter in one line, except those about the subject `expected`.
pub async fn summaries(brokers: &str, expected: &str) -> anyhow::Result<Vec<String>> {
    let letters = read(brokers).await?.open;
    let line = |letter: &Record| {
        let [kind, subject] = ["ce_type", "ce_subject"].map(|key| letter.header(key));
        let [by, why] = [dlq::CONSUMER, dlq::REASON].map(|key| letter.header(key));
        format!(
            "{} {kind} {subject}, refused by {by}: {why}",
            letter.position()
        )
    };
    Ok(letters
        .iter()
        .filter(|letter| letter.header("ce_subject") != expected)
        .map(line)
        .collect())
}

/// What was done with a dead letter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Resolution {
    /// It was sent to its original topic again.
    Replayed,
    /// It was discarded.
    Dropped,
}

impl Resolution {
    const fn name(self) -> &'static str {
        match self {
            Self::Replayed => "replayed",
            Self::Dropped => "dropped",
        }
    }
}

trait Find {
    fn wanted(&self, letters: &Letters) -> anyhow::Result<Vec<&Record>>;
    fn named(&self, names: &[String]) -> anyhow::Result<Vec<&Record>>;
    fn find(&self, name: &str) -> anyhow::Result<&Record>;
}

impl Find for DeadLetters {
    fn wanted(&self, letters: &Letters) -> anyhow::Result<Vec<&Record>> {
        if letters.all {
            return Ok(self.open.iter().collect());
        }
        self.named(&letters.letters)
    }

    fn named(&self, names: &[String]) -> anyhow::Result<Vec<&Record>> {
        names.iter().map(|name| self.find(name)).collect()
    }

    fn find(&self, name: &str) -> anyhow::Result<&Record> {
        if let Some(letter) = self.open.iter().find(|letter| letter.position() == name) {
            return Ok(letter);
        }
        if let Some(resolution) = self.resolved.get(name) {
            bail!("dead letter {name} was already {resolution}");
        }
        ensure!(
            name.split(':').count() == 3,
            "{name} is not a dead letter; write topic:partition:offset, as `hexcab events dlq list` prints it"
        );
        let there: Vec<String> = self.open.iter().map(Record::position).take(5).collect();
        if there.is_empty() {
            bail!("there is no dead letter {name}; no dead letters are open")
        } else {
            bail!(
                "there is no dead letter {name}; {} are open ({}, …)",
                self.open.len(),
                there.join(", ")
            )
        }
    }
}

fn list(letters: &[Record]) {
    let mut table = Table::new();
    table.load_style(UTF8_FULL_CONDENSED).set_header([
        "letter",
        "time",
        "event",
        "subject",
        "refused by",
        "reason",
    ]);
    for letter in letters {
        let [time, kind, subject, consumer, reason] = [
            "ce_time",
            "ce_type",
            "ce_subject",
            dlq::CONSUMER,
            dlq::REASON,
        ]
        .map(|key| letter.header(key));
        table.add_row([letter.position(), time, kind, subject, consumer, reason]);
    }
    if !letters.is_empty() {
        println!("{table}");
    }
    println!("{} dead letters", letters.len());
}

async fn resolve(brokers: &str, letters: &[&Record], resolution: Resolution) -> anyhow::Result<()> {
    let writer = Writer::new(brokers)?;
    let prefix = BusConfig::for_command(brokers)?.prefix;
    for (done, letter) in letters.iter().enumerate() {
        resolve_one(&writer, &prefix, letter, resolution)
            .await
            .with_context(|| {
                let position = letter.position();
                let total = letters.len();
                format!(
                    "dead letter {position} is still open; {done} of {total} were {}",
                    resolution.name()
                )
            })?;
        println!("{} {}", letter.position(), resolution.name());
    }
    println!("{} {}", letters.len(), resolution.name());
    Ok(())
}

async fn resolve_one(
    writer: &Writer,
    prefix: &Prefix,
    letter: &Record,
    resolution: Resolution,
) -> anyhow::Result<()> {
    match resolution {
        Resolution::Replayed => {
            let topic = origin(letter, prefix)?;
            writer.write(&topic, &original(letter)).await?;
        }
        Resolution::Dropped => {}
    }
    // Marked last. In the other order, a failure in between would lose the event.
    writer.write(&letter.topic, &mark(letter, resolution)).await
}

/// Returns the original topic: from the header, or derived from the name of the dead-letter topic.
fn origin(letter: &Record, prefix: &Prefix) -> anyhow::Result<String> {
    let named = letter.header(dlq::TOPIC);
    let is_origin = |topic: &&str| {
        prefix.topic(topic) == named || topic::dead_letters(topic) == prefix.strip(&letter.topic)
    };
    topic::ALL
        .into_iter()
        .find(is_origin)
        .map(|topic| prefix.topic(topic))
        .with_context(|| format!("its original topic {named:?} is not a topic of hexcab"))
}

/// Returns the event as it was published, without the dead-letter headers.
fn original(letter: &Record) -> Record {
    let is_its_own = |key: &str| !dlq::HEADERS.contains(&key);
    let headers = letter.headers.iter().filter(|(key, _)| is_its_own(key));
    Record {
        headers: headers.cloned().collect(),
        ..letter.clone()
    }
}

fn mark(letter: &Record, resolution: Resolution) -> Record {
    let position = format!("{}:{}", letter.partition, letter.offset);
    let headers = vec![
        (dlq::SETTLED.to_owned(), position.into_bytes()),
        (
            dlq::RESOLUTION.to_owned(),
            resolution.name().as_bytes().to_vec(),
        ),
    ];
    Record {
        payload: Vec::new(),
        headers,
        ..letter.clone()
    }
}

#[cfg(test)]
mod tests;
