//! Tests files in the formats of spreadsheets, databases, taximeters and cities. The result is the
//! same rides as from the clean file, or a message that names the cause.

use std::io::Write as _;

use hexcab_import::{
    ImportRequest, import,
    recording::{ColumnName, DateOrder, Reading},
};

use crate::{recordings::Town, town::at};

/// Two rides across the town, in the format of the documentation.
const CLEAN: &str = "\
pickup_time,duration_s,cab,pickup_lat,pickup_lon,dropoff_lat,dropoff_lon,note
2024-05-30 08:00:00,300,Jörg,52.5,13.4,52.504,13.406,two bags
2024-05-30 14:30:00,1200,7,52.504,13.406,52.5,13.4,
";

/// The pickup time in UTC, the duration in seconds, the cab, and whether the ride is on the street
/// graph.
type ImportedRide = (String, u32, u32, bool);

fn imported_rides(town: &Town) -> Vec<ImportedRide> {
    town.rides()
        .into_iter()
        .map(|ride| {
            let at = ride.pickup_at.format("%Y-%m-%d %H:%M:%S").to_string();
            (at, ride.duration_s, ride.driver, ride.in_graph)
        })
        .collect()
}

fn clean() -> Vec<ImportedRide> {
    vec![
        ("2024-05-30 06:00:00".to_owned(), 300, 1, true),
        ("2024-05-30 12:30:00".to_owned(), 1_200, 2, true),
    ]
}

/// The summary of an import of these rides, or its error.
fn imported(town: &Town, rides: &[u8], reading: Reading) -> Result<String, String> {
    let path = town.path("rides.csv");
    std::fs::write(&path, rides).unwrap();
    let request = ImportRequest {
        trips: Some(path),
        reading,
        ..town.request(None)
    };
    import(&request, &mut |_| {})
        .map(|summary| summary.to_string())
        .map_err(|error| error.to_string())
}

#[track_caller]
fn assert_message(result: Result<String, String>, expected: &[&str]) {
    let (Ok(message) | Err(message)) = result;
    for expected in expected {
        assert!(
            message.contains(expected),
            "{expected:?} is not in: {message}"
        );
    }
}

fn columns(names: &[&str]) -> Reading {
    Reading {
        columns: names.iter().map(|name| name.parse().unwrap()).collect(),
        ..Reading::default()
    }
}

#[test]
fn the_file_format_does_not_change_the_rides() {
    let german = "\
pickup_time;duration_s;cab;pickup_lat;pickup_lon;dropoff_lat;dropoff_lon;note
30.05.2024 08:00;300;Jörg;52,5;13,4;52,504;13,406;zwei Koffer; einer groß
30.05.2024 14:30;1.200;7;52,504;13,406;52,5;13,4;
"
    .replace("zwei Koffer; einer groß", "\"zwei Koffer; einer groß\"");
    let american = CLEAN
        .replace("2024-05-30 08:00:00", "5/30/2024 8:00 AM")
        .replace("2024-05-30 14:30:00", "5/30/2024 2:30 PM")
        .replace("1200", "\"1,200\"");
    let utf16 = |text: &str| {
        let units = text.encode_utf16().flat_map(u16::to_le_bytes);
        [vec![0xff, 0xfe], units.collect()].concat()
    };
    let windows_1252 = [german.replace('ö', "\u{1}").into_bytes()].concat();
    let windows_1252: Vec<u8> = String::from_utf8(windows_1252)
        .unwrap()
        .replace('ß', "\u{2}")
        .bytes()
        .map(|byte| match byte {
            1 => 0xf6,
            2 => 0xdf,
            byte => byte,
        })
        .collect();
    let mut gz = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    gz.write_all(CLEAN.as_bytes()).unwrap();
    for (how, bytes) in [
        ("as it is", CLEAN.as_bytes().to_vec()),
        ("a German Excel", german.clone().into_bytes()),
        ("an old German Excel", windows_1252),
        ("an American Excel", american.into_bytes()),
        ("Unicode text", utf16(&CLEAN.replace(',', "\t"))),
        (
            "a title above",
            format!("Rides of May 2024,,,,,,,\n{CLEAN}").into_bytes(),
        ),
        ("a name that hides gzip", gz.finish().unwrap()),
        (
            "offsets of Postgres",
            CLEAN.replace(":00,", ":00+02,").into_bytes(),
        ),
        ("blanks", CLEAN.replace(',', " , ").into_bytes()),
        (
            "other capitals",
            CLEAN.replace("pickup_time", "Pickup Time").into_bytes(),
        ),
        (
            "the empty end left out",
            CLEAN.replace("13.4,\n", "13.4\n").into_bytes(),
        ),
    ] {
        let town = Town::new();
        let message = imported(&town, &bytes, Reading::default());
        assert!(message.is_ok(), "{how}: {message:?}");
        assert_eq!(imported_rides(&town), clean(), "{how}");
    }
}

#[test]
fn rows_after_a_damaged_one_are_read() {
    let town = Town::new();
    let rides = CLEAN.replace("two bags", "\"two bags");
    assert_message(
        imported(&town, rides.as_bytes(), Reading::default()),
        &["rides.csv:2: a quotation mark is opened and never closed"],
    );
    assert_eq!(imported_rides(&town)[0].0, "2024-05-30 12:30:00");
}

#[test]
fn the_order_of_day_and_month_comes_from_other_rows_or_from_the_user() {
    let with = |first: &str, second: &str| {
        CLEAN
            .replace("2024-05-30 08:00:00", first)
            .replace("2024-05-30 14:30:00", second)
    };
    let pickups = |rides: &str, dates| {
        let town = Town::new();
        let reading = Reading {
            dates,
            ..Reading::default()
        };
        imported(&town, rides.as_bytes(), reading)?;
        Ok(imported_rides(&town)
            .into_iter()
            .map(|(at, ..)| at)
            .collect::<Vec<_>>())
    };
    let either = with("05/06/2024 08:00", "06/06/2024 08:00");
    let error: String = pickups(&either, None).unwrap_err();
    assert!(
        error.contains("line 2 has \"05/06/2024 08:00\"")
            && error.contains("--dates day-first or --dates month-first"),
        "{error}"
    );
    for (order, expected) in [
        (
            DateOrder::DayFirst,
            ["2024-06-05 06:00:00", "2024-06-06 06:00:00"],
        ),
        (
            DateOrder::MonthFirst,
            ["2024-05-06 06:00:00", "2024-06-06 06:00:00"],
        ),
    ] {
        assert_eq!(pickups(&either, Some(order)).unwrap(), expected);
    }
    let rides = with("05/06/2024 08:00", "05/13/2024 08:00");
    assert_eq!(
        pickups(&rides, None).unwrap(),
        ["2024-05-06 06:00:00", "2024-05-13 06:00:00"]
    );
    let both = with("13/05/2024 08:00", "05/13/2024 08:00");
    let error: String = pickups(&both, None).unwrap_err();
    assert!(
        error.contains("line 2") && error.contains("line 3"),
        "{error}"
    );
}

#[test]
fn the_error_for_an_excel_date_number_names_the_line() {
    let town = Town::new();
    let rides = CLEAN.replace("2024-05-30 08:00:00", "45442");
    assert_message(
        imported(&town, rides.as_bytes(), Reading::default()),
        &[
            "rides.csv:2: field \"pickup_time\" is \"45442\"",
            "format the column as text",
        ],
    );
    assert_eq!(imported_rides(&town).len(), 1);
}

#[test]
fn times_that_occur_twice_are_read_as_the_shortest_ride() {
    let town = Town::new();
    let ends = "52.5,13.4,52.504,13.406";
    let rides = format!(
        "pickup_time,dropoff_time,cab,pickup_lat,pickup_lon,dropoff_lat,dropoff_lon\n\
         2024-10-27 01:50:00,2024-10-27 02:10:00,A,{ends}\n\
         2024-10-27 02:55:00,2024-10-27 02:05:00,B,{ends}\n\
         2024-10-27 02:50:00,2024-10-27 03:05:00,C,{ends}\n"
    );
    assert_message(
        imported(&town, rides.as_bytes(), Reading::default()),
        &["4 times occur twice"],
    );
    let rides: Vec<_> = imported_rides(&town)
        .into_iter()
        .map(|(at, seconds, ..)| (at, seconds))
        .collect();
    let expected = [("23:50", 1_200), ("00:55", 600), ("01:50", 900)];
    let days = ["2024-10-26", "2024-10-27", "2024-10-27"];
    let expected: Vec<_> = days
        .iter()
        .zip(expected)
        .map(|(day, (time, seconds))| (format!("{day} {time}:00"), seconds))
        .collect();
    assert_eq!(rides, expected);
}

#[test]
fn an_empty_cab_column_is_ignored() {
    for unknown in ["", "NULL", "N/A"] {
        let town = Town::new();
        let rides = CLEAN
            .replace("Jörg", unknown)
            .replace(",7,", &format!(",{unknown},"));
        assert_message(
            imported(&town, rides.as_bytes(), Reading::default()),
            &["the rides have no column for the cab", "add shifts"],
        );
        assert!(!town.path("out/shifts-town.csv.gz").exists(), "{unknown:?}");
        assert_eq!(imported_rides(&town).len(), 2);
    }
    let town = Town::new();
    let rides = CLEAN.replace("Jörg", "NULL");
    assert_message(
        imported(&town, rides.as_bytes(), Reading::default()),
        &["1 rides have no cab"],
    );
    assert_eq!(town.shifts().len(), 1);
}

#[test]
fn leading_zeros_are_ignored_and_unmatched_cabs_are_reported() {
    let town = Town::new();
    let shifts = "\
cab,start_time,start_lat,start_lon,end_time,end_lat,end_lon
0007,2024-05-30 07:00,52.5,13.4,2024-05-30 16:00,52.5,13.4
";
    std::fs::write(town.path("rides.csv"), CLEAN).unwrap();
    std::fs::write(town.path("shifts.csv"), shifts).unwrap();
    let request = ImportRequest {
        trips: Some(town.path("rides.csv")),
        shifts: Some(town.path("shifts.csv")),
        ..town.request(None)
    };
    let summary = import(&request, &mut |_| {}).unwrap().to_string();
    assert!(summary.contains(r#"such as "7" and "0007""#), "{summary}");
    assert!(
        summary.contains(r#"1 of 2 cabs of the rides have no shift, such as "Jörg""#),
        "{summary}"
    );
    assert_eq!(town.shifts()[0].driver, town.rides()[1].driver);
}

/// The columns in the data that cities publish, with the rides of the clean file.
#[test]
fn published_data_can_be_imported_without_changes() {
    let yellow = "\
VendorID,tpep_pickup_datetime,tpep_dropoff_datetime,passenger_count,trip_distance,pickup_longitude,pickup_latitude,RateCodeID,store_and_fwd_flag,dropoff_longitude,dropoff_latitude,payment_type
2,2024-05-30 08:00:00,2024-05-30 08:05:00,1,0.94,13.4,52.5,1,N,13.406,52.504,1
1,2024-05-30 14:30:00,2024-05-30 14:50:00,2,0.90,13.406,52.504,1,N,13.4,52.5,2
";
    let green = yellow
        .replace("tpep_pickup", "lpep_pickup")
        .replace("tpep_dropoff", "Lpep_dropoff")
        .replace("pickup_l", "Pickup_l")
        .replace("dropoff_l", "Dropoff_l");
    let chicago = "\
Trip ID,Taxi ID,Trip Start Timestamp,Trip End Timestamp,Trip Seconds,Pickup Community Area,Pickup Centroid Latitude,Pickup Centroid Longitude,Dropoff Centroid Latitude,Dropoff Centroid  Longitude
a,c0ffee,05/30/2024 08:00:00 AM,05/30/2024 08:00:00 AM,300,8,52.5,13.4,52.504,13.406
b,beef,05/30/2024 02:30:00 PM,05/30/2024 02:45:00 PM,\"1,200\",8,52.504,13.406,52.5,13.4
c,beef,05/30/2024 05:45:00 PM,05/30/2024 06:00:00 PM,900,,,,,
";
    let points = |count: usize, from: &str, to: &str| {
        format!("\"[{}{to}]\"", format!("{from},").repeat(count - 1))
    };
    let porto = format!(
        "\"TRIP_ID\",\"CALL_TYPE\",\"TAXI_ID\",\"TIMESTAMP\",\"MISSING_DATA\",\"POLYLINE\"\n\
         \"1\",\"C\",\"20000001\",\"1717048800\",\"False\",{}\n\
         \"2\",\"C\",\"20000002\",\"1717072200\",\"False\",{}\n",
        points(21, "[13.4,52.5]", "[13.406,52.504]"),
        points(81, "[13.406,52.504]", "[13.4,52.5]"),
    );
    for (whose, rides, has_cabs) in [
        ("yellow", yellow, false),
        ("green", &green, false),
        ("chicago", chicago, true),
        ("porto", &porto, true),
    ] {
        let town = Town::new();
        let message = imported(&town, rides.as_bytes(), Reading::default());
        assert!(message.is_ok(), "{whose}: {message:?}");
        assert_eq!(imported_rides(&town), clean(), "{whose}");
        assert_eq!(
            town.path("out/shifts-town.csv.gz").exists(),
            has_cabs,
            "{whose}"
        );
    }
    // In Chicago's data, dates up to the twelfth of a month are ambiguous.
    let town = Town::new();
    let early = chicago.replace("05/30/", "05/06/");
    imported(&town, early.as_bytes(), Reading::default()).unwrap();
    assert_eq!(imported_rides(&town)[0].0, "2024-05-06 06:00:00");
    let high_volume = "hvfhs_license_num,pickup_datetime,dropoff_datetime,PULocationID,DOLocationID,trip_time\nHV3,2024-05-30 08:00:00,2024-05-30 08:05:00,161,237,300\n";
    assert_message(
        imported(&Town::new(), high_volume.as_bytes(), Reading::default()),
        &[
            "no column pickup_lat",
            "zone numbers, but hexcab needs coordinates",
        ],
    );
}

#[test]
fn the_user_can_specify_column_names() {
    let rides = CLEAN
        .replace("pickup_time", "Abfahrt")
        .replace("cab", "Wagen");
    let names = ["pickup_time=abfahrt", "cab=Wagen"];
    let town = Town::new();
    imported(&town, rides.as_bytes(), columns(&names)).unwrap();
    assert_eq!(imported_rides(&town), clean());
    assert_message(
        imported(&Town::new(), rides.as_bytes(), Reading::default()),
        &[
            "no column pickup_utc or pickup_time",
            "Abfahrt",
            "--columns",
        ],
    );
    assert_message(
        imported(
            &Town::new(),
            rides.as_bytes(),
            columns(&["pickup_time=Start"]),
        ),
        &["no column \"Start\""],
    );
    let error = "pickup=Abfahrt".parse::<ColumnName>().unwrap_err();
    assert!(error.contains("pickup_time"), "{error}");
}

fn many(count: usize, row: impl Fn(usize) -> String) -> String {
    let rows: String = (0..count).map(row).collect();
    format!("pickup_time,duration_s,cab,pickup_lat,pickup_lon,dropoff_lat,dropoff_lon\n{rows}")
}

#[test]
fn a_few_rides_in_another_year_are_skipped_and_reported() {
    let rides = many(40, |ride| {
        let day = if ride == 20 {
            "2002-12-31".to_owned()
        } else {
            format!("2024-05-{:02}", ride % 28 + 1)
        };
        format!("{day} 08:00:00,300,A,52.5,13.4,52.504,13.406\n")
    });
    let town = Town::new();
    assert_message(
        imported(&town, rides.as_bytes(), Reading::default()),
        &[
            "rides.csv:22: the date in field \"pickup_time\" is 2002-12-31",
            "2024-05-01 to 2024-05-28",
        ],
    );
    assert_eq!(imported_rides(&town).len(), 39);
    // If the rides are evenly split between two years, none is skipped.
    let rides = many(40, |ride| {
        format!(
            "20{}-05-30 08:00:00,300,A,52.5,13.4,52.504,13.406\n",
            23 + ride % 2
        )
    });
    imported(&town, rides.as_bytes(), Reading::default()).unwrap();
    assert_eq!(imported_rides(&town).len(), 40);
}

#[test]
fn the_error_for_mixed_up_coordinates_names_the_cause() {
    for (places, expected) in [
        (
            "13.4,52.5,13.406,52.504",
            "latitude and longitude seem to be swapped in \"pickup_lat\" and \"pickup_lon\"",
        ),
        (
            "52.5,-13.4,52.504,-13.406",
            "the longitude seems to lack its minus",
        ),
        (
            "48.1,11.5,48.2,11.6",
            "check that the extract is of the right city",
        ),
    ] {
        let rides = many(3, |_| format!("2024-05-30 08:00:00,300,A,{places}\n"));
        assert_message(
            imported(&Town::new(), rides.as_bytes(), Reading::default()),
            &[expected],
        );
    }
    let swapped = many(3, |_| {
        "2024-05-30 08:00:00,300,A,13.4,52.5,13.406,52.504\n".to_owned()
    });
    let names = [
        "pickup_lat=pickup_lon",
        "pickup_lon=pickup_lat",
        "dropoff_lat=dropoff_lon",
        "dropoff_lon=dropoff_lat",
    ];
    let town = Town::new();
    imported(&town, swapped.as_bytes(), columns(&names)).unwrap();
    assert!(imported_rides(&town).iter().all(|(.., in_graph)| *in_graph));
}

#[test]
fn durations_in_minutes_are_detected_and_can_be_imported() {
    let from = at(0.0, 0.0);
    let to = at(2.0, 2.0);
    assert!(from.distance_m(to) > 500.0);
    let rides = many(3, |_| {
        "2024-05-30 08:00:00,5,A,52.5,13.4,52.504,13.406\n".to_owned()
    });
    assert_message(
        imported(&Town::new(), rides.as_bytes(), Reading::default()),
        &[
            "3 of 3 rides are too short for the distance",
            "--columns duration_min=\"duration_s\"",
        ],
    );
    let town = Town::new();
    imported(
        &town,
        rides.as_bytes(),
        columns(&["duration_min=duration_s"]),
    )
    .unwrap();
    assert_eq!(imported_rides(&town)[0].1, 300);
}
