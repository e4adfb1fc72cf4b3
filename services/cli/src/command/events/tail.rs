//! `hexcab events tail`: prints new events, or all events that the broker still stores.

use std::io::Write as _;

use anyhow::bail;
use hexcab_bus::topic;
use hexcab_events::{
    kafka::{Record, follow, read_all},
    view::{self, OutputFormat},
};
use hexcab_stack::stop::Stop;
use hexcab_text::printable;

/// Prints new events until Ctrl-C, or the stored events if `all` is set.
///
/// # Errors
/// Fails when a topic is unknown or the broker does not answer.
pub async fn run(
    brokers: &str,
    names: &[String],
    all: bool,
    format: OutputFormat,
    stop: &Stop,
) -> anyhow::Result<()> {
    let topics = topics(names)?;
    if all {
        let mut records = read_all(brokers, topics).await?;
        records.sort_by_key(|record| record.header("ce_time"));
        records
            .iter()
            .take_while(|record| print(record, format))
            .for_each(drop);
        return Ok(());
    }
    let consumer = hexcab_bus::Detached::new(follow(brokers, topics).await?);
    loop {
        tokio::select! {
            () = stop.cancelled() => return Ok(()),
            message = consumer.recv() => if !print(&Record::from_message(&message?), format) { return Ok(()) },
        }
    }
}

fn topics(names: &[String]) -> anyhow::Result<Vec<String>> {
    if names.is_empty() {
        return Ok(topic::ALL.map(str::to_owned).to_vec());
    }
    let full = |name: &String| {
        let known = topic::ALL
            .into_iter()
            .find(|topic| topic == name || *topic == format!("hexcab.{name}.v1"));
        match known {
            Some(topic) => Ok(topic.to_owned()),
            None => bail!(
                "there is no topic {name}; choose one of {}",
                topic::ALL.join(", ")
            ),
        }
    };
    names.iter().map(full).collect()
}

/// Prints one event. Returns false when the reader of a pipe has ended, as in
/// `hexcab events tail | head`.
fn print(record: &Record, format: OutputFormat) -> bool {
    writeln!(
        std::io::stdout(),
        "{}",
        printable(&view::event(record, format))
    )
    .is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_topic_has_a_short_name() {
        assert_eq!(
            topics(&["trip".into(), topic::SURGE.into()]).unwrap(),
            [topic::TRIP, topic::SURGE]
        );
        assert_eq!(topics(&[]).unwrap().len(), topic::ALL.len());
        assert!(
            topics(&["trips".into()])
                .unwrap_err()
                .to_string()
                .contains("choose one of")
        );
    }
}
