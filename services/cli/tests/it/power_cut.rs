//! A fleet's city comes back after `kill -9` with only its folder, whatever its program is called.

use std::{
    net::{Ipv4Addr, UdpSocket},
    path::Path,
    process::Output,
};

use hexcab_stack::{fleet::options_file::OptionsFile, kafka::local::Installed, services::url};

use crate::launcher::{HEXCAB, command, run, wait_until_started};

/// Reserves the ports to which a killed city comes back, as `Ports` does. Otherwise a city of
/// another test could take one of them meanwhile.
fn reserve_kept_ports(dir: &Path) -> Vec<UdpSocket> {
    let ports = OptionsFile::read(dir).unwrap().unwrap().ports;
    [ports.gateway_port, ports.webhook_port]
        .into_iter()
        .flatten()
        .filter_map(|port| UdpSocket::bind((Ipv4Addr::LOCALHOST, port)).ok())
        .collect()
}

fn assert_fails_with(output: &Output, expected: &str) {
    let message = String::from_utf8_lossy(&output.stderr);
    assert!(
        !output.status.success() && message.contains(expected),
        "{message}"
    );
}

#[tokio::test]
async fn a_killed_city_comes_back_with_its_address_and_refuses_another_city() {
    let kafka = match Installed::find() {
        Ok(installed) => installed,
        Err(missing) => return hexcab_fixtures::skip(format_args!("{missing:#}")),
    };
    let data = tempfile::tempdir().unwrap();
    let dir = data.path();
    let installed = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let program = installed.path().join("taxi");
    std::fs::hard_link(HEXCAB, &program).unwrap();
    let up = |line| {
        let mut up = command(&program, dir, line);
        up.env("HEXCAB_CACHE", kafka.jars().folder().parent().unwrap());
        up
    };
    let flags = "up --no-fsync --public-url https://taxi.example";
    let (mut launcher, first) = wait_until_started(up(flags), dir).await;
    assert!(first.kafka_password.is_some() && !first.services.contains_key("sandbox"));
    launcher.kill().await.unwrap();
    let _reserved = reserve_kept_ports(dir);
    assert_fails_with(&run(dir, "status").await, "is not running");

    let other = installed.path().join("other");
    std::fs::create_dir(&other).unwrap();
    let of_sf = include_str!("../../../../infra/cities/sf/city.toml");
    let rules = of_sf.replace("id = \"sf\"", "id = \"other\"");
    std::fs::write(other.join("city.toml"), rules).unwrap();
    let mut wrong = up("up --no-fsync");
    let refused = wrong.arg("--city").arg(&other).output().await.unwrap();
    assert_fails_with(&refused, "has the data of the city sf");

    let (mut launcher, again) = wait_until_started(up("up --no-fsync"), dir).await;
    assert_eq!(again.gateway, first.gateway);
    assert_eq!(again.address(), "https://taxi.example");
    assert!(run(dir, "token --role operator").await.status.success());
    let port = again.control.rsplit(':').next().unwrap().parse().unwrap();
    let without_token = reqwest::get(format!("{}/status", url(port))).await.unwrap();
    assert_eq!(without_token.status(), 401);

    // A service starts although the file of its program is gone.
    std::fs::remove_file(&program).unwrap();
    let restart = reqwest::Client::new().post(format!("{}/services/trip/restart", again.control));
    assert_eq!(restart.send().await.unwrap().status(), 200);

    hexcab_stack::child::terminate(&mut launcher, hexcab_testkit::TEST_TIMEOUT).await;
}
