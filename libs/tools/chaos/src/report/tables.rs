//! The result of a run as tables for the terminal.

use comfy_table::{Table, presets::UTF8_FULL_CONDENSED};

use super::{Report, listed};

impl Report {
    pub fn schedule_table(&self) -> Table {
        let mut table = Table::new();
        table
            .load_style(UTF8_FULL_CONDENSED)
            .set_header(["at", "fault", "target", "for", "result"]);
        for injected in &self.schedule {
            let mark = if injected.injected {
                ""
            } else {
                "not injected: "
            };
            table.add_row([
                format!("{:.1} s", injected.at_s),
                injected.fault.clone(),
                injected.target.clone(),
                format!("{:.1} s", injected.lasted_s),
                format!("{mark}{}", injected.observed),
            ]);
        }
        table
    }

    pub fn table(&self) -> Table {
        let mut table = Table::new();
        table
            .load_style(UTF8_FULL_CONDENSED)
            .set_header(["chaos", ""]);
        let injected_count: usize = self.faults.values().sum();
        let recovered = self
            .convergence_s
            .map_or_else(|| "not in time".to_owned(), |s| format!("within {s:.1} s"));
        let rides = &self.rides;
        let rows = [
            (
                "seed",
                format!("{}, {:.0} s at {}×", self.seed, self.for_s, self.speed),
            ),
            ("commit", self.commit.clone()),
            ("stack", self.stack.clone()),
            (
                "rides",
                format!(
                    "{} requested: {} completed, {} cancelled, {} expired, {} open",
                    rides.requested, rides.completed, rides.cancelled, rides.expired, rides.open
                ),
            ),
            ("could not order", self.riders_without_trip().to_string()),
            (
                "faults",
                format!("{injected_count}: {}", listed(&self.faults)),
            ),
            (
                "office",
                format!(
                    "{} requests succeeded, {} were refused",
                    self.office.done.values().sum::<usize>(),
                    self.office.refused.values().sum::<usize>()
                ),
            ),
            ("not injected", self.missed.to_string()),
            (
                "crash points",
                format!(
                    "{} reached, {} not reached, {} not scheduled",
                    self.points_reached.len(),
                    self.points_missed.len(),
                    self.points_left_out.len()
                ),
            ),
            ("restarts", listed(&self.restarts)),
            ("recovered", recovered),
            ("dead letters", self.dead_letters.len().to_string()),
            (
                "traces",
                format!(
                    "{} of {} rides connected",
                    self.traces.connected, self.traces.rides
                ),
            ),
            (
                "notified",
                format!(
                    "{} phones got {} messages, {} push notifications; the webhook got {} events",
                    self.notified.phones,
                    self.notified.messages,
                    self.notified.pushes,
                    self.notified.webhook_events
                ),
            ),
            (
                "verify",
                format!(
                    "{} checks, {} violations",
                    self.verify.checks, self.verify.violations
                ),
            ),
        ];
        for (what, value) in rows {
            table.add_row([what.to_owned(), value]);
        }
        table
    }
}
