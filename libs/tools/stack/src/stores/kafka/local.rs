//! Runs Apache Kafka: one node in KRaft mode, on Java.
//!
//! Its folder is a part of the city's folder. It contains `server.properties` and
//! `log4j2.properties` (from `infra/local/kafka`, with the ports and folders of this city), `data/`
//! and `tmp/`.
//!
//! Invariants: an interrupted formatting is repeated at the next start. Only the city's user can read
//! the settings, which may have the password.

use std::{
    ffi::OsString,
    fs::File,
    path::{Path, PathBuf},
    process::Stdio,
};

use anyhow::{Context as _, bail};
use async_trait::async_trait;
use base64::{Engine as _, prelude::BASE64_URL_SAFE_NO_PAD};
use hexcab_jars::{self as jars, Jars};
use hexcab_pg::embedded::Durability;
use tokio::process::Command;
use uuid::Uuid;

use super::{NAME, USER};
use crate::{
    child::{Child, Prepare, Spec},
    machine::private_file,
    services::Environment,
};

const SETTINGS: &str = include_str!(concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../../infra/local/kafka/server.properties"
));
const LOGGING: &str = include_str!(concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../../infra/local/kafka/log4j2.properties"
));
/// Options for a fast start and little memory, because many other processes run on the same
/// machine.
const JAVA_OPTIONS: [&str; 7] = [
    "-Xms64m",
    "-Xmx256m",
    "-XX:+UseSerialGC",
    "-XX:TieredStopAtLevel=1",
    "-XX:-UsePerfData",
    "-XX:+ExitOnOutOfMemoryError",
    "-Djava.awt.headless=true",
];

/// The programs that Kafka needs, as found on this machine.
#[derive(Debug, Clone)]
pub struct Installed {
    java: PathBuf,
    jars: Jars,
}

impl Installed {
    /// Finds the programs.
    ///
    /// # Errors
    /// Fails when a program is missing, and says how to install it.
    pub fn find() -> anyhow::Result<Self> {
        let jars = Jars::find(jars::KAFKA).context("Kafka runs from its jars")?;
        let java = jars::java(jars::SINCE_17).context("Kafka runs on Java")?;
        Ok(Self { java, jars })
    }

    /// Finds the programs that every user of the system below `root` can run, and compares the
    /// checksums of the jars. This call blocks the thread.
    ///
    /// # Errors
    /// Fails when a program is missing or damaged, and says how to install it.
    pub fn packaged(root: &Path) -> anyhow::Result<Self> {
        let jars = Jars::packaged(root, jars::KAFKA).context(
            "this version's package hexcab-kafka is not installed: sudo apt install ./hexcab-kafka_*.deb",
        )?;
        jars.check()?;
        let Ok(java) = jars::java(jars::SINCE_17) else {
            bail!("Kafka needs Java 17 or newer as `java`: sudo apt install default-jre-headless");
        };
        Ok(Self { java, jars })
    }

    /// Returns the program with its version, such as `kafka-4.3.2`.
    pub fn name(&self) -> &'static str {
        self.jars.name()
    }

    pub fn jars(&self) -> &Jars {
        &self.jars
    }

    /// Prepares Kafka without starting it. `home` is its folder.
    ///
    /// # Errors
    /// Fails when the folder cannot be prepared.
    pub fn child(&self, home: &Path, node: &Node, log: &Path) -> anyhow::Result<Child> {
        let home = KafkaFolder::create(home, node)?;
        let mut arguments = Vec::new();
        for argument in self.java_arguments(&home, "kafka.Kafka") {
            let text = argument.into_string();
            arguments.push(text.map_err(|text| {
                anyhow::anyhow!(
                    "{} is not valid UTF-8; choose a directory with another name",
                    text.display()
                )
            })?);
        }
        arguments.push(home.settings().display().to_string());
        let spec = Spec {
            name: NAME.to_owned(),
            program: self.java.clone(),
            arguments,
            environment: Environment::inherited().into(),
            log: log.to_owned(),
            ready: None,
        };
        let installed = self.clone();
        Ok(Child::new(spec).prepared_by(FormatDataFolder { installed, home }))
    }

    fn java_arguments(&self, home: &KafkaFolder, class: &str) -> Vec<OsString> {
        let mut all: Vec<OsString> = JAVA_OPTIONS.into_iter().map(OsString::from).collect();
        let set = |key: &str, value: PathBuf| {
            let mut argument = OsString::from(format!("-D{key}="));
            argument.push(value);
            argument
        };
        all.push(set("java.io.tmpdir", home.0.join("tmp")));
        all.push(set("kafka.logs.dir", home.0.clone()));
        all.push(set("log4j2.configurationFile", home.logging()));
        all.extend(["-cp".into(), self.jars.class_path(), class.into()]);
        all
    }
}

/// What differs between the Kafka nodes of two cities. The ports are on 127.0.0.1.
pub struct Node {
    pub client_port: u16,
    pub controller_port: u16,
    /// The password of [`USER`] on both ports: letters and digits.
    pub password: Option<String>,
    pub durability: Durability,
}

/// The folder with the events, in Kafka's folder `home`.
pub(super) fn data_folder(home: &Path) -> PathBuf {
    KafkaFolder(home.to_owned()).data()
}

/// Deletes the events. An interrupted call leaves all of them or none.
pub(super) fn delete_data(home: &Path) -> std::io::Result<()> {
    let home = KafkaFolder(home.to_owned());
    if home.unfinished_data().exists() {
        std::fs::remove_dir_all(home.unfinished_data())?;
    }
    std::fs::rename(home.data(), home.unfinished_data())?;
    std::fs::remove_dir_all(home.0)
}

#[derive(Debug, Clone)]
struct KafkaFolder(PathBuf);

impl KafkaFolder {
    /// Creates the folder. The settings are written at each start, because the ports may have
    /// changed.
    fn create(dir: &Path, node: &Node) -> anyhow::Result<Self> {
        let home = Self(dir.to_owned());
        let tmp = dir.join("tmp");
        std::fs::create_dir_all(&tmp)
            .with_context(|| format!("cannot create the directory {}", tmp.display()))?;
        private_file::write(&home.logging(), LOGGING)?;
        private_file::write(&home.settings(), &settings(node, &home.data())?)?;
        private_file::write(
            &home.format_settings(),
            &settings(node, &home.unfinished_data())?,
        )?;
        Ok(home)
    }

    fn settings(&self) -> PathBuf {
        self.0.join("server.properties")
    }

    fn format_settings(&self) -> PathBuf {
        self.0.join("format.properties")
    }

    fn logging(&self) -> PathBuf {
        self.0.join("log4j2.properties")
    }

    fn data(&self) -> PathBuf {
        self.0.join("data")
    }

    /// The folder in which the data folder is formatted before it is renamed.
    fn unfinished_data(&self) -> PathBuf {
        self.0.join("data.new")
    }
}

fn settings(node: &Node, data: &Path) -> anyhow::Result<String> {
    let clients = node.client_port;
    let controller = node.controller_port;
    let data = data.to_str().context(
        "the path of Kafka's directory is not valid UTF-8; choose another directory with --dir",
    )?;
    if data.contains(['\\', ',', '\n']) {
        bail!(
            "Kafka cannot use the directory {data:?}; choose a path without backslashes and commas"
        );
    }
    let access = access_settings(node.password.as_deref());
    // Kafka relies on replicas instead of fsync, and this node has none. A relay never repeats an
    // event that was acknowledged, so a power cut would lose it.
    let flush = match node.durability {
        Durability::Durable => "log.flush.interval.messages=1\n",
        Durability::Test => "",
    };
    Ok(format!(
        "{SETTINGS}\n\
         # Settings of this city.\n\
         listeners=CLIENTS://127.0.0.1:{clients},CONTROLLER://127.0.0.1:{controller}\n\
         controller.quorum.voters=1@127.0.0.1:{controller}\n\
         log.dirs={data}\n\
         {access}{flush}"
    ))
}

/// The controller's port gets the password, too, because it accepts changes of topics and settings.
fn access_settings(password: Option<&str>) -> String {
    let Some(password) = password else {
        return "listener.security.protocol.map=CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT\n"
            .to_owned();
    };
    let login = format!(
        "org.apache.kafka.common.security.plain.PlainLoginModule required \
         username=\"{USER}\" password=\"{password}\" user_{USER}=\"{password}\";"
    );
    format!(
        "listener.security.protocol.map=CLIENTS:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT\n\
         sasl.enabled.mechanisms=PLAIN\n\
         sasl.mechanism.inter.broker.protocol=PLAIN\n\
         sasl.mechanism.controller.protocol=PLAIN\n\
         listener.name.clients.plain.sasl.jaas.config={login}\n\
         listener.name.controller.plain.sasl.jaas.config={login}\n"
    )
}

/// Formats the data folder before the first start.
#[derive(Debug)]
struct FormatDataFolder {
    installed: Installed,
    home: KafkaFolder,
}

#[async_trait]
impl Prepare for FormatDataFolder {
    async fn prepare(&self, _previous_starts: u32) -> anyhow::Result<Vec<String>> {
        let data = self.home.data();
        let unfinished_data = self.home.unfinished_data();
        if data.exists() {
            return Ok(Vec::new());
        }
        if unfinished_data.exists() {
            std::fs::remove_dir_all(&unfinished_data)
                .context("cannot delete the unfinished data directory")?;
        }
        let mut format = Command::new(&self.installed.java);
        format
            .args(
                self.installed
                    .java_arguments(&self.home, "kafka.tools.StorageTool"),
            )
            .args(["format", "--cluster-id", &cluster_id(), "--config"])
            .arg(self.home.format_settings())
            .stdin(Stdio::null())
            .kill_on_drop(true);
        let output = format
            .output()
            .await
            .context("cannot run Kafka's storage tool")?;
        if !output.status.success() {
            let message = [output.stderr, output.stdout].concat();
            bail!(
                "format Kafka's data directory: {}",
                String::from_utf8_lossy(&message).trim()
            );
        }
        publish(&unfinished_data, &data).context("cannot rename the formatted data directory")?;
        Ok(Vec::new())
    }
}

/// The storage tool does not sync `bootstrap.checkpoint`. If a power cut left that file empty, Kafka
/// would never start again.
fn publish(formatted: &Path, data: &Path) -> std::io::Result<()> {
    for entry in std::fs::read_dir(formatted)? {
        File::open(entry?.path())?.sync_all()?;
    }
    File::open(formatted)?.sync_all()?;
    std::fs::rename(formatted, data)?;
    File::open(data.join(".."))?.sync_all()
}

/// Returns a random cluster id in Kafka's format, a UUID in base 64. An id that starts with a dash
/// would be parsed as an option.
fn cluster_id() -> String {
    loop {
        let id = BASE64_URL_SAFE_NO_PAD.encode(Uuid::new_v4().as_bytes());
        if !id.starts_with('-') {
            return id;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_settings_contain_the_citys_ports_and_folder() {
        let dir = tempfile::tempdir().unwrap();
        let node = Node {
            client_port: 17_001,
            controller_port: 17_002,
            password: None,
            durability: Durability::Durable,
        };
        let home = KafkaFolder::create(&dir.path().join("kafka"), &node).unwrap();
        let text = std::fs::read_to_string(home.settings()).unwrap();
        for line in [
            "auto.create.topics.enable=false",
            "log.flush.interval.messages=1",
            "listeners=CLIENTS://127.0.0.1:17001,CONTROLLER://127.0.0.1:17002",
            &format!("log.dirs={}", home.data().display()),
        ] {
            assert!(text.lines().any(|own| own == line), "{line} in {text}");
        }
        let error = settings(&node, Path::new("/a,b")).unwrap_err().to_string();
        assert!(error.contains("commas"), "{error}");
    }
}
