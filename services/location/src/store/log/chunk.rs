//! The format of a chunk: a Protocol Buffers message, so that replicas of different versions can
//! read each other's chunks.

use hexcab_types::{DriverId, Point};
use prost::Message;
use uuid::Uuid;

use crate::{
    domain::{FeaturesNumber, Position, ProductNumber, Status},
    store::{StoreError, StoredPosition},
};

#[derive(Message)]
struct Chunk {
    #[prost(message, repeated, tag = "1")]
    positions: Vec<ChunkPosition>,
}

#[derive(Message)]
struct ChunkPosition {
    #[prost(bytes = "vec", tag = "1")]
    driver: Vec<u8>,
    #[prost(string, tag = "2")]
    city: String,
    #[prost(string, tag = "3")]
    offer: String,
    #[prost(sfixed32, tag = "4")]
    lat_e7: i32,
    #[prost(sfixed32, tag = "5")]
    lon_e7: i32,
    #[prost(int64, tag = "6")]
    recorded_ms: i64,
    #[prost(uint32, tag = "7")]
    status: u32,
    #[prost(uint32, tag = "8")]
    heading_deg: u32,
    #[prost(bool, tag = "9")]
    moving: bool,
    #[prost(bool, tag = "10")]
    inaccurate: bool,
}

pub fn encode(positions: impl Iterator<Item = StoredPosition>) -> Vec<u8> {
    let positions = positions.map(ChunkPosition::from).collect();
    Chunk { positions }.encode_to_vec()
}

pub fn decode(bytes: &[u8]) -> Result<Vec<StoredPosition>, StoreError> {
    let chunk = Chunk::decode(bytes).map_err(StoreError::invalid_response)?;
    chunk.positions.into_iter().map(TryInto::try_into).collect()
}

impl From<StoredPosition> for ChunkPosition {
    fn from(stored: StoredPosition) -> Self {
        let position = stored.position;
        Self {
            driver: position.driver.uuid().into_bytes().to_vec(),
            city: stored.city,
            offer: stored.offer,
            lat_e7: position.point.lat_e7(),
            lon_e7: position.point.lon_e7(),
            recorded_ms: position.recorded_ms,
            status: position.status.bits().into(),
            heading_deg: position.heading_deg.into(),
            moving: position.moving,
            inaccurate: position.inaccurate,
        }
    }
}

impl TryFrom<ChunkPosition> for StoredPosition {
    type Error = StoreError;

    fn try_from(read: ChunkPosition) -> Result<Self, StoreError> {
        let driver = Uuid::from_slice(&read.driver).map_err(StoreError::invalid_response)?;
        let status = u8::try_from(read.status).map_err(StoreError::invalid_response)?;
        let position = Position {
            driver: DriverId::from(driver),
            point: Point::from_e7(read.lat_e7, read.lon_e7)
                .map_err(StoreError::invalid_response)?,
            recorded_ms: read.recorded_ms,
            status: Status::from_bits(status),
            product: ProductNumber(0),
            features: FeaturesNumber::NONE,
            heading_deg: u16::try_from(read.heading_deg).map_err(StoreError::invalid_response)?,
            moving: read.moving,
            inaccurate: read.inaccurate,
        };
        Ok(Self {
            city: read.city,
            offer: read.offer,
            position,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stored(status: Status) -> StoredPosition {
        StoredPosition {
            city: "sf".to_owned(),
            offer: "xl pets".to_owned(),
            position: Position {
                driver: DriverId::from(Uuid::from_u128(7)),
                point: Point::from_e7(377_600_000, -1_224_400_000).unwrap(),
                recorded_ms: 1_700_000_000_123,
                status,
                product: ProductNumber(0),
                features: FeaturesNumber::NONE,
                heading_deg: 359,
                moving: status == Status::OnTrip,
                inaccurate: status == Status::EnRoute,
            },
        }
    }

    #[test]
    fn a_chunk_keeps_every_field_of_its_positions() {
        let positions = Status::ALL.map(stored);
        let bytes = encode(positions.iter().cloned());
        assert_eq!(decode(&bytes).unwrap(), positions);
    }

    #[test]
    fn a_chunk_that_is_cut_off_is_refused() {
        let bytes = encode([stored(Status::Available)].into_iter());
        assert!(decode(&bytes[..bytes.len() - 1]).is_err());
    }
}
