//! Lets the bank refuse to increase some holds, so that the remainder is charged separately.

use std::time::Duration;

use hexcab_stack::Stack;
use serde_json::json;

const REFUSED_SHARE: f64 = 0.5;
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Runs until it is dropped, because the sandbox loses the rule when it restarts or when other rules
/// are removed.
pub async fn refuse_some(stack: &Stack) {
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        if let Ok(rules) = super::rules(stack).await
            && !rules
                .iter()
                .any(|rule| rule["on"] == "raise" && rule["kind"] == "decline")
        {
            let rule = json!({ "kind": "decline", "on": "raise", "rate": REFUSED_SHARE });
            let _unavailable = super::set_rule(stack, rule).await;
        }
    }
}
