//! Reads the places and times of a city's past trips from the trip service.

use std::{collections::HashMap, ops::Range};

use backon::{ConstantBuilder, Retryable as _};
use chrono::{Days, NaiveDate};
use hexcab_cities::{City, forecast::day_of};
use hexcab_evaluate::night::{PastRide, PastTrip};
use hexcab_proto::{
    convert::{point, to_timestamp},
    trip::v1::{ListTripRecordsRequest, SampleTripRecordsRequest, TripRecord},
};
use hexcab_types::Timestamp;

use crate::{api::problem::Problem, call, peers::Peers, views::instant};

/// A city learns from the trips of this many days, but from at most [`TRIPS_MAX`].
const HISTORY: Days = Days::new(56);
const TRIPS_MAX: usize = 250_000;
const PAGE: i32 = 1_000;
/// An overloaded service asks for pauses of 10 to 20 s, so a page is waited for five minutes or more.
const PAGE_RETRIES: usize = 30;

/// The newest trips. They begin with a complete day, unless they are all of one day.
pub async fn history(peers: &Peers, city: &City, now: Timestamp) -> Result<Vec<PastTrip>, Problem> {
    let mut request = ListTripRecordsRequest {
        city: city.id.to_string(),
        start_time: Some(to_timestamp(now - HISTORY - Days::new(1))),
        page_size: PAGE,
        page_token: String::new(),
    };
    let mut drivers = HashMap::new();
    let mut trips = Vec::new();
    let mut first_day: NaiveDate = day_of(city, now) - HISTORY;
    loop {
        let page = (|| call!(peers.reports, list_trip_records(request.clone())))
            .retry(ConstantBuilder::new().with_max_times(PAGE_RETRIES))
            .adjust(|problem: &Problem, next| next.and(problem.retry_after))
            .await?;
        trips.extend(
            page.records
                .into_iter()
                .filter_map(|it| past_trip(it, &mut drivers)),
        );
        if page.next_page_token.is_empty() {
            break;
        }
        if let Some(oldest) = trips.get(TRIPS_MAX - 1) {
            let next_day = day_of(city, oldest.wanted_at) + Days::new(1);
            first_day = next_day.min(day_of(city, now) - Days::new(1));
            break;
        }
        request.page_token = page.next_page_token;
    }
    trips.retain(|trip| day_of(city, trip.wanted_at) >= first_day);
    Ok(trips)
}

/// At most 20 records of each hour of a period of up to 8 days.
pub async fn sample(
    peers: &Peers,
    city: &City,
    period: &Range<Timestamp>,
) -> Result<Vec<TripRecord>, Problem> {
    let request = SampleTripRecordsRequest {
        city: city.id.to_string(),
        start_time: Some(to_timestamp(period.start)),
        end_time: Some(to_timestamp(period.end)),
    };
    Ok(call!(peers.reports, sample_trip_records(request))
        .await?
        .records)
}

/// When the rider wanted to be picked up.
fn wanted_at(record: &TripRecord) -> Option<Timestamp> {
    instant(record.create_time).max(instant(record.pickup_time))
}

fn past_trip(record: TripRecord, drivers: &mut HashMap<String, u32>) -> Option<PastTrip> {
    let wanted_at = wanted_at(&record)?;
    let started_at = instant(record.start_time).filter(|_| !record.driver.is_empty());
    let duration_s = match started_at {
        Some(started_at) => (instant(record.end_time)? - started_at).num_seconds(),
        None => record.trip_duration_s.into(),
    };
    let next_driver = drivers.len() as u32;
    Some(PastTrip {
        wanted_at,
        pickup: point(record.pickup, "").ok()?,
        dropoff: point(record.dropoff, "").ok()?,
        duration_s: duration_s.try_into().ok()?,
        ride: started_at.map(|started_at| PastRide {
            driver: *drivers.entry(record.driver).or_insert(next_driver),
            started_at,
            is_direct: record.is_direct,
        }),
    })
}
