//! Code that was written against the quote tokens of releases 0.1.3 and 0.1.4.
#![expect(
    deprecated,
    reason = "release 0.1.3 read quotes without verifying them"
)]

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hexcab_gateway::{
    api::quote_token as unverified,
    callers::quote_token::QuoteToken,
    routes::{
        input::{HasQuote, Quoted},
        route::RideStep,
    },
};
use http::Extensions;

#[derive(Clone, serde::Deserialize)]
struct Order {
    token: QuoteToken,
}

impl HasQuote for Order {
    fn quote(&self) -> &QuoteToken {
        &self.token
    }
}

#[test]
fn parsing_an_order_has_the_result_type_of_both_releases() {
    let RideStep::Request(parse) = RideStep::Request(Quoted::<Order>::parse) else {
        unreachable!()
    };
    let body = r#"{"token": "a.b.c"}"#;
    let older: Option<String> = parse(Ok(body.into()), &mut Extensions::new());
    let newer: Option<QuoteToken> = parse(Ok(body.into()), &mut Extensions::new());
    assert_eq!(older.as_deref(), Some("a.b.c"));
    assert_eq!(newer, older);
}

#[test]
fn the_unverified_reader_keeps_the_valid_claims_of_a_token() {
    let context = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    let json = format!(r#"{{"price": 7, "debts_first": true, "traceparent": "{context}"}}"#);
    let token = unverified::QuoteToken::from(format!("e30.{}.c2ln", URL_SAFE_NO_PAD.encode(json)));
    assert_eq!(token.trace_context().as_deref(), Some(context));
    assert_eq!(token.claims.price, None);
    assert!(token.claims.debts_first);
}
