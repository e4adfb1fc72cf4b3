//! What every capability is started with.

use std::sync::Arc;

use hexcab_chassis::Tasks;

use crate::{
    config::{Config, cities::Cities},
    database::Database,
    processor::http::HttpProcessor,
};

pub struct Context {
    pub config: Config,
    pub db: Database,
    pub cities: Cities,
    pub processor: Arc<HttpProcessor>,
    pub tasks: Tasks,
}
