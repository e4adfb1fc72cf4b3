//! What every capability is started with.

use std::sync::Arc;

use hexcab_chassis::Tasks;

use crate::{cities::Cities, config::Config, database::Database, processor::http::HttpProcessor};

pub struct Context {
    pub config: Config,
    pub db: Database,
    pub cities: Cities,
    pub processor: Arc<HttpProcessor>,
    pub tasks: Tasks,
}
