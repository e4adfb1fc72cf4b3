//! Checks the city of a fleet's server: its settings, its unit, and the processes that run.

use std::process::Command;

use hexcab_cities::City;
use hexcab_stack::{
    fleet::{
        self,
        options_file::{OPTIONS_FILE, OptionsFile},
    },
    folder::{self, CityFile},
};

use super::{finding::Finding, machine, postgres, stuck, time_zone};
use crate::{
    backup::age,
    command::city::check::rules_in,
    server::{Layout, SERVICE, broker, by_hand, units::Program},
    supervision::{self, unit_property},
};

/// With less free memory, a backup or a busy hour can make the kernel end a process.
const MEMORY_RESERVE_BYTES: u64 = 256 << 20;

pub async fn check(layout: &Layout, options: &anyhow::Result<Option<OptionsFile>>) -> Vec<Finding> {
    let mut findings = vec![
        machine::memory(MEMORY_RESERVE_BYTES, "stop other programs, or add memory"),
        clock(layout),
    ];
    findings.extend(settings(layout, options));
    findings.push(unit(layout));
    match CityFile::find(Some(&layout.data())) {
        Ok((_, city)) => {
            findings.extend(services(layout, &city).await);
            findings.extend(stuck::check(&city).await);
            findings.push(version(layout, &city).await);
            findings.extend(postgres::check(layout, &city.postgres).await);
            findings.extend(time_zone::check(&city).await);
        }
        Err(_) => findings.push(not_running(layout)),
    }
    findings
}

fn clock(layout: &Layout) -> Finding {
    const SUBJECT: &str = "clock";
    const WHY: &str = "Bookings and the codes of authenticator apps need the right time";
    let answer = layout.has_systemd().then(|| {
        Command::new("timedatectl")
            .args(["show", "--property=NTPSynchronized", "--value"])
            .output()
    });
    match answer.and_then(Result::ok).map(|answer| answer.stdout) {
        Some(said) if said.starts_with(b"yes") => Finding::good(SUBJECT, "synchronised"),
        Some(said) if said.starts_with(b"no") => Finding::note(
            SUBJECT,
            format!("not synchronised. {WHY}: sudo timedatectl set-ntp true"),
        ),
        Some(_) | None => Finding::note(
            SUBJECT,
            format!("unknown whether it is synchronised. {WHY}; compare `date` with your phone"),
        ),
    }
}

fn settings(layout: &Layout, options: &anyhow::Result<Option<OptionsFile>>) -> Vec<Finding> {
    const SUBJECT: &str = "options";
    let options = match options {
        Ok(Some(options)) => options,
        Ok(None) => {
            let file = layout.data().join(OPTIONS_FILE);
            let message = format!(
                "{} is missing; `sudo hexcab setup` writes it",
                file.display()
            );
            return vec![Finding::fault(SUBJECT, message)];
        }
        Err(error) => return vec![Finding::fault(SUBJECT, format!("{error:#}"))],
    };
    let mut findings = options.city.as_deref().map(rules).unwrap_or_default();
    findings.push(broker(layout));
    let notices = fleet::notices(&options.settings).into_iter();
    findings.extend(notices.map(|notice| Finding::note(SUBJECT, notice)));
    findings
}

fn broker(layout: &Layout) -> Finding {
    const SUBJECT: &str = "broker";
    match broker::ensure_installed(layout) {
        Ok(()) => Finding::good(SUBJECT, "Apache Kafka"),
        Err(error) => Finding::fault(SUBJECT, format!("{error:#}")),
    }
}

fn rules(folder_or_id: &str) -> Vec<Finding> {
    const SUBJECT: &str = "city.toml";
    match rules_in(folder_or_id) {
        Ok(city) => vec![
            Finding::good(SUBJECT, format!("valid, for {}", city.name)),
            orders(&city),
        ],
        Err(error) => vec![Finding::fault(
            SUBJECT,
            format!(
                "{error:#}\nUntil you correct it, hexcab uses the last valid rules, if it has any"
            ),
        )],
    }
}

/// Whether a city with a public address takes orders.
pub fn orders(city: &City) -> Finding {
    const SUBJECT: &str = "orders";
    match fleet::missing_setup(city) {
        Some(missing) => Finding::fault(SUBJECT, format!("are refused, because\n{missing}")),
        None => Finding::good(SUBJECT, "the company, the fares and the tax are set"),
    }
}

fn unit(layout: &Layout) -> Finding {
    const SUBJECT: &str = "start at boot";
    if let Some(program) = Program::installed(layout).filter(|program| !program.path().is_file()) {
        let message = format!("{program} is missing; install it, or run `sudo hexcab setup`");
        Finding::fault(SUBJECT, message)
    } else if !layout.has_systemd() {
        Finding::note(
            SUBJECT,
            "systemd does not run, so you start hexcab yourself",
        )
    } else if unit_property(SERVICE, "UnitFileState") == "enabled" {
        Finding::good(SUBJECT, format!("{SERVICE} is enabled"))
    } else {
        let message =
            format!("hexcab stays off after a power cut: sudo systemctl enable {SERVICE}");
        Finding::fault(SUBJECT, message)
    }
}

fn not_running(layout: &Layout) -> Finding {
    let state = if folder::is_in_use(&layout.data()) {
        "is starting or stopping; check again in a minute".to_owned()
    } else if layout.has_systemd() {
        format!("does not run; start it: sudo systemctl restart {SERVICE}")
    } else {
        format!("does not run; start it: {}", by_hand::start_city(layout))
    };
    let log = supervision::last_messages(layout);
    Finding::fault("services", format!("hexcab {state}\n{log}"))
}

async fn services(layout: &Layout, city: &CityFile) -> Vec<Finding> {
    const SUBJECT: &str = "services";
    let status = match supervision::status(city).await {
        Ok(status) => status,
        Err(error) => {
            let restart = supervision::restart_advice(layout);
            return vec![Finding::fault(SUBJECT, format!("{error:#}; {restart}"))];
        }
    };
    let complaints = supervision::complaints(&status);
    let mut findings = vec![if complaints.is_empty() {
        let up = age(status.up_s.try_into().unwrap_or_default());
        Finding::good(SUBJECT, format!("all are healthy; started {up} ago"))
    } else {
        Finding::fault(SUBJECT, complaints.join("\n"))
    }];
    for service in status.services.iter().filter(|one| one.restarts > 0) {
        let message = format!(
            "crashes of {} since the start: {}; its log is {}",
            service.name, service.restarts, service.log
        );
        findings.push(Finding::note(SUBJECT, message));
    }
    findings
}

async fn version(layout: &Layout, city: &CityFile) -> Finding {
    const SUBJECT: &str = "version";
    let running = supervision::version(&supervision::program_of(city)).await;
    match Program::installed(layout) {
        Some(program) if !supervision::runs(city, program.path()) => Finding::note(
            SUBJECT,
            format!(
                "{running} runs, but {program} was replaced since; use it: sudo hexcab upgrade"
            ),
        ),
        Some(_) | None => Finding::good(SUBJECT, running),
    }
}

#[cfg(test)]
mod tests {
    use super::{super::finding::Severity, *};

    #[test]
    fn a_mistake_in_the_rules_is_a_fault_with_its_line() {
        let town = tempfile::tempdir().unwrap();
        std::fs::write(town.path().join("city.toml"), "id = krems").unwrap();
        let finding = rules(town.path().to_str().unwrap()).remove(0);
        assert_eq!(finding.severity, Severity::Fault);
        assert!(finding.message.contains("line 1"), "{finding}");
    }

    #[test]
    fn valid_rules_with_example_fares_are_a_fault() {
        let [valid, orders] = rules("sf").try_into().unwrap();
        assert_eq!(valid.severity, Severity::Good);
        assert_eq!(orders.severity, Severity::Fault);
        assert!(orders.message.contains("the fare of xl"), "{orders}");
    }
}
