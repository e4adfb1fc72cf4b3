//! A copy of the last `city.toml` that a service has accepted. With it the service can restart
//! while the file itself has a mistake.

use std::path::{Path, PathBuf};

#[derive(Debug, Clone)]
pub(super) struct AcceptedCopy(PathBuf);

impl AcceptedCopy {
    /// The copy for the city in `folder`, in a directory that belongs to this service alone.
    pub(super) fn new(state_directory: &Path, folder: &str) -> Self {
        let name = folder
            .trim_matches('/')
            .replace('%', "%25")
            .replace('/', "%2F");
        Self(state_directory.join(format!("{name}.toml")))
    }

    pub(super) fn read(&self) -> Option<String> {
        std::fs::read_to_string(&self.0).ok()
    }

    /// The rules are in effect without a copy, too, so a failure is only logged.
    pub(super) fn write(&self, text: &str) {
        // A kill or a power cut during the write must leave the previous copy.
        let new = self.0.with_extension(format!("{}.new", std::process::id()));
        let directory = self.0.parent().unwrap_or(Path::new("."));
        let written = std::fs::create_dir_all(directory)
            .and_then(|()| std::fs::write(&new, text))
            .and_then(|()| std::fs::File::open(&new)?.sync_all())
            .and_then(|()| std::fs::rename(&new, &self.0));
        if let Err(error) = written {
            tracing::warn!(%error, file = %self.0.display(), "cannot keep a copy of the city's rules for the next start");
        }
    }
}
