//! The gRPC methods for suggestions.

use hexcab_market::suggestion_registry::{AnswerRefusal, SuggestionRecord};
use hexcab_proto::{
    convert::{FieldError, name, parsed},
    dispatch::v1::{self as pb, explain_suggestion_request::What},
};
use hexcab_types::{DriverId, SuggestionId};

use super::Dispatch;
use crate::{reposition::Repositioning, status::Refusal, wire::suggestion as wire};

impl Dispatch {
    pub(super) fn explain_suggestion_of(
        &self,
        what: Option<&What>,
    ) -> Result<pb::ExplainSuggestionResponse, Refusal> {
        match what {
            Some(What::Suggestion(text)) => {
                let id: SuggestionId = name(text, "suggestion")?;
                self.record(text, |on| on.read(|registry| registry.record(id).cloned()))
            }
            Some(What::Driver(text)) => {
                let driver: DriverId = name(text, "driver")?;
                self.record(text, |on| {
                    on.read(|registry| registry.last_of(driver).cloned())
                })
            }
            None => Err(FieldError::new("what", "must be a suggestion or a driver").into()),
        }
    }

    fn record(
        &self,
        asked: &str,
        find: impl Fn(&Repositioning) -> Option<SuggestionRecord>,
    ) -> Result<pb::ExplainSuggestionResponse, Refusal> {
        let found = self.cities.values().find_map(|state| {
            let record = find(state.current_repositioning().ok()?)?;
            Some(pb::ExplainSuggestionResponse {
                suggestion: Some(wire::made(&state.id, &record.made)),
                followed: record.followed_at.is_some(),
                ended: wire::ended(&state.id, &record),
            })
        });
        found.ok_or_else(|| Refusal::SuggestionNotKept(asked.to_owned()))
    }

    pub(super) fn answer(&self, answer: &pb::AnswerSuggestionRequest) -> Result<(), Refusal> {
        let id: SuggestionId = name(&answer.suggestion, "suggestion")?;
        let driver: DriverId = name(&answer.driver, "driver")?;
        let request = parsed(&answer.request_id, "request_id")?;
        let now = self.clock.now();
        for state in self.cities.values() {
            let Ok(on) = state.current_repositioning() else {
                continue;
            };
            return match on.update_suggestions(|registry| {
                registry.answer(id, driver, request, answer.follow, now)
            }) {
                Ok(()) => Ok(()),
                Err(AnswerRefusal::Unknown) => continue,
                Err(AnswerRefusal::NotYours) => Err(Refusal::NotYourSuggestion),
                Err(AnswerRefusal::Over(outcome)) => Err(Refusal::SuggestionOver(outcome)),
                Err(AnswerRefusal::Reused) => Err(Refusal::RequestIdReused),
            };
        }
        Err(Refusal::SuggestionNotKept(answer.suggestion.clone()))
    }
}

pub(super) fn repositioning(state: &crate::city_state::CityState) -> pb::Repositioning {
    let on = match state.current_repositioning() {
        Ok(on) => on,
        Err(why) => {
            return pb::Repositioning {
                off: why.to_string(),
                ..pb::Repositioning::default()
            };
        }
    };
    let (open, share) = on.read(|registry| (registry.open(), registry.share()));
    let off = on.off().map(|why| why.to_string()).unwrap_or_default();
    pb::Repositioning {
        policy: if off.is_empty() { on.policy() } else { "" }.to_owned(),
        off,
        open_suggestions: i32::try_from(open).unwrap_or(i32::MAX),
        follow_share: (share.followed / share.total.max(1.0)) as f32,
        followed_of: crate::wire::round_to_i32(share.total),
    }
}
