//! The file with which an operator answers a chargeback.

use axum::{
    extract::State,
    response::{IntoResponse, Response},
};
use hexcab_proto::{convert, trip::v1::Trip as TripState};
use hexcab_types::Point;
use http::header;

use crate::{
    api::{
        operation::{Describe, Operation},
        problem::Problem,
    },
    callers::access::{Access, Scope},
    cities::receipt_languages,
    lookups::{
        driven_way::{Leg, driven_legs},
        receipt::{addresses, newest_receipt, receipt},
    },
    pages::receipt_page::evidence::{self, CarPosition, DrivenLeg, RideFacts},
    rest::{
        Shared,
        input::{Operator, Trip},
        route::{Route, get},
    },
    views::instant,
};

pub fn routes() -> Vec<Route> {
    vec![
        get(
            "/v1/operator/trips/{id}/evidence",
            Access::Operator(Scope::PaymentsRead),
            evidence,
            "Get the evidence against a chargeback",
        )
        .details(
            "A page with the receipt, the route, the times of the trip and the positions of the car. Print it as PDF, and upload it to the \
             payment processor before the chargeback's `respond_by`.",
        )
        .calls(&[
            "TripService/GetTrip",
            "ReceiptService/GetReceipt",
            "LocationService/GetDriverTrack",
        ]),
    ]
}

/// `GET /v1/operator/trips/{id}/evidence`
pub async fn evidence(
    State(gateway): Shared,
    Operator(_): Operator,
    Trip(id): Trip,
) -> Result<EvidenceFile, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    let receipt = receipt(&gateway, newest_receipt(id)).await?;
    let addresses = addresses(&gateway, &receipt).await;
    let legs = driven_legs(&gateway, id, &trip).await;
    let languages = receipt_languages(&gateway.shown_cities, &receipt.city);
    let country = gateway.shown_cities.country(Some(&receipt.city));
    let facts = facts(&trip, &legs, country);
    let page = evidence::render(&receipt, &addresses, &facts, languages);
    Ok(EvidenceFile {
        name: format!("evidence-{}.html", receipt.number),
        page,
    })
}

fn facts(trip: &TripState, legs: &[Leg], country: Option<String>) -> RideFacts {
    let times = [
        ("Ordered by the rider", trip.create_time),
        ("Accepted by the driver", trip.accept_time),
        ("Car at the pickup", trip.arrive_time),
        ("Ride began", trip.start_time),
        ("Trip ended", trip.end_time),
    ];
    let pickup = convert::point(trip.pickup, "pickup").ok();
    let legs: Vec<DrivenLeg> = legs.iter().filter_map(driven_leg).collect();
    let start = legs.iter().find(|leg| leg.with_rider).and_then(|leg| {
        let [lon, lat] = leg.from.place;
        Point::from_degrees(lat, lon).ok()
    });
    RideFacts {
        times: times
            .into_iter()
            .filter_map(|(name, at)| Some((name, instant(at)?)))
            .collect(),
        began_with_code: trip.start_time.is_some() && !trip.starts_without_code,
        start_distance_m: pickup
            .zip(start)
            .map(|(pickup, start)| pickup.distance_m(start)),
        legs,
        country,
    }
}

fn driven_leg(leg: &Leg) -> Option<DrivenLeg> {
    Some(DrivenLeg {
        with_rider: leg.with_rider,
        distance_m: leg.distance_m,
        from: CarPosition {
            at: leg.from,
            place: *leg.line.first()?,
        },
        to: CarPosition {
            at: leg.until,
            place: *leg.line.last()?,
        },
    })
}

pub struct EvidenceFile {
    name: String,
    page: String,
}

impl IntoResponse for EvidenceFile {
    fn into_response(self) -> Response {
        let headers = [
            (header::CONTENT_TYPE, "text/html; charset=utf-8".to_owned()),
            (
                header::CONTENT_DISPOSITION,
                format!("attachment; filename=\"{}\"", self.name),
            ),
        ];
        (headers, self.page).into_response()
    }
}

impl Describe for EvidenceFile {
    fn describe(operation: &mut Operation<'_>) {
        operation.result_file(&["text/html"], "The page, as an attachment.");
    }
}
