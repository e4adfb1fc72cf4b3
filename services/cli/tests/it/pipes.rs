//! Commands whose output another program reads.

use std::{io, process::Command};

use crate::launcher::HEXCAB;

#[test]
fn a_command_ends_quietly_when_its_reader_has_left() {
    let (reader, writer) = io::pipe().unwrap();
    drop(reader);
    let city = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../infra/cities/sf/city.toml"
    );
    let output = Command::new(HEXCAB)
        .args(["city", "check", city])
        .stdout(writer)
        .output()
        .unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    assert!(!output.status.success());
}
