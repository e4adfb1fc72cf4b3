//! Tests Apache Kafka in the local stack. The test is skipped with a message when Kafka is not
//! installed (`./dev setup local`).

use std::time::Instant;

use hexcab_stack::{
    kafka::{
        NAME, Topics,
        local::{Installed, Ports},
    },
    process::{Fault, Process as _},
};

use crate::stores::StoresUnderTest;

async fn stores() -> Option<StoresUnderTest> {
    let installed = match Installed::find() {
        Ok(installed) => installed,
        Err(missing) => {
            hexcab_fixtures::skip(format_args!("{missing:#}"));
            return None;
        }
    };
    let stores = StoresUnderTest::new(|dir, ports, _postgres, log| {
        let own = Ports {
            clients: ports.take(None).unwrap(),
            controller: ports.take(None).unwrap(),
        };
        let child = installed.child(&dir.join(NAME), own, log).unwrap();
        (child, Topics::CreatedByLauncher, own.clients)
    });
    Some(stores.await)
}

/// After a kill, Kafka still has its events and the consumers' offsets. A pause only delays the
/// events.
#[tokio::test(flavor = "multi_thread")]
async fn kafka_keeps_its_events_after_a_kill_and_a_pause() {
    let Some(stores) = stores().await else { return };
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
    stores.stop().await;
}
