//! Parses the URL of a database. Errors never show the password.

use hexcab_chassis::network;
use sqlx::{
    ConnectOptions as _,
    postgres::{PgConnectOptions, PgSslMode},
};
use sqlx_core::Url;

/// The options of [`verified_url`]. Without a password in the URL, they have that of `PGPASSWORD`.
///
/// # Errors
/// If it is not the URL of a Postgres database.
pub fn connect_options(url: &str) -> Result<PgConnectOptions, sqlx::Error> {
    options(&verified_url(url)?)
}

/// Adds `sslmode=verify-full` to the URL of a server on another machine, unless the URL or
/// `PGSSLMODE` names a mode. PostgreSQL's own default, `prefer`, verifies nothing.
///
/// # Errors
/// If it is not the URL of a Postgres database.
pub fn verified_url(text: &str) -> Result<Url, sqlx::Error> {
    let mut url = Url::parse(text).map_err(|error| invalid(&error.to_string()))?;
    if !url.has_authority() {
        return Err(invalid("it does not contain ://"));
    }
    // In `postgres://user:12/34@host`, the parser finds the host `user` and the database `34@host`.
    // Later errors would show this part of the password.
    let after_host = [Some(url.path()), url.query(), url.fragment()];
    if after_host.iter().flatten().any(|part| part.contains('@')) {
        return Err(invalid("it has an @ after a /, ? or #"));
    }
    let options = options(&url)?;
    let names_mode = url
        .query_pairs()
        .any(|(name, _)| name == "sslmode" || name == "ssl-mode");
    if !names_mode
        && matches!(options.get_ssl_mode(), PgSslMode::Prefer)
        && !is_on_this_machine(&options)
    {
        url.query_pairs_mut().append_pair("sslmode", "verify-full");
    }
    Ok(url)
}

fn is_on_this_machine(options: &PgConnectOptions) -> bool {
    let host = options.get_host();
    options.get_socket().is_some() || host.starts_with('/') || network::is_loopback(host)
}

fn options(url: &Url) -> Result<PgConnectOptions, sqlx::Error> {
    PgConnectOptions::from_url(url).map_err(|error| {
        let cause = std::error::Error::source(&error).map(ToString::to_string);
        invalid(&cause.unwrap_or_else(|| error.to_string()))
    })
}

fn invalid(cause: &str) -> sqlx::Error {
    let text = format!(
        "the database URL is invalid ({cause}); write postgres://user@host:port/database and put \
         the password in PGPASSWORD, or write / ? # @ % as %2F %3F %23 %40 %25"
    );
    sqlx::Error::Configuration(text.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The options that sqlx parsed. Only their debug output shows the password.
    fn read(url: &str) -> String {
        format!("{:?}", connect_options(url).unwrap())
    }

    #[test]
    fn a_server_on_another_machine_is_verified_unless_the_url_names_a_mode() {
        for (url, mode) in [
            ("postgres://hexcab@pg.example/trip", "VerifyFull"),
            ("postgres://hexcab:a%3Fb@10.0.0.7:5432/trip", "VerifyFull"),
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
    fn an_encoded_url_keeps_its_meaning() {
        for (url, parts) in [
            (
                "postgres://a%40b:p%2Fw%25@h/d",
                ["username: \"a@b\"", "password: Some(\"p/w%\")"],
            ),
            (
                "postgres://h:1/d?application_name=a%40b",
                ["host: \"h\"", "application_name: Some(\"a@b\")"],
            ),
            (
                "postgres://u:p@h/d?application_name=a%40b",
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
    fn an_error_names_the_remedy_and_shows_no_password() {
        for url in [
            "hexcab:hunter2@pg.example/trip",
            "postgres://hexcab:hunter2@pg.example:port/trip",
            "postgres://hexcab:hunter2@pg.example/trip?sslmode=requires",
            "postgres://hexcab:hunter2/a@pg.example/trip",
            "postgres://hexcab:12/hunter2@pg.example/trip",
            "postgres://hexcab:12?sslmode=hunter2@pg.example/trip",
            "postgres://hexcab:a@hunter2#b@pg.example/trip",
            "postgres://hexcab:hunter2%ff@pg.example/trip",
        ] {
            let error = connect_options(url).unwrap_err().to_string();
            assert!(
                error.contains("PGPASSWORD") && !error.contains("hunter2"),
                "{error}"
            );
        }
    }
}
