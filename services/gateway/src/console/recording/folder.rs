//! The folder with the recording of a city.
//!
//! | file | content |
//! |---|---|
//! | `FROM.jsonl` | the part that is being written: a message in each line |
//! | `FROM-UNTIL-WAITING-TRIPS-DRIVERS.json.gz` | a finished part: `{"updates": […]}` |
//! | `lock` | the replica that writes holds its lock |
//!
//! `FROM` and `UNTIL` are milliseconds since 1970 on the city's clock. The names have everything
//! that a list of the parts needs, so that no file is read for it.

use std::{
    collections::{HashMap, HashSet},
    fs::{self, File, OpenOptions, TryLockError},
    io::{self, Read as _, Write as _},
    iter::once,
    path::{Path, PathBuf},
};

use flate2::{Compression, read::GzDecoder, write::GzEncoder};
use hexcab_types::Timestamp;
use serde::Deserialize;

/// Length of a part on the city's clock.
const PART_MS: i64 = 300_000;
/// Size at which a part ends early, because parts are read into memory. Five minutes of 100,000
/// moving drivers would be 200 MB.
const PART_MAX_BYTES: usize = 32_000_000;
const OPEN: &str = ".jsonl";
const FINISHED: &str = ".json.gz";

#[derive(Debug, Clone)]
pub struct Folder(PathBuf);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Part {
    /// The time of its first message, in milliseconds since 1970.
    pub from_ms: i64,
    /// The time of its last message.
    pub until_ms: i64,
    /// How busy the city was.
    pub peak: Peak,
}

/// The highest numbers in a part.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Peak {
    /// Riders who waited for a driver at the same time.
    pub waiting: usize,
    pub trips: usize,
    pub drivers: usize,
}

/// When the disk is full, one of this many parts is deleted, the oldest first.
const DELETED_SHARE: usize = 10;

/// Whether an error says that there is no space left, on the disk or for this user.
pub fn is_disk_full(error: &io::Error) -> bool {
    let kind = error.kind();
    kind == io::ErrorKind::StorageFull || kind == io::ErrorKind::QuotaExceeded
}

/// The part that is being written.
#[derive(Debug, Clone, Copy)]
pub struct OpenPart {
    pub from: Timestamp,
    pub bytes: usize,
}

impl OpenPart {
    /// Whether the message of this time belongs to the part.
    pub fn has_room(&self, now: Timestamp) -> bool {
        self.bytes < PART_MAX_BYTES && (0..PART_MS).contains(&(now - self.from).num_milliseconds())
    }
}

impl Folder {
    /// The folder at this path. It does not need to exist.
    pub const fn new(path: PathBuf) -> Self {
        Self(path)
    }

    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Creates the folder and locks it for writing. The lock ends with the returned file. `None` if
    /// another process has it.
    ///
    /// # Errors
    /// If the folder or the file cannot be created.
    pub fn lock(&self) -> io::Result<Option<File>> {
        fs::create_dir_all(&self.0)?;
        let file = File::create(self.0.join("lock"))?;
        match file.try_lock() {
            Ok(()) => Ok(Some(file)),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    /// Adds a message to the part that began at this time.
    ///
    /// # Errors
    /// If it cannot be written.
    pub fn append(&self, from: Timestamp, message: &[u8]) -> io::Result<()> {
        let path = self.0.join(format!("{}{OPEN}", from.timestamp_millis()));
        let mut file = OpenOptions::new().create(true).append(true).open(path)?;
        let mut line = message.to_vec();
        line.push(b'\n');
        file.write_all(&line)
    }

    /// Compresses all parts that are complete, also those of a process that has ended without doing
    /// so. An older recording of the same time is replaced: a simulated evening can happen again.
    ///
    /// # Errors
    /// If a part cannot be written.
    pub fn finish_parts(&self) -> io::Result<()> {
        for path in self.open_parts()? {
            let text = read_text(&path)?;
            if let Some(part) = summarize(&text) {
                let unfinished = self.0.join("unfinished");
                let mut file = GzEncoder::new(File::create(&unfinished)?, Compression::default());
                // Without a copy of the text: all cities finish their parts at the same time.
                for piece in document(&text) {
                    file.write_all(piece.as_bytes())?;
                }
                file.finish()?.sync_all()?;
                for (old, file) in self.finished()? {
                    if (part.from_ms..part.until_ms).contains(&old.from_ms) {
                        fs::remove_file(file)?;
                    }
                }
                fs::rename(&unfinished, self.0.join(part.file_name()))?;
            }
            fs::remove_file(path)?;
        }
        Ok(())
    }

    /// Deletes the parts that ended before this time, and then the oldest ones until the others are
    /// small enough.
    ///
    /// # Errors
    /// If a file cannot be deleted.
    pub fn delete_old(&self, before: Timestamp, max_bytes: u64) -> io::Result<()> {
        let mut left = max_bytes;
        for (part, path) in self.finished()?.into_iter().rev() {
            let bytes = fs::metadata(&path)?.len();
            if part.until_ms < before.timestamp_millis() || bytes > left {
                left = 0;
                fs::remove_file(path)?;
            } else {
                left -= bytes;
            }
        }
        Ok(())
    }

    /// Deletes the oldest tenth of the finished parts, and at least one. Returns how many there
    /// were.
    ///
    /// # Errors
    /// If a file cannot be deleted.
    pub fn delete_oldest(&self) -> io::Result<usize> {
        let parts = self.finished()?;
        let count = parts.len().div_ceil(DELETED_SHARE);
        for (_, path) in parts.into_iter().take(count) {
            fs::remove_file(path)?;
        }
        Ok(count)
    }

    /// Deletes the recording, if there is one.
    ///
    /// # Errors
    /// If a file cannot be deleted.
    pub fn delete(&self) -> io::Result<()> {
        let parts = self.finished()?.into_iter().map(|(_, path)| path);
        for path in parts.chain(self.open_parts()?) {
            fs::remove_file(path)?;
        }
        Ok(())
    }

    /// All parts, the oldest first. There are none if nothing was recorded.
    ///
    /// # Errors
    /// If the folder cannot be read.
    pub fn parts(&self) -> io::Result<Vec<Part>> {
        let mut parts: Vec<Part> = self.finished()?.into_iter().map(|(part, _)| part).collect();
        for path in self.open_parts()? {
            parts.extend(read_open(&path)?.as_deref().and_then(summarize));
        }
        parts.sort_unstable();
        Ok(parts)
    }

    /// The part with this time, as `{"updates": […]}`.
    ///
    /// # Errors
    /// If it cannot be read.
    pub fn read(&self, at_ms: i64) -> io::Result<Option<Content>> {
        let found = self.find(at_ms)?;
        // An open part can be finished between the two lists of files. Then it is in the first one
        // now.
        if found.is_some() {
            Ok(found)
        } else {
            self.find(at_ms)
        }
    }

    fn find(&self, at_ms: i64) -> io::Result<Option<Content>> {
        let mut found = self
            .finished()?
            .into_iter()
            .rev()
            .filter(|(part, _)| (part.from_ms..=part.until_ms).contains(&at_ms));
        if let Some((_, path)) = found.next() {
            return Ok(Some(Content::Gzipped(fs::read(path)?)));
        }
        for path in self.open_parts()? {
            let text = read_open(&path)?.unwrap_or_default();
            let part = summarize(&text);
            if part.is_some_and(|part| (part.from_ms..=part.until_ms).contains(&at_ms)) {
                return Ok(Some(Content::Plain(document(&text).collect())));
            }
        }
        Ok(None)
    }

    fn finished(&self) -> io::Result<Vec<(Part, PathBuf)>> {
        let mut parts: Vec<_> = self
            .files()?
            .into_iter()
            .filter_map(|path| {
                let part = Part::from_file_name(path.file_name()?.to_str()?)?;
                Some((part, path))
            })
            .collect();
        parts.sort_unstable();
        Ok(parts)
    }

    fn open_parts(&self) -> io::Result<Vec<PathBuf>> {
        let mut files = self.files()?;
        files.retain(|path| path.to_string_lossy().ends_with(OPEN));
        files.sort_unstable();
        Ok(files)
    }

    fn files(&self) -> io::Result<Vec<PathBuf>> {
        let entries = match fs::read_dir(&self.0) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries?,
        };
        entries.map(|entry| Ok(entry?.path())).collect()
    }
}

/// Reads a part that another process may finish at the same time. Then it is among the finished
/// ones at the next request.
fn read_open(path: &Path) -> io::Result<Option<String>> {
    match read_text(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Reads an open part. If the disk was full, it can end within a character of an operator's note.
fn read_text(path: &Path) -> io::Result<String> {
    Ok(String::from_utf8_lossy(&fs::read(path)?).into_owned())
}

#[derive(Debug)]
pub enum Content {
    /// JSON that is compressed with gzip.
    Gzipped(Vec<u8>),
    /// JSON.
    Plain(String),
}

impl Content {
    pub(crate) fn encode(text: String, with_gzip: bool) -> io::Result<Self> {
        if !with_gzip {
            return Ok(Self::Plain(text));
        }
        let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
        encoder.write_all(text.as_bytes())?;
        encoder.finish().map(Self::Gzipped)
    }

    /// The JSON.
    ///
    /// # Errors
    /// If the file is damaged.
    pub fn into_text(self) -> io::Result<String> {
        match self {
            Self::Plain(text) => Ok(text),
            Self::Gzipped(bytes) => {
                let mut text = String::new();
                GzDecoder::new(bytes.as_slice()).read_to_string(&mut text)?;
                Ok(text)
            }
        }
    }
}

impl Part {
    fn file_name(&self) -> String {
        let Peak {
            waiting,
            trips,
            drivers,
        } = self.peak;
        let from = self.from_ms;
        let until = self.until_ms;
        format!("{from}-{until}-{waiting}-{trips}-{drivers}{FINISHED}")
    }

    fn from_file_name(name: &str) -> Option<Self> {
        let numbers: Vec<i64> = name
            .strip_suffix(FINISHED)?
            .split('-')
            .map(|number| number.parse().ok())
            .collect::<Option<_>>()?;
        let [from_ms, until_ms, waiting, trips, drivers] = numbers[..] else {
            return None;
        };
        let count = |number| usize::try_from(number).ok();
        Some(Self {
            from_ms,
            until_ms,
            peak: Peak {
                waiting: count(waiting)?,
                trips: count(trips)?,
                drivers: count(drivers)?,
            },
        })
    }
}

/// The complete lines of an open part. The last one can be incomplete if its process was killed.
fn lines(text: &str) -> impl Iterator<Item = &str> {
    let complete = text.rsplit_once('\n').map_or("", |(complete, _)| complete);
    complete.lines()
}

/// The pieces of the JSON document with the messages of an open part.
fn document(text: &str) -> impl Iterator<Item = &str> {
    let messages = lines(text).flat_map(|line| [",\n", line]).skip(1);
    once("{\"updates\":[").chain(messages).chain(once("]}"))
}

#[derive(Deserialize)]
struct Message {
    now: Timestamp,
    #[serde(default)]
    left_drivers: Vec<usize>,
    #[serde(default)]
    new_drivers: Vec<Driver>,
    #[serde(default)]
    trips: Vec<Trip>,
    #[serde(default)]
    ended_trips: Vec<String>,
}

#[derive(Deserialize)]
struct Driver {
    number: usize,
}

#[derive(Deserialize)]
struct Trip {
    id: String,
    state: String,
}

/// When an open part began and ended, and how busy the city was. `None` if it has no complete
/// message.
fn summarize(text: &str) -> Option<Part> {
    let messages = lines(text).filter_map(|line| serde_json::from_str::<Message>(line).ok());
    let mut drivers = HashSet::new();
    let mut trips = HashMap::new();
    let mut part: Option<Part> = None;
    for message in messages {
        for number in &message.left_drivers {
            drivers.remove(number);
        }
        drivers.extend(message.new_drivers.iter().map(|driver| driver.number));
        for trip in message.trips {
            let is_waiting = ["REQUESTED", "OFFERED"].contains(&trip.state.as_str());
            trips.insert(trip.id, is_waiting);
        }
        for id in &message.ended_trips {
            trips.remove(id);
        }
        let now_ms = message.now.timestamp_millis();
        let part = part.get_or_insert(Part {
            from_ms: now_ms,
            until_ms: now_ms,
            peak: Peak::default(),
        });
        part.until_ms = now_ms;
        let waiting = trips.values().filter(|is_waiting| **is_waiting).count();
        part.peak.waiting = part.peak.waiting.max(waiting);
        part.peak.trips = part.peak.trips.max(trips.len());
        part.peak.drivers = part.peak.drivers.max(drivers.len());
    }
    part
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_timestamp(1_700_000_000 + second, 0).unwrap()
    }

    fn write(folder: &Folder, from: i64, second: i64, waiting: usize) {
        let trips: Vec<_> = (0..waiting)
            .map(|trip| json!({"id": trip.to_string(), "state": "REQUESTED"}))
            .collect();
        let message = json!({"now": at(second), "trips": trips});
        folder
            .append(at(from), message.to_string().as_bytes())
            .unwrap();
    }

    fn times(folder: &Folder) -> Vec<(i64, i64, usize)> {
        let second = |ms: i64| ms / 1_000 - 1_700_000_000;
        folder
            .parts()
            .unwrap()
            .into_iter()
            .map(|part| {
                (
                    second(part.from_ms),
                    second(part.until_ms),
                    part.peak.waiting,
                )
            })
            .collect()
    }

    #[test]
    fn open_and_finished_parts_can_be_read() {
        let dir = tempfile::tempdir().unwrap();
        let folder = Folder::new(dir.path().join("sf"));
        assert_eq!(folder.parts().unwrap(), []);
        let lock = folder.lock().unwrap();
        assert!(lock.is_some() && folder.lock().unwrap().is_none());
        write(&folder, 0, 0, 3);
        write(&folder, 0, 5, 1);
        // The process was killed while it wrote.
        fs::write(
            folder.path().join("1700000300000.jsonl"),
            b"{\"now\":\"\xc3",
        )
        .unwrap();
        for _ in 0..2 {
            assert_eq!(times(&folder), [(0, 5, 3)]);
            let found = folder.read(at(3).timestamp_millis()).unwrap().unwrap();
            let document: serde_json::Value =
                serde_json::from_str(&found.into_text().unwrap()).unwrap();
            assert_eq!(document["updates"].as_array().unwrap().len(), 2);
            assert!(folder.read(at(6).timestamp_millis()).unwrap().is_none());
            folder.finish_parts().unwrap();
        }
        // The evening is simulated again.
        write(&folder, -1, -1, 0);
        write(&folder, -1, 8, 0);
        folder.finish_parts().unwrap();
        assert_eq!(times(&folder), [(-1, 8, 0)]);
    }

    #[test]
    fn old_parts_and_those_above_the_limit_are_deleted() {
        let dir = tempfile::tempdir().unwrap();
        let folder = Folder::new(dir.path().to_owned());
        for part in 0..4 {
            write(&folder, part * 300, part * 300, 1);
            folder.finish_parts().unwrap();
        }
        folder.delete_old(at(1), u64::MAX).unwrap();
        assert_eq!(times(&folder).len(), 3);
        let one = folder.finished().unwrap().pop().unwrap().1;
        let bytes = fs::metadata(one).unwrap().len();
        folder.delete_old(at(1), bytes * 2 + 5).unwrap();
        assert_eq!(times(&folder), [(600, 600, 1), (900, 900, 1)]);
        write(&folder, 1_200, 1_200, 1);
        assert_eq!(folder.delete_oldest().unwrap(), 1);
        assert_eq!(times(&folder), [(900, 900, 1), (1_200, 1_200, 1)]);
        folder.delete().unwrap();
        assert_eq!(
            (times(&folder), folder.delete_oldest().unwrap()),
            (vec![], 0)
        );
    }

    #[test]
    fn a_part_lasts_five_minutes_and_ends_when_the_clock_is_set_back() {
        let part = OpenPart {
            from: at(0),
            bytes: 0,
        };
        assert!(part.has_room(at(299)));
        assert!(!part.has_room(at(300)) && !part.has_room(at(-1)));
    }

    #[test]
    fn a_large_part_ends_early() {
        let part = |bytes| OpenPart { from: at(0), bytes };
        assert!(part(PART_MAX_BYTES - 1).has_room(at(5)));
        assert!(!part(PART_MAX_BYTES).has_room(at(5)));
    }
}
