//! `./dev api`: compares the gateway's routes and WebSocket messages with those of the last release.
//!
//! [`fields`] turns the API reference into a list, and [`routes`] has the rules. The release's
//! reference is stored, so the check compiles nothing of the release.

mod fields;
mod routes;

use std::{
    fs::{self, File},
    io::{BufReader, Write as _},
};

use anyhow::{Context as _, bail, ensure};
use flate2::{Compression, read::GzDecoder, write::GzEncoder};
use hexcab_gateway::routes::{groups, reference};
use serde_json::{Value, json};

const RELEASED_ROUTES: &str = "e2e/api/released-routes.json.gz";
const RELEASE_NOTES: &str = "docs/operate/release-notes.md";

fn main() -> anyhow::Result<()> {
    let present = json!({
        "openapi": reference::document(&groups()),
        "asyncapi": reference::sessions::document(),
    });
    match std::env::args().nth(1).as_deref() {
        None => check(&present),
        Some("--record") => record(&present),
        Some(_) => bail!("usage: ./dev api [--record]"),
    }
}

fn check(present: &Value) -> anyhow::Result<()> {
    let release = last_release()?;
    let file = File::open(RELEASED_ROUTES).context(RELEASED_ROUTES)?;
    let released: Value = serde_json::from_reader(BufReader::new(GzDecoder::new(file)))?;
    let recorded = &released["openapi"]["info"]["version"];
    ensure!(
        *recorded == release,
        "e2e/api has the record of {recorded}, but the last release is {release}; run \
         `./dev api --record` on the commit of that release"
    );
    let notes = fs::read_to_string(RELEASE_NOTES)?;
    let heading = concat!(env!("CARGO_PKG_VERSION"), "\n");
    let section = notes
        .split("\n## ")
        .find(|section| section.starts_with(heading))
        .unwrap_or_default();
    let breaks = routes::breaks(&fields::read(&released), &fields::read(present), section);
    ensure!(
        breaks.is_empty(),
        "these changes break programs of release {release} \
         (docs/internals/development.md has the rules):\n{}",
        breaks.join("\n")
    );
    println!(
        "the routes of release {release} are kept, or the release notes have the upgrade step"
    );
    Ok(())
}

fn last_release() -> anyhow::Result<String> {
    fs::read_to_string("Cargo.toml")?
        .lines()
        .skip_while(|line| *line != "[workspace.metadata.releases]")
        .skip(1)
        .map_while(|line| line.split('"').nth(1))
        .last()
        .map(str::to_owned)
        .context("Cargo.toml has no table of releases")
}

fn record(present: &Value) -> anyhow::Result<()> {
    let mut file = GzEncoder::new(File::create(RELEASED_ROUTES)?, Compression::best());
    file.write_all(present.to_string().as_bytes())?;
    file.finish()?;
    println!("{RELEASED_ROUTES} has the present routes");
    Ok(())
}
