//! Explains a decision in sentences: why this driver was chosen and not a closer one. Drivers and
//! trips are named by their ids.

use chrono::SecondsFormat;
use hexcab_market::window::{Considered, Rival};

use super::{decision::Decision, policies::Trial};

/// Maximum number of rivals that are described. The others are only counted.
const RIVALS_DESCRIBED: usize = 3;

/// The explanation, one sentence per entry.
pub fn explain(made: &Decision) -> Vec<String> {
    let mut sentences = vec![outcome(made)];
    if made.reasons.queue.is_some() {
        let rule = "The trip begins at a rank or an airport, where the first suitable driver in the queue gets it.";
        sentences.push(rule.to_owned());
    }
    for rival in made.reasons.rivals.iter().take(RIVALS_DESCRIBED) {
        sentences.push(describe_rival(rival, made));
    }
    let more = made.reasons.rivals.len().saturating_sub(RIVALS_DESCRIBED);
    if more > 0 {
        let were = if more == 1 { "was" } else { "were" };
        sentences.push(format!(
            "{} {were} closer and got other trips or none.",
            counted(more, "more driver")
        ));
    }
    for driver in &made.reasons.excluded {
        sentences.push(format!(
            "Driver {driver} could not get this trip again: they declined it, missed its offer, gave it back or lost it."
        ));
    }
    sentences.push(format!(
        "Policy {} (version {}) decided in window {} with {}, and considered {} for this trip.",
        made.policy,
        made.policy_version,
        made.window,
        counted(made.window_requests, "open request"),
        counted(made.considered.len(), "driver")
    ));
    if let Some(trial) = &made.trial {
        sentences.push(experiment(trial));
    }
    sentences
}

/// `1 driver` or `2 drivers`.
fn counted(count: usize, thing: &str) -> String {
    let ending = if count == 1 { "" } else { "s" };
    format!("{count} {thing}{ending}")
}

fn experiment(trial: &Trial) -> String {
    let experiment = &trial.experiment;
    let slot = &trial.slot;
    format!(
        "The trip is in arm {} of experiment {}: cell group {}, period {} ({} s from {}).",
        slot.arm,
        experiment.id(),
        slot.group,
        slot.period,
        experiment.period_s(),
        slot.period_start.to_rfc3339_opts(SecondsFormat::Secs, true)
    )
}

fn outcome(made: &Decision) -> String {
    let Some(chosen) = made.chosen() else {
        return match made.considered.first() {
            Some(best) => format!(
                "Trip {} got no driver: the best one, {} ({}), was worth more for another trip.",
                made.trip,
                best.driver,
                eta(best)
            ),
            None => format!(
                "Trip {} got no driver: no free driver with a suitable vehicle was close enough to arrive in time, or a busy one will be sooner.",
                made.trip
            ),
        };
    };
    match (made.reasons.held, made.reasons.exchange) {
        (Some(held), _) => {
            let before = made
                .considered
                .iter()
                .find(|it| it.driver == held)
                .map_or("on the way".to_owned(), eta);
            format!(
                "Trip {} went from driver {held} ({before}) to driver {} ({}); {}.",
                made.trip,
                chosen.driver,
                eta(chosen),
                saved(made)
            )
        }
        (None, Some(_)) => format!(
            "Trip {} was given to driver {} ({}), whose own trip another took over; {}.",
            made.trip,
            chosen.driver,
            eta(chosen),
            saved(made)
        ),
        (None, None) => format!(
            "Trip {} was offered to driver {} ({}).",
            made.trip,
            chosen.driver,
            eta(chosen)
        ),
    }
}

fn saved(made: &Decision) -> String {
    format!("the swap saved {} s in all", made.reasons.saved_ms / 1_000)
}

fn describe_rival(rival: &Rival, made: &Decision) -> String {
    let less = made
        .chosen()
        .map_or(0.0, |chosen| chosen.eta_s - rival.eta_s);
    let nearer = format!("Driver {} ({} s less)", rival.driver, less.round());
    let considered = made.considered.iter().find(|it| it.driver == rival.driver);
    let is_reserved = considered.is_some_and(|it| it.reserved_for.is_some());
    let Some((trip, trip_eta_s)) = rival.trip else {
        if considered.is_some_and(|it| it.is_position_unsure) {
            return format!("{nearer} was not chosen: the position of their phone is unsure.");
        }
        if is_reserved {
            return format!(
                "{nearer} was not chosen: the vehicle is kept for riders who need its equipment."
            );
        }
        return format!(
            "{nearer} was not chosen: for the whole plan, the cost of this driver is higher than the time saved."
        );
    };
    let elsewhere = match rival.next_eta_s {
        Some(next_s) => format!("whose next driver was {} s away", next_s.round()),
        None => "which had no other driver".to_owned(),
    };
    format!(
        "{nearer} went to trip {trip} ({} s), {elsewhere}.",
        trip_eta_s.round()
    )
}

fn eta(it: &Considered) -> String {
    format!("{} s away", it.eta_s.round())
}

#[cfg(test)]
mod tests {
    use super::counted;

    #[test]
    fn one_thing_is_named_in_the_singular() {
        assert_eq!(counted(1, "open request"), "1 open request");
        assert_eq!(counted(0, "open request"), "0 open requests");
    }
}
