//! Reserves ports on loopback that a city keeps during restarts.
//!
//! Invariant: the ports are below the kernel's ephemeral range (32768 and up on Linux). Otherwise
//! an outgoing connection could take a port while its service restarts.
//!
//! Invariant: cities that start at the same time get different ports. [`Ports`] holds the UDP port
//! with the same number for as long as it exists. Nothing else in hexcab uses UDP; every user and
//! container of this network sees the reservation; and it ends with the process. The TCP port
//! itself stays free for the service.

use std::{
    collections::BTreeMap,
    net::{Ipv4Addr, UdpSocket},
    time::Duration,
};

use tokio::net::TcpSocket;

const RANGE: std::ops::Range<u16> = 17_000..32_000;
/// How long the processes of a killed city may take to end. Postgres needs the most time.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(25);
const RELEASE_POLL: Duration = Duration::from_millis(50);

/// Chooses free ports, each only once, and reserves them.
#[derive(Debug, Default)]
pub struct Ports {
    reserved_ports: BTreeMap<u16, Option<UdpSocket>>,
}

impl Ports {
    /// Reserves the requested port, or a free one.
    ///
    /// # Errors
    /// Fails when the requested port is in use, or when no port is free.
    pub fn take(&mut self, requested: Option<u16>) -> anyhow::Result<u16> {
        if let Some(port) = requested {
            anyhow::ensure!(
                is_free(port),
                "port {port} is in use; stop the program that listens on it, or choose another port with the flag or in options.toml"
            );
            // The user requested this port, so it is used even if another program has the UDP port.
            self.reserved_ports.insert(port, reserve(port));
            return Ok(port);
        }
        let start = rand::random_range(RANGE);
        let all = (start..RANGE.end).chain(RANGE.start..start);
        for port in all {
            if self.reserved_ports.contains_key(&port) {
                continue;
            }
            // The port is reserved before it is checked, because the previous owner of the
            // reservation may just have started to listen.
            if let Some(reserved) = reserve(port)
                && is_free(port)
            {
                self.reserved_ports.insert(port, Some(reserved));
                return Ok(port);
            }
        }
        anyhow::bail!(
            "there is no free port on 127.0.0.1 from {} to {}; stop a program that uses one of them, such as another city",
            RANGE.start,
            RANGE.end
        )
    }
}

/// Waits until the processes of a killed city have released its ports. If another program has one
/// of them, [`Ports::take`] reports that afterwards.
pub(crate) async fn wait_until_released(ports: &[u16]) {
    let released = async {
        while !ports.iter().all(|port| is_free(*port)) {
            tokio::time::sleep(RELEASE_POLL).await;
        }
    };
    let _in_use = tokio::time::timeout(RELEASE_TIMEOUT, released).await;
}

/// Whether no program listens on this port, and no other city has reserved it.
pub(crate) fn is_available(port: u16) -> bool {
    reserve(port).is_some() && is_free(port)
}

fn reserve(port: u16) -> Option<UdpSocket> {
    UdpSocket::bind((Ipv4Addr::LOCALHOST, port)).ok()
}

/// Binds without listening. A process that another thread is starting has a copy of the socket for a
/// moment, and a copy that listens would take the port.
fn is_free(port: u16) -> bool {
    TcpSocket::new_v4()
        .and_then(|socket| {
            socket.set_reuseaddr(true)?;
            socket.bind((Ipv4Addr::LOCALHOST, port).into())
        })
        .is_ok()
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeSet, net::TcpListener};

    use super::*;

    #[test]
    fn each_port_is_chosen_once() {
        let mut ports = Ports::default();
        let all: BTreeSet<u16> = (0..50).map(|_| ports.take(None).unwrap()).collect();
        assert_eq!(all.len(), 50);
        assert!(all.iter().all(|port| RANGE.contains(port)));
    }

    #[tokio::test]
    async fn a_port_stays_reserved_as_long_as_its_city_exists() {
        let mut ports = Ports::default();
        let port = ports.take(None).unwrap();
        assert!(is_free(port) && reserve(port).is_none());
        drop(ports);
        hexcab_testkit::eventually(|| async { reserve(port) }).await;
    }

    #[test]
    fn an_error_names_the_port_that_is_in_use() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        let error = Ports::default().take(Some(port)).unwrap_err().to_string();
        assert!(error.contains(&port.to_string()), "{error}");
    }
}
