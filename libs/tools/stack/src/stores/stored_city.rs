//! Refuses to start a city on the data of another one.
//!
//! The database decides, because it is also right for a restored folder and for one without
//! `options.toml`. Pricing stores the fares of its city at each start.

use std::path::Path;

use anyhow::{Context as _, bail};
use hexcab_verify::{database_url, has_table};
use sqlx::{Connection as _, PgConnection};

/// The city that is about to start.
pub(crate) struct Wanted<'a> {
    pub(crate) id: &'a str,
    /// Whether nobody has chosen it.
    pub(crate) is_default: bool,
}

/// Checks the data in the Postgres server of this folder.
pub(crate) async fn check(postgres: &str, dir: &Path, wanted: Wanted<'_>) -> anyhow::Result<()> {
    let stored = stored_ids(postgres)
        .await
        .context("cannot read which city the directory belongs to")?;
    compare(&stored, dir, &wanted)
}

async fn stored_ids(postgres: &str) -> anyhow::Result<Vec<String>> {
    let mut pricing = PgConnection::connect(&database_url(postgres, "pricing")).await?;
    let mut ids = Vec::new();
    if has_table(&mut pricing, "fare_policies").await? {
        ids = sqlx::query_scalar("SELECT DISTINCT city FROM fare_policies ORDER BY city")
            .fetch_all(&mut pricing)
            .await?;
    }
    pricing.close().await?;
    Ok(ids)
}

/// A folder can have several cities if a release without this check has started the wrong one. The
/// user must then say which one is right.
fn compare(stored: &[String], dir: &Path, wanted: &Wanted<'_>) -> anyhow::Result<()> {
    let is_known = stored.iter().any(|id| id == wanted.id);
    let is_unclear = stored.len() > 1 && wanted.is_default;
    if stored.is_empty() || (is_known && !is_unclear) {
        return Ok(());
    }
    bail!(
        "{} has the data of the city {}, so {} was not started there. Give --city the directory whose city.toml has that id \
         (or the id of a built-in city), or choose an empty directory with --dir",
        dir.display(),
        stored.join(" and "),
        wanted.id
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_city_starts_only_in_an_empty_folder_or_in_its_own() {
        for (stored, id, is_default, starts) in [
            (&[][..], "sf", true, true),
            (&["sf"], "sf", true, true),
            (&["krems"], "krems", false, true),
            (&["krems"], "sf", true, false),
            (&["krems"], "sf", false, false),
            (&["krems", "sf"], "sf", true, false),
            (&["krems", "sf"], "krems", false, true),
        ] {
            let stored: Vec<String> = stored.iter().map(|id| (*id).to_owned()).collect();
            let result = compare(&stored, Path::new("/city"), &Wanted { id, is_default });
            assert_eq!(result.is_ok(), starts, "{id} on {stored:?}");
        }
    }
}
