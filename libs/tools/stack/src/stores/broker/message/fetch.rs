//! Parses Fetch requests of [`FETCH_VERSION`], and builds their responses.

use super::{CorrelationId, FETCH, FETCH_VERSION, LENGTH, Partition, Reader};

/// The size of the request's fields before its topics: replica, wait time, sizes, isolation level
/// and session.
const OPTIONS: usize = 25;
const NO_ERROR: [u8; 2] = [0; 2];
const NO_THROTTLE: [u8; 4] = [0; 4];
const NO_SESSION: [u8; 4] = [0; 4];
const NO_ABORTED_TRANSACTIONS: [u8; 4] = [0; 4];
const NO_PREFERRED_REPLICA: [u8; 4] = (-1_i32).to_be_bytes();

#[derive(Debug)]
pub struct Fetch {
    pub id: CorrelationId,
    pub positions: Vec<FetchPosition>,
}

/// Where a client wants to read a partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FetchPosition {
    pub partition: Partition,
    pub leader_epoch: i32,
    pub offset: i64,
    pub size_max_bytes: usize,
}

/// One partition's part of a response.
#[derive(Debug)]
pub struct FetchedRecords<'a> {
    pub partition: &'a Partition,
    pub log_start: i64,
    pub log_end: i64,
    pub batches: Vec<u8>,
}

impl Fetch {
    /// `None` for any other request.
    pub fn parse(message: &[u8]) -> Option<Self> {
        let mut reader = Reader {
            message,
            at: LENGTH,
        };
        if reader.u16()? != FETCH || i16::from_be_bytes(reader.bytes()?) != FETCH_VERSION {
            return None;
        }
        let id = reader.bytes()?;
        let _client = reader.text()?;
        reader.skip(OPTIONS)?;
        let mut positions = Vec::new();
        for _ in 0..reader.i32()? {
            let topic = &message[reader.text()?];
            for _ in 0..reader.i32()? {
                let partition = Partition {
                    topic: topic.to_vec(),
                    index: reader.i32()?,
                };
                let leader_epoch = reader.i32()?;
                let offset = reader.i64()?;
                let _log_start = reader.i64()?;
                positions.push(FetchPosition {
                    partition,
                    leader_epoch,
                    offset,
                    size_max_bytes: usize::try_from(reader.i32()?).ok()?,
                });
            }
        }
        // librdkafka rotates the partitions from one request to the next.
        positions.sort_unstable_by(|a, b| a.partition.cmp(&b.partition));
        Some(Self { id, positions })
    }
}

/// Builds a response including its length. `None` if a size does not fit into its field.
pub fn response(id: CorrelationId, partitions: &[FetchedRecords]) -> Option<Vec<u8>> {
    let topics: Vec<_> = partitions
        .chunk_by(|a, b| a.partition.topic == b.partition.topic)
        .collect();
    let mut body = [&id[..], &NO_THROTTLE, &NO_ERROR, &NO_SESSION].concat();
    body.extend(size(topics.len())?);
    for partitions in topics {
        let topic = &partitions.first()?.partition.topic;
        body.extend(i16::try_from(topic.len()).ok()?.to_be_bytes());
        body.extend(topic);
        body.extend(size(partitions.len())?);
        for records in partitions {
            body.extend(records.partition.index.to_be_bytes());
            body.extend(NO_ERROR);
            // The high watermark and the last stable offset.
            body.extend(records.log_end.to_be_bytes());
            body.extend(records.log_end.to_be_bytes());
            body.extend(records.log_start.to_be_bytes());
            body.extend(NO_ABORTED_TRANSACTIONS);
            body.extend(NO_PREFERRED_REPLICA);
            body.extend(size(records.batches.len())?);
            body.extend(&records.batches);
        }
    }
    Some([&size(body.len())?[..], &body].concat())
}

fn size(size: usize) -> Option<[u8; 4]> {
    Some(i32::try_from(size).ok()?.to_be_bytes())
}
