//! The prefix that separates the topics and consumer groups of cells on one Kafka cluster.
//!
//! Services, outboxes and handlers use the names in [`crate::topic`]. The prefix is added when a
//! name is sent to the broker, so no stored row contains it.

use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::topic;

/// The longest prefix, in characters. It is the longest name that Kubernetes allows for a Service.
const LENGTH_MAX: usize = 63;

/// The name of a cell in Kafka. The default is empty and changes no name.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub struct Prefix(String);

/// A text that cannot be a [`Prefix`].
#[derive(Debug, thiserror::Error)]
#[error(
    "{0:?} cannot be a prefix of topics; use at most {LENGTH_MAX} lower-case letters, digits and \
     hyphens, without a dot, such as north-2"
)]
pub struct InvalidPrefix(String);

impl Prefix {
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The name of a topic on the broker. All cells share [`topic::IDENTITY`], but each has its own
    /// dead letters of it.
    pub fn topic(&self, topic: &str) -> String {
        if topic == topic::IDENTITY {
            topic.to_owned()
        } else {
            self.group(topic)
        }
    }

    /// The name of a consumer group on the broker.
    pub fn group(&self, group: &str) -> String {
        if self.0.is_empty() {
            group.to_owned()
        } else {
            format!("{}.{group}", self.0)
        }
    }

    /// The reverse of [`Prefix::topic`].
    pub fn strip<'a>(&self, topic: &'a str) -> &'a str {
        match topic.split_once('.') {
            // The common topic begins like the topics of a cell that is called `hexcab`.
            Some((prefix, rest)) if prefix == self.0 && topic != topic::IDENTITY => rest,
            _ => topic,
        }
    }
}

impl TryFrom<String> for Prefix {
    type Error = InvalidPrefix;

    fn try_from(text: String) -> Result<Self, InvalidPrefix> {
        let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        if text.len() <= LENGTH_MAX && text.chars().all(is_allowed) {
            Ok(Self(text))
        } else {
            Err(InvalidPrefix(text))
        }
    }
}

impl FromStr for Prefix {
    type Err = InvalidPrefix;

    fn from_str(text: &str) -> Result<Self, InvalidPrefix> {
        text.to_owned().try_into()
    }
}
