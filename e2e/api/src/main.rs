//! `./dev api`: compares the public items of every library with those of the last release.
//!
//! [`rustdoc`] describes the libraries, [`items`] turns that into a list, and [`compatibility`] has
//! the rules. The list of the release is stored, so the check compiles nothing of the release.

mod compatibility;
mod items;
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

use crate::{items::Items, rustdoc::Library};

const RELEASED: &str = "e2e/api/released.txt.gz";
const RELEASE_NOTES: &str = "docs/operate/release-notes.md";

fn main() -> anyhow::Result<()> {
    match std::env::args().nth(1).as_deref() {
        None => check(&present_items()?),
        Some("--record") => record(&present_items()?),
        Some(_) => bail!("usage: ./dev api [--record]"),
    }
}

fn check(present: &Items) -> anyhow::Result<()> {
    let file = File::open(RELEASED).with_context(|| format!("cannot open {RELEASED}"))?;
    let released = items::parse(&io::read_to_string(GzDecoder::new(file))?);
    let notes = fs::read_to_string(RELEASE_NOTES)?;
    let heading = concat!(env!("CARGO_PKG_VERSION"), "\n");
    let section = notes
        .split("\n## ")
        .find(|section| section.starts_with(heading));
    let breaks = compatibility::breaks(&released, present, section.unwrap_or_default());
    ensure!(
        breaks.is_empty(),
        "the public Rust items are not compatible with the last release \
         (docs/internals/development.md has the rules):\n{}",
        breaks.join("\n")
    );
    println!(
        "the {} public Rust items of the last release are compatible",
        released.len()
    );
    Ok(())
}

fn record(present: &Items) -> anyhow::Result<()> {
    let mut file = GzEncoder::new(File::create(RELEASED)?, Compression::best());
    for (path, facts) in present {
        for fact in facts {
            writeln!(file, "{path}\t{fact}")?;
        }
    }
    file.finish()?;
    println!("{RELEASED} has {} public items", present.len());
    Ok(())
}

fn present_items() -> anyhow::Result<Items> {
    let libraries = Library::all()?;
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
