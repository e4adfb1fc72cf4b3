//! Makes the plan. A flag has priority over an answer, and an answer over the present server.

mod town;

use std::{
    net::{Ipv4Addr, TcpListener},
    path::Path,
};

use anyhow::{Context as _, ensure};
use hexcab_cities::{City, Company, city::CITY_FILE};
use hexcab_stack::{
    Stores,
    fleet::{self, options_file::OptionsFile},
};

use super::{
    dialogue::{Dialogue, Question},
    plan::Plan,
};
use crate::{
    cli::SetupArguments,
    server::{
        Domain, Https, Layout,
        town::{Town, rules_with_company},
        units::Program,
    },
};
use town::present_town;

const FIRST_PORT: u16 = 8080;

const DOMAIN_HELP: &str = "\
Under which name do phones reach this machine? Its DNS record must point here, as in taxi.example.com.
For a trial in your own network, enter this machine's IP address, or a name such as taxi.test.";
const COMPANY_HELP: &str = "\
Who issues the receipts? Orders need its name and address, and most countries also require the tax number.";

/// The sources of the plan's values.
struct Interview<'a, 'b> {
    layout: &'a Layout,
    arguments: &'a SetupArguments,
    dialogue: &'a mut Dialogue<'b>,
    /// Whether values that exist are asked, too. With a flag, only missing ones are.
    asks_all: bool,
}

pub fn plan(
    layout: &Layout,
    arguments: &SetupArguments,
    binary: &Path,
    dialogue: &mut Dialogue<'_>,
) -> anyhow::Result<Plan> {
    let old_options = OptionsFile::read(&layout.data())?;
    let mut options = old_options.clone().unwrap_or_default();
    change_settings(&mut options, arguments)?;
    fleet::check_settings(&options.settings)?;
    options.stack = Some(Stores::Kafka);
    let mut interview = Interview {
        layout,
        arguments,
        asks_all: dialogue.has_user() && !arguments.names_a_change(),
        dialogue,
    };
    let present = present_town(layout, &options)?;
    let present_city = present.as_ref().map(|town| town.city.clone());
    let mut town = interview.town(present)?;
    let replaces_town = present_city
        .as_ref()
        .is_some_and(|city| city.id != town.city.id);
    let starts_over = interview.starts_over(present_city.as_ref(), &town.city)?;
    if !replaces_town && layout.town().join(CITY_FILE).is_file() {
        town.city = City::read(&layout.town())?;
    }
    let old_domain = options
        .public_url
        .as_ref()
        .and_then(|url| url.host().parse().ok());
    let domain = interview.domain(old_domain.as_ref())?;
    let https = https(layout, arguments, old_domain.as_ref(), &domain)?;
    let company = interview.company(&town)?;

    let gateway_port = arguments
        .gateway_port
        .or(options.ports.gateway_port)
        .map_or_else(
            || free_port([options.ports.webhook_port, options.ports.gateway_grpc_port]),
            Ok,
        )?;
    let webhook_port = options
        .ports
        .webhook_port
        .filter(|port| *port != gateway_port)
        .map_or_else(
            || free_port([Some(gateway_port), options.ports.gateway_grpc_port]),
            Ok,
        )?;
    let grpc_port = options
        .ports
        .gateway_grpc_port
        .filter(|port| *port != gateway_port)
        .map_or_else(|| free_port([Some(gateway_port), Some(webhook_port)]), Ok)?;
    options.ports.gateway_grpc_port = Some(grpc_port);
    options.ports.gateway_port = Some(gateway_port);
    options.ports.webhook_port = Some(webhook_port);
    options.city = Some(layout.town().to_string_lossy().into_owned());
    // An address that the owner has written for their own proxy can have a port.
    if https != Https::OwnProxy || old_domain.as_ref() != Some(&domain) {
        options.public_url = Some(domain.url().parse().map_err(anyhow::Error::msg)?);
    }
    if replaces_town {
        options.data = None;
        options.forecast = None;
    }
    if options.data.is_none() && town.has_streets() {
        options.data = Some(layout.town());
    }
    Ok(Plan {
        town,
        replaces_town,
        starts_over,
        company,
        domain,
        https,
        gateway_port,
        webhook_port,
        options,
        old_options,
        binary: binary.to_owned(),
        program: Program::for_binary(layout, binary),
    })
}

fn change_settings(options: &mut OptionsFile, arguments: &SetupArguments) -> anyhow::Result<()> {
    for name in &arguments.unset {
        options.unset(name)?;
    }
    for setting in &arguments.settings {
        options.set(setting.clone());
    }
    Ok(())
}

/// A choice stays, unless it was the only possible one for the old domain.
fn https(
    layout: &Layout,
    arguments: &SetupArguments,
    old_domain: Option<&Domain>,
    domain: &Domain,
) -> anyhow::Result<Https> {
    let was_private = old_domain.is_some_and(Domain::is_private);
    let https = match (arguments.https, Https::chosen(layout)) {
        (Some(https), _) => https,
        (None, Some(Https::OwnProxy)) => Https::OwnProxy,
        (None, Some(Https::Local)) if !was_private => Https::Local,
        (None, _) if domain.is_private() => Https::Local,
        (None, _) => Https::LetsEncrypt,
    };
    ensure!(
        https != Https::LetsEncrypt || !domain.is_private(),
        "Let's Encrypt needs a public domain, and {domain} is none; use another --domain, or --https local"
    );
    Ok(https)
}

fn free_port(except: [Option<u16>; 2]) -> anyhow::Result<u16> {
    (FIRST_PORT..u16::MAX)
        .filter(|port| !except.contains(&Some(*port)))
        .find(|port| TcpListener::bind((Ipv4Addr::LOCALHOST, *port)).is_ok())
        .context("cannot listen on any port of 127.0.0.1; is the loopback interface up?")
}

impl Interview<'_, '_> {
    fn domain(&mut self, present: Option<&Domain>) -> anyhow::Result<Domain> {
        let question = Question {
            help: DOMAIN_HELP,
            prompt: "Domain",
            flag: "--domain",
            default: present.map(Domain::to_string),
        };
        let kept = present.filter(|_| !self.asks_all).cloned();
        let given = self.arguments.domain.clone().or(kept);
        self.given_or_asked(given, &question, |text| {
            text.parse().map_err(anyhow::Error::msg)
        })
    }

    fn company(&mut self, town: &Town) -> anyhow::Result<Company> {
        type Set = fn(&mut Company, &str);
        let arguments = self.arguments;
        let mut company = town.city.company.clone();
        let is_asked = self.asks_all || company.name.is_empty() && arguments.company.is_none();
        let name = Question {
            help: COMPANY_HELP,
            prompt: "Company",
            flag: "--company",
            default: Some(company.name.clone()).filter(|name| !name.is_empty()),
        };
        let optional = |prompt, flag, present: &str| Question {
            help: "",
            prompt,
            flag,
            default: Some(present.to_owned()),
        };
        let address = company.address.join("; ");
        let fields: [(Question<'_>, &Option<String>, Set); 4] = [
            (name, &arguments.company, |company, text| {
                company.name = text.to_owned()
            }),
            (
                optional("Address, with ; between its lines", "--address", &address),
                &arguments.address,
                |company, text| company.address = lines(text),
            ),
            (
                optional("Tax number", "--tax-id", &company.tax_id),
                &arguments.tax_id,
                |company, text| company.tax_id = text.to_owned(),
            ),
            (
                optional("Phone or e-mail for riders", "--contact", &company.contact),
                &arguments.contact,
                |company, text| company.contact = text.to_owned(),
            ),
        ];
        for (question, given, set) in fields {
            let changed = |text: &str| {
                let mut changed = company.clone();
                set(&mut changed, text.trim());
                ensure!(!changed.name.is_empty(), "the company needs a name");
                rules_with_company(town.folder(), &changed)?;
                Ok(changed)
            };
            company = match given {
                Some(text) => changed(text).context(question.flag.to_owned())?,
                None if is_asked => self.dialogue.ask(&question, changed)?,
                None => continue,
            };
        }
        Ok(company)
    }

    fn given_or_asked<T>(
        &mut self,
        given: Option<T>,
        question: &Question<'_>,
        read: impl FnMut(&str) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        given.map_or_else(|| self.dialogue.ask(question, read), Ok)
    }
}

fn lines(text: &str) -> Vec<String> {
    text.split(';')
        .map(str::trim)
        .filter(|line| !line.is_empty())
        .map(str::to_owned)
        .collect()
}
