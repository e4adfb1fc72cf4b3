//! Tells connections within this machine from those that leave it, which are verified by default.

use std::net::{IpAddr, SocketAddr};

/// Whether a host, with or without a port, is this machine. Names are not resolved, because an
/// answer of DNS must not turn verification off.
pub fn is_loopback(address: &str) -> bool {
    let address = address.trim();
    if let Ok(socket) = address.parse::<SocketAddr>() {
        return socket.ip().is_loopback();
    }
    if let Ok(ip) = address.trim_matches(['[', ']']).parse::<IpAddr>() {
        return ip.is_loopback();
    }
    let host = address.split_once(':').map_or(address, |(host, _)| host);
    host.eq_ignore_ascii_case("localhost")
}

/// Whether all hosts of a list with commas are this machine.
pub fn are_loopback(addresses: &str) -> bool {
    addresses
        .split(',')
        .filter(|address| !address.trim().is_empty())
        .all(is_loopback)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loopback_addresses_are_this_machine() {
        for local in [
            "localhost",
            "localhost:9092, 127.0.0.2:9092,",
            "127.0.0.1",
            "::1",
            "[::1]",
            "[::1]:9042",
        ] {
            assert!(are_loopback(local), "{local}");
        }
        for remote in [
            "kafka:9092",
            "10.0.0.7",
            "localhost.example",
            "127.0.0.1.example:9092",
            "127.0.0.1:9092,kafka.example:9092",
        ] {
            assert!(!are_loopback(remote), "{remote}");
        }
    }
}
