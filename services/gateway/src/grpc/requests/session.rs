//! Reads the messages of a driver's session.

use hexcab_chassis::Secret;
use hexcab_proto::{
    convert::{self, FieldError},
    gateway::v1::{
        DriverPing, OpenSessionRequest, SuggestionAnswer, TripAction,
        open_session_request::Message as Up, trip_action,
    },
    location::v1::DriverStatus,
    trip::v1::Extra,
};
use hexcab_types::TripId;

use super::{choice, each, text};
use crate::{
    api::{problem::Problem, text::Label},
    callers::request_ids::parse_key,
    sessions::driver::{
        command::{Command, Completion, Step},
        message::{DriverInput, PingMessage, Received, invalid},
        suggestion::SuggestionReply,
    },
    views::PointView,
};

/// `None` for a heartbeat, which is meant for the proxies on its way.
pub(crate) fn parse(request: OpenSessionRequest) -> Option<Received> {
    let request_id = match &request.message {
        Some(Up::Answer(answer)) => answer.request_id.clone(),
        Some(Up::Action(action)) => action.request_id.clone(),
        Some(Up::SuggestionAnswer(answer)) => answer.request_id.clone(),
        Some(Up::Renew(renew)) => renew.request_id.clone(),
        Some(Up::Ping(_) | Up::Listen(_) | Up::Acknowledge(_)) | None => {
            return Some(parse_input(request).into());
        }
        Some(Up::Heartbeat(_)) => return None,
    };
    let mut received = Received::from(parse_input(request));
    received.set_request_id(request_id);
    Some(received)
}

fn parse_input(request: OpenSessionRequest) -> DriverInput {
    let read = match request.message {
        Some(Up::Ping(ping)) => parse_ping(ping).map(DriverInput::Ping),
        Some(Up::Answer(answer)) => {
            let epoch = answer.epoch;
            let step = if answer.accept {
                Step::Accept { epoch }
            } else {
                Step::Decline { epoch }
            };
            command(&answer.request_id, &answer.trip, Ok(step), None).map(DriverInput::Command)
        }
        Some(Up::Action(action)) => {
            let step = parse_step(&action);
            command(
                &action.request_id,
                &action.trip,
                step,
                Some(action.record_time_ms),
            )
            .map(DriverInput::Command)
        }
        Some(Up::SuggestionAnswer(answer)) => {
            parse_answer(&answer).map(DriverInput::SuggestionReply)
        }
        Some(Up::Listen(listen)) => Ok(DriverInput::Listen(listen.since)),
        Some(Up::Acknowledge(acknowledge)) => Ok(DriverInput::Acknowledge(acknowledge.seq)),
        Some(Up::Renew(renew)) => {
            parse_key(&renew.request_id, "request_id").map(|request| DriverInput::Renew {
                request,
                token: Secret::new(renew.token),
            })
        }
        Some(Up::Heartbeat(_)) | None => {
            Err(invalid("the message is empty; set one of its fields"))
        }
    };
    read.unwrap_or_else(DriverInput::Invalid)
}

fn command(
    request: &str,
    trip: &str,
    step: Result<Step, Problem>,
    recorded_ms: Option<i64>,
) -> Result<Command, Problem> {
    let trip: TripId = convert::name(trip, "trip")?;
    Ok(Command {
        request: parse_key(request, "request_id")?,
        trip,
        step: step?,
        recorded_ms,
    })
}

fn parse_answer(answer: &SuggestionAnswer) -> Result<SuggestionReply, Problem> {
    Ok(SuggestionReply {
        request: parse_key(&answer.request_id, "request_id")?,
        suggestion: convert::name(&answer.suggestion, "suggestion")?,
        follow: answer.follow,
    })
}

fn parse_step(action: &TripAction) -> Result<Step, Problem> {
    Ok(match action.step.clone() {
        Some(trip_action::Step::Arrive(at)) => Step::Arrive {
            position: convert::point(Some(at), "arrive")?,
            accuracy_m: action.accuracy_m,
        },
        Some(trip_action::Step::Start(code)) => Step::Start { code },
        Some(trip_action::Step::Complete(at)) => Step::Complete(Completion {
            position: Some(convert::point(Some(at), "complete")?),
            metered: action.metered.clone(),
            extras: extras(action.extras.clone())?,
            paid_with: choice(action.paid_with, "paid_with")?.unwrap_or_default(),
            is_unpaid: action.is_unpaid,
            is_amount_confirmed: action.is_amount_confirmed,
        }),
        Some(trip_action::Step::GiveBack(_)) => Step::Release,
        Some(trip_action::Step::NoShow(_)) => Step::NoShow,
        None => return Err(FieldError::new("step", "is required").into()),
    })
}

pub(crate) fn extras(sent: Vec<Extra>) -> Result<Vec<Extra>, Problem> {
    each(sent, "extras", |extra, field| {
        let kind: Label = text(extra.kind, &format!("{field}.kind"))?;
        Ok(Extra {
            kind: kind.into(),
            amount: extra.amount,
            // The label on a receipt is that of the city's rules.
            label: String::new(),
        })
    })
}

pub(crate) fn parse_ping(ping: DriverPing) -> Result<PingMessage, Problem> {
    let status = ping.status();
    if status == DriverStatus::Unspecified {
        return Err(FieldError::new("status", "is required").into());
    }
    let at = PointView::from(convert::required(ping.position, "position")?);
    let product = text(ping.product, "product")?;
    // Phones use -1 for unknown values. As an unsigned number that is the largest one.
    let known = |value: u32| (value != u32::MAX).then(|| f64::from(value));
    Ok(PingMessage {
        lat: at.lat,
        lon: at.lon,
        recorded_at_ms: ping.record_time_ms,
        status,
        // A field that is left out arrives as 0, so north is 360.
        heading_deg: known(ping.heading_deg).filter(|_| ping.heading_deg != 0),
        speed_cm_s: known(ping.speed_cm_s),
        accuracy_m: known(ping.accuracy_m),
        product,
        is_mock: ping.is_mock,
    })
}
