//! What `hexcab setup` is going to do, and its description for the user.

use std::path::PathBuf;

use hexcab_cities::Company;
use hexcab_stack::{
    fleet::options_file::{OPTIONS_FILE, OptionsFile},
    settings::ServiceSetting,
};

use crate::server::{
    BACKUP_TIMER, Domain, Https, Layout, SERVICE, USER,
    caddy::{self, Site},
    town::Town,
    units::{BACKUP_TIME, Program},
};

/// The server as it will be.
#[derive(Debug)]
pub struct Plan {
    pub town: Town,
    /// Whether the town's folder has another town, which is moved aside.
    pub replaces_town: bool,
    /// Whether the present data is moved aside.
    pub starts_over: bool,
    pub company: Company,
    pub domain: Domain,
    pub https: Https,
    pub gateway_port: u16,
    pub webhook_port: u16,
    pub options: OptionsFile,
    /// The options before the change, if the server has some.
    pub old_options: Option<OptionsFile>,
    /// The file of the running program.
    pub binary: PathBuf,
    pub program: Program,
}

impl Plan {
    pub fn site(&self) -> Site {
        Site {
            domain: self.domain.clone(),
            has_local_authority: self.https == Https::Local,
            gateway_port: self.gateway_port,
            webhook_port: self.webhook_port,
            grpc_port: self.options.ports.gateway_grpc_port,
        }
    }

    pub fn describe(&self, layout: &Layout) -> String {
        let city = &self.town.city;
        let receipts: Vec<&str> = [&self.company.name]
            .into_iter()
            .chain(&self.company.address)
            .chain([&self.company.tax_id, &self.company.contact])
            .map(String::as_str)
            .filter(|text| !text.is_empty())
            .collect();
        let certificate = match self.https {
            Https::LetsEncrypt => "with a certificate of Let's Encrypt",
            Https::Local => "with a certificate of a local authority, for a trial",
            Https::OwnProxy => "behind your own proxy",
        };
        let steps = self.steps(layout).join("\n  - ");
        format!(
            "
Town      {} ({}, {})
Company   {}
Address   {}, {certificate}

The steps:
  - {steps}
",
            city.name,
            city.time_zone,
            city.currency.code(),
            receipts.join(", "),
            self.domain.url()
        )
    }

    fn steps(&self, layout: &Layout) -> Vec<String> {
        let mut steps = Vec::new();
        let home = layout.home().display().to_string();
        let town = layout.town();
        if self.starts_over {
            steps.push(format!(
                "stop hexcab, move all its trips and accounts to a directory {home}/old-…, and begin without them"
            ));
        }
        if !layout.is_set_up() {
            steps.push(format!("create the user {USER}, with its data in {home}"));
        }
        if self.town.folder() != town {
            let rules = if town.exists() && !self.replaces_town {
                "; its city.toml, own places and messages there stay"
            } else {
                ""
            };
            steps.push(format!("copy the town to {}{rules}", town.display()));
        }
        if self.company != self.town.city.company {
            steps.push("write the company into its city.toml, for receipts".to_owned());
        }
        steps.extend(self.change_of_options(layout));
        if self.binary != self.program.path() {
            steps.push(format!(
                "copy this program to {}, where the service can read it",
                self.program
            ));
        }
        steps.push(if layout.is_set_up() {
            format!("check {SERVICE} and {BACKUP_TIMER}, and restart hexcab if a change needs it")
        } else {
            format!(
                "add {SERVICE}, which starts with the machine, and a backup to {} each night at {BACKUP_TIME}",
                layout.backups().display()
            )
        });
        if !layout.archiving().exists() {
            steps.push(format!(
                "archive all changes to {} every minute with pgBackRest, and install that if it is missing",
                layout.backups().display()
            ));
        }
        steps.extend(self.steps_for_caddy(layout));
        steps
    }

    /// Names the changed settings without their values, which can be secret.
    fn change_of_options(&self, layout: &Layout) -> Option<String> {
        if self.old_options.as_ref() == Some(&self.options) {
            return None;
        }
        let old = self.old_options.clone().unwrap_or_default().settings;
        let new = &self.options.settings;
        let mut names: Vec<String> = old
            .iter()
            .chain(new)
            .filter(|setting| !old.contains(setting) || !new.contains(setting))
            .map(ServiceSetting::key)
            .collect();
        names.sort();
        names.dedup();
        if self
            .old_options
            .as_ref()
            .is_some_and(|old| old.stack != self.options.stack)
        {
            names.push("the broker to Apache Kafka".to_owned());
        }
        let what = if names.is_empty() {
            "the address and the ports".to_owned()
        } else {
            format!("the change of {}", names.join(", "))
        };
        let file = layout.data().join(OPTIONS_FILE);
        Some(format!("save {what} in {}", file.display()))
    }

    fn steps_for_caddy(&self, layout: &Layout) -> Vec<String> {
        let site = layout.caddy_site();
        let mut steps = Vec::new();
        if self.https == Https::OwnProxy {
            if site.exists() {
                steps.push("take hexcab's site out of Caddy".to_owned());
            }
            return steps;
        }
        if !caddy::is_installed() {
            steps.push("install the web server Caddy with apt".to_owned());
        }
        steps.push(format!(
            "have Caddy serve {} on the ports 80 and 443 ({}); its other sites stay",
            self.domain,
            site.display()
        ));
        steps
    }
}
