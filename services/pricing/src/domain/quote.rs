//! A quote: the price for one requested ride, or the reason why there is none.
//!
//! Invariants: repeating a request with the same content returns the same quote. A request with the
//! same id and different content is refused.

use hexcab_cities::{
    City, NeedError, Product,
    city::MissingSetup,
    fare::{Fare, Label, OPEN_ORDER_S, Prices, Ride},
};
use hexcab_types::{
    BasisPoints, CityId, FeatureSet, Journey, MeterTerms, Money, MoneyError, Point, PriceTerms,
    ProductId, QuoteClaims, QuoteId, RequestId, RiderId, SnapshotId, Stop, Timestamp, WaitingTerms,
    id::CustomerId,
};

use super::way::Way;

/// How many positions of the car a way keeps, the newest ones. Each costs a search for a route.
const VIAS_MAX: usize = 8;

/// How far ahead rides have a price. The trip service has the limits for bookings, which are
/// narrower and depend on who books.
const PRICED_AHEAD_DAYS: i64 = 366;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QuoteRequest {
    /// The id of the request. Repeating a request with the same id returns the same quote.
    pub id: RequestId,
    pub rider: RiderId,
    pub city: CityId,
    /// The product, for example `standard` or `xl`.
    pub product: ProductId,
    pub pickup: Point,
    /// The pickup, if the order has no destination.
    pub dropoff: Point,
    /// What the vehicle must offer.
    pub needs: FeatureSet,
    /// When a ride that is booked ahead begins. `None` for an immediate pickup.
    pub pickup_at: Option<Timestamp>,
    pub journey: Journey,
    /// The quote of the trip that gets another destination.
    pub replaces: Option<QuoteId>,
    /// The customer who pays by invoice; `None` if the rider pays.
    pub customer: Option<CustomerId>,
    /// The customer's prices for this product.
    pub price_terms: PriceTerms,
}

/// The request for the price of a trip with another destination.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewDestination {
    pub id: RequestId,
    pub rider: RiderId,
    pub city: CityId,
    pub replaces: QuoteId,
    pub dropoff: Point,
    /// Where the car is, if the ride has begun.
    pub via: Option<Point>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Quote {
    pub id: QuoteId,
    pub request: QuoteRequest,
    /// Where the car was each time that the destination changed. They are no part of the request,
    /// because the car moves while a request is repeated.
    pub vias: Vec<Point>,
    /// The time whose tariffs apply.
    pub tariff_time: Timestamp,
    /// The expected duration in seconds, including boarding and the waiting at stops.
    pub duration_s: i32,
    pub distance_m: i32,
    pub fare: Fare,
    /// The tax rate in the price. `None` in quotes of the version that did not store it.
    pub tax_rate: Option<BasisPoints>,
    /// Set if the taximeter decides the price, and `fare` is an estimate.
    pub meter: Option<MeterTerms>,
    /// How long the driver waits at the pickup without a charge, seconds. `None` if the rule of the
    /// product applies.
    pub waiting_free_s: Option<i32>,
    /// The price of waiting. `None` in quotes of the version that did not store it.
    pub waiting: Option<WaitingTerms>,
    /// The surge multiplier that the price includes.
    pub surge: BasisPoints,
    /// The snapshot that contains the multiplier. `None` when there was no fresh snapshot.
    pub snapshot: Option<SnapshotId>,
    pub fare_version: i32,
    /// The time when the quote was created, by the city's clock.
    pub created_at: Timestamp,
    /// The last moment at which the quote can be used, by the city's clock.
    pub expires_at: Timestamp,
    /// The trace in which the quote was created.
    pub traceparent: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RouteEnd {
    Pickup,
    Stop,
    Dropoff,
}

impl RouteEnd {
    pub const fn field(self) -> &'static str {
        match self {
            Self::Pickup => "pickup",
            Self::Stop => "stops",
            Self::Dropoff => "dropoff",
        }
    }

    const fn subject(self) -> &'static str {
        match self {
            Self::Stop => "a stop",
            Self::Pickup | Self::Dropoff => self.field(),
        }
    }
}

/// The reason why a request for a quote is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// This process does not price the city.
    #[error("city {0} is not served; GET /v1/cities lists the cities")]
    CityUnknown(CityId),
    #[error("city {0} takes no such order yet, because {lacks}", lacks = list(.1))]
    SetupIncomplete(CityId, Vec<MissingSetup>),
    /// The city does not offer the product.
    #[error("city {0} has no product {1}; GET /v1/cities lists the products")]
    ProductUnknown(CityId, ProductId),
    /// The city does not offer a need.
    #[error("needs: {0}")]
    NeedUnknown(#[from] NeedError),
    #[error("product {0} has {1} seats for passengers; choose a larger vehicle, or order two")]
    TooManyPassengers(ProductId, u8),
    /// The pickup, a stop or the destination is outside of the city's service area.
    #[error("{end} is outside of the service area of {1}; choose a place inside it", end = .0.subject())]
    OutOfServiceArea(RouteEnd, CityId),
    #[error(
        "pickup is outside of the home area of {0}; rides can end outside of it, but must begin in it"
    )]
    OutOfPickupArea(CityId),
    #[error("pickup_time is in the past; choose a later time")]
    PickupTimePassed,
    /// The pickup time is further ahead than rides can be booked.
    #[error("pickup_time is more than {PRICED_AHEAD_DAYS} days ahead; choose an earlier time")]
    ScheduleTooFar,
    /// There is no route on the road network.
    #[error(
        "there is no route by road from the pickup to the dropoff; choose a place at a street that cars can use"
    )]
    NoRoute,
    /// The `request_id` was used before, with different content.
    #[error("request_id {0} was already used for a different request; use a new one")]
    RequestIdReused(RequestId),
    #[error("there is no {}", .0.name())]
    QuoteUnknown(QuoteId),
}

fn list(missing: &[MissingSetup]) -> String {
    let texts: Vec<String> = missing.iter().map(ToString::to_string).collect();
    texts.join("; ")
}

impl QuoteRequest {
    /// # Errors
    /// If the owner has not entered or confirmed the company, or the fare and tax of this ride.
    pub fn check_setup(&self, city: &City, pickup_at: Timestamp) -> Result<(), Refusal> {
        let product = std::slice::from_ref(self.product_in(city)?);
        let missing = city.missing_setup_for(product, pickup_at);
        if missing.is_empty() {
            return Ok(());
        }
        Err(Refusal::SetupIncomplete(self.city.clone(), missing))
    }

    /// Returns the requested product when the city can serve the request.
    ///
    /// # Errors
    /// Returns an error when the city does not offer the product or a need, the passengers do not
    /// fit in, or the city does not serve a place of the ride.
    pub fn check<'a>(&self, city: &'a City) -> Result<&'a Product, Refusal> {
        let product = self.product_in(city)?;
        let unlimited = self
            .price_terms
            .agreed_price
            .map(|_| city.with_full_reach());
        let city = unlimited.as_ref().unwrap_or(city);
        // The rest of a trip that is under way was accepted with the rules of its order.
        if self.replaces.is_none() {
            self.check_order(city, product)?;
        }
        if !city.drives_to(self.pickup, self.dropoff) {
            return Err(Refusal::OutOfServiceArea(
                RouteEnd::Dropoff,
                self.city.clone(),
            ));
        }
        Ok(product)
    }

    /// # Errors
    /// Returns an error when the city does not offer the product.
    pub fn product_in<'a>(&self, city: &'a City) -> Result<&'a Product, Refusal> {
        city.product(&self.product)
            .ok_or_else(|| Refusal::ProductUnknown(self.city.clone(), self.product.clone()))
    }

    fn check_order(&self, city: &City, product: &Product) -> Result<(), Refusal> {
        city.parse_needs(&self.needs.names())?;
        if self.journey.passenger_count > product.seats() {
            return Err(Refusal::TooManyPassengers(
                product.id.clone(),
                product.seats(),
            ));
        }
        if !city.picks_up_at(self.pickup) && !city.brings_home(self.pickup, self.dropoff) {
            return Err(match city.pickup_area {
                Some(_) => Refusal::OutOfPickupArea(self.city.clone()),
                None => Refusal::OutOfServiceArea(RouteEnd::Pickup, self.city.clone()),
            });
        }
        let is_served = |stop: &Stop| city.drives_to(self.pickup, stop.point);
        if !self.journey.stops.iter().all(is_served) {
            return Err(Refusal::OutOfServiceArea(RouteEnd::Stop, self.city.clone()));
        }
        Ok(())
    }

    /// The pickup, the stops and the destination.
    pub(crate) fn places(&self) -> impl Iterator<Item = Point> {
        let stops = self.journey.stops.iter().map(|stop| stop.point);
        [self.pickup].into_iter().chain(stops).chain([self.dropoff])
    }

    /// The time that the car waits at all stops, seconds.
    pub(crate) fn waiting_s(&self) -> i32 {
        self.journey.stops.iter().map(|stop| stop.wait_s).sum()
    }

    /// The prices of this order at a pickup time. `journey` may have more stops than the order.
    fn prices<'a>(
        &'a self,
        city: &'a City,
        product: &'a Product,
        pickup_at: Timestamp,
        journey: &'a Journey,
    ) -> Prices<'a> {
        let conditions = hexcab_cities::Journey {
            pickup_at,
            pickup: self.pickup,
            dropoff: self.dropoff,
            needs: &self.needs,
        };
        city.prices(product, &conditions, journey)
            .with_terms(&self.price_terms)
    }

    /// The ride whose price a quote shows. Without a destination it is the shortest one.
    fn priced_ride(&self, distance_m: i32, duration_s: i32, surge: BasisPoints) -> Ride {
        Ride {
            distance_m,
            duration_s: if self.journey.has_no_destination {
                0
            } else {
                duration_s - self.waiting_s()
            },
            surge,
        }
    }

    /// Returns when the ride begins, and whether it is booked ahead, so that the search for a
    /// driver begins later.
    ///
    /// # Errors
    /// Returns an error when the city takes no bookings for that time.
    pub fn begins(&self, city: &City, now: Timestamp) -> Result<(Timestamp, bool), Refusal> {
        let Some(pickup_at) = self.pickup_at else {
            return Ok((now, false));
        };
        let ahead_s = (pickup_at - now).num_seconds();
        if pickup_at < now {
            return Err(Refusal::PickupTimePassed);
        }
        if ahead_s > PRICED_AHEAD_DAYS * 86_400 {
            return Err(Refusal::ScheduleTooFar);
        }
        Ok((pickup_at, ahead_s > i64::from(city.trip.schedule_lead_s)))
    }
}

/// Whether the search for a booking begins so late that the present surge says nothing about it.
/// Without this margin, a booking for just after the lead time would get a car now, without surge.
pub(crate) fn is_beyond_surge(city: &City, pickup_at: Timestamp, now: Timestamp) -> bool {
    const SURGE_LASTS_S: i64 = 600;
    (pickup_at - now).num_seconds() > i64::from(city.trip.schedule_lead_s) + SURGE_LASTS_S
}

/// What was really driven.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Driven {
    pub distance_m: i32,
    pub duration_s: i32,
}

/// Everything besides the request that a quote depends on.
#[derive(Debug, Clone)]
pub struct QuoteInputs {
    pub id: QuoteId,
    pub way: Way,
    pub vias: Vec<Point>,
    /// When the ride begins.
    pub pickup_at: Timestamp,
    /// The surge multiplier of the pickup's cell, and the snapshot that contains it.
    pub surge: (BasisPoints, Option<SnapshotId>),
    pub fare_version: i32,
    /// The time by the city's clock.
    pub now: Timestamp,
    pub traceparent: Option<String>,
}

impl Quote {
    /// Creates the quote for a request. If a place of the ride `is_unmapped`, the price is an
    /// estimate.
    ///
    /// # Errors
    /// Returns an error when an amount does not fit into 64 bits.
    pub fn new(
        city: &City,
        product: &Product,
        request: QuoteRequest,
        at: QuoteInputs,
        is_unmapped: impl Fn(Point) -> bool,
    ) -> Result<Self, MoneyError> {
        let (surge, snapshot) = at.surge;
        // `as` saturates. A route that exceeds 32 bits is refused anyway, because its fare does not
        // fit.
        let leg = at.way.leg;
        let (distance_m, duration_s) = if request.journey.has_no_destination {
            (0, OPEN_ORDER_S)
        } else {
            let duration_s = (leg.seconds.round() as i32)
                .saturating_add_unsigned(city.trip.boarding_s)
                .saturating_add(request.waiting_s());
            (leg.metres.round() as i32, duration_s)
        };
        let ride = request.priced_ride(distance_m, duration_s, surge);
        let mut journey = request.journey.clone();
        if at.way.is_detour {
            let turns = at.vias.iter().map(|&point| Stop { point, wait_s: 0 });
            journey.stops.extend(turns);
        }
        // A customer's credit is reserved for a known price.
        let is_guessed = request.customer.is_none() && request.places().any(is_unmapped);
        let prices = request
            .prices(city, product, at.pickup_at, &journey)
            .with_guessed_distance(is_guessed);
        let fare = prices.fare(&ride)?;
        let meter = prices.meter_terms(&ride)?;
        let tax_rate = prices.tax_rate(distance_m);
        let date = city.local_time(at.pickup_at).date;
        let rules = product.fare_on(date);
        let waiting_free_s = city.zone_waiting_free_s(request.pickup);
        let waiting = WaitingTerms {
            free_s: waiting_free_s.unwrap_or(rules.waiting_free_s).cast_signed(),
            per_minute: Money::new(rules.waiting_per_minute_minor, fare.price.currency),
        };
        // A fixed price has no surge. An open order keeps its multiplier for the driven way, also
        // if the shortest ride has no such line.
        let is_agreed = request.price_terms.apply_to(&product.id);
        let has_surge = request.journey.has_no_destination && !is_agreed && product.meter.is_none()
            || fare
                .lines
                .iter()
                .any(|line| line.label == Label::Surge.as_str());
        Ok(Self {
            id: at.id,
            request,
            vias: at.vias,
            tariff_time: at.pickup_at,
            duration_s,
            distance_m,
            fare,
            tax_rate: Some(tax_rate),
            meter,
            waiting_free_s: waiting_free_s.map(u32::cast_signed),
            waiting: Some(waiting),
            surge: if has_surge { surge } else { BasisPoints::ONE },
            snapshot,
            fare_version: at.fare_version,
            created_at: at.now,
            expires_at: at.now + chrono::TimeDelta::seconds(city.quote_ttl_s.into()),
            traceparent: at.traceparent,
        })
    }

    /// What this ride costs at another pickup time, by the tariffs of that time. Traffic is not
    /// compared, only prices.
    ///
    /// # Errors
    /// Returns an error when an amount does not fit into 64 bits.
    pub fn fare_at(
        &self,
        city: &City,
        product: &Product,
        pickup_at: Timestamp,
        surge: BasisPoints,
    ) -> Result<Fare, MoneyError> {
        let request = &self.request;
        request
            .prices(city, product, pickup_at, &request.journey)
            .fare(&request.priced_ride(self.distance_m, self.duration_s, surge))
    }

    /// The fare and the tax rate of this ride with the distance and the duration that were driven.
    ///
    /// # Errors
    /// Returns an error when an amount does not fit into 64 bits.
    pub fn driven_fare(
        &self,
        city: &City,
        product: &Product,
        driven: Driven,
    ) -> Result<(Fare, BasisPoints), MoneyError> {
        let request = &self.request;
        let ride = Ride {
            distance_m: driven.distance_m,
            // The waiting at stops has its own line.
            duration_s: (driven.duration_s - request.waiting_s()).max(0),
            surge: self.surge,
        };
        let prices = request.prices(city, product, self.tariff_time, &request.journey);
        Ok((prices.fare(&ride)?, prices.tax_rate(ride.distance_m)))
    }

    /// The request for this ride with another destination.
    ///
    /// # Errors
    /// Returns an error when the quote belongs to another rider or city.
    pub fn request_for(&self, change: &NewDestination) -> Result<QuoteRequest, Refusal> {
        if self.request.rider != change.rider || self.request.city != change.city {
            return Err(Refusal::QuoteUnknown(self.id));
        }
        Ok(QuoteRequest {
            id: change.id,
            dropoff: change.dropoff,
            journey: Journey {
                has_no_destination: false,
                ..self.request.journey.clone()
            },
            replaces: Some(self.id),
            // The price was agreed for the former destination.
            price_terms: PriceTerms {
                agreed_price: None,
                ..self.request.price_terms.clone()
            },
            ..self.request.clone()
        })
    }

    /// The car's positions of this quote, and its present one.
    pub fn vias_with(&self, present: Option<Point>) -> Vec<Point> {
        let mut vias: Vec<Point> = self.vias.iter().copied().chain(present).collect();
        vias.split_off(vias.len().saturating_sub(VIAS_MAX))
    }

    /// Returns the content of the signed token, without the city's rules about debts and taxed
    /// fees. It is always the same for the same quote.
    pub fn claims(&self) -> QuoteClaims {
        QuoteClaims {
            quote: self.id,
            rider: self.request.rider,
            city: self.request.city.clone(),
            product: self.request.product.clone(),
            pickup: self.request.pickup,
            dropoff: self.request.dropoff,
            price: self.fare.price,
            driver_pay: self.fare.driver_pay,
            tax: self.fare.tax,
            cancellation_fee: self.fare.cancellation_fee,
            duration_s: self.duration_s,
            distance_m: self.distance_m,
            expires_at: self.expires_at,
            traceparent: self.traceparent.clone(),
            debts_first: false,
            needs: self.request.needs.clone(),
            pickup_at: self.request.pickup_at,
            waiting_free_s: self.waiting_free_s,
            waiting: self.waiting,
            meter: self.meter,
            journey: self.request.journey.clone(),
            replaces: self.request.replaces,
            customer: self.request.customer,
            tax_rate: self.request.customer.and(self.tax_rate),
            taxed_fees: None,
            is_price_agreed: self.request.price_terms.agreed_price.is_some(),
            approach_s: None,
            former: None,
            changes_agreed_price: false,
        }
    }

    /// Returns this quote if it belongs to the same request, and not to another one with the same
    /// `request_id`.
    ///
    /// # Errors
    /// Returns an error when the requests differ.
    pub fn answer(self, request: &QuoteRequest) -> Result<Self, Refusal> {
        if self.request == *request {
            Ok(self)
        } else {
            Err(Refusal::RequestIdReused(request.id))
        }
    }
}
