//! What the rider ordered, and how a trip begins: with an order, or in the street.

pub(crate) mod directions;
pub(crate) mod search;
pub(crate) mod shortage;
pub mod street;
pub(crate) mod trip_limit;

use hexcab_types::{
    BasisPoints, Billing, CardId, CityId, FeatureSet, Journey, MeterTerms, Money, OperatorId,
    Point, ProductId, QuoteClaims, QuoteId, RiderId, SeriesId, Timestamp, WaitingTerms,
    id::CustomerId,
};

use super::{Passenger, Places, Refusal, Rules};

/// What the rider ordered. Most of it comes from the quote.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Order {
    pub rider: RiderId,
    pub city: CityId,
    /// The product, for example a standard ride.
    pub product: ProductId,
    pub pickup: Point,
    /// The pickup, if the order has no destination.
    pub dropoff: Point,
    /// The stops, whether the destination is open, and how many people and bags ride.
    pub journey: Journey,
    pub places: Places,
    /// Who rides; `None` if the rider does.
    pub passenger: Option<Passenger>,
    /// The quote. It can be used for one trip only.
    pub quote: QuoteId,
    /// What the rider pays for the ride, tax included.
    pub fare: Money,
    /// The driver's part of the fare.
    pub driver_pay: Money,
    pub tax: Money,
    /// The rate of `tax`, if the trip is on account.
    pub tax_rate: Option<BasisPoints>,
    pub cancellation_fee: Money,
    /// Whether the cancellation fee includes tax; `None` if the quote does not say.
    pub taxed_fees: Option<bool>,
    /// The estimated driving time of the ride, in seconds.
    pub duration_s: i32,
    /// The estimated length of the ride, in metres.
    pub distance_m: i32,
    /// The code that the rider tells the driver at the pickup.
    pub start_code: StartCode,
    /// Whether a driver who has arrived can start the ride without the code.
    pub starts_without_code: bool,
    /// Whether the driver began the ride with somebody from the street or a rank.
    pub is_street_ride: bool,
    /// Whether the search begins only with a call. The pickup time is then an estimate.
    pub waits_for_call: bool,
    /// The requested pickup time, or `None` for an immediate pickup.
    pub pickup_time: Option<Timestamp>,
    /// When the search for a driver begins, if the trip was booked ahead. For a trip that waits for
    /// a call, it is the last instant of the call.
    pub activates_at: Option<Timestamp>,
    /// How the rider pays.
    pub payment_method: PaymentMethod,
    /// The card that the rider chose; `None` for their default card. Payment owns the cards.
    pub card: Option<CardId>,
    /// To whom the trip is billed. It is set exactly for [`PaymentMethod::Account`].
    pub billing: Option<Billing>,
    /// What the driver should know, such as where the rider waits.
    pub note: Option<String>,
    /// The operator who booked the trip for the rider; `None` if the rider did.
    pub booked_by: Option<OperatorId>,
    /// What the vehicle must offer.
    pub needs: FeatureSet,
    /// The series, if the trip was booked together with others.
    pub series: Option<SeriesId>,
    /// How long the driver waits at this pickup for free, in seconds; `None` for the usual time of
    /// the product.
    pub waiting_free_s: Option<i32>,
    /// The price of waiting that the quote has; `None` if it has none.
    pub waiting: Option<WaitingTerms>,
    /// The terms of the taximeter, if it decides the price. `fare`, `driver_pay` and `tax` are then
    /// estimates.
    pub meter: Option<MeterTerms>,
    /// The W3C trace context of the ride.
    pub traceparent: Option<String>,
}

hexcab_types::text_enum! {
    /// How the rider pays.
    pub enum PaymentMethod {
        /// By card. Payment holds the amount at the processor and captures it after the ride.
        Card = "CARD",
        /// In cash, to the driver.
        Cash = "CASH",
        /// By card in the car. The money goes to the house without the processor.
        Terminal = "TERMINAL",
        /// By invoice to a customer. There is no hold, and the driver collects nothing.
        Account = "ACCOUNT",
    }
}

impl PaymentMethod {
    pub const fn is_in_car(self) -> bool {
        match self {
            Self::Cash | Self::Terminal => true,
            Self::Card | Self::Account => false,
        }
    }
}

impl Order {
    /// The customer who pays by invoice. Every quote of the trip must have their prices.
    pub fn customer(&self) -> Option<CustomerId> {
        self.billing.as_ref().map(|billing| billing.customer)
    }

    /// Checks a quote that is to replace the present one.
    pub(crate) fn check_new_quote(
        &self,
        quote: &QuoteClaims,
        now: Timestamp,
    ) -> Result<(), Refusal> {
        if quote.rider != self.rider {
            return Err(Refusal::NotYourQuote);
        }
        if quote.quote == self.quote {
            return Err(Refusal::QuoteUsed);
        }
        self.ensure_quote_is(quote.former)?;
        if now > quote.expires_at {
            return Err(Refusal::QuoteExpired);
        }
        Ok(())
    }

    /// Refuses a change that the caller has checked against another quote of the trip.
    ///
    /// # Errors
    /// `TRIP_CHANGED`.
    pub fn ensure_quote_is(&self, checked: Option<QuoteId>) -> Result<(), Refusal> {
        if checked.is_some_and(|quote| quote != self.quote) {
            return Err(Refusal::TripChanged);
        }
        Ok(())
    }

    /// Whether the rider ordered the trip in the app, for now and for themselves. They can have one
    /// such trip at a time, which stops double taps (I1). The index `trips_one_alive_per_rider` has
    /// the same condition.
    pub const fn is_limited_to_one(&self) -> bool {
        self.pickup_time.is_none()
            && self.passenger.is_none()
            && self.booked_by.is_none()
            && !self.is_street_ride
    }

    /// When the search begins by itself. `None` for a trip that is not booked ahead, or that waits
    /// for a call.
    pub fn search_begins_at(&self) -> Option<Timestamp> {
        self.activates_at.filter(|_| !self.waits_for_call)
    }

    /// Returns the later of this instant and the pickup time. A driver is not late before the
    /// pickup time, and the rider does not pay for waiting before it.
    pub fn not_before_pickup_time(&self, at: Timestamp) -> Timestamp {
        self.pickup_time.map_or(at, |wanted| wanted.max(at))
    }

    /// The order with the price, the fees and the estimates of this quote.
    pub(super) fn priced_by(self, quote: &QuoteClaims) -> Self {
        Self {
            quote: quote.quote,
            fare: quote.price,
            driver_pay: quote.driver_pay,
            tax: quote.tax,
            tax_rate: quote.tax_rate,
            cancellation_fee: quote.cancellation_fee,
            taxed_fees: quote.taxed_fees,
            duration_s: quote.duration_s,
            distance_m: quote.distance_m,
            waiting_free_s: quote.waiting_free_s,
            waiting: quote.waiting,
            meter: quote.meter,
            ..self
        }
    }

    /// The order after a call at this time.
    pub(super) fn called(self, at: Timestamp) -> Self {
        Self {
            pickup_time: Some(at),
            activates_at: Some(at),
            waits_for_call: false,
            ..self
        }
    }

    /// The price of waiting, which does not change after the booking. Only a trip without one
    /// follows the present rules.
    pub fn waiting_terms(&self, rules: &Rules) -> WaitingTerms {
        self.waiting.unwrap_or_else(|| WaitingTerms {
            free_s: self.waiting_free_s.unwrap_or_else(|| {
                i32::try_from(rules.waiting_free.num_seconds()).unwrap_or(i32::MAX)
            }),
            per_minute: Money::new(rules.waiting_per_minute_minor, self.fare.currency),
        })
    }
}

/// The four digits that prove to the driver that this is the right rider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StartCode(String);

impl StartCode {
    /// Makes a code of the last four digits of a number.
    pub fn from_number(number: u16) -> Self {
        Self(format!("{:04}", number % 10_000))
    }

    /// Parses a code. Returns `None` if the text is not four ASCII digits.
    pub fn parse(text: &str) -> Option<Self> {
        (text.len() == 4 && text.bytes().all(|b| b.is_ascii_digit())).then(|| Self(text.to_owned()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}
