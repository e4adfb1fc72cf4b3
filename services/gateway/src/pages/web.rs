//! The files of the web apps. They were built before the gateway and are in its binary, or in a
//! folder.
//!
//! `./dev web` builds them. Each text file has compressed copies with the endings `.br` and `.gz`.
//! A compressed file without its original, as in the manual, is a file of its own.

use std::{
    collections::HashMap,
    path::Path,
    sync::{Arc, LazyLock},
};

use anyhow::Context as _;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use bytes::Bytes;
use sha2::{Digest as _, Sha256};

/// The files that build.rs found, with their paths.
static EMBEDDED: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/web_files.rs"));
/// The names in `Content-Encoding`, and the endings of their files. Browsers accept Brotli only with
/// HTTPS.
const ENCODINGS: [(&str, &str); 2] = [("br", ".br"), ("gzip", ".gz")];

/// The files of all apps, by path, such as `console/index.html`.
#[derive(Debug)]
pub struct WebApps(Arc<HashMap<String, WebFile>>);

#[derive(Debug)]
pub struct WebFile {
    pub content: Bytes,
    /// The compressed copies by the name of their encoding, the smallest first.
    pub compressed: Vec<(&'static str, Bytes)>,
    pub etag: String,
}

impl WebApps {
    /// Reads the files in this folder, or else those in the binary. There are none if they were not
    /// built.
    ///
    /// # Errors
    /// Fails when the folder cannot be read.
    pub fn load(folder: Option<&Path>) -> anyhow::Result<Self> {
        // Hashing the files takes a tenth of a second, and tests start hundreds of gateways.
        static BUILT_IN: LazyLock<WebApps> = LazyLock::new(|| {
            let contents = EMBEDDED
                .iter()
                .map(|(path, content)| ((*path).to_owned(), Bytes::from_static(content)));
            WebApps::index(&contents.collect())
        });
        let Some(folder) = folder else {
            return Ok(Self(BUILT_IN.0.clone()));
        };
        let mut contents = HashMap::new();
        read(folder, "", &mut contents).with_context(|| format!("web.dir {}", folder.display()))?;
        Ok(Self::index(&contents))
    }

    fn index(contents: &HashMap<String, Bytes>) -> Self {
        let is_copy = |path: &str| {
            ENCODINGS
                .iter()
                .filter_map(|(_, ending)| path.strip_suffix(ending))
                .any(|original| contents.contains_key(original))
        };
        let originals = contents.iter().filter(|(path, _)| !is_copy(path));
        let files = originals.map(|(path, content)| {
            let copy = |(name, ending): (&'static str, &str)| {
                Some((name, contents.get(&format!("{path}{ending}"))?.clone()))
            };
            let file = WebFile {
                content: content.clone(),
                compressed: ENCODINGS.into_iter().filter_map(copy).collect(),
                etag: format!("\"{}\"", URL_SAFE_NO_PAD.encode(Sha256::digest(content))),
            };
            (path.clone(), file)
        });
        Self(Arc::new(files.collect()))
    }

    pub fn file(&self, path: &str) -> Option<&WebFile> {
        self.0.get(path)
    }
}

fn read(folder: &Path, prefix: &str, files: &mut HashMap<String, Bytes>) -> std::io::Result<()> {
    for entry in std::fs::read_dir(folder)? {
        let entry = entry?;
        let path = format!("{prefix}{}", entry.file_name().to_string_lossy());
        if entry.file_type()?.is_dir() {
            read(&entry.path(), &format!("{path}/"), files)?;
        } else {
            files.insert(path, std::fs::read(entry.path())?.into());
        }
    }
    Ok(())
}
