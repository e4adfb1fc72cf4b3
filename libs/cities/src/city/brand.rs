//! The name and the colour under which riders and drivers know the fleet.

use serde::{Deserialize, Serialize};

use super::{
    City,
    check::{CheckResult, require},
};

const NAME_MAX: usize = 60;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Brand {
    /// Up to 60 characters; a home screen shows about 12. If it is empty, the apps have the name of
    /// the company, or else of the city.
    pub name: String,
    /// The colour of main buttons, such as `#0a62b8`. If it is empty, they are amber.
    pub colour: String,
}

impl Brand {
    /// Red, green and blue.
    pub fn rgb(&self) -> Option<[u8; 3]> {
        let digits = self
            .colour
            .strip_prefix('#')
            .filter(|it| it.len() == 6 && !it.starts_with('+'))?;
        let [_, rgb @ ..] = u32::from_str_radix(digits, 16).ok()?.to_be_bytes();
        Some(rgb)
    }
}

impl City {
    /// The brand, with the default for a missing name.
    pub fn brand(&self) -> Brand {
        let mut brand = self.brand.clone().unwrap_or_default();
        if brand.name.trim().is_empty() {
            brand.name = self.company().name;
        }
        brand
    }
}

pub(super) fn check(brand: &Brand) -> CheckResult {
    let is_short = brand.name.chars().count() <= NAME_MAX;
    require(
        "brand.name",
        is_short,
        &format!("must have at most {NAME_MAX} characters"),
        &brand.name,
    )?;
    let is_colour = brand.colour.is_empty() || brand.rgb().is_some();
    require(
        "brand.colour",
        is_colour,
        "must be # and six hexadecimal digits, such as #0a62b8",
        &brand.colour,
    )
}
