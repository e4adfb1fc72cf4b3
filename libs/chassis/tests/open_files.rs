//! A server at the limit of open files. The limit belongs to the whole process, so this file has
//! one test.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::{fs::File, net::Ipv4Addr, time::Duration};

use hexcab_chassis::{accept, listen, open_files};
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use tokio::time::timeout;

const LIMIT: u64 = 128;
const MINUTE: Duration = Duration::from_secs(60);

#[tokio::test(start_paused = true)]
async fn a_new_connection_waits_until_it_leaves_the_reserve_of_descriptors_free() {
    let listener = listen((Ipv4Addr::LOCALHOST, 0).into(), false).unwrap();
    let client = std::net::TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    let (_, hard) = getrlimit(Resource::RLIMIT_NOFILE).unwrap();
    setrlimit(Resource::RLIMIT_NOFILE, LIMIT, hard).unwrap();
    let mut files: Vec<File> = std::iter::from_fn(|| File::open("/dev/null").ok()).collect();
    let error = File::open("/dev/null").unwrap_err();
    assert!(open_files::report_if_exhausted(&error.into()));

    // Paused time advances only while all tasks are idle, so a busy loop would not time out.
    assert!(timeout(MINUTE, accept(&listener)).await.is_err());
    files.truncate(files.len() - 8);
    assert!(timeout(MINUTE, accept(&listener)).await.is_err());
    File::open("/dev/null").unwrap();

    open_files::raise_soft_limit(2 * LIMIT);
    let (_, from) = accept(&listener).await;
    assert_eq!(from, client.local_addr().unwrap());
}
