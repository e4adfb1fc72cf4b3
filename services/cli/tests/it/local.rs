//! Tests Apache Kafka in the local stack. The test is skipped with a message when Kafka is not
//! installed (`./dev setup local`).

use std::time::Instant;

use hexcab_bus::{BusConfig, topic};
use hexcab_pg::embedded::Durability;
use hexcab_stack::{
    kafka::{
        NAME, Topics,
        local::{Installed, Node},
        topics::{self, NewTopics},
    },
    process::{Fault, Process as _},
};
use hexcab_testkit::eventually;
use rdkafka::{
    admin::{
        AdminClient, AdminOptions, ConfigSource, NewTopic, ResourceSpecifier, TopicReplication,
        TopicResult,
    },
    client::DefaultClientContext,
    types::RDKafkaErrorCode::TopicAlreadyExists,
};

use crate::stores::StoresUnderTest;

type Admin = AdminClient<DefaultClientContext>;

async fn stores() -> Option<StoresUnderTest> {
    let installed = match Installed::find() {
        Ok(installed) => installed,
        Err(missing) => {
            hexcab_fixtures::skip(format_args!("{missing:#}"));
            return None;
        }
    };
    let stores = StoresUnderTest::new(|dir, ports, _postgres, log| {
        let node = Node {
            client_port: ports.take(None).unwrap(),
            controller_port: ports.take(None).unwrap(),
            password: None,
            durability: Durability::Test,
        };
        let child = installed.child(&dir.join(NAME), &node, log).unwrap();
        (child, Topics::CreatedByLauncher, node.client_port)
    });
    Some(stores.await)
}

/// One Kafka serves both parts, because its start takes longer than they do.
#[tokio::test(flavor = "multi_thread")]
async fn kafka_gets_its_topics_and_keeps_its_events() {
    let Some(stores) = stores().await else { return };
    existing_topics_for_dead_letters_get_a_retention(stores.kafka.bootstrap()).await;
    events_outlast_a_kill_and_a_pause(&stores).await;
    stores.stop().await;
}

async fn own_settings(admin: &Admin, topic: &str) -> Option<Vec<String>> {
    let resource = ResourceSpecifier::Topic(topic);
    let options = AdminOptions::new();
    let mut described = admin.describe_configs([&resource], &options).await.ok()?;
    let entries = described.pop()?.ok()?.entries;
    let mut own: Vec<String> = entries
        .into_iter()
        .filter(|entry| entry.source == ConfigSource::DynamicTopic)
        .map(|entry| format!("{}={}", entry.name, entry.value.unwrap_or_default()))
        .collect();
    own.sort_unstable();
    Some(own)
}

async fn existing_topics_for_dead_letters_get_a_retention(brokers: &str) {
    let north = BusConfig {
        brokers: brokers.to_owned(),
        prefix: "north".parse().unwrap(),
        ..BusConfig::default()
    };
    let admin: Admin = north.client().create().unwrap();
    let options = AdminOptions::new();
    let [unset, chosen, missing] = [topic::TRIP, topic::PAYMENT, topic::IDENTITY]
        .map(|name| format!("north.{}", topic::dead_letters(name)));
    let one = |name| NewTopic::new(name, 1, TopicReplication::Fixed(1));
    let existing = [
        one(&unset).set("min.insync.replicas", "1"),
        one(&chosen).set("retention.ms", "-1"),
    ];
    let exists = |result: &TopicResult| matches!(result, Ok(_) | Err((_, TopicAlreadyExists)));
    eventually(async || {
        let created = admin.create_topics(&existing, &options).await.ok()?;
        created.iter().all(exists).then_some(())
    })
    .await;
    let kept = format!("retention.ms={}", topics::retention_ms(&unset));
    let expected = ["min.insync.replicas=1".to_owned(), kept];
    // Without a number of replicas, there are as many as brokers.
    for replicas in [None, Some(1)] {
        let new = NewTopics {
            replicas,
            ..NewTopics::LOCAL
        };
        topics::create_missing(&north, new).await.unwrap();
        // A broker learns from the controller that settings have changed.
        eventually(async || (own_settings(&admin, &unset).await? == expected).then_some(())).await;
        let of_chosen = eventually(|| own_settings(&admin, &chosen)).await;
        assert_eq!(of_chosen, ["retention.ms=-1"]);
    }
    let again = [one(&missing)];
    let created = admin.create_topics(&again, &options).await.unwrap();
    assert!(matches!(created[..], [Err((_, TopicAlreadyExists))]));
}

/// After a kill, Kafka still has its events and the consumers' offsets. A pause only delays the
/// events.
async fn events_outlast_a_kill_and_a_pause(stores: &StoresUnderTest) {
    stores.relay();
    let member = stores.consume();
    let tail = stores.tail().await;
    stores.write(0..200).await;
    member.until(0..200).await;
    tail.until(0..200).await;

    let begun = Instant::now();
    assert!(stores.kafka.child().inject_fault(Fault::Kill));
    stores.write(200..400).await;
    stores.until_restarts(1).await;
    member.until(0..400).await;
    tail.until(0..400).await;
    println!(
        "both consumers have received all events {:?} after the kill",
        begun.elapsed()
    );
    // No relay published the first events again, so they must come from Kafka's own data.
    stores.forget_outbox().await;
    let newcomer = stores.consume_as("newcomer");
    newcomer.until(0..400).await;

    assert!(stores.kafka.child().inject_fault(Fault::Stop));
    stores.write(400..500).await;
    assert!(stores.kafka.child().inject_fault(Fault::Continue));
    member.until(0..500).await;
    tail.until(0..500).await;
    assert_eq!(
        tail.assignments(),
        1,
        "the consumer continues at its old offset"
    );
    assert_eq!(stores.kafka.child().status().restarts, 1);
}
