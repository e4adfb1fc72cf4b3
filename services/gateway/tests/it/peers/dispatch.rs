//! The fake of dispatch, with the suggestions that a test sets.

use hexcab_proto::dispatch::v1::{self as dispatch, dispatch_service_server::DispatchService};
use tonic::{Code, Request, Response, Status};

use super::{FakeServer, GrpcResult, refuse};

#[tonic::async_trait]
impl DispatchService for FakeServer {
    async fn answer_swap(
        &self,
        request: Request<dispatch::AnswerSwapRequest>,
    ) -> GrpcResult<dispatch::AnswerSwapResponse> {
        self.0.record("answer_swap", request)?;
        Ok(Response::new(dispatch::AnswerSwapResponse {
            is_pending: true,
        }))
    }

    async fn list_missed_rides(
        &self,
        request: Request<dispatch::ListMissedRidesRequest>,
    ) -> GrpcResult<dispatch::ListMissedRidesResponse> {
        self.0.record("list_missed_rides", request)?;
        Ok(Response::new(dispatch::ListMissedRidesResponse::default()))
    }

    async fn list_queues(
        &self,
        request: Request<dispatch::ListQueuesRequest>,
    ) -> GrpcResult<dispatch::ListQueuesResponse> {
        self.0.record("list_queues", request)?;
        Ok(Response::new(dispatch::ListQueuesResponse::default()))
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

    async fn answer_suggestion(
        &self,
        request: Request<dispatch::AnswerSuggestionRequest>,
    ) -> GrpcResult<dispatch::AnswerSuggestionResponse> {
        self.0.record("answer_suggestion", request)?;
        Ok(Response::new(dispatch::AnswerSuggestionResponse {}))
    }

    async fn explain_offer(
        &self,
        _: Request<dispatch::ExplainOfferRequest>,
    ) -> GrpcResult<dispatch::ExplainOfferResponse> {
        Err(Status::unimplemented("no test calls this method"))
    }

    async fn get_city_status(
        &self,
        _: Request<dispatch::GetCityStatusRequest>,
    ) -> GrpcResult<dispatch::GetCityStatusResponse> {
        Err(Status::unimplemented("no test calls this method"))
    }
}
