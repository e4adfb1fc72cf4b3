//! `hexcab up`: runs a whole city until Ctrl-C.

mod dead_letters;
mod postgres_settings;

use std::{path::Path, process::ExitCode};

use anyhow::{Context as _, anyhow, bail, ensure};
use futures::future::{OptionFuture, join3};
use hexcab_chassis::{Clock, ClockConfig};
use hexcab_cities::{BUILT_IN, Forecast};
use hexcab_evaluate::PolicyChoice;
use hexcab_pg::embedded::Durability;
use hexcab_stack::{
    DEFAULT_CITY, Options, Stack, Stores,
    fleet::{
        self,
        options_file::{OPTIONS_FILE, OptionsFile},
        systemd,
    },
    folder::remembered_options,
    rules::{self, StartRules},
    stop::Stop,
    terminal,
};

use super::accounts::operator;
use crate::{
    backup::{archive::Archiver, drill},
    cli::{UpArguments, UpCommand},
    local_time,
    server::Layout,
    watch,
};
use dead_letters::LetterFile;

/// Starts the city, keeps it running until a stop is requested, and stops it.
///
/// # Errors
/// Fails when the city does not start.
pub async fn run(command: UpCommand, stop: Stop) -> anyhow::Result<ExitCode> {
    let mut options = options_of_up(&command)?;
    let is_fleet = options.public_url.is_some();
    let is_kept = options.dir.is_some();
    let archiver = archiver(&options)?;
    if let Some(dir) = &options.dir {
        options.postgres_settings = postgres_settings::read(dir, is_fleet)?;
    }
    let of_archive = archiver.iter().flat_map(Archiver::postgres_settings);
    options.postgres_settings.extend(of_archive);
    let stack = Stack::start(options, &stop).await?;
    let letters = LetterFile::new(stack.dir(), &stack.file());
    letters.restore().await;
    print_first_link(&stack).await;
    terminal::title("hexcab: the city is up; Ctrl-C stops it");
    systemd::notify_ready();
    if is_fleet {
        let city = stack.file();
        let archiving = OptionFuture::from(archiver.as_ref().map(|it| it.run(&city)));
        let layout = Layout::system();
        let drills =
            OptionFuture::from((stack.dir() == layout.data()).then(|| drill::run(&layout)));
        tokio::select! {
            () = stop.cancelled() => {}
            _ = Box::pin(join3(watch::run(stack.dir(), stack.file()), archiving, drills)) => {}
        }
    }
    stop.cancelled().await;
    systemd::notify_stopping();
    if is_kept {
        tokio::select! {
            () = letters.save() => {}
            () = stop.immediate_stop_requested() => {}
        }
    }
    stack.stop().await;
    Ok(ExitCode::SUCCESS)
}

/// Only the server's own folder is archived, so that a copy of it cannot write to the same archive.
fn archiver(options: &Options) -> anyhow::Result<Option<Archiver>> {
    let layout = Layout::system();
    let is_server = options.public_url.is_some() && options.dir == Some(layout.data());
    (is_server && layout.archiving().exists())
        .then(|| Archiver::prepare(&layout).context("cannot prepare the continuous archive"))
        .transpose()
}

/// Prints the link for the first operator, if there is none yet.
async fn print_first_link(stack: &Stack) {
    let city = stack.file();
    match operator::invite_first(&city).await {
        Ok(None) => {}
        // Whoever reads the log of a server could become its administrator.
        Ok(Some(_))
            if city.public_url.is_some()
                && !std::io::IsTerminal::is_terminal(&std::io::stderr()) =>
        {
            terminal::step(
                "no operator has an account yet; `hexcab operator invite EMAIL --role administrator` prints a link for the first one",
            )
        }
        Ok(Some(link)) => {
            terminal::step(
                "no operator has an account yet; open this link in a browser to set up the first one.",
            );
            terminal::step("It works once, within 24 hours:");
            terminal::step(link);
        }
        Err(error) => terminal::warn(format_args!(
            "cannot make a link for the first operator: {error:#}; `hexcab operator invite EMAIL --role administrator` prints one"
        )),
    }
}

/// The options that the folder remembers, changed by the flags.
fn options_of_up(command: &UpCommand) -> anyhow::Result<Options> {
    let arguments = &command.up;
    let speed = arguments.speed.unwrap_or(1.0);
    let Some(dir) = &arguments.dir else {
        return checked(arguments, flags(arguments), speed, None);
    };
    let mut chosen = remembered_options(dir)?;
    let is_remembered = chosen != OptionsFile::default();
    for name in &command.unset {
        chosen.unset(name)?;
    }
    chosen.override_with(OptionsFile {
        public_url: command.public_url.clone(),
        ..flags(arguments)
    });
    if chosen.public_url.is_some() {
        ensure!(
            arguments
                .stores
                .is_none_or(|stores| stores == Stores::Kafka),
            "a public address needs a broker with a password, which only `--stack kafka` has; omit \
             --stack, and unset HEXCAB_STACK"
        );
        chosen.stack = Some(Stores::Kafka);
        fleet::check_settings(&chosen.settings)?;
    }
    if is_remembered {
        let file = dir.join(OPTIONS_FILE);
        terminal::title(format_args!(
            "hexcab: the options of {} and the flags are: {}",
            file.display(),
            chosen.summary()
        ));
    }
    let options = checked(arguments, chosen.clone(), speed, None)?;
    let remembered = OptionsFile {
        city: Some(options.city.clone()),
        data: options.data.clone(),
        forecast: options.forecast.clone(),
        otlp: options.otlp.clone(),
        ..chosen
    };
    Ok(Options {
        remembered: Some(remembered),
        ..options
    })
}

/// The options of a city for simulated people. It takes only the city from a folder, and saves no
/// options there. `default_from` is the start time when `--from` is not given.
///
/// # Errors
/// Fails when an argument cannot be used, or when the folder belongs to a real fleet.
pub fn options(
    arguments: &UpArguments,
    speed: f64,
    default_from: Option<&str>,
) -> anyhow::Result<Options> {
    let mut chosen = flags(arguments);
    if let Some(dir) = &arguments.dir {
        let remembered = remembered_options(dir)?;
        ensure!(
            remembered.public_url.is_none(),
            "{} has the data of a real fleet, and simulated rides would enter its books; choose another directory, or omit --dir",
            dir.display()
        );
        chosen.city = chosen.city.or(remembered.city);
    }
    checked(arguments, chosen, speed, default_from)
}

/// The flags that a folder can remember.
fn flags(arguments: &UpArguments) -> OptionsFile {
    OptionsFile {
        city: arguments.city.clone(),
        stack: arguments.stores,
        data: arguments.data.clone(),
        forecast: arguments.forecast.clone(),
        policy: arguments.policy.as_ref().map(ToString::to_string),
        otlp: arguments.otlp.clone(),
        ports: arguments.ports,
        settings: arguments.settings.clone(),
        ..OptionsFile::default()
    }
}

/// Checks what `chosen` names, and adds the arguments that are for one start only. Without a speed
/// and a start time the city uses the machine's clock.
fn checked(
    arguments: &UpArguments,
    chosen: OptionsFile,
    speed: f64,
    default_from: Option<&str>,
) -> anyhow::Result<Options> {
    let name = chosen.city.as_deref().unwrap_or(DEFAULT_CITY);
    let StartRules { city, problem } =
        rules::load(name, arguments.dir.as_deref()).with_context(|| format!("--city {name}"))?;
    if let Some(problem) = problem {
        terminal::warn(format_args!(
            "{problem}; the city starts with the last rules that it has accepted"
        ));
    }
    if let Some(data) = &chosen.data
        && !data.is_dir()
    {
        bail!("--data {}: this directory does not exist", data.display());
    }
    if let Some(policy) = &chosen.policy {
        let parsed = policy.parse::<PolicyChoice>();
        parsed.map_err(|problem| anyhow!("--policy {policy}: {problem}"))?;
    }
    if chosen.public_url.is_some() && !fleet::has_processor(&chosen.settings) {
        ensure!(
            city.trip.cash || city.trip.terminal,
            "nobody could pay for a ride: set cash = true under [trip] in the city.toml of {name}, \
             or connect a payment processor (docs/operate/stripe.md)"
        );
    }
    let from = arguments
        .from
        .as_deref()
        .or(default_from)
        .map(|text| local_time::parse("--from", text, &city))
        .transpose()?;
    let clock = match from {
        None if speed == 1.0 => ClockConfig::default(),
        None => ClockConfig::starting_now(Clock::system().now(), speed)?,
        Some(from) => ClockConfig::starting_now(from, speed)?,
    };
    // Other commands, such as `hexcab backup`, find the rules again from any folder.
    let rules = if BUILT_IN.contains(&name) {
        name.to_owned()
    } else {
        Path::new(name)
            .canonicalize()?
            .into_os_string()
            .into_string()
            .map_err(|folder| anyhow!("--city: {} is not valid UTF-8", folder.display()))?
    };
    let data = chosen
        .data
        .as_ref()
        .map(|data| data.canonicalize())
        .transpose()?;
    let forecast = chosen
        .forecast
        .as_ref()
        .map(|file| {
            Forecast::read(file, &city).context("--forecast")?;
            anyhow::Ok(file.canonicalize()?)
        })
        .transpose()?;
    Ok(Options {
        is_default_city: chosen.city.is_none(),
        stores: chosen.stack.unwrap_or_default(),
        dir: arguments.dir.clone(),
        ports: chosen.ports,
        otlp: chosen.otlp.filter(|url| !url.is_empty()),
        clock,
        from,
        city: rules,
        data,
        forecast,
        policy: chosen.policy,
        settings: chosen.settings,
        public_url: chosen.public_url,
        durability: if arguments.no_fsync {
            Durability::Test
        } else {
            Durability::Durable
        },
        faults: arguments.faults,
        ..Options::default()
    })
}

#[cfg(test)]
mod tests {
    use clap::{CommandFactory as _, FromArgMatches as _, Parser};

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        command: UpCommand,
    }

    fn parsed(dir: &Path, flags: &str) -> UpCommand {
        let start = ["up", "--dir", dir.to_str().unwrap()];
        let line = Line::command().mut_arg("stores", |stack| stack.env(None::<&str>));
        let matches = line.get_matches_from(start.into_iter().chain(flags.split_whitespace()));
        Line::from_arg_matches(&matches).unwrap().command
    }

    /// Saves the options as a successful start does.
    fn start(dir: &Path, flags: &str) -> Options {
        let options = options_of_up(&parsed(dir, flags)).unwrap();
        options.remembered.as_ref().unwrap().write(dir).unwrap();
        options
    }

    #[test]
    fn a_folder_remembers_its_options_but_not_those_for_one_start() {
        let dir = tempfile::tempdir().unwrap();
        start(
            dir.path(),
            "--policy swaps --set trip.a=1 --no-fsync --speed 5",
        );
        let again = start(dir.path(), "--set trip.b=2");
        assert_eq!(again.policy.as_deref(), Some("swaps"));
        assert_eq!(again.settings.len(), 2);
        assert_eq!(again.durability, Durability::Durable);
        assert_eq!(again.clock, ClockConfig::default());
        start(dir.path(), "--unset policy --unset trip.a");
        let last = start(dir.path(), "");
        assert_eq!((last.policy, last.settings.len()), (None, 1));
    }

    #[test]
    fn a_public_address_moves_a_city_to_kafka_and_refuses_an_open_broker() {
        let dir = tempfile::tempdir().unwrap();
        start(dir.path(), "--stack embedded");
        let fleet = start(dir.path(), "--public-url https://taxi.example");
        assert_eq!(fleet.stores, Stores::Kafka);
        for (flags, problem) in [
            ("--stack embedded", "a broker with a password"),
            ("--stack local", "a broker with a password"),
            ("--set pricing.trial=true", "--unset pricing.trial"),
        ] {
            let error = options_of_up(&parsed(dir.path(), flags)).unwrap_err();
            assert!(error.to_string().contains(problem), "{error}");
        }
    }

    #[test]
    fn nothing_is_simulated_in_the_folder_of_a_real_fleet() {
        let dir = tempfile::tempdir().unwrap();
        start(dir.path(), "--public-url https://taxi.example");
        let error = options(&parsed(dir.path(), "").up, 20.0, None).unwrap_err();
        assert!(error.to_string().contains("real fleet"), "{error}");
    }
}
