//! Checks requests and converts them to domain types. An error names the field.

use std::time::Duration;

use hexcab_proto::{
    convert::{FieldError, name, point},
    location::v1::{self as pb, DriverStatus},
};
use hexcab_types::{Cell, DriverId, FeatureSet, Point};

use crate::{
    domain::{
        CityNumber, DRIVER_CELL_RESOLUTION, FeaturesNumber, FleetIndex, Ping, ProductNumber, Query,
        Status, StatusSet, SuitableSets, Watch,
        ping::{DriverReference, product_number},
    },
    status::Refusal,
    store::Circle,
};

/// Maximum number of pings in a batch.
pub const PINGS_MAX: usize = 1_000;
const FEATURE_SETS_MAX: usize = PINGS_MAX;
/// Maximum number of features of a driver, and of needs in a query.
const FEATURES_MAX: usize = 32;
const WATCHED_CELLS_MAX: usize = 500;
/// Allowed time between two responses of a watch, in milliseconds of the city's clock.
const INTERVAL_MS: std::ops::RangeInclusive<i32> = 200..=60_000;
const INTERVAL_DEFAULT_MS: i32 = 1_000;
/// Maximum for the age at which a driver disappears from a watch, in milliseconds.
const WATCH_AGE_MAX_MS: i32 = 180_000;
const WATCH_AGE_DEFAULT_MS: i32 = 60_000;
const WATCH_RESOLUTIONS: std::ops::RangeInclusive<u8> = 6..=DRIVER_CELL_RESOLUTION;
/// Maximum number of queries in a batch.
pub const QUERIES_MAX: usize = 2_000;
/// Maximum number of excluded drivers in a query.
const EXCLUDED_MAX: usize = 1_000;
/// Maximum search radius in metres.
const RADIUS_MAX_M: i32 = 200_000;
const RADIUS_DEFAULT_M: i32 = 5_000;
/// Maximum number of drivers in a response.
const LIMIT_MAX: i32 = 1_000;
const LIMIT_DEFAULT: i32 = 20;
/// Positions older than this are returned only when the request sets a higher `max_age_ms`.
/// Milliseconds.
const MAX_AGE_DEFAULT_MS: i32 = 15_000;

/// A checked `FindNearbyRequest`.
pub struct NearbyQuery {
    pub city: CityNumber,
    point: Point,
    radius_m: f64,
    limit: usize,
    max_age_ms: i64,
    statuses: StatusSet,
    product: Option<ProductNumber>,
    suitable: Option<SuitableSets>,
    excluded: Vec<DriverId>,
}

impl NearbyQuery {
    pub fn circle(&self) -> Circle {
        Circle {
            city: self.city,
            point: self.point,
            radius_m: self.radius_m,
        }
    }

    pub fn query(&self) -> Query<'_> {
        Query {
            point: self.point,
            radius_m: self.radius_m,
            limit: self.limit,
            max_age_ms: self.max_age_ms,
            statuses: self.statuses,
            product: self.product,
            suitable: self.suitable.as_ref(),
            excluded: &self.excluded,
        }
    }
}

pub fn find_nearby(
    index: &FleetIndex,
    request: &pb::FindNearbyRequest,
) -> Result<NearbyQuery, Refusal> {
    let city = city(index, &request.city)?;
    at_most(
        "excluded_drivers",
        request.excluded_drivers.len(),
        EXCLUDED_MAX,
    )?;
    let mut excluded = request
        .excluded_drivers
        .iter()
        .map(|driver| name(driver, "excluded_drivers"))
        .collect::<Result<Vec<DriverId>, FieldError>>()?;
    excluded.sort_unstable();
    let radius_m = within(request.radius_m, RADIUS_DEFAULT_M, RADIUS_MAX_M, "radius_m")?;
    let limit = within(request.limit, LIMIT_DEFAULT, LIMIT_MAX, "limit")?;
    Ok(NearbyQuery {
        city,
        point: point(request.point, "point")?,
        radius_m: f64::from(radius_m),
        limit: usize::try_from(limit).unwrap_or_default(),
        max_age_ms: max_age_ms(request.max_age_ms, "max_age_ms")?,
        statuses: statuses(request, "statuses")?,
        product: product(index, city, &request.product, "product")?,
        suitable: suitable(index, &request.needs)?,
        excluded,
    })
}

/// The number of a city, which this process must serve.
pub fn city(index: &FleetIndex, id: &str) -> Result<CityNumber, Refusal> {
    if id.is_empty() {
        return Err(FieldError::new("city", "is required").into());
    }
    index.city(id).ok_or_else(|| {
        Refusal::CityUnknown(FieldError::new(
            "city",
            format!(
                "{id:?} is not served by this process; add it to the setting `cities` of location"
            ),
        ))
    })
}

/// The sets of features that contain the needs; `None` when there are none.
fn suitable(index: &FleetIndex, needs: &[String]) -> Result<Option<SuitableSets>, Refusal> {
    if needs.is_empty() {
        return Ok(None);
    }
    let needs = features("needs", needs.iter().map(String::as_str))?;
    Ok(Some(index.features().suitable(&needs)))
}

fn features<'a>(
    field: &'static str,
    names: impl ExactSizeIterator<Item = &'a str>,
) -> Result<FeatureSet, Refusal> {
    at_most(field, names.len(), FEATURES_MAX)?;
    let set = FeatureSet::parse(names);
    Ok(set.map_err(|error| FieldError::new(field, error.to_string()))?)
}

/// The numbers of the feature sets of a batch of pings. No position is refused because of its
/// features, so the drivers of an invalid set count as drivers without features.
pub fn feature_sets<'a, Set>(
    index: &FleetIndex,
    sets: impl ExactSizeIterator<Item = Set>,
) -> Result<Vec<FeaturesNumber>, Refusal>
where
    Set: IntoIterator<Item = &'a str, IntoIter: ExactSizeIterator>,
{
    at_most("feature_sets", sets.len(), FEATURE_SETS_MAX)?;
    let number = |set: Set| match features("feature_sets", set.into_iter()) {
        Ok(set) => index.features().number(&set),
        Err(refusal) => {
            tracing::debug!(error = %refusal, "drivers have invalid features");
            FeaturesNumber::NONE
        }
    };
    Ok(sets.map(number).collect())
}

/// Refuses a request whose list has more than `max` items.
pub fn at_most(field: &'static str, given: usize, max: usize) -> Result<(), Refusal> {
    if given > max {
        Err(Refusal::BatchTooLarge { field, given, max })
    } else {
        Ok(())
    }
}

/// The maximum age of a position; 15 s when the request does not set it.
pub fn max_age_ms(given: i32, field: &str) -> Result<i64, FieldError> {
    within(given, MAX_AGE_DEFAULT_MS, i32::MAX, field).map(i64::from)
}

/// Checks a watch request and returns the watch and the time between two responses.
pub fn watch(
    index: &FleetIndex,
    request: &pb::WatchAreaRequest,
) -> Result<(Watch, Duration), Refusal> {
    let city = city(index, &request.city)?;
    at_most("cells", request.cells.len(), WATCHED_CELLS_MAX)?;
    if request.cells.is_empty() {
        return Err(FieldError::new("cells", "is required").into());
    }
    let cell = |(at, bits): (usize, &u64)| {
        let field = || format!("cells[{at}]");
        let cell =
            Cell::from_u64(*bits).map_err(|error| FieldError::new(field(), error.to_string()))?;
        if WATCH_RESOLUTIONS.contains(&cell.resolution()) {
            Ok(cell)
        } else {
            let problem = format!(
                "has resolution {}, but must have {} to {}",
                cell.resolution(),
                WATCH_RESOLUTIONS.start(),
                WATCH_RESOLUTIONS.end()
            );
            Err(FieldError::new(field(), problem))
        }
    };
    let cells = request
        .cells
        .iter()
        .enumerate()
        .map(cell)
        .collect::<Result<Vec<Cell>, FieldError>>()?;
    let interval_ms = match request.interval_ms {
        0 => INTERVAL_DEFAULT_MS,
        given if INTERVAL_MS.contains(&given) => given,
        given => {
            let problem =
                format!("must be 200 to 60000, or 0 for the default of 1000, but is {given}");
            return Err(FieldError::new("interval_ms", problem).into());
        }
    };
    let max_age_ms = within(
        request.max_age_ms,
        WATCH_AGE_DEFAULT_MS,
        WATCH_AGE_MAX_MS,
        "max_age_ms",
    )?;
    let interval = Duration::from_millis(u64::try_from(interval_ms).unwrap_or_default());
    let needs = features("needs", request.needs.iter().map(String::as_str))?;
    let watch = Watch::new(city, cells, max_age_ms.into(), needs);
    Ok((watch, interval))
}

/// Converts a ping without checking it. [`Ping::validate`] does that, because each ping is refused
/// separately.
pub fn ping(ping: &pb::Ping) -> Ping<'_> {
    Ping {
        driver: driver(&ping.driver, &ping.driver_id),
        lat_e7: ping.lat_e7,
        lon_e7: ping.lon_e7,
        recorded_ms: ping.record_time_ms,
        status: status(ping.status),
        product: &ping.product,
        heading_deg: ping.heading_deg,
        speed_cm_s: ping.speed_cm_s,
        accuracy_m: ping.accuracy_m,
        feature_set: ping.feature_set,
        is_mock: ping.is_mock,
    }
}

/// The driver of a ping, which may be given in either of two fields.
pub const fn driver<'a>(name: &'a str, id: &'a [u8]) -> DriverReference<'a> {
    match (name.is_empty(), id.is_empty()) {
        (_, true) => DriverReference::Name(name),
        (true, false) => DriverReference::Id(id),
        (false, false) => DriverReference::Ambiguous,
    }
}

pub const fn to_status(status: Status) -> DriverStatus {
    match status {
        Status::Available => DriverStatus::Available,
        Status::EnRoute => DriverStatus::EnRoute,
        Status::OnTrip => DriverStatus::OnTrip,
        Status::Offline => DriverStatus::Offline,
    }
}

/// Converts a proto value to a status; `None` when it is unset or unknown.
pub fn status(number: i32) -> Option<Status> {
    match DriverStatus::try_from(number).ok()? {
        DriverStatus::Unspecified => None,
        DriverStatus::Available => Some(Status::Available),
        DriverStatus::EnRoute => Some(Status::EnRoute),
        DriverStatus::OnTrip => Some(Status::OnTrip),
        DriverStatus::Offline => Some(Status::Offline),
    }
}

fn statuses(request: &pb::FindNearbyRequest, field: &str) -> Result<StatusSet, FieldError> {
    if request.statuses.is_empty() {
        return Ok(StatusSet::from_iter([Status::Available]));
    }
    let known = |number: &i32| {
        status(*number)
            .ok_or_else(|| FieldError::new(field, format!("{number} is not a driver status")))
    };
    request.statuses.iter().map(known).collect()
}

fn product(
    index: &FleetIndex,
    city: CityNumber,
    product: &str,
    field: &str,
) -> Result<Option<ProductNumber>, Refusal> {
    if product.is_empty() {
        return Ok(None);
    }
    let number = product_number(product, index.products(city))
        .map_err(|error| Refusal::ProductUnknown(FieldError::new(field, error.to_string())))?;
    Ok(Some(number))
}

/// Checks that a number is between 1 and `max`; 0 means `default`.
fn within(given: i32, default: i32, max: i32, field: &str) -> Result<i32, FieldError> {
    match given {
        0 => Ok(default),
        given if (1..=max).contains(&given) => Ok(given),
        given => Err(FieldError::new(
            field,
            format!("must be 1 to {max}, or 0 for the default of {default}, but is {given}"),
        )),
    }
}
