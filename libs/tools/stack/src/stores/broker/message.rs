//! Parses the start of Kafka requests, as far as the proxy needs it, and builds LeaveGroup
//! requests.
//!
//! A message starts with its length. The header of a request has an API key (2 bytes), a version (2
//! bytes), a correlation id (4 bytes, repeated in the response) and the client id. Flexible
//! versions add a list of tagged fields.
//!
//! Invariant: a request that cannot be parsed is [`Request::Other`], and is forwarded without a
//! change.

pub mod fetch;

use std::ops::Range;

/// The size of the length field, which does not count itself.
pub const LENGTH: usize = size_of::<u32>();

/// The API keys of the requests that the proxy handles.
const PRODUCE: u16 = 0;
const FETCH: u16 = 1;
const METADATA: u16 = 3;
const OFFSET_COMMIT: u16 = 8;
const FIND_COORDINATOR: u16 = 10;
const JOIN_GROUP: u16 = 11;
const LEAVE_GROUP: u16 = 13;
/// The first flexible versions (KIP-482). They have shorter length fields and tagged fields.
const OFFSET_COMMIT_FLEXIBLE: u16 = 8;
const JOIN_GROUP_FLEXIBLE: u16 = 6;
/// The first version in which an offset commit contains a member id.
const OFFSET_COMMIT_MEMBER: u16 = 1;
/// The first version in which JoinGroup contains a rebalance timeout.
const JOIN_GROUP_REBALANCE_TIMEOUT: u16 = 1;

/// The latest versions that the broker offers for these requests. Later ones are flexible, and name
/// topics by ids.
pub const PRODUCE_VERSION: i16 = 7;
pub const FETCH_VERSION: i16 = 11;
/// The positions of fields in a record batch. Its checksum covers neither the first offset, which
/// is at its start, nor the leader epoch.
const BATCH_LEADER_EPOCH: usize = 12;
const BATCH_LAST_OFFSET_DELTA: usize = 23;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Partition {
    pub topic: Vec<u8>,
    pub index: i32,
}

/// The correlation id of a request, as in the message.
pub type CorrelationId = [u8; 4];

/// The content of a request. Ranges refer to the message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Request {
    /// A producer sends records. librdkafka sends one batch in each request.
    Produce {
        id: CorrelationId,
        batch: Range<usize>,
    },
    /// The response will contain addresses of brokers.
    BrokerAddresses {
        id: CorrelationId,
    },
    Join {
        id: CorrelationId,
        /// The name of the group.
        group: Range<usize>,
        session_ms: u32,
        /// The member id, which is empty for a new member. `None` if it could not be parsed.
        member: Option<Range<usize>>,
    },
    /// A group member commits offsets. Clients without a group can commit, too.
    CommitAsMember {
        /// The name of the group.
        group: Range<usize>,
    },
    Other,
}

pub fn parse_request(message: &[u8]) -> Request {
    try_parse_request(message).unwrap_or(Request::Other)
}

pub fn correlation_id(message: &[u8]) -> Option<CorrelationId> {
    message.get(LENGTH..)?.first_chunk().copied()
}

/// A record batch in the log of a partition.
#[derive(Debug)]
pub struct StoredBatch {
    pub partition: Partition,
    pub offsets: Range<i64>,
    /// The oldest offset that the partition had afterwards.
    pub log_start: i64,
    pub bytes: Vec<u8>,
}

/// Completes a producer's batch as the cluster has stored it, according to its response. `None`
/// after an error, and for a duplicate, which gets no offset.
pub fn stored_batch(mut bytes: Vec<u8>, response: &[u8], leader_epoch: i32) -> Option<StoredBatch> {
    let mut reader = Reader {
        message: response,
        at: LENGTH + size_of::<CorrelationId>(),
    };
    let partition = reader.first_partition()?;
    let error = reader.u16()?;
    let first = reader.i64()?;
    let _append_time = reader.i64()?;
    let log_start = reader.i64()?;
    if error != 0 || first < 0 {
        return None;
    }
    let last_delta = i32::from_be_bytes(*bytes.get(BATCH_LAST_OFFSET_DELTA..)?.first_chunk()?);
    *bytes.first_chunk_mut()? = first.to_be_bytes();
    *bytes[BATCH_LEADER_EPOCH..].first_chunk_mut()? = leader_epoch.to_be_bytes();
    Some(StoredBatch {
        partition,
        offsets: first..first + i64::from(last_delta) + 1,
        log_start,
        bytes,
    })
}

/// Replaces the empty member id in a JoinGroup request.
pub fn set_member_id(message: &mut Vec<u8>, member: &Range<usize>, name: &str) {
    let length = u16::try_from(name.len()).unwrap_or_default();
    let written = member.start - size_of::<u16>()..member.end;
    let named = [&length.to_be_bytes(), name.as_bytes()].concat();
    message.splice(written, named);
    let total = u32::try_from(message.len() - LENGTH).unwrap_or_default();
    message[..LENGTH].copy_from_slice(&total.to_be_bytes());
}

pub fn leave(group: &[u8], member: &[u8]) -> Vec<u8> {
    let text = |bytes: &[u8]| {
        let length = u16::try_from(bytes.len()).unwrap_or_default();
        [&length.to_be_bytes(), bytes].concat()
    };
    let version = 0_u16.to_be_bytes();
    let id = 0_u32.to_be_bytes();
    let rest = [
        LEAVE_GROUP.to_be_bytes().as_slice(),
        &version,
        &id,
        &text(b"proxy"),
        &text(group),
        &text(member),
    ]
    .concat();
    let length = u32::try_from(rest.len()).unwrap_or_default();
    [length.to_be_bytes().as_slice(), &rest].concat()
}

fn try_parse_request(message: &[u8]) -> Option<Request> {
    let mut reader = Reader {
        message,
        at: LENGTH,
    };
    let key = reader.u16()?;
    let version = reader.u16()?;
    let id = reader.bytes()?;
    match key {
        PRODUCE => {
            let _client = reader.text()?;
            let _transaction = reader.text()?;
            // The acknowledgements and the timeout.
            reader.skip(size_of::<i16>() + size_of::<i32>())?;
            reader.first_partition()?;
            let size = usize::try_from(reader.i32()?).ok()?;
            let batch = reader.skip(size)?;
            Some(Request::Produce { id, batch })
        }
        METADATA | FIND_COORDINATOR => Some(Request::BrokerAddresses { id }),
        JOIN_GROUP => {
            let flexible = version >= JOIN_GROUP_FLEXIBLE;
            let group = reader.group(flexible)?;
            let session_ms = u32::from_be_bytes(reader.bytes()?);
            if version >= JOIN_GROUP_REBALANCE_TIMEOUT {
                reader.skip(size_of::<u32>())?;
            }
            // The member id of flexible versions is not parsed, because no hexcab client uses them.
            let member = if flexible { None } else { reader.text() };
            Some(Request::Join {
                id,
                group,
                session_ms,
                member,
            })
        }
        OFFSET_COMMIT if version >= OFFSET_COMMIT_MEMBER => {
            let group = reader.group(version >= OFFSET_COMMIT_FLEXIBLE)?;
            // Commits of clients without a group have the generation -1.
            let generation = i32::from_be_bytes(reader.bytes()?);
            (generation >= 0).then_some(Request::CommitAsMember { group })
        }
        _ => None,
    }
}

/// Reads the fields of a message one after another.
struct Reader<'a> {
    message: &'a [u8],
    at: usize,
}

impl Reader<'_> {
    fn bytes<const N: usize>(&mut self) -> Option<[u8; N]> {
        let bytes = *self.message.get(self.at..)?.first_chunk()?;
        self.at += N;
        Some(bytes)
    }

    fn u16(&mut self) -> Option<u16> {
        Some(u16::from_be_bytes(self.bytes()?))
    }

    fn i32(&mut self) -> Option<i32> {
        Some(i32::from_be_bytes(self.bytes()?))
    }

    fn i64(&mut self) -> Option<i64> {
        Some(i64::from_be_bytes(self.bytes()?))
    }

    /// Reads a list of topics up to the index of its first partition.
    fn first_partition(&mut self) -> Option<Partition> {
        let _topics = self.i32()?;
        let topic = self.text()?;
        let _partitions = self.i32()?;
        Some(Partition {
            topic: self.message[topic].to_vec(),
            index: self.i32()?,
        })
    }

    fn skip(&mut self, count: usize) -> Option<Range<usize>> {
        let range = self.at..self.at.checked_add(count)?;
        self.message.get(range.clone())?;
        self.at = range.end;
        Some(range)
    }

    /// Reads a string. The length -1 of a missing string gives an empty range.
    fn text(&mut self) -> Option<Range<usize>> {
        let length = i16::from_be_bytes(self.bytes()?);
        self.skip(usize::try_from(length).unwrap_or_default())
    }

    /// Reads the group name, which follows the client id.
    fn group(&mut self, flexible: bool) -> Option<Range<usize>> {
        let client = i16::from_be_bytes(self.bytes()?);
        // A missing client id has the length -1.
        self.skip(usize::try_from(client).unwrap_or_default())?;
        let length = if flexible {
            // hexcab's clients send no tagged fields. A short length is one byte, and is one higher
            // than the real length.
            let [tags, length] = self.bytes()?;
            let known = tags == 0 && (1..0x80).contains(&length);
            known.then(|| usize::from(length) - 1)?
        } else {
            usize::from(self.u16()?)
        };
        self.skip(length)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds a request with this API key and version from the client "me". A flexible request has
    /// an empty list of tagged fields.
    fn request(key: u16, version: u16, flexible: bool, body: &[u8]) -> Vec<u8> {
        let tags: &[u8] = if flexible { &[0] } else { &[] };
        let rest = [
            key.to_be_bytes().as_slice(),
            &version.to_be_bytes(),
            &[0, 0, 0, 9],
            &[0, 2],
            b"me",
            tags,
            body,
        ]
        .concat();
        let length = u32::try_from(rest.len()).unwrap();
        [length.to_be_bytes().as_slice(), &rest].concat()
    }

    #[test]
    fn requests_are_parsed_in_normal_and_flexible_versions() {
        let joined = |message: &[u8]| match parse_request(message) {
            Request::Join { group, member, .. } => Some((
                message[group].to_vec(),
                member.map(|member| message[member].to_vec()),
            )),
            Request::Produce { .. }
            | Request::BrokerAddresses { .. }
            | Request::CommitAsMember { .. }
            | Request::Other => None,
        };
        let expected =
            |member: Option<&[u8]>| Some((b"trips".to_vec(), member.map(<[u8]>::to_vec)));
        let long = request(11, 5, false, b"\0\x05trips\0\0\x17\x70\0\0\0\0\0\x02m1...");
        assert_eq!(joined(&long), expected(Some(b"m1")));
        let oldest = request(11, 0, false, b"\0\x05trips\0\0\x17\x70\0\0...");
        assert_eq!(joined(&oldest), expected(Some(b"")));
        let flexible = request(11, 6, true, b"\x06trips\0\0\x17\x70\0\0\0\0...");
        assert_eq!(joined(&flexible), expected(None));
        for key in [3, 10] {
            let id = [0, 0, 0, 9];
            let parsed = parse_request(&request(key, 9, true, b""));
            assert_eq!(parsed, Request::BrokerAddresses { id });
        }
        assert_eq!(parse_request(&request(1, 9, true, b"")), Request::Other);
    }

    #[test]
    fn a_commit_with_a_generation_belongs_to_a_member() {
        let committing_group = |version, flexible, body: &[u8]| {
            let message = request(8, version, flexible, body);
            match parse_request(&message) {
                Request::CommitAsMember { group } => Some(message[group].to_vec()),
                Request::Produce { .. }
                | Request::BrokerAddresses { .. }
                | Request::Join { .. }
                | Request::Other => None,
            }
        };
        let member = Some(b"it".to_vec());
        assert_eq!(committing_group(7, false, b"\0\x02it\0\0\0\x02"), member);
        assert_eq!(committing_group(9, true, b"\x03it\0\0\0\x02"), member);
        assert_eq!(committing_group(9, true, b"\x03it\xff\xff\xff\xff"), None);
    }

    #[test]
    fn a_new_member_gets_an_id_and_leaves_with_it() {
        let join = |member: &[u8]| {
            let body = [b"\0\x02it\0\0\x17\x70\0\0\0\0".as_slice(), member, b"rest"].concat();
            request(11, 5, false, &body)
        };
        let mut message = join(b"\0\0");
        let Request::Join {
            member: Some(member),
            session_ms: 6_000,
            ..
        } = parse_request(&message)
        else {
            panic!("{message:?}");
        };
        set_member_id(&mut message, &member, "m-7");
        assert_eq!(message, join(b"\0\x03m-7"));
        let length = [0, 0, 0, 24];
        let parsed = b"\0\x0d\0\0\0\0\0\0\0\x05proxy\0\x02it\0\x03m-7";
        assert_eq!(leave(b"it", b"m-7"), [length.as_slice(), parsed].concat());
    }

    #[test]
    fn an_incomplete_request_is_not_parsed() {
        let whole = request(8, 9, true, b"\x03it\0\0\0\x02");
        for end in 0..whole.len() {
            assert_eq!(parse_request(&whole[..end]), Request::Other, "{end}");
        }
    }
}
