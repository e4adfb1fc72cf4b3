//! How clients write the id of an object in a path. Each spelling means the same object: for the
//! access check, for the audit log and for the handler.

use hexcab_gateway::{Access, Role};
use hexcab_telemetry::trace_id;
use hexcab_testkit::eventually;
use http::Method;

use super::{ask, new_id, open, routes, token};

type Spelling = fn(&str) -> String;

/// The usual spelling of an id, and the others that mean the same one.
pub const SPELLINGS: [(&str, Spelling); 5] = [
    ("as usual", str::to_owned),
    ("with an encoded character", |id| {
        let (first, rest) = id.split_at(1);
        format!("%{:02x}{rest}", first.as_bytes()[0])
    }),
    ("in capitals", str::to_uppercase),
    ("in braces", |id| format!("{{{id}}}")),
    ("without hyphens", |id| id.replace('-', "")),
];

#[tokio::test]
async fn the_audit_log_names_the_object_however_its_id_is_written() {
    let harness = open().await;
    // With one object, the fakes refuse requests about all others. So no handler names a new one.
    harness.peers.owners.add(&format!("trips/{}", new_id()), "");
    let changes = routes().filter(|route| {
        let is_for_operators =
            matches!(route.access, Access::Operator(_) | Access::OperatorInPerson);
        is_for_operators && route.method != Method::GET && route.path.contains("{id}")
    });
    let mut recorded = 0;
    for route in changes {
        let token = token(&harness, &route, Role::Operator);
        for (spelling, write) in SPELLINGS {
            let id = new_id();
            let answer = ask(&harness, &route, token.as_deref(), "", &write(&id)).await;
            let trace = trace_id(answer.header("traceparent").unwrap()).unwrap();
            let action = eventually(async || {
                let actions = harness.peers.actions.lock();
                actions
                    .iter()
                    .find(|action| action.trace_id == trace)
                    .cloned()
            });
            let object = action.await.object;
            let asked = format!("{} {}, {spelling}", route.method, route.path);
            assert_eq!(object.split_once('/').unwrap().1, id, "{asked}");
            recorded += 1;
        }
    }
    assert!(recorded > 100, "{recorded}");
}
