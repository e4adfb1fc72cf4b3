//! The gRPC service `hexcab.payment.v1.ReceiptService`: receipts and credit notes.

use hexcab_chassis::status;
use hexcab_proto::{
    common::v1::LatLng,
    convert::{FieldError, name, page, to_timestamp},
    payment::v1::{
        self as proto, GetReceiptRequest, GetReceiptResponse, ListReceiptsRequest,
        ListReceiptsResponse, receipt_service_server::ReceiptService,
    },
};
use tonic::{Code, Request, Response, Status};

use super::{
    domain::{Company, Line, Place, PricedBy, RideSummary, Route, Stop},
    store::{CreditNote, IssuedReceipt, ReceiptKey, ReceiptKind, ReceiptStore},
};
use crate::{database::Database, receipts::events::page_path, wire::status::DOMAIN};

/// Implements the gRPC service.
#[derive(Clone)]
pub struct Receipts {
    store: ReceiptStore,
}

impl Receipts {
    pub const fn new(store: Database) -> Self {
        Self {
            store: ReceiptStore::new(store),
        }
    }
}

#[tonic::async_trait]
impl ReceiptService for Receipts {
    async fn get_receipt(
        &self,
        request: Request<GetReceiptRequest>,
    ) -> Result<Response<GetReceiptResponse>, Status> {
        let key = key(request.into_inner())?;
        let found = self.store.receipt(&key).await?.ok_or_else(|| {
            let message = "there is no such receipt; a trip has one some seconds after its payment";
            status::error(Code::NotFound, "RECEIPT_NOT_FOUND", DOMAIN, message)
        })?;
        Ok(Response::new(GetReceiptResponse {
            receipt: Some(found.into()),
        }))
    }

    async fn list_receipts(
        &self,
        request: Request<ListReceiptsRequest>,
    ) -> Result<Response<ListReceiptsResponse>, Status> {
        let request = request.into_inner();
        let rider = name(&request.rider, "rider")?;
        let page = page(request.page_size, &request.page_token)?;
        let (receipts, next) = self.store.receipts_of_rider(rider, page).await?;
        let receipts = receipts.into_iter().map(|receipt| proto::Receipt {
            tip: None,
            ..receipt.into()
        });
        Ok(Response::new(ListReceiptsResponse {
            receipts: receipts.collect(),
            next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
        }))
    }
}

fn key(request: GetReceiptRequest) -> Result<ReceiptKey, FieldError> {
    let GetReceiptRequest {
        name: receipt,
        trip,
        page_key,
    } = request;
    match (&*receipt, &*trip, &*page_key) {
        (_, "", "") => Ok(ReceiptKey::Id(name(&receipt, "name")?)),
        ("", _, "") => Ok(ReceiptKey::Trip(name(&trip, "trip")?)),
        // The key comes from an address that anybody can open. Postgres refuses control characters,
        // which would look like an outage.
        ("", "", _) if !page_key.contains(char::is_control) => Ok(ReceiptKey::Page(page_key)),
        ("", "", _) => Err(FieldError::new("page_key", "contains control characters")),
        _ => Err(FieldError::new(
            "name",
            "must be empty with `trip` or `page_key`; send only one of the three",
        )),
    }
}

impl From<IssuedReceipt> for proto::Receipt {
    fn from(receipt: IssuedReceipt) -> Self {
        let document = receipt.document;
        let kind = match receipt.kind {
            ReceiptKind::Receipt => proto::ReceiptKind::Receipt,
            ReceiptKind::CreditNote => proto::ReceiptKind::CreditNote,
            ReceiptKind::DebitNote => proto::ReceiptKind::DebitNote,
        };
        let passenger_name = receipt
            .route
            .as_ref()
            .map(|route| route.passenger_name.clone());
        Self {
            name: receipt.id.name(),
            kind: kind.into(),
            number: receipt.number,
            issue_time: Some(to_timestamp(receipt.issued_at)),
            trip: receipt.trip.name(),
            rider: receipt.rider.name(),
            company: Some(document.company.into()),
            carrier: document.carrier.map(Into::into),
            city: document.city.to_string(),
            time_zone: document.time_zone,
            lines: document.lines.into_iter().map(Into::into).collect(),
            total: Some(document.total.into()),
            tax: Some(document.tax.into()),
            taxed: document.taxed.map(Into::into),
            passenger_name: passenger_name.unwrap_or_default(),
            tax_bp: document.tax_rate.0.cast_signed(),
            payment_method: proto::PaymentMethod::from(receipt.method).into(),
            owed: Some(document.owed.into()),
            receipt_number: document.receipt_number.unwrap_or_default(),
            ride: Some(document.ride.into()),
            route: receipt.route.map(Into::into),
            page_path: page_path(&receipt.page_key),
            tip: receipt.tip.map(Into::into),
            credit_notes: receipt.credit_notes.into_iter().map(Into::into).collect(),
        }
    }
}

impl From<Company> for proto::ReceiptCompany {
    fn from(company: Company) -> Self {
        Self {
            name: company.name,
            address: company.address,
            tax_id: company.tax_id,
            contact: company.contact,
        }
    }
}

impl From<Line> for proto::ReceiptLine {
    fn from(line: Line) -> Self {
        Self {
            label: line.label,
            amount: Some(line.amount.into()),
            extra_kind: line.extra_kind.unwrap_or_default(),
        }
    }
}

impl From<RideSummary> for proto::ReceiptRide {
    fn from(ride: RideSummary) -> Self {
        let priced_by = match ride.priced_by {
            None => proto::PricedBy::Unspecified,
            Some(PricedBy::Quote) => proto::PricedBy::Quote,
            Some(PricedBy::Taximeter) => proto::PricedBy::Taximeter,
            Some(PricedBy::DrivenWay) => proto::PricedBy::DrivenWay,
        };
        Self {
            priced_by: priced_by.into(),
            city_name: ride.city_name,
            product_name: ride.product_name,
            start_time: ride.started_at.map(to_timestamp),
            end_time: Some(to_timestamp(ride.ended_at)),
            distance_m: ride.distance_m,
            duration_s: ride.duration_s,
            surge_bp: ride.surge.0.cast_signed(),
        }
    }
}

impl From<Route> for proto::ReceiptRoute {
    fn from(route: Route) -> Self {
        let (driver_first_name, plate) = route
            .driver
            .map(|driver| (driver.first_name, driver.plate))
            .unwrap_or_default();
        Self {
            driver_first_name,
            plate,
            pickup: Some(route.pickup.into()),
            dropoff: route.dropoff.map(Into::into),
            line: route.line.into_iter().map(LatLng::from).collect(),
            pickup_place: route.pickup_place.map(Into::into),
            dropoff_place: route.dropoff_place.map(Into::into),
            stops: route.stops.into_iter().map(Into::into).collect(),
        }
    }
}

impl From<Place> for proto::ReceiptPlace {
    fn from(place: Place) -> Self {
        Self {
            name: place.name,
            address: place.address,
            entrance: place.entrance,
        }
    }
}

impl From<Stop> for proto::ReceiptStop {
    fn from(stop: Stop) -> Self {
        Self {
            point: Some(stop.point.into()),
            place: stop.place.map(Into::into),
        }
    }
}

impl From<CreditNote> for proto::CreditNote {
    fn from(note: CreditNote) -> Self {
        Self {
            name: note.id.name(),
            number: note.number,
            total: Some(note.total.into()),
            issue_time: Some(to_timestamp(note.issued_at)),
            page_path: page_path(&note.page_key),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_of_a_page_is_printable() {
        let request = |page_key: &str| GetReceiptRequest {
            page_key: page_key.to_owned(),
            ..GetReceiptRequest::default()
        };
        let page = ReceiptKey::Page("5c0f1e9a".to_owned());
        assert_eq!(key(request("5c0f1e9a")).unwrap(), page);
        assert!(key(request("5c0f\0")).is_err());
    }
}
