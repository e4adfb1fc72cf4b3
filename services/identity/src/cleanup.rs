//! Once per hour: deletes codes that no limit counts any more, and sessions and photos that have
//! expired, repeats the events of erased accounts, and makes a new key for access tokens when it is
//! time.

use std::time::Duration;

use hexcab_chassis::{Clock, Periodic, Schedule, Tasks};
use hexcab_pg::PgError;
use hexcab_types::Timestamp;

use crate::{
    access,
    database::Database,
    drivers::store::DriverStore,
    operators::store::OperatorStore,
    privacy::store::PrivacyStore,
    sign_in::{
        domain::limits::{Interval, WINDOW_MAX},
        signing_keys::SigningKeys,
        store::SignInStore,
    },
};

/// Pause between two runs.
const INTERVAL: Duration = Duration::from_secs(3_600);
const DAY: Duration = Duration::from_secs(24 * 3_600);

/// The keys for access tokens, and how long each of them signs.
pub struct Rotation {
    pub keys: SigningKeys,
    /// How many days a key signs. 0 means that this task makes no new one.
    pub days: u32,
}

/// Cleans up at intervals. A run that fails is repeated an hour later.
pub fn start(store: Database, clock: Clock, rotation: Rotation, tasks: &Tasks) {
    let schedule = Schedule::every(INTERVAL).on(&clock).delayed();
    tasks.every(
        "cleanup",
        schedule,
        Cleanup {
            store,
            clock,
            rotation,
        },
    );
}

struct Cleanup {
    store: Database,
    clock: Clock,
    rotation: Rotation,
}

impl Periodic for Cleanup {
    async fn run_once(&mut self) {
        let Self {
            store,
            clock,
            rotation,
        } = self;
        if let Err(error) = store.delete_expired(clock.now()).await {
            let error = format!("{:#}", anyhow::Error::new(error));
            tracing::warn!(error, "old codes, sessions and photos were not deleted");
        }
        if let Err(error) = PrivacyStore::new(store.clone())
            .repeat_erasures(clock.now())
            .await
        {
            let error = format!("{:#}", anyhow::Error::new(error));
            tracing::warn!(error, "the events of erased accounts were not repeated");
        }
        if let Err(error) = rotation.keys.rotate_after(DAY * rotation.days).await {
            let error = format!("{:#}", anyhow::Error::new(error));
            tracing::warn!(error, "there is no new key for access tokens");
        }
    }
}

/// How long a repeated request about a driver is recognised.
const REQUESTS_KEPT: Duration = Duration::from_secs(24 * 3_600);

/// How long an expired link is kept, so that a repeated request gets the same answer.
const LINKS_KEPT: Duration = Duration::from_secs(24 * 3_600);

impl Database {
    /// Deletes codes that no limit counts any more, sessions that have expired, position keys that
    /// have ended, old work and photos of drivers, and the ids of old requests.
    pub async fn delete_expired(&self, now: Timestamp) -> Result<(), PgError> {
        let counted_from = now - WINDOW_MAX;
        self.pg
            .single_statement("identity.delete_codes", || {
                sqlx::query("DELETE FROM codes WHERE create_time < $1").bind(counted_from)
            })
            .await?;
        // After the codes, because the trigger of their deletion writes these rows.
        self.pg
            .single_statement("identity.delete_code_counts", || {
                sqlx::query("DELETE FROM code_counts WHERE begin_time < $1")
                    .bind(counted_from - Interval::LENGTH)
            })
            .await?;
        self.pg
            .single_statement("identity.delete_sessions", || {
                sqlx::query("DELETE FROM sessions WHERE expire_time < $1").bind(now)
            })
            .await?;
        self.pg
            .single_statement("identity.delete_links", || {
                sqlx::query("DELETE FROM operator_links WHERE expire_time < $1")
                    .bind(now - LINKS_KEPT)
            })
            .await?;
        access::store::delete_old_changes(self).await?;
        let operators = OperatorStore::new(self.clone());
        let drivers = DriverStore::new(self.clone());
        operators.delete_old_tries(now).await?;
        operators.delete_old_challenges(now).await?;
        operators.delete_old_single_sign_ons(now).await?;
        PrivacyStore::new(self.clone())
            .delete_old_exports(now)
            .await?;
        drivers.delete_ended_position_keys(now).await?;
        drivers.delete_old_work(now).await?;
        drivers.delete_old_vehicle_uses(now).await?;
        SignInStore::new(self.clone())
            .delete_old_installations(now)
            .await?;
        self.pg
            .single_statement("identity.delete_requests", || {
                sqlx::query("DELETE FROM requests WHERE asked_at < $1").bind(now - REQUESTS_KEPT)
            })
            .await?;
        drivers.delete_old_photos(now).await
    }
}
