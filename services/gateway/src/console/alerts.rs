//! Shows operators the open alerts about the safety of riders and drivers, and takes the SOS of an
//! app.
//!
//! The notification service stores alerts. An SOS must reach an operator also while it is down: the
//! gateway then keeps the SOS in memory, shows it in the consoles that are connected here, and
//! stores it as soon as possible. The app repeats its request until the SOS is stored, so it
//! survives the end of this process, too.

use std::{
    collections::{HashMap, hash_map::DefaultHasher},
    hash::{Hash as _, Hasher as _},
    sync::Arc,
    time::Duration,
};

use futures::future::join_all;
use hexcab_proto::{
    convert::to_timestamp,
    identity::v1::GetContactRequest,
    notification::v1::{Alert, AlertKind, ListAlertsRequest, RaiseSosRequest},
};
use hexcab_types::{
    DriverId, Timestamp, TripId,
    id::{AlertId, FleetId},
};
use http::StatusCode;
use parking_lot::Mutex;
use tokio::{
    sync::{Notify, watch},
    time::{Instant, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::{api::problem::Problem, callers::fleet_access, peers::Peers};

/// How often the open alerts are read while an operator wants them.
const READ_EVERY: Duration = Duration::from_secs(1);
/// How long after the last question of a console the alerts are still read.
const WANTED_FOR: Duration = Duration::from_secs(60);
/// How long a call about an SOS can take. The app repeats its request, and an operator waits for
/// it.
const CALL_WITHIN: Duration = Duration::from_secs(2);
/// How long a phone number is used without asking for it again. People change their numbers.
const PHONE_KEPT: Duration = Duration::from_secs(60);
/// Maximum number of open alerts that are shown in addition to each SOS: the newest ones.
const ALERTS_MAX: usize = 500;
/// Maximum number of an SOS in memory, and of open ones that are shown. An SOS must never be
/// missing, so this only bounds memory.
const SOS_MAX: usize = 10_000;
/// How many alerts are read at once. It is the limit of the notification service.
const PAGE: usize = 1_000;

/// An alert with what an operator needs to help.
#[derive(Debug, Clone, PartialEq)]
pub struct OpenAlert {
    pub alert: Alert,
    /// Whether the notification service has it.
    pub is_stored: bool,
    /// The phone number of the person who calls for help, if identity knows it.
    pub phone: Option<String>,
}

/// The open alerts: each SOS, the newest first, and then the others.
#[derive(Debug, Clone, Default)]
pub struct OpenAlerts {
    /// A number that changes with the alerts. All gateways have the same number for the same
    /// alerts.
    pub version: u64,
    pub alerts: Arc<Vec<OpenAlert>>,
    /// Whether the notification service has answered.
    pub is_complete: bool,
}

/// An SOS that the notification service does not have yet.
#[derive(Debug, Clone)]
struct WaitingSos {
    sos: RaiseSosRequest,
    /// When it was raised first, in city time.
    raised_at: Timestamp,
}

/// The open alerts, as this gateway knows them.
pub struct Alerts {
    open: watch::Sender<OpenAlerts>,
    waiting: Mutex<Vec<WaitingSos>>,
    /// The phone numbers of users, and when each was asked for.
    phones: Mutex<HashMap<String, (Instant, Option<String>)>>,
    wanted_until: Mutex<Option<Instant>>,
    wake: Notify,
}

impl Default for Alerts {
    fn default() -> Self {
        Self {
            open: watch::Sender::default(),
            waiting: Mutex::default(),
            phones: Mutex::default(),
            wanted_until: Mutex::default(),
            wake: Notify::new(),
        }
    }
}

impl Alerts {
    /// The open alerts. Waits until their version differs from this one, or until the time is over.
    pub async fn changed_since(&self, version: Option<u64>, wait: Duration) -> OpenAlerts {
        let was_wanted = self.want();
        let mut open = self.open.subscribe();
        // The first question after a pause gets current alerts, too.
        if !was_wanted {
            let _ = timeout(CALL_WITHIN, open.changed()).await;
        }
        let differs = |open: &OpenAlerts| Some(open.version) != version;
        let changed = timeout(wait, open.wait_for(differs)).await;
        match changed {
            Ok(Ok(open)) => open.clone(),
            Ok(Err(_)) | Err(_) => self.open.borrow().clone(),
        }
    }

    /// Records that an operator wants the alerts. Returns whether one did before.
    fn want(&self) -> bool {
        let now = Instant::now();
        let before = self.wanted_until.lock().replace(now + WANTED_FOR);
        let was_wanted = before.is_some_and(|until| until > now);
        if !was_wanted {
            self.wake.notify_one();
        }
        was_wanted
    }

    fn is_wanted(&self) -> bool {
        let until = *self.wanted_until.lock();
        until.is_some_and(|until| until > Instant::now()) || !self.waiting.lock().is_empty()
    }

    /// Keeps an SOS, and returns its id. Another one of the same user adds the new position to the
    /// first one.
    fn keep(&self, sos: RaiseSosRequest, now: Timestamp) -> String {
        let mut waiting = self.waiting.lock();
        let mut known = waiting.iter_mut().map(|waiting| &mut waiting.sos);
        if let Some(known) = known.find(|known| known.user == sos.user) {
            if sos.position.is_some() {
                known.position = sos.position;
                known.accuracy_m = sos.accuracy_m;
            }
            return known.request_id.clone();
        }
        let id = sos.request_id.clone();
        if waiting.len() < SOS_MAX {
            waiting.push(WaitingSos {
                sos,
                raised_at: now,
            });
        } else {
            tracing::error!(
                user = sos.user,
                "too many calls for help wait to be stored; this one is not shown until its app repeats it"
            );
        }
        id
    }

    /// Removes an SOS that is only in memory. Returns whether there was one.
    pub fn remove_waiting(&self, id: AlertId) -> bool {
        let id = id.to_string();
        let mut waiting = self.waiting.lock();
        let before = waiting.len();
        waiting.retain(|waiting| waiting.sos.request_id != id);
        let removed = waiting.len() < before;
        drop(waiting);
        self.wake.notify_one();
        removed
    }

    /// Reads the alerts again, because one has changed.
    pub fn refresh(&self) {
        self.wake.notify_one();
    }

    /// Raises an SOS. Returns the id of its alert, and whether it is stored. It is shown to
    /// operators in any case.
    pub async fn raise_sos(
        &self,
        peers: &Peers,
        sos: RaiseSosRequest,
        now: Timestamp,
    ) -> (String, bool) {
        match store_sos(peers, &sos).await {
            Ok(alert) => {
                self.refresh();
                let id = alert.name.rsplit('/').next().map(str::to_owned);
                (id.unwrap_or_default(), true)
            }
            Err(problem) => {
                tracing::error!(
                    error = problem.detail,
                    user = sos.user,
                    "an SOS cannot be stored now; it is shown to the operators of this gateway"
                );
                let id = self.keep(sos, now);
                self.refresh();
                (id, false)
            }
        }
    }

    /// Reads the open alerts while an operator wants them, and stores each SOS that could not be
    /// stored before, until shutdown.
    pub async fn follow(
        self: Arc<Self>,
        peers: Arc<Peers>,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let follow = async {
            loop {
                if self.is_wanted() {
                    self.read(&peers).await;
                    let pause = tokio::time::sleep(READ_EVERY);
                    tokio::select! {
                        () = pause => {}
                        () = self.wake.notified() => {}
                    }
                } else {
                    self.wake.notified().await;
                }
            }
        };
        shutdown.run_until_cancelled(follow).await;
        Ok(())
    }

    async fn read(&self, peers: &Peers) {
        let waiting = self.waiting.lock().clone();
        for WaitingSos { sos, .. } in waiting {
            match store_sos(peers, &sos).await {
                Ok(_) => {
                    let mut waiting = self.waiting.lock();
                    waiting.retain(|known| known.sos.request_id != sos.request_id);
                }
                // The others would wait for the same timeout.
                Err(_) => break,
            }
        }
        let listed = list_open_alerts(peers).await;
        let is_complete = listed.is_ok();
        let stored = listed.unwrap_or_else(|_| self.last_stored());
        let waiting = self.waiting.lock().clone();
        let all = waiting
            .iter()
            .map(|sos| (unstored(sos), false))
            .chain(stored.into_iter().map(|alert| (alert, true)));
        // At the same time: while identity does not answer, each number takes until its timeout.
        let open = join_all(all.map(async |(alert, is_stored)| OpenAlert {
            phone: self.phone_of(peers, &alert.user).await,
            alert,
            is_stored,
        }));
        self.publish(open.await, is_complete);
    }

    /// What the notification service has told before. An alert must not vanish from the screen
    /// because of an outage.
    fn last_stored(&self) -> Vec<Alert> {
        let open = self.open.borrow();
        open.alerts
            .iter()
            .filter(|alert| alert.is_stored)
            .map(|open| open.alert.clone())
            .collect()
    }

    /// The phone number of a user; none if identity has no account for them. Each is asked for once
    /// in [`PHONE_KEPT`], as long as identity answers.
    async fn phone_of(&self, peers: &Peers, user: &str) -> Option<String> {
        if user.is_empty() {
            return None;
        }
        let known = self.phones.lock().get(user).cloned();
        if let Some((asked, known)) = known
            && asked.elapsed() < PHONE_KEPT
        {
            return known;
        }
        let request = GetContactRequest {
            account: user.to_owned(),
        };
        let contacts = &peers.identity().ok()?.contacts;
        let call = contacts.call_once(|mut c| async move { c.get_contact(request).await });
        let phone = match timeout(CALL_WITHIN, call).await.ok()? {
            Ok(contact) => Some(contact.phone),
            Err(problem) if problem.status == StatusCode::NOT_FOUND => None,
            Err(_) => return None,
        };
        let mut phones = self.phones.lock();
        if phones.len() >= SOS_MAX {
            phones.clear();
        }
        phones.insert(user.to_owned(), (Instant::now(), phone.clone()));
        phone
    }

    fn publish(&self, alerts: Vec<OpenAlert>, is_complete: bool) {
        // A hash and not a counter, because a console's next question can reach another replica.
        let mut hasher = DefaultHasher::new();
        for OpenAlert {
            alert, is_stored, ..
        } in &alerts
        {
            let updated = alert.update_time.map(|at| (at.seconds, at.nanos));
            (&alert.name, updated, &alert.taken_by, is_stored).hash(&mut hasher);
        }
        is_complete.hash(&mut hasher);
        let version = hasher.finish();
        self.open.send_if_modified(|open| {
            // The first answer counts as a change, even without an alert.
            let is_new = open.version != version;
            *open = OpenAlerts {
                version,
                alerts: Arc::new(alerts),
                is_complete,
            };
            is_new
        });
    }
}

fn is_sos(alert: &Alert) -> bool {
    alert.kind() == AlertKind::Sos
}

/// An SOS as it will be stored.
fn unstored(WaitingSos { sos, raised_at }: &WaitingSos) -> Alert {
    Alert {
        name: format!("{}/{}", AlertId::COLLECTION, sos.request_id),
        kind: AlertKind::Sos.into(),
        city: sos.city.clone(),
        trip: sos.trip.clone(),
        user: sos.user.clone(),
        driver: sos.driver.clone(),
        rider: sos.rider.clone(),
        position: sos.position,
        accuracy_m: sos.accuracy_m,
        create_time: Some(to_timestamp(*raised_at)),
        ..Alert::default()
    }
}

async fn store_sos(peers: &Peers, sos: &RaiseSosRequest) -> Result<Alert, Problem> {
    let alerts = &peers.notification()?.alerts;
    let call = alerts.call_once(|mut a| async move { a.raise_sos(sos.clone()).await });
    let raised = timeout(CALL_WITHIN, call)
        .await
        .map_err(|_| Problem::internal())??;
    raised.alert.ok_or_else(Problem::internal)
}

/// Each open SOS, and then the newest other alerts, however many of them there are.
async fn list_open_alerts(peers: &Peers) -> Result<Vec<Alert>, Problem> {
    // Two lists, so that many newer alerts of other kinds cannot push an SOS out.
    let (mut alerts, newest) = tokio::try_join!(
        list_open(peers, AlertKind::Sos, SOS_MAX),
        list_open(peers, AlertKind::Unspecified, ALERTS_MAX)
    )?;
    // A notification service without this filter returns all kinds.
    alerts.retain(is_sos);
    alerts.extend(newest.into_iter().filter(|alert| !is_sos(alert)));
    Ok(alerts)
}

async fn list_open(peers: &Peers, kind: AlertKind, max: usize) -> Result<Vec<Alert>, Problem> {
    let mut alerts = Vec::new();
    let mut page_token = String::new();
    loop {
        let request = ListAlertsRequest {
            open_only: true,
            kind: kind.into(),
            page_size: i32::try_from(max.min(PAGE)).unwrap_or_default(),
            page_token,
            ..ListAlertsRequest::default()
        };
        let peer = &peers.notification()?.alerts;
        let call = peer.call_once(|mut a| async move { a.list_alerts(request).await });
        let listed = timeout(CALL_WITHIN, call).await;
        let page = listed.map_err(|_| Problem::internal())??;
        alerts.extend(page.alerts);
        page_token = page.next_page_token;
        if page_token.is_empty() || alerts.len() >= max {
            return Ok(alerts);
        }
    }
}

/// Whether a partner fleet may see an alert. One about a trip stays with the fleets of that trip
/// when its driver moves, because it has the rider's position and phone number.
pub async fn is_of_fleet(peers: &Peers, fleet: &FleetId, alert: &Alert) -> Result<bool, Problem> {
    if let Ok(trip) = TripId::from_name(&alert.trip) {
        let seen = fleet_access::trip_of_fleet(peers, fleet, trip).await?;
        return Ok(seen.is_some());
    }
    match DriverId::from_name(&alert.driver) {
        Ok(driver) => fleet_access::is_driver_of_fleet(peers, fleet, driver).await,
        Err(_) => Ok(false),
    }
}

#[cfg(test)]
mod tests {
    use hexcab_proto::common::v1::LatLng;
    use uuid::Uuid;

    use super::*;

    fn alert(n: u128) -> OpenAlert {
        OpenAlert {
            alert: Alert {
                name: AlertId::from(Uuid::from_u128(n)).name(),
                ..Alert::default()
            },
            is_stored: true,
            phone: None,
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_console_is_told_as_soon_as_there_is_an_alert() {
        let alerts = Arc::new(Alerts::default());
        let first = alerts.changed_since(None, Duration::from_secs(5)).await;
        assert!(first.alerts.is_empty() && alerts.is_wanted());
        let begin = Instant::now();
        let wait = alerts.changed_since(Some(first.version), Duration::from_secs(5));
        let raise = async {
            tokio::time::sleep(Duration::from_secs(1)).await;
            alerts.publish(vec![alert(1)], true);
        };
        let (changed, ()) = tokio::join!(wait, raise);
        assert_eq!(*changed.alerts, [alert(1)]);
        assert_eq!(begin.elapsed(), Duration::from_secs(1));
        let unchanged = alerts.changed_since(Some(changed.version), Duration::from_secs(5));
        assert_eq!(unchanged.await.version, changed.version);
        assert_eq!(begin.elapsed(), Duration::from_secs(6));
    }

    #[test]
    fn an_sos_that_is_repeated_is_kept_once() {
        let alerts = Alerts::default();
        let id = AlertId::from(Uuid::from_u128(7));
        let sos = RaiseSosRequest {
            request_id: id.to_string(),
            ..RaiseSosRequest::default()
        };
        let again = RaiseSosRequest {
            request_id: Uuid::from_u128(8).to_string(),
            accuracy_m: 12,
            position: Some(LatLng::default()),
            ..sos.clone()
        };
        let now = Timestamp::UNIX_EPOCH;
        assert_eq!(alerts.keep(sos.clone(), now), sos.request_id);
        assert_eq!(alerts.keep(again, now), sos.request_id);
        assert_eq!(alerts.waiting.lock()[0].sos.accuracy_m, 12);
        assert!(alerts.remove_waiting(id) && !alerts.remove_waiting(id));
    }
}
