//! The version of PostgreSQL that the data of a fleet's server needs, and its package.

use std::fs;

use hexcab_pg::embedded::Binaries;
use hexcab_stack::terminal;

use super::{Layout, programs};

/// Returns the major version of the data, if there is any.
pub fn data_version(layout: &Layout) -> Option<u32> {
    let major = fs::read_to_string(layout.data().join("postgres/made")).ok()?;
    major.trim().parse().ok()
}

/// Protects the package of the data's version from `apt autoremove`. It is installed as a
/// dependency of `postgresql`, which needs another version in the next release of the system, and
/// Debian protects only the versions of its own clusters.
pub fn keep_package(layout: &Layout) {
    // Without data, the first start takes the preferred version.
    let major = data_version(layout).or_else(|| Binaries::find(None).ok()?.major.parse().ok());
    if let Some(major) = major
        && let Err(error) = mark_manual(layout, major)
    {
        terminal::warn(format_args!(
            "`apt autoremove` can remove the PostgreSQL that the data needs, because {error:#}\n\
             To prevent that: sudo apt-mark manual postgresql-{major}"
        ));
    }
}

/// Does nothing if this version is not from a Debian package.
fn mark_manual(layout: &Layout, major: u32) -> anyhow::Result<()> {
    let apt_mark = layout.path("usr/bin/apt-mark");
    let server = layout.path(format!("usr/lib/postgresql/{major}/bin/postgres"));
    if apt_mark.is_file() && server.is_file() {
        let mut command = programs::command(&apt_mark.to_string_lossy());
        programs::output(command.args(["manual", &format!("postgresql-{major}")]))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::server::files::{READABLE, write_file};

    #[test]
    fn only_the_installed_package_of_the_data_is_marked() {
        let root = tempfile::tempdir().unwrap();
        let layout = Layout::under(root.path());
        let calls = layout.path("calls");
        let script = layout.path("script");
        let text = format!("#!/bin/sh\necho \"$@\" >>{}\n", calls.display());
        write_file(&script, &text, READABLE).unwrap();
        // A file that this process has written can be busy while another test starts a program.
        let mut install = programs::command("install");
        install.arg("-D").arg(script);
        programs::output(install.arg(layout.path("usr/bin/apt-mark"))).unwrap();
        let install_version = |major| {
            let server = layout.path(format!("usr/lib/postgresql/{major}/bin/postgres"));
            write_file(&server, "", READABLE).unwrap();
        };
        write_file(&layout.data().join("postgres/made"), "15", READABLE).unwrap();

        install_version(17);
        keep_package(&layout);
        assert!(!calls.exists());

        install_version(15);
        keep_package(&layout);
        assert_eq!(fs::read_to_string(calls).unwrap(), "manual postgresql-15\n");
    }
}
