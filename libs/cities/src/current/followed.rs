//! A value from files of a city that are too large to be read every few seconds.

use std::{fs, path::PathBuf, sync::Arc, time::SystemTime};

use arc_swap::ArcSwap;
use hexcab_chassis::open_files;

/// The time of the last change and the length of each file, or `None` if it is missing.
type Stamps = Vec<Option<(SystemTime, u64)>>;

/// A value that is read again when one of its files changes. Clones share it.
pub struct Followed<T>(Arc<Shared<T>>);

struct Shared<T> {
    files: Vec<PathBuf>,
    read: Box<dyn Fn() -> anyhow::Result<T> + Send + Sync>,
    stamps: ArcSwap<Stamps>,
    current: ArcSwap<T>,
}

impl<T: Send + Sync + 'static> Followed<T> {
    /// # Errors
    /// Those of `read`.
    pub fn load(
        files: Vec<PathBuf>,
        read: impl Fn() -> anyhow::Result<T> + Send + Sync + 'static,
    ) -> anyhow::Result<Self> {
        // The stamps come first, so that a change during the read is not missed.
        let stamps = ArcSwap::from_pointee(stamps(&files));
        Ok(Self(Arc::new(Shared {
            current: ArcSwap::from_pointee(read()?),
            read: Box::new(read),
            files,
            stamps,
        })))
    }

    pub fn get(&self) -> Arc<T> {
        self.0.current.load_full()
    }

    /// Reads the files if one has changed. The value stays if they are invalid.
    pub async fn refresh(&self) {
        if self.0.files.is_empty() {
            return;
        }
        let shared = self.0.clone();
        let refreshed = tokio::task::spawn_blocking(move || shared.refresh()).await;
        if let Err(error) = refreshed.unwrap_or_else(|panic| Err(panic.into())) {
            let error = format!("{error:#}");
            tracing::error!(error, "a changed file of the city is refused");
        }
    }
}

impl<T> Shared<T> {
    fn refresh(&self) -> anyhow::Result<()> {
        let stamps = stamps(&self.files);
        if stamps == **self.stamps.load() {
            return Ok(());
        }
        let value = (self.read)();
        // A lack of file descriptors says nothing about the files, so they are read again later.
        if value.as_ref().is_err_and(open_files::report_if_exhausted) {
            return Ok(());
        }
        self.stamps.store(Arc::new(stamps));
        self.current.store(Arc::new(value?));
        tracing::info!(files = ?self.files, "changed files of the city are in effect");
        Ok(())
    }
}

fn stamps(files: &[PathBuf]) -> Stamps {
    let stamp = |file| {
        let metadata = fs::metadata(file).ok()?;
        Some((metadata.modified().ok()?, metadata.len()))
    };
    files.iter().map(stamp).collect()
}

impl<T> Clone for Followed<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_changed_file_replaces_the_value_unless_it_is_invalid() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("number");
        fs::write(&file, "1").unwrap();
        let path = file.clone();
        let read = move || Ok(fs::read_to_string(&path)?.parse::<u32>()?);
        let number = Followed::load(vec![file.clone()], read).unwrap();
        for (text, expected) in [("22", 22), ("many", 22), ("333", 333)] {
            fs::write(&file, text).unwrap();
            number.refresh().await;
            assert_eq!(*number.get(), expected, "{text}");
        }
    }
}
