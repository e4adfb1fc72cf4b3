//! The gRPC service `hexcab.location.v1.TrackErasureService`.

use hexcab_proto::{
    convert::name,
    location::v1::{
        EraseTracksRequest, EraseTracksResponse, track_erasure_service_server::TrackErasureService,
    },
};
use tonic::{Request, Response, Status};

use crate::{status::Refusal, tracks::Tracks};

pub(crate) struct TrackErasure(pub(crate) Tracks);

#[tonic::async_trait]
impl TrackErasureService for TrackErasure {
    async fn erase_tracks(
        &self,
        request: Request<EraseTracksRequest>,
    ) -> Result<Response<EraseTracksResponse>, Status> {
        let driver = name(&request.get_ref().driver, "driver")?;
        let erased = self.0.erase(driver).await;
        erased.map_err(|error| Refusal::TracksUnavailable(error.to_string()))?;
        Ok(Response::new(EraseTracksResponse {}))
    }
}
