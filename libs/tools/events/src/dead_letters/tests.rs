//! Tests with constructed dead letters, and with letters that a real consumer wrote to a real
//! broker.

use std::sync::Arc;

use async_trait::async_trait;
use hexcab_bus::{BusConfig, Consumer, Failure, Handler, Incoming, Outgoing, Producer};
use hexcab_chassis::{Readiness, Tasks};
use hexcab_stack::{kafka::topics, ports::Ports};
use hexcab_testkit::{Broker, eventually};
use hexcab_types::Timestamp;
use parking_lot::Mutex;

use super::*;

fn letter(offset: i64) -> Record {
    let headers = [
        ("ce_id", "7"),
        (dlq::REASON, "unreadable"),
        (dlq::TOPIC, topic::TRIP),
    ];
    Record {
        topic: topic::dead_letters(topic::TRIP),
        partition: 0,
        offset,
        key: b"sf".to_vec(),
        payload: b"x".to_vec(),
        headers: headers
            .map(|(key, value)| (key.to_owned(), value.as_bytes().to_vec()))
            .to_vec(),
    }
}

#[test]
fn a_marked_letter_is_not_open() {
    let done = Record {
        offset: 2,
        ..mark(&letter(0), Resolution::Dropped)
    };
    let all = DeadLetters::new(vec![letter(0), letter(1), done]);
    assert_eq!(all.open, [letter(1)]);
    let every = Letters {
        letters: Vec::new(),
        all: true,
    };
    assert_eq!(all.wanted(&every).unwrap(), [&letter(1)]);
    let problem = |name: &str| all.find(name).unwrap_err().to_string();
    assert_eq!(
        problem("hexcab.trip.v1.dlq:0:0"),
        "dead letter hexcab.trip.v1.dlq:0:0 was already dropped"
    );
    let other = problem("hexcab.trip.v1.dlq:0:9");
    assert!(
        other.contains("1 are open (hexcab.trip.v1.dlq:0:1"),
        "{other}"
    );
    let odd = problem("1");
    assert!(odd.contains("topic:partition:offset"), "{odd}");
}

#[test]
fn the_original_event_is_replayed() {
    let sent = original(&letter(0));
    assert_eq!(sent.headers, [("ce_id".to_owned(), b"7".to_vec())]);
    assert_eq!((sent.key, sent.payload), (b"sf".to_vec(), b"x".to_vec()));
}

#[test]
fn a_letter_is_replayed_to_its_original_topic() {
    let unnamed = Prefix::default();
    assert_eq!(origin(&letter(0), &unnamed).unwrap(), topic::TRIP);
    let bare = Record {
        headers: Vec::new(),
        ..letter(0)
    };
    assert_eq!(
        origin(&bare, &unnamed).unwrap(),
        topic::TRIP,
        "derived from the dead-letter topic"
    );
    let odd = Record {
        topic: "elsewhere.dlq".into(),
        ..bare
    };
    assert!(origin(&odd, &unnamed).is_err());
}

#[test]
fn a_letter_of_a_cell_is_replayed_to_the_topic_that_the_cell_reads() {
    let north: Prefix = "north".parse().unwrap();
    for (letters, original) in [
        ("north.hexcab.trip.v1.dlq", "north.hexcab.trip.v1"),
        ("north.hexcab.identity.v1.dlq", "hexcab.identity.v1"),
    ] {
        let letter = Record {
            topic: letters.into(),
            headers: vec![(dlq::TOPIC.to_owned(), original.into())],
            ..letter(0)
        };
        assert_eq!(origin(&letter, &north).unwrap(), original);
    }
}

/// A consumer that refuses events about the subjects in `refused`.
#[derive(Default)]
struct SelectiveHandler {
    refused: Mutex<Vec<String>>,
    taken: Mutex<Vec<Incoming>>,
}

#[async_trait]
impl Handler for SelectiveHandler {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        if self.refused.lock().contains(&event.subject) {
            return Err(Failure::Poison("no such trip".to_owned()));
        }
        // Events are delivered at least once. The inbox of a service ignores the copies, too.
        let mut taken = self.taken.lock();
        if taken.iter().all(|known| known.id != event.id) {
            taken.push(event.clone());
        }
        Ok(())
    }
}

/// A broker and a consumer, with dead letters about trips/1 and trips/2.
struct TestBroker {
    broker: Broker,
    handler: Arc<SelectiveHandler>,
    _tasks: Tasks,
}

impl TestBroker {
    async fn new() -> Self {
        let broker = Broker::start();
        for (topic, partitions) in topics::all() {
            broker.create_topic(&topic, partitions);
        }
        // The consumer must not lose its session on a busy machine: it would refuse events again,
        // and write more dead letters than the tests expect.
        let config = BusConfig {
            brokers: broker.brokers(),
            session_timeout_ms: 300_000,
            stands_still_ms: u32::MAX,
            ..BusConfig::default()
        };
        let handler = Arc::new(SelectiveHandler::default());
        let tasks = Tasks::new();
        handler
            .refused
            .lock()
            .extend(["trips/1".into(), "trips/2".into()]);
        let component = Readiness::new().component("kafka");
        let consumer = Consumer::new(
            &config,
            "payment",
            &[topic::TRIP],
            handler.clone(),
            component,
        );
        tasks.spawn("consumer", consumer.run(tasks.shutdown()));
        let producer = Producer::connect(&config).unwrap();
        for n in 0..3 {
            producer.publish(event(n)).await.unwrap();
        }
        let test = Self {
            broker,
            handler,
            _tasks: tasks,
        };
        test.until_open(2).await;
        test
    }

    async fn open(&self) -> Vec<Record> {
        DeadLetters::new(self.read(topic::dead_letters(topic::TRIP)).await).open
    }

    /// Reads a topic. Repeats this when the broker does not answer within the time limit of a
    /// command.
    async fn read(&self, topic: String) -> Vec<Record> {
        let brokers = self.broker.brokers();
        let topics = [topic];
        eventually(|| async { read_all(&brokers, topics.to_vec()).await.ok() }).await
    }

    async fn until_open(&self, count: usize) {
        eventually(|| async { (self.open().await.len() == count).then_some(()) }).await;
    }

    async fn run(&self, command: DlqCommand) -> anyhow::Result<()> {
        run(&self.broker.brokers(), command).await
    }

    fn taken(&self) -> Vec<String> {
        let taken = self.handler.taken.lock();
        taken.iter().map(|event| event.subject.clone()).collect()
    }
}

fn event(n: u32) -> Outgoing {
    Outgoing {
        topic: topic::TRIP,
        key: "sf".into(),
        kind: "hexcab.trip.v1.OfferMade".into(),
        source: "trip",
        subject: format!("trips/{n}"),
        time: Timestamp::UNIX_EPOCH,
        payload: vec![0xff],
        traceparent: Some("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01".into()),
    }
}

fn only(letter: &str) -> Letters {
    Letters {
        letters: vec![letter.to_owned()],
        all: false,
    }
}

const FIRST: &str = "hexcab.trip.v1.dlq:0:0";
const SECOND: &str = "hexcab.trip.v1.dlq:0:1";

#[tokio::test(flavor = "multi_thread")]
async fn a_replayed_letter_is_consumed_as_the_original_event_and_marked() {
    let test = TestBroker::new().await;
    let letter = view::letter(&test.open().await[0]);
    for part in [
        FIRST,
        "no such trip",
        "payment",
        "hexcab.trip.v1:1:1",
        "0af7651916cd43dd8448eb211c80319c",
        "cannot decode the payload as hexcab.trip.v1.TripEvent",
        "1 in hex: ff",
    ] {
        assert!(letter.contains(part), "{part} in {letter}");
    }
    let id = test.open().await[0].header("ce_id");
    test.handler.refused.lock().clear();
    test.run(DlqCommand::Replay(only(FIRST))).await.unwrap();
    eventually(|| async { (test.taken().len() == 2).then_some(()) }).await;
    assert_eq!(test.taken(), ["trips/0", "trips/1"]);
    {
        let taken = test.handler.taken.lock();
        assert_eq!(
            taken[1].id.to_string(),
            id,
            "the inbox recognises the event by its id"
        );
        assert_eq!(&taken[1].payload[..], [0xff]);
    }
    test.until_open(1).await;
    let again = test.run(DlqCommand::Replay(only(FIRST))).await.unwrap_err();
    assert_eq!(
        again.to_string(),
        format!("dead letter {FIRST} was already replayed")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_that_fails_again_becomes_a_new_letter() {
    let test = TestBroker::new().await;
    test.run(DlqCommand::Replay(only(SECOND))).await.unwrap();
    test.until_open(2).await;
    let open: Vec<String> = test.open().await.iter().map(Record::position).collect();
    // The consumer may refuse the event again before the old letter is marked, so either of them
    // can be the third record.
    let again = ["hexcab.trip.v1.dlq:0:2", "hexcab.trip.v1.dlq:0:3"];
    assert_eq!(open[0], FIRST);
    assert!(again.contains(&open[1].as_str()), "{open:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dropped_letter_is_not_replayed() {
    let test = TestBroker::new().await;
    test.handler.refused.lock().clear();
    test.run(DlqCommand::Drop(only(FIRST))).await.unwrap();
    test.until_open(1).await;
    let all = Letters {
        letters: Vec::new(),
        all: true,
    };
    test.run(DlqCommand::Drop(all.clone())).await.unwrap();
    test.until_open(0).await;
    test.run(DlqCommand::Replay(all)).await.unwrap();
    test.run(DlqCommand::List).await.unwrap();
    let gone = test
        .run(DlqCommand::Show {
            letter: SECOND.into(),
        })
        .await
        .unwrap_err();
    assert!(gone.to_string().contains("was already dropped"), "{gone}");
    let there = test.read(topic::TRIP.to_owned()).await;
    assert_eq!(there.len(), 3, "only the published events");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unreachable_broker_is_named_in_the_error() {
    let mut ports = Ports::default();
    let gone = format!("127.0.0.1:{}", ports.take(None).unwrap());
    let problem = run(&gone, DlqCommand::List).await.unwrap_err();
    let text = format!("{problem:#}");
    assert!(text.contains(&gone), "{text}");
}
