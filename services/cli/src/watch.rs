//! Tells the owner of a fleet's server when it needs help, and when that is over.
//!
//! - `checks`: those of `hexcab doctor` whose result can change while the server runs
//! - `problems`: which problems last, and which messages are due
//!
//! Invariant: it runs in `hexcab up`, and needs no service, no database and no free disk space.

mod checks;
mod problems;

use std::{path::Path, time::Duration};

use anyhow::Context as _;
use hexcab_chassis::Clock;
use hexcab_notification::channels::owner::Owner;
use hexcab_sender::SendError;
use hexcab_stack::{
    fleet::{PROBLEMS_FILE, options_file::OptionsFile},
    folder::CityFile,
    private_file,
    services::Service,
    terminal,
};
use reqwest::{Client, Url};
use tokio::time::{Instant, MissedTickBehavior};

use self::{checks::Checks, problems::Problems};
use crate::{backup::drill::Drills, server::Layout};

const INTERVAL: Duration = Duration::from_secs(60);
/// `hexcab setup` and `hexcab upgrade` start the timer of the backups only when the city is ready.
const FIRST_DELAY: Duration = Duration::from_secs(20);
const HEARTBEAT_TIMEOUT: Duration = Duration::from_secs(10);

/// Runs until it is dropped. It returns only if the settings cannot be used.
pub async fn run(dir: &Path, city: CityFile) {
    if let Err(error) = watch(dir, city).await {
        terminal::warn(format_args!(
            "nobody is told about problems of this server: {error:#}"
        ));
    }
}

async fn watch(dir: &Path, city: CityFile) -> anyhow::Result<()> {
    let options = OptionsFile::read(dir)?.context("the directory has no options")?;
    let owner = owner(&options)?;
    let server = city.address().trim_start_matches("https://").to_owned();
    let mut checks = Checks::new(dir, city, options);
    let file = dir.join(PROBLEMS_FILE);
    let mut saved = std::fs::read_to_string(&file).unwrap_or_default();
    let mut problems: Problems = serde_json::from_str(&saved).unwrap_or_default();
    problems.set_addresses(owner.addresses());
    let mut beats = true;
    let layout = Layout::system();
    let mut rounds = tokio::time::interval_at(Instant::now() + FIRST_DELAY, INTERVAL);
    rounds.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        rounds.tick().await;
        if let Some(url) = &owner.heartbeat {
            beats = beat(url, beats).await;
        }
        for change in problems.update(&checks.run().await, Clock::system().now()) {
            terminal::warn(change);
        }
        send(&owner, &server, &mut problems).await;
        if dir == layout.data() {
            problems.restore_checked_at = Drills::read(&layout).succeeded_at;
        }
        let json = serde_json::to_string_pretty(&problems)?;
        // On a full disk this fails, which is among the problems. The next round retries.
        if json != saved && private_file::write(&file, &json).is_ok() {
            saved = json;
        }
    }
}

/// The owner has the providers of the notification service.
fn owner(options: &OptionsFile) -> anyhow::Result<Owner> {
    let settings: Vec<(String, String)> = options
        .settings
        .iter()
        .filter(|setting| setting.service == Service::Notification)
        .map(|setting| (setting.variable.clone(), setting.value.clone()))
        .collect();
    Owner::new(&hexcab_chassis::config::read(None, &settings, &[])?)
}

/// Returns whether the heartbeat has arrived. Only the first of several failures is logged.
async fn beat(url: &Url, had_arrived: bool) -> bool {
    let request = async {
        let client = Client::builder().timeout(HEARTBEAT_TIMEOUT).build()?;
        client.get(url.clone()).send().await?.error_for_status()
    };
    // The URL is a secret.
    let result = request.await.map_err(reqwest::Error::without_url);
    if let Err(error) = &result
        && had_arrived
    {
        terminal::warn(format_args!("cannot send the heartbeat: {error}; retrying"));
    }
    result.is_ok()
}

/// Sends the messages for each address in their order. One that may have arrived is not repeated.
async fn send(owner: &Owner, server: &str, problems: &mut Problems) {
    let mut unreachable = Vec::new();
    let mut done = Vec::new();
    for message in &mut problems.unsent {
        if unreachable.contains(&message.to) {
            continue;
        }
        let subject = format!("{server}: {}", message.subject);
        let sent = owner
            .send(message.id, &message.to, &subject, &message.text)
            .await;
        if let Err(error) = &sent
            && !std::mem::replace(&mut message.has_failed, true)
        {
            terminal::warn(format_args!("cannot tell the owner \"{subject}\": {error}"));
        }
        if matches!(sent, Err(SendError::NotSent { .. })) {
            unreachable.push(message.to.clone());
        } else {
            done.push(message.id);
        }
    }
    problems
        .unsent
        .retain(|message| !done.contains(&message.id));
}

#[cfg(test)]
mod tests {
    use hexcab_chassis::Tasks;
    use hexcab_notification::config::Config;
    use hexcab_testkit::{SmtpAnswer, SmtpServer};

    use super::*;
    use crate::command::doctor::finding::Finding;

    #[tokio::test]
    async fn a_message_waits_for_the_mail_server_and_is_sent_once() {
        let tasks = Tasks::new();
        let mail = SmtpServer::start(&tasks, false, SmtpAnswer::Busy).await;
        let mut config = Config {
            mail: mail.config(),
            ..Config::default()
        };
        config.owner.email = "ana@example.com".to_owned();
        let owner = Owner::new(&config).unwrap();
        let mut problems = Problems::default();
        problems.set_addresses(owner.addresses());
        problems.update(
            &[Finding::fault("backup", "make one")],
            Clock::system().now(),
        );
        send(&owner, "taxi.example", &mut problems).await;
        assert_eq!(problems.unsent.len(), 2);

        mail.answer(SmtpAnswer::Accept);
        for _ in 0..2 {
            send(&owner, "taxi.example", &mut problems).await;
        }
        let received = mail.received();
        assert_eq!(received.len(), 2);
        let text = received[1].lines.join("\n");
        assert!(
            text.contains("taxi.example: problem: backup") && text.contains("make one"),
            "{text}"
        );
    }
}
