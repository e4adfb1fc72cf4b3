//! Who may call each gRPC service, as its proto says with the option `hexcab.common.v1.callers`.
//!
//! Only services that say so are open to apps. All others need the service token, also one without
//! the option.

use std::collections::BTreeSet;

use prost::{DecodeError, Message};

/// The value `CALLERS_USERS`.
const USERS: i32 = 2;

/// The full names of the services that apps may call without the service token, such as
/// `hexcab.gateway.v1.DriverAppService`.
pub fn open_to_users(descriptors: &[u8]) -> Result<BTreeSet<String>, DecodeError> {
    let files = Files::decode(descriptors)?.files;
    let services = files.into_iter().flat_map(|file| {
        let services = file.services.into_iter();
        services.map(move |service| {
            (
                format!("{}.{}", file.package, service.name),
                service.options,
            )
        })
    });
    let open = services.filter(|(_, options)| {
        matches!(
            options,
            Some(Options {
                callers: Some(USERS)
            })
        )
    });
    Ok(open.map(|(name, _)| name).collect())
}

/// `google.protobuf.FileDescriptorSet`, with only the fields that are needed. The types of prost
/// lack custom options.
#[derive(Clone, PartialEq, Message)]
struct Files {
    #[prost(message, repeated, tag = "1")]
    files: Vec<File>,
}

/// `FileDescriptorProto`.
#[derive(Clone, PartialEq, Message)]
struct File {
    #[prost(string, tag = "2")]
    package: String,
    #[prost(message, repeated, tag = "6")]
    services: Vec<Service>,
}

/// `ServiceDescriptorProto`.
#[derive(Clone, PartialEq, Message)]
struct Service {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(message, optional, tag = "3")]
    options: Option<Options>,
}

/// `ServiceOptions`.
#[derive(Clone, Copy, PartialEq, Message)]
struct Options {
    #[prost(int32, optional, tag = "50101")]
    callers: Option<i32>,
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use http::{Request, Response};
    use prost_types::FileDescriptorSet;
    use tonic::{Code, Status, body::Body};
    use tower::{Layer as _, Service as _};

    use super::*;
    use crate::{Secret, ServerConfig, server::middleware::MiddlewareLayer};

    const DESCRIPTORS: &[u8] = hexcab_proto::FILE_DESCRIPTOR_SET;

    /// Every RPC, such as `hexcab.trip.v1.TripService/GetTrip`.
    fn rpcs() -> Vec<String> {
        let files = FileDescriptorSet::decode(DESCRIPTORS).unwrap();
        let mut rpcs = Vec::new();
        for file in &files.file {
            for service in &file.service {
                let path = format!("{}.{}", file.package(), service.name());
                let methods = service.method.iter();
                rpcs.extend(methods.map(|method| format!("{path}/{}", method.name())));
            }
        }
        rpcs
    }

    #[test]
    fn every_service_says_who_may_call_it() {
        for file in Files::decode(DESCRIPTORS).unwrap().files {
            for service in file.services {
                let callers = service.options.and_then(|options| options.callers);
                assert!(
                    callers.is_some_and(|callers| callers != 0),
                    "{} needs a line in its proto: option (hexcab.common.v1.callers) = CALLERS_SERVICES;",
                    service.name
                );
            }
        }
    }

    #[tokio::test]
    async fn every_rpc_that_is_not_for_apps_needs_the_service_token() {
        let config = ServerConfig {
            service_token: Some(Secret::new("between-us")),
            ..ServerConfig::default()
        };
        let open = open_to_users(DESCRIPTORS).unwrap();
        let layer = MiddlewareLayer::new("test", &config, Vec::new(), open, [].into()).unwrap();
        let handler = tower::service_fn(async |_: Request<Body>| {
            Ok::<_, Infallible>(Response::new(Body::empty()))
        });
        let mut server = layer.layer(handler);
        let unknown = "hexcab.gateway.v1.DriverAppServices/OpenSession".to_owned();
        for rpc in rpcs().into_iter().chain([unknown.clone()]) {
            let is_for_apps = rpc.starts_with("hexcab.gateway.v1.") && rpc != unknown;
            for (token, is_right) in [
                (None, false),
                (Some("Bearer the token of a user"), false),
                (Some("between-us"), false),
                (Some("Bearer between-us"), true),
            ] {
                let mut request = Request::builder().uri(format!("/{rpc}"));
                if let Some(token) = token {
                    request = request.header("authorization", token);
                }
                let response = server.call(request.body(Body::empty()).unwrap()).await;
                let status = Status::from_header_map(response.unwrap().headers());
                let code = status.map_or(Code::Ok, |status| status.code());
                let expected = if is_right || is_for_apps {
                    Code::Ok
                } else {
                    Code::Unauthenticated
                };
                assert_eq!(code, expected, "{rpc} with {token:?}");
            }
        }
    }
}
