//! Every page can be reached from the contents.

use hexcab_testkit::documentation::{pages, repository};

use super::assert_none;

/// The site lists the pages of these directories below their index.
const COLLECTIONS: [&str; 3] = ["adr/", "api/", "runbooks/"];

#[test]
fn the_contents_list_every_page() {
    let contents = std::fs::read_to_string(repository().join("docs/SUMMARY.md")).unwrap();
    let pages = pages();
    let missing = pages
        .iter()
        .filter_map(|page| page.name.strip_prefix("docs/"))
        .filter(|name| *name != "SUMMARY.md" && !contents.contains(&format!("({name})")))
        .filter(|name| !COLLECTIONS.iter().any(|it| name.starts_with(it)))
        .map(|name| format!("docs/SUMMARY.md lacks {name}"));
    assert_none(missing.collect());
}
