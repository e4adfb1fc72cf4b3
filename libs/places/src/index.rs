//! The names of a city, each with the terms by which it is found.
//!
//! - [`keys`]: the terms of a name
//! - [`dictionary`]: all terms, and those that are similar to a word

pub(crate) mod dictionary;
pub(crate) mod keys;

use std::{collections::HashMap, ops::Range};

use crate::{
    category,
    geography::{Geography, Metres},
    list::{NamedPlace, PlaceList},
    query::WordSet,
};
use dictionary::{Dictionary, TermId};
use keys::{Key, NameWords};

/// What a name belongs to, with its index in the [`PlaceList`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Entry {
    Area(usize),
    Place(usize),
    Street(usize),
    Postal(usize),
}

#[derive(Debug)]
pub(crate) struct Name {
    pub entry: Entry,
    /// False for an old name, an abbreviation, or a name in another language.
    pub is_main: bool,
    pub at: Metres,
    /// From 0 to about 1.
    pub importance: f32,
    /// The words by which people recognise it.
    pub distinctive: WordSet,
    /// The words that people often leave out, such as `Street`, `Hotel` and the name of the town.
    pub optional: WordSet,
    keys: Range<u32>,
}

#[derive(Debug)]
pub(crate) struct Index {
    pub names: Vec<Name>,
    pub dictionary: Dictionary,
    keys: Vec<Key<TermId>>,
    /// The names with term `t` are `postings[first_posting[t]..first_posting[t + 1]]`.
    postings: Vec<u32>,
    first_posting: Vec<u32>,
}

impl Index {
    pub fn new(list: &PlaceList, geography: &Geography) -> Self {
        let mut builder = Builder::default();
        let towns = keys::town_words(list);
        let mut add = |entry, at, importance, names: &mut dyn Iterator<Item = NameWords>| {
            for (number, words) in names.enumerate() {
                let name = Name {
                    entry,
                    is_main: number == 0,
                    at: geography.metres(at),
                    importance,
                    distinctive: words.distinctive(),
                    optional: words.optional,
                    keys: 0..0,
                };
                builder.add(name, words.keys);
            }
        };
        for (number, area) in list.areas.iter().enumerate() {
            let mut names = area.names().map(NameWords::new);
            add(Entry::Area(number), area.at, importance(area), &mut names);
        }
        for (number, place) in list.places.iter().enumerate() {
            let words = |name| NameWords::for_place(name, &place.category, &towns);
            let mut names = place.names().map(words);
            add(
                Entry::Place(number),
                place.at,
                importance(place),
                &mut names,
            );
        }
        for (number, street) in list.streets.iter().enumerate() {
            // 0.4 for 100 m, 0.8 for 10 km.
            let importance = (street.length_m.max(30) as f32).log10() / 5.0;
            let mut names = street.names().map(NameWords::new);
            add(Entry::Street(number), street.at, importance, &mut names);
        }
        for (number, postal) in list.postal_areas.iter().enumerate() {
            if let Some(at) = postal.points.get(postal.points.len() / 2) {
                let mut names = [NameWords::new(&postal.name)].into_iter();
                add(Entry::Postal(number), *at, 1.0, &mut names);
            }
        }
        builder.finish()
    }

    pub fn keys(&self, name: &Name) -> &[Key<TermId>] {
        &self.keys[name.keys.start as usize..name.keys.end as usize]
    }

    /// The indices of the names that have a term.
    pub fn names_with(&self, term: TermId) -> &[u32] {
        let term = term as usize;
        &self.postings[self.first_posting[term] as usize..self.first_posting[term + 1] as usize]
    }
}

/// Of two places of one category, the larger one is more often meant, and one with a name.
fn importance(place: &NamedPlace) -> f32 {
    let size = (place.size_m.clamp(30, 1_000) as f32 / 30.0).log10();
    f32::from(category::importance(&place.category)) / 100.0
        + 0.15 * size
        + 0.3 * f32::from(place.has_iata_code())
        - 0.2 * f32::from(place.name.is_empty())
}

#[derive(Default)]
struct Builder {
    names: Vec<Name>,
    keys: Vec<Key<TermId>>,
    /// The terms, numbered in the order in which they came.
    terms: HashMap<String, TermId>,
}

impl Builder {
    fn add(&mut self, name: Name, keys: Vec<Key<String>>) {
        let first = self.keys.len() as u32;
        for key in keys {
            let next = self.terms.len() as TermId;
            let key = key.map_term(|term| *self.terms.entry(term).or_insert(next));
            self.keys.push(key);
        }
        let keys = first..self.keys.len() as u32;
        self.names.push(Name { keys, ..name });
    }

    fn finish(mut self) -> Index {
        let mut terms: Vec<(String, TermId)> = self.terms.into_iter().collect();
        terms.sort_unstable();
        let mut sorted_id = vec![0; terms.len()];
        for (id, (_, unsorted)) in (0..).zip(&terms) {
            sorted_id[*unsorted as usize] = id;
        }
        for key in &mut self.keys {
            key.term = sorted_id[key.term as usize];
        }
        let mut pairs: Vec<(TermId, u32)> = (0..)
            .zip(&self.names)
            .flat_map(|(number, name)| name.keys.clone().map(move |key| (key, number)))
            .map(|(key, number)| (self.keys[key as usize].term, number))
            .collect();
        pairs.sort_unstable();
        pairs.dedup();
        Index {
            first_posting: (0..=terms.len() as TermId)
                .map(|term| pairs.partition_point(|(own, _)| *own < term) as u32)
                .collect(),
            postings: pairs.iter().map(|(_, name)| *name).collect(),
            dictionary: Dictionary::new(terms.into_iter().map(|(term, _)| term)),
            names: self.names,
            keys: self.keys,
        }
    }
}
