//! Stores the order of the nodes beside a street graph, as a cache.
//!
//! The file has little-endian 32-bit words: the nodes, least important first, and then a CRC-32 of
//! the graph's edges and of these nodes. So one check rejects both a stale and a damaged file.

use std::{fs, io, path::Path};

/// The cached result of the slow part of a graph's preparation. It can be deleted.
pub const ORDER_FILE: &str = "road-order.bin";

/// Returns `None` if the file is missing, damaged, or belongs to another graph.
pub(crate) fn read(dir: &Path, node_count: usize, edges: &[[u32; 2]]) -> Option<Vec<u32>> {
    let bytes = fs::read(dir.join(ORDER_FILE)).ok()?;
    let mut order: Vec<u32> = bytes
        .as_chunks()
        .0
        .iter()
        .map(|word| u32::from_le_bytes(*word))
        .collect();
    let stored = order.pop()?;
    let mut nodes = order.clone();
    nodes.sort_unstable();
    (stored == checksum(&order, edges) && nodes.into_iter().eq(0..node_count as u32))
        .then_some(order)
}

/// Services that start together write the same bytes, and a reader rejects a partial file. So this
/// needs neither a lock nor a temporary file.
pub(crate) fn write(dir: &Path, order: &[u32], edges: &[[u32; 2]]) -> io::Result<()> {
    fs::write(
        dir.join(ORDER_FILE),
        [bytes(order), bytes(&[checksum(order, edges)])].concat(),
    )
}

fn checksum(order: &[u32], edges: &[[u32; 2]]) -> u32 {
    crc32fast::hash(&[bytes(edges.as_flattened()), bytes(order)].concat())
}

fn bytes(words: &[u32]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_le_bytes()).collect()
}
