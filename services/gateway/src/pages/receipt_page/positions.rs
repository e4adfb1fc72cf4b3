//! The sentences of a receipt that say what the car's positions showed.

use hexcab_proto::trip::v1::{TrackEvidence, TrackFinding};

use super::Locale;

/// A paragraph, or nothing if the positions have decided nothing.
pub(super) fn paragraph(evidence: &TrackEvidence, locale: &Locale) -> String {
    let texts = &locale.texts;
    let finding = match evidence.finding() {
        TrackFinding::Approached => Some(&texts.track_approached),
        TrackFinding::Waited => Some(&texts.track_waited),
        TrackFinding::Measured if evidence.estimated_m == 0 => Some(&texts.track_measured),
        TrackFinding::Estimated => Some(&texts.track_estimated),
        TrackFinding::EndedFar => Some(&texts.track_ended_far),
        TrackFinding::Unspecified
        | TrackFinding::NoPositions
        | TrackFinding::DidNotApproach
        | TrackFinding::DidNotWait
        | TrackFinding::Measured => None,
    };
    let overruled = (!evidence.operator.is_empty()).then_some(&texts.track_overruled);
    let away = (evidence.waived.is_some() && evidence.away_s > 0).then_some(&texts.track_away);
    let sentences: Vec<&str> = [finding, overruled, away]
        .into_iter()
        .flatten()
        .map(String::as_str)
        .collect();
    if sentences.is_empty() {
        return String::new();
    }
    format!("<p class=\"positions\">{}</p>", sentences.join(" "))
        .replace("{driven}", &locale.kilometres(evidence.driven_m))
        .replace("{estimated}", &locale.kilometres(evidence.estimated_m))
        .replace("{distance}", &locale.kilometres(evidence.distance_m()))
        .replace("{missing}", &locale.minutes(evidence.missing_s))
        .replace("{waited}", &locale.minutes(evidence.waited_s))
        .replace("{away}", &locale.minutes(evidence.away_s))
}
