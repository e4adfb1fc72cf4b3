//! `./dev guards [--list] [--all | --since COMMIT | WORD…]`: removes guards one at a time and
//! expects a test to fail each time.
//!
//! The possible words are described in docs/internals/guards.md.

use std::{path::PathBuf, process::ExitCode};

use anyhow::bail;
use hexcab_e2e::guards::{Choice, Tally, code, database};

#[tokio::main]
async fn main() -> anyhow::Result<ExitCode> {
    let root = PathBuf::from(env!("CARGO_MANIFEST_DIR"))
        .join("..")
        .canonicalize()?;
    let mut arguments: Vec<String> = std::env::args().skip(1).collect();
    let count = arguments.len();
    arguments.retain(|word| word != "--list");
    let list = arguments.len() < count;
    let choice = match &arguments[..] {
        [all] if all == "--all" => Choice::All,
        [since, commit] if since == "--since" => Choice::ChangedSince(commit.clone()),
        words if words.is_empty() || words.iter().any(|word| word.starts_with("--")) => {
            bail!(
                "expected --all, --since COMMIT, or words that name rules, files, functions or database objects (see docs/internals/guards.md)"
            )
        }
        words => Choice::Named(words.to_vec()),
    };
    let mut tally = database::run(&root, &choice, list).await?;
    tally += code::run(&root, &choice, list)?;
    if !list {
        println!("{} passed, {} failed", tally.caught, tally.failed);
        let is_nothing = tally == Tally::default();
        match choice {
            Choice::Named(words) if is_nothing => {
                bail!("no guard is named {}", words.join(" or "))
            }
            Choice::ChangedSince(commit) if is_nothing => {
                println!("no guard has changed since {commit}")
            }
            Choice::All | Choice::Named(_) | Choice::ChangedSince(_) => {}
        }
    }
    Ok(ExitCode::from(u8::from(tally.failed > 0)))
}
