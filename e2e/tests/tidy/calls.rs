//! `proto/calls.toml` allows what the services call and nothing else, and deployments agree with it.

use std::collections::BTreeSet;

use hexcab_chassis::credentials::{callers, may_call, servers_of};
use hexcab_e2e::{REPLICATED, reference};

use crate::{assert_no_violations, files, root};

fn words(text: &str) -> BTreeSet<&str> {
    text.split(|letter: char| !letter.is_alphanumeric())
        .collect()
}

#[test]
fn a_service_may_call_the_rpcs_whose_client_and_request_it_uses() {
    let rpcs = reference::rpcs().unwrap();
    let mut violations = Vec::new();
    for caller in REPLICATED {
        let code: String = files(&[&format!("services/{caller}/src")], "rs")
            .iter()
            .filter(|(path, _)| !crate::name(path).contains("tests"))
            .filter_map(|(_, text)| text.split("\nmod tests {").next())
            .collect();
        let names = words(&code);
        for rpc in &rpcs {
            let (service, method) = rpc
                .path
                .rsplit('.')
                .next()
                .unwrap()
                .split_once('/')
                .unwrap();
            let is_used = names.contains(&*format!("{service}Client"))
                && names.contains(&*format!("{method}Request"));
            if is_used != may_call(caller, &rpc.path) {
                let remedy = if is_used { "add" } else { "remove" };
                violations.push(format!(
                    "proto/calls.toml: {remedy} {} for {caller}",
                    rpc.path
                ));
            }
        }
    }
    assert_no_violations(violations);
}

/// The chart derives its network policies from these addresses.
#[test]
fn deployments_give_a_service_the_addresses_of_those_that_it_may_call() {
    let allowed: BTreeSet<String> = callers()
        .flat_map(|caller| servers_of(caller).map(move |server| format!("{caller} {server}")))
        .collect();
    for file in ["helm/values.yaml", "compose.yaml", "compose.tls.yaml"] {
        let text = std::fs::read_to_string(root().join("infra").join(file)).unwrap();
        let mut caller = "";
        let mut given = BTreeSet::new();
        for (key, _) in text
            .lines()
            .filter_map(|line| line.strip_prefix("  ")?.split_once(':'))
        {
            if let Some(server) = key.strip_prefix("    HEXCAB_PEERS__") {
                given.insert(format!("{caller} {}", server.to_lowercase()));
            } else if !key.starts_with([' ', '#']) {
                caller = key;
            }
        }
        assert_eq!(given, allowed, "{file}");
    }
}
