//! Hashes passwords with argon2id, in threads for blocking work.

use std::sync::Arc;

use argon2::{
    Algorithm, Argon2, Params, PasswordHash, Version,
    password_hash::{PasswordHasher as _, PasswordVerifier as _},
};
use tokio::sync::Semaphore;

use super::domain::password::Password;

/// The memory for one hash in KiB, and the number of passes over it: the parameters that OWASP
/// recommends (Password Storage Cheat Sheet).
const MEMORY_KIB: u32 = 19 * 1024;
const PASSES: u32 = 2;
const LANES: u32 = 1;
/// Maximum number of hashes that are computed at the same time. Further requests wait.
const CONCURRENT_MAX: usize = 2;

#[derive(Debug, thiserror::Error)]
#[error("a password could not be hashed: {0}")]
pub struct HashingFailed(String);

/// Hashes passwords. Clones share the limit.
#[derive(Clone)]
pub struct Passwords {
    permits: Arc<Semaphore>,
    argon2: Argon2<'static>,
}

impl Default for Passwords {
    fn default() -> Self {
        let parameters = Params::new(MEMORY_KIB, PASSES, LANES, None)
            .expect("the parameters are within argon2's limits");
        Self {
            permits: Arc::new(Semaphore::new(CONCURRENT_MAX)),
            argon2: Argon2::new(Algorithm::Argon2id, Version::V0x13, parameters),
        }
    }
}

impl Passwords {
    /// Hashes a password with a new salt. The text contains the parameters (PHC string format).
    ///
    /// # Errors
    /// If hashing fails, which is a bug.
    pub async fn hash(&self, password: Password) -> Result<String, HashingFailed> {
        self.run(move |argon2| {
            let salt = rand::random::<[u8; 16]>();
            let hash: Result<PasswordHash, _> =
                argon2.hash_password_with_salt(password.as_bytes(), &salt);
            hash.map(|hash| hash.to_string())
                .map_err(|error| HashingFailed(error.to_string()))
        })
        .await?
    }

    /// Whether the password has this hash. Without a hash it takes as long, so that nobody can find
    /// out who has an account.
    ///
    /// # Errors
    /// If hashing fails, which is a bug.
    pub async fn is_right(
        &self,
        password: Password,
        hash: Option<String>,
    ) -> Result<bool, HashingFailed> {
        let Some(hash) = hash else {
            self.hash(password).await?;
            return Ok(false);
        };
        self.run(move |argon2| {
            argon2
                .verify_password(password.as_bytes(), hash.as_str())
                .is_ok()
        })
        .await
    }

    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Argon2<'static>) -> T + Send + 'static,
    ) -> Result<T, HashingFailed> {
        let failed = |error: &dyn std::fmt::Display| HashingFailed(error.to_string());
        let permit = self
            .permits
            .clone()
            .acquire_owned()
            .await
            .map_err(|error| failed(&error))?;
        let argon2 = self.argon2.clone();
        // The work goes on when the caller gives up, so it keeps the permit.
        let working = tokio::task::spawn_blocking(move || {
            let done = work(&argon2);
            drop(permit);
            done
        });
        working.await.map_err(|error| failed(&error))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_password_is_right_if_it_has_the_hash() {
        let passwords = Passwords::default();
        let password = |text: &str| Password::new(text.to_owned()).unwrap();
        let hash = passwords.hash(password("correct horse")).await.unwrap();
        assert!(
            hash.starts_with("$argon2id$v=19$m=19456,t=2,p=1$"),
            "{hash}"
        );
        for (entered, hash, expected) in [
            ("correct horse", Some(&hash), true),
            ("correct house", Some(&hash), false),
            ("correct horse", None, false),
        ] {
            let is_right = passwords.is_right(password(entered), hash.cloned()).await;
            assert_eq!(is_right.unwrap(), expected, "{entered}");
        }
    }
}
