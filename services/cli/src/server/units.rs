//! The units of systemd that run the city and its backups.

use std::{
    fmt, fs,
    os::unix::{
        ffi::OsStrExt as _,
        fs::{PermissionsExt as _, symlink},
    },
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use hexcab_cities::Tz;

use super::{BACKUP_SERVICE, BACKUP_TIMER, Layout, SERVICE, USER, files};

/// The local time of the nightly backup. Changes of the clocks do not skip it.
pub const BACKUP_TIME: &str = "04:30";

/// Each unit with its template, and the target that starts it.
const UNITS: [(&str, &str, Option<&str>); 3] = [
    (
        BACKUP_SERVICE,
        include_str!("units/hexcab-backup.service"),
        None,
    ),
    (
        BACKUP_TIMER,
        include_str!("units/hexcab-backup.timer"),
        Some("timers.target"),
    ),
    (
        SERVICE,
        include_str!("units/hexcab.service"),
        Some("multi-user.target"),
    ),
];

/// `MemoryDenyWriteExecute` is missing, because Postgres compiles large queries to machine code.
const HARDENING: &str = "\
NoNewPrivileges=true
CapabilityBoundingSet=
ProtectSystem=strict
ProtectHome=true
PrivateTmp=true
PrivateDevices=true
ProtectKernelTunables=true
ProtectKernelModules=true
ProtectKernelLogs=true
ProtectControlGroups=true
ProtectClock=true
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK
RestrictNamespaces=true
RestrictRealtime=true
RestrictSUIDSGID=true
LockPersonality=true
SystemCallArchitectures=native";

/// The binary that the units run. Its path needs no quotes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Program(PathBuf);

impl Program {
    /// The running binary if the service can use it there, and otherwise the place for a copy. The
    /// service cannot read home folders or `/tmp`.
    pub fn for_binary(layout: &Layout, running: &Path) -> Self {
        let is_installed = ["usr", "opt"]
            .iter()
            .any(|folder| running.starts_with(layout.path(folder)));
        let is_plain = running
            .as_os_str()
            .as_bytes()
            .iter()
            .all(|byte| byte.is_ascii_alphanumeric() || b"/._+-".contains(byte));
        let is_public = running
            .ancestors()
            .take_while(|path| *path != layout.path(""))
            .all(|path| {
                path.metadata()
                    .is_ok_and(|file| file.permissions().mode() & 0o001 != 0)
            });
        if is_installed && is_plain && is_public {
            Self(running.to_owned())
        } else {
            Self(layout.path("usr/local/bin/hexcab"))
        }
    }

    /// The binary in the unit of a server that is set up.
    pub fn installed(layout: &Layout) -> Option<Self> {
        let unit = fs::read_to_string(layout.unit(SERVICE)).ok()?;
        let call = unit
            .lines()
            .find_map(|line| line.strip_prefix("ExecStart="))?;
        Some(Self(call.split(' ').next()?.into()))
    }

    pub fn path(&self) -> &Path {
        &self.0
    }
}

impl fmt::Display for Program {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.display().fmt(f)
    }
}

/// Writes and enables the units, which also works while systemd does not run. Returns whether
/// [`SERVICE`] has changed.
///
/// # Errors
/// Fails when a file cannot be written.
pub fn install(layout: &Layout, program: &Program, time_zone: Tz) -> anyhow::Result<bool> {
    let mut has_changed = false;
    for (name, template, target) in UNITS {
        let text = fill(template, layout, program, time_zone);
        has_changed |= files::replace_file(&layout.unit(name), &text)? && name == SERVICE;
        if let Some(target) = target {
            enable(layout, name, target).with_context(|| format!("cannot enable {name}"))?;
        }
    }
    Ok(has_changed)
}

fn fill(template: &str, layout: &Layout, program: &Program, time_zone: Tz) -> String {
    // systemd refuses a timer with a time zone that the machine does not know.
    let is_known = layout
        .path("usr/share/zoneinfo")
        .join(time_zone.name())
        .is_file();
    let zone = if is_known { time_zone.name() } else { "" };
    let backup_time = format!("*-*-* {BACKUP_TIME} {zone}");
    template
        .replace("{hardening}", HARDENING)
        .replace("{user}", USER)
        .replace("{backup_time}", backup_time.trim_end())
        .replace("{home}", &layout.home().to_string_lossy())
        .replace("{data}", &layout.data().to_string_lossy())
        .replace("{backups}", &layout.backups().to_string_lossy())
        .replace("{program}", &program.to_string())
}

/// Creates the link that `systemctl enable` creates.
fn enable(layout: &Layout, name: &str, target: &str) -> std::io::Result<()> {
    let wants = layout.unit(&format!("{target}.wants"));
    let link = wants.join(name);
    if link.is_symlink() {
        return Ok(());
    }
    fs::create_dir_all(&wants)?;
    symlink(layout.unit(name), link)?;
    fs::File::open(wants)?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_binary_that_the_service_cannot_use_gets_a_copy() {
        let root = tempfile::tempdir().unwrap();
        let layout = Layout::under(root.path());
        for (path, mode, is_used) in [
            ("usr/bin/hexcab", 0o755, true),
            ("opt/hexcab-1.2.3+7/bin/hexcab", 0o755, true),
            ("opt/private/hexcab", 0o700, false),
            ("opt/my taxi 100%/hexcab", 0o755, false),
            ("home/ana/.cargo/bin/hexcab", 0o755, false),
        ] {
            let running = layout.path(path);
            files::write_file(&running, "", mode).unwrap();
            let folders = running.ancestors().skip(1);
            for folder in folders.take_while(|folder| *folder != root.path()) {
                fs::set_permissions(folder, fs::Permissions::from_mode(0o755)).unwrap();
            }
            let expected = if is_used {
                path
            } else {
                "usr/local/bin/hexcab"
            };
            let program = Program::for_binary(&layout, &running);
            assert_eq!(program.path(), layout.path(expected));
        }
    }

    #[test]
    fn the_units_are_complete_and_start_with_the_machine() {
        let root = tempfile::tempdir().unwrap();
        let layout = Layout::under(root.path());
        let program = Program("/usr/bin/hexcab".into());
        let install = || install(&layout, &program, Tz::named("Europe/Vienna")).unwrap();
        let read = |name: &str| fs::read_to_string(layout.unit(name)).unwrap();
        assert!(install());
        assert!(layout.is_set_up());
        assert_eq!(Program::installed(&layout).as_ref(), Some(&program));
        for (name, _, _) in UNITS {
            assert!(!read(name).contains('{'), "{name}");
        }
        assert!(read("multi-user.target.wants/hexcab.service").contains("Restart=always"));
        assert!(read("timers.target.wants/hexcab-backup.timer").contains("=*-*-* 04:30\n"));

        let zone = layout.path("usr/share/zoneinfo/Europe/Vienna");
        files::write_file(&zone, "", files::READABLE).unwrap();
        assert!(!install());
        assert!(read(BACKUP_TIMER).contains("=*-*-* 04:30 Europe/Vienna\n"));
    }
}
