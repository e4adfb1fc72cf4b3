//! Lists every instrument in the sources, and generates the table in docs/reference/metrics.md.
//!
//! Whether these metrics are actually emitted is checked by a scenario, not here.

use std::{collections::BTreeMap, fmt::Write as _, path::Path};

use anyhow::{Context as _, ensure};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Instrument {
    /// `counter`, `gauge` or `histogram`.
    pub kind: &'static str,
    /// The UCUM unit.
    pub unit: String,
    pub description: String,
    pub crate_folder: String,
}

/// The generated table is between these lines.
const BEGIN: &str = "<!-- instruments: begin -->\n";
const END: &str = "<!-- instruments: end -->";

const KINDS: [(&str, &str); 3] = [
    ("= Counter::new(", "counter"),
    ("= Gauge::new(", "gauge"),
    ("= Histogram::new(", "histogram"),
];

/// All instruments of libs and services by name, including the observable ones (`process.*`).
///
/// # Errors
/// If a source file cannot be read, or two instruments have the same name.
pub fn instruments(root: &Path) -> anyhow::Result<BTreeMap<String, Instrument>> {
    let mut found = BTreeMap::new();
    for folder in ["libs", "services"] {
        collect(root, &root.join(folder), &mut found)?;
    }
    for (name, unit, description) in hexcab_telemetry::process::PROCESS_METRICS {
        let instrument = Instrument {
            kind: if name == "process.cpu.time" {
                "counter"
            } else {
                "gauge"
            },
            unit: unit.to_owned(),
            description: description.to_owned(),
            crate_folder: "libs/telemetry".to_owned(),
        };
        found.insert(name.to_owned(), instrument);
    }
    Ok(found)
}

fn collect(
    root: &Path,
    folder: &Path,
    found: &mut BTreeMap<String, Instrument>,
) -> anyhow::Result<()> {
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default();
        if path.is_dir()
            && !["tests", "benches", "target"]
                .iter()
                .any(|skip| name == *skip)
        {
            collect(root, &path, found)?;
        } else if path.extension().is_some_and(|ending| ending == "rs") {
            let text = std::fs::read_to_string(&path)?;
            let crate_folder: Vec<_> = path.strip_prefix(root)?.iter().take(2).collect();
            let crate_folder = crate_folder
                .join(std::ffi::OsStr::new("/"))
                .to_string_lossy()
                .into_owned();
            for (name, instrument) in written(&text, &crate_folder)
                .with_context(|| format!("instruments of {}", path.display()))?
            {
                let before = found.insert(name.clone(), instrument);
                ensure!(before.is_none(), "{name} is defined twice");
            }
        }
    }
    Ok(())
}

/// The instruments in a source file, without those in its tests.
fn written(source: &str, crate_folder: &str) -> anyhow::Result<Vec<(String, Instrument)>> {
    let source = source
        .split("#[cfg(test)]\nmod tests {")
        .next()
        .unwrap_or_default();
    let mut found = Vec::new();
    for (begin, kind) in KINDS {
        for rest in source.split(begin).skip(1) {
            let mut texts = rest.split('"').skip(1).step_by(2).map(str::to_owned);
            let mut next = |what| texts.next().with_context(|| format!("no {what}"));
            let name = next("name")?;
            let unit = next("unit")?;
            let description = next("description")?;
            let crate_folder = crate_folder.to_owned();
            found.push((
                name,
                Instrument {
                    kind,
                    unit,
                    description,
                    crate_folder,
                },
            ));
        }
    }
    Ok(found)
}

/// Returns the page with a new table.
///
/// # Errors
/// If the page has no markers for the table.
pub fn page(page: &str, instruments: &BTreeMap<String, Instrument>) -> anyhow::Result<String> {
    let (before, rest) = page
        .split_once(BEGIN)
        .context("the line that begins the table is missing")?;
    let (_, after) = rest
        .split_once(END)
        .context("the line that ends the table is missing")?;
    let mut table =
        String::from("| name | kind | unit | description | crate |\n|---|---|---|---|---|\n");
    for (
        name,
        Instrument {
            kind,
            unit,
            description,
            crate_folder,
        },
    ) in instruments
    {
        writeln!(
            table,
            "| `{name}` | {kind} | `{unit}` | {description} | {crate_folder} |"
        )?;
    }
    Ok(format!("{before}{BEGIN}{table}{END}{after}"))
}

/// The names of an instrument in Prometheus, with the suffixes for its unit and kind.
pub fn prometheus(name: &str, instrument: &Instrument) -> Vec<String> {
    let unit = match (&instrument.unit[..], instrument.kind) {
        ("s", _) => "_seconds",
        ("By", _) => "_bytes",
        ("1", "gauge") => "_ratio",
        // Annotations such as {event} are not part of the name.
        _ => "",
    };
    let name = format!("{}{unit}", name.replace('.', "_"));
    match instrument.kind {
        "counter" => vec![format!("{name}_total")],
        "histogram" => ["bucket", "sum", "count"]
            .map(|part| format!("{name}_{part}"))
            .to_vec(),
        _ => vec![name],
    }
}

/// The names of the metrics in a Prometheus query: all words except functions, labels, durations
/// and keywords.
pub fn metrics_in_query(query: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut rest = query;
    while let Some(at) =
        rest.find(|letter: char| letter.is_ascii_alphabetic() || "{[\"".contains(letter))
    {
        rest = &rest[at..];
        if let Some(end) = match rest.as_bytes()[0] {
            b'{' => Some('}'),
            b'[' => Some(']'),
            b'"' => Some('"'),
            _ => None,
        } {
            rest = rest[1..].split_once(end).map_or("", |(_, after)| after);
            continue;
        }
        let end = rest.find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
        let (word, after) = rest.split_at(end.unwrap_or(rest.len()));
        rest = after;
        let next = after.trim_start();
        let is_called = ["(", "by ", "without "]
            .iter()
            .any(|begin| next.starts_with(begin));
        match word {
            // Labels.
            "by" | "without" | "on" | "ignoring" | "group_left" | "group_right" => {
                rest = after.split_once(')').map_or("", |(_, after)| after);
            }
            "or" | "and" | "unless" | "bool" => {}
            _ if is_called => {}
            _ => words.push(word.to_owned()),
        }
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_metrics_of_a_query_are_returned() {
        for (query, metrics) in [
            ("up == 0", &["up"][..]),
            ("absent(up{job=\"hexcab\"}) or vector(0)", &["up"]),
            (
                "histogram_quantile(0.99, sum by (le, http_route) (rate(a_b_bucket{c=\"d\", e!=\"\"}[$__rate_interval])))",
                &["a_b_bucket"],
            ),
            (
                "sum(a_total) / ignoring(le) sum by (x) (b_2) > 0.05",
                &["a_total", "b_2"],
            ),
            (
                "label_values(a_bytes, service_name)",
                &["a_bytes", "service_name"],
            ),
        ] {
            assert_eq!(metrics_in_query(query), metrics, "{query}");
        }
    }

    #[test]
    fn the_prometheus_name_includes_the_unit_and_kind() {
        for (kind, unit, called) in [
            ("counter", "{event}", &["a_b_total"][..]),
            ("counter", "s", &["a_b_seconds_total"]),
            ("gauge", "By", &["a_b_bytes"]),
            ("gauge", "1", &["a_b_ratio"]),
            (
                "histogram",
                "s",
                &["a_b_seconds_bucket", "a_b_seconds_sum", "a_b_seconds_count"],
            ),
        ] {
            let instrument = Instrument {
                kind,
                unit: unit.to_owned(),
                description: String::new(),
                crate_folder: String::new(),
            };
            assert_eq!(prometheus("a.b", &instrument), called, "{kind} {unit}");
        }
    }
}
