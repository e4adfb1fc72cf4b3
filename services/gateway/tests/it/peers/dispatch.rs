//! The fake of dispatch, with the suggestions that a test sets.

use hexcab_proto::dispatch::v1::{self as dispatch, dispatch_service_server::DispatchService};
use tonic::{Code, Request, Response};

use super::{FakeServer, GrpcResult, record_only, refuse};

#[tonic::async_trait]
impl DispatchService for FakeServer {
    record_only! {
        list_missed_rides(dispatch::ListMissedRidesRequest) -> dispatch::ListMissedRidesResponse;
        list_queues(dispatch::ListQueuesRequest) -> dispatch::ListQueuesResponse;
        answer_suggestion(dispatch::AnswerSuggestionRequest) -> dispatch::AnswerSuggestionResponse;
    }

    async fn answer_swap(
        &self,
        request: Request<dispatch::AnswerSwapRequest>,
    ) -> GrpcResult<dispatch::AnswerSwapResponse> {
        self.0.record("answer_swap", request)?;
        Ok(Response::new(dispatch::AnswerSwapResponse {
            is_pending: true,
        }))
    }

    async fn explain_suggestion(
        &self,
        request: Request<dispatch::ExplainSuggestionRequest>,
    ) -> GrpcResult<dispatch::ExplainSuggestionResponse> {
        let request = self.0.record("explain_suggestion", request)?;
        let Some(dispatch::explain_suggestion_request::What::Driver(driver)) = request.what else {
            return Err(refuse(Code::InvalidArgument, "FIELD_INVALID"));
        };
        let suggestion = self
            .0
            .suggestions
            .lock()
            .get(&driver)
            .cloned()
            .ok_or_else(|| refuse(Code::NotFound, "SUGGESTION_NOT_KEPT"))?;
        Ok(Response::new(dispatch::ExplainSuggestionResponse {
            suggestion: Some(suggestion),
            ..dispatch::ExplainSuggestionResponse::default()
        }))
    }
}
