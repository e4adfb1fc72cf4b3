//! Sends the same request through the gateway with a cookie, with a token, and without both.

use std::time::Instant;

use anyhow::ensure;
use hdrhistogram::Histogram;
use hexcab_chassis::token::{USER_TOKEN_TYPE, user_claims};
use hexcab_identity::domain::hash_key::Purpose;
use sqlx::{Connection as _, PgConnection};
use uuid::Uuid;

use super::stack::Stack;

/// A route that the gateway answers by itself.
const PATH: &str = "/v1/operator/cities";
const CALLS: usize = 500;

/// The latencies of calls, in microseconds.
pub struct Calls {
    pub with_cookie: Histogram<u64>,
    pub with_token: Histogram<u64>,
    /// Calls with neither a cookie nor a token. The gateway refuses them.
    pub without_both: Histogram<u64>,
}

/// Measures the calls in turns, on one connection.
pub async fn run(stack: &Stack) -> anyhow::Result<Calls> {
    stack.gateway_is_ready().await?;
    let operator = Uuid::now_v7();
    let session = Uuid::now_v7();
    let mut database = PgConnection::connect(&stack.identity_url()).await?;
    let account = "INSERT INTO accounts (account_id, role, email, create_time) VALUES ($1, 'OPERATOR', $1::text, now())";
    sqlx::query(account)
        .bind(operator)
        .execute(&mut database)
        .await?;
    sqlx::query(
        "INSERT INTO sessions (session_id, account_id, device, generation, create_time, refresh_time, expire_time) \
         VALUES ($1, $2, '', 1, now(), now(), now() + interval '1 day')",
    )
    .bind(session)
    .bind(operator)
    .execute(&mut database)
    .await?;
    let secret = stack.hash_key.secret_of(Purpose::BrowserSession, session);
    let now_s = hexcab_chassis::Clock::system().now().timestamp();
    let claims = user_claims(
        format!("roles/administrator/operators/{operator}"),
        now_s,
        3_600,
    );
    let token = stack.signer.sign(USER_TOKEN_TYPE, &claims)?;
    let cookie = format!("hexcab={secret}");
    let bearer = format!("Bearer {token}");

    let client = reqwest::Client::new();
    let url = format!("{}{PATH}", stack.gateway_url);
    let mut calls = Calls {
        with_cookie: Histogram::new(3)?,
        with_token: Histogram::new(3)?,
        without_both: Histogram::new(3)?,
    };
    for _ in 0..CALLS {
        for (header, value, status, latencies) in [
            ("cookie", cookie.as_str(), 200, &mut calls.with_cookie),
            ("authorization", &bearer, 200, &mut calls.with_token),
            ("accept", "*/*", 401, &mut calls.without_both),
        ] {
            let begun = Instant::now();
            let answer = client.get(&url).header(header, value).send().await?;
            let found = answer.status();
            answer.bytes().await?;
            latencies.record(u64::try_from(begun.elapsed().as_micros())?)?;
            ensure!(found == status, "{header}: {found}");
        }
    }
    Ok(calls)
}
