//! The rules for public items: nothing is removed or changed, a released type grows only if the
//! release notes name it, and a new type has room to grow.

use std::collections::BTreeSet;

use crate::items::{EXHAUSTIVE, Items, REEXPORTS, REQUIRES};

/// Released structs that are aliases of a type with all their abilities. The gateway's test
/// `released` compiles their uses.
const ALIASES: [&str; 1] = ["hexcab_gateway::callers::quote_token::QuoteToken"];
/// prost generates exhaustive types.
const GENERATED: &str = "hexcab_proto::";

/// Describes each broken rule. `notes` is the section of the release notes for this version.
pub(crate) fn breaks(released: &Items, present: &Items, notes: &str) -> Vec<String> {
    let is_announced = |path: &str| notes.split('`').any(|named| is_same_type(named, path));
    let mut breaks = Vec::new();
    let mut moved = BTreeSet::new();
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
        moved.extend(homes);
        if now.is_empty() {
            breaks.push(format!("{path} was removed; restore it"));
            continue;
        }
        if !ALIASES.contains(&path.as_str()) {
            let lost = before
                .difference(&now)
                // No program can tell whether a struct's private field has a name.
                .filter(|it| !it.strip_suffix("(_)").is_some_and(|it| now.contains(it)))
                .filter(|it| !it.starts_with(REQUIRES) && !it.starts_with(REEXPORTS))
                .filter(|it| {
                    !(is_announced(path)
                        && is_list_of_variants(it)
                        && now.iter().any(|it| is_list_of_variants(it)))
                });
            breaks.extend(lost.map(|fact| format!("{path} has lost `{fact}`; restore it")));
        }
        for member in now
            .difference(before)
            .filter_map(|it| it.strip_prefix(REQUIRES))
        {
            if !is_announced(path) {
                breaks.push(format!(
                    "{path} has gained `{member}`; add a type beside it, or name it in the release \
                     notes if it mirrors a format that must grow"
                ));
            }
        }
    }
    for (path, facts) in present {
        if facts.contains(EXHAUSTIVE)
            && !released.contains_key(path)
            && !moved.contains(path)
            && !path.starts_with(GENERATED)
            && !is_announced(path)
            && !released
                .keys()
                .any(|old| is_same_type(old, path) && present.get(old) == Some(facts))
        {
            breaks.push(format!(
                "{path} is new and cannot grow; make it `pub(crate)` or `#[non_exhaustive]`"
            ));
        }
    }
    breaks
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

/// Compares crate and name, because re-exports give a type several paths.
fn is_same_type(a: &str, b: &str) -> bool {
    a.split("::").next() == b.split("::").next() && a.rsplit("::").next() == b.rsplit("::").next()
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
            let found = breaks(&released, &items_of(&RELEASED.replace(from, to)), "");
            assert!(found.concat().contains(expected), "{to}: {found:?}");
        }
    }

    #[test]
    fn an_item_that_has_moved_to_another_crate_is_checked_there() {
        let released = items::parse("cab::fare::Fare\texhaustive\ncab::fare::Fare\tpub fn add()");
        let moved = "cab::fare\tre-exports meter::fare\nmeter::fare::Fare\texhaustive";
        let whole = items::parse(&format!("{moved}\nmeter::fare::Fare\tpub fn add()"));
        assert!(breaks(&released, &whole, "").is_empty());
        assert!(breaks(&released, &items::parse(moved), "")[0].contains("has lost"));
    }

    #[test]
    fn a_re_export_of_a_re_export_is_followed() {
        let released = items::parse("cab::plan\tpub mod plan\ncab::plan\tpub fn plan()");
        let moved = "cab::plan\tre-exports meter::plan\ncab::plan\tre-exports plan::plan\n\
                     meter::plan\tpub mod plan";
        let whole = items::parse(&format!("{moved}\nmeter::plan::plan\tpub fn plan()"));
        assert!(breaks(&released, &whole, "").is_empty());
        assert!(breaks(&released, &items::parse(moved), "")[0].contains("has lost"));
    }

    #[test]
    fn only_a_private_field_may_get_a_name() {
        let named = items_of("pub struct Seat { row: u8 }");
        assert!(breaks(&items_of("pub struct Seat(u8);"), &named, "").is_empty());
        assert!(!breaks(&items_of("pub struct Seat(pub u8);"), &named, "").is_empty());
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
        let found = breaks(&items_of(RELEASED), &present, "`cab::Event` has grown");
        assert!(found.is_empty(), "{found:?}");
    }
}
