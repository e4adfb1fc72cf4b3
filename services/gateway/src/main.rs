//! Runs the process `hexcab-gateway`.

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    hexcab_gateway::app::main(std::env::args_os().collect()).await
}
