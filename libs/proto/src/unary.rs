//! Passes the messages of unary calls through tonic as bytes.
//!
//! tonic's framing, compression and streams are generic over the message types, so they would be
//! compiled once for each of more than 200 RPCs, in every crate that calls or serves them. With
//! bytes they are compiled once, for one more copy of each message. `build.rs` makes the generated
//! code use this module. The wire format is the same.

use prost::{
    Message,
    bytes::{Buf as _, BufMut as _, Bytes},
};
use tonic::{
    Request, Response, Status,
    body::Body,
    client::{Grpc, GrpcService},
    codec::{BufferSettings, Codec, DecodeBuf, Decoder, EncodeBuf, Encoder},
    codegen::{self, BoxFuture, StdError, http::uri::PathAndQuery},
    server::UnaryService,
};

use crate::stream_codec::small_buffers;

#[derive(Debug, Clone, Copy)]
pub(crate) struct BytesCodec;

impl Codec for BytesCodec {
    type Encode = Vec<u8>;
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for BytesCodec {
    type Item = Vec<u8>;
    type Error = Status;

    fn buffer_settings(&self) -> BufferSettings {
        small_buffers()
    }

    fn encode(&mut self, message: Vec<u8>, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put_slice(&message);
        Ok(())
    }
}

impl Decoder for BytesCodec {
    type Item = Bytes;
    type Error = Status;

    fn buffer_settings(&self) -> BufferSettings {
        small_buffers()
    }

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}

/// The client's side of a call.
pub(crate) async fn call<T, Q, A>(
    client: &mut Grpc<T>,
    request: Request<Q>,
    path: PathAndQuery,
    codec: BytesCodec,
) -> Result<Response<A>, Status>
where
    T: GrpcService<Body>,
    T::ResponseBody: codegen::Body + Send + 'static,
    <T::ResponseBody as codegen::Body>::Error: Into<StdError>,
    Q: Message,
    A: Message + Default,
{
    let request = request.map(|message| message.encode_to_vec());
    let (metadata, bytes, extensions) = client.unary(request, path, codec).await?.into_parts();
    Ok(Response::from_parts(metadata, decode(bytes)?, extensions))
}

type EncodedResponse = BoxFuture<Response<Vec<u8>>, Status>;

/// The server's side of a call. It has the same type for every RPC.
pub(crate) struct Method(Box<dyn FnMut(Request<Bytes>) -> Result<EncodedResponse, Status> + Send>);

impl Method {
    pub(crate) fn new<Q, A, S>(mut method: S) -> Self
    where
        Q: Message + Default + 'static,
        A: Message + 'static,
        S: UnaryService<Q, Response = A, Future = BoxFuture<Response<A>, Status>> + Send + 'static,
    {
        Self(Box::new(move |request| {
            let (metadata, extensions, bytes) = request.into_parts();
            let response = method.call(Request::from_parts(metadata, extensions, decode(bytes)?));
            Ok(Box::pin(async move {
                Ok(response.await?.map(|message| message.encode_to_vec()))
            }))
        }))
    }
}

impl UnaryService<Bytes> for Method {
    type Response = Vec<u8>;
    type Future = EncodedResponse;

    fn call(&mut self, request: Request<Bytes>) -> EncodedResponse {
        (self.0)(request).unwrap_or_else(|status| Box::pin(std::future::ready(Err(status))))
    }
}

/// gRPC answers a message that cannot be parsed with INTERNAL.
fn decode<M: Message + Default>(bytes: Bytes) -> Result<M, Status> {
    M::decode(bytes).map_err(|error| Status::internal(error.to_string()))
}
