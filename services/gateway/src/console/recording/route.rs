//! The route of one driver in a recording, for the page of a trip that has ended.

use std::{io, ops::Range};

use hexcab_types::Timestamp;
use serde::Deserialize;

use super::folder::Folder;

/// Maximum number of parts that are read. With five minutes each they have three hours, which is
/// longer than rides in a city.
const PARTS_MAX: usize = 36;
/// Numbers for each driver in a message: number, latitude, longitude, heading, status.
const RECORD: usize = 5;

/// Where a driver was.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordedPosition {
    pub at: Timestamp,
    /// Latitude in millionths of a degree.
    pub lat_e6: i32,
    /// Longitude in millionths of a degree.
    pub lon_e6: i32,
    /// The status that the driver's app reported, as in `hexcab.location.v1.DriverStatus`.
    pub status: i32,
}

#[derive(Deserialize)]
struct Part {
    updates: Vec<Message>,
}

#[derive(Deserialize)]
struct Message {
    #[serde(default)]
    full: bool,
    now: Timestamp,
    #[serde(default)]
    left_drivers: Vec<i32>,
    #[serde(default)]
    new_drivers: Vec<Driver>,
    #[serde(default)]
    drivers: Vec<i32>,
}

#[derive(Deserialize)]
struct Driver {
    number: i32,
    id: String,
}

/// The positions of a driver in this time, the oldest first. It is empty if nothing was recorded.
///
/// # Errors
/// If a file cannot be read.
pub fn of_driver(
    folder: &Folder,
    driver: &str,
    time: &Range<Timestamp>,
) -> io::Result<Vec<RecordedPosition>> {
    let from = time.start.timestamp_millis();
    let until = time.end.timestamp_millis();
    let parts = folder.parts()?.into_iter();
    let mut seen = Vec::new();
    for part in parts
        .filter(|part| part.until_ms >= from && part.from_ms <= until)
        .take(PARTS_MAX)
    {
        let Some(content) = folder.read(part.from_ms)? else {
            continue;
        };
        let part: Part = serde_json::from_str(&content.into_text()?)?;
        add(&mut seen, driver, &part.updates, time);
    }
    Ok(seen)
}

fn add(
    seen: &mut Vec<RecordedPosition>,
    driver: &str,
    messages: &[Message],
    time: &Range<Timestamp>,
) {
    let mut number = None;
    for message in messages {
        if message.full || number.is_some_and(|number| message.left_drivers.contains(&number)) {
            number = None;
        }
        let came = message.new_drivers.iter().find(|new| new.id == driver);
        number = came.map(|new| new.number).or(number);
        let (records, _) = message.drivers.as_chunks::<RECORD>();
        let record = records.iter().find(|record| Some(record[0]) == number);
        if let Some(&[_, lat_e6, lon_e6, _, status]) = record
            && time.contains(&message.now)
        {
            seen.push(RecordedPosition {
                at: message.now,
                lat_e6,
                lon_e6,
                status,
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_driver_is_followed_when_their_number_changes() {
        let dir = tempfile::tempdir().unwrap();
        let folder = Folder::new(dir.path().to_owned());
        let at = |second: i64| Timestamp::from_timestamp(1_700_000_000 + second, 0).unwrap();
        let write = |part, second, message: serde_json::Value| {
            let mut message = message;
            message["now"] = json!(at(second));
            folder
                .append(at(part), message.to_string().as_bytes())
                .unwrap();
        };
        let named = |number, id| json!([{"number": number, "id": id}]);
        write(
            0,
            0,
            json!({"full": true, "new_drivers": named(4, "a"), "drivers": [4, 10, 20, 0, 2]}),
        );
        write(0, 5, json!({"drivers": [3, 1, 1, 0, 2, 4, 11, 20, 0, 2]}));
        write(0, 10, json!({"left_drivers": [4]}));
        // The number stands for another driver.
        write(
            0,
            15,
            json!({"new_drivers": named(4, "b"), "drivers": [4, 90, 90, 0, 1]}),
        );
        write(
            300,
            300,
            json!({"full": true, "new_drivers": named(0, "a"), "drivers": [0, 12, 20, 0, 3]}),
        );
        write(300, 305, json!({"drivers": [0, 13, 20, 0, 3]}));
        let seen = of_driver(&folder, "a", &(at(1)..at(305))).unwrap();
        let seen: Vec<_> = seen.iter().map(|seen| (seen.lat_e6, seen.status)).collect();
        assert_eq!(seen, [(11, 2), (12, 3)]);
    }
}
