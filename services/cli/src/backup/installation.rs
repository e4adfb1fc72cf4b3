//! Tells apart the installations whose backups are in the same folder.

use hexcab_types::Timestamp;
use hexcab_verify::has_table;
use serde::{Deserialize, Serialize};

use super::server::Server;

/// When the tables of a database were created.
const CREATED: &str = "SELECT min(installed_on) FROM _sqlx_migrations";
/// The cities that the services have prices for.
const CITIES: &str = "SELECT DISTINCT city FROM fare_policies ORDER BY city";

/// The databases of one or several cities that run together.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Installation {
    /// When its first table was created (real time). It identifies the installation, also on
    /// another machine after a restore, because the databases contain it.
    pub created_at: Timestamp,
    pub cities: Vec<String>,
}

impl Installation {
    /// Reads it from these databases of a server. Returns `None` if they have no tables of hexcab.
    pub async fn read(server: &Server, databases: &[&str]) -> anyhow::Result<Option<Self>> {
        let mut created_at = None;
        let mut cities = Vec::new();
        for database in databases {
            let mut connection = server.connect(database).await?;
            if has_table(&mut connection, "_sqlx_migrations").await? {
                let created: Option<Timestamp> = sqlx::query_scalar(CREATED)
                    .fetch_one(&mut connection)
                    .await?;
                created_at = created_at.into_iter().chain(created).min();
            }
            if has_table(&mut connection, "fare_policies").await? {
                cities = sqlx::query_scalar(CITIES)
                    .fetch_all(&mut connection)
                    .await?;
            }
        }
        Ok(created_at.map(|created_at| Self { created_at, cities }))
    }
}
