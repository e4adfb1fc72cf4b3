//! Stands for identity, which knows phone numbers, for payment, which has receipts and invoices,
//! and for trip and location, which know rides and where their cars are.

use std::{collections::HashMap, sync::Arc};

use hexcab_chassis::{Tasks, status::error};
use hexcab_proto::{
    common::v1::{Money, TrackPosition},
    identity::v1::{
        ChangePhoneRequest, ChangePhoneResponse, GetContactRequest, GetContactResponse,
        contact_service_server::{ContactService, ContactServiceServer},
    },
    location::v1::{
        FindNearbyRequest, FindNearbyResponse, GetDriverPositionRequest, GetDriverPositionResponse,
        ListTrackPositionsRequest, ListTrackPositionsResponse, NearbyDriver,
        location_service_server::{LocationService, LocationServiceServer},
    },
    payment::v1::{
        GetInvoiceFileRequest, GetInvoiceFileResponse, GetInvoiceRequest, GetInvoiceResponse,
        GetReceiptRequest, GetReceiptResponse, Invoice, InvoiceFormat, Receipt, ReceiptCompany,
        ReceiptKind, ReceiptLine,
        invoice_service_server::{InvoiceService, InvoiceServiceServer},
        receipt_service_server::{ReceiptService, ReceiptServiceServer},
    },
    trip::v1::{
        CreateFollowLinkRequest, CreateFollowLinkResponse, CreateOfferLinkRequest,
        CreateOfferLinkResponse, GetTripRequest, GetTripResponse, Link,
        ListTextOfferDriversRequest, ListTextOfferDriversResponse, ListTripsRequest,
        ListTripsResponse, ReleaseAbsentDriverRequest, ReleaseAbsentDriverResponse, Trip,
        link_service_server::{LinkService, LinkServiceServer},
        trip_service_server::{TripService, TripServiceServer},
    },
};
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Code, Request, Response, Status, transport::Server};

pub const PHONE: &str = "+14155550100";
pub const RECEIPT: &str = "receipts/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f";
/// The content of every file of an invoice. Its line break must survive an e-mail.
pub const INVOICE_FILE: &[u8] = b"an\ninvoice";

/// What the services know. An account has [`PHONE`], unless it is in `phones`.
#[derive(Debug, Default)]
pub struct Known {
    /// Every other trip has only a start code.
    pub rides: Vec<Trip>,
    /// How often somebody has listed them.
    pub rides_listed: u32,
    /// The trips that were taken from an absent driver.
    pub released: Vec<String>,
    pub track: Vec<TrackPosition>,
    pub phones: HashMap<String, String>,
    pub position: Option<GetDriverPositionResponse>,
    /// The cars around them.
    pub nearby: Vec<NearbyDriver>,
    /// How often somebody has asked for them.
    pub nearby_asked: u32,
    /// Whether a search for the cars that could get a trip fails.
    pub is_search_down: bool,
    /// The drivers without the app.
    pub text_drivers: Vec<String>,
    pub offers_ended: bool,
    /// What is open of every invoice.
    pub open_minor: i64,
    /// Whether the company has not set what an electronic invoice needs.
    pub lacks_xml: bool,
}

#[derive(Clone, Default)]
struct FakePeers(Arc<Mutex<Known>>);

#[tonic::async_trait]
impl TripService for FakePeers {
    async fn get_trip(
        &self,
        request: Request<GetTripRequest>,
    ) -> Result<Response<GetTripResponse>, Status> {
        let name = request.into_inner().name;
        let known = self
            .0
            .lock()
            .rides
            .iter()
            .find(|ride| ride.name == name)
            .cloned();
        let trip = known.unwrap_or_else(|| Trip {
            name,
            start_code: "4711".to_owned(),
            ..Trip::default()
        });
        Ok(Response::new(GetTripResponse { trip: Some(trip) }))
    }

    async fn list_trips(
        &self,
        _: Request<ListTripsRequest>,
    ) -> Result<Response<ListTripsResponse>, Status> {
        let mut known = self.0.lock();
        known.rides_listed += 1;
        Ok(Response::new(ListTripsResponse {
            trips: known.rides.clone(),
            next_page_token: String::new(),
        }))
    }

    async fn release_absent_driver(
        &self,
        request: Request<ReleaseAbsentDriverRequest>,
    ) -> Result<Response<ReleaseAbsentDriverResponse>, Status> {
        let name = request.into_inner().name;
        let mut known = self.0.lock();
        known.rides.retain(|ride| ride.name != name);
        known.released.push(name);
        Ok(Response::new(ReleaseAbsentDriverResponse::default()))
    }
}

#[tonic::async_trait]
impl LocationService for FakePeers {
    async fn get_driver_position(
        &self,
        _: Request<GetDriverPositionRequest>,
    ) -> Result<Response<GetDriverPositionResponse>, Status> {
        let position = self.0.lock().position.clone();
        position
            .map(Response::new)
            .ok_or_else(|| not_found("DRIVER_NOT_SEEN"))
    }

    async fn list_track_positions(
        &self,
        _: Request<ListTrackPositionsRequest>,
    ) -> Result<Response<ListTrackPositionsResponse>, Status> {
        Ok(Response::new(ListTrackPositionsResponse {
            positions: self.0.lock().track.clone(),
            ..Default::default()
        }))
    }

    async fn find_nearby(
        &self,
        request: Request<FindNearbyRequest>,
    ) -> Result<Response<FindNearbyResponse>, Status> {
        let mut known = self.0.lock();
        known.nearby_asked += 1;
        if known.is_search_down && request.get_ref().point == known.rides[0].pickup {
            return Err(Status::unavailable("the search is down"));
        }
        let drivers = known.nearby.clone();
        Ok(Response::new(FindNearbyResponse { drivers }))
    }
}

#[tonic::async_trait]
impl LinkService for FakePeers {
    async fn create_follow_link(
        &self,
        _: Request<CreateFollowLinkRequest>,
    ) -> Result<Response<CreateFollowLinkResponse>, Status> {
        Ok(Response::new(CreateFollowLinkResponse {
            link: Some(link()),
            trip: None,
        }))
    }

    async fn create_offer_link(
        &self,
        request: Request<CreateOfferLinkRequest>,
    ) -> Result<Response<CreateOfferLinkResponse>, Status> {
        if self.0.lock().offers_ended || request.get_ref().epoch != 1 {
            let ended = Code::FailedPrecondition;
            return Err(error(ended, "OFFER_ENDED", "test", "the offer has ended"));
        }
        Ok(Response::new(CreateOfferLinkResponse {
            link: Some(link()),
            trip: None,
        }))
    }

    async fn list_text_offer_drivers(
        &self,
        _: Request<ListTextOfferDriversRequest>,
    ) -> Result<Response<ListTextOfferDriversResponse>, Status> {
        let drivers = self.0.lock().text_drivers.clone();
        Ok(Response::new(ListTextOfferDriversResponse { drivers }))
    }
}

fn link() -> Link {
    Link {
        key: "secret".to_owned(),
        ..Link::default()
    }
}

#[tonic::async_trait]
impl ContactService for FakePeers {
    async fn get_contact(
        &self,
        request: Request<GetContactRequest>,
    ) -> Result<Response<GetContactResponse>, Status> {
        let phone = self
            .0
            .lock()
            .phones
            .get(&request.get_ref().account)
            .cloned();
        Ok(Response::new(GetContactResponse {
            phone: phone.unwrap_or_else(|| PHONE.to_owned()),
            ..GetContactResponse::default()
        }))
    }

    async fn change_phone(
        &self,
        _: Request<ChangePhoneRequest>,
    ) -> Result<Response<ChangePhoneResponse>, Status> {
        Err(Status::unimplemented("notification changes no numbers"))
    }
}

#[tonic::async_trait]
impl ReceiptService for FakePeers {
    async fn get_receipt(
        &self,
        request: Request<GetReceiptRequest>,
    ) -> Result<Response<GetReceiptResponse>, Status> {
        if request.get_ref().name != RECEIPT {
            return Err(not_found("RECEIPT_NOT_FOUND"));
        }
        let line = |label: &str, amount_minor| ReceiptLine {
            label: label.to_owned(),
            amount: Some(usd(amount_minor)),
            ..ReceiptLine::default()
        };
        let company = ReceiptCompany {
            name: "Golden Gate <Cabs>".to_owned(),
            ..ReceiptCompany::default()
        };
        let receipt = Receipt {
            name: RECEIPT.to_owned(),
            kind: ReceiptKind::Receipt.into(),
            number: "SF-2026-000042".to_owned(),
            city: "sf".to_owned(),
            company: Some(company),
            lines: vec![line("distance", 1_250), line("toll", 300)],
            total: Some(usd(1_550)),
            page_path: "/receipts/key".to_owned(),
            ..Receipt::default()
        };
        Ok(Response::new(GetReceiptResponse {
            receipt: Some(receipt),
        }))
    }
}

#[tonic::async_trait]
impl InvoiceService for FakePeers {
    async fn get_invoice(
        &self,
        _: Request<GetInvoiceRequest>,
    ) -> Result<Response<GetInvoiceResponse>, Status> {
        let invoice = Invoice {
            open: Some(usd(self.0.lock().open_minor)),
            ..Invoice::default()
        };
        Ok(Response::new(GetInvoiceResponse {
            invoice: Some(invoice),
        }))
    }

    async fn get_invoice_file(
        &self,
        request: Request<GetInvoiceFileRequest>,
    ) -> Result<Response<GetInvoiceFileResponse>, Status> {
        let is_xml = request.get_ref().format() == InvoiceFormat::Xml;
        if is_xml && self.0.lock().lacks_xml {
            return Err(Status::failed_precondition("the company has no country"));
        }
        let ending = if is_xml { "xml" } else { "pdf" };
        Ok(Response::new(GetInvoiceFileResponse {
            content: INVOICE_FILE.to_vec(),
            content_type: format!("application/{ending}"),
            file_name: format!("invoice.{ending}"),
        }))
    }
}

pub fn usd(amount_minor: i64) -> Money {
    Money {
        currency_code: "USD".to_owned(),
        amount_minor,
    }
}

fn not_found(reason: &str) -> Status {
    error(Code::NotFound, reason, "test", "it does not exist")
}

/// Starts the server, and returns its address. It stops with `tasks`.
pub async fn start(tasks: &Tasks) -> String {
    start_with(tasks, Arc::default()).await
}

/// Starts the server with this knowledge, which the test can change.
pub async fn start_with(tasks: &Tasks, known: Arc<Mutex<Known>>) -> String {
    let peers = FakePeers(known);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let serving = Server::builder()
        .add_service(ContactServiceServer::new(peers.clone()))
        .add_service(ReceiptServiceServer::new(peers.clone()))
        .add_service(InvoiceServiceServer::new(peers.clone()))
        .add_service(TripServiceServer::new(peers.clone()))
        .add_service(LocationServiceServer::new(peers.clone()))
        .add_service(LinkServiceServer::new(peers))
        .serve_with_incoming_shutdown(
            TcpListenerStream::new(listener),
            tasks.shutdown().cancelled_owned(),
        );
    tasks.spawn("peers", async move { Ok(serving.await?) });
    url
}
