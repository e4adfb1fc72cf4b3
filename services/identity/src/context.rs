//! What every capability is started with.

use hexcab_chassis::Clock;

use crate::{config::Config, database::Database, domain::hash_key::HashKey};

pub struct Context {
    pub config: Config,
    pub db: Database,
    /// The machine's time.
    pub clock: Clock,
    pub hash_key: HashKey,
}
