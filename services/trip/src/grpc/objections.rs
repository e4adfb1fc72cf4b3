//! The gRPC service `hexcab.trip.v1.ObjectionService`: objections to what trips cost or paid.

use hexcab_chassis::status;
use hexcab_proto::{
    convert::{self, FieldError, money, name, optional_name, parsed, to_timestamp},
    trip::v1::{self as proto, objection_service_server::ObjectionService},
};
use hexcab_types::{CityId, Money, ObjectionId, RequestId};
use tonic::{Code, Request, Response, Status};

use crate::{
    domain::records::objection::{Claim, ObjectionRefusal, Objector, disputed_amount},
    status::DOMAIN,
    store::{
        Decided, Decision, ExecuteError, Objected, Objection, ObjectionFilter, ObjectionState,
        TripStore,
    },
};

/// The maximum length of an objection and of its answer, in characters.
const TEXT_MAX: usize = 500;

pub struct ObjectionApi {
    trips: TripStore,
}

impl ObjectionApi {
    pub const fn new(trips: TripStore) -> Self {
        Self { trips }
    }
}

#[tonic::async_trait]
impl ObjectionService for ObjectionApi {
    async fn create_objection(
        &self,
        request: Request<proto::CreateObjectionRequest>,
    ) -> Result<Response<proto::CreateObjectionResponse>, Status> {
        let request = request.into_inner();
        let id: RequestId = parsed(&request.request_id, "request_id")?;
        let by = objector(&request.user)?;
        let text = text(&request.text, "text")?;
        let trip = self.trips.get(name(&request.trip, "trip")?).await?;
        let now = self.trips.now();
        let objection = Objection {
            id: ObjectionId::from(id.uuid()),
            trip: trip.id,
            city: trip.order.city.clone(),
            by,
            text,
            charge: disputed_amount(&trip, by, now).map_err(refused)?,
            created_at: now,
            decision: None,
            claim: None,
        };
        match self.trips.object(&objection).await? {
            Objected::Saved(saved) => Ok(Response::new(proto::CreateObjectionResponse {
                objection: Some(shown(&saved)),
            })),
            Objected::Before => {
                let message = "each person can dispute a fare once; the decision on the first dispute is in the app";
                let code = Code::AlreadyExists;
                Err(status::error(code, "ALREADY_OBJECTED", DOMAIN, message))
            }
        }
    }

    async fn get_recent_decisions(
        &self,
        request: Request<proto::GetRecentDecisionsRequest>,
    ) -> Result<Response<proto::GetRecentDecisionsResponse>, Status> {
        let since = convert::timestamp(request.into_inner().since_time, "since_time")?;
        let objections = self.trips.recent_decisions(since).await?;
        Ok(Response::new(proto::GetRecentDecisionsResponse {
            objections: objections.iter().map(shown).collect(),
        }))
    }

    async fn list_objections(
        &self,
        request: Request<proto::ListObjectionsRequest>,
    ) -> Result<Response<proto::ListObjectionsResponse>, Status> {
        let filter = filter(&request.into_inner())?;
        let (objections, next) = self.trips.objections(&filter).await?;
        Ok(Response::new(proto::ListObjectionsResponse {
            objections: objections.iter().map(shown).collect(),
            next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
        }))
    }

    async fn claim_objection(
        &self,
        request: Request<proto::ClaimObjectionRequest>,
    ) -> Result<Response<proto::ClaimObjectionResponse>, Status> {
        let request = request.into_inner();
        let id = name(&request.objection, "objection")?;
        let claim = Claim {
            id: parsed(&request.request_id, "request_id")?,
            operator: name(&request.operator, "operator")?,
            answer: text(&request.answer, "answer")?,
            amount: money(request.amount, "amount")?,
            payment: money(request.payment, "payment")?,
            clawback: request.clawback,
            at: self.trips.now(),
        };
        let objection = self.trips.objection(id).await?.ok_or_else(unknown)?;
        check_amount(&objection, claim.amount)?;
        let is_part = (0..=claim.amount.minor).contains(&claim.payment.minor);
        if !is_part || claim.payment.currency != claim.amount.currency {
            return Err(FieldError::new("payment", "must be zero to `amount`").into());
        }
        let claimed = decided(self.trips.claim_objection(id, &claim).await?)?;
        Ok(Response::new(proto::ClaimObjectionResponse {
            objection: Some(shown(&claimed)),
        }))
    }

    async fn release_objection(
        &self,
        request: Request<proto::ReleaseObjectionRequest>,
    ) -> Result<Response<proto::ReleaseObjectionResponse>, Status> {
        let request = request.into_inner();
        let id = name(&request.objection, "objection")?;
        let claim = parsed(&request.claim, "claim")?;
        self.trips.release_objection(id, claim).await?;
        Ok(Response::new(proto::ReleaseObjectionResponse {}))
    }

    async fn decide_objection(
        &self,
        request: Request<proto::DecideObjectionRequest>,
    ) -> Result<Response<proto::DecideObjectionResponse>, Status> {
        let request = request.into_inner();
        // Repeating the same decision has no further effect, so the id is not stored.
        parsed::<RequestId>(&request.request_id, "request_id")?;
        let id = name(&request.objection, "objection")?;
        let decision = Decision {
            operator: name(&request.operator, "operator")?,
            answer: text(&request.answer, "answer")?,
            amount: request
                .amount
                .map(|amount| money(Some(amount), "amount"))
                .transpose()?,
            at: self.trips.now(),
        };
        if let Some(amount) = decision.amount {
            let objection = self.trips.objection(id).await?.ok_or_else(unknown)?;
            check_amount(&objection, amount)?;
        }
        let saved = decided(self.trips.decide_objection(id, &decision).await?)?;
        Ok(Response::new(proto::DecideObjectionResponse {
            objection: Some(shown(&saved)),
        }))
    }
}

/// The objection after a decision or its claim, or why there is another one.
fn decided(result: Decided) -> Result<Objection, Status> {
    let (reason, message) = match result {
        Decided::Saved(saved) => return Ok(*saved),
        Decided::Unknown => return Err(unknown()),
        Decided::Otherwise => (
            "OBJECTION_DECIDED",
            "an operator has already decided this dispute",
        ),
        Decided::Claimed => (
            "OBJECTION_CLAIMED",
            "another decision on this dispute is in progress; reload the dispute, and retry the decision in its `claim` \
             if it is still there",
        ),
    };
    let code = Code::FailedPrecondition;
    Err(status::error(code, reason, DOMAIN, message))
}

fn unknown() -> Status {
    let message = "there is no such fare dispute; GET /v1/operator/objections lists them";
    status::error(Code::NotFound, "OBJECTION_NOT_FOUND", DOMAIN, message)
}

/// A rider gets back at most what they paid. A driver can get more than before.
fn check_amount(objection: &Objection, amount: Money) -> Result<(), FieldError> {
    if amount.currency != objection.charge.currency || amount.minor <= 0 {
        let currency = objection.charge.currency.code();
        let problem = format!("must be above zero, in {currency}");
        return Err(FieldError::new("amount", problem));
    }
    match objection.by {
        Objector::Rider(_) if amount.minor > objection.charge.minor => Err(FieldError::new(
            "amount",
            "must not be more than the rider paid",
        )),
        Objector::Rider(_) | Objector::Driver(_) => Ok(()),
    }
}

fn refused(refusal: ObjectionRefusal) -> Status {
    let reason = match refusal {
        // Nobody learns of a trip of somebody else.
        ObjectionRefusal::NotTheirTrip => return ExecuteError::NoSuchTrip.into(),
        ObjectionRefusal::Closed => "OBJECTION_CLOSED",
        ObjectionRefusal::NothingCharged => "NOTHING_CHARGED",
    };
    let code = Code::FailedPrecondition;
    status::error(code, reason, DOMAIN, refusal.to_string())
}

fn text(text: &str, field: &str) -> Result<String, FieldError> {
    let text = text.trim();
    if text.is_empty() || text.chars().count() > TEXT_MAX || text.contains('\0') {
        let problem = format!("must be 1 to {TEXT_MAX} characters");
        return Err(FieldError::new(field, problem));
    }
    Ok(text.to_owned())
}

fn objector(user: &str) -> Result<Objector, FieldError> {
    if user.starts_with("drivers/") {
        name(user, "user").map(Objector::Driver)
    } else {
        name(user, "user").map(Objector::Rider)
    }
}

fn filter(request: &proto::ListObjectionsRequest) -> Result<ObjectionFilter, FieldError> {
    use proto::ObjectionState as State;
    let given = |text: &str| Some(text.to_owned()).filter(|text| !text.is_empty());
    let state = State::try_from(request.state)
        .map_err(|_| FieldError::new("state", "is not a state of a fare dispute"))?;
    Ok(ObjectionFilter {
        city: given(&request.city)
            .map(|city| parsed::<CityId>(&city, "city"))
            .transpose()?,
        by: given(&request.user)
            .map(|user| objector(&user))
            .transpose()?,
        trip: optional_name(&request.trip, "trip")?,
        state: match state {
            State::Unspecified => None,
            State::Open => Some(ObjectionState::Open),
            State::Accepted => Some(ObjectionState::Accepted),
            State::Rejected => Some(ObjectionState::Rejected),
        },
        page: convert::page(request.page_size, &request.page_token)?,
    })
}

fn shown(objection: &Objection) -> proto::Objection {
    let decision = objection.decision.as_ref();
    let state = match decision.map(|decision| decision.amount) {
        None => proto::ObjectionState::Open,
        Some(Some(_)) => proto::ObjectionState::Accepted,
        Some(None) => proto::ObjectionState::Rejected,
    };
    proto::Objection {
        name: objection.id.name(),
        trip: objection.trip.name(),
        user: match objection.by {
            Objector::Rider(rider) => rider.name(),
            Objector::Driver(driver) => driver.name(),
        },
        city: objection.city.to_string(),
        text: objection.text.clone(),
        charge: Some(objection.charge.into()),
        state: state.into(),
        create_time: Some(to_timestamp(objection.created_at)),
        operator: decision
            .map(|made| made.operator.name())
            .unwrap_or_default(),
        answer: decision.map(|made| made.answer.clone()).unwrap_or_default(),
        amount: decision.and_then(|made| made.amount).map(Money::into),
        decide_time: decision.map(|made| to_timestamp(made.at)),
        claim: objection.claim.as_deref().map(claim),
    }
}

fn claim(claim: &Claim) -> proto::ObjectionClaim {
    proto::ObjectionClaim {
        id: claim.id.to_string(),
        operator: claim.operator.name(),
        answer: claim.answer.clone(),
        amount: Some(claim.amount.into()),
        payment: Some(claim.payment.into()),
        clawback: claim.clawback,
        claim_time: Some(to_timestamp(claim.at)),
    }
}
