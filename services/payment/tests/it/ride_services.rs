//! What a receipt asks the other services about the company whose car drove the rider.

use hexcab_chassis::{Clock, Tasks};
use hexcab_payment::{
    config::{Config, PeersConfig},
    receipts::{
        domain::Company,
        rides::{RideServices, Rides as _},
    },
};
use hexcab_proto::{
    common::v1::LatLng,
    identity::v1::{
        self as identity,
        fleet_service_server::{FleetService, FleetServiceServer},
    },
    trip::v1::{
        self as trip,
        handover_service_server::{HandoverService, HandoverServiceServer},
        trip_service_server::{TripService, TripServiceServer},
    },
};
use hexcab_testkit::eventually;
use hexcab_types::TripId;
use tokio::net::TcpListener;
use tonic::{
    Code, Request, Response, Status,
    transport::{Server, server::TcpIncoming},
};
use uuid::Uuid;

/// Trip and identity. The id of a trip says which fleet drove it.
struct Others;

const OF_HOUSE: u128 = 1;
const OF_ACME: u128 = 2;
const OF_UNKNOWN: u128 = 3;

#[tonic::async_trait]
impl TripService for Others {
    async fn get_trip(
        &self,
        request: Request<trip::GetTripRequest>,
    ) -> Result<Response<trip::GetTripResponse>, Status> {
        let place = Some(LatLng {
            lat_e7: 377_800_000,
            lon_e7: -1_224_100_000,
        });
        let trip = trip::Trip {
            name: request.into_inner().name,
            city: "sf".to_owned(),
            product: "standard".to_owned(),
            pickup: place,
            dropoff: place,
            ..trip::Trip::default()
        };
        Ok(Response::new(trip::GetTripResponse { trip: Some(trip) }))
    }
}

#[tonic::async_trait]
impl HandoverService for Others {
    async fn get_carrier(
        &self,
        request: Request<trip::GetCarrierRequest>,
    ) -> Result<Response<trip::GetCarrierResponse>, Status> {
        let trip = TripId::from_name(&request.into_inner().trip).unwrap();
        let fleet = match trip.uuid().as_u128() {
            OF_HOUSE => "",
            OF_ACME => "fleets/acme",
            _ => "fleets/unknown",
        };
        Ok(Response::new(trip::GetCarrierResponse {
            fleet: fleet.to_owned(),
        }))
    }
}

#[tonic::async_trait]
impl FleetService for Others {
    async fn save_fleet(
        &self,
        _: Request<identity::SaveFleetRequest>,
    ) -> Result<Response<identity::SaveFleetResponse>, Status> {
        Err(Status::unimplemented("payment changes no fleet"))
    }

    async fn list_fleets(
        &self,
        _: Request<identity::ListFleetsRequest>,
    ) -> Result<Response<identity::ListFleetsResponse>, Status> {
        let acme = identity::Fleet {
            name: "fleets/acme".to_owned(),
            title: "Acme Taxi".to_owned(),
            address: "2 Dock Road\n Oakland ".to_owned(),
            tax_id: "98-7654321".to_owned(),
            phone: "+14155550100".to_owned(),
            ..identity::Fleet::default()
        };
        Ok(Response::new(identity::ListFleetsResponse {
            fleets: vec![acme],
        }))
    }

    async fn move_driver(
        &self,
        _: Request<identity::MoveDriverRequest>,
    ) -> Result<Response<identity::MoveDriverResponse>, Status> {
        Err(Status::unimplemented("payment moves no driver"))
    }
}

/// Whether a call has reached one of its limits in real time: 0.5 s to connect, or 2 s in all. The
/// server reports the second one as CANCELLED.
fn has_timed_out(error: &anyhow::Error) -> bool {
    let codes = [Code::Unavailable, Code::DeadlineExceeded, Code::Cancelled];
    error
        .downcast_ref::<Status>()
        .is_some_and(|status| codes.contains(&status.code()))
}

#[tokio::test]
async fn the_company_of_a_partner_fleet_comes_from_identity() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let server = Server::builder()
        .add_service(TripServiceServer::new(Others))
        .add_service(HandoverServiceServer::new(Others))
        .add_service(FleetServiceServer::new(Others));
    let tasks = Tasks::new();
    tasks.spawn("other services", async move {
        let incoming = TcpIncoming::from(listener);
        server
            .serve_with_incoming(incoming)
            .await
            .map_err(Into::into)
    });
    let config = |identity: &str| Config {
        peers: PeersConfig {
            trip: url.clone(),
            identity: identity.to_owned(),
            ..PeersConfig::default()
        },
        ..Config::default()
    };
    let carrier = async |identity: &str, trip: u128| {
        let services = RideServices::new(&config(identity), Clock::system())
            .unwrap()
            .unwrap();
        let trip = TripId::from(Uuid::from_u128(trip));
        eventually(|| async {
            match services.ride(trip, true).await {
                Err(error) if has_timed_out(&error) => None,
                answer => Some(answer.map(|ride| ride.carrier)),
            }
        })
        .await
    };
    assert_eq!(carrier(&url, OF_HOUSE).await.unwrap(), None);
    let acme = Company {
        name: "Acme Taxi".to_owned(),
        address: vec!["2 Dock Road".to_owned(), "Oakland".to_owned()],
        tax_id: "98-7654321".to_owned(),
        contact: "+14155550100".to_owned(),
    };
    assert_eq!(carrier(&url, OF_ACME).await.unwrap(), Some(acme));
    // A receipt never changes, so it waits until its company is known.
    let unknown = carrier(&url, OF_UNKNOWN).await.unwrap_err();
    assert!(unknown.to_string().contains("fleets/unknown"), "{unknown}");
    // A city without identity has no partner fleets.
    assert_eq!(carrier("", OF_ACME).await.unwrap(), None);
}
