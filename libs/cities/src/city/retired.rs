//! Keys that a stored `city.toml` may still have, and that have no effect.

use serde::Deserialize as _;
use toml::de::{DeTable, DeValue, Deserializer, Error};

use super::City;

/// Each key with its table.
const RETIRED: [(&str, &str); 5] = [
    ("surge", "rule"),
    ("surge", "floor"),
    ("surge", "window_s"),
    ("surge", "minimum_samples"),
    ("surge", "neighbour_weight"),
];

pub(super) fn parse_without(text: &str) -> Result<City, Error> {
    let mut document = DeTable::parse(text)?;
    for (table, key) in RETIRED {
        if let Some(value) = document.get_mut().get_mut(table)
            && let DeValue::Table(table) = value.get_mut()
        {
            table.remove(key);
        }
    }
    City::deserialize(Deserializer::from(document))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_with_the_rule_demand_ratio_has_the_surge_of_one_without() {
        let present = include_str!("../../../../infra/cities/sf/city.toml");
        let stored = present.replace(
            "[surge]\n",
            "[surge]\nrule = \"demand_ratio\"\nfloor = 8000\nwindow_s = 300\n\
             minimum_samples = 8\nneighbour_weight = 3000\n",
        );
        assert_ne!(stored, present);
        let [stored, present] = [&stored, present].map(|text| City::parse("sf", text).unwrap());
        assert_eq!(stored.surge, present.surge);
    }
}
