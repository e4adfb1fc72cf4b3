//! Reads stories from TOML files, and says in which line one is wrong.

use std::{
    fmt::Display,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, anyhow, ensure};
use serde::Deserialize;
use toml::{Spanned, Table, Value};

use super::{
    check, sentence,
    step::{Mention, Step},
};

/// Each mistake costs a search for similar words, so reading ends after this many.
pub(super) const MISTAKES_MAX: usize = 50;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Document {
    title: Option<String>,
    town: Option<String>,
    starts: Option<Value>,
    #[serde(default)]
    rules: Table,
    #[serde(default)]
    steps: Vec<Spanned<String>>,
}

pub struct Story {
    pub path: PathBuf,
    pub title: String,
    pub(super) town: Option<String>,
    pub(super) starts: Option<String>,
    pub(super) rules: Table,
    pub(super) lines: Vec<Line>,
    text: String,
}

pub(super) struct Line {
    pub number: usize,
    pub text: String,
    pub step: Step,
    pub mentions: Vec<Mention>,
}

/// Reads files, and the `.toml` files of directories. The error has the mistakes of all.
pub fn read_all(paths: &[PathBuf]) -> anyhow::Result<Vec<Story>> {
    let mut stories = Vec::new();
    let mut mistakes = Vec::new();
    for path in paths {
        for file in list(path)? {
            let text = std::fs::read_to_string(&file)
                .with_context(|| format!("cannot read {} as UTF-8 text", file.display()))?;
            match Story::parse(file, text) {
                Ok(story) => stories.push(story),
                Err(mistake) => mistakes.push(mistake),
            }
        }
    }
    fail_on(&mistakes).map(|()| stories)
}

fn list(path: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let Ok(entries) = path.read_dir() else {
        return Ok(vec![path.to_owned()]);
    };
    let mut files: Vec<PathBuf> = entries
        .flatten()
        .map(|entry| entry.path())
        .filter(|file| file.extension().is_some_and(|it| it == "toml"))
        .collect();
    ensure!(
        !files.is_empty(),
        "{} has no story; their names end with .toml",
        path.display()
    );
    files.sort();
    Ok(files)
}

pub(super) fn fail_on(mistakes: &[anyhow::Error]) -> anyhow::Result<()> {
    let texts: Vec<String> = mistakes.iter().map(|it| format!("{it:#}")).collect();
    ensure!(texts.is_empty(), texts.join("\n"));
    Ok(())
}

impl Story {
    pub(super) fn parse(path: PathBuf, text: String) -> anyhow::Result<Self> {
        let document: Document = toml::from_str(&text).map_err(|error| {
            let hint = if text.contains(['“', '”', '„']) {
                "replace curly quotation marks by straight ones"
            } else {
                ""
            };
            anyhow!("{}: {error}{hint}", path.display())
        })?;
        let mut story = Self {
            title: document
                .title
                .unwrap_or_else(|| path.file_stem().unwrap_or_default().display().to_string()),
            town: document.town,
            starts: document.starts.map(|time| {
                time.as_str()
                    .map_or_else(|| time.to_string(), str::to_owned)
            }),
            rules: document.rules,
            lines: Vec::new(),
            path,
            text,
        };
        ensure!(
            !document.steps.is_empty(),
            story.mistake_at_key(
                "steps",
                "the story has no steps; write steps = [\"…\"] above any [table]"
            )
        );
        let line_ends: Vec<usize> = story.text.match_indices('\n').map(|(at, _)| at).collect();
        let mut mistakes = Vec::new();
        for step in document.steps {
            if mistakes.len() == MISTAKES_MAX {
                break;
            }
            let number = line_ends.partition_point(|&end| end < step.span().start) + 1;
            let text = step.into_inner();
            match sentence::parse(&text) {
                Ok((step, mentions)) => story.lines.push(Line {
                    number,
                    text,
                    step,
                    mentions,
                }),
                Err(problem) => mistakes.push(story.mistake(number, problem)),
            }
        }
        fail_on(&mistakes)?;
        fail_on(&check::find_mistakes(&story))?;
        Ok(story)
    }

    pub(super) fn mistake(&self, line: usize, problem: impl Display) -> anyhow::Error {
        anyhow!("{}:{line}: {problem:#}", self.path.display())
    }

    /// At the first line that sets this key.
    pub(super) fn mistake_at_key(&self, key: &str, problem: impl Display) -> anyhow::Error {
        let index = self.text.lines().position(|line| {
            let keys = line.split(['=', '#', '"']).next().unwrap_or_default();
            keys.split(['.', '[', ']']).any(|word| word.trim() == key)
        });
        self.mistake(index.unwrap_or(0) + 1, problem)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mistakes(steps: &[&str]) -> String {
        let text = format!("\u{feff}steps = {steps:#?}").replace('\n', "\r\n");
        Story::parse("a.toml".into(), text)
            .err()
            .unwrap()
            .to_string()
    }

    #[test]
    fn every_mistake_has_its_line() {
        assert_eq!(
            mistakes(&[
                "rider Ben is at Pier 39",
                "Bne cancels",
                "Ben stands still",
                "driver Ben is at Pier 39",
                "kafka is back"
            ]),
            "a.toml:3: there is no rider \"bne\"; did you mean \"ben\"?\n\
             a.toml:4: \"ben\" is a rider, and this step needs a driver\n\
             a.toml:5: \"Ben\" is introduced twice; choose another name\n\
             a.toml:6: kafka is not down; write \"kafka is down\" first"
        );
        assert!(mistakes(&[]).starts_with("a.toml:1: the story has no steps"));
    }
}
