//! Every public RPC has the access rule and the rate limit of its REST route.

use hexcab_chassis::status::reason;
use hexcab_gateway::Role;
use hexcab_proto::REST_ROUTES;
use hexcab_testkit::eventually;
use tonic::{client::Grpc, transport::Endpoint};
use tonic_prost::ProstCodec;

use super::{ask, key, new_id, open, refusal, routes, token, with_low_limits};
use crate::{harness::Harness, public_rpcs::authorized};

/// The reason for which an empty message is refused.
async fn call(harness: &Harness, rpc: &str, token: &str) -> Option<String> {
    let endpoint = Endpoint::new(format!("http://{}", harness.grpc)).unwrap();
    let mut client = Grpc::new(endpoint.connect_lazy());
    client.ready().await.unwrap();
    let path = format!("/{rpc}").parse().unwrap();
    let response = client.unary(authorized(token, ()), path, ProstCodec::<(), ()>::default());
    reason(&response.await.err()?)
}

#[tokio::test]
async fn every_rpc_refuses_the_callers_that_its_route_refuses() {
    let harness = open().await;
    for (rpc, method, path) in REST_ROUTES {
        let route = routes()
            .find(|route| route.method == *method && route.path == *path)
            .unwrap();
        let tokens = Role::ALL.map(|role| token(&harness, &route, role));
        for token in tokens
            .into_iter()
            .chain([Some(key([])), Some("forged".to_owned())])
        {
            let over_rest = ask(&harness, &route, token.as_deref(), "", &new_id()).await;
            let over_grpc = call(&harness, rpc, token.as_deref().unwrap_or_default()).await;
            let about_access = over_grpc.as_deref().filter(|reason| {
                ["TOKEN_", "WRONG_ROLE", "SCOPE_"]
                    .iter()
                    .any(|it| reason.starts_with(it))
            });
            assert_eq!(
                about_access,
                refusal(&over_rest).map(|(_, reason)| reason),
                "{rpc} with {token:?}"
            );
        }
    }
}

#[tokio::test]
async fn requests_over_rest_use_up_the_rate_limit_of_rpcs() {
    let harness = with_low_limits().await;
    eventually(async || {
        let rider = harness.user(&crate::harness::rider());
        while rider.get("/v1/cities").await.status != 429 {}
        let refused = call(
            &harness,
            "hexcab.gateway.v1.CityService/ListCities",
            &rider.token,
        )
        .await;
        (refused? == "RATE_LIMITED").then_some(())
    })
    .await;
}
