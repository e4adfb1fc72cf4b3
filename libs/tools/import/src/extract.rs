//! Reads an OpenStreetMap extract as a stream. A pass returns either the nodes, or the ways and
//! relations, in the order of the file.
//!
//! The format is detected from the first bytes, not from the file name. A pass needs memory for one
//! block (PBF, at most 32 MiB) or one element (XML). Invalid input gives an error that says what to
//! do, and never a panic.
//!
//! No crate is used for PBF, because files can be damaged. `osmpbf` 0.3 adds stored differences
//! without an overflow check, silently drops invalid tags, reports a zstd blob as empty, and
//! ignores the features that a file requires. `deny.toml` does not allow `osmpbfreader`'s licence.

mod blocks;
mod error;
mod pbf;
mod wire;
mod xml;

use std::{
    fs::File,
    io::{BufReader, Read, Seek},
    path::{Path, PathBuf},
};

use hexcab_types::Point;

pub use error::ExtractError;

/// The tags of an element, as pairs of key and value.
#[derive(Debug, Clone, Copy)]
pub struct Tags<'a>(pub &'a [(&'a str, &'a str)]);

impl<'a> Tags<'a> {
    /// The value of a key.
    pub fn get(self, key: &str) -> Option<&'a str> {
        self.0
            .iter()
            .find_map(|&(own, value)| (own == key).then_some(value))
    }

    /// The value of the first of these keys that exists.
    pub(crate) fn first_of(self, keys: &[&str]) -> Option<&'a str> {
        keys.iter().find_map(|key| self.get(key))
    }
}

#[derive(Debug, Clone, Copy)]
pub struct Node<'a> {
    pub id: i64,
    pub at: Point,
    pub tags: Tags<'a>,
}

/// A way or a relation.
#[derive(Debug, Clone, Copy)]
pub enum Item<'a> {
    Way {
        id: i64,
        /// The ids of its nodes, in order.
        refs: &'a [i64],
        tags: Tags<'a>,
    },
    Relation {
        members: &'a [Member<'a>],
        tags: Tags<'a>,
    },
}

#[derive(Debug, Clone, Copy)]
pub struct Member<'a> {
    pub kind: MemberKind,
    pub id: i64,
    pub role: &'a str,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum MemberKind {
    Node,
    Way,
    Relation,
}

pub trait NodeVisitor {
    /// Whether the node with this id is needed. If not, its tags are not decoded.
    fn wants(&mut self, id: i64) -> bool;
    /// Receives a node for which `wants` returned true.
    fn take(&mut self, node: Node<'_>);
}

/// A callback that receives the number of bytes that were read.
pub type Progress<'a> = &'a mut dyn FnMut(u64);

#[derive(Debug, Clone, Copy)]
enum Format {
    Pbf,
    Xml,
}

/// An OpenStreetMap extract.
#[derive(Debug, Clone)]
pub struct Extract {
    path: PathBuf,
    format: Format,
    bytes: u64,
}

impl Extract {
    /// Opens a file and detects its format.
    ///
    /// # Errors
    /// Fails if the file cannot be opened, or if it is neither PBF nor XML. The error says what to
    /// do.
    pub fn open(path: &Path) -> Result<Self, ExtractError> {
        let mut head = Vec::new();
        let file = file(path)?;
        let read = |source| ExtractError::Read {
            file: name(path),
            source,
        };
        let bytes = file.metadata().map_err(read)?.len();
        file.take(64).read_to_end(&mut head).map_err(read)?;
        let format = format(&head).map_err(|problem| ExtractError::Kind {
            file: name(path),
            problem: problem.to_owned(),
        })?;
        Ok(Self {
            path: path.to_owned(),
            format,
            bytes,
        })
    }

    /// The size of the file in bytes.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Passes every node that is needed to `to`.
    ///
    /// # Errors
    /// Fails if the file cannot be read to its end or is damaged.
    pub fn nodes(
        &self,
        to: &mut dyn NodeVisitor,
        progress: Progress<'_>,
    ) -> Result<(), ExtractError> {
        match self.format {
            Format::Pbf => pbf::nodes(&self.path, to, progress),
            Format::Xml => xml::nodes(&self.path, to, progress),
        }
    }

    /// Passes every way and relation to `to`.
    ///
    /// # Errors
    /// Fails for the same reasons as [`Extract::nodes`].
    pub fn ways(
        &self,
        to: &mut dyn FnMut(Item<'_>),
        progress: Progress<'_>,
    ) -> Result<(), ExtractError> {
        match self.format {
            Format::Pbf => pbf::ways(&self.path, to, progress),
            Format::Xml => xml::ways(&self.path, to, progress),
        }
    }
}

fn format(head: &[u8]) -> Result<Format, &'static str> {
    let text = head
        .strip_prefix(b"\xef\xbb\xbf")
        .unwrap_or(head)
        .trim_ascii_start();
    let begins = |with: &str| {
        text.get(..with.len())
            .is_some_and(|own| own.eq_ignore_ascii_case(with.as_bytes()))
    };
    if head.is_empty() {
        Err("the file is empty; download it again")
    } else if head.starts_with(b"BZh") {
        Err(
            "it is compressed with bzip2; decompress it with `bunzip2 --keep`, or use the .osm.pbf file",
        )
    } else if head.starts_with(&[0x1f, 0x8b]) {
        Err(
            "it is compressed with gzip; decompress it with `gunzip --keep`, or use the .osm.pbf file",
        )
    } else if begins("<!doctype") || begins("<html") {
        Err("it is a web page; the download returned a web page instead of the file")
    } else if begins("<osmchange") {
        Err("it is a list of changes; use the extract itself")
    } else if begins("<?xml") || begins("<osm") {
        Ok(Format::Xml)
    } else {
        Ok(Format::Pbf)
    }
}

fn name(path: &Path) -> String {
    path.display().to_string()
}

fn file(path: &Path) -> Result<File, ExtractError> {
    File::open(path).map_err(|source| ExtractError::Open {
        file: name(path),
        source,
    })
}

fn buffered(path: &Path) -> Result<BufReader<File>, ExtractError> {
    let mut file = file(path)?;
    let rewound = file.rewind();
    rewound.map_err(|source| ExtractError::Read {
        file: name(path),
        source,
    })?;
    Ok(BufReader::with_capacity(1 << 18, file))
}
