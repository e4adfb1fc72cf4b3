//! Finds the texts for riders and drivers: a city's folder can have a file
//! `messages/<language>.toml` for each language. The notification service reads the texts of its
//! messages from them, and the gateway those of receipts and prices ([`ReceiptLanguages`]).

mod receipts;

use hexcab_table::ReadError;

pub use self::receipts::{ReceiptLanguages, ReceiptTexts};
use crate::folder::Folder;

const FOLDER: &str = "messages";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MessageFile {
    pub language: String,
    pub name: String,
    pub text: String,
}

/// Reads the texts of a built-in city or of a city's folder, in the order of their languages. A
/// city can have none.
///
/// # Errors
/// Fails if a file cannot be read.
pub fn message_files(folder_or_id: &str) -> Result<Vec<MessageFile>, ReadError> {
    let folder = Folder::named(folder_or_id);
    let names = folder.list(FOLDER)?;
    let languages = names.iter().filter_map(|name| name.strip_suffix(".toml"));
    languages
        .map(|language| {
            let path = format!("{FOLDER}/{language}.toml");
            Ok(MessageFile {
                language: language.to_owned(),
                text: folder.text(&path)?,
                name: folder.file(&path),
            })
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_city_has_texts_for_each_of_its_languages_or_none() {
        let languages = |of: &str| -> Vec<String> {
            message_files(of)
                .unwrap()
                .into_iter()
                .map(|file| file.language)
                .collect()
        };
        assert_eq!(languages("sf"), ["de", "en"]);

        let city = tempfile::tempdir().unwrap();
        let path = city.path().to_str().unwrap();
        assert!(languages(path).is_empty());
        let folder = city.path().join(FOLDER);
        std::fs::create_dir(&folder).unwrap();
        std::fs::write(folder.join("fr.toml"), "[sms]").unwrap();
        std::fs::write(folder.join("fr.toml~"), "").unwrap();
        assert_eq!(languages(path), ["fr"]);
        assert_eq!(message_files(path).unwrap()[0].text, "[sms]");
    }
}
