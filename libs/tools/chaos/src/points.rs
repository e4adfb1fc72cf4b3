//! Lists every crash point in the code, and what a crash there tests.
//!
//! Invariant: the list contains exactly the crash points in the code; a test compares them. A crash
//! point in a library is listed for every service in which it is tested.

use std::fmt;

use hexcab_stack::services::Service;

/// A place between two effects at which a run lets a process exit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CrashPoint {
    pub service: Service,
    /// The name that the code passes to `crash::point`.
    pub name: &'static str,
    /// What must still be true after a crash at this point.
    pub proves: &'static str,
    /// Whether the point is seldom reached. The process then exits at the first time.
    pub rare: bool,
    /// What must happen before a process reaches the point.
    pub needs: Prerequisite,
}

impl fmt::Display for CrashPoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of {}", self.name, self.service.name())
    }
}

/// What must happen before a process reaches a crash point.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Prerequisite {
    /// Requests of riders and actions of drivers.
    Requests,
    /// The end of a trip, with or without a ride, or something that follows it.
    Rides,
    /// An event that cannot be decoded.
    Poison,
}

const fn point(service: Service, name: &'static str, proves: &'static str) -> CrashPoint {
    CrashPoint {
        service,
        name,
        proves,
        rare: false,
        needs: Prerequisite::Requests,
    }
}

/// A crash point that is reached only after the first rides have ended.
const fn late(point: CrashPoint) -> CrashPoint {
    CrashPoint {
        needs: Prerequisite::Rides,
        ..point
    }
}

const fn rare(point: CrashPoint) -> CrashPoint {
    CrashPoint {
        rare: true,
        ..point
    }
}

/// Whether a process reaches this crash point only after an event that cannot be decoded.
pub fn needs_poison(service: Service, name: &str) -> bool {
    POINTS
        .iter()
        .filter(|point| point.needs == Prerequisite::Poison)
        .any(|point| (point.service, point.name) == (service, name))
}

const AFTER_NOTED: &str = "the work is stored as a row, so another worker finds it; the event that arrives again is recognised (phase A)";
const AFTER_CLAIMED: &str =
    "the lease of the dead worker expires, and another worker does the step once";
const AFTER_ANSWERED: &str = "a response that was not recorded is requested again with the same key, so the money moves once (phase B)";
const AFTER_RECORDED: &str =
    "a recorded response is not requested again, and the next step is found as a row (phase C)";

const AFTER_READ: &str = "events that were read but not sent are sent by the next relay";
const AFTER_SENT: &str =
    "events that were sent after the stored cursor are sent again, and the inbox ignores them";
const AFTER_MOVED: &str = "the next relay starts at the moved cursor";
const AFTER_HANDLED: &str = "an event that had its effect, but whose offset was not stored, arrives again and has no second effect";
const AFTER_STORED: &str = "an offset that was stored but not committed is before its event, which arrives again and has no second effect";
const AFTER_ASIDE: &str = "an event that went to the dead letters, but whose offset was not stored, goes there again and does not block others";

const AFTER_PUSHED: &str = "a push notification that was sent but not deleted is sent again after its lease, and replaces the first one";
const AFTER_DELIVERED: &str =
    "an event that a webhook accepted but that was not recorded is sent again with the same id";

pub const POINTS: &[CrashPoint] = &[
    point(
        Service::Trip,
        "trip.committed",
        "a command that was completed but not answered gets the same answer when it is sent again (I6), and is done once (I2)",
    ),
    rare(point(
        Service::Trip,
        "trip.sweep.due",
        "a deadline that was found but not processed is still a row; the next sweeper processes it (I9)",
    )),
    rare(point(
        Service::Trip,
        "trip.sweep.carried_out",
        "a deadline that was processed but not recorded is not processed twice (I2, I4)",
    )),
    point(
        Service::Dispatch,
        "dispatch.decided",
        "a decision that was published but not offered has no effect; the trip is offered again from trip's own rows",
    ),
    // This point is reached only if the city's policy exchanges drivers.
    rare(late(point(
        Service::Dispatch,
        "dispatch.exchange.decided",
        "an exchange that was decided but not requested moves no driver; the next window plans again from trip's own rows",
    ))),
    point(
        Service::Dispatch,
        "dispatch.offered",
        "an offer that was made but not noted is found in trip when dispatch rebuilds its state; the driver does not get it twice",
    ),
    point(
        Service::Dispatch,
        "consumer.handled",
        "the state of dispatch is rebuilt from trip, whichever events were already handled",
    ),
    point(
        Service::Gateway,
        "consumer.handled",
        "the app opens a new session and receives the current state",
    ),
    point(
        Service::Gateway,
        "gateway.action.begun",
        "an action that is in the audit log but was not carried out has no effect",
    ),
    point(
        Service::Gateway,
        "gateway.action.done",
        "an action whose result was not recorded or sent has its effect once",
    ),
    point(
        Service::Gateway,
        "gateway.caller.added",
        "a caller who got an account but no trip can order again",
    ),
    point(
        Service::Gateway,
        "gateway.credit.reserved",
        "credit that was reserved for no trip is never billed",
    ),
    rare(late(point(
        Service::Gateway,
        "gateway.credit.unused",
        "credit that was not released after a refusal is never billed",
    ))),
    rare(late(point(
        Service::Gateway,
        "gateway.handover.offered",
        "a ride that was offered to a fleet is accepted without a retry",
    ))),
    rare(late(point(
        Service::Gateway,
        "gateway.dispute.claimed",
        "a claimed decision is paid and recorded without a retry",
    ))),
    rare(late(point(
        Service::Gateway,
        "gateway.dispute.paid",
        "a decision whose money has moved is recorded, and not paid again",
    ))),
    rare(late(point(
        Service::Gateway,
        "gateway.dispute.decided",
        "the answer to a recorded decision is sent once, without a retry",
    ))),
    rare(late(point(
        Service::Payment,
        "payment.invoice.prepared",
        "an invoice that was not committed leaves no gap in the numbers",
    ))),
    rare(late(point(
        Service::Payment,
        "payment.invoice.issued",
        "the rides of a committed invoice are not invoiced again",
    ))),
    rare(late(point(
        Service::Payment,
        "payment.bank_entry.recorded",
        "a bank file that is imported again pays nothing twice",
    ))),
    point(Service::Trip, "relay.read", AFTER_READ),
    point(Service::Trip, "relay.sent", AFTER_SENT),
    point(Service::Trip, "relay.moved", AFTER_MOVED),
    point(Service::Trip, "consumer.handled", AFTER_HANDLED),
    point(Service::Trip, "consumer.stored", AFTER_STORED),
    point(Service::Payment, "relay.read", AFTER_READ),
    point(Service::Payment, "relay.sent", AFTER_SENT),
    point(Service::Payment, "relay.moved", AFTER_MOVED),
    point(Service::Payment, "consumer.handled", AFTER_HANDLED),
    point(Service::Payment, "consumer.stored", AFTER_STORED),
    point(Service::Pricing, "relay.read", AFTER_READ),
    point(Service::Pricing, "relay.sent", AFTER_SENT),
    point(Service::Pricing, "relay.moved", AFTER_MOVED),
    point(Service::Pricing, "consumer.handled", AFTER_HANDLED),
    point(Service::Pricing, "consumer.stored", AFTER_STORED),
    point(Service::Notification, "consumer.handled", AFTER_HANDLED),
    point(Service::Notification, "consumer.stored", AFTER_STORED),
    point(
        Service::Notification,
        "notification.push.sent",
        AFTER_PUSHED,
    ),
    point(
        Service::Notification,
        "notification.webhook.answered",
        AFTER_DELIVERED,
    ),
    rare(CrashPoint {
        needs: Prerequisite::Poison,
        ..point(Service::Trip, "consumer.aside", AFTER_ASIDE)
    }),
    rare(CrashPoint {
        needs: Prerequisite::Poison,
        ..point(Service::Payment, "consumer.aside", AFTER_ASIDE)
    }),
    rare(CrashPoint {
        needs: Prerequisite::Poison,
        ..point(Service::Notification, "consumer.aside", AFTER_ASIDE)
    }),
    point(Service::Payment, "payment.hold.noted", AFTER_NOTED),
    point(Service::Payment, "payment.hold.claimed", AFTER_CLAIMED),
    point(Service::Payment, "payment.hold.answered", AFTER_ANSWERED),
    point(Service::Payment, "payment.hold.recorded", AFTER_RECORDED),
    rare(late(point(
        Service::Payment,
        "payment.raise.noted",
        AFTER_NOTED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.raise.claimed",
        AFTER_CLAIMED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.raise.answered",
        AFTER_ANSWERED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.raise.recorded",
        AFTER_RECORDED,
    ))),
    late(point(
        Service::Payment,
        "payment.capture.noted",
        AFTER_NOTED,
    )),
    late(point(
        Service::Payment,
        "payment.capture.claimed",
        AFTER_CLAIMED,
    )),
    late(point(
        Service::Payment,
        "payment.capture.answered",
        AFTER_ANSWERED,
    )),
    late(point(
        Service::Payment,
        "payment.capture.recorded",
        AFTER_RECORDED,
    )),
    rare(late(point(
        Service::Payment,
        "payment.void.noted",
        AFTER_NOTED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.void.claimed",
        AFTER_CLAIMED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.void.answered",
        AFTER_ANSWERED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.void.recorded",
        AFTER_RECORDED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.charge.claimed",
        AFTER_CLAIMED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.charge.answered",
        AFTER_ANSWERED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.charge.recorded",
        AFTER_RECORDED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.refund.noted",
        AFTER_NOTED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.refund.claimed",
        AFTER_CLAIMED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.refund.answered",
        AFTER_ANSWERED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.refund.recorded",
        AFTER_RECORDED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.tip.noted",
        AFTER_NOTED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.tip.claimed",
        AFTER_CLAIMED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.tip.answered",
        AFTER_ANSWERED,
    ))),
    rare(late(point(
        Service::Payment,
        "payment.tip.recorded",
        AFTER_RECORDED,
    ))),
    rare(point(
        Service::Payment,
        "payment.webhook.kept",
        "a webhook that was stored but not answered arrives again and is recognised",
    )),
    rare(point(
        Service::Payment,
        "payment.hint.read",
        "a hint that was read but not followed up is processed by another worker once",
    )),
];

#[cfg(test)]
mod tests {
    use std::{
        collections::BTreeSet,
        path::{Path, PathBuf},
    };

    use super::*;

    /// Crash points that no run can reach, with the reason.
    const UNREACHABLE: [(&str, &str); 2] = [
        (
            "payment.charge.noted",
            "the remaining amount is stored in the transaction that records the capture, which has the crash point payment.capture.recorded",
        ),
        (
            "payment.reminder.sent",
            "no invoice of a run becomes overdue; a test of payment kills its process at this point",
        ),
    ];

    /// Returns the Rust files of the libraries and services, without those of this crate.
    fn sources() -> Vec<(PathBuf, String)> {
        let this_crate = Path::new(env!("CARGO_MANIFEST_DIR"));
        let root = this_crate.ancestors().nth(3).unwrap();
        let mut open = vec![root.join("libs"), root.join("services")];
        let mut found = Vec::new();
        while let Some(path) = open.pop() {
            if path.is_dir() && path != this_crate {
                open.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
            } else if path.extension().is_some_and(|ending| ending == "rs") {
                found.push((path.clone(), std::fs::read_to_string(&path).unwrap()));
            }
        }
        assert!(!found.is_empty(), "no source files in {}", root.display());
        found
    }

    /// Returns the string literals that follow this call in the source files. Other arguments are
    /// ignored.
    fn named(call: &str) -> BTreeSet<String> {
        let mut found = BTreeSet::new();
        for (_, text) in sources() {
            for after in text.split(call).skip(1) {
                let literal = after.trim_start().strip_prefix('"');
                if let Some((name, _)) = literal.and_then(|after| after.split_once('"')) {
                    found.insert(name.to_owned());
                }
            }
        }
        found
    }

    /// Returns the names in the code: string literals, and the names that payment builds from its
    /// steps (`services/payment/src/intents/crash.rs`).
    fn in_the_code() -> BTreeSet<String> {
        let mut found = named("crash::point(");
        for step in named("places!(") {
            let places = ["noted", "claimed", "answered", "recorded"];
            found.extend(places.map(|place| format!("payment.{step}.{place}")));
        }
        found
    }

    #[test]
    fn the_list_contains_exactly_the_points_in_the_code() {
        let listed = POINTS.iter().map(|point| point.name.to_owned());
        let excused = UNREACHABLE.iter().map(|(name, _)| (*name).to_owned());
        assert_eq!(
            listed.chain(excused).collect::<BTreeSet<_>>(),
            in_the_code()
        );
    }

    #[test]
    fn every_crash_point_outside_payment_has_a_literal_name() {
        // Payment may build the names of its crash points with a function. All other code must use
        // string literals.
        let other = sources().into_iter().filter(|(path, text)| {
            let literals = text.matches("crash::point(\"").count();
            let calls = text.matches("crash::point(").count();
            let is_payment = path.components().any(|part| part.as_os_str() == "payment");
            calls != literals && !is_payment
        });
        let other: Vec<PathBuf> = other.map(|(path, _)| path).collect();
        assert!(other.is_empty(), "{other:?}");
    }

    #[test]
    fn each_point_is_listed_once_with_what_it_tests() {
        let mut seen = BTreeSet::new();
        for point in POINTS {
            assert!(seen.insert((point.service, point.name)), "{point:?}");
            assert!(point.proves.len() > 20, "{point:?}");
        }
    }
}
