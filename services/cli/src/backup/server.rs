//! A PostgreSQL server, and the programs `pg_dump` and `pg_restore` that copy its databases.

use std::{
    path::{Path, PathBuf},
    process::{Output, Stdio},
};

use anyhow::{Context as _, bail, ensure};
use hexcab_pg::embedded::Binaries;
use hexcab_stack::services::Service;
use reqwest::Url;
use sqlx::{Connection as _, PgConnection};
use tokio::process::Command;

/// The variable with the file of authorities whose certificates PostgreSQL's programs accept.
const AUTHORITIES: &str = "PGSSLROOTCERT";
/// Where systems keep the certificates of public authorities: Debian and Alpine, Fedora, macOS.
const PUBLIC_AUTHORITIES: [&str; 3] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/cert.pem",
];

/// A PostgreSQL server with the databases of an installation.
#[derive(Debug, Clone)]
pub struct Server {
    /// Its URL with the password and without a database.
    url: Url,
    /// The major version, such as 17.
    major: u32,
    /// What the names of the services' databases end with.
    suffix: &'static str,
}

impl Server {
    /// Connects to the server. `url` is `postgres://user:password@host:port`, with or without
    /// parameters.
    ///
    /// # Errors
    /// Fails when the URL is invalid or the server does not answer.
    pub async fn open(url: &str) -> anyhow::Result<Self> {
        let url = hexcab_pg::verified_url(url)?;
        let mut server = Self {
            url,
            major: 0,
            suffix: "",
        };
        let mut connection = server.connect("postgres").await?;
        let version: i32 =
            sqlx::query_scalar("SELECT current_setting('server_version_num')::integer")
                .fetch_one(&mut connection)
                .await?;
        server.major = u32::try_from(version / 10_000)?;
        Ok(server)
    }

    /// The same server with a second set of databases, into which a backup is restored while the
    /// first one is still there.
    pub(super) fn staged(&self) -> Self {
        Self {
            suffix: "_restored",
            ..self.clone()
        }
    }

    /// What the server calls this database.
    pub(super) fn name(&self, database: &str) -> String {
        let suffix = if database == "postgres" {
            ""
        } else {
            self.suffix
        };
        format!("{database}{suffix}")
    }

    /// The URL of the server, with the password and the parameters.
    pub fn url(&self) -> &str {
        self.url.as_str()
    }

    /// The URL of a database, with the password.
    pub fn database(&self, name: &str) -> Url {
        let mut url = self.url.clone();
        url.set_path(&format!("/{}", self.name(name)));
        url
    }

    /// Opens a session without time limits, because copying can take long.
    ///
    /// # Errors
    /// Fails when the database does not exist or the server does not answer.
    pub async fn connect(&self, database: &str) -> anyhow::Result<PgConnection> {
        let url = self.database(database);
        let connect = async {
            let mut connection = PgConnection::connect(url.as_str()).await?;
            sqlx::raw_sql("SET statement_timeout = 0; SET idle_in_transaction_session_timeout = 0")
                .execute(&mut connection)
                .await?;
            Ok::<_, sqlx::Error>(connection)
        };
        connect
            .await
            .with_context(|| format!("cannot open the database {database}"))
    }

    /// Returns the databases of hexcab's services that the server has.
    pub async fn databases(&self) -> anyhow::Result<Vec<&'static str>> {
        let mut connection = self.connect("postgres").await?;
        let existing: Vec<String> = sqlx::query_scalar("SELECT datname::text FROM pg_database")
            .fetch_all(&mut connection)
            .await
            .context("cannot list the databases")?;
        Ok(Service::ALL
            .into_iter()
            .filter_map(Service::database)
            .filter(|name| existing.contains(&self.name(name)))
            .collect())
    }

    /// Runs `pg_dump` or `pg_restore` with these arguments, connected to a database.
    ///
    /// # Errors
    /// Fails with the program's message when it fails.
    pub async fn run(
        &self,
        program: &str,
        database: &str,
        arguments: &[String],
    ) -> anyhow::Result<Output> {
        let (url, password) = split_password(self.database(database))?;
        let mut command = Command::new(find_program(program, self.major)?);
        command.arg(format!("--dbname={url}")).args(arguments);
        if let Some(password) = password {
            command.env("PGPASSWORD", password);
        }
        let mut public = PUBLIC_AUTHORITIES.iter();
        if accepts_public_authorities(&self.url)
            && std::env::var_os(AUTHORITIES).is_none()
            && let Some(file) = public.find(|file| Path::new(file).is_file())
        {
            command.env(AUTHORITIES, file);
        }
        output(command).await
    }

    /// Runs `pg_restore` without a database, and returns what it prints about a dump.
    ///
    /// # Errors
    /// Fails with the program's message when it fails.
    pub(crate) async fn describe_dump(&self, arguments: &[String]) -> anyhow::Result<String> {
        let mut command = Command::new(find_program("pg_restore", self.major)?);
        command.args(arguments);
        let printed = output(command).await?.stdout;
        String::from_utf8(printed).context("the dump has names that are not UTF-8")
    }

    /// Reads a whole dump, as a restore does, and writes nothing.
    ///
    /// # Errors
    /// Fails when a part of the dump cannot be read.
    pub(crate) async fn check_dump(&self, dump: &str) -> anyhow::Result<()> {
        let mut command = Command::new(find_program("pg_restore", self.major)?);
        command.args(["--file=/dev/null", dump]);
        output(command).await?;
        Ok(())
    }
}

async fn output(mut command: Command) -> anyhow::Result<Output> {
    let program = command.as_std().get_program().to_owned();
    let output = command
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .output()
        .await
        .with_context(|| format!("cannot run {}", program.display()))?;
    if !output.status.success() {
        let message = String::from_utf8_lossy(&output.stderr);
        bail!("{} failed: {}", program.display(), message.trim());
    }
    Ok(output)
}

/// Finds a program of the server's major version or, if that is not installed, of the next newer
/// one. Older programs refuse the server, and dumps of much newer ones contain settings that the
/// server does not know.
fn find_program(name: &str, server_major: u32) -> anyhow::Result<PathBuf> {
    let mut suitable: Vec<(u32, PathBuf)> = Binaries::installed()
        .into_iter()
        .filter_map(|binaries| Some((binaries.major.parse().ok()?, binaries.program(name))))
        .filter(|(major, program)| *major >= server_major && program.is_file())
        .collect();
    suitable.sort();
    suitable.into_iter().next().map(|(_, program)| program).or_else(|| which::which(name).ok()).with_context(|| {
        format!(
            "{name} is not installed; install the PostgreSQL client of version {server_major} or newer \
             (Debian: postgresql-client-{server_major})"
        )
    })
}

/// Whether the server's certificate is checked, and the URL names no authority for it. Services
/// then accept the public authorities. PostgreSQL's programs accept none unless a file names them.
fn accepts_public_authorities(server: &Url) -> bool {
    let has = |parameter: &str, value: &str| {
        let mut parameters = server.query_pairs();
        parameters.any(|(name, given)| name == parameter && given.starts_with(value))
    };
    has("sslmode", "verify-") && !has("sslrootcert", "")
}

/// Removes the password from a URL, because other users of the machine can read the arguments of
/// programs.
fn split_password(mut url: Url) -> anyhow::Result<(Url, Option<String>)> {
    let password = url.password().map(decoded).transpose()?;
    let removed = url.set_password(None);
    ensure!(removed.is_ok(), "the URL of the server has no host");
    Ok((url, password))
}

/// Decodes `%2F` and the like.
fn decoded(text: &str) -> anyhow::Result<String> {
    let mut parts = text.split('%');
    let mut bytes = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        let (code, rest) = part
            .split_at_checked(2)
            .context("a % in the password must be written as %25")?;
        bytes.extend(hex::decode(code).context("a % in the password must be written as %25")?);
        bytes.extend(rest.as_bytes());
    }
    String::from_utf8(bytes).context("the password is not UTF-8")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_not_passed_as_an_argument() {
        for (url, password) in [
            ("postgres://hexcab:a%2Fb%25@h:1/trip", Some("a/b%")),
            ("postgres://hexcab@h:1/trip", None),
        ] {
            let (left, found) = split_password(url.parse().unwrap()).unwrap();
            assert_eq!(left.as_str(), "postgres://hexcab@h:1/trip");
            assert_eq!(found.as_deref(), password);
        }
        let error = decoded("50%").unwrap_err().to_string();
        assert!(error.contains("%25"), "{error}");
    }

    #[test]
    fn programs_accept_public_authorities_if_the_url_names_no_other() {
        for (parameters, expected) in [
            ("?sslmode=verify-full", true),
            ("?sslmode=verify-ca&application_name=backup", true),
            ("?sslmode=verify-full&sslrootcert=/keys/rds.pem", false),
            // With a file of authorities, programs would check the certificate in this mode, too.
            ("?sslmode=require", false),
            ("", false),
        ] {
            let server = format!("postgres://hexcab@pg.example:5432{parameters}");
            let accepts = accepts_public_authorities(&server.parse().unwrap());
            assert_eq!(accepts, expected, "{server}");
        }
    }
}
