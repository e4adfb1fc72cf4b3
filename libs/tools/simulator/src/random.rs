//! All random decisions of a simulation, from one seed. A decision depends only on the seed, the
//! person, and how many decisions of this kind the person made before. So riders and drivers behave
//! the same in two simulations with the same seed, whatever the platform does.

use std::time::Duration;

use hexcab_market::people::SuggestionResponse;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// How long drivers take to answer an offer, in city seconds.
const REACTION_S: std::ops::Range<f64> = 1.0..6.0;
/// When riders cancel after their request, in city seconds.
const CHANGE_OF_MIND_S: std::ops::Range<f64> = 15.0..240.0;
/// How long late riders keep the driver waiting, in city seconds.
const LATE_S: std::ops::Range<f64> = 60.0..280.0;

/// The independent streams of random numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u64)]
pub enum Stream {
    /// The times and places of requests.
    Demand = 1,
    /// The starting points of drivers, and which recorded drivers are used.
    Supply = 2,
    Offer = 3,
    Rider = 4,
    RiderId = 5,
    DriverId = 6,
    Key = 7,
    /// Delays before retries.
    Backoff = 8,
    Suggestion = 9,
    Phone = 10,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OfferAnswer {
    Accept,
    Decline,
    /// The driver lets the offer expire.
    Ignore,
}

/// How a driver answers a suggestion to wait elsewhere.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum SuggestionAnswer {
    /// The driver confirms it and drives there.
    Follow,
    Dismiss,
    /// The driver does not answer.
    Ignore,
}

/// How a driver answers an offer, and when.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OfferReaction {
    pub answer: OfferAnswer,
    /// The time until the answer, in city time.
    pub after: Duration,
}

/// The shares of accepted and declined offers. The others are ignored.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct OfferAnswerRates {
    /// Share of accepted offers, from 0 to 1.
    pub accept: f64,
    /// Share of declined offers, from 0 to 1.
    pub decline: f64,
}

/// How many riders behave in each way.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct RiderRates {
    /// Share of riders who cancel while they wait, from 0 to 1.
    pub cancel: f64,
    /// Share of riders who keep their WebSocket open during the ride, from 0 to 1.
    pub follow: f64,
    /// Share of riders who pay in cash, from 0 to 1.
    pub cash: f64,
    /// Share of riders who arrive late at the pickup, from 0 to 1.
    pub late: f64,
    /// Share of riders who do not come to the pickup, from 0 to 1.
    pub no_show: f64,
    /// Share of riders who tip, from 0 to 1. Riders who pay in cash do not tip.
    pub tip: f64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RiderBehavior {
    /// The rider cancels after this city time, unless the ride has started; `None` means never.
    pub cancels_after: Option<Duration>,
    /// Whether the rider keeps the WebSocket open during the ride. Otherwise the rider polls the
    /// trip at the end.
    pub follows_ride: bool,
    pub pays_cash: bool,
    /// How long the rider keeps the driver waiting, in city time.
    pub late: Duration,
    /// Whether the rider does not come to the pickup.
    pub no_show: bool,
    pub tips: bool,
}

/// A source of random decisions that depend only on its seed.
#[derive(Debug, Clone, Copy)]
pub struct SeededRandom {
    seed: u64,
}

impl SeededRandom {
    pub const fn new(seed: u64) -> Self {
        Self { seed }
    }

    /// The random numbers for one decision: its kind, the person who decides, and the number of the
    /// decision.
    pub fn stream(&self, kind: Stream, who: u64, occasion: u64) -> ChaCha8Rng {
        let mut seed = [0; 32];
        let details = [self.seed, kind as u64, who, occasion];
        for (bytes, word) in seed.as_chunks_mut().0.iter_mut().zip(details) {
            *bytes = word.to_le_bytes();
        }
        ChaCha8Rng::from_seed(seed)
    }

    /// How driver `who` answers their `nth` offer.
    pub fn offer_reaction(&self, who: u64, nth: u64, rates: OfferAnswerRates) -> OfferReaction {
        let mut random = self.stream(Stream::Offer, who, nth);
        let number = random.random_range(0.0..1.0);
        let answer = if number < rates.accept {
            OfferAnswer::Accept
        } else if number < rates.accept + rates.decline {
            OfferAnswer::Decline
        } else {
            OfferAnswer::Ignore
        };
        let after = Duration::from_secs_f64(random.random_range(REACTION_S));
        OfferReaction { answer, after }
    }

    /// How driver `who` answers their `nth` suggestion. `follow` is the share that drivers follow;
    /// they dismiss half of the rest.
    pub fn suggestion_answer(&self, who: u64, nth: u64, follow: f64) -> SuggestionAnswer {
        let response =
            SuggestionResponse::draw(follow, &mut self.stream(Stream::Suggestion, who, nth));
        if response.follows {
            SuggestionAnswer::Follow
        } else if response.replies {
            SuggestionAnswer::Dismiss
        } else {
            SuggestionAnswer::Ignore
        }
    }

    /// How the rider of request `who` behaves.
    pub fn rider_behavior(&self, who: u64, rates: RiderRates) -> RiderBehavior {
        let mut random = self.stream(Stream::Rider, who, 0);
        let cancels = random.random_range(0.0..1.0);
        let follows = random.random_range(0.0..1.0);
        let after = Duration::from_secs_f64(random.random_range(CHANGE_OF_MIND_S));
        let [pays, waits, comes, gives] = random.random::<[f64; 4]>();
        let late = Duration::from_secs_f64(random.random_range(LATE_S));
        RiderBehavior {
            cancels_after: (cancels < rates.cancel).then_some(after),
            follows_ride: follows < rates.follow,
            pays_cash: pays < rates.cash,
            late: if waits < rates.late {
                late
            } else {
                Duration::ZERO
            },
            no_show: comes < rates.no_show,
            tips: gives < rates.tip && pays >= rates.cash,
        }
    }

    /// A version 4 UUID that depends only on the seed.
    pub fn id(&self, kind: Stream, who: u64, occasion: u64) -> Uuid {
        uuid::Builder::from_random_bytes(self.stream(kind, who, occasion).random()).into_uuid()
    }

    /// The delay before the `nth` retry in a row: 0.1 s, doubled each time up to 5 s, of which a
    /// random half to all is used. Real time, because it depends on the network.
    pub fn backoff(&self, who: u64, nth: u32) -> Duration {
        let whole = 0.1 * f64::from(1 << nth.min(10)).min(50.0);
        let share = self
            .stream(Stream::Backoff, who, u64::from(nth))
            .random_range(0.5..1.0);
        Duration::from_secs_f64(whole * share)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RATES: OfferAnswerRates = OfferAnswerRates {
        accept: 0.90,
        decline: 0.07,
    };
    const RIDERS: RiderRates = RiderRates {
        cancel: 0.02,
        follow: 0.25,
        cash: 0.10,
        late: 0.05,
        no_show: 0.01,
        tip: 0.20,
    };

    #[test]
    fn riders_behave_at_the_given_rates_and_never_tip_after_paying_in_cash() {
        let random = SeededRandom::new(1);
        let minds: Vec<_> = (0..20_000)
            .map(|n| random.rider_behavior(n, RIDERS))
            .collect();
        let share = |which: fn(&RiderBehavior) -> bool| {
            minds.iter().filter(|mind| which(mind)).count() as f64 / minds.len() as f64
        };
        assert!((share(|mind| mind.pays_cash) - 0.10).abs() < 0.01);
        assert!((share(|mind| !mind.late.is_zero()) - 0.05).abs() < 0.01);
        assert!((share(|mind| mind.no_show) - 0.01).abs() < 0.005);
        assert!((share(|mind| mind.tips) - 0.18).abs() < 0.01);
        assert!(!minds.iter().any(|mind| mind.tips && mind.pays_cash));
    }

    #[test]
    fn the_same_seed_gives_the_same_decisions() {
        let one = SeededRandom::new(7);
        let two = SeededRandom::new(7);
        let other = SeededRandom::new(8);
        let choices = |random: &SeededRandom| {
            (0..200)
                .map(|n| random.offer_reaction(n % 10, n / 10, RATES))
                .collect::<Vec<_>>()
        };
        assert_eq!(choices(&one), choices(&two));
        assert_ne!(choices(&one), choices(&other));
        assert_eq!(one.id(Stream::RiderId, 3, 0), two.id(Stream::RiderId, 3, 0));
        assert_ne!(
            one.id(Stream::RiderId, 3, 0),
            one.id(Stream::DriverId, 3, 0)
        );
    }

    #[test]
    fn drivers_answer_offers_at_the_given_rates_within_1_to_6_seconds() {
        let random = SeededRandom::new(1);
        let reactions: Vec<_> = (0..20_000)
            .map(|n| random.offer_reaction(n % 100, n / 100, RATES))
            .collect();
        let share = |answer| {
            reactions.iter().filter(|r| r.answer == answer).count() as f64 / reactions.len() as f64
        };
        assert!((share(OfferAnswer::Accept) - 0.90).abs() < 0.01);
        assert!((share(OfferAnswer::Decline) - 0.07).abs() < 0.01);
        assert!((share(OfferAnswer::Ignore) - 0.03).abs() < 0.01);
        assert!(
            reactions
                .iter()
                .all(|r| (1.0..6.0).contains(&r.after.as_secs_f64()))
        );
    }

    #[test]
    fn drivers_follow_suggestions_at_the_given_rate_and_dismiss_half_of_the_rest() {
        let random = SeededRandom::new(1);
        let share = |follow, answer| {
            let heeds = (0..20_000).map(|n| random.suggestion_answer(n % 100, n / 100, follow));
            heeds.filter(|it| *it == answer).count() as f64 / 20_000.0
        };
        assert!((share(0.6, SuggestionAnswer::Follow) - 0.6).abs() < 0.01);
        assert!((share(0.6, SuggestionAnswer::Dismiss) - 0.2).abs() < 0.01);
        assert!((share(0.6, SuggestionAnswer::Ignore) - 0.2).abs() < 0.01);
        assert_eq!(
            (
                share(0.0, SuggestionAnswer::Follow),
                share(1.0, SuggestionAnswer::Follow)
            ),
            (0.0, 1.0)
        );
    }

    #[test]
    fn riders_cancel_at_the_given_rate() {
        let random = SeededRandom::new(1);
        let cancelling = |cancel| {
            let rates = RiderRates { cancel, ..RIDERS };
            (0..10_000)
                .filter(|n| random.rider_behavior(*n, rates).cancels_after.is_some())
                .count()
        };
        assert!((150..250).contains(&cancelling(0.02)));
        assert_eq!(cancelling(0.0), 0);
        assert_eq!(cancelling(1.0), 10_000);
    }

    #[test]
    fn the_retry_delay_grows_to_five_seconds() {
        let random = SeededRandom::new(1);
        let waits: Vec<f64> = (0..20)
            .map(|n| random.backoff(4, n).as_secs_f64())
            .collect();
        assert!(
            waits[0] <= 0.1 && waits[19] <= 5.0 && waits[19] >= 2.5,
            "{waits:?}"
        );
    }
}
