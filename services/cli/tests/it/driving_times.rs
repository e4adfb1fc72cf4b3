//! `hexcab city learn` and `hexcab city times` on the files of a town with one street.

use std::{fmt::Write as _, fs, process::Command};

use hexcab_road::learned::LEARNED_FILE;
use tempfile::TempDir;

const ASKED: &str = "trip_id,pickup_utc,pickup_lat,pickup_lon,dropoff_lat,dropoff_lon\n\
    \"a,1\",1800000000,37.70,-122.4,37.73,-122.4\n\
    far,1800000000,37.70,-122.4,38.70,-122.4\n";

/// The street takes 300 s on the map, and 600 s in these rides. Boarding takes 60 s.
fn town(rides: u32) -> TempDir {
    let mut trips = "trip_id,driver,pickup_utc,pickup_lat,pickup_lon,dropoff_lat,dropoff_lon,duration_s,in_graph\n".to_owned();
    for ride in 0..rides {
        let utc = 1_700_000_000 + ride * 1_200;
        writeln!(trips, "{ride},1,{utc},37.70,-122.4,37.73,-122.4,660,1").unwrap();
    }
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in [
        (
            "road-nodes.csv.gz",
            "node,lat,lon\n0,37.70,-122.4\n1,37.73,-122.4\n",
        ),
        (
            "road-edges.csv.gz",
            "from,to,length_m,time_s\n0,1,3300,300\n1,0,3300,300\n",
        ),
        ("trips-town.csv", &trips),
        ("asked.csv", ASKED),
    ] {
        fs::write(dir.path().join(name), text).unwrap();
    }
    dir
}

/// The standard output, or the standard error after a failure.
fn city(town: &TempDir, arguments: &[&str]) -> Result<String, String> {
    let output = Command::new(env!("CARGO_BIN_EXE_hexcab"))
        .current_dir(town)
        .arg("city")
        .args(arguments)
        .args(["--data", "."])
        .output()
        .unwrap();
    if output.status.success() {
        Ok(String::from_utf8(output.stdout).unwrap())
    } else {
        Err(String::from_utf8(output.stderr).unwrap())
    }
}

fn times(town: &TempDir) -> Result<String, String> {
    city(town, &["times", "--rides", "asked.csv"])
}

#[test]
fn finished_rides_change_the_expected_duration_until_the_file_is_deleted() {
    let town = town(500);
    let by_map = "trip_id,duration_s,promised_s\n\"a,1\",360,540\nfar,,\n";
    assert_eq!(times(&town).unwrap(), by_map);

    let said = city(&town, &["learn"]).unwrap();
    assert!(
        said.contains("300 s with the present times, 0 s with the new"),
        "{said}"
    );
    assert_eq!(
        times(&town).unwrap(),
        "trip_id,duration_s,promised_s\n\"a,1\",660,660\nfar,,\n"
    );

    let said = city(&town, &["learn"]).unwrap();
    assert!(
        said.starts_with("Nothing has changed: 0 rides are newer"),
        "{said}"
    );

    fs::remove_file(town.path().join(LEARNED_FILE)).unwrap();
    assert_eq!(times(&town).unwrap(), by_map);
}

#[test]
fn nothing_is_learned_from_few_rides() {
    let town = town(50);
    let error = city(&town, &["learn"]).unwrap_err();
    assert!(
        error.contains("50 rides begin and end on the street graph, and learning needs 400"),
        "{error}"
    );
    assert!(!town.path().join(LEARNED_FILE).exists());
}

#[test]
fn a_bad_row_is_named() {
    let town = town(0);
    fs::write(
        town.path().join("asked.csv"),
        ASKED.replace("far,1800000000", "far,noon"),
    )
    .unwrap();
    let error = times(&town).unwrap_err();
    assert!(
        error.contains("asked.csv:3: field \"pickup_utc\""),
        "{error}"
    );
}
