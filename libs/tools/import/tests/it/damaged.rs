//! Tests damaged files and files in other formats. Each must give an error that names the file and
//! says what to do, and never a panic.

use std::path::Path;

use hexcab_import::{Extract, ExtractError, streets};
use proptest::prelude::*;

use crate::{
    pbf::{Blob, DEFAULT_STYLE, blob, framed},
    town::{SPEED_LIMIT_ONLY, grid},
};

fn read(bytes: &[u8]) -> Result<usize, ExtractError> {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("town.osm.pbf");
    std::fs::write(&path, bytes).unwrap();
    let extract = Extract::open(&path)?;
    let network = streets::read(&extract, None, None, &SPEED_LIMIT_ONLY, &mut |_| {})?;
    Ok(network.edges.len())
}

#[track_caller]
fn assert_error(bytes: &[u8], expected: &[&str]) {
    let error = read(bytes).unwrap_err().to_string();
    for expected in expected {
        assert!(error.contains(expected), "{expected:?} is not in: {error}");
    }
}

#[test]
fn the_error_for_another_format_says_what_to_do() {
    assert_error(b"", &["town.osm.pbf", "the file is empty"]);
    assert_error(b"BZh91AY&SY", &["bunzip2"]);
    assert_error(&[0x1f, 0x8b, 8, 0], &["gunzip"]);
    assert_error(b"<!DOCTYPE html><html>", &["web page"]);
    assert_error(b"\n <HTML>", &["web page"]);
    assert_error(b"<osmChange version=\"0.6\">", &["list of changes"]);
    assert_error(b"\x89PNG\r\n\x1a\n0000", &["neither XML nor PBF"]);
    assert_error(b"node,lat,lon\n", &["neither XML nor PBF"]);
    assert_error(
        b"<?xml version=\"1.0\"?><osm><node id=\"1\"",
        &["damaged", "download it again"],
    );
    assert_error(
        b"<osm><node id=\"1\" lat=\"95\" lon=\"0\"/></osm>",
        &["out of range"],
    );
    assert_error(b"<osm><node id=\"x\"/></osm>", &["id is \"x\""]);
    let missing = Extract::open(Path::new("/nowhere/a.osm.pbf")).unwrap_err();
    assert!(
        missing
            .to_string()
            .contains("cannot open /nowhere/a.osm.pbf"),
        "{missing}"
    );
}

#[test]
fn a_truncated_file_is_reported_as_damaged() {
    let whole = grid().bytes(DEFAULT_STYLE);
    for cut in [whole.len() - 1, whole.len() - 100] {
        assert_error(
            &whole[..cut],
            &["damaged", "the file ends too early", "checksum"],
        );
    }
    let xml = grid().xml();
    assert_error(
        &xml.as_bytes()[..xml.len() - 8],
        &["the file ends before </osm>"],
    );
}

#[test]
fn unsupported_features_are_not_reported_as_damage() {
    let mut bytes = grid().bytes(DEFAULT_STYLE);
    bytes.extend(framed(
        "OSMData",
        &Blob {
            zstd_data: Some(vec![1]),
            ..Blob::default()
        },
    ));
    assert_error(&bytes, &["zstd", "osmium cat"]);
    // The required features are field 4 of the header.
    let history = blob("OSMHeader", b"\x22\x15HistoricalInformation", true);
    assert_error(&history, &["HistoricalInformation", "osmium cat"]);
    let without_nodes = blob("OSMHeader", b"\x2a\x0fLocationsOnWays", false);
    assert_error(&without_nodes, &["LocationsOnWays"]);
}

#[test]
fn inconsistent_blocks_are_reported_as_damaged() {
    let header = blob("OSMHeader", b"", false);
    for (block, expected) in [
        // An empty string table (field 1), and a group (2) with a way (3) that has the id 1 and the
        // key 5.
        (
            &b"\x0a\x00\x12\x07\x1a\x05\x08\x01\x12\x01\x05"[..],
            "different numbers of keys and values",
        ),
        (
            b"\x0a\x00\x12\x0a\x1a\x08\x08\x01\x12\x01\x05\x1a\x01\x05",
            "refers to a string",
        ),
        // Dense nodes (2) with an id (1) but no coordinates.
        (
            b"\x0a\x00\x12\x05\x12\x03\x0a\x01\x02",
            "number of node ids differs",
        ),
        (b"\xff\xff\xff", "the block cannot be decoded"),
    ] {
        let bytes = [header.clone(), blob("OSMData", block, true)].concat();
        assert_error(
            &bytes,
            &["damaged in the part that begins at byte", expected],
        );
    }
    let lying = Blob {
        raw_size: Some(7),
        zlib_data: Some(vec![0x78, 0x9c, 3, 0, 0, 0, 0, 1]),
        ..Blob::default()
    };
    assert_error(
        &[header.clone(), framed("OSMData", &lying)].concat(),
        &["a blob has 0 bytes after decompression"],
    );
    let not_zlib = Blob {
        zlib_data: Some(vec![1, 2, 3]),
        ..Blob::default()
    };
    assert_error(
        &[header, framed("OSMData", &not_zlib)].concat(),
        &["cannot be decompressed"],
    );
}

#[test]
fn lengths_above_the_limit_are_refused() {
    let mut bytes = blob("OSMHeader", b"", false);
    // The header of a blob with the type OSMData and the size 2^31 - 1.
    bytes.extend(b"\x00\x00\x00\x0f\x0a\x07OSMData\x18\xff\xff\xff\xff\x07");
    assert_error(
        &bytes,
        &["a blob has an invalid length of 2147483647 bytes"],
    );
    let mut bytes = blob("OSMHeader", b"", false);
    bytes.extend(b"\x7f\xff\xff\xff");
    assert_error(
        &bytes,
        &["a header has an invalid length of 2147483647 bytes"],
    );
    // 40 MiB of zeros, which are small when compressed.
    let bomb = [
        blob("OSMHeader", b"", false),
        blob("OSMData", &vec![0; 40 << 20], true),
    ]
    .concat();
    assert_error(&bomb, &["bytes after decompression"]);
}

/// Valid files in which some bytes were changed.
fn changed_files() -> impl Strategy<Value = Vec<u8>> {
    let packed = any::<bool>();
    let changes = prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 1..20);
    (packed, changes).prop_map(|(packed, changes)| {
        let mut bytes = grid().bytes(crate::pbf::Style {
            packed,
            block: 5,
            ..DEFAULT_STYLE
        });
        for (at, byte) in changes {
            let at = at.index(bytes.len());
            bytes[at] = byte;
        }
        bytes
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(512))]

    #[test]
    fn any_bytes_give_streets_or_an_error(bytes in prop::collection::vec(any::<u8>(), 0..2_000)) {
        let _ = read(&bytes);
        let header = blob("OSMHeader", b"", false);
        let _ = read(&[&header, &bytes[..]].concat());
        let _ = read(&[header, blob("OSMData", &bytes, false)].concat());
    }

    #[test]
    fn changed_files_give_streets_or_an_error(bytes in changed_files()) {
        let _ = read(&bytes);
    }

    #[test]
    fn changed_xml_gives_streets_or_an_error(at in any::<prop::sample::Index>(), with in ".{0,3}") {
        let mut xml = grid().xml();
        let at = at.index(xml.len());
        xml.replace_range(at..at + 1, &with);
        let _ = read(xml.as_bytes());
    }
}
