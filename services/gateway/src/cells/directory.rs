//! Reads the directory: a JSON file with the name and the addresses of every cell. All gateways
//! have the same one.
//!
//! Unknown fields are ignored, because gateways of two releases read the file during an upgrade.

use std::{collections::BTreeSet, io, path::Path};

use anyhow::{Context as _, ensure};
use http::{
    Uri,
    uri::{Authority, Scheme},
};
use serde::Deserialize;

/// Maximum length of the name of a cell.
const NAME_MAX: usize = 32;

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct CellName(String);

impl CellName {
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// What paths and the directory call the cell without a name.
impl Default for CellName {
    fn default() -> Self {
        Self("default".to_owned())
    }
}

impl TryFrom<String> for CellName {
    type Error = anyhow::Error;

    fn try_from(name: String) -> anyhow::Result<Self> {
        let is_allowed = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-');
        ensure!(
            (1..=NAME_MAX).contains(&name.len()) && name.bytes().all(is_allowed),
            "{name:?} is no name of a cell; use 1 to {NAME_MAX} lower-case letters, digits and dashes"
        );
        Ok(Self(name))
    }
}

/// A server in the installation's own network.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct Address {
    pub scheme: Scheme,
    pub authority: Authority,
}

impl Address {
    pub fn url(&self) -> String {
        format!("{}://{}", self.scheme, self.authority)
    }
}

impl TryFrom<String> for Address {
    type Error = anyhow::Error;

    fn try_from(text: String) -> anyhow::Result<Self> {
        let read = || {
            let uri = text.parse::<Uri>().ok().filter(|uri| uri.path() == "/")?;
            let mut known = [Scheme::HTTPS, Scheme::HTTP].into_iter();
            Some(Self {
                scheme: known.find(|scheme| uri.scheme() == Some(scheme))?,
                authority: uri.authority()?.clone(),
            })
        };
        read().with_context(|| {
            format!("{text:?} is no address; write it as https://host:port or http://host:port")
        })
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Entry {
    pub name: CellName,
    /// The port for REST and WebSockets.
    pub gateway: Address,
    pub trip: Address,
    pub pricing: Address,
    pub location: Address,
    pub dispatch: Address,
    pub payment: Address,
    pub notification: Option<Address>,
}

#[derive(Deserialize)]
struct Directory {
    cells: Vec<Entry>,
}

/// The entries in the content of the file at this path.
///
/// # Errors
/// Fails when the file could not be read or is invalid.
pub fn parse(path: &Path, content: io::Result<Vec<u8>>) -> anyhow::Result<Vec<Entry>> {
    let entries = || {
        let directory: Directory = serde_json::from_slice(&content?)?;
        let mut names = BTreeSet::new();
        for entry in &directory.cells {
            let name = entry.name.as_str();
            ensure!(
                names.insert(name),
                "the cell {name} is listed twice; remove one entry"
            );
        }
        anyhow::Ok(directory.cells)
    };
    entries().with_context(|| format!("cell.directory {}", path.display()))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn entry(name: &str, gateway: &str) -> Value {
        let service = "http://service:7000";
        json!({
            "name": name, "gateway": gateway, "trip": service, "pricing": service,
            "location": service, "dispatch": service, "payment": service, "later": true,
        })
    }

    fn read(cells: &[Value]) -> anyhow::Result<Vec<Entry>> {
        let content = json!({"cells": cells}).to_string().into_bytes();
        parse(Path::new("cells.json"), Ok(content))
    }

    #[test]
    fn an_invalid_directory_is_refused_with_its_path_and_the_cause() {
        let west = || entry("west", "https://west:8080");
        assert_eq!(
            read(&[west()]).unwrap()[0].gateway.url(),
            "https://west:8080"
        );
        for (cells, cause) in [
            (vec![west(), west()], "listed twice"),
            (vec![entry("West", "http://west")], "no name of a cell"),
            (vec![entry("", "http://west")], "no name of a cell"),
            (vec![entry("west", "west:8080")], "http://host:port"),
            (vec![entry("west", "ftp://west")], "http://host:port"),
            (vec![entry("west", "http://west/v1")], "http://host:port"),
            (vec![json!({"name": "west"})], "missing field `gateway`"),
        ] {
            let error = format!("{:#}", read(&cells).unwrap_err());
            assert!(error.starts_with("cell.directory cells.json"), "{error}");
            assert!(error.contains(cause), "{error}");
        }
    }
}
