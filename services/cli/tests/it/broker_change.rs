//! A city moves from the built-in broker to Apache Kafka and back, and loses no event.

use std::path::Path;

use hexcab_bus::{dlq, topic};
use hexcab_chassis::Clock;
use hexcab_events::kafka::{Record, Writer, read_all};
use hexcab_stack::{
    child::terminate, folder::CityFile, kafka::local::Installed, processes::Processes,
};
use hexcab_testkit::{TEST_TIMEOUT, eventually};
use hexcab_verify::{Databases, across};
use nix::{
    sys::signal::{Signal, kill},
    unistd::Pid,
};
use tokio::process::Child;

use crate::launcher::{HEXCAB, command, run, wait_until_started};

const LETTER_FILE: &str = "dead-letters.json";

async fn start(dir: &Path, stack: &str, kafka: &Installed) -> (Child, CityFile) {
    let line = format!("up --no-fsync --stack {stack}");
    let mut up = command(Path::new(HEXCAB), dir, &line);
    up.env("HEXCAB_CACHE", kafka.jars().folder().parent().unwrap());
    wait_until_started(up, dir).await
}

async fn succeeds(dir: &Path, line: &str) -> String {
    let output = run(dir, line).await;
    assert!(output.status.success(), "{line}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

async fn unprocessed_events(city: &CityFile) -> usize {
    let mut databases = Databases::open(&city.postgres).await.unwrap();
    let counts = across::undelivered(&mut databases, Clock::system().now()).await;
    counts.unwrap().iter().map(|(_, count)| count).sum()
}

fn send(pid: Option<u32>, signal: Signal) {
    kill(Pid::from_raw(pid.unwrap().cast_signed()), signal).unwrap();
}

/// Takes a ride whose events reach the broker, but not notification. Then stops the city, and cuts
/// the power as soon as it has saved its dead letters.
async fn end_with_unprocessed_events(dir: &Path, mut launcher: Child, city: &CityFile) {
    send(city.services["notification"].pid, Signal::SIGSTOP);
    succeeds(dir, "ride").await;
    // The stop would wake a paused process, which would then handle the events.
    let processes = Processes::Launcher(city.control.clone());
    processes.take_down("notification").await.unwrap();
    assert!(unprocessed_events(city).await > 0);
    send(launcher.id(), Signal::SIGTERM);
    eventually(async || dir.join(LETTER_FILE).exists().then_some(())).await;
    launcher.kill().await.unwrap();
}

async fn until_all_are_processed(city: &CityFile) {
    eventually(async || (unprocessed_events(city).await == 0).then_some(())).await;
}

async fn write_dead_letter(city: &CityFile, reason: &str) {
    let headers = [(dlq::CONSUMER, "payment"), (dlq::REASON, reason)];
    let letter = Record {
        topic: topic::dead_letters(topic::TRIP),
        partition: 0,
        offset: 0,
        key: b"sf".to_vec(),
        payload: reason.into(),
        headers: headers
            .map(|(name, value)| (name.into(), value.into()))
            .into(),
    };
    let writer = Writer::new(&city.brokers_with_password()).unwrap();
    writer.write(&letter.topic, &letter).await.unwrap();
}

async fn until_dead_letters(dir: &Path, count: usize) {
    eventually(async || {
        let list = succeeds(dir, "events dlq list").await;
        let is_restored = !dir.join(LETTER_FILE).exists();
        (is_restored && list.ends_with(&format!("\n{count} dead letters\n"))).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn events_and_dead_letters_survive_the_move_to_kafka_and_back() {
    let kafka = match Installed::find() {
        Ok(installed) => installed,
        Err(missing) => return hexcab_fixtures::skip(format_args!("{missing:#}")),
    };
    let folder = tempfile::tempdir().unwrap();
    let dir = folder.path();

    let (launcher, city) = start(dir, "embedded", &kafka).await;
    write_dead_letter(&city, "on the built-in broker").await;
    end_with_unprocessed_events(dir, launcher, &city).await;

    let (launcher, city) = start(dir, "kafka", &kafka).await;
    until_all_are_processed(&city).await;
    let trips = || vec![topic::TRIP.to_owned()];
    assert!(
        !read_all(&city.brokers_with_password(), trips())
            .await
            .unwrap()
            .is_empty()
    );
    assert!(read_all(&city.brokers, trips()).await.is_err());
    until_dead_letters(dir, 1).await;
    write_dead_letter(&city, "on Kafka").await;
    end_with_unprocessed_events(dir, launcher, &city).await;

    let (mut launcher, city) = start(dir, "embedded", &kafka).await;
    until_all_are_processed(&city).await;
    assert!(!dir.join("kafka").exists());
    until_dead_letters(dir, 2).await;
    succeeds(dir, "verify").await;
    terminate(&mut launcher, TEST_TIMEOUT).await;
}
