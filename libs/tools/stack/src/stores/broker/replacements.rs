//! Replaces the address and the id of the mock cluster in its responses.

use std::net::{IpAddr, SocketAddr};

use uuid::Uuid;

/// The start of the mock cluster's id. A memory address in hexadecimal digits follows, which may be
/// the same for the next cluster.
const CLUSTER_ID_PREFIX: &[u8] = b"mockCluster";

/// Replaces the cluster's address in a response with the proxy's address. Both have the same
/// length, and every version of the protocol writes the port directly after the host. It also
/// replaces the cluster id with a random one, so that clients can distinguish the logs of two
/// brokers.
#[derive(Debug, Clone)]
pub struct Replacements {
    cluster: Vec<u8>,
    proxy: Vec<u8>,
    /// Random hexadecimal digits for the cluster id.
    cluster_id: Vec<u8>,
}

impl Replacements {
    pub fn new(cluster: SocketAddr, proxy: SocketAddr) -> Self {
        let name = |host: IpAddr, port: u16| {
            [host.to_string().as_bytes(), &u32::from(port).to_be_bytes()].concat()
        };
        Self {
            cluster: name(cluster.ip(), cluster.port()),
            // The cluster and the proxy are both on loopback.
            proxy: name(cluster.ip(), proxy.port()),
            cluster_id: Uuid::new_v4().simple().to_string().into_bytes(),
        }
    }

    pub fn replace(&self, message: &mut [u8]) {
        let size = self.cluster.len();
        let mut at = 0;
        while at + size <= message.len() {
            if message[at..].starts_with(&self.cluster) {
                message[at..at + size].copy_from_slice(&self.proxy);
                at += size;
            } else if message[at..].starts_with(CLUSTER_ID_PREFIX) {
                at += CLUSTER_ID_PREFIX.len();
                let digits = message[at..].iter_mut().zip(&self.cluster_id);
                for (digit, replacement) in
                    digits.take_while(|(digit, _)| digit.is_ascii_hexdigit())
                {
                    *digit = *replacement;
                }
            } else {
                at += 1;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_address_and_the_id_of_the_cluster_are_replaced() {
        let address = |port| SocketAddr::from(([127, 0, 0, 1], port));
        let replacements = Replacements::new(address(40_000), address(20_000));
        let mut response = b"\x11mockCluster1fd5a0\0\0\0\x01".to_vec();
        replacements.replace(&mut response);
        let cluster_id = [
            b"\x11mockCluster",
            &replacements.cluster_id[..6],
            b"\0\0\0\x01",
        ]
        .concat();
        assert_eq!(response, cluster_id);
        let mut message = [
            b"127.0.0.1".as_slice(),
            &40_000_u32.to_be_bytes(),
            b"127.0.0.1",
            &40_001_u32.to_be_bytes(),
            b"127.0.0.1",
            &40_000_u32.to_be_bytes(),
            b"127.0",
        ]
        .concat();
        replacements.replace(&mut message);
        let ports: Vec<u32> = message
            .windows(13)
            .filter(|window| window.starts_with(b"127.0.0.1"))
            .map(|window| u32::from_be_bytes(*window.last_chunk().unwrap()))
            .collect();
        assert_eq!(ports, [20_000, 40_001, 20_000]);
        assert_eq!(message.len(), 3 * 13 + 5);
    }
}
