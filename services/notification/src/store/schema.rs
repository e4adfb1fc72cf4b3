//! Creates the tables: the functions for months, the inbox, and then notification's own.

use hexcab_pg::{Pg, PgConfig, PgError, months};
use sqlx::migrate::Migrator;

/// The migrations of the service's own tables.
pub static MIGRATOR: Migrator = sqlx::migrate!("./migrations");
/// The name that the connections show in Postgres.
const SERVICE: &str = "notification";

/// Creates or updates all tables.
pub async fn migrate(pg: &Pg) -> Result<(), PgError> {
    months::migrate(pg).await?;
    hexcab_bus::migrate(pg).await?;
    pg.migrate(&MIGRATOR).await
}

/// Connects the service at its start. Depending on `migrate_at_start`, creates or updates the
/// tables, or waits until another process has done so.
pub(crate) async fn connect(config: &PgConfig) -> Result<Pg, PgError> {
    let months = months::migrator();
    let bus = hexcab_bus::migrator();
    let pg = Pg::connect_service(config, SERVICE, &[&months, &bus, &MIGRATOR]).await?;
    if config.migrate_at_start {
        migrate(&pg).await?;
    }
    Ok(pg)
}

/// Runs `hexcab service notification migrate`.
pub async fn connect_and_migrate(config: &PgConfig) -> Result<(), PgError> {
    migrate(&Pg::connect_to_migrate(config, SERVICE).await?).await
}
