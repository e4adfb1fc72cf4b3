//! The files that a city's settings name, such as Stripe's secrets. A city does not start without
//! them, so a backup has copies. A restore only says where they belong, because their paths can be
//! anywhere on the machine.

use std::path::{Path, PathBuf};

use hexcab_stack::fleet::options_file::OptionsFile;

use super::files;

const FOLDER: &str = "named-files";
/// The services write these.
const OUTPUTS: [&str; 2] = ["PROBLEMS_FILE", "SERVER__READY_FILE"];

struct NamedFile {
    original: PathBuf,
    copy: PathBuf,
}

fn named_files(backup: &Path) -> anyhow::Result<Vec<NamedFile>> {
    let settings = OptionsFile::read(backup)?.unwrap_or_default().settings;
    let named = settings
        .into_iter()
        .filter(|it| {
            it.variable.ends_with("_FILE")
                && !it.value.is_empty()
                && !OUTPUTS.contains(&it.variable.as_str())
        })
        .map(|it| NamedFile {
            copy: backup.join(FOLDER).join(format!(
                "{}.{}",
                it.service.name(),
                it.variable.to_lowercase().replace("__", ".")
            )),
            original: it.value.into(),
        });
    Ok(named.collect())
}

/// The files that the options in this folder name.
pub fn originals(folder: &Path) -> Vec<PathBuf> {
    let named = named_files(folder).unwrap_or_default();
    named.into_iter().map(|file| file.original).collect()
}

/// Copies the files into a backup that already has its options. Returns a warning for each one
/// that it lacks, which must not cost the backup of the databases.
///
/// # Errors
/// Fails when the backup cannot be written.
pub fn copy_into(backup: &Path) -> anyhow::Result<Vec<String>> {
    let named = match named_files(backup) {
        Ok(named) => named,
        Err(error) => {
            return Ok(vec![format!(
                "the backup lacks the files that the settings name: {error:#}"
            )]);
        }
    };
    if !named.is_empty() {
        files::create_private(&backup.join(FOLDER))?;
    }
    let failures = named
        .iter()
        .filter_map(|file| files::copy_file(&file.original, &file.copy).err());
    Ok(failures
        .map(|error| format!("the backup lacks a file that a setting names: {error:#}"))
        .collect())
}

/// A warning with its remedy for each file that this machine lacks.
pub fn missing(backup: &Path) -> Vec<String> {
    let mut warnings = Vec::new();
    for file in named_files(backup).unwrap_or_default() {
        if !file.original.exists() {
            let remedy = if file.copy.exists() {
                format!(
                    "copy it from {}, readable for the user of the city",
                    file.copy.display()
                )
            } else {
                "the backup lacks it, so create it again".to_owned()
            };
            warnings.push(format!(
                "the city does not start without {}; {remedy}",
                file.original.display()
            ));
        }
    }
    warnings
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_backup_has_each_named_file_or_says_that_it_lacks_it() {
        let backup = tempfile::tempdir().unwrap();
        let machine = tempfile::tempdir().unwrap();
        let secret = machine.path().join("secret");
        fs::write(&secret, "whsec_1").unwrap();
        let settings = [
            format!("payment.webhook.secrets_file={}", secret.display()),
            format!(
                "notification.mail.ca_file={}/gone",
                machine.path().display()
            ),
        ];
        let options = OptionsFile {
            settings: settings.iter().map(|it| it.parse().unwrap()).collect(),
            ..OptionsFile::default()
        };
        options.write(backup.path()).unwrap();

        let warnings = copy_into(backup.path()).unwrap();
        assert!(
            matches!(&warnings[..], [only] if only.contains("/gone")),
            "{warnings:?}"
        );

        fs::remove_file(&secret).unwrap();
        let copy = backup
            .path()
            .join("named-files/payment.webhook.secrets_file");
        assert_eq!(fs::read_to_string(&copy).unwrap(), "whsec_1");
        let said = missing(backup.path()).join("\n");
        assert!(
            said.contains(&format!("copy it from {}", copy.display())),
            "{said}"
        );
        assert!(said.contains("/gone; the backup lacks it"), "{said}");
    }
}
