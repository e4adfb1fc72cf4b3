//! Compares the replication of an existing keyspace with `store.replication`.
//!
//! `CREATE KEYSPACE IF NOT EXISTS` ignores a corrected setting. A difference is no error, because
//! an operator may have altered the keyspace on purpose.

use std::collections::BTreeMap;

use scylla::client::session::Session;

use super::{StoreConfig, StoreError};

type Options = BTreeMap<String, String>;

const CLASS: &str = "class";
/// In `NetworkTopologyStrategy`, the factor of each data centre that is not named.
const DEFAULT_FACTOR: &str = "replication_factor";

/// `None` if the keyspace does not exist.
pub(super) async fn read_existing(
    session: &Session,
    keyspace: &str,
) -> Result<Option<Options>, StoreError> {
    let query = "SELECT replication FROM system_schema.keyspaces WHERE keyspace_name = ?";
    let row = session
        .query_unpaged(query, (keyspace.to_lowercase(),))
        .await?
        .into_rows_result()
        .map_err(StoreError::invalid_response)?
        .maybe_first_row::<(Options,)>()
        .map_err(StoreError::invalid_response)?;
    Ok(row.map(|(options,)| options))
}

pub async fn warn_if_different(session: &Session, config: &StoreConfig) -> Result<(), StoreError> {
    let keyspace = &config.keyspace;
    if let Some(existing) = read_existing(session, keyspace).await?
        && !satisfies(&existing, &parse_options(&config.replication))
    {
        tracing::warn!(
            ?existing,
            setting = config.replication,
            "the keyspace exists with another replication than store.replication; to apply the \
             setting, run `DROP KEYSPACE {keyspace}` and migrate again. That deletes the tracks of the \
             last day, except from the snapshot that the store takes; `nodetool clearsnapshot` \
             removes it"
        );
    }
    Ok(())
}

/// Reads a CQL map such as `{'class': 'SimpleStrategy', 'replication_factor': 3}`.
fn parse_options(map: &str) -> Options {
    let unquote = |text: &str| text.trim_matches(['{', '}', '\'', ' ']).to_owned();
    map.split(',')
        .filter_map(|entry| entry.split_once(':'))
        .map(|(key, value)| (unquote(key), unquote(value)))
        .collect()
}

/// The store keeps the class with its Java package, and a factor for each data centre.
fn satisfies(existing: &Options, setting: &Options) -> bool {
    existing.iter().all(|(key, value)| {
        if key == CLASS {
            setting.get(CLASS).is_some_and(|name| value.ends_with(name))
        } else {
            setting.get(key).or(setting.get(DEFAULT_FACTOR)) == Some(value)
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_keyspace_satisfies_the_settings_that_would_have_created_it() {
        let existing = parse_options(
            "{'class': 'org.apache.cassandra.locator.NetworkTopologyStrategy', 'dc1': '3'}",
        );
        for (class, factors, expected) in [
            ("NetworkTopologyStrategy", "'replication_factor': 3", true),
            ("NetworkTopologyStrategy", "'dc1':'3'", true),
            ("NetworkTopologyStrategy", "'replication_factor': 1", false),
            ("NetworkTopologyStrategy", "'dc2': 3", false),
            ("SimpleStrategy", "'replication_factor': 3", false),
        ] {
            let setting = format!("{{'class': '{class}', {factors}}}");
            let is_satisfied = satisfies(&existing, &parse_options(&setting));
            assert_eq!(is_satisfied, expected, "{setting}");
        }
    }
}
