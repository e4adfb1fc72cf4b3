//! Parses `--set NAME=VALUE`, which changes a tuning value of the policies or of repositioning for
//! one evaluation. The names are those in `city.toml`, so that a change can be tried before it is
//! made there. An invalid setting changes nothing. Whether several settings fit together is checked
//! when the policy is created.

use std::{fmt, str::FromStr};

use crate::run::{Evaluation, Setting};

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SettingError {
    /// The text has no `=`.
    #[error("{0:?} is not a setting; write it as NAME=VALUE")]
    NoSetting(String),
    #[error("there is no setting {name:?}; use one of {}", names().join(", "))]
    Unknown { name: String },
    /// The setting does not accept this value.
    #[error("{setting}: the value must be {wanted}")]
    Bad {
        setting: Setting,
        /// A description of valid values.
        wanted: &'static str,
    },
}

impl FromStr for Setting {
    type Err = SettingError;

    fn from_str(text: &str) -> Result<Self, SettingError> {
        let (name, value) = text
            .split_once('=')
            .ok_or_else(|| SettingError::NoSetting(text.to_owned()))?;
        let setting = Self {
            name: name.trim().to_owned(),
            value: value.trim().to_owned(),
        };
        Evaluation::default().set(setting.clone())?;
        Ok(setting)
    }
}

impl fmt::Display for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.name, self.value)
    }
}

pub fn names() -> Vec<&'static str> {
    SETTINGS.iter().map(|(name, _)| *name).collect()
}

impl Evaluation {
    /// Changes a setting. The report lists it. If a setting is changed twice, the last value
    /// counts.
    ///
    /// # Errors
    /// Fails if the setting does not exist or does not accept the value.
    pub fn set(&mut self, setting: Setting) -> Result<(), SettingError> {
        let field = SETTINGS.iter().find(|(name, _)| *name == setting.name);
        let Some((_, field)) = field else {
            return Err(SettingError::Unknown { name: setting.name });
        };
        if let Err(wanted) = field(self).parse_into(&setting.value) {
            return Err(SettingError::Bad { setting, wanted });
        }
        self.set.retain(|earlier| earlier.name != setting.name);
        self.set.push(setting);
        Ok(())
    }
}

enum SettingField<'a> {
    Number(&'a mut f64),
    Short(&'a mut f32),
    /// A `Short` that must be more than 0.
    Worth(&'a mut f32),
    /// A `Short` that must be at most 1.
    Share(&'a mut f32),
    Switch(&'a mut bool),
}

type SelectField = fn(&mut Evaluation) -> SettingField<'_>;

/// The settings. They have the same names as in `city.toml`, or else as in the options of
/// `hexcab-matching`.
const SETTINGS: [(&str, SelectField); 19] = [
    ("max_eta_s", |it| {
        SettingField::Number(&mut it.options.max_eta_s)
    }),
    ("unassigned_price_s", |it| {
        SettingField::Number(&mut it.options.unassigned_price_s)
    }),
    ("waiting_credit", |it| {
        SettingField::Number(&mut it.options.waiting_credit)
    }),
    ("position_age_weight", |it| {
        SettingField::Number(&mut it.options.position_age_weight)
    }),
    ("end_weight", |it| {
        SettingField::Number(&mut it.options.end_weight)
    }),
    ("here_weight", |it| {
        SettingField::Number(&mut it.options.here_weight)
    }),
    ("ride_weight", |it| {
        SettingField::Number(&mut it.options.ride_weight)
    }),
    ("min_gain_s", |it| {
        SettingField::Number(&mut it.options.swap_price_s)
    }),
    ("takeover", |it| {
        SettingField::Switch(&mut it.options.takeover)
    }),
    ("chain_weight", |it| {
        SettingField::Number(&mut it.options.chain_weight)
    }),
    ("rider_worth_s", |it| {
        SettingField::Worth(&mut it.flow.value_s)
    }),
    ("near_s", |it| SettingField::Short(&mut it.flow.near_s)),
    ("around_s", |it| SettingField::Short(&mut it.flow.around_s)),
    ("around_weight", |it| {
        SettingField::Share(&mut it.flow.around_weight)
    }),
    ("horizon_s", |it| {
        SettingField::Short(&mut it.flow.horizon_s)
    }),
    ("least_gain", |it| {
        SettingField::Short(&mut it.flow.least_gain)
    }),
    ("reach_s", |it| SettingField::Short(&mut it.flow.reach_s)),
    ("coming_s", |it| SettingField::Short(&mut it.flow.coming_s)),
    ("coming_weight", |it| {
        SettingField::Short(&mut it.flow.coming_weight)
    }),
];

impl SettingField<'_> {
    /// Parses and stores the value. An error describes the valid values.
    fn parse_into(self, text: &str) -> Result<(), &'static str> {
        let number = |is_good: fn(f64) -> bool| {
            let number = text.parse::<f64>().ok().filter(|it| it.is_finite())?;
            (number >= 0.0 && is_good(number)).then_some(number)
        };
        const NUMBER: &str = "a number, 0 or more";
        match self {
            Self::Number(field) => *field = number(|_| true).ok_or(NUMBER)?,
            Self::Short(field) => *field = number(|_| true).ok_or(NUMBER)? as f32,
            Self::Worth(field) => {
                *field = number(|it| it > 0.0).ok_or("a number, more than 0")? as f32;
            }
            Self::Share(field) => *field = number(|it| it <= 1.0).ok_or("a number, 0 to 1")? as f32,
            Self::Switch(field) => *field = text.parse().map_err(|_| "true or false")?,
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
