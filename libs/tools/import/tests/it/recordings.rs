//! Tests complete imports with rides and shifts.

use std::path::Path;

use hexcab_cities::{City, Tz, build::build, replay};
use hexcab_import::{ImportError, ImportRequest, Summary, import};
use hexcab_road::RoadGraph;
use hexcab_types::Timestamp;

use crate::{
    pbf::DEFAULT_STYLE,
    town::{at, grid, request},
};

const HEADER: &str = "pickup_utc,pickup_lat,pickup_lon,dropoff_lat,dropoff_lon,dropoff_utc,cab";

/// A folder with the extract of a small town and the other files of an import.
pub struct Town {
    dir: tempfile::TempDir,
}

impl Town {
    pub fn new() -> Self {
        let town = Self {
            dir: tempfile::tempdir().unwrap(),
        };
        grid().write(&town.path("town.osm.pbf"), DEFAULT_STYLE);
        town
    }

    pub fn path(&self, name: &str) -> std::path::PathBuf {
        self.dir.path().join(name)
    }

    fn file(&self, name: &str, text: &str) -> std::path::PathBuf {
        std::fs::write(self.path(name), text).unwrap();
        self.path(name)
    }

    pub fn request(&self, trips: Option<&str>) -> ImportRequest {
        ImportRequest {
            trips: trips.map(|text| self.file("rides.csv", text)),
            ..request(self.dir.path(), Tz::named("Europe/Berlin"))
        }
    }

    fn import(&self, trips: &str) -> Result<Summary, ImportError> {
        import(&self.request(Some(trips)), &mut |_| {})
    }

    pub fn rides(&self) -> Vec<replay::Ride> {
        let all = Timestamp::MIN_UTC..Timestamp::MAX_UTC;
        replay::rides(&self.path("out"), all)
            .unwrap()
            .map(Result::unwrap)
            .collect()
    }

    pub fn shifts(&self) -> Vec<replay::Shift> {
        let all = Timestamp::MIN_UTC..Timestamp::MAX_UTC;
        replay::shifts(&self.path("out"), all)
            .unwrap()
            .map(Result::unwrap)
            .collect()
    }
}

/// A ride between two corners.
fn ride(pickup: &str, from: (f64, f64), to: (f64, f64), rest: &str) -> String {
    let from = at(from.0, from.1);
    let to = at(to.0, to.1);
    format!(
        "{pickup},{},{},{},{},{rest}\n",
        from.lat(),
        from.lon(),
        to.lat(),
        to.lon()
    )
}

#[test]
fn an_import_without_rides_has_the_same_speed_at_all_hours() {
    let town = Town::new();
    let summary = import(&town.request(None), &mut |_| {}).unwrap();
    let graph = RoadGraph::read(&town.path("out")).unwrap();
    assert_eq!((graph.nodes().len(), graph.edge_count()), (9, 24));
    assert_eq!(*graph.factors(), hexcab_road::HourFactors::flat());
    let city = City::read(&town.path("out")).unwrap();
    assert_eq!(
        (city.time_zone, city.id.as_str()),
        (Tz::named("Europe/Berlin"), "town")
    );
    assert!(city.area.contains(at(0.0, 0.0)) && city.area.contains(at(2.0, 2.0)));
    let said = summary.to_string();
    assert!(
        said.contains("add rides (--trips)") && said.contains("the same at all hours"),
        "{said}"
    );
}

#[test]
fn a_city_without_rides_has_the_driving_times_of_its_streets() {
    let town = Town::new();
    import(&town.request(None), &mut |_| {}).unwrap();
    let out = town.path("out");
    let roads = hexcab_cities::load_road_times(out.to_str().unwrap(), None).unwrap();
    let from = at(0.0, 0.0);
    let to = at(2.0, 2.0);
    let leg = roads.leg(from, to, hexcab_road::HourOfWeek::of_day(2, 12));
    let corner = at(2.0, 0.0);
    let metres = from.distance_m(corner) + corner.distance_m(to);
    assert!((leg.unwrap().metres - metres).abs() < 1.0, "{leg:?}");
}

#[test]
fn rides_are_written_sorted_by_pickup_time() {
    let town = Town::new();
    let text = format!("{HEADER}\n")
        + &ride("1700000900", (0.0, 0.0), (2.0, 2.0), "1700001200,b7")
        + &ride(
            "2023-11-14T23:13:20+01:00",
            (1.0, 1.0),
            (2.0, 1.0),
            "2023-11-14T22:20:00Z,A",
        )
        + &ride("1700000500", (0.0, 0.0), (40.0, 0.0), "1700000560,b7");
    let summary = town.import(&text).unwrap();
    let rides = town.rides();
    let told: Vec<_> = rides
        .iter()
        .map(|ride| {
            (
                ride.pickup_at.timestamp(),
                ride.driver,
                ride.duration_s,
                ride.in_graph,
            )
        })
        .collect();
    assert_eq!(
        told,
        [
            (1_700_000_000, 2, 400, true),
            (1_700_000_500, 1, 60, false),
            (1_700_000_900, 1, 300, true)
        ]
    );
    assert_eq!(rides[0].pickup, at(1.0, 1.0));
    let found = summary.rides.unwrap();
    assert_eq!(
        (found.written, found.in_graph, found.estimated_durations),
        (3, 2, 0)
    );
}

#[test]
fn times_without_an_offset_are_in_the_city_s_time_zone() {
    let town = Town::new();
    let text = "pickup_time,pickup_lat,pickup_lon,dropoff_lat,dropoff_lon,duration_s\n".to_owned()
        // A winter time, a summer time, a time that occurs twice, and one that does not exist.
        + &ride("2023-01-10 12:00:00", (0.0, 0.0), (1.0, 0.0), "60")
        + &ride("2023-07-10T12:00:00", (0.0, 0.0), (1.0, 0.0), "60")
        + &ride("2023-10-29 02:30:00", (0.0, 0.0), (1.0, 0.0), "60")
        + &ride("2023-03-26 02:30:00", (0.0, 0.0), (1.0, 0.0), "60");
    let summary = town.import(&text).unwrap();
    let at: Vec<String> = town
        .rides()
        .iter()
        .map(|ride| ride.pickup_at.to_rfc3339())
        .collect();
    assert_eq!(
        at,
        [
            "2023-01-10T11:00:00+00:00",
            "2023-07-10T10:00:00+00:00",
            "2023-10-29T00:30:00+00:00"
        ]
    );
    let skipped = summary.rides.unwrap().skipped;
    assert!(
        skipped.first[0].contains("rides.csv:5: field \"pickup_time\" is \"2023-03-26 02:30:00\""),
        "{skipped:?}"
    );
}

#[test]
fn invalid_rows_are_skipped_and_reported_by_line_and_field() {
    let town = Town::new();
    let good = ride("1700000000", (0.0, 0.0), (2.0, 2.0), "1700000300,a");
    let text = format!("{HEADER}\n{}", good.repeat(8))
        + &ride("yesterday", (0.0, 0.0), (2.0, 2.0), "1700000300,a")
        + &ride("45442", (0.0, 0.0), (2.0, 2.0), "1700000300,a")
        + &ride("1700000000", (0.0, 0.0), (2.0, 2.0), "1699999999,a")
        + "1700000000,95,13.4,52.5,13.4,1700000300,a\n"
        + "1700000000,0,0,52.5,13.4,1700000300,a\n"
        + "1700000000,52.5,13.4\n";
    let summary = town.import(&text).unwrap();
    let skipped = summary.rides.clone().unwrap().skipped;
    assert_eq!((skipped.read, skipped.skipped), (14, 6));
    let by_field: Vec<_> = skipped
        .by_field
        .iter()
        .map(|(field, count)| (field.as_str(), *count))
        .collect();
    assert_eq!(
        by_field,
        [
            ("dropoff_lat", 1),
            ("dropoff_utc", 1),
            ("pickup_lat", 2),
            ("pickup_utc", 2)
        ]
    );
    for expected in [
        "rides.csv:10: field \"pickup_utc\" is \"yesterday\"",
        "rides.csv:11: field \"pickup_utc\" is \"45442\"",
        "rides.csv:12: field \"dropoff_utc\" is \"1699999999\"",
        "rides.csv:13: field \"pickup_lat\" is \"95\"",
        "rides.csv:14: field \"pickup_lat\" is \"0\"",
    ] {
        assert!(
            summary.to_string().contains(expected),
            "{expected} is not in\n{summary}"
        );
    }
    assert_eq!(town.rides().len(), 8);
}

#[test]
fn a_file_with_mostly_invalid_rows_is_refused() {
    let town = Town::new();
    let good = ride("1700000000", (0.0, 0.0), (2.0, 2.0), "1700000300,a");
    let bad = ride("?", (0.0, 0.0), (2.0, 2.0), "1700000300,a");
    let even = format!("{HEADER}\n{}{}", good.repeat(5), bad.repeat(5));
    assert!(town.import(&even).is_ok());
    let more = format!("{HEADER}\n{}{}", good.repeat(5), bad.repeat(6));
    let error = town.import(&more).unwrap_err().to_string();
    assert!(
        error.contains("6 of 11 rows cannot be read") && error.contains("rides.csv:7"),
        "{error}"
    );
    // For a long file, the import stops before the end.
    let long = format!("{HEADER}\n{}{}", bad.repeat(1_000), good.repeat(5_000));
    let error = town.import(&long).unwrap_err().to_string();
    assert!(error.contains("1000 of 1000 rows"), "{error}");
}

#[test]
fn the_error_for_missing_columns_or_rows_names_them() {
    let town = Town::new();
    let error = town.import("time,lat\n1,2\n").unwrap_err().to_string();
    assert!(
        error.contains("no column pickup_utc or pickup_time; its columns are time, lat"),
        "{error}"
    );
    let error = town.import(&format!("{HEADER}\n")).unwrap_err().to_string();
    assert!(error.contains("has no rows"), "{error}");
    assert!(
        !town.path("out").exists(),
        "no files are written before all input was read"
    );
}

#[test]
fn a_missing_duration_is_estimated_from_the_street_graph() {
    let town = Town::new();
    let text = format!("{HEADER}\n")
        + &ride("1700000000", (0.0, 0.0), (2.0, 0.0), ",a")
        + &ride("1700000100", (0.0, 0.0), (40.0, 0.0), ",a")
        + &ride("1700000200", (0.0, 0.0), (2.0, 0.0), "1700000500,a");
    let summary = town.import(&text).unwrap();
    let found = summary.rides.clone().unwrap();
    assert_eq!(
        (
            found.estimated_durations,
            found.without_duration,
            found.written
        ),
        (1, 1, 2)
    );
    let by_graph = at(0.0, 0.0).distance_m(at(2.0, 0.0)) / 10.0 + 60.0;
    assert_eq!(town.rides()[0].duration_s, by_graph.round() as u32);
    assert!(
        summary.to_string().contains("1 rides have no duration"),
        "{summary}"
    );
}

#[test]
fn shifts_are_read_or_estimated_from_rides() {
    let town = Town::new();
    // Cab a has two rides close together and one much later. Cab b has one ride.
    let text = format!("{HEADER}\n")
        + &ride("1700000000", (0.0, 0.0), (2.0, 0.0), "1700000300,a")
        + &ride("1700001000", (2.0, 0.0), (0.0, 0.0), "1700001300,a")
        + &ride("1700001100", (1.0, 0.0), (1.0, 1.0), "1700001300,b")
        + &ride("1700010000", (0.0, 0.0), (2.0, 2.0), "1700010300,a");
    let summary = town.import(&text).unwrap();
    let told: Vec<_> = town
        .shifts()
        .iter()
        .map(|shift| {
            (
                shift.driver,
                shift.start_at.timestamp(),
                shift.end_at.timestamp(),
            )
        })
        .collect();
    assert_eq!(
        told,
        [
            (1, 1_700_000_000, 1_700_001_300),
            (2, 1_700_001_100, 1_700_001_300),
            (1, 1_700_010_000, 1_700_010_300)
        ]
    );
    assert!(summary.shifts.unwrap().from_rides);

    let place = |x: f64| format!("{},{}", at(x, 0.0).lat(), at(x, 0.0).lon());
    let shifts = format!(
        "cab,start_utc,start_lat,start_lon,end_utc,end_lat,end_lon\nb,1699990000,{},1700020000,{}\nnew,1699980000,{},1699990000,{}\nb,2,1,1,1,1,1\n",
        place(0.0),
        place(1.0),
        place(2.0),
        place(0.0)
    );
    let request = ImportRequest {
        shifts: Some(town.file("shifts.csv", &shifts)),
        ..town.request(Some(&text))
    };
    let summary = import(&request, &mut |_| {}).unwrap();
    let told: Vec<_> = town
        .shifts()
        .iter()
        .map(|shift| (shift.driver, shift.start_at.timestamp()))
        .collect();
    assert_eq!(told, [(3, 1_699_980_000), (2, 1_699_990_000)]);
    let found = summary.shifts.clone().unwrap();
    assert_eq!((found.from_rides, found.skipped.skipped), (false, 1));
    assert!(summary.kept_rules, "the rules of the first import are kept");
}

#[test]
fn each_ride_without_a_cab_has_its_own_driver() {
    let town = Town::new();
    let text = "pickup_utc,pickup_lat,pickup_lon,dropoff_lat,dropoff_lon,duration_s\n".to_owned()
        + &ride("1700000000", (0.0, 0.0), (2.0, 0.0), "300").repeat(3);
    let summary = town.import(&text).unwrap();
    let drivers: Vec<u32> = town.rides().iter().map(|ride| ride.driver).collect();
    assert_eq!(drivers, [1, 2, 3]);
    assert_eq!(summary.shifts, None);
    assert!(summary.to_string().contains("add shifts"), "{summary}");
}

/// Two weeks with a ride every 15 minutes. Driving times are 50 % longer during the day.
fn two_weeks() -> String {
    let rides = (0..14 * 96).map(|quarter: i64| {
        let hour = (quarter / 4 + 1) % 24;
        let factor = if (8..20).contains(&hour) { 1.5 } else { 1.0 };
        let by_graph =
            (at(0.0, 0.0).distance_m(at(2.0, 0.0)) + at(0.0, 0.0).distance_m(at(0.0, 2.0))) / 10.0;
        // Midnight UTC on a Sunday, which is 01:00 in Berlin.
        let pickup = 1_700_352_000 + quarter * 900;
        let end = pickup + (by_graph * 2.0 * factor + 60.0).round() as i64;
        ride(
            &pickup.to_string(),
            (0.0, 0.0),
            (2.0, 2.0),
            &format!("{end},cab{}", quarter % 3),
        )
    });
    format!("{HEADER}\n{}", rides.collect::<String>())
}

#[test]
fn traffic_factors_are_computed_from_rides() {
    let town = Town::new();
    // The ride has 853 m. At half of the assumed speed, it takes at least 171 s.
    let mut request = town.request(Some(&two_weeks()));
    request.times.driven_of_limit = 0.5;
    let summary = import(&request, &mut |_| {}).unwrap();
    let fitted = summary.speeds.unwrap();
    assert_eq!(fitted.rides, 14 * 96);
    assert!(fitted.median_error < 0.02, "{}", fitted.median_error);
    for (hour, factor) in fitted.factors.iter().enumerate() {
        let expected = if (8..20).contains(&(hour % 24)) {
            1.5
        } else {
            1.0
        };
        assert!((factor - expected).abs() < 0.08, "hour {hour}: {factor}");
    }
    let graph = RoadGraph::read(&town.path("out")).unwrap();
    assert_eq!(
        graph.factors().at(hexcab_road::HourOfWeek::of_day(2, 12)),
        fitted.factors[60]
    );
}

#[test]
fn a_profile_is_built_from_an_imported_folder() {
    let town = Town::new();
    import(&town.request(Some(&two_weeks())), &mut |_| {}).unwrap();
    let out = town.path("out");
    let profile = out.join("profile");
    std::fs::create_dir(&profile).unwrap();
    let city = City::read(&out).unwrap();
    let report = build(&city, &out, &profile, &mut |_| {}).unwrap();
    assert_eq!((report.rides, report.rides_in_graph), (14 * 96, 14 * 96));
    hexcab_cities::Profile::load(out.to_str().unwrap()).unwrap();
}

#[test]
fn the_same_files_give_the_same_bytes() {
    let bytes = |town: &Town| {
        town.import(&two_weeks()).unwrap();
        let mut files: Vec<_> = std::fs::read_dir(town.path("out"))
            .unwrap()
            .map(|file| file.unwrap().path())
            .collect();
        files.sort();
        let named = |path: &Path| {
            (
                path.file_name().unwrap().to_owned(),
                std::fs::read(path).unwrap(),
            )
        };
        files.iter().map(|path| named(path)).collect::<Vec<_>>()
    };
    let one = bytes(&Town::new());
    let other = bytes(&Town::new());
    let names: Vec<_> = one
        .iter()
        .map(|(name, _)| name.to_string_lossy().into_owned())
        .collect();
    assert_eq!(
        names,
        [
            "basemap.pmtiles",
            "city.toml",
            "places.csv",
            "road-branches.csv.gz",
            "road-edges.csv.gz",
            "road-nodes.csv.gz",
            "road-order.bin",
            "road-turns.csv.gz",
            "shifts-town.csv.gz",
            "speed-profile.csv",
            "trips-town.csv.gz"
        ]
    );
    assert!(one == other);
}
