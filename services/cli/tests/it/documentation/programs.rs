//! Checks a command with the parser of its program, or with the file that defines what the program
//! accepts.

use std::{fs, iter::once};

use clap::{
    CommandFactory as _,
    error::{ContextKind, ContextValue, ErrorKind},
};
use hexcab_cli::Cli;
use hexcab_testkit::documentation::{Call, ID, repository};

/// Programs whose commands no test checks, with the reason.
pub const NOT_CHECKED: &[(&str, &str)] = &[
    ("awk", "a tool of the system"),
    ("cp", "a tool of the system"),
    ("editor", "the reader changes a file"),
    ("find", "a tool of the system"),
    (
        "grpcurl",
        "the scenario `api` runs the examples of all RPCs",
    ),
    ("install", "a tool of the system"),
    ("jq", "a tool of the system"),
    ("kill", "a tool of the system"),
    ("kubectl", "needs a Kubernetes cluster"),
    ("mkdir", "a tool of the system"),
    ("grep", "a tool of the system"),
    ("openssl", "connects to the reader's own domain"),
    (
        "python3",
        "a scenario runs the same steps with `./dev example python`",
    ),
    ("sed", "a tool of the system"),
    ("sleep", "a tool of the system"),
    (
        "source",
        "`./dev compose-test --trial` runs the tutorial on Compose",
    ),
    ("sudo", "changes the reader's machine"),
    ("tar", "a tool of the system"),
    ("tr", "a tool of the system"),
    ("now_ms", "the scenario `tutorial` runs it"),
    ("uuidgen", "a tool of the system"),
];
const CONTAINERS_OF_HEXCAB: [&str; 3] = ["hexcab", "topics", "sign-in"];
/// The servers of a city on one machine that are not the gateway.
const TEST_SERVERS: [&str; 3] = [
    "libs/tools/stack/src/endpoints/code_inbox.rs",
    "libs/tools/stack/src/endpoints/text_inbox.rs",
    "services/payment/sandbox/src/api/control.rs",
];

fn read(path: &str) -> String {
    fs::read_to_string(repository().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

fn ensure(is_right: bool, problem: impl FnOnce() -> String) -> Result<(), String> {
    if is_right { Ok(()) } else { Err(problem()) }
}

/// Fails if the program would not accept the command.
pub fn problem(call: &Call) -> Result<(), String> {
    let words: Vec<&str> = call.words.iter().map(String::as_str).collect();
    match words[..] {
        // A folder on the reader's machine.
        ["cd", folder] if folder.starts_with('/') => Ok(()),
        ["cd", folder] => ensure(repository().join(folder).is_dir(), || {
            "there is no such folder".to_owned()
        }),
        ["hexcab", "service", _, ref options @ ..] => {
            hexcab(&words[1..], call.is_mention).and_then(|()| service_options(options))
        }
        ["hexcab", ref arguments @ ..] => hexcab(arguments, call.is_mention),
        ["./dev", ref arguments @ ..] => dev(arguments, call.is_mention),
        ["docker", "compose", ref arguments @ ..] => compose(arguments, call.is_mention),
        [
            "docker",
            "image" | "load" | "stats" | "system" | "volume",
            ..,
        ] => Ok(()),
        ["cargo", ref arguments @ ..] => cargo(arguments),
        ["npm", "run", script, ..] => npm_script(script),
        ["npm", "ci" | "start", ..] => Ok(()),
        ["helm", ref arguments @ ..] => helm(arguments),
        ["curl", ref arguments @ ..] => curl(arguments),
        [service, ..] if service.starts_with("hexcab-") => {
            Err("packages contain only `hexcab`; write `hexcab service NAME`".to_owned())
        }
        _ => Err(
            "no test knows this program; add it to services/cli/tests/it/documentation/programs.rs"
                .to_owned(),
        ),
    }
}

fn hexcab(arguments: &[&str], is_mention: bool) -> Result<(), String> {
    // The command is left out, as in `hexcab … --stack local`.
    if is_mention && arguments.first() == Some(&"…") {
        return Ok(());
    }
    let words = arguments.iter().filter(|word| **word != "…").map(|word| {
        let word = if is_mention {
            word.trim_matches(['[', ']'])
        } else {
            word
        };
        match word {
            // A variable is empty if the page fills it from the output of another command.
            "ID" | "TRIP" | "" => ID.to_owned(),
            "LETTER" => "hexcab.trip.v1.dlq:0:17".to_owned(),
            "N" => "1".to_owned(),
            _ => word.replace("{uuid}", ID),
        }
    });
    let Err(error) = Cli::command().try_get_matches_from(once("hexcab".to_owned()).chain(words))
    else {
        return Ok(());
    };
    let has_no_value =
        error.get(ContextKind::InvalidValue) == Some(&ContextValue::String(String::new()));
    let is_incomplete = has_no_value
        || matches!(
            error.kind(),
            ErrorKind::MissingRequiredArgument
                | ErrorKind::MissingSubcommand
                | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand
        );
    let is_help = matches!(
        error.kind(),
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion
    );
    ensure(is_help || is_mention && is_incomplete, || error.to_string())
}

/// The patterns of the first `case` after this text in the script `dev`.
fn choices<'a>(script: &'a str, after: &str) -> Vec<&'a str> {
    let (_, rest) = script
        .split_once(after)
        .unwrap_or_else(|| panic!("./dev has no {after}"));
    let (choices, _) = rest.split_once("esac").unwrap();
    choices
        .lines()
        .filter_map(|line| line.split_once(')'))
        .map(|(pattern, _)| pattern.trim())
        .collect()
}

/// The names in the entry `bench` of `./dev help`. Each begins a line and ends with a colon.
fn benchmarks(help: &str) -> Vec<&str> {
    help.lines()
        .skip_while(|line| !line.starts_with("  bench "))
        .skip(1)
        .take_while(|line| line.starts_with("   "))
        .filter_map(|line| line.split_whitespace().next()?.strip_suffix(':'))
        .collect()
}

fn dev(arguments: &[&str], is_mention: bool) -> Result<(), String> {
    let script = read("dev");
    let (_, help) = script.split_once("cat <<'EOF'\n").unwrap();
    let (help, _) = help.split_once("\nEOF").unwrap();
    let (command, rest) = arguments.split_first().ok_or("the command is missing")?;
    let is_known = help.lines().any(|line| {
        let entry = line.strip_prefix("  ").unwrap_or_default();
        entry.split(' ').next() == Some(command)
    });
    ensure(is_known, || {
        "`./dev help` does not list this command".to_owned()
    })?;
    let (_, dispatch) = script.split_once("\ncase $command in\n").unwrap();
    let is_handled = dispatch
        .lines()
        .filter_map(|line| line.strip_prefix("    ")?.split_once(')'))
        .any(|(pattern, _)| pattern.split('|').any(|name| name == *command));
    ensure(is_handled, || "./dev has no such command".to_owned())?;
    let examples = read("infra/dev/examples.sh");
    let choices = match *command {
        "hexcab" => return hexcab(rest, is_mention),
        "city" | "evaluate" | "ride" | "up" => return hexcab(arguments, is_mention),
        "bench" => benchmarks(help),
        "example" => choices(&examples, "case $which in"),
        "setup" => choices(&script, "\n    setup)"),
        "web" => choices(&script, "\n    web)"),
        _ => Vec::new(),
    };
    if let Some(choice) = rest.first().filter(|_| !choices.is_empty()) {
        ensure(choices.contains(choice), || {
            format!("{choice} is none of {choices:?}")
        })?;
    }
    let unknown = rest
        .iter()
        .filter(|word| word.starts_with("--"))
        .find(|option| !help.contains(**option));
    ensure(unknown.is_none(), || {
        format!("`./dev help` does not name {unknown:?}")
    })
}

fn compose(arguments: &[&str], is_mention: bool) -> Result<(), String> {
    let main = read("infra/compose.yaml");
    let names = ["fleet", "load", "observability"];
    let others = names.map(|name| read(&format!("infra/compose.{name}.yaml")));
    let files = main.clone() + &others.concat();
    let mut words = arguments.iter();
    let command = loop {
        match words.next() {
            Some(&"-f") => {
                let file = words.next().ok_or("-f needs a file")?;
                ensure(repository().join("infra").join(file).is_file(), || {
                    format!("there is no {file}")
                })?;
            }
            // The reader writes this file.
            Some(&"--env-file") => _ = words.next().ok_or("--env-file needs a file")?,
            Some(&"--profile") => {
                let profile = words.next().ok_or("--profile needs a name")?;
                ensure(main.contains(&format!("profiles: [{profile}]")), || {
                    format!("there is no profile {profile}")
                })?;
            }
            command => break command,
        }
    };
    let command = command.ok_or("the command is missing")?;
    let known = [
        "build", "down", "exec", "logs", "ps", "restart", "rm", "run", "up",
    ];
    ensure(known.contains(command), || {
        format!("{command} is none of {known:?}")
    })?;
    let mut services = words.filter(|word| !word.starts_with('-') && **word != "…");
    let is_service = |name: &str| files.contains(&format!("\n  {name}:"));
    if !["exec", "run"].contains(command) {
        let unknown = services.find(|name| !is_service(name));
        return ensure(unknown.is_none(), || {
            format!("there is no container {unknown:?}")
        });
    }
    let service = services.next().ok_or("the container is missing")?;
    ensure(is_service(service), || {
        format!("there is no container {service}")
    })?;
    let at = arguments
        .iter()
        .position(|word| word == service)
        .unwrap_or_default();
    let command = &arguments[at + 1..];
    let inner = command.strip_prefix(&["/service"]).unwrap_or(command);
    if CONTAINERS_OF_HEXCAB.contains(service) {
        hexcab(inner, is_mention)
    } else if *service == "import" {
        hexcab(&[&["city", "import"][..], inner].concat(), is_mention)
    } else {
        Ok(())
    }
}

fn cargo(arguments: &[&str]) -> Result<(), String> {
    let value = |option| {
        let at = arguments.iter().position(|word| *word == option)?;
        arguments.get(at + 1)
    };
    let Some(package) = value("-p") else {
        return Ok(());
    };
    let name = package.trim_start_matches("hexcab-");
    let parents =
        ["", "libs", "services", "services/cli"].map(|parent| repository().join(parent).join(name));
    let folder = parents
        .iter()
        .find(|folder| folder.join("Cargo.toml").is_file())
        .ok_or_else(|| format!("there is no crate {package}"))?;
    for (option, sources) in [("--bin", "src/bin"), ("--example", "examples")] {
        let Some(name) = value(option) else { continue };
        let source = folder.join(sources).join(name);
        let exists = source.is_dir() || source.with_extension("rs").is_file();
        ensure(exists, || format!("there is no {}", source.display()))?;
    }
    Ok(())
}

fn npm_script(script: &str) -> Result<(), String> {
    let packages = ["services/web", "docs/examples/typescript"];
    let is_known = packages
        .iter()
        .map(|folder| read(&format!("{folder}/package.json")))
        .any(|package| package.contains(&format!("\"{script}\": ")));
    ensure(is_known, || {
        format!("no package.json has the script {script}")
    })
}

fn helm(arguments: &[&str]) -> Result<(), String> {
    let values = read("infra/helm/values.yaml");
    let set = arguments.windows(2).filter(|pair| pair[0] == "--set");
    for key in set.filter_map(|pair| pair[1].split('=').next()) {
        let unknown = key
            .split('.')
            .find(|part| !values.contains(&format!("{part}:")));
        ensure(unknown.is_none(), || {
            format!("infra/helm/values.yaml has no {key}")
        })?;
    }
    Ok(())
}

/// The gateway's tests check the requests to the gateway.
fn curl(arguments: &[&str]) -> Result<(), String> {
    let mut urls = arguments.iter().filter_map(|word| word.split_once("://"));
    let (_, url) = urls.next().ok_or("the URL is missing")?;
    let (host, path) = url.split_once('/').unwrap_or((url, ""));
    if !["sandbox.test", "sign-in.test"].contains(&host) {
        return Ok(());
    }
    let route: Vec<&str> = path.split('/').take(2).collect();
    let route = format!("\"/{}\"", route.join("/"));
    ensure(
        TEST_SERVERS.iter().any(|file| read(file).contains(&route)),
        || format!("no server has {route}"),
    )
}

/// The options of a service's process are the same for all services. The gateway also has a worker.
fn service_options(arguments: &[&str]) -> Result<(), String> {
    let worker = read("services/gateway/src/console/learning/worker.rs");
    if matches!(arguments, [word, _] | [word, _, "--healthcheck"] if worker.contains(&format!("ARGUMENT: &str = {word:?}")))
    {
        return Ok(());
    }
    let config = read("libs/chassis/src/config.rs");
    let unknown = arguments
        .iter()
        .map(|word| word.trim_start_matches('-'))
        .find(|word| !config.contains(&format!("\"{word}\"")));
    ensure(unknown.is_none(), || {
        format!("a service has no {unknown:?}")
    })
}
