//! Measures the traffic between the apps and the gateway with the counters of its TCP connections.
//!
//! The counters of a connection disappear when it is closed, so the result is a lower bound.

use std::{collections::HashMap, process::Command};

use reqwest::Url;

/// The column of the peer's address in the output of `ss`.
const PEER_COLUMN: usize = 4;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Traffic {
    pub to_apps_bytes: u64,
    pub from_apps_bytes: u64,
}

/// The traffic of each open connection since it was opened, by the address of the app.
pub struct Connections(HashMap<String, Traffic>);

impl Connections {
    /// Returns `None` if the program `ss` is missing or fails.
    pub fn read(gateway: &str) -> Option<Self> {
        let port = gateway.parse::<Url>().ok()?.port()?;
        let filter = format!("sport = :{port}");
        let output = Command::new("ss").args(["-tinHO", &filter]).output().ok()?;
        output
            .status
            .success()
            .then(|| Self::parse(&String::from_utf8_lossy(&output.stdout)))
    }

    fn parse(text: &str) -> Self {
        let connections = text.lines().filter_map(|line| {
            let peer = line.split_whitespace().nth(PEER_COLUMN)?;
            let traffic = Traffic {
                to_apps_bytes: counter(line, "bytes_sent:"),
                from_apps_bytes: counter(line, "bytes_received:"),
            };
            Some((peer.to_owned(), traffic))
        });
        Self(connections.collect())
    }

    pub fn since(&self, before: &Self) -> Traffic {
        let mut sum = Traffic::default();
        for (peer, now) in &self.0 {
            let earlier = before.0.get(peer).copied().unwrap_or_default();
            sum.to_apps_bytes += now.to_apps_bytes.saturating_sub(earlier.to_apps_bytes);
            sum.from_apps_bytes += now.from_apps_bytes.saturating_sub(earlier.from_apps_bytes);
        }
        sum
    }
}

/// `ss` leaves out counters that are 0.
fn counter(line: &str, name: &str) -> u64 {
    line.split_whitespace()
        .find_map(|word| word.strip_prefix(name)?.parse().ok())
        .unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_closed_connection_does_not_hide_the_traffic_of_the_others() {
        let before = Connections::parse(
            "ESTAB 0 0 127.0.0.1:80 127.0.0.1:1 cubic bytes_sent:9000 bytes_received:9000\n\
             ESTAB 0 0 127.0.0.1:80 127.0.0.1:2 cubic bytes_sent:100 bytes_received:200\n",
        );
        let after = Connections::parse(
            "ESTAB 0 0 127.0.0.1:80 127.0.0.1:2 cubic bytes_sent:150 bytes_received:220\n\
             ESTAB 0 0 127.0.0.1:80 127.0.0.1:3 cubic bytes_received:7\n",
        );
        let expected = Traffic {
            to_apps_bytes: 50,
            from_apps_bytes: 27,
        };
        assert_eq!(after.since(&before), expected);
    }
}
