//! `./dev api`: compares the public items of every library, and the gateway's routes, with those of
//! the last release.
//!
//! [`rustdoc`] describes the libraries, [`items`] turns that into a list, and [`compatibility`] has
//! the rules. [`fields`] and [`routes`] do the same for the gateway's API reference. The release's
//! side is stored, so the check compiles nothing of the release.

mod compatibility;
mod fields;
mod items;
mod routes;
mod rustdoc;

use std::{
    fs::{self, File},
    io::{self, Write as _},
    num::NonZero,
    sync::atomic::{AtomicUsize, Ordering},
    thread,
};

use anyhow::{Context as _, bail, ensure};
use flate2::{Compression, read::GzDecoder, write::GzEncoder};
use serde_json::Value;

use crate::{
    compatibility::{Comparison, Exceptions},
    items::{Items, SAME_AS},
    rustdoc::{Library, text},
};

const RELEASED_ITEMS: &str = "e2e/api/released.txt.gz";
const RELEASED_ROUTES: &str = "e2e/api/released-routes.json.gz";
const RELEASE_NOTES: &str = "docs/operate/release-notes.md";

/// Compiled only for the check, so that this crate and its tests do not wait for the gateway.
const PRINT_REFERENCE: &str = r##"
    use hexcab_gateway::routes::{groups, reference::{document, sessions}};
    fn main() {
        println!(r#"{{"openapi":{},"asyncapi":{}}}"#, document(&groups()), sessions::document());
    }
"##;

fn main() -> anyhow::Result<()> {
    match std::env::args().nth(1).as_deref() {
        None => check(&Library::all()?),
        Some("--record") => record(&Library::all()?),
        Some(_) => bail!("usage: ./dev api [--record]"),
    }
}

fn check(libraries: &[Library]) -> anyhow::Result<()> {
    let release = last_release()?;
    let reference: Value = serde_json::from_str(&decompress(RELEASED_ROUTES)?)?;
    let recorded = text(&reference["openapi"]["info"]["version"]);
    ensure!(
        recorded == release,
        "e2e/api has the record of {recorded}, but the last release is {release}; run \
         `./dev api --record` on the commit of that release"
    );
    let released_items = items::parse(&decompress(RELEASED_ITEMS)?);
    let Comparison {
        mut breaks,
        excused,
    } = compare_items(&released_items, &present_items(libraries)?)?;
    let present = serde_json::from_slice(&present_reference(libraries)?)?;
    breaks.extend(routes::breaks(
        &fields::read(&reference),
        &fields::read(&present),
    ));
    ensure!(
        breaks.is_empty(),
        "these changes break programs of release {release} \
         (docs/internals/development.md has the rules):\n{}",
        breaks.join("\n")
    );
    println!(
        "the routes and the {} public Rust items of release {release} are kept; \
         types that have grown and are excused: {}",
        released_items.len(),
        excused.len()
    );
    for path in excused {
        println!("  {path}");
    }
    Ok(())
}

fn compare_items(released: &Items, present: &Items) -> anyhow::Result<Comparison> {
    let notes = fs::read_to_string(RELEASE_NOTES)?;
    let heading = concat!(env!("CARGO_PKG_VERSION"), "\n");
    let section = notes
        .split("\n## ")
        .find(|section| section.starts_with(heading));
    let exceptions = Exceptions {
        growing: include_str!("../growing.txt"),
        notes: section.unwrap_or_default(),
    };
    Ok(compatibility::compare(released, present, &exceptions))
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

fn record(libraries: &[Library]) -> anyhow::Result<()> {
    let present = present_items(libraries)?;
    let mut lines = Vec::new();
    for (path, facts) in &present {
        for fact in facts.iter().filter(|fact| !fact.starts_with(SAME_AS)) {
            writeln!(lines, "{path}\t{fact}")?;
        }
    }
    compress(RELEASED_ROUTES, &present_reference(libraries)?)?;
    compress(RELEASED_ITEMS, &lines)?;
    println!("e2e/api has the routes and {} public items", present.len());
    Ok(())
}

fn compress(path: &str, content: &[u8]) -> anyhow::Result<()> {
    let mut file = GzEncoder::new(File::create(path)?, Compression::best());
    file.write_all(content)?;
    file.finish()?;
    Ok(())
}

fn decompress(path: &str) -> anyhow::Result<String> {
    let file = File::open(path).with_context(|| format!("cannot open {path}"))?;
    Ok(io::read_to_string(GzDecoder::new(file))?)
}

fn present_reference(libraries: &[Library]) -> anyhow::Result<Vec<u8>> {
    libraries
        .iter()
        .find(|library| library.name == "hexcab_gateway")
        .context("the gateway's library was not built")?
        .run(PRINT_REFERENCE)
}

fn present_items(libraries: &[Library]) -> anyhow::Result<Items> {
    let next = AtomicUsize::new(0);
    let work = || -> anyhow::Result<Items> {
        let mut found = Items::new();
        while let Some(library) = libraries.get(next.fetch_add(1, Ordering::Relaxed)) {
            found.extend(items::read(&library.document()?)?);
        }
        Ok(found)
    };
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    thread::scope(|scope| {
        let workers: Vec<_> = (0..cores).map(|_| scope.spawn(work)).collect();
        let mut all = Items::new();
        for worker in workers {
            all.extend(worker.join().expect("no worker panics")?);
        }
        Ok(all)
    })
}
