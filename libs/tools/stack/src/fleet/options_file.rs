//! `options.toml` in a city's folder: the options with which `hexcab up --dir` starts that city.
//!
//! People edit the file, so an unknown key is an error, and writing keeps their comments. The
//! clock, `--no-fsync` and `--faults` are for one start, and are not in the file.

mod document;

use std::{
    io::ErrorKind,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, anyhow, bail};
use clap::ValueEnum as _;
use serde::Deserialize;

use super::public_url::PublicUrl;
use crate::{
    Stores,
    machine::private_file,
    services::RequestedPorts,
    settings::{ServiceSetting, settings_for_accounts},
};

pub const OPTIONS_FILE: &str = "options.toml";

/// The options that were chosen. The others have their defaults.
#[derive(Debug, Clone, Default, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct OptionsFile {
    /// The id of a built-in city, or the folder of a city.
    pub city: Option<String>,
    pub public_url: Option<PublicUrl>,
    pub stack: Option<Stores>,
    pub data: Option<PathBuf>,
    pub forecast: Option<PathBuf>,
    pub policy: Option<String>,
    pub otlp: Option<String>,
    /// The free port that the gateway got last time. It gets it again, unless it is in use.
    pub last_gateway_port: Option<u16>,
    pub ports: RequestedPorts,
    #[serde(rename = "set", deserialize_with = "document::settings")]
    pub settings: Vec<ServiceSetting>,
}

impl OptionsFile {
    /// Reads the file of a city's folder, if it has one.
    ///
    /// # Errors
    /// Fails when the file cannot be read or has a mistake. The error names the line.
    pub fn read(dir: &Path) -> anyhow::Result<Option<Self>> {
        let path = dir.join(OPTIONS_FILE);
        let text = read_text(&path)?;
        text.map(|text| Self::parse(&text, &path)).transpose()
    }

    /// Writes the file into an existing folder, unless it already has these options.
    ///
    /// # Errors
    /// Fails when the file cannot be written, or when the existing one has a mistake.
    pub fn write(&self, dir: &Path) -> anyhow::Result<()> {
        let path = dir.join(OPTIONS_FILE);
        let old_text = read_text(&path)?.unwrap_or_default();
        let old = Self::parse(&old_text, &path)?;
        if old == *self && !old_text.is_empty() {
            return Ok(());
        }
        private_file::write(&path, &document::changed(&old_text, &old, self)?)
    }

    /// Reads the `options` of a `city.json` or of a backup. What is not for this file is left out,
    /// and so are the limits that a simulation has lifted.
    pub fn from_arguments(city: &str, arguments: &[String]) -> Self {
        let mut options = Self {
            city: Some(city.to_owned()),
            ..Self::default()
        };
        for (flag, value) in arguments.iter().zip(arguments.iter().skip(1)) {
            match flag.strip_prefix("--") {
                Some("set") => value.parse().into_iter().for_each(|it| options.set(it)),
                Some(name) => drop(options.replace(name, Some(value))),
                None => {}
            }
        }
        let lifted = settings_for_accounts();
        options.settings.retain(|setting| !lifted.contains(setting));
        options
    }

    /// Adds a setting, or replaces its value.
    pub fn set(&mut self, setting: ServiceSetting) {
        let key = setting.key();
        match self.settings.iter_mut().find(|known| known.key() == key) {
            Some(known) => *known = setting,
            None => self.settings.push(setting),
        }
    }

    /// Removes an option, such as `policy`, or a setting, such as `identity.sender.kind`.
    ///
    /// # Errors
    /// Fails when there is no such option, and for a setting that is not set.
    pub fn unset(&mut self, name: &str) -> anyhow::Result<()> {
        let count = self.settings.len();
        self.settings.retain(|setting| setting.key() != name);
        if self.settings.len() < count || self.replace(&name.replace('_', "-"), None).is_some() {
            return Ok(());
        }
        bail!(
            "--unset {name}: this is neither an option nor one of the settings in {OPTIONS_FILE}; \
             write an option without its dashes, such as policy, or a setting as SERVICE.KEY"
        )
    }

    /// Takes over the options that `chosen` has.
    pub fn override_with(&mut self, mut chosen: Self) {
        self.city = chosen.city.or(self.city.take());
        self.public_url = chosen.public_url.or(self.public_url.take());
        self.stack = chosen.stack.or(self.stack);
        self.data = chosen.data.or(self.data.take());
        self.forecast = chosen.forecast.or(self.forecast.take());
        self.policy = chosen.policy.or(self.policy.take());
        self.otlp = chosen.otlp.or(self.otlp.take());
        for ((_, port), (_, chosen)) in self.ports.by_flag().into_iter().zip(chosen.ports.by_flag())
        {
            *port = chosen.or(*port);
        }
        for setting in chosen.settings {
            self.set(setting);
        }
    }

    /// Describes the options in one line. The values of settings can be secrets, and are left out.
    pub fn summary(&self) -> String {
        let options = document::values(self)
            .into_iter()
            .filter_map(|(key, value)| Some(format!("{key} = {}", value?)));
        let mut ports = self.ports;
        let ports = ports
            .by_flag()
            .map(|(flag, port)| port.map(|port| format!("{} = {port}", flag.replace('-', "_"))));
        options
            .chain(ports.into_iter().flatten())
            .chain(self.settings.iter().map(ServiceSetting::key))
            .collect::<Vec<_>>()
            .join(", ")
    }

    /// Changes the option with this flag. Returns none if there is no such option.
    fn replace(&mut self, flag: &str, value: Option<&str>) -> Option<()> {
        match flag {
            "public-url" => self.public_url = value.and_then(|url| url.parse().ok()),
            "stack" => self.stack = value.and_then(|name| Stores::from_str(name, false).ok()),
            "data" => self.data = value.map(Into::into),
            "forecast" => self.forecast = value.map(Into::into),
            "policy" => self.policy = value.map(Into::into),
            "otlp" => self.otlp = value.map(Into::into),
            _ => {
                let ports = self.ports.by_flag();
                let (_, port) = ports.into_iter().find(|(name, _)| *name == flag)?;
                *port = value.and_then(|port| port.parse().ok());
            }
        }
        Some(())
    }

    /// The parser's own message shows the line, which may contain a secret.
    fn parse(text: &str, path: &Path) -> anyhow::Result<Self> {
        toml::from_str(text).map_err(|error: toml::de::Error| {
            let before = error.span().and_then(|span| text.get(..span.start));
            let line = before.map_or(1, |before| 1 + before.matches('\n').count());
            anyhow!("{}, line {line}: {}", path.display(), error.message())
        })
    }
}

fn read_text(path: &Path) -> anyhow::Result<Option<String>> {
    match std::fs::read_to_string(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) if error.kind() == ErrorKind::InvalidData => {
            bail!("{} is not UTF-8; save it as UTF-8", path.display())
        }
        Err(error) => Err(error).with_context(|| format!("cannot read {}", path.display())),
    }
}

#[cfg(test)]
mod tests;
