//! Parses the URL of a database, and accepts a password with unencoded special characters.
//!
//! Helm charts and compose files write `postgres://user:$(PASSWORD)@host/database`. The rules of
//! URLs require the characters `/ ? # @ %` in the password to be percent-encoded. Here the user
//! information ends at the first `@` that is followed by a valid host, database and parameters. A
//! correctly encoded URL keeps its meaning, and errors never show parts of the URL.

use std::{borrow::Cow, fmt::Write as _, str::FromStr as _};

use hexcab_chassis::network;
use sqlx::postgres::{PgConnectOptions, PgSslMode};

/// Parameters whose value may contain an `@`.
const MAY_CONTAIN_AT: [&str; 5] = ["application_name", "dbname", "options", "password", "user"];

/// Parses the URL.
///
/// # Errors
/// If it is not the URL of a Postgres database.
pub fn options(url: &str) -> Result<PgConnectOptions, sqlx::Error> {
    parse(&verified_url(url))
}

/// Adds `sslmode=verify-full` to the URL of a server on another machine, unless the URL or
/// `PGSSLMODE` names a mode. PostgreSQL's own default, `prefer`, verifies nothing.
pub fn verified_url(url: &str) -> Cow<'_, str> {
    let encoded = encoded(url);
    let parameters = encoded.split_once('?').map(|(_, parameters)| parameters);
    let names_mode = parameters
        .into_iter()
        .flat_map(|parameters| parameters.split('&'))
        .any(|parameter| parameter.starts_with("sslmode=") || parameter.starts_with("ssl-mode="));
    let is_unverified = parse(url).is_ok_and(|options| {
        matches!(options.get_ssl_mode(), PgSslMode::Prefer) && !is_on_this_machine(&options)
    });
    if names_mode || !is_unverified {
        return url.into();
    }
    let separator = match parameters {
        None => "?",
        Some("") => "",
        Some(_) => "&",
    };
    format!("{encoded}{separator}sslmode=verify-full").into()
}

fn is_on_this_machine(options: &PgConnectOptions) -> bool {
    let host = options.get_host();
    options.get_socket().is_some() || host.starts_with('/') || network::is_loopback(host)
}

fn parse(url: &str) -> Result<PgConnectOptions, sqlx::Error> {
    if !url.contains("://") {
        return Err(unreadable("it does not contain ://"));
    }
    PgConnectOptions::from_str(&encoded(url)).map_err(|error| {
        let cause = std::error::Error::source(&error).map(ToString::to_string);
        unreadable(&cause.unwrap_or_else(|| error.to_string()))
    })
}

fn unreadable(cause: &str) -> sqlx::Error {
    let text = format!(
        "the database URL is invalid ({cause}); write postgres://user:password@host:port/database, and in user and \
                 password write / ? # @ % as %2F %3F %23 %40 %25"
    );
    sqlx::Error::Configuration(text.into())
}

/// Returns the URL with percent-encoded user information.
fn encoded(url: &str) -> Cow<'_, str> {
    let Some((scheme, rest)) = url.split_once("://") else {
        return url.into();
    };
    if is_host_and_database(rest) {
        return url.into();
    }
    let mut ends = rest.match_indices('@').map(|(at, _)| at);
    let Some(end) = ends.find(|at| is_host_and_database(&rest[at + 1..])) else {
        return url.into();
    };
    let mut encoded = format!("{scheme}://");
    let mut left = &rest.as_bytes()[..end];
    let mut is_in_password = false;
    while let Some((&byte, more)) = left.split_first() {
        let is_escape = byte == b'%'
            && more
                .get(..2)
                .is_some_and(|two| two.iter().all(u8::is_ascii_hexdigit));
        let is_separator = byte == b':' && !is_in_password;
        if byte.is_ascii_alphanumeric() || is_escape || is_separator {
            encoded.push(byte.into());
        } else {
            let _ = write!(encoded, "%{byte:02X}");
        }
        is_in_password |= is_separator;
        left = more;
    }
    encoded.push_str(&rest[end..]);
    encoded.into()
}

/// Whether the text has the form `host:port/database?name=value&…`.
fn is_host_and_database(text: &str) -> bool {
    let (before, parameters) = text.split_once('?').unwrap_or((text, ""));
    let (server, database) = before.split_once('/').unwrap_or((before, ""));
    let is_server = |c: char| c.is_ascii_alphanumeric() || "-._:[]%,".contains(c);
    let is_of_a_name = |c: char| c.is_ascii_alphanumeric() || "-_.[]".contains(c);
    let is_parameter = |one: &str| {
        let pair = one.split_once('=');
        pair.is_some_and(|(name, value)| {
            name.chars().all(is_of_a_name)
                && (!value.contains('@') || MAY_CONTAIN_AT.contains(&name))
        })
    };
    server.chars().all(is_server)
        && !database.contains(['/', '@', '#'])
        && (parameters.is_empty() || parameters.split('&').all(is_parameter))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The options that sqlx parsed. Only their debug output shows the password.
    fn read(url: &str) -> String {
        format!("{:?}", options(url).unwrap())
    }

    #[test]
    fn a_server_on_another_machine_is_verified_unless_the_url_names_a_mode() {
        for (url, mode) in [
            ("postgres://hexcab@pg.example/trip", "VerifyFull"),
            ("postgres://hexcab:a?b@10.0.0.7:5432/trip", "VerifyFull"),
            ("postgres://pg.example?application_name=a", "VerifyFull"),
            ("postgres://pg.example/trip?sslmode=prefer", "Prefer"),
            ("postgres://pg.example/trip?sslmode=disable", "Disable"),
            ("postgres://hexcab@127.0.0.1:5432/trip", "Prefer"),
            ("postgres://hexcab@localhost/trip", "Prefer"),
            ("postgres:///trip?host=/run/postgresql", "Prefer"),
        ] {
            assert!(read(url).contains(&format!("ssl_mode: {mode}")), "{url}");
        }
    }

    #[test]
    fn a_password_may_contain_unencoded_characters() {
        for raw in [
            "plain",
            "a/b",
            "12/34",
            "a#b",
            "a?b",
            "a@b",
            "@",
            "50%",
            "100%!",
            "a:b",
            "a b",
            "a\\b",
            "é",
            "p@ss/w?rd#1%",
            "x=1&y=2",
            "a@b/c",
            "q?sslmode=disable",
            "[x]",
        ] {
            let read = read(&format!(
                "postgres://hexcab:{raw}@pg.example:6432/trip?sslmode=require"
            ));
            for part in [
                format!("password: Some({raw:?})"),
                "host: \"pg.example\", port: 6432".to_owned(),
                "username: \"hexcab\"".to_owned(),
                "database: Some(\"trip\")".to_owned(),
                "ssl_mode: Require".to_owned(),
            ] {
                assert!(read.contains(&part), "{part} is not in {read}");
            }
        }
    }

    #[test]
    fn an_encoded_url_keeps_its_meaning() {
        for (url, parts) in [
            (
                "postgres://a%40b:p%2Fw%25@h/d",
                ["username: \"a@b\"", "password: Some(\"p/w%\")"],
            ),
            (
                "postgres://h:1/d?application_name=a@b",
                ["host: \"h\"", "application_name: Some(\"a@b\")"],
            ),
            (
                "postgres://u:p@h/d?application_name=a@b",
                ["username: \"u\"", "application_name: Some(\"a@b\")"],
            ),
            (
                "postgres:///d?host=/run/pg",
                ["database: Some(\"d\")", "socket: Some(\"/run/pg\")"],
            ),
            (
                "postgres://u:p@%2Frun%2Fpg/d",
                ["database: Some(\"d\")", "socket: Some(\"/run/pg\")"],
            ),
            ("postgres://u@h/d", ["username: \"u\"", "host: \"h\""]),
        ] {
            let read = read(url);
            for part in parts {
                assert!(read.contains(part), "{part} is not in {read}");
            }
        }
    }

    #[test]
    fn an_error_explains_the_encoding_and_shows_no_password() {
        for url in [
            "hexcab:hunter2@pg.example/trip",
            "postgres://hexcab:hunter2@pg.example:port/trip",
            "postgres://hexcab:hunter2@pg.example/trip?sslmode=requires",
            "postgres://hexcab:hunter2%ff@pg.example/trip",
        ] {
            let error = options(url).unwrap_err().to_string();
            assert!(
                error.contains("%2F") && !error.contains("hunter2"),
                "{error}"
            );
        }
    }
}
