//! Codecs that let the busiest methods read and write their bytes directly. The format is that of
//! the proto files.
//!
//! This code is finished. Its speed is a headline figure in docs/reference/benchmarks.md. Change it only to
//! correct a fault, and run `./dev bench location` before and after.

use std::marker::PhantomData;

use bytes::{Buf as _, BufMut as _, Bytes};
use hexcab_proto::location::v1::StreamPingsResponse;
use prost::Message;
use tonic::{
    Status,
    codec::{BufferSettings, Codec, DecodeBuf, Decoder, EncodeBuf, Encoder},
};
use tonic_prost::{ProstCodec, ProstEncoder};

pub type DefaultCodec<Response, Request> = ProstCodec<Response, Request>;

/// An encoded `StreamPingsRequest`.
#[derive(Debug)]
pub struct PingBytes(pub Bytes);

/// Leaves ping batches encoded, so that [`super::wire`] can read them without copies.
#[derive(Debug, Default)]
pub struct PingCodec;

impl Codec for PingCodec {
    type Encode = StreamPingsResponse;
    type Decode = PingBytes;
    type Encoder = ProstEncoder<StreamPingsResponse>;
    type Decoder = Self;

    fn encoder(&mut self) -> Self::Encoder {
        ProstEncoder::default()
    }

    fn decoder(&mut self) -> Self::Decoder {
        Self
    }
}

impl Decoder for PingCodec {
    type Item = PingBytes;
    type Error = Status;

    fn decode(&mut self, from: &mut DecodeBuf<'_>) -> Result<Option<PingBytes>, Status> {
        Ok(Some(PingBytes(from.copy_to_bytes(from.remaining()))))
    }
}

#[derive(Debug, Default)]
pub struct EncodedResponse(pub Vec<u8>);

/// Sends nearby drivers that [`super::wire`] has encoded.
#[derive(Debug)]
pub struct NearbyCodec<Request>(PhantomData<Request>);

impl<Request> Default for NearbyCodec<Request> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

impl<Request: Message + Default + Send + 'static> Codec for NearbyCodec<Request> {
    type Encode = EncodedResponse;
    type Decode = Request;
    type Encoder = ResponseEncoder;
    type Decoder = <ProstCodec<Request, Request> as Codec>::Decoder;

    fn encoder(&mut self) -> Self::Encoder {
        ResponseEncoder
    }

    fn decoder(&mut self) -> Self::Decoder {
        ProstCodec::<Request, Request>::raw_decoder(BufferSettings::default())
    }
}

/// Copies the encoded response into the output buffer.
#[derive(Debug)]
pub struct ResponseEncoder;

impl Encoder for ResponseEncoder {
    type Item = EncodedResponse;
    type Error = Status;

    fn encode(&mut self, item: EncodedResponse, into: &mut EncodeBuf<'_>) -> Result<(), Status> {
        into.reserve(item.0.len());
        into.put_slice(&item.0);
        Ok(())
    }
}
