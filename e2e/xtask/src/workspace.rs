//! The folders that the tasks work in.

use std::{
    fs::Permissions,
    os::unix::fs::PermissionsExt as _,
    path::{Path, PathBuf},
};

use anyhow::Context as _;

use crate::environment::variable;

#[derive(Debug)]
pub struct Workspace {
    pub root: PathBuf,
    /// Shared by all clones on this machine.
    pub cache: PathBuf,
    /// The file of this program. Linux cannot name it any more after cargo has replaced it.
    pub xtask: PathBuf,
}

impl Workspace {
    /// Waits until no other task of this clone does this job, because they would write the same files.
    pub fn lock(&self, job: &str) -> anyhow::Result<std::fs::File> {
        create_folder(&self.target())?;
        let path = self.target().join(format!("{job}.lock"));
        let file = std::fs::File::create(&path)
            .with_context(|| format!("cannot write {}", path.display()))?;
        if file.try_lock().is_err() {
            crate::terminal::step(format_args!("waiting for another {job} in this clone"));
            file.lock()?;
        }
        Ok(file)
    }

    /// Finds the workspace and makes its root the current folder.
    pub fn enter() -> anyhow::Result<Self> {
        // Not `env!`: a copy of a built clone would work in the original.
        let package =
            variable("CARGO_MANIFEST_DIR").context("run this program as `cargo xtask`")?;
        let root = Path::new(&package)
            .ancestors()
            .nth(2)
            .with_context(|| format!("{package} is not in a workspace"))?;
        let home = variable("HOME").unwrap_or_else(|| "/root".to_owned());
        let cache = variable("HEXCAB_CACHE").unwrap_or_else(|| format!("{home}/.cache/hexcab"));
        let xtask = std::env::current_exe().context("cannot find the file of xtask")?;
        std::env::set_current_dir(root).with_context(|| format!("cannot enter {root:?}"))?;
        Ok(Self {
            root: root.to_owned(),
            cache: root.join(cache),
            xtask,
        })
    }

    pub fn target(&self) -> PathBuf {
        self.root.join("target")
    }

    pub fn binary(&self, name: &str) -> PathBuf {
        self.target().join("debug").join(name)
    }
}

/// Creates a folder whose name is the prefix, a dot and six random characters. Everybody may read
/// it, because a Postgres that root starts runs as another user.
pub fn unique_folder(parent: &Path, prefix: &str) -> anyhow::Result<PathBuf> {
    let folder = nix::unistd::mkdtemp(&parent.join(format!("{prefix}.XXXXXX")))
        .with_context(|| format!("cannot create a directory in {}", parent.display()))?;
    std::fs::set_permissions(&folder, Permissions::from_mode(0o755))?;
    Ok(folder)
}

pub fn create_folder(folder: &Path) -> anyhow::Result<()> {
    std::fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))
}

pub fn temporary() -> PathBuf {
    variable("TMPDIR").map_or_else(|| "/tmp".into(), PathBuf::from)
}
