//! Creates the keys and secrets of a city, each in its own file.
//!
//! Invariants: the files have mode 0600, and complete files are never changed. Keys are not
//! rotated. A file that a power cut has left without its content counts as missing.

pub mod credentials;

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use hexcab_chassis::token;

use crate::machine::private_file;

const SERVICE_TOKEN: &str = "service-token";

#[derive(Debug, Clone)]
pub struct Keys {
    pub user: KeyFiles,
    pub quote: KeyFiles,
    /// The token of the operator's tools. Services call with their [`credentials`].
    pub service_token: PathBuf,
    pub processor_key: PathBuf,
    /// The secret with which the processor signs its webhooks.
    pub webhook_secret: PathBuf,
    /// The secret of identity, for codes and refresh tokens.
    pub identity_secret: PathBuf,
    /// The secret of notification, from which the keys of webhooks and Web Push follow.
    pub notification_secret: PathBuf,
    /// The secret with which identity signs the codes that it sends to a webhook.
    pub sender_secret: PathBuf,
}

#[derive(Debug, Clone)]
pub struct KeyFiles {
    /// The private key, PKCS #8 in PEM format.
    pub private: PathBuf,
    /// The public key, SPKI in PEM format.
    pub public: PathBuf,
}

impl Keys {
    /// Returns the keys in this folder, and creates the missing ones.
    ///
    /// # Errors
    /// Fails when a file cannot be written.
    pub fn create_missing(dir: &Path) -> anyhow::Result<Self> {
        let keys = Self {
            user: pair(dir, "user")?,
            quote: pair(dir, "quote")?,
            service_token: secret(dir, SERVICE_TOKEN, &random())?,
            processor_key: secret(dir, "processor-key", &format!("sk_test_{}", random()))?,
            webhook_secret: secret(dir, "webhook-secret", &format!("whsec_{}", random()))?,
            identity_secret: secret(dir, "identity-secret", &random())?,
            notification_secret: secret(dir, "notification-secret", &random())?,
            sender_secret: secret(dir, "sender-secret", &format!("whsec_{}", random()))?,
        };
        credentials::create_missing(dir)?;
        credentials::write_hashes(dir)?;
        Ok(keys)
    }
}

/// Kafka's settings have the password between quotes, so it may contain only letters and digits.
pub(super) fn kafka_password(dir: &Path) -> anyhow::Result<String> {
    let path = secret(dir, "kafka-password", &random())?;
    let text = std::fs::read_to_string(&path)
        .with_context(|| format!("cannot read {}", path.display()))?;
    let password = text.trim();
    anyhow::ensure!(
        !password.is_empty() && password.chars().all(|c| c.is_ascii_alphanumeric()),
        "{} may contain only letters and digits; delete it to get a new password",
        path.display()
    );
    Ok(password.to_owned())
}

pub(crate) fn random() -> String {
    hex::encode(rand::random::<[u8; 24]>())
}

fn secret(dir: &Path, name: &str, content: &str) -> anyhow::Result<PathBuf> {
    let path = dir.join(name);
    if is_lost(&path, |text| text.trim_matches('\0').is_empty())? {
        private_file::write(&path, content)?;
    }
    Ok(path)
}

/// Creates an Ed25519 key pair if it does not exist.
fn pair(dir: &Path, name: &str) -> anyhow::Result<KeyFiles> {
    let path = |kind| dir.join(format!("{name}-{kind}.pem"));
    let files = KeyFiles {
        private: path("private"),
        public: path("public"),
    };
    let is_cut_off = |pem: &str| !pem.contains("-----END");
    if is_lost(&files.private, is_cut_off)? {
        let (private, public) = token::generate_keys()?;
        // The private key is the last one, so that an interrupted attempt is repeated.
        private_file::write(&files.public, &public)?;
        private_file::write(&files.private, &private)?;
    }
    anyhow::ensure!(
        !is_lost(&files.public, is_cut_off)?,
        "{} is missing or incomplete; copy it from a backup, or delete {} to get a new pair of keys",
        files.public.display(),
        files.private.display()
    );
    Ok(files)
}

/// Whether a file is missing, or has no usable content.
fn is_lost(path: &Path, is_unusable: impl Fn(&str) -> bool) -> anyhow::Result<bool> {
    match std::fs::read(path) {
        Ok(bytes) => Ok(is_unusable(&String::from_utf8_lossy(&bytes))),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(true),
        // The keys of a cluster belong to the users of its services.
        Err(error) if error.kind() == std::io::ErrorKind::PermissionDenied => Ok(false),
        Err(error) => Err(error).with_context(|| format!("cannot read {}", path.display())),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn keys_are_created_once_and_are_private() {
        let dir = tempfile::tempdir().unwrap();
        let keys = Keys::create_missing(dir.path()).unwrap();
        let read = |keys: &Keys| {
            [&keys.user.private, &keys.quote.public, &keys.service_token]
                .map(|path| std::fs::read_to_string(path).unwrap())
        };
        let first = read(&keys);
        let again = read(&Keys::create_missing(dir.path()).unwrap());
        assert_eq!(first, again);
        for file in dir.path().read_dir().unwrap() {
            let mode = file.unwrap().metadata().unwrap().permissions().mode();
            assert_eq!(mode & 0o777, 0o600);
        }
    }

    #[test]
    fn files_that_a_power_cut_has_damaged_are_created_again() {
        let dir = tempfile::tempdir().unwrap();
        let keys = Keys::create_missing(dir.path()).unwrap();
        std::fs::write(&keys.service_token, "").unwrap();
        std::fs::write(&keys.user.private, "-----BEGIN PRIV").unwrap();
        Keys::create_missing(dir.path()).unwrap();
        let read = |path: &Path| std::fs::read_to_string(path).unwrap();
        assert!(read(&keys.service_token).len() >= 32);
        token::Signer::from_pem(&read(&keys.user.private)).unwrap();

        std::fs::write(&keys.quote.public, "").unwrap();
        let private = read(&keys.quote.private);
        let error = Keys::create_missing(dir.path()).unwrap_err().to_string();
        assert!(error.contains("quote-public.pem is missing"), "{error}");
        assert_eq!(read(&keys.quote.private), private);
    }

    #[test]
    fn a_missing_secret_is_created_and_the_others_stay() {
        let dir = tempfile::tempdir().unwrap();
        let keys = Keys::create_missing(dir.path()).unwrap();
        let token = std::fs::read_to_string(&keys.service_token).unwrap();
        std::fs::remove_file(&keys.identity_secret).unwrap();
        let again = Keys::create_missing(dir.path()).unwrap();
        let secret = std::fs::read_to_string(again.identity_secret).unwrap();
        assert!(secret.len() >= 32, "identity refuses a shorter secret");
        assert_eq!(std::fs::read_to_string(again.service_token).unwrap(), token);
    }
}
