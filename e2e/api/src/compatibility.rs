//! The rules for public Rust items: nothing is removed or changed, only certain released types
//! grow, and a new type has room to grow.

use std::collections::BTreeSet;

use crate::items::{EXHAUSTIVE, Items, REEXPORTS, REQUIRES, SAME_AS};

/// A released type may grow only if both texts name it. One from the protos needs only the notes.
#[derive(Default)]
pub(crate) struct Exceptions<'a> {
    /// A path on each line.
    pub growing: &'a str,
    /// The section of the release notes for this version, with paths in backticks.
    pub notes: &'a str,
}

pub(crate) struct Comparison {
    /// A description of each broken rule.
    pub breaks: Vec<String>,
    /// One path of each type that has grown under an exception.
    pub excused: BTreeSet<String>,
}

pub(crate) fn compare(
    released: &Items,
    present: &Items,
    exceptions: &Exceptions<'_>,
) -> Comparison {
    let growing = all_paths(present, exceptions.growing.lines());
    let announced = all_paths(present, exceptions.notes.split('`'));
    let mut breaks = Vec::new();
    let mut excused = BTreeSet::new();
    for (path, before) in released {
        // An item that was released as a re-export is checked in its own crate.
        let mut homes = reexported(present, path);
        if homes.is_empty() || before.iter().any(|fact| fact.starts_with("pub use ")) {
            homes = vec![path.clone()];
        }
        let now: BTreeSet<String> = homes
            .iter()
            .filter_map(|home| present.get(home))
            .flatten()
            .cloned()
            .collect();
        if now.is_empty() {
            breaks.push(format!("{path} was removed; restore it"));
            continue;
        }
        let mut gained: Vec<&str> = now
            .difference(before)
            .filter_map(|fact| fact.strip_prefix(REQUIRES))
            .collect();
        for fact in before.difference(&now).filter(|it| is_loss(it, &now)) {
            if is_list_of_variants(fact) && now.iter().any(|it| is_list_of_variants(it)) {
                gained.push("ALL[..]");
            } else {
                breaks.push(format!("{path} has lost `{fact}`; restore it"));
            }
        }
        if gained.is_empty() {
            continue;
        }
        let growth = format!("{path} has gained `{}`", gained.join("`, `"));
        if !growing.contains(path) && !is_generated(path) {
            breaks.push(format!("{growth}, but may not grow; add a type beside it"));
        } else if announced.contains(path) {
            excused.extend(all_paths(present, [path.as_str()]).pop_first());
        } else {
            breaks.push(format!(
                "{growth}; name its whole path in this version's release notes"
            ));
        }
    }
    breaks.extend(new_exhaustive_types(released, present));
    Comparison { breaks, excused }
}

fn new_exhaustive_types(released: &Items, present: &Items) -> Vec<String> {
    let known = all_paths(present, released.keys().map(String::as_str));
    present
        .iter()
        .filter(|(path, facts)| {
            facts.contains(EXHAUSTIVE) && !known.contains(*path) && !is_generated(path)
        })
        .map(|(path, _)| {
            format!("{path} is new and cannot grow; make it `pub(crate)` or `#[non_exhaustive]`")
        })
        .collect()
}

/// Whether a program can notice that this fact is missing from the item's present facts.
fn is_loss(fact: &str, now: &BTreeSet<String>) -> bool {
    // No program can tell whether a struct's private field has a name.
    let has_named_its_field = fact.strip_suffix("(_)").is_some_and(|it| now.contains(it));
    let is_derived = [REQUIRES, REEXPORTS, SAME_AS]
        .iter()
        .any(|kind| fact.starts_with(kind));
    !has_named_its_field && !is_derived
}

/// These paths, and the others that re-exports give the same types.
fn all_paths<'a>(present: &Items, paths: impl IntoIterator<Item = &'a str>) -> BTreeSet<String> {
    let mut all = BTreeSet::new();
    for path in paths {
        for home in reexported(present, path)
            .into_iter()
            .chain([path.to_owned()])
        {
            let facts = present.get(&home).into_iter().flatten();
            all.extend(facts.filter_map(|fact| Some(fact.strip_prefix(SAME_AS)?.to_owned())));
            all.insert(home);
        }
    }
    all
}

/// The item's paths in other crates, if it or one of its modules is re-exported from there. A
/// module and a function can share a path.
fn reexported(present: &Items, path: &str) -> Vec<String> {
    let mut homes = Vec::new();
    for end in path
        .match_indices("::")
        .map(|(end, _)| end)
        .chain([path.len()])
    {
        let (outer, rest) = path.split_at(end);
        let facts = present.get(outer).into_iter().flatten();
        for source in facts.filter_map(|fact| fact.strip_prefix(REEXPORTS)) {
            homes.push(format!("{source}{rest}"));
            // The source can be relative to the module, and a re-export itself.
            if let (Some((module, _)), "") = (outer.rsplit_once("::"), rest)
                && source.contains("::")
            {
                homes.extend(reexported(present, &format!("{module}::{source}")));
            }
        }
    }
    homes
}

/// Its length grows with the enum.
fn is_list_of_variants(fact: &str) -> bool {
    fact.contains("::ALL: [Self; ")
}

/// prost generates exhaustive types. The crate's modules without a version are written by hand.
fn is_generated(path: &str) -> bool {
    path.starts_with("hexcab_proto::") && path.split("::").nth(2) == Some("v1")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{items, rustdoc::Library};

    const RELEASED: &str = "
        pub struct Fare { pub minor: i64 }
        impl Fare { pub fn add(&self, tip: u32) -> Fare { todo!() } }
        #[derive(Clone)] pub struct Meter { ticks: u8 }
        pub enum Event { Started, Ended { fare: Fare } }
        pub trait Store { fn get(&self); }
    ";

    fn breaks(released: &Items, present: &Items) -> Vec<String> {
        compare(released, present, &Exceptions::default()).breaks
    }

    fn items_of(code: &str) -> Items {
        let folder = tempfile::tempdir().unwrap();
        let library = Library {
            name: "cab".to_owned(),
            source: folder.path().join("lib.rs"),
            output: folder.path().to_owned(),
            ..Library::default()
        };
        std::fs::write(&library.source, code).unwrap();
        items::read(&library.document().unwrap()).unwrap()
    }

    #[test]
    fn each_change_that_breaks_a_program_is_named() {
        let released = items_of(RELEASED);
        for (from, to, expected) in [
            ("pub trait", "trait", "cab::Store was removed"),
            ("pub fn add", "fn add", "cab::Fare has lost"),
            ("tip: u32", "tip: u64", "cab::Fare has lost"),
            ("i64", "i64, pub tax: i64", "cab::Fare has gained `tax`"),
            ("i64", "i64, tax: i64", "cab::Fare has lost `exhaustive`"),
            ("Started,", "Started, Paid,", "cab::Event has gained `Paid`"),
            ("fare: Fare", "fare: Fare, at: u8", "Ended has gained `at`"),
            ("pub enum", "#[non_exhaustive] pub enum", "Event has lost"),
            ("fn get", "fn put(); fn get", "cab::Store has gained `put`"),
            ("#[derive(Clone)]", "", "lost `impl Clone for Meter`"),
            (
                "ticks: u8",
                "ticks: *const u8",
                "lost `impl Send for Meter`",
            ),
            (
                "pub trait",
                "pub enum Tip { A } pub trait",
                "cab::Tip is new",
            ),
        ] {
            let found = breaks(&released, &items_of(&RELEASED.replace(from, to)));
            assert!(found.concat().contains(expected), "{to}: {found:?}");
        }
    }

    #[test]
    fn the_notation_of_a_newer_compiler_breaks_nothing() {
        let released = items::parse(
            "cab::Page\timpl<T> StructuralPartialEq for Page<T>\n\
             cab::run\tpub fn run() -> Infallible",
        );
        let present =
            items_of("#[derive(PartialEq)] pub struct Page<T>(T); pub fn run() -> ! { loop {} }");
        assert_eq!(breaks(&released, &present), [""; 0]);
    }

    #[test]
    fn an_item_that_has_moved_to_another_crate_is_checked_there() {
        let released = items::parse("cab::fare::Fare\texhaustive\ncab::fare::Fare\tpub fn add()");
        let moved = "cab::fare\tre-exports meter::fare\nmeter::fare::Fare\texhaustive";
        let whole = items::parse(&format!("{moved}\nmeter::fare::Fare\tpub fn add()"));
        assert!(breaks(&released, &whole).is_empty());
        assert!(breaks(&released, &items::parse(moved))[0].contains("has lost"));
    }

    #[test]
    fn a_re_export_of_a_re_export_is_followed() {
        let released = items::parse("cab::plan\tpub mod plan\ncab::plan\tpub fn plan()");
        let moved = "cab::plan\tre-exports meter::plan\ncab::plan\tre-exports plan::plan\n\
                     meter::plan\tpub mod plan";
        let whole = items::parse(&format!("{moved}\nmeter::plan::plan\tpub fn plan()"));
        assert!(breaks(&released, &whole).is_empty());
        assert!(breaks(&released, &items::parse(moved))[0].contains("has lost"));
    }

    #[test]
    fn only_a_private_field_may_get_a_name() {
        let named = items_of("pub struct Seat { row: u8 }");
        assert!(breaks(&items_of("pub struct Seat(u8);"), &named).is_empty());
        assert!(!breaks(&items_of("pub struct Seat(pub u8);"), &named).is_empty());
    }

    #[test]
    fn additions_moves_and_announced_growth_are_compatible() {
        let changed = RELEASED
            .replace("pub fn add(&self, tip", "pub const fn add(&self, gratuity")
            .replace("ticks: u8", "ticks: u16, pub rate: u8")
            .replace("fn get(&self);", "fn get(&self) {} fn put(&self) {}")
            .replace("Started,", "Started, Paid,");
        let present = items_of(&format!(
            "pub mod ride {{ {changed} }} pub use ride::*; #[non_exhaustive] pub enum Tip {{ A }}"
        ));
        let exceptions = Exceptions {
            growing: "cab::Event",
            notes: "`cab::Event` has grown",
        };
        let found = compare(&items_of(RELEASED), &present, &exceptions).breaks;
        assert!(found.is_empty(), "{found:?}");
    }

    #[test]
    fn a_type_grows_only_if_the_list_and_the_notes_have_one_of_its_whole_paths() {
        let code = "pub mod trip { pub enum Event { Started } } pub use trip::Event;
                    pub mod payment { pub enum Event { Held } }";
        let released = items_of(code);
        let present = items_of(&code.replace("Started", "Started, Ended"));
        for (growing, notes, expected) in [
            ("", "`cab::trip::Event`", "may not grow"),
            ("cab::payment::Event", "`cab::trip::Event`", "may not grow"),
            ("cab::trip::Event", "`cab::payment::Event`", "release notes"),
        ] {
            let found = compare(&released, &present, &Exceptions { growing, notes }).breaks;
            assert!(found.concat().contains(expected), "{growing}: {found:?}");
        }
        let exceptions = Exceptions {
            growing: "cab::trip::Event",
            notes: "`cab::Event`",
        };
        let comparison = compare(&released, &present, &exceptions);
        assert_eq!(comparison.breaks, [""; 0]);
        assert_eq!(comparison.excused.len(), 1);
    }

    #[test]
    fn the_notes_alone_excuse_only_types_from_the_protos() {
        for (path, is_excused) in [
            ("hexcab_proto::trip::v1::Trip", true),
            ("hexcab_proto::convert::FieldError", false),
        ] {
            let released = items::parse(&format!("{path}\texhaustive"));
            let present = items::parse(&format!("{path}\texhaustive\n{path}\trequires tip"));
            let exceptions = Exceptions {
                growing: "",
                notes: &format!("`{path}`"),
            };
            for before in [&released, &Items::new()] {
                let found = compare(before, &present, &exceptions).breaks;
                assert_eq!(found.is_empty(), is_excused, "{path}: {found:?}");
            }
            assert!(!breaks(&released, &present).is_empty());
        }
    }
}
