//! Reads a PBF file. It consists of blobs, each with a length, a type and usually a compressed
//! block.
//!
//! Lengths that exceed the limits of the format are refused, so that a damaged length uses at most
//! 64 MiB. A file that ends within a blob is reported as damaged. A file that was cut between two
//! blobs cannot be recognised.

use std::{
    io::{self, Read},
    path::Path,
};

use bytes::Bytes;
use flate2::read::ZlibDecoder;
use prost::Message as _;

use super::{ExtractError, Item, NodeVisitor, Progress, blocks, buffered, name, wire};

/// The maximum size of a blob header, in bytes (wiki: PBF Format).
const HEADER_MAX: usize = 64 * 1024;
/// The maximum size of a blob, compressed or not, in bytes.
const BLOB_MAX: usize = 32 * 1024 * 1024;
/// The required features that this reader supports.
const KNOWN_FEATURES: [&str; 2] = ["OsmSchema-V0.6", "DenseNodes"];

pub(super) fn nodes(
    path: &Path,
    to: &mut dyn NodeVisitor,
    progress: Progress<'_>,
) -> Result<(), ExtractError> {
    each_block(path, progress, &mut |block| blocks::nodes(block, to))
}

pub(super) fn ways(
    path: &Path,
    to: &mut dyn FnMut(Item<'_>),
    progress: Progress<'_>,
) -> Result<(), ExtractError> {
    each_block(path, progress, &mut |block| blocks::ways(block, to))
}

/// Decompresses every data block and passes it to `read`. If `read` returns an error, the position
/// of the block is added.
fn each_block(
    path: &Path,
    progress: Progress<'_>,
    read: &mut dyn FnMut(Bytes) -> Result<(), String>,
) -> Result<(), ExtractError> {
    let mut blobs = Blobs {
        file: name(path),
        input: buffered(path)?,
        at: 0,
    };
    let mut first = true;
    loop {
        let at = blobs.at;
        let damaged = |problem| ExtractError::Damaged {
            file: name(path),
            at,
            problem,
        };
        let Some((kind, blob)) = blobs.next(first)? else {
            return Ok(());
        };
        match kind.as_str() {
            "OSMHeader" => header(
                &name(path),
                decompress(&name(path), blob, &damaged)?,
                &damaged,
            )?,
            "OSMData" => read(decompress(&name(path), blob, &damaged)?).map_err(damaged)?,
            _ => (),
        }
        first = false;
        progress(blobs.at);
    }
}

struct Blobs<R> {
    file: String,
    input: R,
    at: u64,
}

impl<R: Read> Blobs<R> {
    /// The next blob and its type, or `None` at the end.
    fn next(&mut self, first: bool) -> Result<Option<(String, wire::Blob)>, ExtractError> {
        let length = self.bytes(4)?;
        let length = match <[u8; 4]>::try_from(length.as_ref()) {
            Ok(length) => u32::from_be_bytes(length) as usize,
            Err(_) if length.is_empty() && !first => return Ok(None),
            Err(_) => return Err(self.ends_too_early()),
        };
        if length == 0 || length > HEADER_MAX {
            return Err(self.format_error(
                first,
                format!("a header has an invalid length of {length} bytes"),
            ));
        }
        let head = self.exact_bytes(length)?;
        let head = wire::BlobHeader::decode(head).map_err(|error| {
            self.format_error(first, format!("a header cannot be decoded ({error})"))
        })?;
        if first && head.kind != "OSMHeader" {
            return Err(self.format_error(first, format!("the file begins with {:?}", head.kind)));
        }
        let size = usize::try_from(head.datasize)
            .ok()
            .filter(|size| *size <= BLOB_MAX)
            .ok_or_else(|| {
                self.format_error(
                    first,
                    format!("a blob has an invalid length of {} bytes", head.datasize),
                )
            })?;
        let blob = wire::Blob::decode(self.exact_bytes(size)?).map_err(|error| {
            self.format_error(first, format!("a blob cannot be decoded ({error})"))
        })?;
        self.at += (4 + length + size) as u64;
        Ok(Some((head.kind, blob)))
    }

    /// Reads this number of bytes, or fewer at the end of the file.
    fn bytes(&mut self, count: usize) -> Result<Bytes, ExtractError> {
        let mut bytes = Vec::new();
        self.input
            .by_ref()
            .take(count as u64)
            .read_to_end(&mut bytes)
            .map_err(|source| self.read_error(source))?;
        Ok(bytes.into())
    }

    fn exact_bytes(&mut self, count: usize) -> Result<Bytes, ExtractError> {
        let bytes = self.bytes(count)?;
        if bytes.len() < count {
            return Err(self.ends_too_early());
        }
        Ok(bytes)
    }

    fn read_error(&self, source: io::Error) -> ExtractError {
        ExtractError::Read {
            file: self.file.clone(),
            source,
        }
    }

    fn ends_too_early(&self) -> ExtractError {
        self.format_error(false, "the file ends too early".to_owned())
    }

    /// An error at the very beginning means that the file has another format. Later errors mean
    /// that it is damaged.
    fn format_error(&self, first: bool, problem: String) -> ExtractError {
        let file = self.file.clone();
        if first {
            let problem = format!("it is neither XML nor PBF ({problem})");
            ExtractError::Kind { file, problem }
        } else {
            ExtractError::Damaged {
                file,
                at: self.at,
                problem,
            }
        }
    }
}

fn decompress(
    file: &str,
    blob: wire::Blob,
    damaged: &dyn Fn(String) -> ExtractError,
) -> Result<Bytes, ExtractError> {
    if let Some(raw) = blob.raw {
        return Ok(raw);
    }
    let Some(packed) = blob.zlib else {
        let with = [("lzma", blob.lzma), ("lz4", blob.lz4), ("zstd", blob.zstd)];
        return match with.iter().find(|(_, bytes)| bytes.is_some()) {
            Some((how, _)) => Err(ExtractError::Unsupported {
                file: file.to_owned(),
                problem: format!("it is compressed with {how}, but only zlib is supported"),
            }),
            None => Err(damaged("a blob is empty".to_owned())),
        };
    };
    let mut block = Vec::new();
    // One byte beyond the limit tells a blob that is too large from one that fits exactly.
    let mut unpacked = ZlibDecoder::new(packed.as_ref()).take(BLOB_MAX as u64 + 1);
    unpacked
        .read_to_end(&mut block)
        .map_err(|error| damaged(format!("a blob cannot be decompressed ({error})")))?;
    let declared_size = blob.raw_size.map(i64::from);
    if block.len() > BLOB_MAX
        || declared_size.is_some_and(|declared_size| declared_size != block.len() as i64)
    {
        let size = block.len();
        return Err(damaged(format!(
            "a blob has {size} bytes after decompression, but its header says {declared_size:?}"
        )));
    }
    Ok(block.into())
}

fn header(
    file: &str,
    block: Bytes,
    damaged: &dyn Fn(String) -> ExtractError,
) -> Result<(), ExtractError> {
    let header = wire::HeaderBlock::decode(block).map_err(|error| {
        damaged(format!(
            "the header of the file cannot be decoded ({error})"
        ))
    })?;
    let unknown = (header.required_features.iter())
        .find(|feature| !KNOWN_FEATURES.contains(&feature.as_str()));
    // The format calls this feature optional, but such a file usually lacks the nodes without tags,
    // from which streets get their coordinates.
    let without_nodes =
        (header.optional_features.iter()).find(|feature| *feature == "LocationsOnWays");
    match unknown.or(without_nodes) {
        None => Ok(()),
        Some(feature) => Err(ExtractError::Unsupported {
            file: file.to_owned(),
            problem: format!("it uses the feature {feature:?}, which is not supported"),
        }),
    }
}
