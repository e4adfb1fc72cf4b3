//! Collects everything that hexcab has about a person. The export has a part for each kind of data,
//! with an explanation, and each part is read page by page while the client downloads it
//! ([`mod@file`]).
//!
//! Invariant: the first page of every part is read before the answer begins, so that a service that
//! is down gives an error and not a part of a file. Photos are not, because identity has just
//! listed them.
//!
//! - [`rider`], [`driver`], [`mod@trips`], [`objections`], [`blocks`], [`mod@photos`] and
//!   [`notification`] read the parts from other services, with [`pages`]

mod blocks;
mod driver;
pub mod file;
mod notification;
mod objections;
mod pages;
mod photos;
mod rider;
mod trips;

use std::sync::Arc;

use futures::{
    TryStreamExt as _,
    future::try_join_all,
    stream::{self, StreamExt as _},
};
use hexcab_chassis::Clock;
use hexcab_proto::identity::v1::{
    EarlierPhone, ExportAccountRequest, ExportAccountResponse, RequestedCode,
};
use hexcab_types::{DriverId, RiderId, Timestamp};
use serde_json::{Value, json};

use self::{pages::Pages, trips::trips};
use crate::{
    api::{problem::Problem, text::non_empty},
    call,
    callers::auth::User,
    cells::CellPeers,
    peers::Peers,
    views::{
        accounts::{position_key::PositionKeyView, sign_in::SessionView},
        driver::DriverView,
        instant,
    },
};

pub struct Part {
    name: &'static str,
    about: &'static str,
    cell: Option<String>,
    first: Vec<Value>,
    rest: Pages,
}

impl Part {
    fn new(name: &'static str, about: &'static str, pages: Pages) -> Self {
        Self {
            name,
            about,
            cell: None,
            first: Vec::new(),
            rest: pages,
        }
    }

    fn known(name: &'static str, about: &'static str, first: Vec<Value>) -> Self {
        Self {
            name,
            about,
            cell: None,
            first,
            rest: stream::empty().boxed(),
        }
    }

    fn in_cell(mut self, cell: &CellPeers) -> Self {
        self.cell.clone_from(&cell.name);
        self
    }
}

/// Starts an export. The request counts for the limit only if every service of every cell answers.
///
/// # Errors
/// 429 EXPORTS_LIMITED, or the error of a service.
pub async fn start(
    peers: &Arc<Peers>,
    cells: &[CellPeers],
    clock: &Clock,
    person: User,
    request: ExportAccountRequest,
) -> Result<Vec<Part>, Problem> {
    let mut parts = Vec::new();
    for cell in cells {
        let of_cell = of_cell(&cell.peers, clock, person).into_iter();
        parts.extend(of_cell.map(|part| part.in_cell(cell)));
    }
    parts.extend(of_identity(peers, cells, person));
    let first = parts.iter_mut().map(|part| part.rest.try_next());
    let first = try_join_all(first).await?;
    for (part, first) in parts.iter_mut().zip(first) {
        part.first = first.unwrap_or_default();
    }
    // Identity counts the export for the limit, so it is asked last.
    let account = call!(peers.identity()?.privacy, export_account(request)).await?;
    if let Some(driver) = &account.driver {
        parts.push(Part::new(
            "photos",
            "The photos of your documents, your vehicles and your face, with the time of their deletion. To see one, paste its `image` into the address bar of a browser.",
            photos::photos(peers.clone(), driver),
        ));
    }
    let mut all = account_parts(account);
    all.append(&mut parts);
    Ok(all)
}

/// The parts that each cell has.
fn of_cell(peers: &Arc<Peers>, clock: &Clock, person: User) -> Vec<Part> {
    let mut parts = match person {
        User::Rider(rider) => of_rider(peers, rider),
        User::Driver(driver) => of_driver(peers, driver, clock.now()),
        User::Operator(_) => Vec::new(),
    };
    if !matches!(person, User::Operator(_)) {
        parts.push(Part::new(
            "objections",
            "Your fare disputes with their decisions, newest first.",
            objections::objections(peers, person),
        ));
        parts.push(Part::new(
            "blocks",
            "The trips whose driver or rider you do not want to meet again, the newest first.",
            blocks::blocks(peers.clone(), person),
        ));
    }
    if peers.notification().is_ok() {
        parts.extend(notifications(peers, person));
    }
    parts
}

/// The part that is common to all cells and has its own call.
fn of_identity(peers: &Arc<Peers>, cells: &[CellPeers], person: User) -> Option<Part> {
    match person {
        User::Rider(id) => Some(Part::new(
            "memberships",
            "The companies and institutions that let you order rides on their account. They get the invoices for these rides.",
            rider::memberships(peers.clone(), cells.to_vec(), id),
        )),
        User::Driver(id) => Some(Part::new(
            "work",
            "When you were online, and when you drove to or with riders. It is deleted after eight days.",
            driver::work(peers.clone(), id),
        )),
        User::Operator(_) => None,
    }
}

fn account_parts(account: ExportAccountResponse) -> Vec<Part> {
    let ExportAccountResponse {
        phone,
        create_time,
        sessions,
        codes,
        driver,
        position_keys,
        full_name,
        earlier_phones,
        vehicle_use,
    } = account;
    let known = instant(create_time).map(|created_at| {
        let earlier = |earlier: EarlierPhone| json!({"phone": earlier.phone, "changed_at": instant(earlier.end_time)});
        let earlier: Vec<Value> = earlier_phones.into_iter().map(earlier).collect();
        json!({
            "phone": non_empty(phone), "earlier_phones": earlier, "full_name": non_empty(full_name), "created_at": created_at,
        })
    });
    let sessions = sessions.into_iter().map(SessionView::from);
    let code = |code: &RequestedCode| json!({"requested_at": instant(code.create_time), "network": code.address});
    let driver = driver.map(|driver| json!(DriverView::from(driver)));
    let position_keys = position_keys.into_iter().map(PositionKeyView::from);
    let vehicle_use = vehicle_use.map(|used| {
        json!({
            "plate": used.plate, "on_trip": used.on_trip, "online_at": instant(used.online_time), "reported_at": instant(used.report_time),
        })
    });
    vec![
        Part::known(
            "account",
            "Your account. It is kept until you erase it.",
            known.into_iter().collect(),
        ),
        Part::known(
            "driver",
            "What you submitted as a driver: your name, vehicles and documents, and the decision about them.",
            driver.into_iter().collect(),
        ),
        Part::known(
            "vehicle_use",
            "The vehicle with which you are online. This is deleted when you go offline, or within two hours after your last position.",
            vehicle_use.into_iter().collect(),
        ),
        Part::known(
            "sessions",
            "The devices on which you are signed in. A session is deleted when you sign out, or after 60 days without use.",
            sessions.map(|session| json!(session)).collect(),
        ),
        Part::known(
            "position_keys",
            "The phones that may report your position with another app. A key works until you end it.",
            position_keys.map(|key| json!(key)).collect(),
        ),
        Part::known(
            "codes",
            "When and from which network sign-in codes were requested for your phone. This is deleted after a day.",
            codes.iter().map(code).collect(),
        ),
    ]
}

fn of_rider(peers: &Arc<Peers>, id: RiderId) -> Vec<Part> {
    vec![
        Part::new(
            "cards",
            "Your saved cards. The payment processor has their numbers; we have only what you see here.",
            rider::cards(peers.clone(), id),
        ),
        Part::new(
            "debts",
            "What you owe, because a card was refused after a ride.",
            rider::debts(peers.clone(), id),
        ),
        Part::new(
            "trips",
            "Your trips with their routes, places, passengers, times and prices, and how you rated them, the newest first.",
            trips(peers, User::Rider(id)),
        ),
        Part::new(
            "payments",
            "The payments of your trips, with tips and refunds, the newest first.",
            rider::payments(peers.clone(), id),
        ),
        Part::new(
            "receipts",
            "Your receipts, and credit notes for refunds, the newest first. Accounting rules require that we keep them.",
            rider::receipts(peers.clone(), id),
        ),
        Part::new(
            "debt_payments",
            "The payments with which you paid debts, the newest first.",
            rider::debt_payments(peers.clone(), id),
        ),
        Part::new(
            "quotes",
            "The prices that you have asked for, the newest first.",
            rider::quotes(peers.clone(), id),
        ),
    ]
}

fn of_driver(peers: &Arc<Peers>, id: DriverId, now: Timestamp) -> Vec<Part> {
    vec![
        Part::new(
            "payout_account",
            "The bank account that you are paid to.",
            driver::payout_account(peers.clone(), id),
        ),
        Part::new(
            "position",
            "Your last position. Positions are kept only while you are online, and for a short time after.",
            driver::position(peers.clone(), id),
        ),
        Part::new(
            "tracks",
            "Your positions on the way to riders and with them, the oldest first. They are deleted after a day.",
            driver::tracks(peers.clone(), id),
        ),
        Part::new(
            "trips",
            "The trips that you have driven, with their routes, times and prices, the newest first.",
            trips(peers, User::Driver(id)),
        ),
        Part::new(
            "rating",
            "The average of how riders rated your last trips. It is left out as long as it would show who gave which rating.",
            driver::rating(peers.clone(), id),
        ),
        Part::new(
            "earnings",
            "Your earnings, payouts and payments, the oldest first.",
            driver::earnings(peers.clone(), id, now),
        ),
    ]
}

fn notifications(peers: &Arc<Peers>, person: User) -> [Part; 5] {
    [
        Part::new(
            "preferences",
            "How you want to be notified, and your e-mail address for receipts.",
            notification::preferences(peers.clone(), person),
        ),
        Part::new(
            "devices",
            "The devices that get notifications.",
            notification::devices(peers.clone(), person),
        ),
        Part::new(
            "messages",
            "The messages that were sent to you, the oldest first.",
            notification::messages(peers.clone(), person),
        ),
        Part::new(
            "lines",
            "What you wrote to drivers or riders, the oldest first. What they wrote to you is among the messages.",
            notification::lines(peers.clone(), person),
        ),
        Part::new(
            "alerts",
            "Your calls for help, and alerts about your rides, with the position and what was done, the newest first.",
            notification::alerts(peers.clone(), person),
        ),
    ]
}
