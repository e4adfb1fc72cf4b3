//! The gRPC API for the recovery codes of operators.

use hexcab_proto::{
    convert::{name, parsed, to_timestamp},
    identity::v1::{self as pb, recovery_code_service_server::RecoveryCodeService},
};
use tonic::{Request, Response, Status};

use crate::operators::recovery_codes::RecoveryCodes;

/// Implements the gRPC service `RecoveryCodeService`.
#[derive(Clone)]
pub struct RecoveryCodeApi(pub RecoveryCodes);

#[tonic::async_trait]
impl RecoveryCodeService for RecoveryCodeApi {
    async fn create_recovery_codes(
        &self,
        request: Request<pb::CreateRecoveryCodesRequest>,
    ) -> Result<Response<pb::CreateRecoveryCodesResponse>, Status> {
        let request = request.get_ref();
        let operator = name(&request.operator, "operator")?;
        let id = parsed(&request.request_id, "request_id")?;
        let codes = self.0.create(operator, id).await?;
        Ok(Response::new(pb::CreateRecoveryCodesResponse {
            codes: codes.iter().map(|code| code.text()).collect(),
        }))
    }

    async fn count_recovery_codes(
        &self,
        request: Request<pb::CountRecoveryCodesRequest>,
    ) -> Result<Response<pb::CountRecoveryCodesResponse>, Status> {
        let operator = name(&request.get_ref().operator, "operator")?;
        let unused = self.0.count(operator).await?;
        Ok(Response::new(pb::CountRecoveryCodesResponse {
            unused: i32::try_from(unused.count).unwrap_or(i32::MAX),
            create_time: unused.created_at.map(to_timestamp),
        }))
    }
}
