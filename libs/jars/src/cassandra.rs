//! Runs a single Apache Cassandra node: checks that it is installed, prepares its folder, and
//! builds the Java command line.
//!
//! The folder contains `cassandra.yaml` and `logback.xml` (from `infra/local/cassandra`, with this
//! node's ports) and the node's data. The data survives a killed node, and the ports may change
//! with each start.

use std::{
    ops::RangeInclusive,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, bail};

use crate::{Jars, java};

/// The node's name in a city, and the name of its folder.
pub const NAME: &str = "cassandra";
/// Cassandra 5 installs a security manager, which Java 24 has removed. Kafka 4 runs on these
/// versions, too. `infra/dev/stores.sh` selects one of them.
const JAVA_MAJORS: RangeInclusive<u32> = 17..=21;
const SETTINGS: &str = include_str!(concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../infra/local/cassandra/cassandra.yaml"
));
const LOGGING: &str = include_str!(concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../infra/local/cassandra/logback.xml"
));
const JAVA_OPTIONS: &str = include_str!(concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../infra/local/cassandra/java.options"
));
/// The Java agent that measures the size of Cassandra's objects.
const AGENT: &str = "jamm-";
const MAIN: &str = "org.apache.cassandra.service.CassandraDaemon";

#[derive(Debug, Clone)]
pub struct Installed {
    java: PathBuf,
    jars: Jars,
}

/// The node's ports on 127.0.0.1.
#[derive(Debug, Clone, Copy)]
pub struct Ports {
    pub clients: u16,
    /// The port for other nodes. It is required although there are none.
    pub nodes: u16,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Program {
    pub program: PathBuf,
    pub arguments: Vec<String>,
}

impl Installed {
    /// Finds the jars and a suitable Java.
    ///
    /// # Errors
    /// If one is missing. The error says how to install it.
    pub fn find() -> anyhow::Result<Self> {
        let jars = Jars::find(crate::CASSANDRA).context("Cassandra is not installed")?;
        let java = java(JAVA_MAJORS).context("Cassandra needs another Java version")?;
        Ok(Self { java, jars })
    }

    /// The name with the version, such as `cassandra-5.0.9`.
    pub fn name(&self) -> &'static str {
        self.jars.name()
    }

    pub fn jars(&self) -> &Jars {
        &self.jars
    }

    /// Prepares the folder of a node and returns the command that runs it. The node logs to
    /// standard output and stops gracefully on SIGTERM.
    ///
    /// # Errors
    /// If the folder cannot be written or its name has unsupported characters.
    pub fn program(&self, home: &Path, ports: Ports) -> anyhow::Result<Program> {
        let text = home
            .to_str()
            .context("the name of Cassandra's directory is not valid UTF-8")?;
        // The name becomes part of a URL.
        if !home.is_absolute() || text.contains(|c: char| c.is_control() || "#?%:\"\\".contains(c))
        {
            bail!(
                "Cassandra cannot use the directory {text:?}: choose an absolute, plain name without # ? % : \" \\"
            );
        }
        let tmp = home.join("tmp");
        std::fs::create_dir_all(&tmp)
            .with_context(|| format!("cannot create {}", tmp.display()))?;
        let write = |name: &str, content: &str| {
            let path = home.join(name);
            std::fs::write(&path, content)
                .with_context(|| format!("cannot write {}", path.display()))
        };
        write("cassandra.yaml", &settings(ports))?;
        write("logback.xml", LOGGING)?;
        let class_path = self.jars.class_path().into_string().ok().context(
            "the name of the cache directory is not valid UTF-8; set HEXCAB_CACHE to another",
        )?;
        Ok(Program {
            program: self.java.clone(),
            arguments: arguments(text, class_path)?,
        })
    }
}

fn arguments(home: &str, class_path: String) -> anyhow::Result<Vec<String>> {
    let agent = class_path
        .split(':')
        .find(|jar| jar.contains(AGENT))
        .context("the agent jamm is missing in infra/local/cassandra/jars.sha256")?;
    let mut all: Vec<String> = JAVA_OPTIONS
        .lines()
        .filter(|line| !line.starts_with('#'))
        .flat_map(str::split_whitespace)
        .map(str::to_owned)
        .collect();
    all.extend([
        format!("-javaagent:{agent}"),
        format!(
            "-Dcassandra.config=file://{}/cassandra.yaml",
            home.replace(' ', "%20")
        ),
        format!("-Dlogback.configurationFile={home}/logback.xml"),
        format!("-Dcassandra.storagedir={home}"),
        format!("-Djava.io.tmpdir={home}/tmp"),
    ]);
    all.extend(["-cp".to_owned(), class_path, MAIN.to_owned()]);
    Ok(all)
}

fn settings(Ports { clients, nodes }: Ports) -> String {
    let seeds = |port: &str| format!("seeds: \"127.0.0.1{port}\"");
    let settings = SETTINGS.replace(&seeds(""), &seeds(&format!(":{nodes}")));
    format!(
        "{settings}\n\
         # This node's.\n\
         listen_address: 127.0.0.1\n\
         rpc_address: 127.0.0.1\n\
         native_transport_port: {clients}\n\
         storage_port: {nodes}\n"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_settings_contain_the_ports_of_the_node() {
        let text = settings(Ports {
            clients: 17_001,
            nodes: 17_002,
        });
        for line in [
            "cluster_name: hexcab",
            "      - seeds: \"127.0.0.1:17002\"",
            "native_transport_port: 17001",
            "storage_port: 17002",
        ] {
            assert!(text.lines().any(|own| own == line), "{line} in {text}");
        }
    }

    #[test]
    fn a_folder_with_unsupported_characters_is_refused() {
        let installed = Installed {
            java: "java".into(),
            jars: Jars::listed(Path::new("/c"), crate::CASSANDRA).unwrap(),
        };
        let ports = Ports {
            clients: 1,
            nodes: 2,
        };
        for folder in ["/a\nb", "relative", "/a#b"] {
            let error = installed.program(Path::new(folder), ports).unwrap_err();
            assert!(error.to_string().contains("plain name"), "{error}");
        }
        let dir = tempfile::TempDir::with_prefix("a b").unwrap();
        let program = installed.program(dir.path(), ports).unwrap();
        assert!(
            program
                .arguments
                .iter()
                .any(|word| word.starts_with("-javaagent:/c/"))
        );
        assert!(!program.arguments.iter().any(|word| word.starts_with('#')));
    }
}
