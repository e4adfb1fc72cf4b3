//! Names the processes of a city and the connections between them.
//!
//! Both have a text form: `trip`, `postgres`, `dispatch->trip`.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use crate::services::Service;

/// A process of the city, or the apps outside it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum Node {
    /// The apps of riders, drivers and operators. They cannot be killed, but their connections can
    /// be cut.
    Clients,
    Service(Service),
    Postgres,
    /// The Kafka broker, embedded or real.
    Kafka,
    /// The store for positions, in the local stack.
    Cassandra,
}

impl Node {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Clients => "clients",
            Self::Service(service) => service.name(),
            Self::Postgres => "postgres",
            Self::Kafka => "kafka",
            Self::Cassandra => "cassandra",
        }
    }
}

/// The text names no process or connection of a city.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "{0:?} is not a part of a city; write a service, postgres, kafka, cassandra or clients, or a connection such as dispatch->trip"
)]
pub struct UnknownNode(String);

impl FromStr for Node {
    type Err = UnknownNode;
    fn from_str(text: &str) -> Result<Self, UnknownNode> {
        let others = [Self::Clients, Self::Postgres, Self::Kafka, Self::Cassandra];
        Service::ALL
            .into_iter()
            .map(Self::Service)
            .chain(others)
            .find(|node| node.name() == text)
            .ok_or_else(|| UnknownNode(text.to_owned()))
    }
}

/// The connections from one process to another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Link {
    /// The process that connects.
    pub from: Node,
    /// The process that listens.
    pub to: Node,
}

impl Link {
    pub const fn new(from: Node, to: Node) -> Self {
        Self { from, to }
    }
}

impl FromStr for Link {
    type Err = UnknownNode;
    fn from_str(text: &str) -> Result<Self, UnknownNode> {
        let (from, to) = text
            .split_once("->")
            .ok_or_else(|| UnknownNode(text.to_owned()))?;
        Ok(Self::new(from.parse()?, to.parse()?))
    }
}

impl fmt::Display for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl fmt::Display for Link {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}->{}", self.from, self.to)
    }
}

impl TryFrom<String> for Node {
    type Error = UnknownNode;
    fn try_from(text: String) -> Result<Self, UnknownNode> {
        text.parse()
    }
}

impl From<Node> for String {
    fn from(node: Node) -> String {
        node.to_string()
    }
}

impl TryFrom<String> for Link {
    type Error = UnknownNode;
    fn try_from(text: String) -> Result<Self, UnknownNode> {
        text.parse()
    }
}

impl From<Link> for String {
    fn from(link: Link) -> String {
        link.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_parsed_from_its_own_text() {
        for text in [
            "trip",
            "sandbox",
            "postgres",
            "kafka",
            "cassandra",
            "clients",
        ] {
            assert_eq!(text.parse::<Node>().unwrap().to_string(), text);
        }
        for text in [
            "dispatch->trip",
            "clients->gateway",
            "payment->postgres",
            "location->cassandra",
        ] {
            assert_eq!(text.parse::<Link>().unwrap().to_string(), text);
        }
        for text in ["", "tripp", "dispatch-trip", "dispatch->", "a->b"] {
            assert!(
                text.parse::<Node>().is_err() && text.parse::<Link>().is_err(),
                "{text}"
            );
        }
    }
}
