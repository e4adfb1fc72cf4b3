//! Collects the licence texts of all parts, and the credits of the data. A part without a text is
//! an error.

use std::{
    collections::BTreeMap,
    fmt::Write as _,
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, bail};

use super::{parts::Part, read};

/// Has the standard texts of licences, and the notices of parts that are published without one.
const OUR_TEXTS: &str = "infra/package/licences";
const CITY_PAGE: &str = "infra/cities/sf/README.md";
const CITY_CREDITS: &str = "\n## Sources and terms\n";
/// How the names of files and folders with licence texts begin, in lower case.
const NAMES: [&str; 6] = [
    "license",
    "licence",
    "copying",
    "copyright",
    "notice",
    "unlicense",
];
/// Folders whose code is not linked, or is another part.
const NOT_LINKED: [&str; 5] = ["contrib", "debian", "node_modules", "packaging", "tests"];

/// Lists the parts, and then each different text once, with the parts that have it.
pub fn render(root: &Path, parts: &[Part]) -> anyhow::Result<String> {
    let mut page = "The program hexcab contains these Rust crates and npm packages, unchanged.\n\
                    Their licence texts follow the list.\n\n"
        .to_owned();
    let mut users: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for part in parts {
        let name = format!("{} {}", part.name, part.version);
        writeln!(page, "{name} | {} | {}", part.licence, part.repository)?;
        for (file, text) in texts(root, part)? {
            let same_text = users.entry(text.trim_matches('\n').to_owned()).or_default();
            same_text.push(format!("{name}: {}", file.display()));
        }
    }
    let line = "=".repeat(100);
    for (text, users) in users {
        writeln!(page, "\n{line}\n{}\n{line}\n{text}", users.join("\n"))?;
    }
    Ok(page)
}

/// The credits of the data in the program.
pub fn data(root: &Path) -> anyhow::Result<String> {
    let page = read(&root.join(CITY_PAGE))?;
    let credits = page
        .split_once(CITY_CREDITS)
        .and_then(|(_, rest)| rest.split("\n## ").next())
        .with_context(|| format!("{CITY_PAGE} has no heading {:?}", CITY_CREDITS.trim()))?;
    Ok(read(&root.join(OUR_TEXTS).join("data.txt"))? + credits)
}

/// The texts of a part with their files, including those of the C libraries in its folders.
fn texts(root: &Path, part: &Part) -> anyhow::Result<BTreeMap<PathBuf, String>> {
    let mut texts = BTreeMap::new();
    let mut has_own_text = false;
    let mut open = vec![PathBuf::new()];
    while let Some(folder) = open.pop() {
        let entries = fs::read_dir(part.folder.join(&folder))
            .with_context(|| format!("cannot read {}", part.folder.display()))?;
        for entry in entries {
            let path = folder.join(entry?.file_name());
            if part.folder.join(&path).is_dir() {
                if !NOT_LINKED.iter().any(|name| path.ends_with(name)) {
                    open.push(path);
                }
            } else if is_licence(part, &path) {
                has_own_text |= folder.as_os_str().is_empty() || folder == Path::new("LICENSES");
                let text = read(&part.folder.join(&path))?;
                texts.insert(path, text);
            }
        }
    }
    if !has_own_text {
        texts.insert("standard text".into(), standard_text(root, part)?);
    }
    Ok(texts)
}

/// Whether the file has a name such as `LICENSE-MIT` or `MPL-2.0.txt`.
fn is_licence(part: &Part, file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let is_code = [".rs", ".js", ".ts"].iter().any(|end| name.ends_with(end));
    let has_usual_name = NAMES
        .iter()
        .any(|start| name.to_lowercase().starts_with(start));
    let is_named_as_licence = name
        .strip_suffix(".txt")
        .is_some_and(|licence| offers(part, licence));
    !is_code && (has_usual_name || is_named_as_licence)
}

/// Whether the part may be used under this licence alone.
fn offers(part: &Part, licence: &str) -> bool {
    let mut words = part.licence.split([' ', '/', '(', ')']);
    !part.licence.contains(" AND ") && words.any(|word| word == licence)
}

/// The text for a part that only names its licence. Apache's text needs no name of a holder.
fn standard_text(root: &Path, part: &Part) -> anyhow::Result<String> {
    if offers(part, "Apache-2.0") {
        return read(&root.join("LICENSE"));
    }
    let folder = root.join(OUR_TEXTS);
    for line in read(&folder.join("notices.txt"))?.lines() {
        if let [name, licence, notice] = line.split(" | ").collect::<Vec<_>>()[..]
            && name == part.name
            && offers(part, licence)
        {
            let text = read(&folder.join(format!("{licence}.txt")))?;
            return Ok(format!("{notice}\n\n{text}"));
        }
    }
    bail!(
        "{} {} has no licence text; add its licence ({}) and its copyright notice to \
         {OUR_TEXTS}/notices.txt",
        part.name,
        part.version,
        part.licence
    )
}

#[cfg(test)]
mod tests {
    use super::{
        super::{Files, parts},
        *,
    };

    fn repository() -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
    }

    fn render_one(name: &str, licence: &str, files: &[(&str, &str)]) -> anyhow::Result<String> {
        let folder = Files::new(files);
        let part = Part {
            name: name.to_owned(),
            version: "1.0.0".to_owned(),
            licence: licence.to_owned(),
            repository: String::new(),
            folder: folder.0.clone(),
        };
        render(&repository(), &[part])
    }

    #[test]
    fn the_texts_of_a_part_and_of_its_c_library_are_listed_once() {
        let files = [
            ("LICENSE-MIT", "own terms"),
            ("Copying", "own terms\n"),
            ("library/LICENSE.lz4", "terms of lz4"),
            ("library/packaging/copyright", "not linked"),
            ("src/license.rs", "not linked"),
        ];
        let page = render_one("a-sys", "MIT", &files).unwrap();
        assert_eq!(page.matches("own terms").count(), 1);
        assert!(page.contains("a-sys 1.0.0: library/LICENSE.lz4"), "{page}");
        assert!(page.contains("terms of lz4"));
        assert!(!page.contains("not linked"));
    }

    #[test]
    fn a_text_can_have_the_name_of_its_licence() {
        for file in ["MPL-2.0.txt", "LICENSES/MPL-2.0.txt"] {
            let page = render_one("a", "MIT OR MPL-2.0", &[(file, "own terms")]).unwrap();
            assert!(page.contains("own terms"), "{file}");
        }
    }

    #[test]
    fn a_part_without_a_text_gets_the_standard_text() {
        let apache = render_one("a", "MIT/Apache-2.0", &[]).unwrap();
        assert!(apache.contains("Apache License"));
        let mit = render_one("murmurhash-js", "MIT", &[]).unwrap();
        assert!(mit.contains("Gary Court\n\nPermission is hereby granted"));
    }

    #[test]
    fn a_part_without_a_text_or_a_notice_is_refused() {
        let only_of_its_library = [("library/LICENSE", "terms")];
        for (name, licence) in [
            ("a", "MIT"),
            ("a", ""),
            ("a", "Apache-2.0 AND ISC"),
            ("murmurhash-js", "ISC"),
        ] {
            let error = render_one(name, licence, &only_of_its_library).unwrap_err();
            assert!(error.to_string().contains("notices.txt"), "{error}");
        }
    }

    #[test]
    fn every_linked_crate_has_a_text() {
        let crates = parts::crates("host-tuple").unwrap();
        assert!(render(&repository(), &crates).unwrap().contains("\ntokio "));
    }

    #[test]
    fn every_package_of_the_web_apps_has_a_text() {
        let web = repository().join("services/web");
        if !web.join("node_modules").exists() {
            // The harness would hide the output of `eprintln!`.
            let line = b"SKIPPED every_package_of_the_web_apps_has_a_text: run ./dev web\n";
            return std::io::Write::write_all(&mut std::io::stderr(), line).unwrap();
        }
        let packages = parts::npm_packages(&web).unwrap();
        let page = render(&repository(), &packages).unwrap();
        assert!(page.contains("\npreact "));
    }

    #[test]
    fn the_data_has_the_credits_of_the_built_in_city() {
        let credits = data(&repository()).unwrap();
        assert!(credits.contains("OpenStreetMap contributors"));
        assert!(!credits.contains("\n## "));
    }
}
