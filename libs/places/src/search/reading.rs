//! Reads a query as one place: its name, a house number or a second street, and the street, town or
//! postcode around it. A word that is explained gives about one point. Other words give none, so
//! they never hide a result, but the result says when they contradict it.
//!
//! Importance and distance together give less than a word, so they only decide between readings
//! that are about equally exact.

use std::collections::HashMap;

use hexcab_types::Point;

use super::{
    alignment::{Alignment, Candidate},
    candidates::nearness,
};
use crate::{
    Doubt, FoundPlace, PlaceKind, Places,
    geography::{Crossing, Metres, distance_m},
    house_number::{self, House, Order},
    index::Entry,
    list::NamedPlace,
    query::{Query, WordSet, members, word_range, words_where},
    spelling::Gap,
    vocabulary,
};

const IMPORTANCE_POINTS: f32 = 0.35;
const NEARNESS_POINTS: f32 = 0.3;
/// Who types only a category wants the nearest one.
const NEAREST_OF_CATEGORY_POINTS: f32 = 0.6;
/// The share of its points that a word gives when it names the surroundings and not the place.
const SURROUNDINGS_SHARE: f32 = 0.8;
/// A place that fits a typed town less is in another one.
const FIT_MIN: f32 = 0.25;
const KNOWN_NUMBER_POINTS: f32 = 1.0;
const ESTIMATED_NUMBER_POINTS: f32 = 0.95;
const UNKNOWN_NUMBER_POINTS: f32 = 0.75;
/// For two streets with `&` or `and` between them, and without.
const ASKED_CROSSING_POINTS: f32 = 0.3;
const UNASKED_CROSSING_POINTS: f32 = -0.2;
/// Who types `Krems` means the town, and not its station of the same name.
const ONLY_TOWN_COST: f32 = 0.5;
const DOUBT_COST: f32 = 0.2;
const POSTCODE_DIGITS_MIN: usize = 4;

pub(super) struct Reading {
    pub place: FoundPlace,
    pub points: f32,
}

/// A place that explains some words of the query.
struct Draft {
    place: FoundPlace,
    name: Alignment,
    /// The words of the name and of the house number.
    explained: WordSet,
    points: f32,
}

/// The words of a query that name the surroundings of a place, and those of towns far from it.
struct Towns {
    near: WordSet,
    far: WordSet,
}

pub(super) struct Reader<'a> {
    places: &'a Places,
    query: &'a Query<'a>,
    phone: Option<Metres>,
    /// Each candidate that has a distinctive word of the query.
    aligned: Vec<(&'a Candidate<'a>, Alignment)>,
    /// The towns, postcodes and streets that can say where a place is.
    surroundings: Vec<&'a Candidate<'a>>,
    /// The words that name a town, a part of one, or a postcode.
    town_words: WordSet,
}

impl<'a> Reader<'a> {
    pub fn new(
        places: &'a Places,
        query: &'a Query<'a>,
        candidates: &'a [Candidate<'a>],
        phone: Option<Metres>,
    ) -> Self {
        let aligned: Vec<_> = candidates
            .iter()
            .filter_map(|candidate| Some((candidate, candidate.align(query, query.all())?)))
            .collect();
        let surroundings = aligned
            .iter()
            .filter(|(candidate, name)| names_surroundings(candidate, name));
        let town_words = surroundings
            .clone()
            .filter(|(candidate, name)| !is_street(candidate) && name.is_exact)
            .fold(0, |words, (_, name)| words | name.typed);
        Self {
            places,
            query,
            phone,
            surroundings: surroundings.map(|(candidate, _)| *candidate).collect(),
            town_words,
            aligned,
        }
    }

    pub fn readings(&self) -> Vec<Reading> {
        let list = &self.places.list;
        let single = self.aligned.iter().filter_map(|&(candidate, name)| {
            let mut draft = match candidate.name.entry {
                Entry::Area(number) => named(PlaceKind::Area, &list.areas[number], name),
                Entry::Place(number) => named(PlaceKind::Place, &list.places[number], name),
                Entry::Street(number) => self.street(number, name),
                Entry::Postal(_) => return None,
            };
            draft.points += IMPORTANCE_POINTS * candidate.name.importance;
            Some(draft)
        });
        single
            .chain(self.crossings())
            .filter_map(|draft| self.finish(draft))
            .collect()
    }

    fn street(&self, number: usize, name: Alignment) -> Draft {
        let list = &self.places.list;
        let street = &list.streets[number];
        let on_street = |phone| self.places.geography.nearest_on_street(list, number, phone);
        let at = self.phone.map_or(street.at, on_street);
        let mut draft = Draft::new(PlaceKind::Street, street.name.clone(), at, name);
        let Some((words, order)) = self.house_number(name.typed) else {
            return draft;
        };
        let first = words.trailing_zeros() as usize;
        let typed = &self.query.words[first..first + words.count_ones() as usize];
        let (house, own_words) = house_number::find(street, typed, order);
        let start = typed.iter().take_while(|word| **word != own_words[0]);
        let own_words = word_range(first + start.count(), own_words.len());
        let typed_number = self.query.typed(own_words);
        draft.explained |= words;
        // The 12 of `Rue Princesse Caroline 12` is not in Rue Princesse Florestine.
        if !name.is_whole && self.strangers_beside(name.typed, draft.explained) != 0 {
            return draft;
        }
        let address = |number: &str, at| {
            let name = self.places.address_name(&street.name, number);
            FoundPlace::new(PlaceKind::Address, name, at)
        };
        let (place, points) = match house {
            House::Known((number, at)) => (address(number, *at), KNOWN_NUMBER_POINTS),
            House::Estimated(at) => (
                address(&typed_number, at).with_doubt(Doubt::Estimated),
                ESTIMATED_NUMBER_POINTS,
            ),
            House::Unknown(nearest) => (
                FoundPlace::new(
                    PlaceKind::Street,
                    street.name.clone(),
                    nearest.unwrap_or(at),
                )
                .with_doubt(Doubt::UnknownNumber(typed_number)),
                UNKNOWN_NUMBER_POINTS,
            ),
        };
        draft.place = place;
        draft.points += points + self.query.weight(own_words) - 1.0;
        draft
    }

    /// The words of a house number that stands beside the name of a street, with at most light
    /// words between them.
    fn house_number(&self, street: WordSet) -> Option<(WordSet, Order)> {
        let query = self.query;
        let street_start = street.trailing_zeros() as usize;
        let street_end = (WordSet::BITS - street.leading_zeros()) as usize;
        let mut found = Vec::new();
        let mut end = 0;
        for at in members(query.numbers & !street) {
            if at < end {
                continue;
            }
            let free = (at..query.words.len()).take_while(|next| street & 1 << next == 0);
            end = at + house_number::length(&query.words[at..at + free.count()]);
            let (between, order) = if at < street_start {
                (word_range(end, street_start - end), Order::BeforeStreet)
            } else {
                let count = at.saturating_sub(street_end);
                (word_range(at - count, count), Order::AfterStreet)
            };
            // In `Valencia & 16` the number is a street.
            let is_street = query.second_streets & 1 << at.max(street_start) != 0;
            if between & !query.light == 0 && !is_street && !self.is_postcode(at, order) {
                found.push((word_range(at, end - at), order, between.count_ones()));
            }
        }
        // Other numbers are those of a flat or an hour: `at 8 in Hauptstraße 2`.
        let same_part = query.between_commas(street);
        let usual = if self.places.has_number_first {
            Order::BeforeStreet
        } else {
            Order::AfterStreet
        };
        found
            .into_iter()
            .min_by_key(|&(words, order, apart)| (words & same_part == 0, apart, order != usual))
            .map(|(words, order, _)| (words, order))
    }

    fn is_postcode(&self, at: usize, order: Order) -> bool {
        let word = &self.query.words[at];
        let digits = word.plain.len();
        match order {
            Order::BeforeStreet => digits >= 4 && self.town_words & 1 << at != 0,
            Order::AfterStreet => {
                // Brazil has `Rua Augusta, 1500`. A postcode is followed by its town.
                let is_before_word = self.query.neighbours(1 << at) & !self.query.numbers > 1 << at;
                digits >= 5
                    || (digits == 4 && self.town_words & 1 << at != 0)
                    || (digits == 4 && word.gap != Gap::Space && is_before_word)
            }
        }
    }

    /// The words that are neither explained nor a number or a town, and stand directly beside a
    /// name. They suggest that another name is meant.
    fn strangers_beside(&self, name: WordSet, explained: WordSet) -> WordSet {
        let query = self.query;
        query.neighbours(name) & !(explained | query.light | query.numbers | self.town_words)
    }

    fn crossings(&self) -> Vec<Draft> {
        let query = self.query;
        let mut drafts = Vec::new();
        // Two streets need no sign between them, so every place between two words is tried.
        for second in 1..query.words.len() {
            let before = word_range(0, second);
            let is_asked = query.second_streets & 1 << second != 0;
            let after: HashMap<usize, Alignment> = self.streets_in(!before, is_asked).collect();
            for (street, first) in self.streets_in(before, is_asked) {
                for crossing in self.places.geography.crossings(street) {
                    if let Some(other) = after.get(&crossing.other) {
                        drafts.push(self.crossing(street, crossing, both(first, *other), is_asked));
                    }
                }
            }
        }
        if query.awaits_second_street {
            for (street, name) in self.streets_in(query.all(), false) {
                let crossings = self.places.geography.crossings(street).iter();
                drafts
                    .extend(crossings.map(|crossing| self.crossing(street, crossing, name, true)));
            }
        }
        drafts
    }

    /// The streets that some of these words name.
    fn streets_in(
        &self,
        words: WordSet,
        allows_parts: bool,
    ) -> impl Iterator<Item = (usize, Alignment)> {
        self.aligned.iter().filter_map(move |(candidate, _)| {
            let Entry::Street(street) = candidate.name.entry else {
                return None;
            };
            let name = candidate.align(self.query, words)?;
            (name.is_whole || allows_parts).then_some((street, name))
        })
    }

    fn crossing(
        &self,
        street: usize,
        crossing: &Crossing,
        name: Alignment,
        is_asked: bool,
    ) -> Draft {
        let streets = &self.places.list.streets;
        let mut names = [&streets[street].name, &streets[crossing.other].name];
        if !crossing.is_own {
            names.reverse();
        }
        let text = crate::naming::crossing_name(names[0], names[1]);
        let mut draft = Draft::new(PlaceKind::Crossing, text, crossing.at, name);
        draft.points += IMPORTANCE_POINTS / 2.0;
        draft.points += if is_asked {
            ASKED_CROSSING_POINTS
        } else {
            UNASKED_CROSSING_POINTS
        };
        draft
    }

    /// Explains the other words, and adds the distance to the phone. Returns `None` if the place
    /// has too little in common with the query.
    fn finish(&self, mut draft: Draft) -> Option<Reading> {
        let query = self.query;
        let at = self.places.geography.metres(draft.place.at);
        let own_words = draft.explained;
        let Towns {
            near,
            far: elsewhere,
        } = self.explain_surroundings(&mut draft, at);
        let name = draft.name;
        let unexplained = query.distinctive() & !draft.explained & !self.town_words;
        if self.has_only_town_or_number(&draft, unexplained) {
            return None;
        }
        let is_area = draft.place.kind == PlaceKind::Area;
        let strangers = if is_area || name.category_word.is_some() {
            query.between_commas(unexplained) & !draft.explained & !self.town_words
        } else if query.second_streets != 0 && draft.place.kind == PlaceKind::Street {
            unexplained & query.between_commas(name.typed)
        } else {
            self.strangers_beside(name.typed, draft.explained)
        };
        let other_types = query.neighbours(name.typed) & query.street_types & !draft.explained;
        let doubted = strangers | other_types | if is_area { 0 } else { elsewhere };
        if doubted != 0 {
            draft.place.doubt = Some(Doubt::UnknownWords(query.typed(doubted)));
            draft.points -= DOUBT_COST;
        }
        // These words can be a note, so they cost no points.
        let foreign = self.foreign_words(&draft, own_words, near);
        if foreign != 0 {
            draft.place.doubt = Some(Doubt::UnknownWords(query.typed(doubted | foreign)));
        }
        if draft.place.kind == PlaceKind::Place && name.typed & !self.town_words == 0 {
            draft.points -= ONLY_TOWN_COST;
        }
        let nearness_points = if name.category_word.is_some() && unexplained == 0 {
            NEAREST_OF_CATEGORY_POINTS
        } else {
            NEARNESS_POINTS
        };
        let nearness = self.phone.map_or(0.0, |it| nearness(distance_m(it, at)));
        Some(Reading {
            place: draft.place,
            points: draft.points + nearness_points * nearness,
        })
    }

    /// The words that may name a town, a postcode or a street that the map lacks. `near` has those
    /// of towns and streets around the place.
    fn foreign_words(&self, draft: &Draft, own_words: WordSet, near: WordSet) -> WordSet {
        let query = self.query;
        let unexplained = query.distinctive() & !draft.explained;
        let words = unexplained
            & !query.numbers
            & !words_where(&query.words, |word| vocabulary::is_region(&word.plain));
        let before = word_range(0, own_words.trailing_zeros() as usize);
        // `Hotel Post, 2 Dock Road` is that house, but `300 Pasteur Dr, Stanford` is not Stanford Street.
        let is_exact = matches!(draft.place.kind, PlaceKind::Address | PlaceKind::Crossing);
        let leading = if is_exact { 0 } else { words & before };
        let trailing = if near == 0 {
            let postcodes = words_where(&query.words, |word| {
                word.is_number() && word.plain.len() >= POSTCODE_DIGITS_MIN
            });
            words | (unexplained & postcodes)
        } else {
            // `South San Francisco` and `San Mateo` are not San Francisco.
            words & query.neighbours(near)
        };
        leading | (trailing & !before)
    }

    /// `Mozartstraße 12, 3500 Krems` is neither `Postamt 3500 Krems` nor `12th Street`.
    fn has_only_town_or_number(&self, draft: &Draft, unexplained: WordSet) -> bool {
        let query = self.query;
        let typed = draft.name.typed & query.distinctive() & !query.numbers;
        if typed & !self.town_words != 0 {
            return false;
        }
        match draft.place.kind {
            PlaceKind::Area => false,
            PlaceKind::Place => query.distinctive() & !draft.name.typed & !self.town_words != 0,
            // A village without street names is also the name of a street.
            PlaceKind::Street | PlaceKind::Crossing | PlaceKind::Address => {
                unexplained != 0 && (typed == 0 || !draft.name.is_whole || !draft.name.is_exact)
            }
        }
    }

    /// Adds the points for typed towns, postcodes and streets around the place.
    fn explain_surroundings(&self, draft: &mut Draft, at: Metres) -> Towns {
        let Places {
            list, geography, ..
        } = self.places;
        let is_place = draft.place.kind == PlaceKind::Place;
        let mut near = 0;
        let mut far = 0;
        while self.query.distinctive() & !draft.explained != 0 {
            let best = self
                .surroundings
                .iter()
                .filter(|candidate| is_place || !is_street(candidate))
                .filter_map(|candidate| {
                    let name = candidate.align(self.query, !draft.explained)?;
                    let fit = names_surroundings(candidate, &name)
                        .then(|| geography.fit(list, candidate.name.entry, at))?;
                    (fit >= FIT_MIN || !is_street(candidate)).then_some((name, fit))
                })
                .max_by(|a, b| (a.0.points * a.1).total_cmp(&(b.0.points * b.1)));
            let Some((name, fit)) = best else {
                break;
            };
            draft.explained |= name.typed;
            draft.points += SURROUNDINGS_SHARE * name.points * fit;
            if fit >= FIT_MIN {
                near |= name.typed;
            } else if name.is_exact {
                far |= name.typed;
            }
        }
        // A postcode that fits outweighs the name of a town whose middle is far away.
        Towns {
            near,
            far: if near == 0 { far } else { 0 },
        }
    }
}

impl Draft {
    const fn new(kind: PlaceKind, text: String, at: Point, name: Alignment) -> Self {
        Self {
            place: FoundPlace::new(kind, text, at),
            name,
            explained: name.typed,
            points: name.points,
        }
    }
}

fn named(kind: PlaceKind, place: &NamedPlace, name: Alignment) -> Draft {
    // A place without a name is called what the user calls it, and so in their language.
    let text = match name.category_word {
        Some(word) if place.name.is_empty() => word,
        Some(_) | None => &place.name,
    };
    let mut draft = Draft::new(kind, text.to_owned(), place.at, name);
    draft.place.category = Some(place.category.clone()).filter(|it| !it.is_empty());
    draft
}

const fn is_street(candidate: &Candidate<'_>) -> bool {
    matches!(candidate.name.entry, Entry::Street(_))
}

/// A town needs only its first word: `Krems` is Krems an der Donau.
const fn names_surroundings(candidate: &Candidate<'_>, name: &Alignment) -> bool {
    match candidate.name.entry {
        Entry::Area(_) | Entry::Postal(_) => name.is_whole || (name.own & 1 != 0 && name.is_exact),
        Entry::Street(_) => name.is_whole,
        Entry::Place(_) => false,
    }
}

/// The names of two streets as one.
const fn both(first: Alignment, second: Alignment) -> Alignment {
    Alignment {
        typed: first.typed | second.typed,
        points: first.points + second.points,
        is_whole: first.is_whole && second.is_whole,
        is_exact: first.is_exact && second.is_exact,
        ..first
    }
}
