//! The pages on which customers enter a card, pay, or confirm a payment for their bank (3-D
//! Secure). They are plain HTML and work without scripts.
//!
//! - [`language`]: the texts in English and German
//!
//! Invariants:
//! - Everything that comes from outside is escaped.
//! - Only the numbers of test cards are accepted, and no typed number is stored.

use std::{sync::Arc, time::Duration};

use axum::{
    Router,
    body::Bytes,
    extract::{Path, State},
    http::{HeaderMap, StatusCode, header},
    response::{Html, IntoResponse as _, Response},
    routing::get,
};
use hexcab_pg::PgError;
use hexcab_text::escaped;
use hexcab_types::{Money, Timestamp};

use self::language::{Texts, texts};
use crate::{
    amount,
    api::{Sandbox, Shared, fields},
    operation::fields::field,
    store::{EnteredCard, PageResult, Session},
    test_card::{TEST_CARDS, TestCard},
};

mod language;

/// No scripts, nothing from other hosts, and no other page may show this one in a frame.
const POLICY: &str =
    "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; frame-ancestors 'none'";
const STYLE: &str = include_str!("pages/style.css");
/// The validity of a card that a customer chooses instead of typing it.
const VALIDITY: Duration = Duration::from_secs(5 * 365 * 86_400);
/// A card cannot expire later than this.
const VALIDITY_MAX: Duration = Duration::from_secs(50 * 365 * 86_400);

#[derive(Debug, Default)]
struct Typed {
    number: String,
    expiry: String,
    problem: String,
}

/// The routes of the pages. They need no API key, because customers' browsers open them.
pub(crate) fn router() -> Router<Arc<Sandbox>> {
    Router::new()
        .route("/checkout/{id}", get(checkout).post(submit))
        .route("/confirm/{id}", get(confirmation).post(confirm))
}

async fn checkout(State(sandbox): Shared, Path(id): Path<String>, headers: HeaderMap) -> Response {
    let texts = texts(&headers);
    match sandbox.store.session(&id).await {
        Ok(Some(session)) if session.status == "open" => {
            let form = form(&session, &Typed::default(), texts);
            page(StatusCode::OK, texts, &form)
        }
        Ok(Some(session)) => closed(&session.success_url, texts),
        Ok(None) => missing(texts),
        Err(error) => unavailable(&error, texts),
    }
}

async fn submit(
    State(sandbox): Shared,
    Path(id): Path<String>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let texts = texts(&headers);
    let fields = fields(&body);
    let now = sandbox.clock.now();
    let text = |name| field(&fields, name).unwrap_or_default().to_owned();
    let session = match sandbox.store.session(&id).await {
        Ok(Some(session)) => session,
        Ok(None) => return missing(texts),
        Err(error) => return unavailable(&error, texts),
    };
    let mut typed = match field(&fields, "card") {
        Some(chosen) => Typed {
            number: chosen.to_owned(),
            expiry: (now + VALIDITY).format("%m/%Y").to_string(),
            problem: String::new(),
        },
        None => Typed {
            number: text("number"),
            expiry: text("expiry"),
            problem: String::new(),
        },
    };
    let entered = match entered(&typed, now, texts) {
        Ok(entered) => entered,
        Err(problem) => {
            typed.problem = problem.to_owned();
            let form = form(&session, &typed, texts);
            return page(StatusCode::BAD_REQUEST, texts, &form);
        }
    };
    let result = sandbox.store.submit(&id, entered, now).await;
    sandbox.changed.notify_one();
    match result {
        Ok(Some(PageResult::Done(url))) => see_other(&url),
        Ok(Some(PageResult::Declined(code))) => {
            let [declined, advice] = texts.declined;
            typed.problem = format!("{declined} ({code}). {advice}");
            let form = form(&session, &typed, texts);
            page(StatusCode::PAYMENT_REQUIRED, texts, &form)
        }
        Ok(Some(PageResult::Closed)) => closed(&session.success_url, texts),
        Ok(None) => missing(texts),
        Err(error) => unavailable(&error, texts),
    }
}

fn entered(typed: &Typed, now: Timestamp, texts: &Texts) -> Result<EnteredCard, &'static str> {
    let card = TestCard::with_number(&typed.number).ok_or(texts.wrong_number)?;
    let (exp_month, exp_year) = expiry(&typed.expiry, now).ok_or(texts.wrong_expiry)?;
    Ok(EnteredCard {
        card,
        exp_month,
        exp_year,
    })
}

/// Parses an expiry date, `12/34` or `12/2034`. Returns `None` if it is no month, or one that has
/// passed.
fn expiry(text: &str, now: Timestamp) -> Option<(i16, i16)> {
    let (month, year) = text.split_once('/')?;
    let number = |text: &str| text.trim().parse::<i16>().ok();
    let month = number(month).filter(|month| (1..=12).contains(month))?;
    let year = number(year).filter(|year| (0..9_999).contains(year))?;
    let year = if year < 100 { year + 2_000 } else { year };
    let (next_year, next_month) = if month == 12 {
        (year + 1, 1)
    } else {
        (year, month + 1)
    };
    let end = format!("{next_year:04}-{next_month:02}-01T00:00:00Z");
    let end: Timestamp = end.parse().ok()?;
    (end > now && end < now + VALIDITY_MAX).then_some((month, year))
}

async fn confirmation(
    State(sandbox): Shared,
    Path(id): Path<String>,
    headers: HeaderMap,
) -> Response {
    let texts = texts(&headers);
    match sandbox.store.payment(&id).await {
        Ok(Some(payment)) if payment.awaits_confirmation() => {
            let price = price(payment.amount, &payment.currency);
            let [before, after] = texts.question;
            let body = format!(
                "<h1>{}</h1><p>{before} <strong>{price}</strong> {after}</p>\
                 <form method=post><button class=main name=answer value=yes>{}</button>\
                 <button name=answer value=no>{}</button></form>",
                texts.bank_asks, texts.confirm, texts.refuse
            );
            page(StatusCode::OK, texts, &body)
        }
        Ok(Some(payment)) => closed(payment.return_url.as_deref().unwrap_or_default(), texts),
        Ok(None) => missing(texts),
        Err(error) => unavailable(&error, texts),
    }
}

async fn confirm(
    State(sandbox): Shared,
    Path(id): Path<String>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let texts = texts(&headers);
    let is_confirmed = field(&fields(&body), "answer") == Some("yes");
    let payment = match sandbox.store.payment(&id).await {
        Ok(Some(payment)) => payment,
        Ok(None) => return missing(texts),
        Err(error) => return unavailable(&error, texts),
    };
    let now = sandbox.clock.now();
    let confirmed = sandbox.store.confirm(&id, is_confirmed, now).await;
    sandbox.changed.notify_one();
    let return_url = payment.return_url.unwrap_or_default();
    match confirmed {
        Ok(true) => see_other(&return_url),
        Ok(false) => closed(&return_url, texts),
        Err(error) => unavailable(&error, texts),
    }
}

/// The form for a card: the test cards, and fields to type one.
fn form(session: &Session, typed: &Typed, texts: &Texts) -> String {
    let title = match session.amount.zip(session.currency.as_deref()) {
        None => texts.add_card.to_owned(),
        Some((minor, currency)) => format!(
            "{} {} {} {}",
            texts.pay[0],
            price(minor, currency),
            texts.pay[1],
            escaped(session.description.as_deref().unwrap_or_default())
        ),
    };
    let problem = match typed.problem.as_str() {
        "" => String::new(),
        problem => format!("<p class=error role=alert>{}</p>", escaped(problem)),
    };
    let cards = TEST_CARDS.iter().enumerate().map(|(index, card)| {
        // Most people want a card that works, which is the first one.
        let class = if index == 0 { "card main" } else { "card" };
        format!(
            "<button class=\"{class}\" name=card value={}>{} •••• {}<small>{}</small></button>",
            card.number,
            escaped(card.name),
            card.last4(),
            escaped(card.effect(texts.code))
        )
    });
    let cards: String = cards.collect();
    let back = match &session.cancel_url {
        Some(url) => format!(
            "<a class=button href=\"{}\">{}</a>",
            escaped(url),
            texts.back
        ),
        None => String::new(),
    };
    format!(
        "<h1>{title}</h1><p class=soft>{}</p>{problem}<form method=post>{cards}</form>\
         <form method=post><h2>{}</h2><label>{}<input name=number inputmode=numeric autocomplete=off required value=\"{}\"></label>\
         <label>{}<input name=expiry autocomplete=off required value=\"{}\"></label>\
         <button>{}</button></form>{back}",
        texts.no_money,
        texts.or_type,
        texts.number,
        escaped(&typed.number),
        texts.expiry,
        escaped(&typed.expiry),
        texts.next,
    )
}

fn price(minor: i64, currency: &str) -> String {
    let currency = amount::currency(currency);
    currency.map_or_else(String::new, |currency| {
        Money::new(minor, currency).to_string()
    })
}

/// Unlike axum's `Redirect`, this accepts an address with letters beyond ASCII.
fn see_other(url: &str) -> Response {
    (StatusCode::SEE_OTHER, [(header::LOCATION, url.as_bytes())]).into_response()
}

fn closed(next: &str, texts: &Texts) -> Response {
    let link = match next {
        "" => String::new(),
        next => format!(
            "<a class=\"button main\" href=\"{}\">{}</a>",
            escaped(next),
            texts.next
        ),
    };
    page(StatusCode::GONE, texts, &(message(texts.used) + &link))
}

fn missing(texts: &Texts) -> Response {
    page(StatusCode::NOT_FOUND, texts, &message(texts.missing))
}

fn unavailable(error: &PgError, texts: &Texts) -> Response {
    tracing::warn!(%error, "a page of the sandbox cannot be shown");
    page(
        StatusCode::SERVICE_UNAVAILABLE,
        texts,
        &message(texts.failed),
    )
}

fn message([title, advice]: [&str; 2]) -> String {
    format!("<h1>{title}</h1><p>{advice}</p>")
}

fn page(status: StatusCode, texts: &Texts, body: &str) -> Response {
    let html = format!(
        "<!doctype html><html lang={}><meta charset=utf-8><meta name=viewport content=\"width=device-width, initial-scale=1\">\
         <title>Sandbox</title><style>{STYLE}</style><main>{body}</main></html>",
        texts.code
    );
    let headers = [
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::REFERRER_POLICY, "no-referrer"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    (status, headers, Html(html)).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_expiry_date_is_a_month_that_has_not_passed() {
        let now: Timestamp = "2026-12-21T00:00:00Z".parse().unwrap();
        assert_eq!(expiry("12/34", now), Some((12, 2_034)));
        assert_eq!(expiry(" 1 / 2027 ", now), Some((1, 2_027)));
        assert_eq!(expiry("12/26", now), Some((12, 2_026)), "this month");
        for wrong in ["", "12", "11/26", "13/30", "0/30", "12/99", "a/b", "12/-5"] {
            assert_eq!(expiry(wrong, now), None, "{wrong}");
        }
    }

    #[test]
    fn a_rider_returns_to_an_address_in_any_script() {
        let url = "https://rides.example/zurück";
        assert_eq!(
            see_other(url).headers()[header::LOCATION].as_bytes(),
            url.as_bytes()
        );
    }
}
