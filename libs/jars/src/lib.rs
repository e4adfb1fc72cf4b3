//! Finds the jars of Apache Kafka and Cassandra on this machine. [`cassandra`] also prepares a
//! Cassandra node.
//!
//! `./dev setup local` downloads the jars to the cache and checks them against
//! `infra/local/<store>/jars.sha256`. Only the listed jars are used, even if the folder contains
//! others. The package `hexcab-kafka` installs Kafka's jars for all users. This crate downloads and
//! starts nothing.

pub mod cassandra;

use std::{
    ffi::OsString,
    ops::RangeInclusive,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context as _, bail};
use sha2::{Digest as _, Sha256};

/// Kafka's jars in the format of `sha256sum`, after a line with the name of their folder.
pub const KAFKA: &str = include_str!(concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../infra/local/kafka/jars.sha256"
));
/// Cassandra's jars in the same format.
pub(crate) const CASSANDRA: &str = include_str!(concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../infra/local/cassandra/jars.sha256"
));
/// Java 17 or newer.
pub const SINCE_17: RangeInclusive<u32> = 17..=u32::MAX;
/// What the user should do when something is missing.
const REMEDY: &str = "run `./dev setup local`";
/// Where the Debian package and the `.tar.gz` put their jars, below the root folder.
const PACKAGE_FOLDERS: [&str; 2] = ["usr/share/hexcab", "usr/local/share/hexcab"];

#[derive(Debug, Clone)]
pub struct Jars {
    /// The name with the version, such as `kafka-4.3.2`.
    name: &'static str,
    folder: PathBuf,
    /// File names with their SHA-256 in hexadecimal.
    files: Vec<(&'static str, &'static str)>,
}

impl Jars {
    /// Finds the jars of this list in a package, or in the cache.
    ///
    /// # Errors
    /// If some are missing.
    pub fn find(list: &'static str) -> anyhow::Result<Self> {
        Self::packaged(Path::new("/"), list).map_or_else(|| Self::find_in(&cache()?, list), Ok)
    }

    /// Finds the jars that a package has installed below this root folder.
    pub fn packaged(root: &Path, list: &'static str) -> Option<Self> {
        PACKAGE_FOLDERS
            .into_iter()
            .find_map(|folder| Self::find_in(&root.join(folder), list).ok())
    }

    fn find_in(cache: &Path, list: &'static str) -> anyhow::Result<Self> {
        let jars = Self::listed(cache, list)?;
        let missing = jars.paths().filter(|path| !path.is_file()).count();
        if missing > 0 {
            bail!(
                "{missing} of {} jars of {} are not in {}: {REMEDY}",
                jars.files.len(),
                jars.name,
                jars.folder.display()
            );
        }
        Ok(jars)
    }

    fn listed(cache: &Path, list: &'static str) -> anyhow::Result<Self> {
        let mut lines = list.lines();
        let name = lines
            .next()
            .and_then(|line| line.strip_prefix("# "))
            .context("the first line of jars.sha256 must be `# ` and the name of the folder")?;
        let files: Vec<_> = lines
            .filter_map(|line| {
                let (sum, file) = line.split_once("  ")?;
                Some((file, sum))
            })
            .collect();
        Ok(Self {
            name,
            folder: cache.join(name),
            files,
        })
    }

    pub fn name(&self) -> &'static str {
        self.name
    }

    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// The value for Java's option `-cp`.
    pub fn class_path(&self) -> OsString {
        let mut joined = OsString::new();
        for path in self.paths() {
            if !joined.is_empty() {
                joined.push(":");
            }
            joined.push(path);
        }
        joined
    }

    /// Compares the checksum of every jar. Blocks.
    ///
    /// # Errors
    /// If one differs. The error names it.
    pub fn check(&self) -> anyhow::Result<()> {
        for ((file, sum), path) in self.files.iter().zip(self.paths()) {
            let content =
                std::fs::read(&path).with_context(|| format!("cannot read {}", path.display()))?;
            if hex::encode(Sha256::digest(content)) != *sum {
                bail!(
                    "{} does not match the checksum of {file}: install its package again, or in a checkout remove it and {REMEDY}",
                    path.display()
                );
            }
        }
        Ok(())
    }

    fn paths(&self) -> impl Iterator<Item = PathBuf> {
        self.files.iter().map(|(file, _)| self.folder.join(file))
    }
}

fn cache() -> anyhow::Result<PathBuf> {
    if let Some(cache) = std::env::var_os("HEXCAB_CACHE").filter(|cache| !cache.is_empty()) {
        return Ok(cache.into());
    }
    let home = std::env::var_os("HOME")
        .context("cannot find the cache directory: set HEXCAB_CACHE or HOME")?;
    Ok(PathBuf::from(home).join(".cache").join("hexcab"))
}

/// Finds a Java whose major version is in this range: the one in `JAVA_HOME` or `PATH`, or else
/// another installed one.
///
/// # Errors
/// If there is no Java or its version is not suitable.
pub fn java(wanted: RangeInclusive<u32>) -> anyhow::Result<PathBuf> {
    default_java()
        .and_then(|java| suitable_java(java, &wanted))
        .or_else(|error| installed_java(Path::new(JVMS), &wanted).ok_or(error))
}

/// Linux distributions install each version of Java in a folder below this one.
const JVMS: &str = "/usr/lib/jvm";

fn default_java() -> anyhow::Result<PathBuf> {
    let home = std::env::var_os("JAVA_HOME").map(|home| PathBuf::from(home).join("bin/java"));
    match home.filter(|java| java.is_file()) {
        Some(java) => Ok(java),
        None => which::which("java").with_context(|| format!("Java is not installed: {REMEDY}")),
    }
}

fn installed_java(jvms: &Path, wanted: &RangeInclusive<u32>) -> Option<PathBuf> {
    let mut homes: Vec<PathBuf> = std::fs::read_dir(jvms)
        .ok()?
        .flatten()
        .map(|entry| entry.path())
        .collect();
    homes.sort();
    homes
        .iter()
        .find_map(|home| suitable_java(home.join("bin/java"), wanted).ok())
}

fn suitable_java(java: PathBuf, wanted: &RangeInclusive<u32>) -> anyhow::Result<PathBuf> {
    let said = Command::new(&java)
        .arg("-version")
        .output()
        .with_context(|| format!("cannot run {} -version", java.display()))?;
    let said = String::from_utf8_lossy(&said.stderr).into_owned();
    match major(&said) {
        Some(major) if wanted.contains(&major) => Ok(java),
        Some(major) if major < *wanted.start() => bail!(
            "{} is Java {major}, but {} or newer is needed: {REMEDY}",
            java.display(),
            wanted.start()
        ),
        Some(major) => bail!(
            "{} is Java {major}, but {} is the newest supported version: install it and set JAVA_HOME",
            java.display(),
            wanted.end()
        ),
        None => bail!("cannot read the version of {}: {said}", java.display()),
    }
}

/// Extracts the major version from `openjdk version "17.0.15" 2025-04-15`. Java 8 calls itself 1.8.
fn major(said: &str) -> Option<u32> {
    let version = said.split_once("version \"")?.1;
    let mut numbers = version.split(|c: char| !c.is_ascii_digit());
    let first: u32 = numbers.next()?.parse().ok()?;
    if first == 1 {
        return numbers.next()?.parse().ok();
    }
    Some(first)
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIST: &str = "# tea-1.0\n\
        2c26b46b68ffc68ff99b453c1d30413413422d706483bfa0f98a5e886266e7ae  cup.jar\n\
        fcde2b2edba56bf408601fb721fe9b5c338d10ee429ea04fae5511b68fbf8fb9  pot.jar\n";

    #[test]
    fn the_error_counts_missing_jars_and_says_how_to_install_them() {
        let cache = tempfile::tempdir().unwrap();
        let folder = cache.path().join("tea-1.0");
        std::fs::create_dir(&folder).unwrap();
        std::fs::write(folder.join("cup.jar"), "foo").unwrap();
        let error = Jars::find_in(cache.path(), LIST).unwrap_err().to_string();
        assert!(
            error.starts_with("1 of 2 jars of tea-1.0 are not in") && error.ends_with(REMEDY),
            "{error}"
        );
    }

    #[test]
    fn a_changed_jar_is_named_and_unlisted_jars_are_ignored() {
        let cache = tempfile::tempdir().unwrap();
        let folder = cache.path().join("tea-1.0");
        std::fs::create_dir(&folder).unwrap();
        for (file, content) in [("cup.jar", "foo"), ("pot.jar", "bar"), ("spy.jar", "?")] {
            std::fs::write(folder.join(file), content).unwrap();
        }
        let jars = Jars::find_in(cache.path(), LIST).unwrap();
        jars.check().unwrap();
        let path = jars.class_path().into_string().unwrap();
        assert!(
            path.contains("cup.jar:") && path.ends_with("pot.jar"),
            "{path}"
        );
        std::fs::write(folder.join("pot.jar"), "baz").unwrap();
        let error = jars.check().unwrap_err().to_string();
        assert!(error.contains("pot.jar does not match"), "{error}");
    }

    #[test]
    fn the_lists_can_be_read() {
        for (list, name) in [(KAFKA, "kafka-4."), (CASSANDRA, "cassandra-5.0.")] {
            let jars = Jars::listed(Path::new("/c"), list).unwrap();
            assert!(jars.name().starts_with(name), "{}", jars.name());
            assert!(jars.files.len() > 40);
            let mut files = jars.files.iter();
            assert!(files.all(|(file, sum)| file.ends_with(".jar") && sum.len() == 64));
        }
    }

    #[test]
    fn of_the_installed_versions_of_java_a_suitable_one_is_found() {
        let jvms = tempfile::tempdir().unwrap();
        std::fs::create_dir(jvms.path().join("a-without-a-program")).unwrap();
        for major in [11, 21, 25] {
            let bin = jvms.path().join(format!("jdk-{major}/bin"));
            std::fs::create_dir_all(&bin).unwrap();
            let script = format!("#!/bin/sh\necho 'openjdk version \"{major}.0.1\"' >&2\n");
            std::fs::write(bin.join("java"), script).unwrap();
            let executable = std::os::unix::fs::PermissionsExt::from_mode(0o755);
            std::fs::set_permissions(bin.join("java"), executable).unwrap();
        }
        let found = installed_java(jvms.path(), &(17..=21));
        assert_eq!(found, Some(jvms.path().join("jdk-21/bin/java")));
        assert_eq!(installed_java(jvms.path(), &(17..=20)), None);
    }

    #[test]
    fn old_and_new_java_versions_are_parsed() {
        assert_eq!(major("openjdk version \"17.0.15\" 2025-04-15\n"), Some(17));
        assert_eq!(major("openjdk version \"21\" 2023-09-19"), Some(21));
        assert_eq!(major("java version \"1.8.0_392\""), Some(8));
        assert_eq!(major("command not found"), None);
    }
}
