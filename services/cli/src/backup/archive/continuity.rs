//! Finds what a pgBackRest repository lacks. `pgbackrest verify` compares only the files that exist
//! with their checksums, so it reports "ok" for a log with a gap, and for a lost base backup.

use std::{
    collections::{BTreeSet, HashSet},
    fs,
    ops::RangeInclusive,
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use serde::Deserialize;

use super::pgbackrest::STANZA;

/// hexcab's clusters have the default size of 16 MiB.
const SEGMENT_BITS: u32 = 24;
/// A segment's name has its number in two parts, of which the first counts 4 GiB.
const SEGMENTS_PER_PART: u64 = 1 << (32 - SEGMENT_BITS);
const NAME_DIGITS: usize = 24;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Segment {
    timeline: u64,
    number: u64,
}

impl Segment {
    fn parse(name: &str) -> Option<Self> {
        let part = |at: usize| u64::from_str_radix(name.get(at..at + 8)?, 16).ok();
        (name.len() == NAME_DIGITS).then_some(Self {
            timeline: part(0)?,
            number: part(8)? * SEGMENTS_PER_PART + part(16)?,
        })
    }
}

impl std::fmt::Display for Segment {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let high = self.number / SEGMENTS_PER_PART;
        let low = self.number % SEGMENTS_PER_PART;
        write!(f, "{:08X}{high:08X}{low:08X}", self.timeline)
    }
}

/// An entry of `backup.info`, which `pgbackrest info` prints. The file is read directly, because a
/// copy of an archive has no configuration for that program.
#[derive(Debug, Deserialize)]
struct Base {
    #[serde(skip)]
    label: String,
    #[serde(rename = "backup-archive-start")]
    first_segment: String,
    #[serde(rename = "backup-archive-stop")]
    last_segment: String,
}

/// A sentence about each missing part. Each stays the same for as long as its part is missing.
pub(super) fn find_missing(repository: &Path) -> BTreeSet<String> {
    try_find_missing(repository).unwrap_or_else(|error| BTreeSet::from([format!("{error:#}")]))
}

fn try_find_missing(repository: &Path) -> anyhow::Result<BTreeSet<String>> {
    let backups = repository.join("backup").join(STANZA);
    let bases = read_bases(&backups.join("backup.info"))?;
    let mut missing: BTreeSet<String> = bases
        .iter()
        .filter(|base| !backups.join(&base.label).join("backup.manifest").is_file())
        .map(|base| format!("the base backup {} is missing", base.label))
        .collect();
    let needed: Vec<Segment> = bases
        .iter()
        .flat_map(|base| [&base.first_segment, &base.last_segment])
        .filter_map(|name| Segment::parse(name))
        .collect();
    let first = needed.iter().min().context("it has no base backup")?;
    // An archive is of one cluster, so this has one directory, such as `15-1`.
    let logs = entries(&repository.join("archive").join(STANZA));
    let present: HashSet<Segment> = logs
        .iter()
        .flat_map(|log| entries(log))
        .flat_map(|part| entries(&part))
        // The checksum follows the name. A `.backup` or `.partial` file is no segment.
        .filter_map(|file| Segment::parse(file.file_name()?.to_str()?.split_once('-')?.0))
        .collect();
    let last = present.iter().chain(&needed).max().unwrap_or(first);
    let history = format!("{:08X}.history", last.timeline);
    let history = logs
        .iter()
        .find_map(|log| fs::read_to_string(log.join(&history)).ok());
    let gaps = gaps(&present, first.number, *last, &history.unwrap_or_default());
    missing.extend(gaps.iter().map(|gap| {
        format!(
            "the log segments from {} to {} are missing",
            gap.start(),
            gap.end()
        )
    }));
    Ok(missing)
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).collect()
}

fn read_bases(file: &Path) -> anyhow::Result<Vec<Base>> {
    let cannot_read = || format!("cannot read {}", file.display());
    let text = fs::read_to_string(file).with_context(cannot_read)?;
    text.lines()
        .skip_while(|line| *line != "[backup:current]")
        .skip(1)
        .map_while(|line| line.split_once('='))
        .map(|(label, json)| {
            Ok(Base {
                label: label.to_owned(),
                ..serde_json::from_str(json).with_context(cannot_read)?
            })
        })
        .collect()
}

/// The segments that a recovery from `first` to `last` would not find. `history` is the history file
/// of the last timeline, whose lines have an earlier timeline and the position at which it has ended.
fn gaps(
    present: &HashSet<Segment>,
    first: u64,
    last: Segment,
    history: &str,
) -> Vec<RangeInclusive<Segment>> {
    let ends: Vec<Segment> = history.lines().filter_map(end_of_timeline).collect();
    let mut gaps: Vec<RangeInclusive<Segment>> = Vec::new();
    for number in first..=last.number {
        // The segment in which a timeline ends is read from the next one.
        let earlier = ends.iter().find(|end| number < end.number);
        let segment = Segment {
            timeline: earlier.unwrap_or(&last).timeline,
            number,
        };
        if present.contains(&segment) {
            continue;
        }
        match gaps.last_mut() {
            Some(gap) if gap.end().number + 1 == number => *gap = *gap.start()..=segment,
            Some(_) | None => gaps.push(segment..=segment),
        }
    }
    gaps
}

fn end_of_timeline(line: &str) -> Option<Segment> {
    let mut fields = line.split_whitespace();
    let timeline = fields.next()?.parse().ok()?;
    let (high, low) = fields.next()?.split_once('/')?;
    let hex = |digits| u64::from_str_radix(digits, 16).ok();
    let position = (hex(high)? << 32) | hex(low)?;
    Some(Segment {
        timeline,
        number: position >> SEGMENT_BITS,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_is_consecutive_across_parts_and_along_the_history_of_its_timeline() {
        const SWITCH: &str = "1\t1/1000158\tno recovery target specified\n";
        let segment = |(timeline, number)| Segment { timeline, number };
        for (present, history, expected) in [
            (vec![(1, 0xFF), (1, 0x100), (1, 0x101)], "", vec![]),
            (
                vec![(1, 0xFF), (1, 0x102)],
                "",
                vec!["000000010000000100000000"],
            ),
            (vec![(1, 0x100)], "", vec!["0000000100000000000000FF"]),
            (vec![(1, 0xFF), (1, 0x100), (2, 0x101)], SWITCH, vec![]),
            // The abandoned timeline went on, but its segments are of no use.
            (
                vec![(1, 0xFF), (1, 0x100), (1, 0x101), (2, 0x102)],
                SWITCH,
                vec!["000000020000000100000001"],
            ),
            // Without its history file, a timeline cannot be reached.
            (
                vec![(1, 0xFF), (2, 0x100)],
                "",
                vec!["0000000200000000000000FF"],
            ),
        ] {
            let present: HashSet<Segment> = present.into_iter().map(segment).collect();
            let last = *present.iter().max().unwrap();
            assert_eq!(Segment::parse(&last.to_string()), Some(last));
            let starts: Vec<String> = gaps(&present, 0xFF, last, history)
                .iter()
                .map(|gap| gap.start().to_string())
                .collect();
            assert_eq!(starts, expected, "{present:?}");
        }
    }
}
