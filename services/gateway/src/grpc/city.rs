//! The adapters of `CityService`.

use axum::Json;
use hexcab_proto::{
    common::v1::LatLng,
    gateway::v1::{self as proto, city_service_server::CityService},
};
use tonic::Request;

use super::{
    call::{PublicApi, Reply},
    requests::{optional_text, point, required_text},
    responses::IntoProto,
};
use crate::{
    api::problem::Problem,
    lookups::served_cities::own_cities,
    rest::input::Query,
    routes::ride::{
        city::{self, CityQuery, NearbyQuery},
        places::{self, PointQuery, SearchQuery},
        ways::{self, WayQuery},
    },
};

#[tonic::async_trait]
impl CityService for PublicApi {
    async fn list_cities(
        &self,
        request: Request<proto::ListCitiesRequest>,
    ) -> Reply<proto::ListCitiesResponse> {
        self.serve(request, |call, _| async move {
            let clock = &call.gateway.clock;
            Ok(proto::ListCitiesResponse {
                cities: own_cities(&call.gateway)
                    .map(IntoProto::into_proto)
                    .collect(),
                current_time: Some(clock.now().into_proto()),
                speed: clock.speed(),
            })
        })
        .await
    }

    async fn search_places(
        &self,
        request: Request<proto::SearchPlacesRequest>,
    ) -> Reply<proto::SearchPlacesResponse> {
        self.serve(request, |mut call, sent| async move {
            let query = SearchQuery {
                city: required_text(sent.city, "city")?,
                query: sent.query,
                near: sent
                    .near
                    .map(|at| query_point(Some(at), "near"))
                    .transpose()?,
                limit: (sent.limit > 0).then_some(sent.limit as usize),
            };
            let Json(found) = places::search(call.state(), call.caller()?, Query(query)).await?;
            Ok(found.into_proto())
        })
        .await
    }

    async fn find_nearest_place(
        &self,
        request: Request<proto::FindNearestPlaceRequest>,
    ) -> Reply<proto::FindNearestPlaceResponse> {
        self.serve(request, |mut call, sent| async move {
            let at = point(sent.point, "point")?;
            let query = PointQuery {
                city: required_text(sent.city, "city")?,
                lat: at.lat,
                lon: at.lon,
            };
            let Json(found) = places::nearest(call.state(), call.caller()?, Query(query)).await?;
            Ok(proto::FindNearestPlaceResponse {
                place: found.place.into_proto(),
                attribution: found.attribution.to_owned(),
            })
        })
        .await
    }

    async fn find_nearby_drivers(
        &self,
        request: Request<proto::FindNearbyDriversRequest>,
    ) -> Reply<proto::FindNearbyDriversResponse> {
        self.serve(request, |mut call, sent| async move {
            let at = point(sent.point, "point")?;
            let query = NearbyQuery {
                city: required_text(sent.city, "city")?,
                lat: at.lat,
                lon: at.lon,
                product: optional_text(sent.product, "product")?,
                needs: Some(sent.needs.join(",")),
            };
            let Json(found) = city::nearby(call.state(), call.caller()?, Query(query)).await?;
            Ok(proto::FindNearbyDriversResponse {
                drivers: found.drivers.into_proto(),
            })
        })
        .await
    }

    async fn get_surge(
        &self,
        request: Request<proto::GetSurgeRequest>,
    ) -> Reply<proto::GetSurgeResponse> {
        self.serve(request, |mut call, sent| async move {
            let query = CityQuery {
                city: required_text(sent.city, "city")?,
            };
            let Json(surge) = city::surge(call.state(), call.caller()?, Query(query)).await?;
            Ok(surge.into_proto())
        })
        .await
    }

    async fn get_route(
        &self,
        request: Request<proto::GetRouteRequest>,
    ) -> Reply<proto::GetRouteResponse> {
        self.serve(request, |mut call, sent| async move {
            let query = WayQuery {
                city: required_text(sent.city, "city")?,
                from: query_point(sent.origin, "origin")?,
                to: query_point(sent.destination, "destination")?,
                turns: sent.with_turns,
                heading_deg: sent.heading_deg,
            };
            let Json(route) = ways::way(call.state(), call.caller()?, Query(query)).await?;
            Ok(proto::GetRouteResponse {
                line: route.line.into_proto(),
                duration_s: route.duration_s,
                turns: route.turns.unwrap_or_default().into_proto(),
            })
        })
        .await
    }
}

fn query_point(sent: Option<LatLng>, field: &str) -> Result<String, Problem> {
    point(sent, field).map(|at| format!("{},{}", at.lat, at.lon))
}
