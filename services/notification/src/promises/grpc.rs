//! The RPCs of `AlertService` that are about broken promises.

use hexcab_proto::{
    convert::{name, page, parsed, timestamp, to_timestamp},
    notification::v1::{
        BrokenPromise, BrokenPromiseKind, ListBrokenPromisesRequest, ListBrokenPromisesResponse,
        ReportRefusedCompletionRequest,
    },
};
use hexcab_types::{CityId, Timestamp, TripId};
use tonic::Status;
use uuid::Uuid;

use crate::{status::Failure, store::Store};

pub(crate) async fn list(
    store: &Store,
    request: ListBrokenPromisesRequest,
) -> Result<ListBrokenPromisesResponse, Status> {
    let city: CityId = parsed(&request.city, "city")?;
    let period =
        timestamp(request.start_time, "start_time")?..timestamp(request.end_time, "end_time")?;
    let page = page(request.page_size, &request.page_token)?;
    let (promises, next) = store
        .broken_promises(city.as_str(), period, page)
        .await
        .map_err(Failure::from)?;
    Ok(ListBrokenPromisesResponse {
        promises,
        next_page_token: next.map_or_else(String::new, |token| token.to_string()),
    })
}

pub(crate) async fn record_refused_completion(
    store: &Store,
    request: ReportRefusedCompletionRequest,
    now: Timestamp,
) -> Result<(), Status> {
    // A trip has this lapse once, so the id is only checked.
    let _: Uuid = parsed(&request.request_id, "request_id")?;
    let city: CityId = parsed(&request.city, "city")?;
    let lapse = BrokenPromise {
        kind: BrokenPromiseKind::RideUnpaid.into(),
        trip: name::<TripId>(&request.trip, "trip")?.name(),
        occur_time: Some(to_timestamp(now)),
        ..BrokenPromise::default()
    };
    Ok(store
        .record_lapse(city.as_str(), &lapse)
        .await
        .map_err(Failure::from)?)
}
