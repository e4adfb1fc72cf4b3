//! Finds columns by their synonyms, and reports those that the reader of a file did not use.

use crate::{Column, ReadError, Rows, header::key};

/// Shorter names differ by one letter too often to call that a typing mistake.
const MISTYPED_LETTERS_MIN: usize = 5;

/// A kind of column whose values must not be dropped silently, such as an expiry date.
#[derive(Debug, Clone, Copy)]
pub struct Important {
    /// A column is of this kind if a word of its name begins with one of these.
    pub stems: &'static [&'static str],
    /// The name under which such a column is read.
    pub column: &'static str,
}

impl Rows {
    /// The column with the first of these names that the header has.
    ///
    /// # Errors
    /// Fails if the header has that name twice.
    pub fn find(&self, synonyms: &[&str]) -> Result<Option<Column>, ReadError> {
        for name in synonyms {
            match self.column(name) {
                Err(ReadError::MissingColumn { .. }) => {}
                found => return found.map(Some),
            }
        }
        Ok(None)
    }

    /// The columns with a name that neither [`Rows::column`] nor [`Rows::find`] has returned.
    pub fn unused_columns(&self) -> Vec<Column> {
        let mut columns = self.columns();
        columns.retain(|column| !self.used[column.index].get() && !column.name.is_empty());
        columns
    }

    /// The names of the unused columns. Call it after all columns were looked up.
    ///
    /// # Errors
    /// Fails if an unused column looks important, or like a mistyped or repeated name of `known`.
    pub fn check_unused(
        &self,
        known: &[&str],
        important: &[Important],
    ) -> Result<Vec<String>, ReadError> {
        let unused = self.unused_columns().into_iter().map(|column| column.name);
        unused
            .map(|name| {
                if self.names.iter().filter(|other| **other == name).count() > 1
                    && known.iter().any(|known| key(known) == key(&name))
                {
                    let problem = format!("the column {name:?} is there twice; remove one");
                    return Err(self.file_error(problem));
                }
                match mistyped(&name, known).or_else(|| meant(&name, important)) {
                    None => Ok(name),
                    Some(meant) => Err(self.file_error(format!(
                        "the column {name:?} would be ignored, but it looks like {meant}; rename it, or remove it if it does not matter"
                    ))),
                }
            })
            .collect()
    }
}

/// The sentence that tells the user about unused columns, if there are any.
pub fn unused_note(names: &[impl AsRef<str>]) -> Option<String> {
    let quoted: Vec<String> = names
        .iter()
        .map(|name| format!("{:?}", name.as_ref()))
        .collect();
    (!quoted.is_empty()).then(|| format!("these columns were not used: {}", quoted.join(", ")))
}

fn mistyped<'a>(name: &str, known: &[&'a str]) -> Option<&'a str> {
    let name = key(name);
    let is_known = known.iter().any(|known| key(known) == name);
    if is_known || name.chars().count() < MISTYPED_LETTERS_MIN {
        return None;
    }
    known
        .iter()
        .find(|known| strsim::osa_distance(&key(known), &name) == 1)
        .copied()
}

fn meant(name: &str, important: &[Important]) -> Option<&'static str> {
    let name = name.to_lowercase();
    let has_word = |stem: &&str| {
        name.split(|letter: char| !letter.is_alphanumeric())
            .any(|word| word.starts_with(stem))
    };
    let kind = important.iter().find(|it| it.stems.iter().any(has_word))?;
    Some(kind.column)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn unused(header: &str) -> Result<Vec<String>, String> {
        let rows = Rows::from_text("a.csv", header).unwrap();
        rows.find(&["phone", "mobile"]).unwrap();
        let expiry = Important {
            stems: &["expir"],
            column: "insurance_expires",
        };
        rows.check_unused(&["phone", "mobile", "seats"], &[expiry])
            .map_err(|error| error.to_string())
    }

    #[test]
    fn unused_columns_are_listed() {
        assert_eq!(unused("Mobile,Remarks,").unwrap(), ["Remarks"]);
        assert_eq!(unused("Mobile,Phone").unwrap(), ["Mobile"]);
    }

    #[test]
    fn an_unused_column_that_looks_important_stops_the_import() {
        for (header, expected) in [
            ("phone,Policy expiration", "looks like insurance_expires"),
            ("phone,Saets", "looks like seats"),
            ("phone,phone", "is there twice"),
        ] {
            let error = unused(header).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
