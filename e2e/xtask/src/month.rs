//! `./dev month`: runs the scenario that plays a month of a clinic, a hotel and a school.

use std::path::{self, PathBuf};

use anyhow::ensure;

use crate::{compile, environment, process, workspace::Workspace};

/// Names the folder for the invoices, e-mails and books.
const MONTH: &str = "HEXCAB_MONTH";

pub fn run(workspace: &Workspace, folder: Option<&str>) -> anyhow::Result<()> {
    let folder = match folder {
        Some(folder) => path::absolute(folder)?,
        None => emptied_default(workspace)?,
    };
    ensure!(
        !folder.join("city").exists(),
        "{} has the city of another month; name a new directory",
        folder.display()
    );
    let mut scenarios = environment::command(compile::scenarios(workspace)?);
    scenarios
        .arg("month::")
        .env(MONTH, folder)
        .env("HEXCAB_STACK", "embedded");
    process::exec(&mut scenarios)
}

fn emptied_default(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    let folder = workspace.target().join("month");
    process::remove(&folder)?;
    Ok(folder)
}
