//! The gRPC service `hexcab.trip.v1.TrackService`: stores the positions of metered rides for the
//! gateway, and deletes them when they are old.

use std::time::Duration;

use hexcab_chassis::{Schedule, Tasks};
use hexcab_proto::{
    convert::{FieldError, name},
    trip::v1::{
        GetSavedTrackRequest, GetSavedTrackResponse, SaveTracksRequest, SaveTracksResponse,
        track_service_server::TrackService,
    },
};
use hexcab_types::TripId;
use tonic::{Request, Response, Status};

use crate::store::TripStore;

const POSITIONS_MAX: usize = 50_000;
const CLEANUP: Schedule = Schedule::every(Duration::from_secs(600)).delayed();

pub struct TrackApi {
    trips: TripStore,
}

impl TrackApi {
    pub fn start(trips: TripStore, tasks: &Tasks) -> Self {
        let cleaned = trips.clone();
        tasks.every("old tracks", CLEANUP, move || delete_old(cleaned.clone()));
        Self { trips }
    }
}

async fn delete_old(trips: TripStore) {
    if let Err(error) = trips.delete_old_tracks().await {
        tracing::warn!(%error, "cannot delete old tracks; retrying later");
    }
}

#[tonic::async_trait]
impl TrackService for TrackApi {
    async fn save_tracks(
        &self,
        request: Request<SaveTracksRequest>,
    ) -> Result<Response<SaveTracksResponse>, Status> {
        let mut positions = Vec::new();
        for track in request.into_inner().tracks {
            let trip: TripId = name(&track.trip, "tracks.trip")?;
            for position in track.positions {
                positions.push((trip, position.try_into()?));
            }
        }
        if positions.len() > POSITIONS_MAX {
            let problem = format!("must have at most {POSITIONS_MAX} positions; split the call");
            return Err(FieldError::new("tracks", problem).into());
        }
        self.trips.save_positions(&positions).await?;
        Ok(Response::new(SaveTracksResponse {}))
    }

    async fn get_saved_track(
        &self,
        request: Request<GetSavedTrackRequest>,
    ) -> Result<Response<GetSavedTrackResponse>, Status> {
        let trip: TripId = name(&request.get_ref().trip, "trip")?;
        let fixes = self.trips.saved_positions(trip).await?;
        Ok(Response::new(GetSavedTrackResponse {
            positions: fixes.into_iter().map(Into::into).collect(),
        }))
    }
}
