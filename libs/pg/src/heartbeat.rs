//! Detects that the machine of the Postgres server has disappeared without closing its connections,
//! for example after a power failure.
//!
//! TCP reports this after about 15 minutes, and never to a caller whose statement had already
//! arrived. sqlx offers neither TCP keepalive nor a time limit for responses. So callers would hold
//! all connections of the pool, also when the server is back or a replica has taken over.
//!
//! Therefore [`crate::Pg::watch`] has two connections of its own. It sends a regular request on the
//! first. If one of them gets no response although the server accepts new connections, the process
//! ends. Its successor opens new connections.
//!
//! A machine that returns within half a minute rejects the next request, because it does not know
//! the connection. But a caller who only waits for a response sends nothing, and learns nothing. So
//! the second connection waits like such a caller when the first one has ended. If it does not
//! notice its own end, the process ends, too.

use std::{pin::pin, time::Duration};

use sqlx::{
    Connection as _, Executor as _, PgConnection, PgPool,
    postgres::{PgListener, PgPoolOptions},
};
use tokio::time::{sleep, timeout};

use crate::breaker::Breaker;

/// Time without a response after which a connection counts as lost. Postgres cancels statements
/// much earlier. Short interruptions of the network do no harm, because TCP repeats what was lost.
pub const SILENCE_MAX: Duration = Duration::from_secs(30);
/// The server gives up a silent connection soon after [`SILENCE_MAX`], too. By default it keeps the
/// session for two hours, and with it the lock of the relay, so that no event would be published.
pub const SERVER_KEEPALIVE: [(&str, &str); 4] = [
    ("tcp_keepalives_idle", "15s"),
    ("tcp_keepalives_interval", "5s"),
    ("tcp_keepalives_count", "4"),
    // Keepalives are not sent while a response is unacknowledged.
    ("tcp_user_timeout", "35s"),
];
/// Pause between two requests, and before a new connection.
const INTERVAL: Duration = Duration::from_secs(5);
/// A server that stops closes all its connections within this time.
const CLOSED_WITHIN: Duration = Duration::from_secs(5);
/// Any statement that needs no table.
const REQUEST: &str = "SELECT 1";

/// Returns when connections were lost without being closed, and the server accepts new ones.
pub async fn until_lost(pool: &PgPool, breaker: &Breaker, silence_max: Duration) {
    loop {
        if let Ok(connection) = pool.acquire().await
            && let Ok(waiting) = waiting_connection(breaker).await
            && is_lost(connection.detach(), waiting, breaker, silence_max).await
        {
            return;
        }
        sleep(INTERVAL).await;
    }
}

/// Opens a connection that can wait for the server without a request. Only those that listen for
/// notifications can.
async fn waiting_connection(breaker: &Breaker) -> Result<PgListener, sqlx::Error> {
    let own_pool = PgPoolOptions::new()
        .max_connections(1)
        .max_lifetime(None)
        .idle_timeout(None)
        .connect_with(breaker.server().clone())
        .await?;
    let mut listener = PgListener::connect_with(&own_pool).await?;
    // A silent reconnection would hide the loss that this connection exists to notice.
    listener.eager_reconnect(false);
    Ok(listener)
}

/// Uses the connections until one ends. Returns false if callers with other connections get an
/// error, too.
async fn is_lost(
    mut connection: PgConnection,
    mut waiting: PgListener,
    breaker: &Breaker,
    silence_max: Duration,
) -> bool {
    loop {
        {
            let mut response = pin!(connection.ping());
            match timeout(silence_max, &mut response).await {
                Ok(Ok(())) => {}
                Ok(Err(_)) => return is_unnoticed(waiting, breaker, silence_max).await,
                // The server or this process may have been suspended. Then the response arrives
                // first.
                Err(_) => tokio::select! {
                    biased;
                    Ok(()) = &mut response => {}
                    () = breaker.probe() => return true,
                },
            }
        }
        // Some routers forget a connection that carries no data.
        if !answers(&mut waiting, silence_max).await {
            return false;
        }
        sleep(INTERVAL).await;
    }
}

/// Whether a connection has ended without being closed. Returns when the server accepts new ones.
async fn is_unnoticed(mut waiting: PgListener, breaker: &Breaker, silence_max: Duration) -> bool {
    if timeout(CLOSED_WITHIN, waiting.try_recv()).await.is_ok() {
        return false;
    }
    // Perhaps only the other connection was closed, and this one still works.
    if answers(&mut waiting, silence_max).await {
        return false;
    }
    breaker.probe().await;
    true
}

async fn answers(waiting: &mut PgListener, silence_max: Duration) -> bool {
    let answer = timeout(silence_max, waiting.execute(REQUEST)).await;
    answer.is_ok_and(|answer| answer.is_ok())
}

#[cfg(test)]
mod tests {
    use hexcab_chassis::Secret;
    use hexcab_proxy::{Mode, Proxy};
    use hexcab_testkit::{TEST_TIMEOUT, TestDb, within_timeout};

    use super::*;
    use crate::{Pg, PgConfig, connect_options};

    #[tokio::test]
    async fn a_silent_connection_is_lost_when_the_server_accepts_new_ones() {
        let db = TestDb::create("silent").await;
        let server = connect_options(&db.url()).unwrap();
        let address = format!("{}:{}", server.get_host(), server.get_port());
        let any_port = "127.0.0.1:0".parse().unwrap();
        let proxy = Proxy::start(any_port, address.parse().unwrap())
            .await
            .unwrap();
        let through_proxy = db.url().replace(&address, &proxy.addr().to_string());
        let config = PgConfig {
            url: Secret::new(through_proxy),
            acquire_timeout_ms: TEST_TIMEOUT.as_millis() as u64,
            ..PgConfig::default()
        };
        let pg = Pg::connect(&config, "test").await.unwrap();

        // The open connection carries no data and is not closed. New ones go to the server
        // directly.
        proxy.set(Mode::HalfOpen);
        let breaker = Breaker::new(server).unwrap();
        within_timeout(until_lost(&pg.pool, &breaker, Duration::from_millis(100))).await;
    }

    #[tokio::test]
    async fn the_server_ends_a_silent_session_within_a_minute() {
        let db = TestDb::create("keepalive").await;
        let config = PgConfig {
            url: Secret::new(db.url()),
            acquire_timeout_ms: TEST_TIMEOUT.as_millis() as u64,
            ..PgConfig::default()
        };
        let pg = Pg::connect(&config, "test").await.unwrap();
        let mut session = pg.session().await.unwrap();
        let silence_s: i32 = sqlx::query_scalar(
            "SELECT current_setting('tcp_keepalives_idle')::int
                  + current_setting('tcp_keepalives_interval')::int * current_setting('tcp_keepalives_count')::int",
        )
        .fetch_one(&mut session)
        .await
        .unwrap();
        assert!((31..60).contains(&silence_s), "{silence_s}");
    }

    /// A proxy that a test can cut, and the way to the server through it.
    async fn proxied(db: &TestDb) -> (Proxy, Breaker) {
        let server = connect_options(&db.url()).unwrap();
        let address = format!("{}:{}", server.get_host(), server.get_port());
        let any_port = "127.0.0.1:0".parse().unwrap();
        let proxy = Proxy::start(any_port, address.parse().unwrap())
            .await
            .unwrap();
        let through_proxy = server.port(proxy.addr().port());
        (proxy, Breaker::new(through_proxy).unwrap())
    }

    /// The server's machine lost its power and is back before anybody waits for half a minute. It
    /// rejects requests on the old connections, and says nothing to those who wait.
    #[tokio::test]
    async fn callers_who_wait_for_a_restarted_machine_are_noticed() {
        let db = TestDb::create("restarted").await;
        let loses = async |is_closed: bool, is_silent: bool| {
            let (first, to_first) = proxied(&db).await;
            let (second, to_second) = proxied(&db).await;
            let connection = PgConnection::connect_with(to_first.server()).await.unwrap();
            let waiting = waiting_connection(&to_second).await.unwrap();
            first.cut();
            if is_closed {
                second.cut();
            }
            if is_silent {
                second.set(Mode::HalfOpen);
            }
            // A connection that works may answer late on a busy machine.
            let silence_max = if is_silent {
                Duration::from_secs(1)
            } else {
                TEST_TIMEOUT
            };
            let lost = is_lost(connection, waiting, &to_first, silence_max);
            within_timeout(lost).await
        };
        let (restarted, stopped, only_one) =
            tokio::join!(loses(false, true), loses(true, false), loses(false, false));
        assert_eq!((restarted, stopped, only_one), (true, false, false));
    }
}
