//! The gRPC service `hexcab.trip.v1.LinkService`: links by which people without an app follow a
//! trip or drive it.

use hexcab_chassis::status;
use hexcab_proto::{
    convert::{FieldError, name, parsed, to_timestamp},
    trip::v1::{self as proto, link_service_server::LinkService},
};
use hexcab_types::DriverId;
use tonic::{Code, Request, Response, Status};
use uuid::Uuid;

use crate::{
    domain::{
        Trip,
        records::link::{self, LinkEnd, LinkKind},
    },
    status::DOMAIN,
    store::{ExecuteError, StoredLink, TripStore},
};

/// The maximum length of a key that is looked up.
const KEY_MAX: usize = 64;

pub struct LinkApi {
    trips: TripStore,
}

impl LinkApi {
    pub const fn new(trips: TripStore) -> Self {
        Self { trips }
    }

    /// The link of a trip, which is created if it works now.
    async fn link(&self, trip: &Trip, kind: LinkKind) -> Result<Option<proto::Link>, ExecuteError> {
        let end = link::end(trip, kind);
        if end.is_over(self.trips.now()) {
            return Ok(None);
        }
        let link = self.trips.link(trip.id, kind).await?;
        Ok(Some(shown(&link, end)))
    }
}

fn shown(link: &StoredLink, end: LinkEnd) -> proto::Link {
    let (driver, epoch) = match link.kind {
        LinkKind::Follow => (String::new(), 0),
        LinkKind::Offer {
            driver,
            offer_number,
        } => (driver.name(), offer_number),
    };
    proto::Link {
        key: link.key.clone(),
        trip: link.trip.name(),
        driver,
        epoch,
        create_time: Some(to_timestamp(link.created_at)),
        expire_time: match end {
            LinkEnd::At(end) => Some(to_timestamp(end)),
            LinkEnd::Open | LinkEnd::Over => None,
        },
    }
}

/// Checks the id of a request. Every change here has the same result when it is repeated, so the id
/// is not stored.
fn check_id(request_id: &str) -> Result<(), FieldError> {
    parsed::<Uuid>(request_id, "request_id").map(drop)
}

#[tonic::async_trait]
impl LinkService for LinkApi {
    async fn create_follow_link(
        &self,
        request: Request<proto::CreateFollowLinkRequest>,
    ) -> Result<Response<proto::CreateFollowLinkResponse>, Status> {
        let request = request.into_inner();
        check_id(&request.request_id)?;
        let trip = self.trips.get(name(&request.trip, "trip")?).await?;
        let link = self.link(&trip, LinkKind::Follow).await?.ok_or_else(|| {
            let message =
                "the trip has ended more than half an hour ago, so nobody can follow it any more";
            status::error(Code::FailedPrecondition, "TRIP_OVER", DOMAIN, message)
        })?;
        Ok(Response::new(proto::CreateFollowLinkResponse {
            link: Some(link),
            trip: Some((&trip).into()),
        }))
    }

    async fn create_offer_link(
        &self,
        request: Request<proto::CreateOfferLinkRequest>,
    ) -> Result<Response<proto::CreateOfferLinkResponse>, Status> {
        let request = request.into_inner();
        check_id(&request.request_id)?;
        if request.epoch < 1 {
            return Err(FieldError::new("epoch", "must be the number of an offer, from 1").into());
        }
        let kind = LinkKind::Offer {
            driver: name(&request.driver, "driver")?,
            offer_number: request.epoch,
        };
        let trip = self.trips.get(name(&request.trip, "trip")?).await?;
        let link = self.link(&trip, kind).await?.ok_or_else(|| {
            let message = "the driver has neither this offer nor the trip any more; a later offer has its own link";
            status::error(Code::FailedPrecondition, "OFFER_ENDED", DOMAIN, message)
        })?;
        Ok(Response::new(proto::CreateOfferLinkResponse {
            link: Some(link),
            trip: Some((&trip).into()),
        }))
    }

    async fn find_link(
        &self,
        request: Request<proto::FindLinkRequest>,
    ) -> Result<Response<proto::FindLinkResponse>, Status> {
        let key = request.into_inner().key;
        let not_found = || {
            let message = "the link is wrong or has ended; ask for a new one";
            status::error(Code::NotFound, "LINK_NOT_FOUND", DOMAIN, message)
        };
        if key.len() > KEY_MAX || key.contains(char::is_control) {
            return Err(not_found());
        }
        let link = self.trips.find_link(&key).await?.ok_or_else(not_found)?;
        let trip = self.trips.get(link.trip).await?;
        let end = link::end(&trip, link.kind);
        if end.is_over(self.trips.now()) {
            return Err(not_found());
        }
        Ok(Response::new(proto::FindLinkResponse {
            link: Some(shown(&link, end)),
            trip: Some((&trip).into()),
        }))
    }

    async fn end_follow_link(
        &self,
        request: Request<proto::EndFollowLinkRequest>,
    ) -> Result<Response<proto::EndFollowLinkResponse>, Status> {
        let request = request.into_inner();
        check_id(&request.request_id)?;
        let trip = self.trips.get(name(&request.trip, "trip")?).await?;
        self.trips.end_follow_link(trip.id).await?;
        Ok(Response::new(proto::EndFollowLinkResponse {}))
    }

    async fn set_text_offers(
        &self,
        request: Request<proto::SetTextOffersRequest>,
    ) -> Result<Response<proto::SetTextOffersResponse>, Status> {
        let request = request.into_inner();
        check_id(&request.request_id)?;
        let driver = name(&request.driver, "driver")?;
        self.trips.set_text_offers(driver, request.enabled).await?;
        Ok(Response::new(proto::SetTextOffersResponse {}))
    }

    async fn list_text_offer_drivers(
        &self,
        _: Request<proto::ListTextOfferDriversRequest>,
    ) -> Result<Response<proto::ListTextOfferDriversResponse>, Status> {
        let drivers = self.trips.text_offer_drivers();
        Ok(Response::new(proto::ListTextOfferDriversResponse {
            drivers: drivers.into_iter().map(DriverId::name).collect(),
        }))
    }
}
