//! Stores a recording's surge as the cells that have changed, without their corners. A message of the
//! live map has all cells with their corners, which is nine tenths of a small town's recording.
//!
//! A stored message has `surge_changes` instead of `surge`: the cells by their new multiplier, or by
//! 0 if their surge has ended. Reading a part restores `surge`.

use std::{collections::BTreeMap, io};

use hexcab_types::Cell;
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};

use super::folder::Content;
use crate::views::console::live::{CityUpdate, SurgeArea, ring};

const CHANGES: &str = "surge_changes";
const ENDED: i32 = 0;

type Changes = BTreeMap<i32, Vec<String>>;

#[derive(Serialize)]
pub(super) struct StoredUpdate {
    #[serde(flatten)]
    update: CityUpdate,
    #[serde(skip_serializing_if = "Option::is_none")]
    surge_changes: Option<Changes>,
}

/// The multiplier of each cell after the messages of a part so far.
#[derive(Default)]
pub(super) struct RecordedSurge(BTreeMap<String, i32>);

impl RecordedSurge {
    pub fn compact(&mut self, mut update: CityUpdate) -> StoredUpdate {
        if update.full {
            self.0.clear();
        }
        StoredUpdate {
            surge_changes: update.surge.take().map(|areas| self.replace(areas)),
            update,
        }
    }

    fn replace(&mut self, areas: Vec<SurgeArea>) -> Changes {
        let mut before = std::mem::take(&mut self.0);
        let mut changes = Changes::new();
        for SurgeArea { cell, surge_bp, .. } in areas {
            if before.remove(&cell) != Some(surge_bp) {
                changes.entry(surge_bp).or_default().push(cell.clone());
            }
            self.0.insert(cell, surge_bp);
        }
        for cell in before.into_keys() {
            changes.entry(ENDED).or_default().push(cell);
        }
        changes
    }

    fn apply(&mut self, changes: Changes) -> Vec<SurgeArea> {
        for (surge_bp, cells) in changes {
            self.0
                .extend(cells.into_iter().map(|cell| (cell, surge_bp)));
        }
        self.0.retain(|_, surge_bp| *surge_bp != ENDED);
        self.0
            .iter()
            .filter_map(|(cell, surge_bp)| area(cell, *surge_bp))
            .collect()
    }
}

fn area(cell: &str, surge_bp: i32) -> Option<SurgeArea> {
    let index = Cell::from_u64(u64::from_str_radix(cell, 16).ok()?).ok()?;
    Some(SurgeArea {
        cell: cell.to_owned(),
        surge_bp,
        ring: ring(index),
    })
}

/// The other fields are copied without being parsed, because a part can have 32 MB.
#[derive(Serialize, Deserialize)]
struct Part {
    updates: Vec<BTreeMap<String, Box<RawValue>>>,
}

/// Returns the part with the messages of the live map.
pub(crate) fn restore(content: Content) -> io::Result<String> {
    let mut part: Part = serde_json::from_str(&content.into_text()?)?;
    let mut surge = RecordedSurge::default();
    for update in &mut part.updates {
        if let Some(changes) = update.remove(CHANGES) {
            let areas = surge.apply(serde_json::from_str(changes.get())?);
            update.insert("surge".to_owned(), to_raw_value(&areas)?);
        }
    }
    Ok(serde_json::to_string(&part)?)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    const CELLS: [&str; 3] = ["8828308001fffff", "8828308003fffff", "8828308005fffff"];

    fn update(multipliers_bp: Option<[i32; 3]>) -> CityUpdate {
        let areas = |multipliers_bp: [i32; 3]| {
            let cells = CELLS.into_iter().zip(multipliers_bp);
            cells
                .filter(|(_, bp)| *bp > 10_000)
                .map(|(cell, bp)| area(cell, bp).unwrap())
                .collect()
        };
        CityUpdate {
            drivers: vec![0, 37_779_300, -122_419_300, 90, 1],
            surge: multipliers_bp.map(areas),
            ..CityUpdate::default()
        }
    }

    fn read(part: &Value) -> Value {
        serde_json::from_str(&restore(Content::Plain(part.to_string())).unwrap()).unwrap()
    }

    #[test]
    fn only_changed_cells_are_stored_and_all_are_read() {
        let updates = [
            Some([12_000, 12_000, 10_000]),
            None,
            Some([12_000, 10_000, 15_000]),
            Some([10_000; 3]),
        ]
        .map(update);
        let mut surge = RecordedSurge::default();
        let stored = json!({ "updates": updates.clone().map(|update| surge.compact(update)) });
        let third = &stored["updates"][2];
        assert_eq!(
            third[CHANGES],
            json!({ "0": [CELLS[1]], "15000": [CELLS[2]] })
        );
        assert_eq!(third.get("surge"), None);
        assert_eq!(read(&stored), json!({ "updates": updates }));
    }

    #[test]
    fn a_part_with_whole_surge_maps_is_read_unchanged() {
        let stored = json!({ "updates": [update(Some([12_000; 3])), update(None)] });
        assert_eq!(read(&stored), stored);
    }
}
