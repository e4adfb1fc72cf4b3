//! The files of a document, for downloads and attachments.

use crate::{Document, FileError, pdf, table, ubl};

hexcab_types::text_enum! {
    /// The text is the extension of the file's name.
    pub enum Format {
        Pdf = "pdf",
        Csv = "csv",
        /// The electronic invoice by EN 16931.
        Xml = "xml",
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct File {
    /// It has only ASCII letters, digits, `-` and one dot, so it is safe in a header.
    pub name: String,
    pub media_type: &'static str,
    pub content: Vec<u8>,
}

/// The formats for which [`file()`] succeeds.
pub fn formats(document: &Document) -> Vec<Format> {
    Format::ALL
        .into_iter()
        .filter(|format| *format != Format::Xml || ubl::check(&document.header).is_ok())
        .collect()
}

/// Writes the document in one format.
///
/// # Errors
/// If the document lacks something that an electronic invoice must have.
pub fn file(document: &Document, format: Format) -> Result<File, FileError> {
    let (media_type, content) = match format {
        Format::Pdf => ("application/pdf", pdf::write(document)),
        Format::Csv => ("text/csv; charset=utf-8", table::write(document)),
        Format::Xml => ("application/xml", ubl::write(document)?.into_bytes()),
    };
    let stem = document
        .header
        .number
        .replace(|c: char| !c.is_ascii_alphanumeric(), "-");
    Ok(File {
        name: format!("{stem}.{}", format.as_str()),
        media_type,
        content,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::samples;

    #[test]
    fn a_stored_document_gives_the_same_files() {
        let document = samples::invoice();
        let stored = serde_json::from_str(&serde_json::to_string(&document).unwrap()).unwrap();
        for format in Format::ALL {
            assert_eq!(file(&document, format), file(&stored, format));
        }
    }

    #[test]
    fn the_name_of_a_file_is_safe_in_a_header() {
        let mut document = samples::invoice();
        document.header.number = "Ü/\"1\"\r\n".to_owned();
        assert_eq!(file(&document, Format::Csv).unwrap().name, "---1---.csv");
    }

    #[test]
    fn a_format_that_would_fail_is_not_offered() {
        let mut document = samples::invoice();
        assert_eq!(formats(&document), Format::ALL);
        document.header.buyer.country.clear();
        assert_eq!(formats(&document), [Format::Pdf, Format::Csv]);
    }
}
