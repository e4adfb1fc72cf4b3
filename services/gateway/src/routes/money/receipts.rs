//! The routes for receipts: as JSON for riders and operators, as a link for drivers, and as a page
//! for everybody who has its address.

use axum::{Json, extract::State};
use hexcab_basemap::TileId;
use hexcab_proto::{
    common::v1::LatLng,
    payment::v1::{GetReceiptRequest, Receipt},
    trip::v1::{PaymentMethod, State as TripState},
};
use http::StatusCode;

use crate::{
    api::problem::Problem,
    callers::{
        access::{Access, Scope},
        fleet_access::FleetRule,
    },
    cities::{ShownCity, receipt_languages},
    gateway::Gateway,
    lookups::receipt::{addresses, newest_receipt, of_own_trip, receipt},
    pages::{
        language::PreferredLanguages,
        receipt_page::{self, Locale},
    },
    rest::{
        Shared,
        input::{Driver, Operator, Rider, Trip},
        route::{Route, get},
        secret_page::{PageKey, SecretPage},
    },
    views::payments::receipt::{ReceiptLinkView, ReceiptView},
};

pub fn routes() -> Vec<Route> {
    const WHEN: &str =
        "A trip has a receipt some seconds after its payment. A trip that cost nothing has none.";
    vec![
        get(
            "/v1/trips/{id}/receipt",
            Access::Rider,
            of_rider,
            "Get the receipt of your trip",
        )
        .details(WHEN)
        .calls(&["ReceiptService/GetReceipt", "TripService/GetTrip"]),
        get(
            "/v1/operator/trips/{id}/receipt",
            Access::Operator(Scope::PaymentsRead),
            of_trip,
            "Get the receipt of a trip",
        )
            .for_fleets(FleetRule::Trip)
        .details(WHEN)
        .calls(&["ReceiptService/GetReceipt"]),
        get(
            "/v1/driver/trips/{id}/receipt-link",
            Access::Driver,
            link_for_driver,
            "Get the link to the receipt of a ride that was paid in the car",
        )
        .details(
            "The driver shows it to the passenger, who may have neither the app nor an account. It exists some seconds after the end \
             of a ride that was paid in cash or at the terminal. Until then, and for other trips, the response is 404.",
        )
        .calls(&["TripService/GetTrip", "ReceiptService/GetReceipt"]),
        get(
            receipt_page::PATH,
            Access::Everybody,
            page,
            "Read and print a receipt",
        )
        .details(
            "In English, German or another language of the city, as the browser prefers or `?lang=de` says. The address is in the \
             JSON of the receipt and in the e-mail to the rider. It is secret, so that it can be forwarded, for example to an \
             employer.",
        ),
    ]
}

/// `GET /v1/trips/{id}/receipt`, for the trip's rider.
pub async fn of_rider(
    State(gateway): Shared,
    Rider(rider): Rider,
    Trip(id): Trip,
) -> Result<Json<ReceiptView>, Problem> {
    let receipt = receipt(&gateway, newest_receipt(id)).await;
    let receipt = of_own_trip(&gateway, rider, id, receipt).await?;
    if receipt.rider != rider.name() {
        return Err(Problem::no_such_trip());
    }
    Ok(Json(receipt.into()))
}

/// `GET /v1/operator/trips/{id}/receipt`
pub async fn of_trip(
    State(gateway): Shared,
    Operator(_): Operator,
    Trip(id): Trip,
) -> Result<Json<ReceiptView>, Problem> {
    Ok(Json(receipt(&gateway, newest_receipt(id)).await?.into()))
}

/// `GET /v1/driver/trips/{id}/receipt-link`
pub async fn link_for_driver(
    State(gateway): Shared,
    Driver(driver): Driver,
    Trip(id): Trip,
) -> Result<Json<ReceiptLinkView>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    if trip.driver != driver.name() {
        return Err(Problem::no_such_trip());
    }
    let is_in_car = matches!(
        trip.payment_method(),
        PaymentMethod::Cash | PaymentMethod::Terminal
    );
    // Other receipts say what a rider's card paid and what they owe, which is not for the driver.
    if !is_in_car || trip.state() != TripState::Completed {
        let detail = "drivers get the receipts of completed rides that were paid in the car";
        return Err(Problem::new(
            StatusCode::NOT_FOUND,
            "RECEIPT_NOT_FOUND",
            detail,
        ));
    }
    let receipt = receipt(&gateway, newest_receipt(id)).await?;
    Ok(Json(ReceiptLinkView {
        url: receipt.page_path,
    }))
}

/// The tiles below the route that the map has. Browsers would show the others as broken images.
async fn map_tiles(gateway: &Gateway, receipt: &Receipt, fastest_way: &[LatLng]) -> Vec<TileId> {
    let Some(route) = &receipt.route else {
        return Vec::new();
    };
    let mut present = Vec::new();
    for tile in receipt_page::tiles(route, fastest_way) {
        // The image stays in the cache for the browser's request, which logs a map that fails.
        if matches!(gateway.street_map.image(tile).await, Ok(Some(_))) {
            present.push(tile);
        }
    }
    present
}

/// `GET /receipts/{key}`
pub async fn page(
    State(gateway): Shared,
    PageKey(page_key): PageKey,
    preferred: PreferredLanguages,
) -> SecretPage {
    let request = GetReceiptRequest {
        page_key,
        ..GetReceiptRequest::default()
    };
    let (status, html) = match receipt(&gateway, request).await {
        Ok(receipt) => {
            let mut addresses = addresses(&gateway, &receipt).await;
            addresses.tiles = map_tiles(&gateway, &receipt, &addresses.fastest_way).await;
            let languages = receipt_languages(&gateway.shown_cities, &receipt.city);
            let country = gateway.shown_cities.country(Some(&receipt.city));
            let locale = Locale::new(languages, &preferred).in_country(country.as_deref());
            let page = receipt_page::render(&receipt, &addresses, &locale);
            (StatusCode::OK, page)
        }
        Err(problem) => {
            let is_temporary = !problem.status.is_client_error();
            let cities = gateway
                .shown_cities
                .iter()
                .map(ShownCity::receipt_languages);
            let page = receipt_page::missing(&Locale::among(cities, &preferred), is_temporary);
            (SecretPage::status_of(&problem), page)
        }
    };
    SecretPage {
        status,
        policy: receipt_page::policy(),
        html,
    }
}
