//! Every service runs twice, on the real Kafka and Cassandra. The replicas of a service share its
//! port, so the kernel chooses one for each connection, as a Kubernetes Service does.

use std::{fs, process::Stdio, sync::Arc};

use futures::future::join_all;
use hexcab_e2e::{City, REPLICATED, binary, eventually};
use tokio::process::{Child, Command};

use crate::{
    degraded::ArrivedTrip,
    ride::{RIDER_MESSAGES, check_messages},
};

/// A further process of a service. It is killed when this value is dropped.
struct Replica(Child);

impl Replica {
    /// Starts it with the settings of the city's own process, and waits until it is ready.
    async fn start(city: &City, service: &str, number: u8) -> Self {
        let name = format!("{service}-{number}");
        let original = format!("/proc/{}/environ", city.pid(service).await);
        let settings = fs::read_to_string(original).unwrap();
        let ready = city.scratch(&format!("{name}.ready"));
        let mut process = Command::new(binary("hexcab"))
            .args(["service", service])
            .env_clear()
            .envs(settings.split('\0').filter_map(|line| line.split_once('=')))
            .envs((service == "location").then_some(("HEXCAB_STORE__READ_THROUGH", "true")))
            .env("HEXCAB_EXIT_WITH_PARENT", std::process::id().to_string())
            .env("HEXCAB_SERVER__READY_FILE", &ready)
            .stdin(Stdio::null())
            .stderr(fs::File::create(city.dir.join(format!("logs/{name}.log"))).unwrap())
            .kill_on_drop(true)
            .spawn()
            .unwrap();
        eventually(&format!("{name} is ready"), || {
            assert_eq!(process.try_wait().unwrap(), None, "{name} has ended");
            std::future::ready(ready.exists().then_some(()))
        })
        .await;
        Self(process)
    }

    async fn kill(mut self) {
        self.0.kill().await.unwrap();
    }
}

pub async fn share_a_ride_and_take_over_from_each_other(city: Arc<City>) {
    let second_replicas =
        join_all(REPLICATED.map(|service| Replica::start(&city, service, 2))).await;
    // The city's own location assumes that it is alone, and does not read the others' positions.
    let first_location = Replica::start(&city, "location", 1).await;
    city.stop_process("location").await;

    let with_both = ArrivedTrip::new(&city).await;
    let token = with_both.rider.token.clone();
    with_both.start().await;
    first_location.kill().await;
    join_all(REPLICATED.map(|service| city.stop_process(service))).await;
    with_both.end(&city).await;
    check_messages(&city.api, &token, &RIDER_MESSAGES).await;

    let with_the_second = ArrivedTrip::new(&city).await;
    join_all(second_replicas.into_iter().map(Replica::kill)).await;
    city.remove_faults().await;
    with_the_second.finish(&city).await;
}
