//! Joins ways that end at the same node, because OpenStreetMap splits rings, coasts and streets.

use std::collections::HashMap;

use hexcab_types::Point;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Directions {
    /// A line can be reversed.
    Any,
    Kept,
}

/// No line may be empty.
pub(crate) fn join(lines: Vec<Line>, directions: Directions) -> Vec<Line> {
    let mut by_end: HashMap<i64, Vec<usize>> = HashMap::new();
    for (number, line) in lines.iter().enumerate() {
        for (node, _) in [line[0], line[line.len() - 1]] {
            by_end.entry(node).or_default().push(number);
        }
    }
    let mut unused: Vec<Option<Line>> = lines.into_iter().map(Some).collect();
    let mut chains = Vec::new();
    for first in 0..unused.len() {
        let Some(mut chain) = unused[first].take() else {
            continue;
        };
        // The chain grows at its end. It is reversed once to grow at its start, and then back.
        for is_reversed in [false, true] {
            while let Some(&(end, _)) = chain.last().filter(|end| **end != chain[0]) {
                let fits = |line: &mut Line| {
                    directions == Directions::Any || (line[0].0 == end) != is_reversed
                };
                let Some(mut next) = by_end[&end].iter().find_map(|it| unused[*it].take_if(fits))
                else {
                    break;
                };
                if next[0].0 != end {
                    next.reverse();
                }
                chain.extend(&next[1..]);
            }
            chain.reverse();
        }
        chains.push(chain);
    }
    chains
}

/// Nodes with their ids, in the order of a way.
pub type Line = Vec<(i64, Point)>;
