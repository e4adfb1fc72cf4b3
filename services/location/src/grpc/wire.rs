//! Reads and writes the two most frequent protobuf messages without allocations: pings are read in
//! place, and nearby drivers are written directly. The reader accepts exactly the messages that
//! prost accepts, including unknown fields.
//!
//! This code is finished. Its speed is a headline figure in docs/reference/benchmarks.md. Change it only to
//! correct a fault, and run `./dev bench location` before and after.

use super::parse;
use crate::domain::{FeatureReader, KnownFeatures, NearbyDriver, Ping, ping::DriverReference};

/// The bytes are not a valid protobuf message of the expected type.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the message is not valid protobuf: {0}")]
pub struct Malformed(&'static str);

const VARINT: u32 = 0;
const FIXED64: u32 = 1;
const BYTES: u32 = 2;
const GROUP: u32 = 3;
const GROUP_END: u32 = 4;
const FIXED32: u32 = 5;
/// Maximum depth of nested groups, as in prost.
const DEPTH_MAX: u32 = 100;

/// An encoded `StreamPingsRequest`. The pings are decoded one at a time.
#[derive(Debug, Clone)]
pub struct PingBatch<'a> {
    pub city: &'a str,
    pings: Reader<'a>,
    pub len: usize,
    pub feature_sets: Vec<Vec<&'a str>>,
}

impl<'a> PingBatch<'a> {
    /// Finds the city and counts the pings.
    pub fn read(bytes: &'a [u8]) -> Result<Self, Malformed> {
        let mut fields = Reader(bytes);
        let mut city = "";
        let mut len = 0;
        let mut feature_sets = Vec::new();
        while let Some((field, kind)) = fields.field()? {
            match (field, kind) {
                (1, BYTES) => city = text(fields.bytes()?)?,
                (2, BYTES) => {
                    fields.bytes()?;
                    len += 1;
                }
                (3, BYTES) => feature_sets.push(feature_set(fields.bytes()?)?),
                (1..=3, _) => return Err(Malformed("a field has the wrong wire type")),
                _ => fields.skip(field, kind, 0)?,
            }
        }
        Ok(Self {
            city,
            pings: Reader(bytes),
            len,
            feature_sets,
        })
    }

    /// Decodes the pings and calls `visit` for each, in their order.
    pub fn for_each(&self, mut visit: impl FnMut(Ping<'a>)) -> Result<(), Malformed> {
        let mut fields = self.pings;
        while let Some((field, kind)) = fields.field()? {
            if field == 2 {
                visit(ping(fields.bytes()?)?);
            } else {
                fields.skip(field, kind, 0)?;
            }
        }
        Ok(())
    }
}

fn feature_set(bytes: &[u8]) -> Result<Vec<&str>, Malformed> {
    let mut fields = Reader(bytes);
    let mut names = Vec::new();
    while let Some((field, kind)) = fields.field()? {
        match (field, kind) {
            (1, BYTES) => names.push(text(fields.bytes()?)?),
            (1, _) => return Err(Malformed("a field has the wrong wire type")),
            _ => fields.skip(field, kind, 0)?,
        }
    }
    Ok(names)
}

fn ping(bytes: &[u8]) -> Result<Ping<'_>, Malformed> {
    let mut fields = Reader(bytes);
    let mut name = "";
    let mut id: &[u8] = &[];
    let mut status = 0;
    let mut ping = Ping {
        driver: DriverReference::Name(""),
        lat_e7: 0,
        lon_e7: 0,
        recorded_ms: 0,
        status: None,
        product: "",
        heading_deg: 0,
        speed_cm_s: 0,
        accuracy_m: 0,
        feature_set: 0,
        is_mock: false,
    };
    while let Some((field, kind)) = fields.field()? {
        match (field, kind) {
            (1, BYTES) => name = text(fields.bytes()?)?,
            (2, VARINT) => ping.lat_e7 = unzigzag(fields.varint()?),
            (3, VARINT) => ping.lon_e7 = unzigzag(fields.varint()?),
            (4, VARINT) => ping.recorded_ms = fields.varint()? as i64,
            (5, VARINT) => status = fields.varint()? as i32,
            (6, BYTES) => ping.product = text(fields.bytes()?)?,
            (7, VARINT) => ping.heading_deg = fields.varint()? as u32,
            (8, VARINT) => ping.speed_cm_s = fields.varint()? as u32,
            (9, VARINT) => ping.accuracy_m = fields.varint()? as u32,
            (10, BYTES) => id = fields.bytes()?,
            (11, VARINT) => ping.feature_set = fields.varint()? as u32,
            (12, VARINT) => ping.is_mock = fields.varint()? != 0,
            (1..=12, _) => return Err(Malformed("a field has the wrong wire type")),
            _ => fields.skip(field, kind, 0)?,
        }
    }
    ping.driver = parse::driver(name, id);
    ping.status = parse::status(status);
    Ok(ping)
}

fn text(bytes: &[u8]) -> Result<&str, Malformed> {
    std::str::from_utf8(bytes).map_err(|_| Malformed("a text field is not UTF-8"))
}

const fn unzigzag(number: u64) -> i32 {
    let number = number as u32;
    (number >> 1) as i32 ^ -((number & 1) as i32)
}

/// The part of a message that is not read yet.
#[derive(Debug, Clone, Copy)]
struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    /// The number and wire type of the next field; `None` at the end of the message.
    #[inline]
    fn field(&mut self) -> Result<Option<(u32, u32)>, Malformed> {
        if self.0.is_empty() {
            return Ok(None);
        }
        let key =
            u32::try_from(self.varint()?).map_err(|_| Malformed("a field number is too large"))?;
        if key >> 3 == 0 {
            return Err(Malformed("a field has the number 0"));
        }
        Ok(Some((key >> 3, key & 7)))
    }

    #[inline]
    fn varint(&mut self) -> Result<u64, Malformed> {
        let mut number = 0;
        for (at, byte) in self.0.iter().take(10).enumerate() {
            number |= u64::from(byte & 0x7F) << (7 * at);
            if *byte < 0x80 {
                if at == 9 && *byte > 1 {
                    return Err(Malformed("a varint has more than 64 bits"));
                }
                self.0 = &self.0[at + 1..];
                return Ok(number);
            }
        }
        Err(Malformed("a varint does not end"))
    }

    #[inline]
    fn bytes(&mut self) -> Result<&'a [u8], Malformed> {
        let len = self.varint()?;
        self.take(usize::try_from(len).unwrap_or(usize::MAX))
    }

    #[inline]
    fn take(&mut self, len: usize) -> Result<&'a [u8], Malformed> {
        let (taken, rest) = self
            .0
            .split_at_checked(len)
            .ok_or(Malformed("it ends in the middle of a field"))?;
        self.0 = rest;
        Ok(taken)
    }

    #[cold]
    fn skip(&mut self, field: u32, kind: u32, depth: u32) -> Result<(), Malformed> {
        match kind {
            VARINT => self.varint().map(drop),
            FIXED64 => self.take(8).map(drop),
            BYTES => self.bytes().map(drop),
            FIXED32 => self.take(4).map(drop),
            GROUP if depth < DEPTH_MAX => loop {
                let (inner, kind) = self.field()?.ok_or(Malformed("a group does not end"))?;
                if kind == GROUP_END {
                    return if inner == field {
                        Ok(())
                    } else {
                        Err(Malformed("a group ends with the number of another group"))
                    };
                }
                self.skip(inner, kind, depth + 1)?;
            },
            GROUP => Err(Malformed("groups are nested too deeply")),
            _ => Err(Malformed("a field has an unknown wire type")),
        }
    }
}

/// Encodes a `FindNearbyResponse`.
pub fn nearby(answers: &[NearbyDriver], features: &KnownFeatures, into: &mut Vec<u8>) {
    into.reserve(answers.len() * NEARBY_DRIVER_MAX);
    let mut features = features.reader();
    for answer in answers {
        nearby_driver(answer, &mut features, into);
    }
}

/// Appends one response to a `FindNearbyBatchResponse`. `scratch` is working memory that the caller
/// reuses.
pub fn nearby_of_batch(
    answers: &[NearbyDriver],
    features: &KnownFeatures,
    scratch: &mut Vec<u8>,
    into: &mut Vec<u8>,
) {
    scratch.clear();
    nearby(answers, features, scratch);
    into.push(key(1, BYTES));
    put_varint(into, scratch.len() as u64);
    into.extend_from_slice(scratch);
}

/// The maximum encoded size of a `NearbyDriver` without features, with its key and length: 46 bytes
/// for the name, 14 for the position, and 9 + 6 + 2 + 3 + 2 + 2 for the other fields.
const NEARBY_DRIVER_MAX: usize = 86;
const DRIVER_PREFIX: &[u8; 8] = b"drivers/";

fn nearby_driver(answer: &NearbyDriver, features: &mut FeatureReader<'_>, into: &mut Vec<u8>) {
    let position = &answer.position;
    into.push(key(1, BYTES));
    let length_at = into.len();
    into.push(0);
    into.extend_from_slice(&[key(1, BYTES), 44]);
    into.extend_from_slice(DRIVER_PREFIX);
    let mut text = [0; 36];
    position.driver.uuid().hyphenated().encode_lower(&mut text);
    into.extend_from_slice(&text);
    into.extend_from_slice(&[key(2, BYTES), 0]);
    let position_at = into.len();
    put_number(into, 1, zigzag(position.point.lat_e7()).into());
    put_number(into, 2, zigzag(position.point.lon_e7()).into());
    into[position_at - 1] = (into.len() - position_at) as u8;
    if answer.distance_m.to_bits() != 0 {
        into.push(key(3, FIXED64));
        into.extend_from_slice(&answer.distance_m.to_le_bytes());
    }
    put_number(into, 4, super::saturating_i32(answer.age_ms).max(0) as u64);
    put_number(into, 5, parse::to_status(position.status) as u64);
    put_number(into, 6, position.shown_heading_deg().into());
    put_number(into, 7, position.inaccurate.into());
    put_number(into, 8, position.moving.into());
    for feature in features.get(position.features) {
        let name = feature.as_str().as_bytes();
        into.extend_from_slice(&[key(9, BYTES), name.len() as u8]);
        into.extend_from_slice(name);
    }
    put_number(into, 10, position.is_doubtful().into());
    let length = into.len() - length_at - 1;
    into[length_at] = length as u8;
    if length >= 0x80 {
        // Only a driver with many features needs more than one byte for the length.
        let mut varint = Vec::new();
        put_varint(&mut varint, length as u64);
        into.splice(length_at..=length_at, varint);
    }
}

const fn key(field: u8, kind: u32) -> u8 {
    (field << 3) | kind as u8
}

const fn zigzag(number: i32) -> u32 {
    ((number << 1) ^ (number >> 31)) as u32
}

/// Writes a numeric field. proto3 omits fields that are 0.
fn put_number(into: &mut Vec<u8>, field: u8, number: u64) {
    if number != 0 {
        into.push(key(field, VARINT));
        put_varint(into, number);
    }
}

fn put_varint(into: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        into.push(number as u8 | 0x80);
        number >>= 7;
    }
    into.push(number as u8);
}

#[cfg(test)]
mod tests;
