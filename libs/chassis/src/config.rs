//! Reads a service's configuration: defaults < TOML file < `HEXCAB_*` environment variables <
//! command line ([`read`]).
//!
//! - The keys are the fields of the service's `Config` struct. Nested keys are joined by `.` on the
//!   command line and by `__` in the environment (`HEXCAB_SERVER__LISTEN`). An unknown key is an
//!   error that names the most similar known one.
//! - Text values are written without quotes.
//! - A secret `x` can be given as `x_file`, the path of a file that contains it.
//! - `--print-config` shows the result without secrets, `--healthcheck` checks the running service,
//!   and `migrate` updates the database of a service that has one.
//!
//! No other module reads the environment.

mod layers;

use std::{ffi::OsString, future::Future, path::PathBuf, time::Duration};

use anyhow::{Context as _, anyhow, bail};
use clap::{Arg, ArgAction, ArgMatches, Command};
use hyper_util::{client::legacy::Client, rt::TokioExecutor};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;

pub use layers::read;

/// Set by the launcher: this process exits when its parent no longer has this process id.
const EXIT_WITH_PARENT: &str = "HEXCAB_EXIT_WITH_PARENT";
/// Set by chaos runs: the file that names the point at which this process kills itself (see
/// [`crate::crash`]).
pub(crate) const CRASH_POINT: &str = "HEXCAB_CRASH_POINT";
/// Set by chaos runs: the file with the error of this process's clocks (see `clock/skew.rs`).
pub(crate) const CLOCK_SKEW: &str = "HEXCAB_CLOCK_SKEW";
const PREFIX: &str = "HEXCAB_";
/// Prefix of variables for tests, which no service reads.
const TEST_PREFIX: &str = "HEXCAB_TEST_";
/// Variables of the command `hexcab`. A service ignores them unless it has such a key.
const CLI_VARIABLES: [&str; 3] = ["HEXCAB_CACHE", "HEXCAB_DATA", "HEXCAB_STACK"];
/// Time limit for the connection of a health check.
const HEALTH_CONNECT: Duration = Duration::from_secs(1);
/// Time limit for the response of a health check.
const HEALTH_TIMEOUT: Duration = Duration::from_secs(2);

/// What a process of a service with a database should do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Job {
    /// Serve until shutdown.
    Serve,
    /// Update the database and exit.
    Migrate,
}

/// The subcommand of [`Job::Migrate`].
const MIGRATE: &str = "migrate";

/// Reads the configuration of a service from the arguments of its `command` and from the
/// environment. Returns none if the arguments requested another action, such as `--print-config`,
/// which is then complete.
///
/// # Errors
/// If a key is unknown or a value is invalid. The error names the key, its source and the expected
/// value.
pub(crate) fn from_args<C>(
    command: Command,
    arguments: impl IntoIterator<Item = OsString>,
) -> anyhow::Result<Option<(Job, C)>>
where
    C: Default + Serialize + DeserializeOwned,
{
    from_matches(&command.get_matches_from(arguments), &environment()?)
}

/// Reads one part of a service's configuration, such as `kafka`, from the environment. For commands
/// that access a service's stores without being that service.
///
/// # Errors
/// If a key is unknown or a value is invalid.
pub fn section<C>(name: &str) -> anyhow::Result<C>
where
    C: Default + Serialize + DeserializeOwned,
{
    section_of(name, environment()?)
}

fn section_of<C>(name: &str, environment: Vec<(String, String)>) -> anyhow::Result<C>
where
    C: Default + Serialize + DeserializeOwned,
{
    let before = format!("{PREFIX}{}__", name.to_uppercase());
    let own = environment.into_iter().filter_map(|(name, value)| {
        let key = name.strip_prefix(&before)?;
        Some((format!("{PREFIX}{key}"), value))
    });
    read(None, &own.collect::<Vec<_>>(), &[]).with_context(|| format!("{before}…"))
}

fn from_matches<C>(
    flags: &ArgMatches,
    environment: &[(String, String)],
) -> anyhow::Result<Option<(Job, C)>>
where
    C: Default + Serialize + DeserializeOwned,
{
    let sets: Vec<String> = flags
        .get_many("set")
        .into_iter()
        .flatten()
        .cloned()
        .collect();
    let file = flags.get_one::<PathBuf>("config").map(PathBuf::as_path);
    let config: C = read(file, environment, &sets)?;
    if flags.get_flag("print-config") {
        use std::io::Write as _;
        // A closed pipe, for example from `head`, is not an error.
        let _ = writeln!(
            std::io::stdout(),
            "{}",
            serde_json::to_string_pretty(&config)?
        );
        return Ok(None);
    }
    if flags.get_flag("healthcheck") {
        healthcheck(&serde_json::to_value(&config)?)?;
        println!("serving");
        return Ok(None);
    }
    exit_with_parent()?;
    crate::clock::skew::watch().context("cannot watch the file in HEXCAB_CLOCK_SKEW")?;
    let job = match flags.subcommand_name() {
        Some(_) => Job::Migrate,
        None => Job::Serve,
    };
    Ok(Some((job, config)))
}

fn migrate() -> Command {
    Command::new(MIGRATE)
        .about("Update the service's database and exit; does nothing if it is up to date")
        .after_help(
            "Waits up to a minute for the database server. A service that does not migrate when it starts waits until \
             this command has finished.",
        )
}

/// The command line of a service. A service with a database also has the command `migrate`.
pub(crate) fn command(service: &'static str, about: &'static str, has_database: bool) -> Command {
    Command::new(format!("hexcab-{service}"))
        .subcommands(has_database.then(migrate))
        .about(about)
        .version(env!("CARGO_PKG_VERSION"))
        .after_help("Every key can also be set as HEXCAB_<KEY>, with __ instead of dots. --print-config lists the keys.")
        .args([
            Arg::new("config")
                .long("config")
                .value_name("FILE")
                .value_parser(clap::value_parser!(PathBuf))
                .global(true)
                .help("Read the configuration from this TOML file"),
            Arg::new("set")
                .long("set")
                .value_name("KEY=VALUE")
                .action(ArgAction::Append)
                .global(true)
                .help("Set one key, for example server.listen=127.0.0.1:7001"),
            Arg::new("print-config")
                .long("print-config")
                .action(ArgAction::SetTrue)
                .help("Print the configuration without secrets, and exit"),
            Arg::new("healthcheck")
                .long("healthcheck")
                .action(ArgAction::SetTrue)
                .help("Check whether the running service is ready; the exit code is 0 or 1"),
        ])
}

/// The `HEXCAB_*` variables of this process that set configuration keys.
fn environment() -> anyhow::Result<Vec<(String, String)>> {
    let named = std::env::vars_os().filter_map(|(name, value)| {
        let name = name.into_string().ok()?;
        is_config_variable(&name).then_some((name, value))
    });
    named
        .map(|(name, value)| match value.into_string() {
            Ok(value) => Ok((name, value)),
            Err(_) => bail!("the environment variable {name} is not valid UTF-8"),
        })
        .collect()
}

fn is_config_variable(name: &str) -> bool {
    name.starts_with(PREFIX)
        && !name.starts_with(TEST_PREFIX)
        && ![EXIT_WITH_PARENT, CRASH_POINT, CLOCK_SKEW].contains(&name)
}

/// Checks the health of the server at `server.listen`, or at `listen` for a service with HTTP only.
fn healthcheck(config: &Value) -> anyhow::Result<()> {
    let at = |pointer| {
        let listen = config.pointer(pointer).and_then(Value::as_str)?;
        Some(listen.replacen("0.0.0.0", "127.0.0.1", 1))
    };
    let asked = match (at("/server/listen"), at("/listen")) {
        (Some(listen), _) => block_on_new_thread(ask_grpc(listen)),
        (None, Some(listen)) => block_on_new_thread(ask_http(listen)),
        (None, None) => {
            bail!("cannot check the health: this service has neither `server.listen` nor `listen`")
        }
    };
    asked?
}

async fn ask_grpc(listen: String) -> anyhow::Result<()> {
    let endpoint = tonic::transport::Endpoint::from_shared(format!("http://{listen}"))?;
    let channel = endpoint
        .connect_timeout(HEALTH_CONNECT)
        .timeout(HEALTH_TIMEOUT)
        .connect()
        .await?;
    let mut client = tonic_health::pb::health_client::HealthClient::new(channel);
    let answer = client
        .check(tonic_health::pb::HealthCheckRequest {
            service: crate::DEPENDENCIES_HEALTH.to_owned(),
        })
        .await?
        .into_inner();
    match answer.status() {
        tonic_health::pb::health_check_response::ServingStatus::Serving => Ok(()),
        tonic_health::pb::health_check_response::ServingStatus::Unknown
        | tonic_health::pb::health_check_response::ServingStatus::NotServing
        | tonic_health::pb::health_check_response::ServingStatus::ServiceUnknown => {
            bail!("the service is not ready")
        }
    }
}

async fn ask_http(listen: String) -> anyhow::Result<()> {
    let client = Client::builder(TokioExecutor::new()).build_http::<String>();
    let asking = client.get(format!("http://{listen}/healthz").parse()?);
    let status = tokio::time::timeout(HEALTH_TIMEOUT, asking)
        .await??
        .status();
    anyhow::ensure!(
        status == http::StatusCode::OK,
        "the service is not ready: HTTP {status}"
    );
    Ok(())
}

/// Runs a future on a new runtime in a new thread, because the caller already runs in a runtime.
fn block_on_new_thread<T: Send + 'static>(
    asking: impl Future<Output = T> + Send + 'static,
) -> anyhow::Result<T> {
    let asked = std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        Ok(runtime.block_on(asking))
    });
    asked
        .join()
        .map_err(|_| anyhow!("the health check panicked"))?
}

/// The directory in which this service keeps files for its next start, if it has one. The variable
/// `STATE_DIRECTORY` names it, as under systemd.
pub fn state_directory() -> Option<std::path::PathBuf> {
    std::env::split_paths(&std::env::var_os("STATE_DIRECTORY")?).next()
}

/// Exits this process when its launcher has died, so that no process is left behind, even after
/// `kill -9`.
///
/// # Errors
/// If the variable with the launcher's process id is invalid.
pub fn exit_with_parent() -> anyhow::Result<()> {
    #[expect(clippy::disallowed_methods, reason = "configuration is read here")]
    let Ok(parent) = std::env::var(EXIT_WITH_PARENT) else {
        return Ok(());
    };
    let parent: i32 = parent
        .parse()
        .with_context(|| format!("{EXIT_WITH_PARENT}={parent:?} is not a process id"))?;
    std::thread::Builder::new()
        .name("parent-watch".into())
        .spawn(move || {
            while nix::unistd::getppid().as_raw() == parent {
                std::thread::sleep(Duration::from_secs(1));
            }
            eprintln!("the launcher has exited; this process exits, too");
            std::process::exit(143);
        })?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;
    use crate::{ClockConfig, Secret, ServerConfig};

    #[derive(Debug, Serialize, Deserialize)]
    #[serde(default, deny_unknown_fields)]
    struct Config {
        server: ServerConfig,
        clock: ClockConfig,
        cities: Vec<String>,
        password: Secret,
        limit: u32,
    }

    impl Default for Config {
        fn default() -> Self {
            Self {
                server: ServerConfig::default(),
                clock: ClockConfig::default(),
                cities: Vec::new(),
                password: Secret::new("changeme"),
                limit: 0,
            }
        }
    }

    #[test]
    fn a_default_secret_is_not_its_mask() {
        assert_eq!(
            read::<Config>(None, &[], &[]).unwrap().password.expose(),
            "changeme"
        );
    }

    fn env(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
        pairs
            .iter()
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
            .collect()
    }

    #[test]
    fn later_layers_win() {
        let file = tempfile::Builder::new().suffix(".toml").tempfile().unwrap();
        std::fs::write(
            file.path(),
            "limit = 1\n[server]\nmax_concurrent_calls = 5\n",
        )
        .unwrap();
        let environment = env(&[
            ("HEXCAB_LIMIT", "2"),
            ("HEXCAB_SERVER__LISTEN", "127.0.0.1:9"),
        ]);
        let config: Config = read(Some(file.path()), &environment, &["limit=3".into()]).unwrap();
        assert_eq!(
            (
                config.limit,
                config.server.max_concurrent_calls,
                config.server.listen.port()
            ),
            (3, 5, 9)
        );
    }

    #[test]
    fn values_of_every_type_are_parsed() {
        let environment = env(&[
            ("HEXCAB_CLOCK", "1763720000000,1212192000000,20"),
            ("HEXCAB_CITIES", r#"["sf", "nyc"]"#),
            ("HEXCAB_PASSWORD", "hunter2"),
        ]);
        let config: Config = read(None, &environment, &[]).unwrap();
        assert_eq!(config.clock.to_string(), "1763720000000,1212192000000,20");
        assert_eq!(config.cities, ["sf", "nyc"]);
        assert_eq!(config.password.expose(), "hunter2");
    }

    #[test]
    fn a_variable_of_the_command_is_used_only_where_the_key_exists() {
        #[derive(Default, Serialize, serde::Deserialize)]
        struct WithData {
            data: Option<PathBuf>,
        }
        let environment = env(&[("HEXCAB_DATA", "/rides"), ("HEXCAB_STACK", "local")]);
        let with: WithData = read(None, &environment, &[]).unwrap();
        assert_eq!(with.data, Some(PathBuf::from("/rides")));
        let without: Config = read(None, &environment, &[]).unwrap();
        assert_eq!(without.limit, Config::default().limit);
        let names = environment.iter().map(|(name, _)| name.as_str());
        assert!(names.into_iter().all(is_config_variable));
    }

    #[test]
    fn a_part_reads_only_its_own_keys() {
        let environment = env(&[
            ("HEXCAB_SERVER__LISTEN", "127.0.0.1:9"),
            ("HEXCAB_CITY", "sf"),
            ("HEXCAB_SERVER_OF_OTHERS", "x"),
        ]);
        let server: ServerConfig = section_of("server", environment).unwrap();
        assert_eq!(server.listen.port(), 9);
        let wrong = section_of::<ServerConfig>("server", env(&[("HEXCAB_SERVER__LISTN", "x")]));
        let wrong = format!("{:#}", wrong.unwrap_err());
        assert!(
            wrong.contains("HEXCAB_SERVER__…: ") && wrong.contains("listn"),
            "{wrong}"
        );
    }

    #[test]
    fn variables_of_launchers_and_tests_are_not_keys() {
        assert!(is_config_variable("HEXCAB_SERVER__LISTEN"));
        for name in ["HEXCAB_TEST_POSTGRES", EXIT_WITH_PARENT, "PATH"] {
            assert!(!is_config_variable(name), "{name}");
        }
    }

    #[test]
    fn migrate_accepts_the_flags_of_serve() {
        let read = |words: &[&str]| -> (Job, Config) {
            let command = command("test", "a test", true);
            let words = ["hexcab-test"].iter().chain(words);
            from_matches(&command.get_matches_from(words), &[])
                .unwrap()
                .unwrap()
        };
        for words in [
            &["--set", "limit=3", "migrate"][..],
            &["migrate", "--set", "limit=3"][..],
        ] {
            let (job, config) = read(words);
            assert_eq!((job, config.limit), (Job::Migrate, 3), "{words:?}");
        }
        assert_eq!(read(&["--set", "limit=3"]).0, Job::Serve);
        let stateless =
            command("test", "a test", false).try_get_matches_from(["hexcab-test", "migrate"]);
        assert!(
            stateless.is_err(),
            "a service without a database has no migrate command"
        );
    }

    #[test]
    fn an_unknown_key_names_the_most_similar_one() {
        let error = read::<Config>(None, &env(&[("HEXCAB_SERVER__LISTN", "x")]), &[])
            .unwrap_err()
            .to_string();
        assert!(
            error.contains("server.listn") && error.contains("listen"),
            "{error}"
        );
        let error = read::<Config>(None, &[], &["limti=3".into()])
            .unwrap_err()
            .to_string();
        assert!(
            error.contains("limti") && error.contains("limit"),
            "{error}"
        );
    }

    #[test]
    fn an_invalid_value_names_its_key_and_the_expected_type() {
        for (name, value, expected) in [
            ("HEXCAB_LIMIT", "many", "limit must be u32"),
            ("HEXCAB_LIMIT", "1.5", "limit must be u32"),
            ("HEXCAB_CITIES", "sf", "cities must be a sequence"),
            ("HEXCAB_CITIES", "[[]]", "cities[0] must be a string"),
            ("HEXCAB_SERVER", "7001", "server must be a table"),
            (
                "HEXCAB_SERVER__LISTEN",
                "here",
                "server.listen: invalid socket address",
            ),
            ("HEXCAB_CLOCK", "5", "\"5\" is not a clock"),
        ] {
            let read = read::<Config>(None, &env(&[(name, value)]), &[]);
            let error = read.unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }

    /// A password may look like a number, a list or a quoted text.
    #[test]
    fn a_text_value_is_used_unchanged() {
        for text in [
            "0123",
            "1e5",
            "4815162342",
            "true",
            "[a]",
            "{a=1}",
            "\"quoted\"",
            "'",
            " a ",
            "a=b",
            "",
        ] {
            let environment = env(&[
                ("HEXCAB_PASSWORD", text),
                ("HEXCAB_SERVER__SERVICE_TOKEN", text),
            ]);
            let config: Config = read(None, &environment, &[]).unwrap();
            assert_eq!(config.password.expose(), text);
            assert_eq!(config.server.service_token.unwrap().expose(), text);
            let config: Config = read(None, &[], &[format!("password={text}")]).unwrap();
            assert_eq!(config.password.expose(), text);
        }
    }

    #[test]
    fn a_table_can_be_set_as_one_value_and_by_its_keys() {
        let environment = env(&[
            ("HEXCAB_SERVER__MAX_CONCURRENT_CALLS", "5"),
            (
                "HEXCAB_SERVER",
                r#"{share_port=true, listen="127.0.0.1:9"}"#,
            ),
        ]);
        let server = read::<Config>(None, &environment, &[]).unwrap().server;
        let found = (
            server.max_concurrent_calls,
            server.share_port,
            server.listen.port(),
        );
        assert_eq!(found, (5, true, 9));
    }

    #[test]
    fn no_error_shows_a_secret() {
        const SECRET: &str = "hunter2";
        let told = |read: anyhow::Result<Config>| format!("{:#}", read.unwrap_err());
        for text in [
            "password = hunter2",
            "password = \"hunter2",
            "password = 'hunter2' x",
            "password \"hunter2\"",
            "password = [\"hunter2\"]",
            "password = { hunter2 = 1 }",
            "server = \"hunter2\"",
            "[server]\nservice_token = [\"hunter2\"]",
        ] {
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(file.path(), text).unwrap();
            let told = told(read(Some(file.path()), &[], &[]));
            assert!(!told.contains(SECRET), "{told}");
        }
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), "limit = 1\npassword = 4815162342").unwrap();
        let number = told(read(Some(file.path()), &[], &[]));
        assert_eq!(number, "configuration: password must be text in quotes");
        let unquoted = {
            std::fs::write(file.path(), "limit = 1\npassword = hunter2").unwrap();
            told(read(Some(file.path()), &[], &[]))
        };
        assert!(unquoted.contains("line 2"), "{unquoted}");
        let table = env(&[("HEXCAB_SERVER", "{service_token=hunter2")]);
        for told in [
            told(read(None, &table, &[])),
            told(read(None, &[], &["password hunter2".to_owned()])),
        ] {
            assert!(!told.contains(SECRET), "{told}");
        }
    }

    #[test]
    fn a_secret_is_read_from_its_file_and_never_printed() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), "12345 \n").unwrap();
        let path = file.path().display().to_string();
        let config: Config = read(None, &env(&[("HEXCAB_PASSWORD_FILE", &path)]), &[]).unwrap();
        assert_eq!(config.password.expose(), "12345 ");
        assert!(!serde_json::to_string(&config).unwrap().contains("12345"));
        assert!(!format!("{config:?}").contains("12345"));
        let error =
            read::<Config>(None, &env(&[("HEXCAB_PASSWORD_FILE", "/nowhere")]), &[]).unwrap_err();
        assert!(format!("{error:#}").contains("password_file"), "{error:#}");
    }
}
