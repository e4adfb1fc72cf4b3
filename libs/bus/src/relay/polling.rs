//! Decides when a relay reads the outbox.
//!
//! It reads when its own process has committed an event. The events of other replicas it finds only
//! by polling, so it polls more often while another replica exists. Each replica has a relay, and a
//! relay on standby shows itself with a shared advisory lock.

use std::{collections::HashSet, time::Duration};

use sqlx::PgConnection;
use tokio::{
    sync::watch,
    time::{Instant, sleep_until, timeout},
};
use uuid::Uuid;

use crate::outbox::expected::ExpectedEvents;

/// The key of the lock that relays on standby share: "hexstand" in ASCII.
const STANDBY_LOCK: i64 = 0x6865_7873_7461_6e64;
const STANDBY_CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// With other replicas, an outbox that was empty for this long is read less often.
const QUIET_AFTER: Duration = Duration::from_secs(1);
const QUIET_PAUSE: Duration = Duration::from_millis(250);
/// While an event of this process is missing, the pause is this part of its age. An older open
/// transaction can hide it after its commit.
const PAUSE_DIVISOR: u32 = 2;
/// The longest pause. Commands such as `republish` change the outbox without a signal.
const PAUSE_MAX: Duration = Duration::from_secs(1);

pub struct Polling {
    shortest_pause: Duration,
    expected: ExpectedEvents,
    commits: watch::Receiver<Instant>,
    last_read: Instant,
    last_event: Instant,
    has_standby: bool,
    check_standby_at: Instant,
}

impl Polling {
    pub fn new(shortest_pause: Duration, commits: watch::Receiver<Instant>) -> Self {
        Self {
            shortest_pause,
            expected: ExpectedEvents::of_process().clone(),
            commits,
            last_read: Instant::now(),
            last_event: Instant::now(),
            has_standby: false,
            check_standby_at: Instant::now(),
        }
    }

    pub fn begin_read(&mut self) {
        self.last_read = Instant::now();
    }

    pub fn published(&mut self, events: &HashSet<Uuid>) {
        self.last_event = Instant::now();
        self.expected.remove(|id| events.contains(id));
    }

    /// Finds out whether another replica exists, unless that was done a moment ago. If one does,
    /// this relay loses its lock after a silence of `silence_max_ms`.
    pub async fn look_for_standby(
        &mut self,
        connection: &mut PgConnection,
        silence_max_ms: u32,
    ) -> sqlx::Result<()> {
        if Instant::now() < self.check_standby_at {
            return Ok(());
        }
        let has_standby = has_standby(connection).await?;
        if has_standby != self.has_standby {
            limit_silence(connection, if has_standby { silence_max_ms } else { 0 }).await?;
        }
        self.has_standby = has_standby;
        self.check_standby_at = Instant::now() + STANDBY_CHECK_INTERVAL;
        Ok(())
    }

    /// Waits until the next read is due. Reads begin at least the shortest pause apart, so that
    /// the batches grow with the load.
    pub async fn wait(&mut self) {
        let poll = self.poll_interval(self.last_event.elapsed());
        let _ = timeout(poll, self.until_committed()).await;
        sleep_until(self.last_read + self.shortest_pause).await;
    }

    /// Returns when an event of this process may have become visible.
    async fn until_committed(&mut self) {
        let created = self.expected.oldest().await;
        let since = created.max(self.last_read);
        let pause = (created.elapsed() / PAUSE_DIVISOR).max(self.shortest_pause);
        let _ = timeout(pause, self.commits.wait_for(|at| *at > since)).await;
    }

    fn poll_interval(&self, empty_for: Duration) -> Duration {
        if !self.has_standby {
            PAUSE_MAX
        } else if empty_for > QUIET_AFTER {
            QUIET_PAUSE
        } else {
            Duration::ZERO
        }
    }
}

pub async fn begin_standby(connection: &mut PgConnection) -> sqlx::Result<()> {
    sqlx::query("SELECT pg_advisory_lock_shared($1)")
        .bind(STANDBY_LOCK)
        .execute(connection)
        .await?;
    Ok(())
}

pub async fn end_standby(connection: &mut PgConnection) -> sqlx::Result<()> {
    sqlx::query("SELECT pg_advisory_unlock_shared($1)")
        .bind(STANDBY_LOCK)
        .execute(connection)
        .await?;
    Ok(())
}

/// Postgres then ends the session of a process that hangs or has vanished, which frees its lock. A
/// working relay reads at least once a second. 0 is no limit. Postgres 13 lacks the setting.
async fn limit_silence(connection: &mut PgConnection, silence_max_ms: u32) -> sqlx::Result<()> {
    sqlx::query(
        "SELECT set_config(name, $1, false) FROM pg_settings WHERE name = 'idle_session_timeout'",
    )
    .bind(silence_max_ms.to_string())
    .execute(connection)
    .await?;
    Ok(())
}

async fn has_standby(connection: &mut PgConnection) -> sqlx::Result<bool> {
    sqlx::query_scalar("SELECT NOT pg_try_advisory_xact_lock($1)")
        .bind(STANDBY_LOCK)
        .fetch_one(connection)
        .await
}

#[cfg(test)]
mod tests {
    use hexcab_testkit::{TestDb, within_timeout};
    use tokio::time::sleep;

    use super::{super::try_lock, *};

    const SHORTEST: Duration = Duration::from_millis(20);

    fn polling() -> (Polling, watch::Sender<Instant>) {
        let (committed, commits) = watch::channel(Instant::now());
        let polling = Polling {
            expected: ExpectedEvents::default(),
            ..Polling::new(SHORTEST, commits)
        };
        (polling, committed)
    }

    /// The milliseconds from one read to the next.
    async fn pause_ms(polling: &mut Polling) -> u128 {
        polling.begin_read();
        polling.wait().await;
        polling.last_read.elapsed().as_millis()
    }

    #[tokio::test(start_paused = true)]
    async fn an_empty_outbox_is_read_more_often_while_another_replica_exists() {
        let (mut polling, _committed) = polling();
        assert_eq!(pause_ms(&mut polling).await, 1_000);
        assert_eq!(pause_ms(&mut polling).await, 1_000);
        polling.has_standby = true;
        assert_eq!(pause_ms(&mut polling).await, 250);
        polling.published(&HashSet::new());
        assert_eq!(pause_ms(&mut polling).await, 20);
    }

    #[tokio::test(start_paused = true)]
    async fn the_commit_of_an_event_causes_one_read() {
        let (mut polling, committed) = polling();
        let expected = polling.expected.clone();
        let id = Uuid::from_u128(1);
        let write = async {
            sleep(Duration::from_millis(100)).await;
            committed.send_replace(Instant::now());
            sleep(Duration::from_millis(100)).await;
            expected.add(id);
            sleep(Duration::from_millis(3)).await;
            committed.send_replace(Instant::now());
        };
        assert_eq!(tokio::join!(pause_ms(&mut polling), write).0, 203);
        polling.published(&HashSet::from([id]));
        assert_eq!(pause_ms(&mut polling).await, 1_000);
    }

    #[tokio::test(start_paused = true)]
    async fn a_missing_event_is_looked_for_less_and_less_often() {
        let (mut polling, _committed) = polling();
        polling.expected.add(Uuid::from_u128(1));
        let mut pauses = Vec::new();
        for _ in 0..12 {
            pauses.push(pause_ms(&mut polling).await);
        }
        assert_eq!(pauses[..5], [20, 20, 20, 30, 45]);
        assert_eq!(pauses[11], 1_000, "it was rolled back");
    }

    #[tokio::test]
    async fn the_active_relay_sees_a_relay_on_standby() {
        let db = TestDb::create("standby").await;
        let pg = db.connect().await;
        let mut active = pg.session().await.unwrap();
        let mut standby = pg.session().await.unwrap();
        assert!(!has_standby(&mut active).await.unwrap());
        begin_standby(&mut standby).await.unwrap();
        assert!(has_standby(&mut active).await.unwrap());
        end_standby(&mut standby).await.unwrap();
        assert!(!has_standby(&mut active).await.unwrap());
    }

    #[tokio::test]
    async fn a_silent_relay_loses_its_lock_only_to_another_replica() {
        let db = TestDb::create("silent_relay").await;
        let pg = db.connect().await;
        let mut active = pg.session().await.unwrap();
        let mut standby = pg.session().await.unwrap();
        assert!(try_lock(&mut active).await.unwrap());
        polling().0.look_for_standby(&mut active, 1).await.unwrap();
        sleep(SHORTEST).await;
        assert!(!try_lock(&mut standby).await.unwrap());

        begin_standby(&mut standby).await.unwrap();
        polling()
            .0
            .look_for_standby(&mut active, 1_000)
            .await
            .unwrap();
        within_timeout(async {
            while !try_lock(&mut standby).await.unwrap() {
                sleep(SHORTEST).await;
            }
        })
        .await;
    }
}
