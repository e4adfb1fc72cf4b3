//! The cities that this user has started, so that commands find the last one without `--dir`.

use std::{
    ffi::OsStr,
    fs::File,
    io::{self, Read as _, Seek as _, Write as _},
    os::unix::ffi::OsStrExt as _,
    path::{Path, PathBuf},
};

use super::{
    CITY_FILE, CityFile, SERVER_DIR,
    city_file::{CITY_DIR, CLOCK, is_server, none_running},
};

/// The file in the user's cache folder with the folders of the cities that were started and have
/// not ended, one in each line. The last started one is the last line.
pub(super) struct StartedCities(pub(super) PathBuf);

impl CityFile {
    /// Finds a running city: in the given folder, in that of [`CITY_DIR`], the one that this
    /// user started last of those that run, or that of this server.
    ///
    /// # Errors
    /// Fails when no city is running there.
    pub fn find(dir: Option<&Path>) -> anyhow::Result<(PathBuf, Self)> {
        if let Some(dir) = dir {
            return Self::running_in(dir.to_owned());
        }
        if let Some(dir) = std::env::var_os(CITY_DIR) {
            let (dir, city) = Self::running_in(dir.into())?;
            return Ok((dir, city.with_clock(std::env::var_os(CLOCK))));
        }
        match StartedCities::of_user().map_or_else(|| Err(none_running()), |all| all.last()) {
            Err(_) if is_server() => Self::running_in(SERVER_DIR.into()),
            found => found,
        }
    }
}

impl StartedCities {
    pub(super) fn of_user() -> Option<Self> {
        let home = std::env::var_os("HOME")
            .map(PathBuf::from)
            .filter(|home| home.is_absolute())?;
        Some(Self(home.join(".cache/hexcab/running")))
    }

    pub(super) fn last(&self) -> anyhow::Result<(PathBuf, CityFile)> {
        let mut dirs = Vec::new();
        if let Ok(file) = File::open(&self.0) {
            file.lock_shared()?;
            dirs = read_lines(&file)?;
        }
        let mut first_problem = None;
        for dir in dirs.into_iter().rev() {
            match CityFile::running_in(dir) {
                Ok(found) => return Ok(found),
                // A process that was killed has not removed its line.
                Err(problem) => first_problem = first_problem.or(Some(problem)),
            }
        }
        Err(first_problem.unwrap_or_else(none_running))
    }

    pub(super) fn add(&self, dir: &Path) -> io::Result<()> {
        self.change(|dirs| {
            dirs.retain(|known| known != dir && known.join(CITY_FILE).exists());
            dirs.push(dir.to_owned());
        })
    }

    pub(super) fn remove(&self, dir: &Path) -> io::Result<()> {
        self.change(|dirs| dirs.retain(|known| known != dir))
    }

    /// Cities can start and end at the same moment, so the file is locked from reading to writing.
    fn change(&self, change: impl FnOnce(&mut Vec<PathBuf>)) -> io::Result<()> {
        if let Some(parent) = self.0.parent() {
            std::fs::create_dir_all(parent)?;
        }
        let mut options = File::options();
        // Truncating here would empty the file before the lock is held.
        options.read(true).write(true).create(true).truncate(false);
        let mut file = options.open(&self.0)?;
        file.lock()?;
        let mut dirs = read_lines(&file)?;
        change(&mut dirs);
        let lines = dirs.iter().map(|dir| dir.as_os_str().as_encoded_bytes());
        file.set_len(0)?;
        file.rewind()?;
        file.write_all(&lines.collect::<Vec<_>>().join(&b'\n'))
    }
}

fn read_lines(mut file: &File) -> io::Result<Vec<PathBuf>> {
    let mut text = Vec::new();
    file.read_to_end(&mut text)?;
    Ok(text
        .split(|byte| *byte == b'\n')
        .filter(|line| !line.is_empty())
        .map(|line| OsStr::from_bytes(line).into())
        .collect())
}
