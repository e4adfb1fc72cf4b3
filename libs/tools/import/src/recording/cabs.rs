//! Assigns a number to each cab name in the user's files.

use std::collections::{BTreeMap, HashMap, HashSet};

use super::{Ride, Shift};

#[derive(Debug, Default)]
pub struct Cabs {
    /// The number of each cab and its first spelling, by the name without leading zeros.
    names: HashMap<String, (u32, String)>,
    /// Other spellings of a name, with the first spelling.
    other_spellings: BTreeMap<String, String>,
    last: u32,
}

impl Cabs {
    /// The number of the cab with this name. A new name gets a new number.
    pub(super) fn number(&mut self, name: &str) -> u32 {
        let plain = without_zeros(name);
        if let Some((number, first)) = self.names.get(plain) {
            if first != name && !self.other_spellings.contains_key(name) {
                self.other_spellings.insert(name.to_owned(), first.clone());
            }
            return *number;
        }
        let number = self.unnamed();
        let first = (number, name.to_owned());
        self.names.insert(plain.to_owned(), first);
        number
    }

    /// A new number for a cab without a name.
    pub(super) fn unnamed(&mut self) -> u32 {
        self.last += 1;
        self.last
    }

    /// Notes for the user: cabs with different spellings, and cabs that only one of the files has.
    pub(super) fn notes(&self, rides: &[Ride], shifts: &[Shift]) -> Vec<String> {
        let mut notes = Vec::new();
        if let Some((name, first)) = self.other_spellings.first_key_value() {
            let count = self.other_spellings.len();
            notes.push(format!(
                "{count} cabs have two spellings and are treated as one cab, such as {first:?} and {name:?}"
            ));
        }
        let riding: HashSet<u32> = rides
            .iter()
            .filter(|ride| ride.has_cab)
            .map(|it| it.cab)
            .collect();
        let on_shift: HashSet<u32> = shifts.iter().map(|shift| shift.cab).collect();
        if riding.is_empty() || on_shift.is_empty() {
            return notes;
        }
        for (some, others, what) in [
            (&riding, &on_shift, "cabs of the rides have no shift"),
            (&on_shift, &riding, "cabs of the shifts have no ride"),
        ] {
            let Some(first) = some.difference(others).min() else {
                continue;
            };
            notes.push(format!(
                "{} of {} {what}, such as {:?}; check that both files use the same names",
                some.difference(others).count(),
                some.len(),
                self.name(*first)
            ));
        }
        notes
    }

    fn name(&self, number: u32) -> &str {
        self.names
            .values()
            .find(|(own, _)| *own == number)
            .map_or("", |(_, name)| name)
    }
}

/// Removes the leading zeros of a number, because spreadsheets drop them, and a final `.0`, which
/// some programs add.
fn without_zeros(name: &str) -> &str {
    let number = name.strip_suffix(".0").unwrap_or(name);
    if number.is_empty() || !number.bytes().all(|byte| byte.is_ascii_digit()) {
        return name;
    }
    match number.trim_start_matches('0') {
        "" => "0",
        number => number,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leading_zeros_do_not_distinguish_cabs() {
        let mut cabs = Cabs::default();
        let names = ["41", "0041", "41.0", "140", "A41", "A041", "0", "00", ""];
        let numbers = names.map(|name| cabs.number(name));
        assert_eq!(numbers, [1, 1, 1, 2, 3, 4, 5, 5, 6]);
        assert_eq!(
            cabs.notes(&[], &[]),
            [r#"3 cabs have two spellings and are treated as one cab, such as "0" and "00""#]
        );
    }
}
