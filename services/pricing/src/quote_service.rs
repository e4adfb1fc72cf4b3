//! Creates quotes, stores them and signs them.
//!
//! Invariant: a quote is stored before it is returned. So every token that a client sends back
//! belongs to a stored quote. Every order needs one, so a real installation that refuses quotes
//! until its setup is complete takes no orders.

mod change;

use hexcab_chassis::{
    Clock,
    token::{Signer, TokenError},
};
use hexcab_cities::{City, fare::Fare};
use hexcab_market::surge::surge_cell;
use hexcab_pg::PgError;
use hexcab_road::RoadTimes;
use hexcab_types::{
    BasisPoints, Money, MoneyError, Page, PageToken, Point, QUOTE_TOKEN_TYPE, QuoteClaims, QuoteId,
    RiderId, SnapshotId, Timestamp,
};
use uuid::Uuid;

use crate::{
    city_state::{Cities, CityState},
    domain::{
        quote::{Driven, Quote, QuoteInputs, QuoteRequest, Refusal, is_beyond_surge},
        way::Way,
    },
    store::Store,
};

/// The reason why no quote could be returned.
#[derive(Debug, thiserror::Error)]
pub enum QuoteError {
    /// The request cannot be fulfilled.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The database is not available or refused the statement.
    #[error(transparent)]
    Store(#[from] PgError),
    /// An amount exceeds 64 bits, because the city's fare policy has too large values.
    #[error("the fare exceeds 64 bits; check the amounts of the city's fare policy")]
    Fare(#[from] MoneyError),
    #[error("the quote could not be signed")]
    Token(#[from] TokenError),
}

#[derive(Debug, Clone)]
pub struct SignedQuote {
    pub quote: Quote,
    pub token: String,
}

#[derive(Clone)]
pub struct QuoteService {
    pub cities: Cities,
    pub store: Store,
    /// The clock of the city.
    pub clock: Clock,
    pub is_trial: bool,
    pub signer: Signer,
    /// The Ed25519 key that verifies the tokens of `signer`.
    pub public_key: [u8; 32],
}

impl QuoteService {
    /// Returns the quote for a request. Repeating the same request returns the same quote.
    ///
    /// # Errors
    /// Returns an error when the request is refused or the database is not available.
    pub async fn quote(&self, request: QuoteRequest) -> Result<SignedQuote, QuoteError> {
        let request = self.at_meeting_points(request);
        let stored = match self.store_quote(&request).await {
            // A second wait for the database would outlast the caller's deadline.
            Err(QuoteError::Store(error)) if error.is_unavailable() => return Err(error.into()),
            // A repeated request gets its quote even if the rules or the time refuse it by now.
            Err(error) => self
                .store
                .quote_by_request(request.id)
                .await?
                .ok_or(error)?,
            Ok(stored) => stored,
        };
        // An earlier request with the same id may have been for another ride.
        self.sign(stored.answer(&request)?, None)
    }

    /// Computes and stores a quote. If the request already has one, returns that instead.
    async fn store_quote(&self, request: &QuoteRequest) -> Result<Quote, QuoteError> {
        let city_state = self.city_state(request)?;
        let (quote, is_ahead) = self.price_now(city_state, request).await?;
        Ok(self.store.insert_quote(&quote, !is_ahead).await?)
    }

    /// Prices a ride by the present tariffs and surge. Also returns whether it is booked ahead.
    async fn price_now(
        &self,
        city_state: &CityState,
        request: &QuoteRequest,
    ) -> Result<(Quote, bool), QuoteError> {
        let rules = city_state.rules();
        let now = self.clock.now();
        let (pickup_at, is_ahead) = request.begins(&rules.city, now)?;
        if !self.is_trial {
            request.check_setup(&rules.city, pickup_at)?;
        }
        // Nobody knows the demand of another day, so a ride that is booked ahead is no demand.
        // A passenger who hails a car sees no multiplier, and so cannot agree to one.
        let is_street_hail = request.price_terms.is_street_hail;
        let surge = if is_street_hail || is_beyond_surge(&rules.city, pickup_at, now) {
            (BasisPoints::ONE, None)
        } else {
            city_state.surge(surge_cell(request.pickup), now)
        };
        let pricing = Pricing {
            city: &rules.city,
            fare_version: rules.fare_version(&self.store, now).await?,
            roads: city_state.roads.as_ref(),
            surge,
            tariff_time: pickup_at,
            now,
        };
        let way = pricing.way(request, &[], None)?;
        Ok((pricing.quote(request.clone(), way, Vec::new())?, is_ahead))
    }

    /// Moves a place of the ride that no car can reach to the nearest street. The trip then has
    /// this point, so dispatch, the driver's map and the check of the arrival use it, too.
    fn at_meeting_points(&self, mut request: QuoteRequest) -> QuoteRequest {
        let Some(city_state) = self.cities.get(request.city.as_str()) else {
            return request;
        };
        let rules = city_state.rules();
        let pickup = request.pickup;
        let reachable = |point: Point| {
            // A point that the city does not serve must stay there, so that it is refused.
            let meeting = rules
                .city
                .drives_to(pickup, point)
                .then(|| city_state.roads.meeting_point(point));
            meeting.flatten().unwrap_or(point)
        };
        request.dropoff = reachable(request.dropoff);
        if request.replaces.is_none() {
            request.pickup = reachable(pickup);
        }
        for stop in &mut request.journey.stops {
            stop.point = reachable(stop.point);
        }
        request
    }

    fn city_state(&self, request: &QuoteRequest) -> Result<&CityState, Refusal> {
        self.cities
            .get(request.city.as_str())
            .ok_or_else(|| Refusal::CityUnknown(request.city.clone()))
    }

    async fn stored(&self, id: QuoteId) -> Result<Quote, QuoteError> {
        Ok(self
            .store
            .quote(id)
            .await?
            .ok_or(Refusal::QuoteUnknown(id))?)
    }

    /// The fare and the tax rate of a quote's ride with what was really driven.
    ///
    /// # Errors
    /// Returns an error when there is no such quote or the database is not available.
    pub async fn driven_fare(
        &self,
        id: QuoteId,
        driven: Driven,
    ) -> Result<(Fare, BasisPoints), QuoteError> {
        let quote = self.stored(id).await?;
        let rules = self.city_state(&quote.request)?.rules();
        let product = quote.request.product_in(&rules.city)?;
        Ok(quote.driven_fare(&rules.city, product, driven)?)
    }

    /// Returns an existing quote.
    ///
    /// # Errors
    /// Returns an error when there is no such quote or the database is not available.
    pub async fn existing_quote(&self, id: QuoteId) -> Result<SignedQuote, QuoteError> {
        self.sign(self.stored(id).await?, None)
    }

    /// What the ride of a quote costs at another pickup time. A ride that is booked ahead has no
    /// surge, as in [`Self::quote`].
    ///
    /// # Errors
    /// Returns an error when there is no such quote, the city takes no bookings for that time, or
    /// the database is not available.
    pub async fn price_at(&self, id: QuoteId, pickup_at: Timestamp) -> Result<Money, QuoteError> {
        let quote = self.stored(id).await?;
        let request = QuoteRequest {
            pickup_at: Some(pickup_at),
            ..quote.request.clone()
        };
        let city_state = self.city_state(&request)?;
        let rules = city_state.rules();
        let city = &rules.city;
        let now = self.clock.now();
        request.begins(city, now)?;
        let surge = if is_beyond_surge(city, pickup_at, now) {
            BasisPoints::ONE
        } else if quote.request.pickup_at.is_some() || quote.expires_at < now {
            // A booking that is called for now would otherwise avoid surge.
            city_state.surge(surge_cell(request.pickup), now).0
        } else {
            quote.surge
        };
        let fare = quote.fare_at(city, request.check(city)?, pickup_at, surge)?;
        Ok(fare.price)
    }

    /// How much surge has raised the price, after minimum fare, discounts and tax.
    pub(crate) fn surge_amount(&self, quote: &Quote) -> Option<Money> {
        if quote.surge <= BasisPoints::ONE {
            return None;
        }
        let rules = self.city_state(&quote.request).ok()?.rules();
        let product = quote.request.product_in(&rules.city).ok()?;
        // Both are computed, because the tariffs can have changed since a stored quote.
        let [usual, surged] = [BasisPoints::ONE, quote.surge].map(|surge| {
            quote
                .fare_at(&rules.city, product, quote.tariff_time, surge)
                .ok()
        });
        let price = surged?.price;
        let minor = price.minor - usual?.price.minor;
        (minor > 0).then_some(Money::new(minor, price.currency))
    }

    /// The tax rate by which a quote was calculated. It is 0 if the fare policies of that time do
    /// not have it.
    pub async fn tax_rate(&self, quote: &Quote) -> Result<BasisPoints, QuoteError> {
        if let Some(rate) = quote.tax_rate {
            return Ok(rate);
        }
        let QuoteRequest { city, product, .. } = &quote.request;
        Ok(self
            .store
            .tax_rate(city, quote.fare_version, product)
            .await?
            .unwrap_or(BasisPoints(0)))
    }

    /// Returns a page of a rider's quotes, the newest first, and the token of the next page.
    pub async fn quotes_of_rider(
        &self,
        rider: RiderId,
        page: Page,
    ) -> Result<(Vec<Quote>, Option<PageToken>), QuoteError> {
        Ok(self.store.quotes_of_rider(rider, page).await?)
    }

    /// Signs a quote. EdDSA is deterministic, so the same quote always gets the same token, as long
    /// as the city's driving times and its rules about debts and taxed fees stay the same.
    fn sign(&self, quote: Quote, former: Option<&Quote>) -> Result<SignedQuote, QuoteError> {
        let agreed_price = quote.request.price_terms.agreed_price;
        let city_state = self.cities.get(quote.request.city.as_str());
        let claims = QuoteClaims {
            debts_first: city_state.is_some_and(|state| state.rules().city.trip.debts_first),
            taxed_fees: city_state.map(|state| state.rules().city.company().taxed_fees),
            approach_s: city_state.and_then(|state| approach_s(state, &quote.request)),
            former: former.map(|former| former.id),
            changes_agreed_price: former
                .is_some_and(|former| former.request.price_terms.agreed_price != agreed_price),
            ..quote.claims()
        };
        let token = self.signer.sign(QUOTE_TOKEN_TYPE, &claims)?;
        Ok(SignedQuote { quote, token })
    }
}

/// The drive to a booked pickup. Nobody knows yet where the car will be, and the middle of the area
/// is nearest to the worst case.
fn approach_s(state: &CityState, request: &QuoteRequest) -> Option<i32> {
    let pickup_at = request.pickup_at?;
    let city = &state.rules().city;
    let area = city.area;
    let middle = Point::from_degrees(
        area.south.midpoint(area.north),
        area.west.midpoint(area.east),
    )
    .ok()?;
    let leg = state.roads.leg(
        state.roads.kerb(middle),
        request.pickup,
        city.hour_of_week(pickup_at),
    )?;
    Some(leg.seconds as i32)
}

/// What a price depends on, besides the request.
struct Pricing<'a> {
    city: &'a City,
    fare_version: i32,
    roads: &'a dyn RoadTimes,
    surge: (BasisPoints, Option<SnapshotId>),
    tariff_time: Timestamp,
    now: Timestamp,
}

impl Pricing<'_> {
    fn way(
        &self,
        request: &QuoteRequest,
        vias: &[Point],
        passed_stops: Option<usize>,
    ) -> Result<Way, Refusal> {
        // A place that the city does not serve has no route either, and this error says more.
        request.check(self.city)?;
        // A ride that is booked ahead has the traffic and the closures of its pickup time.
        let hour = self.city.hour_of_week(self.tariff_time);
        let open = self.roads.at(self.tariff_time.max(self.now));
        let roads = open.as_deref().unwrap_or(self.roads);
        Way::new(request, vias, passed_stops, |from, to| {
            roads.leg(from, to, hour)
        })
        .ok_or(Refusal::NoRoute)
    }

    fn quote(
        &self,
        request: QuoteRequest,
        way: Way,
        vias: Vec<Point>,
    ) -> Result<Quote, QuoteError> {
        let product = request.product_in(self.city)?;
        let inputs = QuoteInputs {
            id: Uuid::now_v7().into(),
            way,
            vias,
            pickup_at: self.tariff_time,
            surge: self.surge,
            fare_version: self.fare_version,
            now: self.now,
            traceparent: hexcab_telemetry::current_traceparent(),
        };
        Ok(Quote::new(self.city, product, request, inputs, |point| {
            self.roads.is_unmapped(point)
        })?)
    }
}
