//! The errors of an extract, with what to do about them.

use std::io;

#[derive(Debug, thiserror::Error)]
pub enum ExtractError {
    #[error("cannot open {file}")]
    Open {
        file: String,
        #[source]
        source: io::Error,
    },
    #[error("cannot read {file}")]
    Read {
        file: String,
        #[source]
        source: io::Error,
    },
    #[error("{file} is not an OpenStreetMap extract (.osm.pbf or .osm): {problem}")]
    Kind {
        file: String,
        /// The format that was detected, and what to do.
        problem: String,
    },
    /// The file is valid, but uses a feature that is not supported.
    #[error("{file}: {problem}; convert it with `osmium cat {file} -o plain.osm.pbf`")]
    Unsupported { file: String, problem: String },
    #[error(
        "{file} is damaged in the part that begins at byte {at}: {problem}; download it again and compare its checksum (the .md5 \
         file next to the download)"
    )]
    Damaged {
        file: String,
        /// The position where the damaged part begins.
        at: u64,
        problem: String,
    },
}
