//! Writes the documentation folder of a package: the manual, and the licence texts of all parts.
//! `infra/package/build` makes the packages.

mod licences;
mod manual;
mod parts;

use std::{fs, path::Path};

use anyhow::{Context as _, bail, ensure};

use crate::{
    environment,
    workspace::{Workspace, create_folder},
};

/// The manual has these pages, and every file to which their links lead.
/// `docs` has the contents.
const FIRST_PAGES: [&str; 2] = ["README.md", "docs"];
/// The notices of Rust's standard library, in the toolchain.
const STANDARD_LIBRARY: &str = "share/doc/rust/COPYRIGHT-library.html";

pub fn write_docs(workspace: &Workspace, options: &[&str]) -> anyhow::Result<()> {
    let [folder, target] = options else {
        bail!("usage: cargo xtask package-docs FOLDER RUST_TARGET");
    };
    let folder = Path::new(folder);
    for file in manual::files(&workspace.root, &FIRST_PAGES)? {
        copy(&workspace.root.join(&file), &folder.join(&file))?;
    }
    let mut parts = parts::crates(target)?;
    parts.extend(parts::npm_packages(&workspace.root.join("services/web"))?);
    let texts = licences::render(&workspace.root, &parts)?;
    let licences = folder.join("licences");
    copy(
        &workspace.root.join("LICENSE"),
        &licences.join("hexcab.txt"),
    )?;
    let toolchain = output("rustc", &["--print", "sysroot"])?;
    copy(
        &Path::new(toolchain.trim()).join(STANDARD_LIBRARY),
        &licences.join("rust-library.html"),
    )?;
    fs::write(licences.join("parts.txt"), texts)?;
    fs::write(licences.join("data.txt"), licences::data(&workspace.root)?)?;
    Ok(())
}

fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    create_folder(to.parent().context("a file has a folder")?)?;
    fs::copy(from, to).with_context(|| format!("cannot copy {}", from.display()))?;
    Ok(())
}

/// Some licence texts have a letter in Latin-1, which is no reason to fail.
fn read(file: &Path) -> anyhow::Result<String> {
    let bytes = fs::read(file).with_context(|| format!("cannot read {}", file.display()))?;
    Ok(String::from_utf8_lossy(&bytes).replace("\r\n", "\n"))
}

fn output(program: &str, arguments: &[&str]) -> anyhow::Result<String> {
    let output = environment::command(program)
        .args(arguments)
        .output()
        .with_context(|| format!("cannot run {program}"))?;
    ensure!(
        output.status.success(),
        "{program} {} failed: {}",
        arguments.join(" "),
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(String::from_utf8(output.stdout)?)
}

/// A temporary folder with files, for tests.
#[cfg(test)]
struct Files(std::path::PathBuf);

#[cfg(test)]
impl Files {
    fn new(files: &[(&str, &str)]) -> Self {
        use crate::workspace::{temporary, unique_folder};

        let folder = unique_folder(&temporary(), "hexcab-package").unwrap();
        for (name, text) in files {
            let file = folder.join(name);
            create_folder(file.parent().unwrap()).unwrap();
            fs::write(file, text).unwrap();
        }
        Self(folder)
    }
}

#[cfg(test)]
impl Drop for Files {
    fn drop(&mut self) {
        let _already_gone = fs::remove_dir_all(&self.0);
    }
}
