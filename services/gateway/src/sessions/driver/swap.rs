//! Shows a swap to its new driver as an offer, and takes their answer to dispatch. So an app needs
//! no code for swaps. The trip service learns of one only when all its drivers have accepted.

use std::time::Duration;

use hexcab_proto::{
    dispatch::v1::{AnswerSwapRequest, SwapOffered},
    trip::v1::{Offer, State, Trip},
};
use hexcab_types::{DriverId, TripId};
use http::StatusCode;

use super::{
    DriverContext,
    command::{Command, Step},
};
use crate::{
    api::problem::Problem,
    call,
    sessions::per_driver::PerDriver,
    views::{
        instant,
        message::{DriverMessage, OfferView},
    },
};

/// Longer than an offer and the retries of its answer, by the wall clock.
const KEPT: Duration = Duration::from_secs(600);

/// Each driver's latest swap, unless they have had an ordinary offer since.
pub(crate) struct SwapOffers(PerDriver<Option<SwapOffered>>);

impl Default for SwapOffers {
    fn default() -> Self {
        Self(PerDriver::new(KEPT))
    }
}

impl SwapOffers {
    pub fn forget(&self, driver: DriverId) {
        if self.0.peek(driver).is_some() {
            self.0.insert(driver, None);
        }
    }

    /// The swap that this command answers, if any.
    pub(super) fn answered_by(&self, driver: DriverId, command: &Command) -> Option<SwapOffered> {
        let is_answer = matches!(command.step, Step::Accept { .. } | Step::Decline { .. });
        self.0
            .peek(driver)?
            .filter(|swap| is_answer && swap.trip == command.trip.name())
    }
}

pub(crate) async fn notify(context: &DriverContext, swap: SwapOffered) {
    let Ok(driver) = DriverId::from_name(&swap.driver) else {
        return;
    };
    context.swaps.0.insert(driver, Some(swap));
    if context.drivers.has(driver)
        && let Some(offer) = open_offer(context, driver).await
    {
        for session in context.drivers.get(driver) {
            session.send(DriverMessage::Offer(Box::new(offer.clone())));
        }
    }
}

pub(crate) async fn open_offer(context: &DriverContext, driver: DriverId) -> Option<OfferView> {
    let now = context.clock.now();
    let swap = context
        .swaps
        .0
        .peek(driver)?
        .filter(|swap| instant(swap.expire_time) > Some(now))?;
    let trip = context
        .peers
        .get_trip(TripId::from_name(&swap.trip).ok()?)
        .await
        .ok()?;
    let offer = Offer {
        epoch: trip.epoch + 1,
        expire_time: swap.expire_time,
        pickup_eta_s: swap.pickup_eta_s,
        ..Offer::default()
    };
    let is_open = trip.driver != swap.driver && trip.end_time.is_none();
    is_open.then(|| OfferView {
        is_swap: true,
        ..OfferView::new(&trip, &offer)
    })
}

pub(super) async fn answer(
    context: &DriverContext,
    driver: DriverId,
    command: Command,
    swap: SwapOffered,
) -> Result<Trip, Problem> {
    let accept = matches!(command.step, Step::Accept { .. });
    let request = AnswerSwapRequest {
        exchange: swap.exchange.clone(),
        request_id: command.request_text(),
        driver: driver.name(),
        city: swap.city.clone(),
        accept,
    };
    // It is shown no more, but a retry still finds it.
    context.swaps.0.insert(
        driver,
        Some(SwapOffered {
            expire_time: None,
            ..swap
        }),
    );
    let answered = call!(context.peers.dispatch, answer_swap(request)).await?;
    let trip = context.peers.get_trip(command.trip).await?;
    let refuse = |reason, detail| Err(Problem::new(StatusCode::CONFLICT, reason, detail));
    match (accept, trip.driver == driver.name()) {
        (true, true) => Ok(trip),
        (true, false) if answered.is_pending => refuse(
            "SWAP_PENDING",
            "another driver must accept, too; you then get the trip without a further request",
        ),
        (true, false) => refuse(
            "OFFER_EXPIRED",
            "the swap is over, and nothing has changed for you",
        ),
        (false, true) => refuse(
            "OFFER_TAKEN",
            "you have accepted this trip; give it back instead",
        ),
        // As after any declined offer, the view must show neither the rider nor the driver.
        (false, false) => Ok(Trip {
            driver: String::new(),
            state: State::Requested.into(),
            ..trip
        }),
    }
}
