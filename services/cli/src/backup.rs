//! Backups of a whole installation, and restores from them.
//!
//! A backup is a folder with a dump of each database, the keys, and the folder of the city.
//! [`manifest`] describes it and has the checksums of its files. Its name is the time of the
//! backup.
//!
//! - [`take`] makes a backup: [`snapshot`] lets all dumps show the databases at the same moment.
//! - [`restore`] writes it into a new folder or server, and [`continuation`] changes what must not
//!   simply continue where the backup ends, such as the numbers of receipts.
//! - [`access`] keeps a restore from bringing withdrawn access back.
//! - [`fleet_server`] puts a restored city in the place of that of a fleet's server.
//! - `archive` has what happened on that server between two backups.
//! - `failure` remembers a failed backup of that server.
//! - `practice` restores a backup into a temporary place, and `drill` does so monthly on a server.
//! - `open_trips` marks the trips that a restore puts in doubt.
//! - [`integrity`] finds the kept backups that are damaged.
//! - [`retention`] decides which old backups are deleted. [`installation`] makes sure that they are
//!   of the same city.
//! - [`server`] runs PostgreSQL's own programs, which copy the data. `stopped` starts the
//!   PostgreSQL of a city that does not run.
//!
//! Invariants: a backup has its final name only when all of it was read again and is on the disk.
//! Only the owner of its files can read them. A restore never replaces data unless it was told to.

pub mod access;
pub(crate) mod archive;
pub mod continuation;
pub(crate) mod drill;
pub(crate) mod failure;
pub(crate) mod files;
pub(crate) mod fleet_server;
pub(crate) mod installation;
pub(crate) mod integrity;
pub mod manifest;
pub(crate) mod named_files;
mod open_trips;
pub(crate) mod practice;
pub mod restore;
pub(crate) mod retention;
pub mod server;
pub(crate) mod snapshot;
pub(crate) mod stopped;
pub mod take;
pub(crate) mod work_folder;

/// The number of bytes for a person, such as `12.3 MB`.
pub(crate) fn size(bytes: u64) -> String {
    let megabytes = bytes as f64 / 1e6;
    if megabytes < 1_000.0 {
        format!("{megabytes:.1} MB")
    } else {
        format!("{:.1} GB", megabytes / 1e3)
    }
}

/// A duration for a person, such as `3 h 12 min`.
pub(crate) fn age(seconds: i64) -> String {
    let minutes = seconds.max(0) / 60;
    match (minutes / 1_440, minutes / 60 % 24, minutes % 60) {
        (0, 0, 0) => format!("{} s", seconds.max(0)),
        (0, 0, minutes) => format!("{minutes} min"),
        (0, hours, minutes) => format!("{hours} h {minutes} min"),
        (days, hours, _) => format!("{days} d {hours} h"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_and_ages_have_a_suitable_unit() {
        let sizes = [400_000, 12_340_000, 2_500_000_000].map(size);
        assert_eq!(sizes, ["0.4 MB", "12.3 MB", "2.5 GB"]);
        let ages = [-1, 59, 61, 11_520, 90_000].map(age);
        assert_eq!(ages, ["0 s", "59 s", "1 min", "3 h 12 min", "1 d 1 h"]);
    }
}
