//! Searches in the built-in places of San Francisco, as people type them.
#![allow(clippy::unwrap_used, reason = "a test's helpers fail as the test does")]

use hexcab_places::{Doubt, PlaceKind, Places};
use hexcab_types::Point;

/// Two blocks from Union Square.
fn downtown() -> Option<Point> {
    Point::from_degrees(37.785, -122.41).ok()
}

#[test]
fn the_first_place_is_the_one_that_people_mean() {
    let places = Places::load("sf").unwrap().0.unwrap();
    for (typed, expected) in [
        ("market", "Market Street"),
        ("geary blvd", "Geary Boulevard"),
        // People mix up the kinds of streets.
        ("geary ave", "Geary Street"),
        ("third st", "3rd Street"),
        ("ofarrell", "O'Farrell Street"),
        ("francois blvd", "Terry A. François Boulevard"),
        ("16th and valencai", "16th Street & Valencia Street"),
        ("market 5th", "Market Street & 5th Street"),
        ("valencia & 16", "16th Street & Valencia Street"),
        ("golden gate brige", "Golden Gate Bridge"),
        ("union sq", "Union Square"),
        ("city hall", "San Francisco City Hall"),
        ("general hospital", "San Francisco General Hospital"),
        ("4th king", "San Francisco 4th & King Street"),
        ("ferry building", "San Francisco Ferry Building"),
        (
            "895 Valencia St, San Francisco, CA 94110",
            "895 Valencia Street",
        ),
        ("2400 Mission St, San Francisco", "2400 Mission Street"),
        ("1500 S Van Ness", "1500 South Van Ness Avenue"),
        ("500 broadway", "500 Broadway"),
    ] {
        let found = places.search(typed, downtown(), 5);
        let names: Vec<&str> = found.iter().map(|place| place.name.as_str()).collect();
        assert_eq!(names.first(), Some(&expected), "{typed}: {names:?}");
    }
}

#[test]
fn a_position_has_an_address() {
    let places = Places::load("sf").unwrap().0.unwrap();
    let at = Point::from_degrees(37.76492, -122.42191).unwrap();
    let found = places.nearest(at).unwrap();
    assert_eq!(found.kind, PlaceKind::Crossing);
    assert_eq!(found.name, "16th Street & Valencia Street");
    assert_eq!(found.area.as_deref(), Some("Mission District"));
}

/// Apps preselect the first place, unless it has one of these doubts.
fn preselected(places: &Places, typed: &str) -> Option<String> {
    let first = places.search(typed, downtown(), 5).into_iter().next()?;
    let is_doubted = matches!(
        first.doubt,
        Some(Doubt::UnknownNumber(_) | Doubt::UnknownWords(_))
    );
    (!is_doubted).then_some(first.name)
}

#[test]
fn an_address_in_another_town_is_not_preselected() {
    let places = Places::load("sf").unwrap().0.unwrap();
    let addresses: Vec<&str> = include_str!("neighbouring-towns.txt")
        .lines()
        .filter(|line| !line.starts_with('#'))
        .collect();
    let wrong: Vec<_> = addresses
        .iter()
        .filter_map(|typed| Some((typed, preselected(&places, typed)?)))
        .collect();
    assert_eq!(addresses.len(), 100);
    assert!(wrong.len() <= 2, "{wrong:#?}");
}

#[test]
fn an_address_in_the_city_and_the_airport_are_preselected() {
    let places = Places::load("sf").unwrap().0.unwrap();
    for (typed, expected) in [
        (
            "2600 22nd Ave Apt 4, San Francisco, CA 94116, USA",
            "2600 22nd Avenue",
        ),
        ("800 Irving Street, SF", "800 Irving Street"),
        ("895 Valencia St, San Fran", "895 Valencia Street"),
        (
            "895 Valencia St, back door, San Francisco",
            "895 Valencia Street",
        ),
        ("SFO", "San Francisco International Airport"),
        ("airport", "San Francisco International Airport"),
    ] {
        assert_eq!(
            preselected(&places, typed).as_deref(),
            Some(expected),
            "{typed}"
        );
    }
}
