//! The code generated from `proto/`, with one module per package, [`convert`] and [`billing`] for
//! conversions to `hexcab-types`, [`track`] for positions, [`errors`] with the errors of every RPC,
//! and [`erased`] for the event of an erased account.

#![allow(
    missing_docs,
    rustdoc::invalid_html_tags,
    clippy::wildcard_enum_match_arm,
    clippy::large_enum_variant
)]

pub mod billing;
pub mod convert;
pub mod erased;
pub mod errors;
pub mod replacement;
mod stream_codec;
pub mod track;
mod unary;

/// Declares the module of each package: `trip::v1` has the code of `hexcab.trip.v1`.
macro_rules! packages {
    ($($name:ident)*) => {$(
        pub mod $name {
            pub mod v1 {
                include!(concat!(env!("OUT_DIR"), "/hexcab.", stringify!($name), ".v1.rs"));
            }
        }
    )*};
}

packages! { common trip location dispatch pricing payment identity notification gateway }

/// The encodings of requests that every generated server accepts (`accept_gzip` in build.rs).
fn accepted_encodings() -> tonic::codec::EnabledCompressionEncodings {
    let mut encodings = tonic::codec::EnabledCompressionEncodings::default();
    encodings.enable(tonic::codec::CompressionEncoding::Gzip);
    encodings
}

/// The descriptors of every package with their comments, for gRPC reflection and docs/api.
pub const FILE_DESCRIPTOR_SET: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/hexcab.bin"));

/// The public RPCs with the option `rest_route`: their full name, and the route's method and path.
pub const REST_ROUTES: &[(&str, &str, &str)] =
    include!(concat!(env!("OUT_DIR"), "/rest_routes.rs"));
