//! A driver's vehicle. It is identified by its plate.

use std::{fmt, str::FromStr};

use hexcab_types::{FeatureSet, ProductId};

use super::submitted::Submission;
use crate::domain::line::{InvalidLine, Line};

/// Maximum number of letters and digits on a plate.
const PLATE_MAX: usize = 16;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Vehicle {
    pub plate: Plate,
    pub make: Line,
    pub model: Line,
    pub colour: Line,
    /// The number of seats for riders.
    pub seats: i32,
    /// The products that the vehicle can serve, at least one.
    pub products: Vec<ProductId>,
    /// What it offers, such as space for a wheelchair.
    pub features: FeatureSet,
}

impl Submission for Vehicle {
    fn replaces(&self, other: &Self) -> bool {
        self.plate == other.plate
    }
}

/// A registration plate in upper case. People write the same plate with or without spaces and
/// dashes, so these do not count when plates are compared.
#[derive(Debug, Clone, Eq)]
pub struct Plate(String);

/// Why a text is not a plate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidPlate {
    /// The text is no line.
    #[error(transparent)]
    Line(#[from] InvalidLine),
    /// The text has too few or too many letters and digits.
    #[error("must have 1 to {PLATE_MAX} letters and digits")]
    Length,
}

impl Plate {
    /// The plate as it was written, in upper case.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The letters and digits, which are the same for all ways to write the plate.
    pub fn key(&self) -> String {
        self.characters().collect()
    }

    fn characters(&self) -> impl Iterator<Item = char> {
        self.0.chars().filter(|letter| letter.is_alphanumeric())
    }
}

impl PartialEq for Plate {
    fn eq(&self, other: &Self) -> bool {
        self.characters().eq(other.characters())
    }
}

impl FromStr for Plate {
    type Err = InvalidPlate;

    fn from_str(text: &str) -> Result<Self, InvalidPlate> {
        let plate = Self(text.parse::<Line>()?.as_str().to_uppercase());
        if !(1..=PLATE_MAX).contains(&plate.characters().count()) {
            return Err(InvalidPlate::Length);
        }
        Ok(plate)
    }
}

impl fmt::Display for Plate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spaces_dashes_and_case_do_not_distinguish_plates() {
        let plate = |text: &str| text.parse::<Plate>();
        assert_eq!(plate("b-ab 123"), plate("B AB123"));
        assert_eq!(plate(" b-ab 123 ").unwrap().to_string(), "B-AB 123");
        assert_ne!(plate("B AB123"), plate("B AB124"));
        assert!(plate("京A12345").is_ok());
        for none in ["", " ", "-", "12345678901234567"] {
            assert!(plate(none).is_err(), "{none:?}");
        }
    }
}
