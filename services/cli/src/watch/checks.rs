//! Runs the checks of one round. A fault is what the owner is told about.

use std::{
    collections::VecDeque,
    path::{Path, PathBuf},
};

use hexcab_stack::{control::ServiceView, fleet::options_file::OptionsFile, folder::CityFile};

use crate::{
    command::doctor::{
        address, archive,
        finding::{Finding, Severity},
        postgres, storage, stuck,
    },
    server::Layout,
    supervision,
};

/// A service keeps restarting if it has crashed this often within so many rounds.
const CRASHES_MAX: u32 = 3;
const CRASH_ROUNDS: usize = 15;
/// A service is down if it was not healthy in this many rounds in a row.
const DOWN_ROUNDS: usize = 3;

pub struct Checks {
    dir: PathBuf,
    city: CityFile,
    options: OptionsFile,
    /// The services in the last rounds, the newest last.
    history: VecDeque<Vec<ServiceView>>,
}

impl Checks {
    pub fn new(dir: &Path, city: CityFile, options: OptionsFile) -> Self {
        Self {
            dir: dir.to_owned(),
            city,
            options,
            history: VecDeque::new(),
        }
    }

    /// Findings with the same subject follow each other.
    pub async fn run(&mut self) -> Vec<Finding> {
        let layout = Layout::system();
        let is_server = layout.is_set_up() && self.dir == layout.data();
        let dir = self.dir.clone();
        let on_disk = move || check_storage(&dir, is_server.then(Layout::system).as_ref());
        let mut findings = tokio::task::spawn_blocking(on_disk)
            .await
            .unwrap_or_default();
        if let Ok(status) = supervision::status(&self.city).await {
            self.history.push_back(status.services);
            self.history
                .drain(..self.history.len().saturating_sub(CRASH_ROUNDS));
            findings.extend(check_services(self.history.make_contiguous()));
        }
        findings.extend(stuck::check(&self.city).await);
        if is_server {
            let update = postgres::check(&layout, &self.city.postgres).await;
            findings.extend(update.map(note_as_fault));
            findings.extend(address::certificate_end(&layout, &self.options).await);
        }
        findings
    }
}

fn check_storage(dir: &Path, server: Option<&Layout>) -> Vec<Finding> {
    let mut findings = vec![note_as_fault(storage::check_disk(dir))];
    if let Some(layout) = server {
        findings.push(note_as_fault(storage::check_backup_disk(layout)));
        findings.extend(storage::check_backups(layout));
        findings.push(archive::check(layout));
        findings.push(archive::check_restore(layout));
    }
    findings
}

/// For checks whose note is the warning that comes in time.
fn note_as_fault(mut finding: Finding) -> Finding {
    if finding.severity == Severity::Note {
        finding.severity = Severity::Fault;
    }
    finding
}

/// There is no finding while a service is not healthy, but may still recover.
fn check_services(history: &[Vec<ServiceView>]) -> Option<Finding> {
    const SUBJECT: &str = "services";
    let newest = history.last()?;
    let mut faults = Vec::new();
    for (at, service) in newest.iter().enumerate() {
        let crashes = service.restarts.saturating_sub(history[0][at].restarts);
        let rounds_down = history
            .iter()
            .rev()
            .take_while(|round| round[at].complaint.is_some());
        let state = if crashes >= CRASHES_MAX {
            format!("has crashed {crashes} times within {CRASH_ROUNDS} minutes")
        } else if let Some(complaint) = &service.complaint
            && rounds_down.count() >= DOWN_ROUNDS
        {
            format!("is down: {complaint}")
        } else {
            continue;
        };
        faults.push(format!(
            "{} {state}; its log is {}",
            service.name, service.log
        ));
    }
    if faults.is_empty() {
        let are_healthy = newest.iter().all(|service| service.complaint.is_none());
        return are_healthy.then(|| Finding::good(SUBJECT, "all are healthy"));
    }
    faults.push("`sudo hexcab doctor` looks for the cause".to_owned());
    Some(Finding::fault(SUBJECT, faults.join("\n")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_service_is_a_fault_after_several_crashes_or_minutes() {
        use Severity::{Fault, Good};
        for (rounds, expected) in [
            (vec![(7, true), (9, true)], Some(Good)),
            (vec![(7, true), (9, true), (10, true)], Some(Fault)),
            (vec![(0, false), (0, true), (0, false), (0, false)], None),
            (vec![(0, false); 3], Some(Fault)),
        ] {
            let service = |&(restarts, is_healthy): &(u32, bool)| ServiceView {
                name: "trip".to_owned(),
                pid: None,
                restarts,
                complaint: (!is_healthy).then(|| "does not listen".to_owned()),
                resident_bytes: 0,
                log: "trip.log".to_owned(),
            };
            let history: Vec<_> = rounds.iter().map(|round| vec![service(round)]).collect();
            assert_eq!(
                check_services(&history).map(|it| it.severity),
                expected,
                "{rounds:?}"
            );
        }
    }
}
