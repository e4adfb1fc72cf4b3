//! A reader of a log gets past chunks that are missing or damaged.

use hexcab_chassis::Clock;
use hexcab_location::store::{Layout, StoreConfig};
use hexcab_testkit::eventually;
use uuid::Uuid;

use super::{found, keyspace, tables::session, wait_for_store};
use crate::service::{CENTRE, Service, start};

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_and_a_damaged_chunk_do_not_hold_up_the_next() {
    let Some(store) = keyspace().await else {
        return;
    };
    let store = StoreConfig {
        layout: Layout::Log,
        ..store
    };
    let clock = Clock::manual(start());
    let mut writer = Service::with_store(store.clone(), clock.clone()).await;
    wait_for_store(&writer.endpoint).await;
    writer.report(vec![writer.ping(7)]).await;
    let session = session(&store.nodes).await;
    let keyspace = &store.keyspace;
    let chunk: Vec<u8> = eventually(|| async {
        let cql = format!("SELECT positions FROM {keyspace}.position_chunks");
        let answer = session.query_unpaged(cql, ()).await.ok()?;
        let (chunk,) = answer.into_rows_result().ok()?.maybe_first_row().ok()??;
        Some(chunk)
    })
    .await;
    writer.stop().await;

    // The only log that remains has no chunk 1, a damaged chunk 2, and the position in chunk 3.
    let log = Uuid::from_u128(1);
    let delete = format!("DELETE FROM {keyspace}.position_logs WHERE bucket = 0");
    session.query_unpaged(delete, ()).await.unwrap();
    let insert =
        format!("INSERT INTO {keyspace}.position_chunks (log, number, positions) VALUES (?, ?, ?)");
    for (number, bytes) in [(2_i64, vec![0xff]), (3, chunk)] {
        let values = (log, number, bytes);
        session
            .query_unpaged(insert.as_str(), values)
            .await
            .unwrap();
    }
    let reader = Service::with_store(store.clone(), clock).await;
    wait_for_store(&reader.endpoint).await;
    assert_eq!(found(&reader.client, CENTRE).await, []);
    let publish =
        format!("INSERT INTO {keyspace}.position_logs (bucket, log, newest) VALUES (0, ?, 3)");
    session.query_unpaged(publish, (log,)).await.unwrap();
    eventually(|| async { found(&reader.client, CENTRE).await.pop() }).await;
    reader.stop().await;
}
