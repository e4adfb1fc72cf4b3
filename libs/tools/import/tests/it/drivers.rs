//! Files with drivers, as people and spreadsheets save them.

use std::path::PathBuf;

use hexcab_import::{
    drivers::{DriverFile, ReadOptions, column_name, read},
    recording::{ColumnName, DateOrder},
};

const CLEAN: &str = "\
phone,first_name,last_name,plate,make,model,colour,seats,products,wheelchair_access,features,driving_licence_number,driving_licence_expires,insurance_number,insurance_expires
+14155550100,Ana,Silva,7ABC123,Toyota,Prius,white,4,standard xl,no,child_seat pets,D1234567,2027-05-30,P-778,2027-01-13
+442079460000,Li,,9CAB001,Ford,Transit,yellow,6,,yes,,,,P-779,
";

struct TestFile {
    _dir: tempfile::TempDir,
    path: PathBuf,
}

fn file(bytes: impl AsRef<[u8]>) -> TestFile {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("drivers.csv");
    std::fs::write(&path, bytes).unwrap();
    TestFile { _dir: dir, path }
}

fn read_as(
    bytes: impl AsRef<[u8]>,
    columns: &[ColumnName],
    dates: Option<DateOrder>,
) -> Result<DriverFile, String> {
    let options = ReadOptions {
        columns: columns.to_vec(),
        dates,
        windows_1252: false,
        country: Some("AT".to_owned()),
    };
    read(&file(bytes).path, &options).map_err(|error| error.to_string())
}

#[test]
fn every_field_of_a_driver_is_read() {
    let read = read_as(CLEAN, &[], None).unwrap();
    assert_eq!(read.problems, Vec::<String>::new());
    let [ana, li] = &read.drivers[..] else {
        panic!("{read:?}")
    };
    assert_eq!((ana.line, ana.phone.as_str()), (2, "+14155550100"));
    assert_eq!(
        (ana.first_name.as_str(), ana.last_name.as_str()),
        ("Ana", "Silva")
    );
    let vehicle = ana.vehicle.as_ref().unwrap();
    assert_eq!((vehicle.plate.as_str(), vehicle.seats), ("7ABC123", 4));
    assert_eq!(vehicle.products, ["standard", "xl"]);
    assert_eq!(vehicle.features, ["child_seat", "pets"]);
    let documents = |driver: &hexcab_import::drivers::DriverLine| {
        driver
            .documents
            .iter()
            .map(|document| {
                let last = document
                    .expires_on
                    .map(|last| last.to_string())
                    .unwrap_or_default();
                format!("{} {} {last}", document.kind, document.number)
            })
            .collect::<Vec<_>>()
    };
    let expected = [
        "driving_licence D1234567 2027-05-30",
        "insurance P-778 2027-01-13",
    ];
    assert_eq!(documents(ana), expected);
    assert!(li.vehicle.as_ref().unwrap().wheelchair_access);
    assert_eq!(documents(li), ["insurance P-779 "]);
}

#[test]
fn files_of_spreadsheets_give_the_same_drivers() {
    let clean = read_as(CLEAN, &[], None).unwrap().drivers;
    let utf16 = |text: &str| {
        let units = std::iter::once(0xfeff).chain(text.encode_utf16());
        units.flat_map(u16::to_le_bytes).collect::<Vec<u8>>()
    };
    let day_first = CLEAN
        .replace("2027-05-30", "30/05/2027")
        .replace("2027-01-13", "13/01/2027");
    let named = CLEAN
        .replace("phone", "Mobile Number")
        .replace("colour", "Color")
        .replace("insurance_expires", "Insurance expiry date");
    for (variant, bytes) in [
        ("byte-order mark", format!("\u{feff}{CLEAN}").into_bytes()),
        ("UTF-16", utf16(CLEAN)),
        ("semicolons", CLEAN.replace(',', ";").into_bytes()),
        (
            "Windows line ends",
            CLEAN.replace('\n', "\r\n").into_bytes(),
        ),
        ("day first", day_first.into_bytes()),
        (
            "midnight",
            CLEAN.replace("-30,", "-30 00:00:00,").into_bytes(),
        ),
        ("other names", named.into_bytes()),
        ("spaces", CLEAN.replace(',', " , ").into_bytes()),
    ] {
        let read = read_as(bytes, &[], None).unwrap();
        assert_eq!(read.problems, Vec::<String>::new(), "{variant}");
        assert_eq!(read.drivers, clean, "{variant}");
    }
}

#[test]
fn a_bad_line_is_reported_with_its_cause_and_the_others_are_read() {
    for (from, to, expected) in [
        ("+14155550100", "1.41556E+10", "format the column as text"),
        ("+14155550100", "", "drivers sign in with it"),
        (
            "+14155550100",
            "7654321",
            "a number of AT with its area code",
        ),
        ("2027-05-30", "46537", "Excel date number"),
        ("2027-05-30", "soon", "a date such as 2027-05-30"),
        (",4,", ",four,", "a whole number of seats"),
        (",no,", ",maybe,", "yes or no"),
        ("D1234567", "", "the number of the document"),
        ("Silva", "\"Silva", "never closed"),
    ] {
        let read = read_as(CLEAN.replacen(from, to, 1), &[], None).unwrap();
        let [problem] = &read.problems[..] else {
            panic!("{to}: {read:?}")
        };
        assert!(problem.contains("drivers.csv:2: "), "{problem}");
        assert!(problem.contains(expected), "{problem}");
        assert_eq!(read.drivers.len(), 1, "{to}");
    }
    let twice = CLEAN.replace("+442079460000", "001 415 555-0100");
    let read = read_as(twice, &[], None).unwrap();
    assert!(read.problems[0].contains(":3: "), "{:?}", read.problems);
    assert!(read.problems[0].contains("line 2 has the same phone"));
}

#[test]
fn a_national_number_is_the_same_driver_as_its_international_form() {
    let national = CLEAN.replace("+14155550100", "0664 7654321");
    let twice = national.replace("+442079460000", "+43 (0)664 765 43 21");
    let read = read_as(twice, &[], None).unwrap();
    assert_eq!(read.drivers[0].phone, "+436647654321");
    assert!(read.problems[0].contains("line 2 has the same phone"));
}

#[test]
fn yes_and_no_can_be_german() {
    for (word, expected) in [(",Ja,", true), (",nein,", false)] {
        let read = read_as(CLEAN.replacen(",no,", word, 1), &[], None).unwrap();
        let vehicle = read.drivers[0].vehicle.as_ref().unwrap();
        assert_eq!(vehicle.wheelchair_access, expected, "{word}");
    }
}

#[test]
fn all_missing_columns_are_named_at_once() {
    let german = CLEAN.replace("phone", "Telefon").replace("colour", "Farbe");
    let refused = read_as(german, &[], None).unwrap_err();
    assert!(
        refused.contains("--columns phone=NAME,colour=NAME"),
        "{refused}"
    );
}

#[test]
fn the_encoding_of_names_is_not_guessed() {
    let bytes: Vec<u8> = CLEAN
        .replace("Silva", "Brandão")
        .chars()
        .map(|letter| u8::try_from(letter).unwrap())
        .collect();
    let refused = read_as(&bytes, &[], None).unwrap_err();
    assert!(refused.contains("line 2 is not UTF-8"), "{refused}");
    let options = ReadOptions {
        windows_1252: true,
        ..ReadOptions::default()
    };
    let read = read(&file(bytes).path, &options).unwrap();
    assert_eq!(read.drivers[0].last_name, "Brandão");
}

#[test]
fn an_ambiguous_file_is_refused_with_the_option_to_use() {
    let ambiguous = CLEAN
        .replace("2027-05-30", "05/06/2027")
        .replace("2027-01-13", "01/02/2027");
    let refused = read_as(&ambiguous, &[], None).unwrap_err();
    assert!(
        refused.contains("--dates day-first or --dates month-first"),
        "{refused}"
    );
    let read = read_as(&ambiguous, &[], Some(DateOrder::DayFirst)).unwrap();
    let expires_on = read.drivers[0].documents[0].expires_on.unwrap();
    assert_eq!(expires_on.to_string(), "2027-06-05");

    let german = CLEAN
        .replace("phone", "Rufnummer")
        .replace("insurance_expires", "Versichert bis");
    let refused = read_as(&german, &[], None).unwrap_err();
    assert!(refused.contains("--columns phone=NAME"), "{refused}");
    let columns = ["phone=Rufnummer", "insurance_expires=Versichert bis"]
        .map(|column| column_name(column).unwrap());
    let read = read_as(&german, &columns, None).unwrap();
    assert_eq!(read.drivers, read_as(CLEAN, &[], None).unwrap().drivers);
    assert!(column_name("age=Alter").is_err());
}

#[test]
fn no_expiry_is_dropped_and_other_unused_columns_are_listed() {
    let american = CLEAN
        .replace("insurance_expires", "Insurance expiration date,Remarks")
        .replace("driving_licence_", "Driver's license ")
        .replace("wheelchair_access", "Wheelchair accessible");
    let read = read_as(american, &[], None).unwrap();
    assert_eq!(read.drivers, read_as(CLEAN, &[], None).unwrap().drivers);
    assert_eq!(read.unused_columns, ["Remarks"]);

    let unknown = CLEAN.replace("insurance_expires", "Expiry of the policy");
    let refused = read_as(unknown, &[], None).unwrap_err();
    assert!(
        refused.contains("\"Expiry of the policy\" would be ignored"),
        "{refused}"
    );
}
