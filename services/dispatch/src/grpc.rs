//! The gRPC service of dispatch.

mod fairness;
mod suggestion;

use std::{sync::Arc, time::Duration};

use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::{FieldError, name, parsed, to_timestamp},
    dispatch::v1::{
        self as pb, dispatch_service_server::DispatchService, explain_offer_request::What,
    },
};
use hexcab_types::RequestId;
use tonic::{Request, Response, Status};

use crate::{
    city_state::{Cities, CityState},
    domain::{Decision, explanation::explain},
    replicas::{Client, Replicas},
    status::Refusal,
    window::WindowRunner,
    wire,
};

/// The gRPC service of dispatch.
pub struct Dispatch {
    cities: Cities,
    clock: Clock,
    replicas: Replicas,
    windows: WindowRunner,
}

impl Dispatch {
    pub fn new(cities: Cities, clock: Clock, replicas: Replicas, windows: WindowRunner) -> Self {
        Self {
            cities,
            clock,
            replicas,
            windows,
        }
    }

    async fn answer_own_swap(
        &self,
        request: &pb::AnswerSwapRequest,
    ) -> Result<pb::AnswerSwapResponse, Refusal> {
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let exchange = name(&request.exchange, "exchange")?;
        let driver = name(&request.driver, "driver")?;
        let state = self.owned(&request.city)?;
        Ok(pb::AnswerSwapResponse {
            is_pending: self
                .windows
                .answer_swap(state, exchange, driver, request.accept)
                .await,
        })
    }

    fn first(
        &self,
        find: impl Fn(&CityState) -> Option<Arc<Decision>>,
    ) -> Option<pb::ExplainOfferResponse> {
        self.cities.values().find_map(|state| {
            let made = find(state)?;
            let mut words = explain(&made);
            words.splice(1..1, state.fairness.lock().explain(made.id));
            Some(pb::ExplainOfferResponse {
                decision: Some(wire::decision(&state.rules().city, &made)),
                words,
            })
        })
    }

    fn explain(&self, what: Option<&What>) -> Result<pb::ExplainOfferResponse, Refusal> {
        let (found, asked) = match what {
            Some(What::Decision(decision)) => {
                let id = name(decision, "decision")?;
                (self.first(|state| state.decision(id)), decision)
            }
            Some(What::Trip(trip)) => {
                let id = name(trip, "trip")?;
                (self.first(|state| state.last_decision(id)), trip)
            }
            None => return Err(FieldError::new("what", "must be a decision or a trip").into()),
        };
        found.ok_or_else(|| Refusal::DecisionNotKept(asked.clone()))
    }

    fn city_status(&self, city: &str) -> Result<pb::GetCityStatusResponse, Refusal> {
        if city.is_empty() {
            return Err(FieldError::new("city", "is required").into());
        }
        let state = self
            .cities
            .get(city)
            .ok_or_else(|| Refusal::CityUnknown(city.to_owned()))?;
        let now = state
            .snapshot()
            .ok_or_else(|| Refusal::CityNotOwned(city.to_owned()))?;
        let rules = state.rules();
        Ok(pb::GetCityStatusResponse {
            city: city.to_owned(),
            open_requests: now
                .open
                .iter()
                .map(|request| open_request(request))
                .collect(),
            windows: i64::try_from(now.stats.windows).unwrap_or(i64::MAX),
            last_window: now.stats.last_window.map(duration),
            policy: rules.policies.name(),
            experiment: rules.policies.experiment().unwrap_or_default().to_owned(),
            rebuild_time: now.stats.rebuilt_at.map(to_timestamp),
            repositioning: Some(suggestion::repositioning(state)),
        })
    }
}

#[tonic::async_trait]
impl DispatchService for Dispatch {
    async fn explain_offer(
        &self,
        request: Request<pb::ExplainOfferRequest>,
    ) -> Result<Response<pb::ExplainOfferResponse>, Status> {
        let own = self.explain(request.get_ref().what.as_ref());
        let ask = |mut owner: Client, request| async move { owner.explain_offer(request).await };
        self.replicas.answer(own, &request, ask).await
    }

    async fn explain_suggestion(
        &self,
        request: Request<pb::ExplainSuggestionRequest>,
    ) -> Result<Response<pb::ExplainSuggestionResponse>, Status> {
        let own = self.explain_suggestion_of(request.get_ref().what.as_ref());
        let ask =
            |mut owner: Client, request| async move { owner.explain_suggestion(request).await };
        self.replicas.answer(own, &request, ask).await
    }

    async fn answer_suggestion(
        &self,
        request: Request<pb::AnswerSuggestionRequest>,
    ) -> Result<Response<pb::AnswerSuggestionResponse>, Status> {
        let own = self
            .answer(request.get_ref())
            .map(|()| pb::AnswerSuggestionResponse {});
        let ask =
            |mut owner: Client, request| async move { owner.answer_suggestion(request).await };
        self.replicas.answer(own, &request, ask).await
    }

    async fn answer_swap(
        &self,
        request: Request<pb::AnswerSwapRequest>,
    ) -> Result<Response<pb::AnswerSwapResponse>, Status> {
        let own = self.answer_own_swap(request.get_ref()).await;
        let ask = |mut owner: Client, request| async move { owner.answer_swap(request).await };
        self.replicas.answer(own, &request, ask).await
    }

    async fn list_missed_rides(
        &self,
        request: Request<pb::ListMissedRidesRequest>,
    ) -> Result<Response<pb::ListMissedRidesResponse>, Status> {
        let own = self.missed_rides(request.get_ref());
        let ask =
            |mut owner: Client, request| async move { owner.list_missed_rides(request).await };
        self.replicas.answer(own, &request, ask).await
    }

    async fn list_queues(
        &self,
        request: Request<pb::ListQueuesRequest>,
    ) -> Result<Response<pb::ListQueuesResponse>, Status> {
        let own = self.queues(request.get_ref());
        let ask = |mut owner: Client, request| async move { owner.list_queues(request).await };
        self.replicas.answer(own, &request, ask).await
    }

    async fn get_city_status(
        &self,
        request: Request<pb::GetCityStatusRequest>,
    ) -> Result<Response<pb::GetCityStatusResponse>, Status> {
        let own = self.city_status(&request.get_ref().city);
        let ask = |mut owner: Client, request| async move { owner.get_city_status(request).await };
        self.replicas.answer(own, &request, ask).await
    }
}

fn open_request(request: &hexcab_market::window::Request) -> pb::OpenRequest {
    pb::OpenRequest {
        trip: request.trip.name(),
        create_time: Some(to_timestamp(request.created_at)),
        excluded_drivers: i32::try_from(request.excluded.len()).unwrap_or(i32::MAX),
    }
}

fn duration(length: Duration) -> prost_types::Duration {
    prost_types::Duration {
        seconds: i64::try_from(length.as_secs()).unwrap_or(i64::MAX),
        nanos: i32::try_from(length.subsec_nanos()).unwrap_or_default(),
    }
}
