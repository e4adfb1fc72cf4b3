//! The reasons for which a command is refused. Clients depend on the reason codes, so a code is
//! never renamed.
//!
//! A refusal carries no data. It is stored under the request id, and a repeated request gets the
//! same answer (I6), unless [`Refusal::is_stored`] is false.

/// What the caller can do about a refusal. It determines the gRPC code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RefusalKind {
    /// The request is invalid in any state: INVALID_ARGUMENT.
    Malformed,
    /// The caller must not command this trip: PERMISSION_DENIED.
    NotYours,
    /// The state of the trip does not allow the command: FAILED_PRECONDITION.
    State,
    /// A time has not been reached yet: FAILED_PRECONDITION with `RetryInfo`. It is not stored
    /// under the request id, so the same request succeeds later.
    Early,
    /// The caller decided on an outdated version and can read the trip and retry: ABORTED. It is
    /// not stored under the request id.
    Stale,
}

macro_rules! refusals {
    ($($variant:ident $kind:ident $reason:literal $message:literal)*) => {
        /// Why a command was refused.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, thiserror::Error)]
        pub enum Refusal {
            $(
                #[doc = concat!("`", $reason, "`: ", $message, ".")]
                #[error($message)]
                $variant,
            )*
        }

        impl Refusal {
            pub const ALL: &'static [Self] = &[$(Self::$variant),*];

            /// The reason code in `ErrorInfo`.
            pub const fn reason(self) -> &'static str {
                match self { $(Self::$variant => $reason),* }
            }

            /// What the caller can do about it.
            pub const fn kind(self) -> RefusalKind {
                match self { $(Self::$variant => RefusalKind::$kind),* }
            }

            pub fn from_reason(reason: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|refusal| refusal.reason() == reason)
            }
        }
    };
}

refusals! {
    // Requests for a trip.
    QuoteForged        Malformed "QUOTE_FORGED"         "pricing did not sign this quote token; request a new quote"
    CityNotServed      Malformed "CITY_NOT_SERVED"      "this service does not serve the city and product of the quote; choose one that GET /v1/cities lists"
    NotYourQuote       NotYours  "NOT_YOUR_QUOTE"       "the quote belongs to another rider; request one for this rider"
    QuoteExpired       State     "QUOTE_EXPIRED"        "the quote has expired; request a new one"
    QuoteUsed          State     "QUOTE_USED"           "the quote was used for another trip; request a new one"
    RiderBusy          State     "RIDER_BUSY"           "the rider already has a trip for themselves; wait until it has ended, cancel it, or name another passenger"
    TooManyOpenTrips   State     "TOO_MANY_OPEN_TRIPS"  "the rider has reached the city's limit of trips at the same time; wait until one has ended, cancel one, choose another time, or call the dispatch office"
    TooManyBookedTrips State     "TOO_MANY_BOOKED_TRIPS" "the rider has reached the city's limit of trips that are booked ahead; cancel one, book later, or call the dispatch office"
    PickupTimePassed   State     "PICKUP_TIME_PASSED"   "the pickup time is in the past; choose a later one"
    ScheduleTooFar     State     "SCHEDULE_TOO_FAR"     "the pickup time is further ahead than the city or the hold on the card allows; choose an earlier one, or cancel the trip and book it again"
    PickupTimeNotQuoted Malformed "PICKUP_TIME_NOT_QUOTED" "the quote is for another pickup time; request a quote for this time"
    CashNotTaken       State     "CASH_NOT_TAKEN"       "this city does not accept cash; pay by card"
    TerminalNotTaken   State     "TERMINAL_NOT_TAKEN"   "this city does not accept cards in the car; choose another payment method"
    StreetRidesOff     State     "STREET_RIDES_OFF"     "this city does not allow street hails; trip.street_rides in its city.toml allows them"
    // Booked trips.
    TripScheduled      State     "TRIP_SCHEDULED"       "the trip is booked ahead, and the search for a driver has not begun; until then, a driver can promise it"
    NotScheduled       State     "NOT_SCHEDULED"        "the trip is not booked ahead, or the search for its driver has begun; it is offered to drivers nearby"
    ScheduleNotDue     Early     "SCHEDULE_NOT_DUE"     "it is too early to search for a driver"
    CallTooEarly       Early     "CALL_TOO_EARLY"       "the pickup time is more than 12 hours ahead; check the day, or move the trip"
    ReminderNotDue     Early     "REMINDER_NOT_DUE"     "it is too early to remind, or to end the promise"
    AlreadyPromised    State     "ALREADY_PROMISED"     "a driver has already promised the trip; choose another trip, or end that promise first"
    NotPromised        State     "NOT_PROMISED"         "the driver has not promised the trip, or the promise has ended; read the booked trips again"
    PromiseOverlaps    State     "PROMISE_OVERLAPS"     "the driver has another ride at this time, or too little time between the two; choose another trip or another driver"
    QuoteForAnotherPayer Malformed "QUOTE_FOR_ANOTHER_PAYER" "the quote has the prices of another payer; request one for the customer account that pays this trip, or without one if the rider pays"
    QuoteForAnotherRide Malformed "QUOTE_FOR_ANOTHER_RIDE" "the quote is for another ride; request one with the places, the product and the needs of this trip"
    PromiseTooLate     State     "PROMISE_TOO_LATE"     "the trip can no longer be promised; it will be offered to drivers nearby"
    // Hand-overs to other fleets.
    SameFleet          Malformed "SAME_FLEET"           "the cars of this fleet serve the trip already; choose another fleet"
    // Offers.
    TripChanged        Stale     "TRIP_CHANGED"         "the trip has another version; read it again, get a new quote if the change has one, and retry"
    OfferPending       State     "OFFER_PENDING"        "the trip is offered to another driver; wait for the answer"
    TripTaken          State     "TRIP_TAKEN"           "a driver has accepted the trip; read the trip again to see who"
    DriverExcluded     State     "DRIVER_EXCLUDED"      "the driver declined, missed or lost this trip, or cannot drive it; choose another driver"
    DriverBusy         State     "DRIVER_BUSY"          "the driver already has an offer or an active trip; wait until it has ended"
    SearchEnded        State     "SEARCH_ENDED"         "the search for a driver has ended; request the trip again"
    SearchNotOver      Early     "SEARCH_NOT_OVER"      "the search for a driver has not ended"
    // Answers to an offer.
    NoOpenOffer        State     "NO_OPEN_OFFER"        "the trip has no offer with this number; answer the newest offer"
    NotYourOffer       NotYours  "NOT_YOUR_OFFER"       "the offer was made to another driver"
    OfferExpired       State     "OFFER_EXPIRED"        "the deadline of the offer has passed; wait for the next offer"
    OfferDeclined      State     "OFFER_DECLINED"       "the driver has declined this offer; wait for the next one"
    OfferSuperseded    State     "OFFER_SUPERSEDED"     "a later offer has replaced this one; answer the later one"
    OfferStillOpen     Early     "OFFER_STILL_OPEN"     "the deadline of the offer has not passed"
    OfferTaken         State     "OFFER_TAKEN"          "the driver has already accepted this offer"
    TripReleased       State     "TRIP_RELEASED"        "the driver gave this trip back"
    TripStalled        State     "TRIP_STALLED"         "the driver did not pick up the rider in time and lost the trip"
    TripReassigned     State     "TRIP_REASSIGNED"      "an operator took the trip from the driver"
    TripExchanged      State     "TRIP_EXCHANGED"       "an exchange gave the trip to another driver"
    // Exchanges.
    ExchangeStale      Stale     "EXCHANGE_STALE"       "a trip of the exchange has changed; read the trips again and retry"
    ExchangeInvalid    Malformed "EXCHANGE_INVALID"     "an exchange must move trips to other drivers, and contain each trip and each driver once"
    ExchangeOff        State     "EXCHANGE_OFF"         "the city does not allow this exchange; dispatch.exchange in its city.toml has the rules"
    ExchangeTooLate    State     "EXCHANGE_TOO_LATE"    "the driver is too close to the pickup for an exchange"
    DriverKeepsTrip    State     "DRIVER_KEEPS_TRIP"    "an operator chose this driver, they had promised the ride, a caller was told their car, or the trip was exchanged before; exchange other trips"
    // Pickup and ride.
    NotYourTrip        NotYours  "NOT_YOUR_TRIP"        "the trip belongs to another person"
    OfferNotAccepted   State     "OFFER_NOT_ACCEPTED"   "the driver has not accepted the offer; accept it first"
    TooFarFromPickup   State     "TOO_FAR_FROM_PICKUP"  "the driver is too far from the pickup; drive closer, or start the ride with the rider's code"
    AlreadyArrived     State     "ALREADY_ARRIVED"      "the driver has already arrived at the pickup"
    NotArrived         State     "NOT_ARRIVED"          "the driver has not arrived at the pickup; report the arrival first"
    WrongStartCode     State     "WRONG_START_CODE"     "this is not the rider's start code; ask the rider for the four digits again"
    StartCodeLocked    State     "START_CODE_LOCKED"    "too many wrong start codes were tried; an operator must start the ride, or end the trip"
    NotStarted         State     "NOT_STARTED"          "the ride has not started; start it with the rider's code first"
    TripStarted        State     "TRIP_STARTED"         "the ride has started; now it can only be completed, or ended by an operator"
    NotMetered           Malformed "NOT_METERED"             "the price of this trip was fixed before the ride, so no amount can be entered"
    MeteredAmountMissing Malformed "METERED_AMOUNT_MISSING"  "enter the amount that the taximeter shows"
    MeteredAmountTooHigh Malformed "METERED_AMOUNT_TOO_HIGH" "the amount is much higher than the estimate; check it, or ask an operator to complete the trip, who can enter up to ten times as much"
    ExtraUnknown       Malformed "EXTRA_UNKNOWN"        "the city has no extra of this kind in this currency; choose one that GET /v1/cities lists"
    ExtraTooHigh       Malformed "EXTRA_TOO_HIGH"       "an extra is higher than the city allows; check the amount"
    PaymentNotConfirmed Malformed "PAYMENT_NOT_CONFIRMED" "confirm how the passenger has paid: at the terminal, or in cash"
    NotPaidInCar       Malformed "NOT_PAID_IN_CAR"      "this trip is paid in the app or by invoice; do not take money in the car"
    PaymentMethodFixed State     "PAYMENT_METHOD_FIXED" "the ride has no unconfirmed payment; edit the booking to pay in another way"
    NoShowTooEarly     Early     "NO_SHOW_TOO_EARLY"    "the driver has not waited long enough for a no-show; wait until the time in no_show_at"
    NoDriver           State     "NO_DRIVER"            "the trip has no driver; assign one first"
    AlreadyAssigned    State     "ALREADY_ASSIGNED"     "the driver already has this trip or its offer"
    NotStalled         Early     "NOT_STALLED"          "the deadline of this state has not passed"
    AmountOutOfRange   State     "AMOUNT_OUT_OF_RANGE"  "an amount is out of range, or more was collected than is charged; check what was entered, and the prices in city.toml"
    // Any command after the trip has ended.
    TripCompleted      State     "TRIP_COMPLETED"       "the trip is completed"
    TripCancelled      State     "TRIP_CANCELLED"       "the trip is cancelled"
    TripExpired        State     "TRIP_EXPIRED"         "the trip expired because no driver was found; request it again"
}

impl Refusal {
    /// Whether the refusal is the final answer to its request id.
    pub const fn is_stored(self) -> bool {
        match self.kind() {
            RefusalKind::Malformed | RefusalKind::NotYours | RefusalKind::State => true,
            RefusalKind::Early | RefusalKind::Stale => false,
        }
    }
}
