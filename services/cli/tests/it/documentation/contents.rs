//! Every page can be reached: from the contents, and by the paths that releases print.

use hexcab_testkit::documentation::{pages, repository};

use super::assert_none;

/// Released versions name these pages of `docs` in their messages, or in files that they write.
const RELEASED_PAGES: [&str; 15] = [
    "archiving",
    "backup",
    "books",
    "cities",
    "city-toml",
    "compose",
    "dispatch-quality",
    "notifications",
    "processor",
    "reliability",
    "report",
    "server",
    "sign-in",
    "tariffs",
    "upgrades",
];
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
        .filter(|name| !RELEASED_PAGES.contains(&name.trim_end_matches(".md")))
        .filter(|name| !COLLECTIONS.iter().any(|it| name.starts_with(it)))
        .map(|name| format!("docs/SUMMARY.md lacks {name}"));
    assert_none(missing.collect());
}

#[test]
fn a_page_that_a_release_names_links_to_its_successor() {
    for name in RELEASED_PAGES {
        let page = std::fs::read_to_string(repository().join(format!("docs/{name}.md"))).unwrap();
        assert!(page.starts_with("This page has moved to ["), "{name}");
    }
}
