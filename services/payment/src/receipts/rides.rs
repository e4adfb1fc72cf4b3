//! Asks the other services what a receipt shows about a ride: trip for its times and places,
//! pricing for the lines of the fare, location for the driven way, and identity for the driver
//! and the company whose car it was.

use anyhow::Context as _;
use async_trait::async_trait;
use chrono::TimeDelta;
use hexcab_chassis::{
    Clock,
    client::{Channel, ClientConfig, channel},
    status,
};
use hexcab_proto::{
    common::v1::TrackPosition,
    convert::{self, FieldError, money, parsed, timestamp},
    identity::v1::{
        Driver, Fleet, GetDriverRequest, ListFleetsRequest,
        driver_service_client::DriverServiceClient, fleet_service_client::FleetServiceClient,
    },
    location::v1::{
        GetDriverTrackRequest, ListTrackPositionsRequest, TrackLeg,
        location_service_client::LocationServiceClient,
    },
    pricing::v1::{GetQuoteRequest, Quote, pricing_service_client::PricingServiceClient},
    trip::v1::{
        Extra, GetCarrierRequest, GetTripRequest, Meter, TrackFinding, Trip,
        handover_service_client::HandoverServiceClient, trip_service_client::TripServiceClient,
    },
};
use hexcab_types::{BasisPoints, CityId, DriverId, Money, ProductId, Timestamp, TripId};

use super::domain::{Company, Label, Line, PricedBy, QuotedFare, RideDriver, Route};
use crate::config::Config;

mod route;

/// For so long after a ride, its driver is taken to be still in the same car.
const SAME_CAR_FOR: TimeDelta = TimeDelta::minutes(10);
/// Location accepts positions that are this far in the future.
const AHEAD_MS: i64 = 1_000;
/// A position that is this much older than the start of a ride still belongs to it.
const EARLY: TimeDelta = TimeDelta::seconds(5);

#[derive(Debug, Clone, PartialEq)]
pub struct Ride {
    pub city: CityId,
    pub product: ProductId,
    /// When the rider got in; `None` if they did not.
    pub started_at: Option<Timestamp>,
    pub waiting_fee: Option<Money>,
    /// The distance by which the fare was calculated, metres.
    pub distance_m: i32,
    /// The duration by which the fare was calculated, seconds.
    pub duration_s: i32,
    pub surge: BasisPoints,
    pub priced_by: PricedBy,
    /// The costs that the driver entered.
    pub extras: Vec<Line>,
    /// The quoted fare; `None` if the rider was not driven, or the quote was deleted.
    pub quoted: Option<QuotedFare>,
    /// Where the ride went; `None` if the rider was not driven.
    pub route: Option<Route>,
    /// The partner fleet whose car drove the rider; `None` if it was a car of the house, or the
    /// rider was not driven.
    pub carrier: Option<Company>,
}

#[async_trait]
pub trait Rides: Send + Sync {
    /// Returns what is known about a trip that has ended. Fares and routes are only needed if the
    /// rider was driven.
    async fn ride(&self, trip: TripId, is_driven: bool) -> anyhow::Result<Ride>;
}

#[derive(Debug, Clone)]
pub struct RideServices {
    trip: TripServiceClient<Channel>,
    handovers: HandoverServiceClient<Channel>,
    fleets: Option<FleetServiceClient<Channel>>,
    drivers: Option<DriverServiceClient<Channel>>,
    pricing: Option<PricingServiceClient<Channel>>,
    location: Option<LocationServiceClient<Channel>>,
    clock: Clock,
}

impl RideServices {
    /// Creates the clients. Returns `None` if the trip service is not configured.
    ///
    /// # Errors
    /// If an endpoint is not a valid URL.
    pub fn new(config: &Config, clock: Clock) -> anyhow::Result<Option<Self>> {
        let client = ClientConfig {
            service_token: config.peers_token.clone(),
            ..ClientConfig::default()
        };
        let configured = |endpoint: &str| match endpoint {
            "" => Ok(None),
            endpoint => channel(endpoint, &client).map(Some),
        };
        let peers = &config.peers;
        let Some(trip) = configured(&peers.trip)? else {
            return Ok(None);
        };
        let identity = configured(&peers.identity)?;
        Ok(Some(Self {
            handovers: HandoverServiceClient::new(trip.clone()),
            trip: TripServiceClient::new(trip),
            fleets: identity.clone().map(FleetServiceClient::new),
            drivers: identity.map(DriverServiceClient::new),
            pricing: configured(&peers.pricing)?.map(PricingServiceClient::new),
            location: configured(&peers.location)?.map(LocationServiceClient::new),
            clock,
        }))
    }

    /// The quote of a trip. `None` if it was deleted with the rider's account.
    async fn quote(&self, name: &str) -> anyhow::Result<Option<Quote>> {
        let Some(mut pricing) = self.pricing.clone() else {
            return Ok(None);
        };
        let request = GetQuoteRequest {
            name: name.to_owned(),
        };
        match pricing.get_quote(request).await {
            Ok(response) => Ok(response.into_inner().quote),
            Err(error) if status::reason(&error).as_deref() == Some("QUOTE_UNKNOWN") => Ok(None),
            Err(error) => {
                Err(anyhow::Error::from(error).context("cannot ask pricing for the fare"))
            }
        }
    }

    /// The company whose car drove the rider, if it is a partner fleet. A receipt never changes, so
    /// it is not issued without this.
    async fn carrier(&self, trip: &str) -> anyhow::Result<Option<Company>> {
        let Some(mut fleets) = self.fleets.clone() else {
            return Ok(None);
        };
        let request = GetCarrierRequest {
            trip: trip.to_owned(),
        };
        let carrier = self
            .handovers
            .clone()
            .get_carrier(request)
            .await
            .context("cannot ask trip for the driver's fleet")?;
        let name = carrier.into_inner().fleet;
        if name.is_empty() {
            return Ok(None);
        }
        let fleet = fleets
            .list_fleets(ListFleetsRequest {})
            .await
            .context("cannot ask identity for the driver's fleet")?
            .into_inner()
            .fleets
            .into_iter()
            .find(|fleet| fleet.name == name)
            .with_context(|| format!("identity does not know {name}"))?;
        Ok(Some(company(fleet)))
    }

    /// The driver of a trip. A receipt is valid without them, so it does not wait for a service
    /// that is down.
    async fn driver(&self, trip: &Trip) -> Option<Driver> {
        let request = GetDriverRequest {
            name: trip.driver.clone(),
        };
        let mut drivers = self.drivers.clone()?;
        match drivers.get_driver(request).await {
            Ok(response) => response.into_inner().driver,
            Err(error) => {
                tracing::debug!(trip.id = trip.name, %error, "a receipt has no driver");
                None
            }
        }
    }

    /// The driver's track. A receipt does not wait for it while location is down.
    async fn track(&self, trip: &Trip) -> Vec<TrackLeg> {
        if let Some(leg) = self.metered_track(trip).await {
            return vec![leg];
        }
        let Some(mut location) = self.location.clone() else {
            return Vec::new();
        };
        let request = GetDriverTrackRequest {
            driver: trip.driver.clone(),
        };
        match location.get_driver_track(request).await {
            Ok(track) => track.into_inner().legs,
            Err(error) => {
                tracing::debug!(trip.id = trip.name, %error, "a receipt has no route");
                Vec::new()
            }
        }
    }

    /// The track by which a ride was priced, even if its driver has begun the next one.
    async fn metered_track(&self, trip: &Trip) -> Option<TrackLeg> {
        trip.meter.as_ref().filter(|meter| meter.is_by_way)?;
        let mut positions = self.listed_positions(trip).await?;
        let end_ms = timestamp(trip.end_time, "end_time")
            .ok()?
            .timestamp_millis();
        positions.retain(|position| position.record_time_ms <= end_ms + AHEAD_MS);
        route::saved_leg(positions)
    }

    async fn listed_positions(&self, trip: &Trip) -> Option<Vec<TrackPosition>> {
        let started_at = timestamp(trip.start_time, "start_time").ok()?;
        let request = ListTrackPositionsRequest {
            driver: trip.driver.clone(),
            start_time_ms: (started_at - EARLY).timestamp_millis(),
            includes_earlier_trips: true,
        };
        let listed = self.location.clone()?.list_track_positions(request).await;
        Some(listed.ok()?.into_inner().positions)
    }
}

#[async_trait]
impl Rides for RideServices {
    async fn ride(&self, trip: TripId, is_driven: bool) -> anyhow::Result<Ride> {
        let request = GetTripRequest { name: trip.name() };
        let response =
            self.trip.clone().get_trip(request).await.map_err(|error| {
                anyhow::Error::from(error).context("cannot ask trip for the ride")
            })?;
        let trip = convert::required(response.into_inner().trip, "trip")?;
        if !is_driven {
            return Ok(ride(&trip, None, is_driven, Vec::new())?);
        }
        let (quote, legs, carrier, driver) = tokio::join!(
            self.quote(&trip.quote),
            self.track(&trip),
            self.carrier(&trip.name),
            self.driver(&trip)
        );
        let mut driven = ride(&trip, quote?, is_driven, legs)?;
        driven.carrier = carrier?;
        if let Some(route) = &mut driven.route {
            let is_recent = !route.line.is_empty() || has_just_ended(&trip, self.clock.now());
            route.driver = driver.and_then(|driver| ride_driver(driver, is_recent));
        }
        Ok(driven)
    }
}

fn has_just_ended(trip: &Trip, now: Timestamp) -> bool {
    timestamp(trip.end_time, "end_time").is_ok_and(|ended| now - ended <= SAME_CAR_FOR)
}

/// Identity knows only the vehicle that the driver uses now. It is that of the ride if the ride
/// `is_recent`: it has just ended, or location still has its way. A driver without the app has no
/// way, and the books need their car, too.
fn ride_driver(driver: Driver, is_recent: bool) -> Option<RideDriver> {
    if driver.first_name.is_empty() {
        return None;
    }
    Some(RideDriver {
        id: DriverId::from_name(&driver.name).ok()?,
        first_name: driver.first_name,
        plate: if is_recent {
            driver.vehicle_in_use
        } else {
            String::new()
        },
    })
}

fn ride(
    trip: &Trip,
    quote: Option<Quote>,
    is_driven: bool,
    legs: Vec<TrackLeg>,
) -> Result<Ride, FieldError> {
    let optional_time = |at| match at {
        Some(_) => timestamp(at, "start_time").map(Some),
        None => Ok(None),
    };
    // A metered price counts the waiting, too. The trip has a fee if it got its meter on the way.
    let fee = trip.waiting_fee.clone().filter(|_| trip.meter.is_none());
    let rate = |bp: i32| BasisPoints(u32::try_from(bp).unwrap_or_default());
    let (distance_m, duration_s) =
        measured(trip).unwrap_or((trip.trip_distance_m, trip.trip_duration_s));
    Ok(Ride {
        city: parsed(&trip.city, "city")?,
        product: parsed(&trip.product, "product")?,
        started_at: optional_time(trip.start_time)?,
        waiting_fee: fee.map(|fee| money(Some(fee), "waiting_fee")).transpose()?,
        distance_m: if is_driven { distance_m } else { 0 },
        duration_s: if is_driven { duration_s } else { 0 },
        surge: quote
            .as_ref()
            .map_or(BasisPoints::ONE, |quote| rate(quote.surge_bp)),
        priced_by: match &trip.meter {
            None => PricedBy::Quote,
            Some(meter) if meter.is_by_way => PricedBy::DrivenWay,
            Some(_) => PricedBy::Taximeter,
        },
        extras: trip.extras.iter().map(extra).collect::<Result<_, _>>()?,
        quoted: match &trip.meter {
            Some(meter) if is_driven => Some(metered_fare(trip, meter)?),
            Some(_) | None => quote.map(|quote| quoted_fare(trip, quote)).transpose()?,
        },
        route: is_driven.then(|| route::route(trip, legs)).transpose()?,
        carrier: None,
    })
}

/// The metres and seconds of a ride that was priced by them.
fn measured(trip: &Trip) -> Option<(i32, i32)> {
    trip.meter.as_ref().filter(|meter| meter.is_by_way)?;
    let driven_m = trip
        .evidence
        .as_ref()
        .filter(|it| it.driven_m > 0 || it.finding() == TrackFinding::Measured)?
        .driven_m;
    Some((
        driven_m,
        (trip.end_time?.seconds - trip.start_time?.seconds)
            .try_into()
            .ok()?,
    ))
}

fn extra(extra: &Extra) -> Result<Line, FieldError> {
    let name = if extra.label.is_empty() {
        &extra.kind
    } else {
        &extra.label
    };
    Ok(Line {
        label: name.clone(),
        amount: money(extra.amount.clone(), "extras.amount")?,
        extra_kind: Some(extra.kind.clone()),
    })
}

/// What a partner fleet has entered about itself.
fn company(fleet: Fleet) -> Company {
    let address = fleet.address.lines().map(str::trim);
    Company {
        name: fleet.title,
        address: address
            .filter(|line| !line.is_empty())
            .map(str::to_owned)
            .collect(),
        tax_id: fleet.tax_id,
        contact: if fleet.email.is_empty() {
            fleet.phone
        } else {
            fleet.email
        },
    }
}

/// The lines of a price that the taximeter or the driven way decided. Those of the quote were an
/// estimate.
fn metered_fare(trip: &Trip, meter: &Meter) -> Result<QuotedFare, FieldError> {
    let shown = money(meter.shown.clone(), "meter.shown")?;
    let tax = money(trip.tax.clone(), "tax")?;
    let without_tax = Money::new(shown.minor - tax.minor, shown.currency);
    Ok(QuotedFare {
        lines: vec![
            Line::new(Label::Ride, without_tax),
            Line::new(Label::Tax, tax),
        ],
        tax_rate: BasisPoints(u32::try_from(meter.tax_bp).unwrap_or_default()),
    })
}

fn quoted_fare(trip: &Trip, quote: Quote) -> Result<QuotedFare, FieldError> {
    let lines = quote
        .lines
        .into_iter()
        .map(|line| -> Result<Line, FieldError> {
            Ok(Line {
                amount: money(line.amount, "lines.amount")?,
                label: line.label,
                extra_kind: None,
            })
        });
    let quoted = QuotedFare {
        lines: lines.collect::<Result<_, _>>()?,
        tax_rate: BasisPoints(u32::try_from(quote.tax_bp).unwrap_or_default()),
    };
    // A trip without a rate of its own has 0, and so has one whose tax was abolished.
    let has_no_tax = trip.tax.as_ref().is_some_and(|tax| tax.amount_minor == 0);
    if trip.tax_bp == quote.tax_bp || (trip.tax_bp == 0 && !has_no_tax) {
        return Ok(quoted);
    }
    quoted
        .with_rate(
            money(trip.fare.clone(), "fare")?,
            BasisPoints(trip.tax_bp.cast_unsigned()),
        )
        .map_err(|_| FieldError::new("fare", "is out of range"))
}

#[cfg(test)]
mod tests {
    use hexcab_proto::{
        common::v1::{LatLng, Money as WireMoney},
        pricing::v1::FareLine,
    };

    use super::*;

    fn usd(amount_minor: i64) -> Option<WireMoney> {
        Some(WireMoney {
            currency_code: "USD".to_owned(),
            amount_minor,
        })
    }

    #[test]
    fn a_ride_has_just_ended_for_ten_minutes() {
        let ended = Timestamp::UNIX_EPOCH;
        let trip = Trip {
            end_time: Some(convert::to_timestamp(ended)),
            ..Trip::default()
        };
        assert!(has_just_ended(&trip, ended + TimeDelta::seconds(600)));
        assert!(!has_just_ended(&trip, ended + TimeDelta::seconds(601)));
    }

    #[test]
    fn a_late_receipt_names_the_driver_but_not_the_car_that_they_use_now() {
        let driver = |first_name: &str| Driver {
            name: "drivers/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f".to_owned(),
            first_name: first_name.to_owned(),
            vehicle_in_use: "7ABC123".to_owned(),
            ..Driver::default()
        };
        assert_eq!(ride_driver(driver("Ana"), true).unwrap().plate, "7ABC123");
        let late = ride_driver(driver("Ana"), false).unwrap();
        assert_eq!((&*late.first_name, &*late.plate), ("Ana", ""));
        // Identity answers without a name for an erased account.
        assert_eq!(ride_driver(driver(""), true), None);
    }

    #[test]
    fn the_tax_rate_of_the_trip_replaces_that_of_its_quote() {
        let lines =
            [("base", 300), ("distance", 700), ("tax", 70)].map(|(label, minor)| FareLine {
                label: label.to_owned(),
                amount: usd(minor),
            });
        for (tax_bp, tax_minor, rate, expected) in [
            (0, 70, 700, [300, 700, 70]),
            (1_900, 171, 1_900, [270, 629, 171]),
            (0, 0, 0, [321, 749, 0]),
        ] {
            let quote = Quote {
                lines: lines.to_vec(),
                tax_bp: 700,
                ..Quote::default()
            };
            let trip = Trip {
                fare: usd(1_070),
                tax: usd(tax_minor),
                tax_bp,
                ..Trip::default()
            };
            let fare = quoted_fare(&trip, quote).unwrap();
            assert_eq!(fare.tax_rate, BasisPoints(rate));
            assert!(
                fare.lines.iter().map(|line| line.amount.minor).eq(expected),
                "{fare:?}"
            );
        }
    }

    #[test]
    fn a_metered_ride_has_neither_the_lines_of_its_quote_nor_a_waiting_fee() {
        let quote = Quote {
            lines: vec![FareLine {
                label: "base".to_owned(),
                amount: usd(900),
            }],
            ..Quote::default()
        };
        let meter = |is_by_way| Meter {
            shown: usd(2_200),
            is_by_way,
            ..Meter::default()
        };
        for (meter, priced_by, first_line, waiting_fee) in [
            (None, PricedBy::Quote, ("base", 900), Some(90)),
            (
                Some(meter(false)),
                PricedBy::Taximeter,
                ("ride", 2_000),
                None,
            ),
            (
                Some(meter(true)),
                PricedBy::DrivenWay,
                ("ride", 2_000),
                None,
            ),
        ] {
            let trip = Trip {
                city: "sf".to_owned(),
                product: "standard".to_owned(),
                pickup: Some(LatLng::default()),
                dropoff: Some(LatLng::default()),
                tax: usd(200),
                waiting_fee: usd(90),
                meter,
                extras: vec![Extra {
                    kind: "toll".to_owned(),
                    label: "Bridge".to_owned(),
                    amount: usd(875),
                }],
                ..Trip::default()
            };
            let ride = ride(&trip, Some(quote.clone()), true, Vec::new()).unwrap();
            let line = &ride.quoted.as_ref().unwrap().lines[0];
            assert_eq!((&*line.label, line.amount.minor), first_line);
            assert_eq!(ride.priced_by, priced_by);
            assert_eq!(ride.waiting_fee.map(|fee| fee.minor), waiting_fee);
            let extra = &ride.extras[0];
            assert_eq!((&*extra.label, extra.amount.minor), ("Bridge", 875));
        }
    }

    #[test]
    fn a_ride_that_is_priced_by_its_way_has_the_measured_distance() {
        let at = |seconds| Timestamp::from_timestamp(seconds, 0).map(convert::to_timestamp);
        let mut trip = Trip {
            start_time: at(100),
            end_time: at(700),
            ..Trip::default()
        };
        trip.evidence.get_or_insert_default().driven_m = 8_000;
        assert_eq!(measured(&trip), None);
        trip.meter.get_or_insert_default().is_by_way = true;
        assert_eq!(measured(&trip), Some((8_000, 600)));
        let parked = trip.evidence.as_mut().unwrap();
        parked.driven_m = 0;
        parked.set_finding(TrackFinding::Measured);
        assert_eq!(measured(&trip), Some((0, 600)));
    }
}
