//! The codec of streaming RPCs. tonic's own gives each stream 8 kB for each direction, which is
//! nearly half of what an idle stream needs. These buffers begin small, and grow with a message.

use std::marker::PhantomData;

use prost::Message;
use tonic::codec::{BufferSettings, Codec};
use tonic_prost::{ProstDecoder, ProstEncoder};

const INITIAL_BYTES: usize = 1 << 10;
/// Messages that are ready together are sent together up to this size, as in tonic's own codec.
const BATCH_BYTES: usize = 32 << 10;

pub(crate) fn small_buffers() -> BufferSettings {
    BufferSettings::new(INITIAL_BYTES, BATCH_BYTES)
}

pub(crate) struct StreamCodec<Sent, Received>(PhantomData<(Sent, Received)>);

impl<Sent, Received> Default for StreamCodec<Sent, Received> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

impl<Sent: Message + 'static, Received: Message + Default + 'static> Codec
    for StreamCodec<Sent, Received>
{
    type Encode = Sent;
    type Decode = Received;
    type Encoder = ProstEncoder<Sent>;
    type Decoder = ProstDecoder<Received>;

    fn encoder(&mut self) -> Self::Encoder {
        ProstEncoder::new(small_buffers())
    }

    fn decoder(&mut self) -> Self::Decoder {
        ProstDecoder::new(small_buffers())
    }
}
