//! Finds the binary of hexcab, which runs every process of a city.
//!
//! Invariant: a service that is restarted after a crash has the version of `hexcab up`, even if an
//! upgrade has replaced the file meanwhile.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};

/// The binary with the command line, every service, the embedded broker and the simulator.
const HEXCAB: &str = "hexcab";
/// The kernel appends this to the path of a running program whose file was replaced or deleted.
const DELETED: &str = " (deleted)";

/// Returns the path of the binary in this folder.
///
/// # Errors
/// Fails when the binary is missing.
pub fn hexcab(folder: &Path) -> anyhow::Result<PathBuf> {
    let path = folder.join(HEXCAB);
    if !path.is_file() {
        bail!("the program {HEXCAB} is not in {}", folder.display());
    }
    Ok(path)
}

/// Makes `hexcab` in this folder a link to the running program, whatever its name is. The link
/// leads through `/proc`, where a program stays while it runs. The processes get their name from
/// the link.
pub(crate) fn link_own_program(folder: &Path) -> anyhow::Result<()> {
    let own = std::env::current_exe().context("cannot find this program")?;
    let running = PathBuf::from(format!("/proc/{}/exe", std::process::id()));
    let target = if profile_folder(&own).is_some() {
        hexcab(&binaries()?)?
    } else if running.read_link().is_ok_and(|path| path == own) {
        running
    } else {
        own
    };
    let link = folder.join(HEXCAB);
    let _missing = std::fs::remove_file(&link);
    std::os::unix::fs::symlink(target, &link)
        .with_context(|| format!("cannot create {}", link.display()))
}

/// The file that has replaced the running program, if there is one.
pub(crate) fn replacement() -> Option<PathBuf> {
    let own = std::env::current_exe().ok()?;
    let installed = Path::new(own.to_str()?.strip_suffix(DELETED)?);
    installed.is_file().then(|| installed.to_owned())
}

/// Returns the folder with the binaries of this build. It is the folder of the running binary.
///
/// # Errors
/// Fails when the path of the running binary is unknown.
pub fn binaries() -> anyhow::Result<PathBuf> {
    let started = std::env::current_exe()?;
    let own = started.canonicalize().unwrap_or(started);
    let folder = profile_folder(&own).or_else(|| own.parent());
    Ok(folder.unwrap_or(Path::new("/")).to_owned())
}

/// For a test or a benchmark, which runs in `PROFILE/build/PACKAGE/HASH/out`, the folder `PROFILE`.
fn profile_folder(program: &Path) -> Option<&Path> {
    let out = program.parent()?;
    let build = out.ancestors().nth(3)?;
    let is_cargos = out.ends_with("out") && build.ends_with("build");
    build.parent().filter(|_| is_cargos)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_link_of_an_earlier_start_is_replaced() {
        let dir = tempfile::tempdir().unwrap();
        std::os::unix::fs::symlink("/proc/0/exe", dir.path().join(HEXCAB)).unwrap();
        hexcab(dir.path()).unwrap_err();
        link_own_program(dir.path()).unwrap();
        hexcab(dir.path()).unwrap();
    }

    #[test]
    fn only_a_test_finds_the_binaries_above_its_folder() {
        let test = Path::new("/t/debug/build/hexcab/0123456789abcdef/out/it");
        assert_eq!(profile_folder(test), Some(Path::new("/t/debug")));
        for installed in [
            "/usr/bin/hexcab",
            "/srv/a/b/c/out/hexcab",
            "/build/a/b/c/hexcab",
        ] {
            assert_eq!(profile_folder(Path::new(installed)), None, "{installed}");
        }
    }
}
