//! The city in which stories play: a new one, or a running one that is no fleet's.

use std::{path::PathBuf, sync::Arc, time::Duration};

use anyhow::{Context as _, ensure};
use hexcab_chassis::{ClockConfig, PaceSetter};
use hexcab_client::{Client, Login, Role};
use hexcab_pg::embedded::Durability;
use hexcab_road::RoadTimes;
use hexcab_simulator::{CALL_TIMEOUT, Simulation, load_roads};
use hexcab_stack::{
    Options, SandboxRules, Stack, folder::CityFile, is_test_city, processes::Processes, stop::Stop,
    terminal,
};
use tempfile::TempDir;
use uuid::Uuid;

use super::{compose, file::Story, town::Town};
use crate::{cli::ScenarioArguments, command::city::evening::DEFAULT_FROM, local_time};

const SPEED: u8 = 30;
const WATCHED_SPEED: u8 = 4;
pub(super) const REAL_FLEET: &str = "this is a fleet's real installation, or it reaches real phones or cards. A story's rides would enter its books; \
                          leave out --running, --dir and --compose to play in a new city";

pub struct Target {
    pub(super) file: CityFile,
    pub(super) processes: Option<Processes>,
    town: Town,
    roads: Arc<dyn RoadTimes>,
    clock: ClockConfig,
    own: Option<OwnCity>,
}

struct OwnCity {
    stack: Stack,
    dir: TempDir,
    has_failed: bool,
}

impl Target {
    /// The running city that the arguments name, if any.
    pub async fn find(arguments: &ScenarioArguments) -> anyhow::Result<Option<Self>> {
        let (dir, file) = if let Some(project) = &arguments.compose {
            (None, compose::find(project).await?)
        } else if arguments.running || arguments.dir.is_some() {
            let (dir, file) = CityFile::find(arguments.dir.as_deref())?;
            (Some(dir), file)
        } else {
            return Ok(None);
        };
        ensure_trial(&file)?;
        Client::new(&file.gateway, &file.sign_in, CALL_TIMEOUT)?
            .sign_in(Role::Rider, &Login::Id(Uuid::now_v7()))
            .await
            .context("a story needs a running trial; a fleet's cluster has no sign-in endpoint")?;
        SandboxRules::new(&file)?
            .list()
            .await
            .context("a story needs a running trial, with its sandbox processor")?;
        let town = Town::read(&file.city, dir.as_deref())?;
        let launcher =
            (!file.control.is_empty()).then(|| Processes::Launcher(file.control.clone()));
        Ok(Some(Self {
            processes: arguments
                .compose
                .clone()
                .map(Processes::Compose)
                .or(launcher),
            roads: load_roads(&file.city, &town.city()?, file.data_dir.as_deref())?,
            clock: file.clock.parse()?,
            file,
            town,
            own: None,
        }))
    }

    pub async fn start(
        story: &Story,
        arguments: &ScenarioArguments,
        stop: &Stop,
    ) -> anyhow::Result<Self> {
        ensure!(
            is_test_city(&arguments.settings),
            "--set: a story must not reach real phones or cards; remove the settings of providers"
        );
        let town = Town::named_in(story, arguments.city.as_deref())?.changed_by(story)?;
        let rules = town.city()?;
        let from = local_time::parse(
            "starts",
            story.starts.as_deref().unwrap_or(DEFAULT_FROM),
            &rules,
        )
        .map_err(|error| story.mistake_at_key("starts", error))?;
        terminal::result(format_args!("  starting {}", rules.name));
        let dir = tempfile::Builder::new().prefix("hexcab-story-").tempdir()?;
        let city = town
            .install(dir.path())
            .context("cannot prepare the town")?;
        let roads = load_roads(&city, &rules, None)?;
        let speed = arguments.speed.unwrap_or(if arguments.watch {
            WATCHED_SPEED
        } else {
            SPEED
        });
        // A clock begins at its highest speed, and needs half a second to slow down.
        let clock =
            ClockConfig::starting_now(from - Duration::from_secs(speed.into()) / 2, speed.into())?
                .paced_by(dir.path().join("tempo"));
        PaceSetter::new(&clock)
            .expect("the clock has a file")
            .set(1.0)?;
        let options = Options {
            stores: arguments.stores.unwrap_or_default(),
            dir: Some(dir.path().to_owned()),
            clock: clock.clone(),
            city,
            settings: arguments.settings.clone(),
            durability: Durability::Test,
            ..Options::default()
        };
        let stack = Stack::start(options, stop).await?;
        let file = stack.file();
        Ok(Self {
            processes: Some(Processes::Launcher(file.control.clone())),
            file,
            town,
            roads,
            clock,
            own: Some(OwnCity {
                stack,
                dir,
                has_failed: false,
            }),
        })
    }

    /// Whether this story needs a new city instead.
    pub fn is_used_up(&self, story: &Story, arguments: &ScenarioArguments) -> bool {
        self.own.as_ref().is_some_and(|own| {
            let town = Town::named_in(story, arguments.city.as_deref())
                .and_then(|town| town.changed_by(story));
            !arguments.share_city
                || own.has_failed
                || story.starts.is_some()
                || !town.is_ok_and(|town| town == self.town)
        })
    }

    pub async fn stop(self) {
        if let Some(OwnCity {
            stack,
            dir,
            has_failed,
        }) = self.own
        {
            stack.stop().await;
            if has_failed {
                // Only the logs are worth their space.
                for entry in dir
                    .keep()
                    .read_dir()
                    .into_iter()
                    .flatten()
                    .flatten()
                    .filter(|entry| entry.file_name() != "logs")
                {
                    let _ = std::fs::remove_dir_all(entry.path());
                }
            }
        }
    }

    /// Returns their directory, if the city is the story's own.
    pub(super) fn keep_logs(&mut self) -> Option<PathBuf> {
        let own = self.own.as_mut()?;
        own.has_failed = true;
        Some(own.dir.path().join("logs"))
    }

    pub(super) fn own_clock(&self) -> Option<&ClockConfig> {
        self.own.as_ref().map(|_| &self.clock)
    }

    /// A story changes neither the town, the rules nor the clock of a running city.
    pub(super) fn ensure_fits(&self, story: &Story) -> anyhow::Result<()> {
        if self.own.is_some() {
            return Ok(());
        }
        let mistake = |key, what| {
            story.mistake_at_key(
                key,
                format!("the running city has {what}; remove `{key}`, or play in a new city"),
            )
        };
        ensure!(
            story.town.is_none() || Town::named_in(story, None)?.city()?.id == self.town.city()?.id,
            mistake("town", "another town")
        );
        ensure!(
            self.town.changed_by(story)? == self.town,
            mistake("rules", "other rules")
        );
        ensure!(story.starts.is_none(), mistake("starts", "its own time"));
        Ok(())
    }

    pub(super) fn simulation(&self) -> anyhow::Result<Simulation> {
        let file = &self.file;
        let api = Client::new(&file.gateway, &file.sign_in, CALL_TIMEOUT)?
            .with_grpc(&file.gateway_grpc)?;
        Ok(Simulation::new(
            self.town.city()?,
            Arc::clone(&self.roads),
            self.clock.clock(),
            api,
        ))
    }
}

fn ensure_trial(file: &CityFile) -> anyhow::Result<()> {
    let settings: Vec<_> = file
        .options
        .iter()
        .filter_map(|word| word.parse().ok())
        .collect();
    ensure!(
        file.public_url.is_none() && !file.sign_in.is_empty() && is_test_city(&settings),
        REAL_FLEET
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_real_installation_is_refused() {
        let trial = CityFile {
            sign_in: "http://127.0.0.1:1".to_owned(),
            ..CityFile::default()
        };
        ensure_trial(&trial).unwrap();
        for fleet in [
            CityFile {
                public_url: Some("https://taxi.example".to_owned()),
                ..trial.clone()
            },
            CityFile {
                options: vec![
                    "--set".to_owned(),
                    "payment.processor.url=https://processor.example".to_owned(),
                ],
                ..trial
            },
            CityFile::default(),
        ] {
            assert_eq!(ensure_trial(&fleet).unwrap_err().to_string(), REAL_FLEET);
        }
    }
}
