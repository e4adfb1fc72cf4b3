//! Tells the owner what works, and what they must do next.

use hexcab_cities::{City, city::CITY_FILE};
use hexcab_stack::fleet;

use super::{
    plan::Plan,
    start::{CityState, ProxyState},
};
use crate::{
    server::{Https, Layout, by_hand, caddy::ROOT_CERTIFICATE_PATH},
    supervision::{documentation, stop_by_hand},
};

/// `link` is that for the first operator, if the city runs and has none.
pub fn text(
    layout: &Layout,
    plan: &Plan,
    city: &CityState,
    proxy: &anyhow::Result<ProxyState>,
    link: Option<&str>,
) -> String {
    let url = plan.domain.url();
    let state = proxy.as_ref().ok().copied();
    let is_new = plan.old_options.is_none() || plan.starts_over || link.is_some();
    let has_new_address = plan
        .old_options
        .as_ref()
        .is_none_or(|old| old.public_url != plan.options.public_url);
    let mut steps = Vec::new();
    if let Err(error) = proxy {
        steps.push(format!("HTTPS does not work yet: {error:#}"));
    }
    steps.extend(start_by_hand(layout, city, state));
    if is_new || has_new_address || state == Some(ProxyState::WithoutCertificate) {
        steps.push(firewall(layout));
    }
    steps.extend(state.and_then(|state| certificate(layout, plan, state)));
    if is_new {
        steps.push(first_operator(link));
    }
    steps.extend(missing_setup(layout, plan));
    if is_new {
        steps.push(first_ride(plan));
    }
    steps.extend(missing_payment(layout, plan));
    let title = match (city, state) {
        (CityState::Running(_), Some(ProxyState::Serving)) => format!("hexcab runs at {url}"),
        _ => format!("hexcab is set up for {url}"),
    };
    let numbered: Vec<String> = (1..)
        .zip(steps)
        .map(|(number, step): (u32, String)| {
            format!("\n{number}. {}\n", step.replace('\n', "\n   "))
        })
        .collect();
    format!(
        "\n{title}\n{}\n`sudo hexcab doctor` says what is wrong or missing. The manual is {}.",
        numbered.concat(),
        documentation("operate/server.md")
    )
}

fn start_by_hand(layout: &Layout, city: &CityState, proxy: Option<ProxyState>) -> Option<String> {
    let mut commands = match city {
        CityState::Running(_) => Vec::new(),
        CityState::Stopped => vec![by_hand::start_city(layout)],
        CityState::Outdated => vec![stop_by_hand(layout), by_hand::start_city(layout)],
    };
    if proxy == Some(ProxyState::Stopped) {
        commands.push(by_hand::start_caddy(layout));
    }
    (!commands.is_empty()).then(|| {
        format!(
            "systemd does not run here, so nothing starts by itself, and there is no nightly `hexcab backup`.\n\
             Run this as root. `hexcab status` then shows the services within a minute:\n  {}",
            commands.join("\n  ")
        )
    })
}

fn firewall(layout: &Layout) -> String {
    let commands = if layout.path("usr/bin/firewall-cmd").exists() {
        "sudo firewall-cmd --permanent --add-service=http --add-service=https && sudo firewall-cmd --reload"
    } else if layout.path("usr/sbin/ufw").exists() {
        "sudo ufw allow ssh && sudo ufw allow 80,443/tcp && sudo ufw enable"
    } else {
        "sudo apt install ufw && sudo ufw allow ssh && sudo ufw allow 80,443/tcp && sudo ufw enable"
    };
    format!(
        "Open the TCP ports 80 and 443 in the firewall of your provider or router. All other ports can stay closed,\n\
         except the one of SSH. For a firewall on this machine, with SSH on port 22:\n  {commands}"
    )
}

fn certificate(layout: &Layout, plan: &Plan, proxy: ProxyState) -> Option<String> {
    let domain = &plan.domain;
    match (plan.https, proxy) {
        (Https::OwnProxy, _) => Some(format!(
            "Let your proxy serve {} and set X-Forwarded-For. It must forward /webhooks to\n\
             127.0.0.1:{}, and all else, with WebSockets, to 127.0.0.1:{}.",
            domain.url(),
            plan.webhook_port,
            plan.gateway_port
        )),
        (Https::LetsEncrypt, ProxyState::Serving) => None,
        (Https::LetsEncrypt, _) => Some(format!(
            "Caddy has no certificate yet. It gets one when the DNS records of {domain} (A, and AAAA if there\n\
             is one) point to this machine, and the ports are open. It tries again by itself, and its log\n\
             (`journalctl -u caddy`) says why an attempt has failed."
        )),
        (Https::Local, ProxyState::WithoutCertificate) => Some(format!(
            "Caddy does not answer at {}. Check that this address is one of this machine, and read\n\
             `journalctl -u caddy`.",
            domain.url()
        )),
        (Https::Local, _) => Some(local_authority(layout, plan)),
    }
}

fn local_authority(layout: &Layout, plan: &Plan) -> String {
    let domain = &plan.domain;
    let name = if domain.is_ip_address() {
        String::new()
    } else {
        format!(
            "\nThey must also find the name {domain}: add it to your router's DNS, or to a computer's hosts file."
        )
    };
    format!(
        "Each phone and computer must trust the local authority. Open http://{domain}{ROOT_CERTIFICATE_PATH} there, and install it:\n  \
         iPhone: Settings, Profile Downloaded; then General, About, Certificate Trust Settings\n  \
         Android: Settings, search for \"CA certificate\"\n  \
         the file on this machine: {}{name}",
        layout.root_certificate().display()
    )
}

fn first_operator(link: Option<&str>) -> String {
    let what = "Create your account for the console. You need an authenticator app on your phone.";
    match link {
        Some(link) => format!("{what}\nThis link works once, within 24 hours:\n  {link}"),
        None => format!(
            "{what}\nWhen hexcab runs, this command prints your link:\n  \
             hexcab operator invite YOUR-E-MAIL-ADDRESS --role administrator"
        ),
    }
}

fn missing_setup(layout: &Layout, plan: &Plan) -> Option<String> {
    let city = City {
        company: plan.company.clone(),
        ..plan.town.city.clone()
    };
    Some(format!(
        "Complete the town's rules, in the console ({}/console/) or in {}.\nUntil then, orders are refused, because\n{}",
        plan.domain.url(),
        layout.town().join(CITY_FILE).display(),
        fleet::missing_setup(&city)?
    ))
}

fn first_ride(plan: &Plan) -> String {
    let url = plan.domain.url();
    let codes = if fleet::has_sms_provider(&plan.options.settings) {
        ""
    } else {
        "\nUntil you add an SMS provider, `sudo hexcab codes` shows the sign-in codes."
    };
    format!(
        "Add a driver with their car in the console, and take a first ride.\n\
         Drivers open {url}/drive/ and riders {url}/ride/{codes}"
    )
}

fn missing_payment(layout: &Layout, plan: &Plan) -> Option<String> {
    let trip = &plan.town.city.trip;
    let can_pay = trip.cash || trip.terminal || fleet::has_processor(&plan.options.settings);
    (!can_pay).then(|| {
        format!(
            "Riders have no way to pay. Write `cash = true` below `[trip]` in {}, or connect Stripe.",
            layout.town().join(CITY_FILE).display()
        )
    })
}
