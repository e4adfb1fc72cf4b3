//! A changed file replaces the rules, and a refused one does not.

use std::{path::Path, sync::mpsc};

use anyhow::ensure;

use super::*;
use crate::city::CITY_FILE;

const SF: &str = include_str!("../../../../infra/cities/sf/city.toml");

const PERMIT: &str = "permit";
/// While the folder has this file, the service has no free file descriptor.
const EXHAUSTED: &str = "exhausted";
const EMFILE: i32 = 24;

/// Follows a file that each test writes. Time passes only while nothing else happens, so no test
/// waits.
struct Following {
    folder: Arc<tempfile::TempDir>,
    rules: CurrentRules<i64>,
    reports: mpsc::Receiver<bool>,
    shutdown: CancellationToken,
}

impl Following {
    /// A service that needs the base fare, and refuses one of 666, unless the folder has the file
    /// `permit`.
    fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(CITY_FILE), SF).unwrap();
        Self::start_in(Arc::new(folder))
    }

    fn start_in(folder: Arc<tempfile::TempDir>) -> Self {
        let permit = folder.path().join(PERMIT);
        let exhausted = folder.path().join(EXHAUSTED);
        let state = Some(folder.path().join("state"));
        let rules = CurrentRules::load(&folder.path().display().to_string(), state, move |city| {
            ensure!(
                !exhausted.exists(),
                std::io::Error::from_raw_os_error(EMFILE)
            );
            let base = city.products[0].fare.base_minor;
            ensure!(
                base != 666 || permit.exists(),
                "this service has a problem with 666"
            );
            Ok(base)
        });
        let (report, reports) = mpsc::channel();
        let rules = rules.unwrap();
        let shutdown = CancellationToken::new();
        let follow = rules.clone().follow(
            move |is_used| report.send(is_used).unwrap_or_default(),
            shutdown.clone(),
        );
        #[expect(clippy::disallowed_methods, reason = "the test has no service")]
        tokio::spawn(follow);
        Self {
            folder,
            rules,
            reports,
            shutdown,
        }
    }

    fn file(&self) -> std::path::PathBuf {
        self.folder.path().join(CITY_FILE)
    }

    /// Saves a file, and returns the base fare and the refusal after it was read.
    async fn save(&self, text: &str) -> (i64, String) {
        save(&self.file(), text);
        self.later().await
    }

    async fn later(&self) -> (i64, String) {
        tokio::time::sleep(READ_EVERY * 3).await;
        let refused = self
            .rules
            .refused()
            .map_or_else(String::new, |error| error.to_string());
        (*self.rules.get(), refused)
    }
}

impl Drop for Following {
    fn drop(&mut self) {
        self.shutdown.cancel();
    }
}

/// Replaces the file in one step, as editors do.
fn save(file: &Path, text: &str) {
    let new = file.with_extension("new");
    std::fs::write(&new, text).unwrap();
    std::fs::rename(new, file).unwrap();
}

fn with(from: &str, to: &str) -> String {
    assert!(SF.contains(from), "{from}");
    SF.replacen(from, to, 1)
}

#[tokio::test(start_paused = true)]
async fn a_changed_file_replaces_the_rules_and_a_refused_one_does_not() {
    let following = Following::start();
    assert_eq!(*following.rules.get(), 220);
    let dearer = with("base_minor = 220", "base_minor = 300");
    assert_eq!(following.save(&dearer).await, (300, String::new()));

    let (base, refused) = following
        .save(&with("base_minor = 220", "base_minor = -5"))
        .await;
    assert_eq!(base, 300);
    let line = 1 + SF[..SF.find("base_minor").unwrap()].matches('\n').count();
    let place = format!("city.toml: line {line}: products.standard.fare.base_minor");
    assert!(refused.contains(&place), "{refused}");

    let (base, refused) = following
        .save(&with("base_minor = 220", "base_minor = 666"))
        .await;
    assert!(base == 300 && refused.contains("problem with 666"));

    std::fs::remove_file(following.file()).unwrap();
    let (base, refused) = following.later().await;
    assert!(base == 300 && refused.contains("city.toml"), "{refused}");

    assert_eq!(following.save(&dearer).await, (300, String::new()));
    assert_eq!(following.save(SF).await, (220, String::new()));
    let reports: Vec<bool> = following.reports.try_iter().collect();
    assert_eq!(reports, [true, true, false, false, false, true, true]);
}

#[tokio::test(start_paused = true)]
async fn a_refused_file_takes_effect_when_the_cause_in_another_file_is_gone() {
    let following = Following::start();
    let (base, refused) = following
        .save(&with("base_minor = 220", "base_minor = 666"))
        .await;
    assert!(base == 220 && refused.contains("problem with 666"));
    std::fs::write(following.folder.path().join(PERMIT), "").unwrap();
    assert_eq!(following.later().await, (666, String::new()));
    let reports: Vec<bool> = following.reports.try_iter().collect();
    assert_eq!(reports, [true, false, true]);
}

#[tokio::test(start_paused = true)]
async fn a_lack_of_file_descriptors_delays_a_change_and_refuses_nothing() {
    let following = Following::start();
    let exhausted = following.folder.path().join(EXHAUSTED);
    std::fs::write(&exhausted, "").unwrap();
    let dearer = with("base_minor = 220", "base_minor = 300");
    assert_eq!(following.save(&dearer).await, (220, String::new()));
    std::fs::remove_file(exhausted).unwrap();
    assert_eq!(following.later().await, (300, String::new()));
    let reports: Vec<bool> = following.reports.try_iter().collect();
    assert_eq!(reports, [true, true]);
}

#[tokio::test(start_paused = true)]
async fn what_services_agree_on_changes_only_with_a_restart() {
    let following = Following::start();
    for (from, to, field) in [
        ("id = \"sf\"", "id = \"oakland\"", "id"),
        ("America/Los_Angeles", "America/Denver", "time_zone"),
        ("currency = \"USD\"", "currency = \"EUR\"", "currency"),
        ("north = 37.840", "north = 37.850", "area"),
        ("id = \"xl\"", "id = \"van\"", "the list of products"),
    ] {
        let changed = with(from, to).replacen("base_minor = 220", "base_minor = 300", 1);
        let (base, refused) = following.save(&changed).await;
        assert_eq!(base, 220, "{to}");
        let expected = format!("city.toml: {field} cannot change");
        assert!(
            refused.contains(&expected) && refused.contains("restart location, dispatch"),
            "{refused}"
        );
    }
}

/// Each of these texts is a valid file, but somebody is still writing.
#[tokio::test(start_paused = true)]
async fn a_file_counts_when_it_stays_the_same() {
    let following = Following::start();
    // The file is written between two reads.
    tokio::time::sleep(READ_EVERY / 2).await;
    let mut text = with("base_minor = 220", "base_minor = 300");
    for _ in 0..4 {
        text += "\n# More follows.";
        std::fs::write(following.file(), &text).unwrap();
        tokio::time::sleep(READ_EVERY).await;
        assert_eq!(*following.rules.get(), 220);
    }
    assert_eq!(following.later().await, (300, String::new()));
}

#[tokio::test(start_paused = true)]
async fn a_service_restarts_with_the_last_accepted_rules_while_the_file_is_refused() {
    let before = Following::start();
    before
        .save(&with("base_minor = 220", "base_minor = 300"))
        .await;
    before
        .save(&with("base_minor = 220", "base_minor = -5"))
        .await;
    let folder = before.folder.clone();
    drop(before);

    let name = folder.path().display().to_string();
    assert!(
        CurrentRules::load(&name, None, Ok).is_err(),
        "without a copy"
    );
    let after = Following::start_in(folder);
    let (base, refused) = after.later().await;
    assert_eq!(base, 300);
    assert!(refused.contains("base_minor"), "{refused}");
    assert!(after.reports.try_iter().all(|is_used| !is_used));

    assert_eq!(after.save(SF).await, (220, String::new()));
    assert_eq!(after.reports.try_iter().last(), Some(true));
}

#[tokio::test(start_paused = true)]
async fn a_service_that_ran_with_a_share_that_looks_like_percent_restarts_and_asks() {
    let folder = Arc::new(tempfile::tempdir().unwrap());
    let name = folder.path().display().to_string();
    let unclear = with("tax = 325", "tax = 10");
    std::fs::write(folder.path().join(CITY_FILE), &unclear).unwrap();
    assert_eq!(City::load(&name).unwrap().products[0].fare.tax.0, 10);
    let first_start = CurrentRules::load(&name, None, Ok).unwrap_err();
    assert!(first_start.to_string().contains("Do you mean 10 %?"));

    AcceptedCopy::new(&folder.path().join("state"), &name).write(&unclear);
    let following = Following::start_in(folder);
    let (base, refused) = following.later().await;
    assert_eq!(base, 220);
    assert!(refused.contains("Do you mean 10 %?"), "{refused}");
    let answered = with("tax = 325", "tax = '0.1 %'");
    assert_eq!(following.save(&answered).await, (220, String::new()));
}
