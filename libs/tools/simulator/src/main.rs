//! The `hexcab-simulator` binary, which is the same as `hexcab simulate`.

use clap::Parser as _;
use hexcab_simulator::{config::Flags, process};

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    process::run(Flags::parse()).await
}
