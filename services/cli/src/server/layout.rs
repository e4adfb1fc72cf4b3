//! Names the files and folders of a fleet's server.

use std::path::{Path, PathBuf};

/// The system user, and its group, that runs the city and owns its folders.
pub const USER: &str = "hexcab";
/// The unit that runs the city.
pub const SERVICE: &str = "hexcab.service";
/// The unit that makes one backup.
pub const BACKUP_SERVICE: &str = "hexcab-backup.service";
/// The unit that starts [`BACKUP_SERVICE`] every night.
pub const BACKUP_TIMER: &str = "hexcab-backup.timer";

/// The paths of a server, below a root folder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Layout {
    root: PathBuf,
}

impl Layout {
    /// The paths of this machine.
    pub fn system() -> Self {
        Self::under("/")
    }

    /// The same paths below another folder, for tests.
    pub fn under(root: impl Into<PathBuf>) -> Self {
        Self { root: root.into() }
    }

    /// Whether `hexcab setup` has made this machine a server. Every user can see this.
    pub fn is_set_up(&self) -> bool {
        self.unit(SERVICE).is_file()
    }

    /// Whether systemd runs, by the test of `sd_booted(3)`. In a chroot or a container it can be
    /// installed without running.
    pub fn has_systemd(&self) -> bool {
        self.path("run/systemd/system").is_dir()
    }

    /// The home of [`USER`], which contains [`Self::data`] and [`Self::town`].
    pub fn home(&self) -> PathBuf {
        self.path("var/lib/hexcab")
    }

    /// The folder of `hexcab up --dir`.
    pub fn data(&self) -> PathBuf {
        self.home().join("data")
    }

    /// The folder with `city.toml`, streets and map.
    pub fn town(&self) -> PathBuf {
        self.home().join("town")
    }

    pub fn backups(&self) -> PathBuf {
        self.path("var/backups/hexcab")
    }

    /// The file of a systemd unit, such as [`SERVICE`].
    pub fn unit(&self, name: &str) -> PathBuf {
        self.path("etc/systemd/system").join(name)
    }

    /// Caddy's own configuration, which imports [`Self::caddy_site`].
    pub fn caddyfile(&self) -> PathBuf {
        self.path("etc/caddy/Caddyfile")
    }

    pub fn caddy_site(&self) -> PathBuf {
        self.path("etc/caddy/hexcab.caddy")
    }

    /// The file that says that the owner runs another proxy than Caddy.
    pub fn own_proxy(&self) -> PathBuf {
        self.home().join("own-proxy")
    }

    /// The file that says that the city archives continuously, which its unit must allow.
    pub(crate) fn archiving(&self) -> PathBuf {
        self.home().join("continuous-archive")
    }

    /// The root certificate of Caddy's local authority. Caddy creates it when it first needs it.
    pub fn root_certificate(&self) -> PathBuf {
        self.path("var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt")
    }

    /// Any other path, given without its leading slash.
    pub fn path(&self, relative: impl AsRef<Path>) -> PathBuf {
        self.root.join(relative)
    }
}
