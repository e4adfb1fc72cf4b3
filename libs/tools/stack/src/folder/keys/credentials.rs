//! The services' own credentials among the keys, and which service may read which key.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use hexcab_chassis::{Secret, credentials};

use super::{Keys, SERVICE_TOKEN, secret};
use crate::machine::private_file;

const HASHES: &str = "caller-hashes";
const CELL_KEY: &str = "cell-key";
const CREDENTIAL_SUFFIX: &str = "-credential";

/// The services that read each secret. All may read public keys, and files that an owner has added.
const READERS: [(&str, &[&str]); 9] = [
    (SERVICE_TOKEN, &[]),
    (CELL_KEY, &["gateway"]),
    ("identity-secret", &["identity"]),
    ("notification-secret", &["notification"]),
    ("processor-key", &["payment", "sandbox"]),
    ("quote-private.pem", &["pricing"]),
    ("sender-secret", &["identity", "notification"]),
    ("user-private.pem", &["identity"]),
    ("webhook-secret", &["payment", "sandbox"]),
];

impl Keys {
    pub(crate) fn credential(&self, caller: &str) -> PathBuf {
        self.service_token.with_file_name(file_name(caller))
    }

    pub(crate) fn caller_hashes(&self) -> PathBuf {
        self.service_token.with_file_name(HASHES)
    }

    pub(crate) fn cell_key(&self) -> PathBuf {
        self.service_token.with_file_name(CELL_KEY)
    }
}

/// Copies into each folder of `shares` the keys of the service whose name it has.
///
/// # Errors
/// Fails when a file cannot be read or written.
pub fn share(dir: &Path, shares: &Path) -> anyhow::Result<()> {
    for (service, folder) in entries(shares)? {
        for (name, key) in entries(dir)? {
            if key.is_file() && may_read(&service, &name) {
                write_if_changed(&folder.join(name), &read(&key)?)?;
            }
        }
    }
    Ok(())
}

pub(super) fn create_missing(dir: &Path) -> anyhow::Result<()> {
    for caller in credentials::callers() {
        secret(
            dir,
            &file_name(caller),
            credentials::generate(caller).expose(),
        )?;
    }
    Ok(())
}

/// These files follow the secrets, so that deleting a secret replaces it.
pub(super) fn write_hashes(dir: &Path) -> anyhow::Result<()> {
    let read_secret = |name: &str| read(&dir.join(name)).map(|text| Secret::new(text.trim_end()));
    let token = read_secret(SERVICE_TOKEN)?;
    let own = credentials::callers()
        .map(|caller| Ok((caller, read_secret(&file_name(caller))?)))
        .collect::<anyhow::Result<Vec<_>>>()?;
    write_if_changed(&dir.join(CELL_KEY), credentials::cell_key(&token).expose())?;
    write_if_changed(&dir.join(HASHES), &credentials::list_hashes(&own, &token))
}

fn may_read(service: &str, file: &str) -> bool {
    if let Some(owner) = file.strip_suffix(CREDENTIAL_SUFFIX) {
        return owner == service;
    }
    // A hidden file is left from an interrupted write, and can be any secret.
    !file.starts_with('.')
        && READERS
            .iter()
            .all(|(secret, readers)| *secret != file || readers.contains(&service))
}

fn file_name(caller: &str) -> String {
    format!("{caller}{CREDENTIAL_SUFFIX}")
}

fn entries(dir: &Path) -> anyhow::Result<Vec<(String, PathBuf)>> {
    fs::read_dir(dir)
        .with_context(|| format!("cannot read {}", dir.display()))?
        .map(|entry| {
            let entry = entry?;
            Ok((
                entry.file_name().to_string_lossy().into_owned(),
                entry.path(),
            ))
        })
        .collect()
}

fn read(path: &Path) -> anyhow::Result<String> {
    fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))
}

fn write_if_changed(path: &Path, content: &str) -> anyhow::Result<()> {
    if read(path).is_ok_and(|present| present == content) {
        return Ok(());
    }
    private_file::write(path, content)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_installation_with_a_shared_token_gets_credentials_and_keeps_the_token() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join(SERVICE_TOKEN), "shared").unwrap();
        let keys = Keys::create_missing(dir.path()).unwrap();
        assert_eq!(read(&keys.service_token).unwrap(), "shared");
        let hashes = read(&keys.caller_hashes()).unwrap();

        fs::remove_file(keys.credential("gateway")).unwrap();
        Keys::create_missing(dir.path()).unwrap();
        assert!(keys.credential("gateway").exists());
        assert_ne!(read(&keys.caller_hashes()).unwrap(), hashes);
    }

    #[test]
    fn location_gets_no_secret_and_dispatch_only_its_credential() {
        let [dir, shares] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        Keys::create_missing(dir.path()).unwrap();
        for (service, secrets) in [("location", ""), ("dispatch", "dispatch-credential")] {
            let folder = shares.path().join(service);
            fs::create_dir(&folder).unwrap();
            share(dir.path(), shares.path()).unwrap();
            let found: String = entries(&folder)
                .unwrap()
                .into_iter()
                .map(|(name, _)| name)
                .filter(|name| name != HASHES && !name.ends_with("-public.pem"))
                .collect();
            assert_eq!(found, secrets);
        }
    }
}
