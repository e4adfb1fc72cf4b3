//! The programs from which a city of an older release runs, and their replacement.

use std::{
    fs::{self, Permissions},
    os::unix::fs::PermissionsExt as _,
    path::{Path, PathBuf},
};

use hexcab_e2e::{City, SERVICES, binary, eventually, old_release};
use tokio::process::Command;

/// The launcher. From release 0.1.3 on, this program also runs the services.
pub const LAUNCHER: &str = "hexcab";

/// Time limits of calls, because a busy machine needs more than the usual seconds.
const TIME_LIMITS: [(&str, &str); 4] = [
    ("gateway", "http.deadline_ms=60000"),
    ("gateway", "peers_timeout_ms=60000"),
    ("dispatch", "trip_timeout_ms=60000"),
    ("dispatch", "location_timeout_ms=60000"),
];

/// Whether a source file of the older release contains this text.
pub fn old_release_has(file: &str, text: &str) -> bool {
    fs::read_to_string(old_release().join("../..").join(file))
        .is_ok_and(|source| source.contains(text))
}

/// Shell commands that set what this release's launcher sets for a trial, and older ones do not.
const TRIAL_SETTINGS: &str = r#"case $service in pricing | payment | gateway) export HEXCAB_TRIAL=true ;; esac
[ "$service" != payment ] || export HEXCAB_PROCESSOR__PAYMENT_METHOD=pm_card_visa
"#;

fn keys(city: &City) -> &Path {
    let token = city.file["service_token_file"].as_str().unwrap();
    Path::new(token).parent().unwrap()
}

/// Shell commands that also give each service its credential, as the release notes ask.
fn new_settings(city: &City) -> String {
    let keys = keys(city).display();
    format!(
        r#"{TRIAL_SETTINGS}[ ! -e "{keys}/$service-credential" ] || export HEXCAB_PEERS_TOKEN_FILE="{keys}/$service-credential"
[ -z "$HEXCAB_SERVER__SERVICE_TOKEN_FILE" ] || export HEXCAB_SERVER__CALLER_HASHES_FILE="{keys}/caller-hashes"
"#
    )
}

pub struct Installation {
    folder: PathBuf,
    is_one_program: bool,
}

impl Installation {
    /// Installs the older release.
    pub fn new(folder: PathBuf) -> Self {
        fs::create_dir(&folder).unwrap();
        let is_one_program = old_release_has("services/cli/stack/src/lib.rs", "link_own_program");
        let installation = Self {
            folder,
            is_one_program,
        };
        installation.install_launcher(&old_release().join(LAUNCHER));
        if !is_one_program {
            for service in SERVICES {
                installation.install_service(service, &old_release().join(program(service)), "");
            }
        }
        installation
    }

    /// Starts the older release, and then installs this one for the services that restart.
    pub async fn start(&self, data: &Path, options: &[&str]) -> City {
        let limits = TIME_LIMITS.map(|(service, limit)| format!("--set={service}.{limit}"));
        let mut options = options.to_vec();
        if self.is_one_program {
            options.extend(limits.iter().map(String::as_str));
        }
        let city = City::start_in(data, &self.folder.join(LAUNCHER), &options).await;
        let created = Command::new(binary(LAUNCHER))
            .args(["cluster", "keys", "--dir"])
            .arg(keys(&city))
            .output()
            .await
            .unwrap();
        assert!(created.status.success(), "{created:?}");
        if self.is_one_program {
            let script = self.folder.join("script");
            let program = binary(LAUNCHER);
            let run = format!("exec '{}' \"$@\"", program.display());
            let settings = new_settings(&city);
            write_script(&script, &format!("service=$2\n{settings}{run}"));
            self.install_launcher(&script);
        }
        city
    }

    /// Replaces a running service by that of this release. Older releases lack some services.
    pub async fn upgrade(&self, city: &City, service: &str) {
        if city.file["services"][service].is_null() {
            return;
        }
        let expected = if self.is_one_program {
            binary(LAUNCHER)
        } else {
            let program = binary(&program(service));
            self.install_service(service, &program, &new_settings(city));
            program
        };
        let older = PathBuf::from(format!("/proc/{}", city.pid(service).await));
        city.restart(service).await;
        // Until then, it still answers on its open connections.
        eventually(&format!("the older {service} has ended"), || async {
            (!older.exists()).then_some(())
        })
        .await;
        let running = fs::read_link(format!("/proc/{}/exe", city.pid(service).await)).unwrap();
        assert_eq!(running, expected.canonicalize().unwrap(), "{service}");
    }

    fn install_launcher(&self, program: &Path) {
        let new = self.folder.join("new");
        fs::copy(program, &new).unwrap_or_else(|error| panic!("{program:?}: {error}"));
        fs::rename(new, self.folder.join(LAUNCHER)).unwrap();
    }

    /// Installs a script that sets the time limits, for which these launchers have no option.
    fn install_service(&self, service: &str, target: &Path, commands: &str) {
        let variables: Vec<_> = TIME_LIMITS
            .iter()
            .filter(|(limited, _)| *limited == service)
            .map(|(_, limit)| format!("HEXCAB_{}", limit.replace('.', "__").to_uppercase()))
            .collect();
        let script = format!(
            "service={service}\n{commands}exec env {} '{}' \"$@\"",
            variables.join(" "),
            target.display()
        );
        write_script(&self.folder.join(program(service)), &script);
    }
}

fn write_script(file: &Path, commands: &str) {
    fs::write(file, format!("#!/bin/sh\n{commands}\n")).unwrap();
    fs::set_permissions(file, Permissions::from_mode(0o755)).unwrap();
}

fn program(service: &str) -> String {
    match service {
        "sandbox" => "hexcab-payment-sandbox".to_owned(),
        _ => format!("hexcab-{service}"),
    }
}
