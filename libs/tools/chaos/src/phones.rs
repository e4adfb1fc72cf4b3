//! Phones of some riders and drivers, and another system with a webhook. They check what really
//! arrives while faults are injected.
//!
//! Each phone has a session of its own, beside that of the simulated app, and reads the messages of
//! its user's log. After a failure it connects again and continues behind its last message. At the
//! end it must have the whole log, each message once and in order. Phones are also devices for push
//! notifications, and [`receiver`] stands for their push service.

mod receiver;

use std::{collections::BTreeMap, convert::Infallible, time::Duration};

use anyhow::{Context as _, bail, ensure};
use futures::{FutureExt as _, StreamExt as _, future::BoxFuture, stream::FuturesUnordered};
use hexcab_client::{Client, Login, Request, Role, new_key};
use hexcab_stack::folder::CityFile;
use parking_lot::Mutex;
use reqwest::StatusCode;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sqlx::PgConnection;
use tokio::time::{Instant, interval, sleep, timeout};
use uuid::Uuid;

use receiver::Receiver;

/// The largest number of phones. They are those of the first users who get a message.
const PHONES_MAX: i64 = 40;
/// The pause between two searches for new users, and between two attempts to connect.
const PAUSE: Duration = Duration::from_secs(1);
/// The gateway sends pings more often than this.
const SILENCE_MAX: Duration = Duration::from_secs(60);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// The browser's keys in the example of RFC 8291. Nobody reads the notifications.
const BROWSER_KEYS: (&str, &str) = (
    "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4",
    "BTBZMqHH6r4Tts7J_aSIgg",
);

/// A message as a phone shows it.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, sqlx::FromRow)]
struct Message {
    seq: i64,
    kind: String,
    /// `None` for a message about no trip, such as a driver's pause.
    trip: Option<Uuid>,
}

/// What arrived during a run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notified {
    pub phones: usize,
    /// The number of messages that they got.
    pub messages: usize,
    pub pushes: usize,
    /// The number of events that the webhook got, without repetitions.
    pub webhook_events: usize,
    /// What was lost, repeated or in the wrong order.
    pub problems: Vec<String>,
}

/// The phones, and the receiver of push notifications and webhooks.
pub struct Phones {
    city: CityFile,
    city_id: String,
    receiver: Receiver,
    client: Client,
    /// The messages of each user, in the order in which they arrived.
    messages: Mutex<BTreeMap<String, Vec<Message>>>,
}

impl Phones {
    /// Starts without phones.
    ///
    /// # Errors
    /// Fails when there is no free port, or when the city's rules cannot be read.
    pub async fn new(city: CityFile) -> anyhow::Result<Self> {
        let client = Client::new(&city.gateway, &city.sign_in, REQUEST_TIMEOUT)?;
        Ok(Self {
            city_id: city.rules()?.id.to_string(),
            city,
            receiver: Receiver::bind().await?,
            client,
            messages: Mutex::default(),
        })
    }

    /// Reads messages and receives requests until the future is dropped.
    pub async fn run(&self) -> Infallible {
        tokio::select! {
            never = self.receiver.serve() => match never {},
            never = self.add_phones() => match never {},
            never = self.add_webhook() => match never {},
        }
    }

    async fn add_phones(&self) -> Infallible {
        let mut phones: FuturesUnordered<BoxFuture<'_, Infallible>> = FuturesUnordered::new();
        let mut next = interval(PAUSE);
        loop {
            tokio::select! {
                _ = next.tick() => {
                    // Postgres may be down because of a fault.
                    for user in self.new_users().await.unwrap_or_default() {
                        self.messages.lock().insert(user.clone(), Vec::new());
                        phones.push(self.follow(user).boxed());
                    }
                }
                Some(never) = phones.next() => match never {},
            }
        }
    }

    async fn new_users(&self) -> anyhow::Result<Vec<String>> {
        let mut database = self.database().await?;
        let sql = "SELECT user_name FROM logs ORDER BY log_id LIMIT $1";
        let mut users: Vec<String> = sqlx::query_scalar(sql)
            .bind(PHONES_MAX)
            .fetch_all(&mut database)
            .await?;
        let known = self.messages.lock();
        users.retain(|user| !known.contains_key(user));
        Ok(users)
    }

    async fn database(&self) -> anyhow::Result<PgConnection> {
        hexcab_verify::open(&self.city.database("notification")).await
    }

    async fn follow(&self, user: String) -> Infallible {
        let mut is_device = false;
        loop {
            // Every part of the city may be down because of a fault.
            let _failed = self.read_messages(&user, &mut is_device).await;
            sleep(PAUSE).await;
        }
    }

    /// Reads messages until the session ends.
    async fn read_messages(&self, user: &str, is_device: &mut bool) -> anyhow::Result<()> {
        let (role, id) = match user.split_once('/') {
            Some(("riders", id)) => (Role::Rider, id),
            Some(("drivers", id)) => (Role::Driver, id),
            _ => bail!("{user} is no rider or driver"),
        };
        let login = Login::Id(id.parse()?);
        let token = self.client.sign_in(role, &login).await?.access_token;
        if !*is_device {
            self.add_device(&token).await?;
            *is_device = true;
        }
        let mut socket = match role {
            Role::Driver => {
                self.client
                    .open_driver_socket(&token, &self.city_id)
                    .await?
            }
            Role::Rider | Role::Operator => self.client.open_rider_socket(&token).await?,
        };
        let since = self.last_seq(user);
        let listen = json!({"type": "listen", "since": since}).to_string();
        socket.send(listen).await?;
        while let Some(text) = timeout(SILENCE_MAX, socket.next_frame()).await? {
            if text.is_empty() {
                continue;
            }
            let json: Value = serde_json::from_str(&text)?;
            if json["type"] == "notification" {
                let message: Message = serde_json::from_value(json)?;
                if let Some(messages) = self.messages.lock().get_mut(user) {
                    messages.push(message);
                }
            }
        }
        Ok(())
    }

    fn last_seq(&self, user: &str) -> i64 {
        let messages = self.messages.lock();
        messages
            .get(user)
            .and_then(|messages| messages.last())
            .map_or(0, |message| message.seq)
    }

    async fn add_device(&self, token: &str) -> anyhow::Result<()> {
        let (p256dh, auth) = BROWSER_KEYS;
        let endpoint = format!("{}/{}", self.receiver.url, Uuid::new_v4());
        let device =
            json!({"web_push": {"endpoint": endpoint, "keys": {"p256dh": p256dh, "auth": auth}}});
        self.create(
            Request::post("/v1/devices", device)
                .token(token)
                .key(new_key()),
        )
        .await
    }

    /// Creates the webhook as soon as the city can do so.
    async fn add_webhook(&self) -> Infallible {
        let body = json!({"title": "chaos", "url": self.receiver.url});
        let request = Request::post("/v1/operator/webhooks", body).key(new_key());
        let login = Login::Id(Uuid::now_v7());
        let create = async || {
            let tokens = self.client.sign_in(Role::Operator, &login).await?;
            self.create(request.clone().token(tokens.access_token))
                .await
        };
        while create().await.is_err() {
            sleep(PAUSE).await;
        }
        std::future::pending().await
    }

    async fn create(&self, request: Request) -> anyhow::Result<()> {
        let status = self.client.send(&request).await?.status;
        ensure!(status == StatusCode::CREATED, "{}: {status}", request.path);
        Ok(())
    }

    /// Waits until everything has arrived, for at most `time_limit`, and compares it with the logs
    /// and with the recorded events. [`Phones::run`] must run meanwhile.
    pub async fn check(&self, time_limit: Duration) -> anyhow::Result<Notified> {
        let deadline = Instant::now() + time_limit;
        let mut database = self.database().await?;
        loop {
            let notified = self
                .compare(&mut database)
                .await
                .context("cannot read the messages")?;
            if notified.problems.is_empty() || Instant::now() >= deadline {
                return Ok(notified);
            }
            sleep(PAUSE).await;
        }
    }

    async fn compare(&self, database: &mut PgConnection) -> Result<Notified, sqlx::Error> {
        const LOG: &str = "SELECT seq, kind, nullif(trip_id, $2) AS trip
                           FROM messages JOIN logs USING (log_id) WHERE user_name = $1 ORDER BY seq";
        const EVENTS: &str = "SELECT event_id FROM deliveries";
        let phones = self.messages.lock().clone();
        let mut notified = Notified {
            phones: phones.len(),
            messages: phones.values().map(Vec::len).sum(),
            ..Notified::default()
        };
        for (user, messages) in &phones {
            let log: Vec<Message> = sqlx::query_as(LOG)
                .bind(user)
                .bind(Uuid::nil())
                .fetch_all(&mut *database)
                .await?;
            notified.problems.extend(problem(user, messages, &log));
        }
        let events: Vec<Uuid> = sqlx::query_scalar(EVENTS).fetch_all(database).await?;
        let received = self.receiver.received();
        notified.pushes = received.pushes;
        notified.webhook_events = received.events.len();
        let missing = events
            .iter()
            .filter(|id| !received.events.contains(id))
            .count();
        if missing > 0 {
            let problem = format!(
                "the webhook did not get {missing} of {} events",
                events.len()
            );
            notified.problems.push(problem);
        }
        Ok(notified)
    }
}

/// The first difference between the messages on a phone and the user's log.
fn problem(user: &str, messages: &[Message], log: &[Message]) -> Option<String> {
    let mut pairs = messages.iter().zip(log);
    if let Some((got, expected)) = pairs.find(|(got, expected)| got != expected) {
        return Some(format!(
            "{user} got message {} ({}) instead of {} ({})",
            got.seq, got.kind, expected.seq, expected.kind
        ));
    }
    let got = messages.len();
    let expected = log.len();
    (got != expected).then(|| format!("{user} got {got} of {expected} messages"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_phone_reads_a_message_about_no_trip() {
        let paused = json!({"seq": 6, "kind": "DRIVER_PAUSED", "trip": null});
        let message: Message = serde_json::from_value(paused).unwrap();
        assert_eq!(message.trip, None);
    }

    #[test]
    fn lost_repeated_and_reordered_messages_are_problems() {
        let log = |seqs: &[i64]| -> Vec<Message> {
            let message = |seq: &i64| Message {
                seq: *seq,
                kind: "DRIVER_ARRIVED".to_owned(),
                trip: None,
            };
            seqs.iter().map(message).collect()
        };
        for (messages, expected) in [
            (&[1, 2, 3][..], None),
            (&[1, 2], Some("got 2 of 3")),
            (&[1, 3], Some("got message 3")),
            (&[1, 2, 2, 3], Some("got message 2")),
            (&[2, 1, 3], Some("got message 2")),
            (&[1, 2, 3, 3], Some("got 4 of 3")),
        ] {
            let found = problem("riders/1", &log(messages), &log(&[1, 2, 3]));
            match expected {
                None => assert_eq!(found, None),
                Some(text) => assert!(
                    found.is_some_and(|found| found.contains(text)),
                    "{messages:?}"
                ),
            }
        }
    }
}
