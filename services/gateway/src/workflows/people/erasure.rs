//! Checks that nothing keeps an account from being erased: no open trip, no payment in progress, no
//! debt and no money that the platform owes a driver. Somebody has to settle it first, because
//! afterwards nobody knows to whom it belongs.
//!
//! What begins after this check is finished by the other services as usual. Identity repeats the
//! event of the erasure, so that they remove the data of that, too.

use futures::future::try_join_all;
use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::to_timestamp,
    location::v1::EraseTracksRequest,
    payment::v1::{
        AnswerState, CheckTripPaymentRequest, GetDriverStatementRequest, GetIntentRequest, Intent,
        IntentState, ListIntentsRequest,
    },
    trip::v1::{ListBookingsRequest, ListTripsRequest, State},
};
use hexcab_types::{DriverId, RiderId};
use http::StatusCode;

use crate::{
    api::problem::Problem,
    call,
    callers::auth::User,
    peers::{DRIVER_STATES, Peers, RIDER_STATES},
};

/// How many payments of a rider are read at once.
const PAYMENTS_PAGE: i32 = 500;
/// How many of a driver's latest trips are checked for payments that are in progress.
const LATEST_TRIPS: i32 = 20;
/// States of a payment that has not ended.
const OPEN_PAYMENTS: [IntentState; 6] = [
    IntentState::RequiresHold,
    IntentState::Held,
    IntentState::Unknown,
    IntentState::AwaitsCash,
    IntentState::AwaitsTerminal,
    IntentState::AwaitsBilling,
];

pub const OBSTACLES: &[(StatusCode, &str)] = &[
    (StatusCode::CONFLICT, "TRIP_OPEN"),
    (StatusCode::CONFLICT, "PAYMENT_OPEN"),
    (StatusCode::CONFLICT, "DEBT_UNPAID"),
    (StatusCode::CONFLICT, "PAYOUT_DUE"),
];

/// Location consumes no events, so it learns of an erasure by this call.
pub(crate) async fn erase_tracks(peers: &Peers, driver: DriverId) -> Result<(), Problem> {
    let request = EraseTracksRequest {
        driver: driver.name(),
    };
    call!(peers.track_erasure, erase_tracks(request)).await?;
    Ok(())
}

fn obstacle(reason: &str, detail: &str) -> Problem {
    Problem::new(StatusCode::CONFLICT, reason, detail)
}

/// Checks that the account of a person can be erased.
///
/// # Errors
/// 409 with the reason why it cannot, or the error of a service.
pub async fn check(peers: &Peers, clock: &Clock, person: User) -> Result<(), Problem> {
    let mut open = ListTripsRequest {
        page_size: 1,
        ..ListTripsRequest::default()
    };
    match person {
        User::Rider(rider) => {
            open.rider = rider.name();
            open.states = RIDER_STATES.map(i32::from).to_vec();
            open.states.push(State::Scheduled.into());
        }
        User::Driver(driver) => {
            open.driver = driver.name();
            open.states = DRIVER_STATES.map(i32::from).to_vec();
        }
        User::Operator(_) => return Ok(()),
    }
    if !peers.list_trips(open).await?.trips.is_empty() {
        let detail = "a trip is open; finish or cancel it first";
        return Err(obstacle("TRIP_OPEN", detail));
    }
    match person {
        User::Rider(rider) => check_payments(peers, rider).await,
        User::Driver(driver) => {
            check_promises(peers, driver).await?;
            check_earnings(peers, driver).await?;
            check_balance(peers, clock, driver).await
        }
        User::Operator(_) => Ok(()),
    }
}

/// A driver cannot leave while riders rely on them.
async fn check_promises(peers: &Peers, driver: DriverId) -> Result<(), Problem> {
    let promised = ListBookingsRequest {
        driver: driver.name(),
        page_size: 1,
        ..ListBookingsRequest::default()
    };
    if peers.list_bookings(promised).await?.trips.is_empty() {
        return Ok(());
    }
    let detail = "the driver has promised a booked ride; withdraw the promise first";
    Err(obstacle("TRIP_OPEN", detail))
}

/// Whether something for a trip is still being charged. An amount above the hold and a tip are
/// charged after the capture.
fn is_open(payment: &Intent) -> bool {
    let mut charges = payment.charges.iter();
    OPEN_PAYMENTS.contains(&payment.state())
        || charges.any(|charge| match charge.state() {
            AnswerState::Awaited | AnswerState::Unknown => true,
            AnswerState::Unspecified | AnswerState::Done | AnswerState::Refused => false,
        })
}

fn payment_open() -> Problem {
    let detail = "the payment of a trip is in progress; try again in a few minutes";
    obstacle("PAYMENT_OPEN", detail)
}

async fn check_payments(peers: &Peers, rider: RiderId) -> Result<(), Problem> {
    let mut page_token = String::new();
    loop {
        let request = ListIntentsRequest {
            states: Vec::new(),
            page_size: PAYMENTS_PAGE,
            page_token,
            rider: rider.name(),
        };
        let page = call!(peers.payment, list_intents(request)).await?;
        if page.intents.iter().any(is_open) {
            return Err(payment_open());
        }
        page_token = page.next_page_token;
        if page_token.is_empty() {
            break;
        }
    }
    // Debts below the least charge are left out, because nobody can pay them.
    let payable = CheckTripPaymentRequest {
        rider: rider.name(),
        card: String::new(),
        debts_first: true,
    };
    let payable = call!(peers.cards, check_trip_payment(payable));
    if !payable.await?.debts.is_empty() {
        let detail = "the payment of a trip was refused; pay the debt first";
        return Err(obstacle("DEBT_UNPAID", detail));
    }
    Ok(())
}

/// The balance of a driver does not contain what their latest riders are still being charged.
async fn check_earnings(peers: &Peers, driver: DriverId) -> Result<(), Problem> {
    let latest = ListTripsRequest {
        driver: driver.name(),
        states: [State::Completed, State::Cancelled].map(i32::from).to_vec(),
        page_size: LATEST_TRIPS,
        ..ListTripsRequest::default()
    };
    let trips = peers.list_trips(latest).await?.trips;
    let payment = &peers.payment;
    let payments = trips.into_iter().map(async |trip| {
        let request = GetIntentRequest { trip: trip.name };
        match call!(payment, get_intent(request)).await {
            Ok(found) => Ok(found.intent),
            // A free trip has no payment.
            Err(problem) if problem.reason == "INTENT_NOT_FOUND" => Ok(None),
            Err(problem) => Err(problem),
        }
    });
    let payments = try_join_all(payments).await?;
    if payments.iter().flatten().any(is_open) {
        return Err(payment_open());
    }
    Ok(())
}

async fn check_balance(peers: &Peers, clock: &Clock, driver: DriverId) -> Result<(), Problem> {
    let now = Some(to_timestamp(clock.now()));
    let request = GetDriverStatementRequest {
        driver: driver.name(),
        from_time: now,
        to_time: now,
    };
    let statement = call!(peers.payment, get_driver_statement(request));
    for statement in statement.await?.statements {
        match statement.closing.map_or(0, |closing| closing.amount_minor) {
            0 => {}
            1.. => {
                let detail = "the driver is owed money, which has to be paid out first";
                return Err(obstacle("PAYOUT_DUE", detail));
            }
            ..0 => {
                let detail = "the driver owes money, which has to be paid first";
                return Err(obstacle("DEBT_UNPAID", detail));
            }
        }
    }
    Ok(())
}
