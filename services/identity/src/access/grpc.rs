//! The stream on which a gateway gets the changes of access.

use futures::{
    StreamExt as _,
    stream::{self, BoxStream},
};
use hexcab_chassis::status::unavailable;
use hexcab_proto::identity::v1::{self as pb, access_service_server::AccessService};
use hexcab_types::{ApiKeyId, PositionKeyId, SessionId};
use tokio::sync::broadcast::{Receiver, error::RecvError};
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status};
use uuid::Uuid;

use super::{
    domain::{AccessChange, ChangeKind},
    listener::{Listener, Notice},
    store::recent_changes,
};
use crate::{
    database::Database,
    drivers::grpc::drivers::DriverApi,
    operators::hooks::operators_among,
    status::{DOMAIN, Failure},
};

/// Keeps a response with drivers far below the size limit of a message.
const CHANGES_PER_RESPONSE: usize = 200;

/// Implements the gRPC service `AccessService`.
#[derive(Clone)]
pub(super) struct AccessApi {
    pub(super) db: Database,
    pub(super) drivers: DriverApi,
    pub(super) listener: Listener,
    pub(super) shutdown: CancellationToken,
}

#[tonic::async_trait]
impl AccessService for AccessApi {
    async fn watch_access(
        &self,
        _: Request<pb::WatchAccessRequest>,
    ) -> Result<Response<BoxStream<'static, Result<pb::WatchAccessResponse, Status>>>, Status> {
        // Subscribed before the recent changes are read, so that none falls between the two.
        let notices = self.listener.subscribe();
        let watch = Watch {
            api: self.clone(),
            notices,
            unsent: recent_changes(&self.db).await.map_err(Failure::from)?,
        };
        let responses = stream::try_unfold(watch, |mut watch| async move {
            Ok(Some((watch.next().await?, watch)))
        });
        Ok(Response::new(responses.boxed()))
    }
}

impl AccessApi {
    async fn describe(&self, changes: &[AccessChange]) -> Result<pb::WatchAccessResponse, Failure> {
        let mut response = pb::WatchAccessResponse::default();
        let mut operators: Vec<Uuid> = Vec::new();
        let mut drivers: Vec<Uuid> = Vec::new();
        for &AccessChange { kind, id } in changes {
            match kind {
                ChangeKind::SessionEnded => {
                    response.ended_sessions.push(SessionId::from(id).name())
                }
                ChangeKind::ApiKeyRevoked => {
                    response.revoked_api_keys.push(ApiKeyId::from(id).name())
                }
                ChangeKind::PositionKeyRevoked => response
                    .revoked_position_keys
                    .push(PositionKeyId::from(id).name()),
                ChangeKind::RoleChanged => operators.push(id),
                ChangeKind::DriverChanged => drivers.push(id),
            }
        }
        if !operators.is_empty() {
            let found = operators_among(self.db.pg.pool(), &operators).await?;
            response.operators = found.into_iter().map(Into::into).collect();
        }
        if !drivers.is_empty() {
            response.drivers = self.drivers.current_or_erased(&drivers).await?;
        }
        Ok(response)
    }
}

struct Watch {
    api: AccessApi,
    notices: Receiver<Notice>,
    unsent: Vec<AccessChange>,
}

impl Watch {
    async fn next(&mut self) -> Result<pb::WatchAccessResponse, Status> {
        while self.unsent.is_empty() || !self.notices.is_empty() {
            let received = self
                .api
                .shutdown
                .run_until_cancelled(self.notices.recv())
                .await;
            match received {
                Some(Ok(Notice::Changed(change))) => self.unsent.push(change),
                Some(Ok(Notice::Connected) | Err(RecvError::Lagged(_))) => {
                    self.unsent = recent_changes(&self.api.db).await.map_err(Failure::from)?;
                }
                Some(Err(RecvError::Closed)) | None => {
                    return Err(unavailable(
                        DOMAIN,
                        "the service is shutting down; open another stream",
                    ));
                }
            }
        }
        let changes = self
            .unsent
            .split_off(self.unsent.len().saturating_sub(CHANGES_PER_RESPONSE));
        Ok(self.api.describe(&changes).await?)
    }
}
