//! A replica as a process of its own, so that a test can kill it and read its log.

use std::{
    path::Path,
    process::{Child, Command, Stdio},
};

use hexcab_chassis::Clock;
use hexcab_location::store::StoreConfig;
use hexcab_proto::location::v1::{CountCellsRequest, DriverStatus, Ping};
use hexcab_testkit::{ReservedPort, eventually};

use super::north;
use crate::service::{Client, batch, connect, driver};

/// A replica. It is killed when the value is dropped.
pub struct Replica {
    pub client: Client,
    pub endpoint: String,
    child: Child,
    log: tempfile::NamedTempFile,
    _port: ReservedPort,
}

impl Replica {
    pub async fn start(store: &StoreConfig) -> Self {
        Self::with_settings(store, &[]).await
    }

    pub async fn with_settings(store: &StoreConfig, more: &[&str]) -> Self {
        Self::launch(store, more, None).await
    }

    pub async fn without_store(state_directory: &Path) -> Self {
        Self::launch(&StoreConfig::default(), &[], Some(state_directory)).await
    }

    async fn launch(store: &StoreConfig, more: &[&str], state_directory: Option<&Path>) -> Self {
        let port = ReservedPort::reserve();
        let addr = port.addr();
        let sets = [
            format!("server.listen={addr}"),
            format!("store.nodes={}", store.nodes),
            format!("store.keyspace={}", store.keyspace),
            format!("store.layout={:?}", store.layout).to_lowercase(),
            format!("store.flush_ms={}", store.flush_ms),
            format!("store.refresh_ms={}", store.refresh_ms),
            format!("store.count_refresh_ms={}", store.count_refresh_ms),
            format!("store.shard_aware_port={}", store.shard_aware_port),
            "supply_interval_ms=0".to_owned(),
            format!("server.service_token={}", crate::service::SERVICE_TOKEN),
            // The launcher also uses this format.
            "telemetry.log_format=json".to_owned(),
        ];
        let log = tempfile::NamedTempFile::new().unwrap();
        let child = Command::new(env!("CARGO_BIN_EXE_hexcab-location"))
            .args(sets.iter().flat_map(|set| ["--set", set]))
            .args(more.iter().flat_map(|set| ["--set", *set]))
            // The service would refuse the HEXCAB_TEST_… variables of the tests as unknown
            // settings.
            .env_clear()
            .envs(state_directory.map(|path| ("STATE_DIRECTORY", path)))
            .stdout(log.reopen().unwrap())
            .stderr(log.reopen().unwrap())
            .stdin(Stdio::null())
            .spawn()
            .unwrap();
        let endpoint = format!("http://{addr}");
        let replica = Self {
            child,
            client: connect(&endpoint),
            endpoint,
            log,
            _port: port,
        };
        eventually(|| async { count(&replica.client).await }).await;
        replica
    }

    pub async fn report_drivers(&self, drivers: std::ops::Range<u128>) {
        let now_ms = Clock::system().now().timestamp_millis();
        let pings: Vec<Ping> = drivers.map(|number| ping(number, now_ms)).collect();
        for pings in pings.chunks(1_000) {
            let request = batch(pings.to_vec());
            let answer = self.client.clone().report_pings(request).await;
            assert_eq!(answer.unwrap().into_inner().rejected, []);
        }
    }

    pub fn kill(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    /// The lines of the log so far that contain this text.
    pub fn log_lines(&self, words: &str) -> Vec<String> {
        let said = std::fs::read_to_string(self.log.path()).unwrap();
        said.lines()
            .filter(|line| line.contains(words))
            .map(str::to_owned)
            .collect()
    }
}

impl Drop for Replica {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// A ping of a driver at one of many places in the city.
fn ping(number: u128, recorded_ms: i64) -> Ping {
    let number32 = number as i32;
    let place = north(number32 % 100 * 60 - 3_000);
    Ping {
        driver: driver(number),
        lat_e7: place.lat_e7,
        lon_e7: place.lon_e7 - number32 / 100 % 100 * 500,
        record_time_ms: recorded_ms,
        status: DriverStatus::Available.into(),
        ..Ping::default()
    }
}

pub async fn count(client: &Client) -> Option<i64> {
    let request = CountCellsRequest {
        city: "sf".into(),
        max_age_ms: 170_000,
    };
    let answer = client.clone().count_cells(request).await.ok()?.into_inner();
    Some(
        answer
            .cells
            .iter()
            .map(|cell| i64::from(cell.available))
            .sum(),
    )
}
