//! Applies migrations, or waits until `hexcab-… migrate` has applied them.
//!
//! A service that does not migrate waits for the server and the tables without a time limit, and
//! logs what is missing. It accepts a database with additional migrations, because a newer version
//! may be rolling out.

use std::{collections::HashMap, time::Duration};

use hexcab_telemetry::with_causes;
use sqlx::{
    Connection as _,
    migrate::{Migrate as _, MigrateError, Migrator},
};
use tokio::time::Instant;

use crate::{Pg, PgConfig, PgError, error::LOCK_NOT_AVAILABLE};

/// Pause between two checks.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Pause between two equal log lines.
const LOG_INTERVAL: Duration = Duration::from_secs(10);
/// How long `migrate` waits for the server.
const SERVER_WAIT_MAX: Duration = Duration::from_secs(60);
/// The `application_name` of a session that migrates. The relays of outboxes do not wait for its
/// transactions, so a migration must not write events.
pub const MIGRATION_SESSION: &str = "hexcab migration";
/// Settings of a session that migrates. Without the check of the connection, the server would
/// finish the statement of a killed process, and keep its locks until then.
const SETTINGS: &str = "
    SELECT set_config('application_name', $1, false), set_config('statement_timeout', '0', false),
           set_config('idle_in_transaction_session_timeout', '0', false),
           set_config('client_connection_check_interval', '2s', false)";
const UNDEFINED_TABLE: &str = "42P01";

impl Pg {
    /// Applies the service's migrations. When several replicas do this, one migrates and the others
    /// wait.
    ///
    /// Statements have no time limit. But a statement that does not get its lock within
    /// `lock_timeout` fails, and its migration is retried: while it waited, all later queries on
    /// the table would wait, too.
    ///
    /// A database that a newer version has migrated is left as it is, so that the earlier version
    /// can be started again.
    ///
    /// # Errors
    /// If a migration fails, or if the database has different migrations.
    pub async fn migrate(&self, migrator: &Migrator) -> Result<(), PgError> {
        let mut wait = Wait::default();
        loop {
            // Detached from the pool: after a failure the session may still hold sqlx's migration
            // lock.
            let mut connection = self.pool().acquire().await?.detach();
            let settings = sqlx::query(SETTINGS).bind(MIGRATION_SESSION);
            settings.execute(&mut connection).await?;
            let migrated = migrator.run_direct(None, &mut connection, false).await;
            let _ = connection.close().await;
            match migrated {
                Err(error) if sqlstate(&error).as_deref() == Some(LOCK_NOT_AVAILABLE) => {
                    wait.log_and_sleep(&with_causes(&error)).await;
                }
                Err(MigrateError::VersionMissing(version))
                    if migrator.iter().all(|known| known.version < version)
                        && self.missing_migration(&[migrator]).await?.is_none() =>
                {
                    tracing::info!(
                        database = self.database(),
                        version,
                        "a newer version of this service has migrated the database"
                    );
                    return Ok(());
                }
                migrated => return Ok(migrated?),
            }
        }
    }

    /// Connects in order to migrate. Waits up to 60 s for the server.
    ///
    /// # Errors
    /// If the URL is invalid or the server does not answer in time.
    pub async fn connect_to_migrate(config: &PgConfig, application: &str) -> Result<Self, PgError> {
        let begun = Instant::now();
        let mut wait = Wait::default();
        loop {
            match Self::connect(config, application).await {
                Err(error) if error.is_temporary() && begun.elapsed() < SERVER_WAIT_MAX => {
                    wait.log_and_sleep(&with_causes(&error)).await;
                }
                tried => return tried,
            }
        }
    }

    /// Connects a service at its start. If `migrate_at_start` is on, the caller migrates
    /// afterwards. Otherwise see [`Pg::connect_migrated`].
    ///
    /// # Errors
    /// If the URL is invalid, if the server does not answer, or if the database has different
    /// migrations.
    pub async fn connect_service(
        config: &PgConfig,
        application: &str,
        schema: &[&Migrator],
    ) -> Result<Self, PgError> {
        if config.migrate_at_start {
            Self::connect(config, application).await
        } else {
            Self::connect_migrated(config, application, schema).await
        }
    }

    /// Connects when the server answers and its database has these migrations. Waits without a time
    /// limit.
    ///
    /// # Errors
    /// If the URL is invalid, or if an applied migration differs from the one with the same number
    /// here.
    pub async fn connect_migrated(
        config: &PgConfig,
        application: &str,
        schema: &[&Migrator],
    ) -> Result<Self, PgError> {
        let mut wait = Wait::default();
        loop {
            let looked = async {
                let pg = Self::connect(config, application).await?;
                let missing_migration = pg.missing_migration(schema).await?;
                Ok((pg, missing_migration))
            };
            let reason = match looked.await {
                Ok((pg, None)) => return Ok(pg),
                Ok((pg, Some(missing_migration))) => {
                    format!(
                        "database {} {missing_migration}; run `migrate` of this service",
                        pg.database()
                    )
                }
                Err(error) if PgError::is_temporary(&error) => with_causes(&error),
                Err(error) => return Err(error),
            };
            wait.log_and_sleep(&reason).await;
        }
    }

    /// The first missing migration, as the end of a sentence.
    async fn missing_migration(&self, schema: &[&Migrator]) -> Result<Option<String>, PgError> {
        let mut connection = self.pool().acquire().await?;
        for migrator in schema {
            let applied = match connection
                .list_applied_migrations(&migrator.table_name)
                .await
            {
                Err(error) if sqlstate(&error).as_deref() == Some(UNDEFINED_TABLE) => Vec::new(),
                applied => applied?,
            };
            let applied: HashMap<i64, _> = applied
                .into_iter()
                .map(|there| (there.version, there.checksum))
                .collect();
            for wanted in migrator.iter() {
                match applied.get(&wanted.version) {
                    None => {
                        let version = wanted.version;
                        let name = &wanted.description;
                        return Ok(Some(format!("lacks migration {version} ({name})")));
                    }
                    Some(checksum) if *checksum != wanted.checksum => {
                        return Err(MigrateError::VersionMismatch(wanted.version).into());
                    }
                    Some(_) => {}
                }
            }
        }
        Ok(None)
    }
}

/// The SQLSTATE of a failed migration, if the server sent one.
fn sqlstate(error: &MigrateError) -> Option<String> {
    let sql = std::error::Error::source(error)?.downcast_ref::<sqlx::Error>()?;
    Some(sql.as_database_error()?.code()?.into_owned())
}

impl PgError {
    /// Whether a later attempt can succeed. An invalid URL or a different schema stays an error.
    fn is_temporary(&self) -> bool {
        match self {
            Self::Sql(sqlx::Error::Configuration(_))
            | Self::Migrate(_)
            | Self::RequestIdReused
            | Self::RequestInFlight => false,
            Self::Sql(_) | Self::Contended { .. } | Self::OutcomeUnknown(_) => true,
        }
    }
}

/// Pauses between attempts and logs the reason from time to time.
#[derive(Default)]
struct Wait {
    logged: Option<(String, Instant)>,
}

impl Wait {
    async fn log_and_sleep(&mut self, reason: &str) {
        let is_repeated = self
            .logged
            .as_ref()
            .is_some_and(|(logged, at)| logged == reason && at.elapsed() < LOG_INTERVAL);
        if !is_repeated {
            tracing::warn!(reason, "waiting for Postgres");
            self.logged = Some((reason.to_owned(), Instant::now()));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
