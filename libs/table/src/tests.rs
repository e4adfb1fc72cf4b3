//! Tests small files in the formats that people and programs write. The result is the same rows, or
//! an error that names the cause.

use std::io::Write as _;

use super::*;

const NAMES: &[&str] = &["pickup_time", "cab", "note"];

/// Reads a file with these bytes. The fields of a row are joined by `|`. An invalid row gives its
/// error.
fn read(bytes: &[u8]) -> Result<Vec<String>, ReadError> {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("a.csv");
    std::fs::write(&path, bytes).unwrap();
    let mut rows = Rows::open(&path, NAMES)?;
    let columns: Vec<Column> = NAMES
        .iter()
        .map(|name| rows.column(name))
        .collect::<Result<_, _>>()?;
    let mut found = Vec::new();
    loop {
        match rows.next_row() {
            Ok(None) => return Ok(found),
            Ok(Some(row)) => {
                let fields: Vec<&str> = columns.iter().map(|column| row.text(column)).collect();
                found.push(fields.join("|"));
            }
            Err(ReadError::Row { line, problem, .. }) => found.push(format!("{line}: {problem}")),
            Err(error) => return Err(error),
        }
    }
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut gz = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    gz.write_all(bytes).unwrap();
    gz.finish().unwrap()
}

#[test]
fn the_same_table_is_read_however_it_was_saved() {
    let plain = "pickup_time,cab,note\n08:00,7,Jörg\n09:00,8,\n";
    let utf16 =
        |text: &str| -> Vec<u8> { text.encode_utf16().flat_map(u16::to_le_bytes).collect() };
    let tabs = plain.replace(',', "\t");
    for (how, bytes) in [
        ("as it is", plain.as_bytes().to_vec()),
        ("byte order mark", [b"\xef\xbb\xbf", plain.as_bytes()].concat()),
        ("Windows line ends", plain.replace('\n', "\r\n").into_bytes()),
        ("old Mac line ends", plain.replace('\n', "\r").into_bytes()),
        ("no last line end", plain.trim_end().as_bytes().to_vec()),
        ("semicolons", plain.replace(',', ";").into_bytes()),
        ("tabs", tabs.clone().into_bytes()),
        ("bars", plain.replace(',', "|").into_bytes()),
        ("blanks", plain.replace(',', " , ").into_bytes()),
        ("capitals", plain.replacen("pickup_time", "Pickup Time", 1).into_bytes()),
        ("more capitals", plain.replacen("pickup_time", "PICKUP_TIME", 1).into_bytes()),
        ("a title", format!("Rides of May,,\n\n{plain}").into_bytes()),
        ("Excel's hint", format!("sep=;\n{}", plain.replace(',', ";")).into_bytes()),
        ("empty rows", plain.replace("09:00", ",,\n   \n09:00").into_bytes()),
        ("the end left out", plain.replace("8,", "8").into_bytes()),
        ("an empty column more", plain.replace('\n', ",\n").into_bytes()),
        ("UTF-16", [b"\xff\xfe".to_vec(), utf16(&tabs)].concat()),
        ("Windows-1252", plain.chars().map(|letter| letter as u8).collect()),
        ("gzip", gzip(plain.as_bytes())),
        ("all quoted", b"\"pickup_time\",\"cab\",\"note\"\n\"08:00\",\"7\",\"J\xc3\xb6rg\"\n\"09:00\",\"8\",\"\"\n".to_vec()),
        ("formulas", plain.replace("7,", "=\"7\",").into_bytes()),
    ] {
        assert_eq!(read(&bytes).unwrap(), ["08:00|7|Jörg", "09:00|8|"], "{how}");
    }
}

#[test]
fn quoted_fields_may_contain_separators_quotes_and_line_breaks() {
    let text = "note;cab;pickup_time\n\"a, b; \"\"c\"\"\nd\" ; 7; 08:00\n5\" pipe;8;09:00\n";
    assert_eq!(
        read(text.as_bytes()).unwrap(),
        ["08:00|7|a, b; \"c\"\nd", "09:00|8|5\" pipe"]
    );
}

#[test]
fn a_damaged_row_is_reported_and_the_next_one_is_read() {
    let unclosed = "a quotation mark is opened and never closed";
    let head = "pickup_time,cab,note\n";
    for (rows, expected) in [
        ("1,a,\"two\n2,b,\n", vec![format!("2: {unclosed}"), "2|b|".to_owned()]),
        ("1,a,\"two\n2,b,\"x\"\n", vec![format!("2: {unclosed}"), "2|b|x".to_owned()]),
        (
            "1,a,\"x\" y\n2,b,\n",
            vec!["2: there is text after a closing quotation mark".to_owned(), "2|b|".to_owned()],
        ),
        (
            "1,a,x,y\n2,b,\n",
            vec![
                "2: the row has 4 fields, but the header has 3; put quotation marks around text that contains a comma".to_owned(),
                "2|b|".to_owned(),
            ],
        ),
    ] {
        assert_eq!(read(format!("{head}{rows}").as_bytes()).unwrap(), expected, "{rows}");
    }
    let many = format!("{head}1,a,\"two\n{}", "2,b,\n".repeat(1_000));
    assert_eq!(read(many.as_bytes()).unwrap().len(), 1_001);
    let long = [head.as_bytes(), &vec![0; 5 << 20], b"\n2,b,\n"].concat();
    assert_eq!(
        read(&long).unwrap(),
        ["2: the line has more than a million characters", "2|b|"]
    );
}

#[test]
fn the_error_for_another_format_says_what_to_do() {
    for (bytes, expected) in [
        (&b"PK\x03\x04....[Content_Types].xml"[..], "Excel workbook"),
        (b"PK\x03\x04....rides.csv", "zip archive; unpack it"),
        (b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "Excel workbook"),
        (b"PAR1\x15\x04", "Parquet"),
        (b"\n<!DOCTYPE html>", "web page"),
        (b"\xef\xbb\xbf[{\"cab\": 1}]", "JSON"),
        (b"c\0a\0b\0", "UTF-16 without a byte order mark"),
    ] {
        for bytes in [bytes.to_vec(), gzip(bytes)] {
            let error = read(&bytes).unwrap_err().to_string();
            assert!(
                error.contains("a.csv is not a CSV file") && error.contains(expected),
                "{error}"
            );
        }
    }
    assert!(
        read(b"")
            .unwrap_err()
            .to_string()
            .contains("the file is empty")
    );
}

#[test]
fn the_first_line_that_is_not_utf8_is_reported() {
    let first = |bytes: &[u8]| {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.csv");
        std::fs::write(&path, bytes).unwrap();
        let mut rows = Rows::open(&path, &[]).unwrap();
        let cab = rows.column("cab").unwrap();
        let text = rows.next_row().unwrap().unwrap().text(&cab).to_owned();
        (text, rows.not_utf8())
    };
    assert_eq!(first(b"cab\n\x8aim\xf6n\n"), ("Šimön".to_owned(), Some(2)));
    assert_eq!(first("cab\nŠimön\n".as_bytes()), ("Šimön".to_owned(), None));
}

#[test]
fn a_name_is_read_however_late_and_however_often_it_comes() {
    let ascii = format!("note,cab,pickup_time\n{}", "Anna,7,08:00\n".repeat(20_000));
    for row in ["Çelik,8,\n".as_bytes(), b"\xc7elik,8,\n"] {
        for count in [1, 100] {
            let read = read(&[ascii.as_bytes(), &row.repeat(count)].concat()).unwrap();
            assert_eq!(read[20_000..], vec!["|8|Çelik"; count]);
        }
    }
}

#[test]
fn utf16_is_decoded_across_its_chunks() {
    // Each character has two units, so some are split at the border of a chunk.
    let rows: String = (0..20_000).map(|cab| format!(",🚕{cab},\n")).collect();
    let text = format!("\u{feff}note,cab,pickup_time\n{rows}");
    let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
    let read = read(&bytes).unwrap();
    assert_eq!(read.len(), 20_000);
    assert!((0..20_000).all(|cab| read[cab] == format!("|🚕{cab}|")));
}

#[test]
fn an_error_names_file_line_and_field() {
    let mut rows = Rows::from_text("a.csv", "x,y\n1,2\n3,four\n").unwrap();
    let y = rows.column("y").unwrap();
    let row = rows.next_row().unwrap().unwrap();
    assert_eq!(row.get::<u32>(&y, "number").unwrap(), 2);
    let row = rows.next_row().unwrap().unwrap();
    assert_eq!(
        row.get::<u32>(&y, "number").unwrap_err().to_string(),
        r#"a.csv:3: field "y" is "four", expected number"#
    );
}

#[test]
fn column_names_are_compared_by_letters_and_digits() {
    let rows = Rows::from_text("a.csv", "Pickup Time,x,X,y_1\n").unwrap();
    assert_eq!(rows.column("pickup_time").unwrap().name(), "Pickup Time");
    assert_eq!(rows.column("X").unwrap().name(), "X");
    let error = rows.column("y").unwrap_err();
    assert_eq!(error.to_string(), r#"a.csv: the header has no column "y""#);
    let rows = Rows::from_text("a.csv", "Cab,CAB\n").unwrap();
    let error = rows.column("cab").unwrap_err().to_string();
    assert!(
        error.contains(r#""Cab" and "CAB" have the same name"#),
        "{error}"
    );
}

#[test]
fn a_decimal_comma_is_read_where_semicolons_separate() {
    let number = |text: &str| {
        let mut rows = Rows::from_text("a.csv", text).unwrap();
        let x = rows.column("x").unwrap();
        rows.next_row()
            .unwrap()
            .unwrap()
            .get::<f64>(&x, "number")
            .ok()
    };
    assert_eq!(number("x;y\n1,5;2\n"), Some(1.5));
    assert_eq!(number("x,y\n\"1,500\",2\n"), None);
}

#[test]
fn a_point_off_the_earth_is_refused_by_its_field() {
    let mut rows = Rows::from_text("a.csv", "lat,lon\n37,-222\n\"37,5\",\u{2212}122\n").unwrap();
    let lat = rows.column("lat").unwrap();
    let lon = rows.column("lon").unwrap();
    let row = rows.next_row().unwrap().unwrap();
    let error = row.point(&lat, &lon).unwrap_err().to_string();
    assert!(error.contains(r#"field "lon" is "-222""#), "{error}");
    let point = rows.next_row().unwrap().unwrap().point(&lat, &lon).unwrap();
    assert_eq!((point.lat(), point.lon()), (37.5, -122.0));
}

#[test]
fn a_truncated_gzip_file_is_an_error() {
    let text: String = (0..5_000)
        .map(|i| format!("{i},{},\n", i * 7919 % 1000))
        .collect();
    let bytes = gzip(format!("pickup_time,cab,note\n{text}").as_bytes());
    assert_eq!(read(&bytes).unwrap().len(), 5_000);
    let error = read(&bytes[..bytes.len() / 2]).unwrap_err();
    assert!(matches!(error, ReadError::Read { .. }), "{error}");
}
