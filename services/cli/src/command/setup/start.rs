//! Starts the city and Caddy with their new files, and checks that HTTPS answers.

use std::{
    net::{Ipv4Addr, SocketAddr},
    time::Duration,
};

use anyhow::{Context as _, anyhow, bail, ensure};
use hexcab_stack::{
    folder::{CityFile, is_in_use},
    terminal,
};
use tokio::time::{Instant, sleep};

use super::{install::Changes, plan::Plan};
use crate::{
    server::{BACKUP_TIMER, Https, Layout, SERVICE, caddy, programs, systemctl},
    supervision::{last_messages, stop_by_hand},
};

const CADDY_SERVICE: &str = "caddy.service";
const HTTPS_PORT: u16 = 443;
/// Let's Encrypt usually issues a certificate within ten seconds.
const CERTIFICATE_TIMEOUT: Duration = Duration::from_secs(45);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
const CERTIFICATE_POLL: Duration = Duration::from_secs(1);

pub enum CityState {
    Running(Box<CityFile>),
    /// Without systemd: the owner must start it.
    Stopped,
    /// Without systemd: the owner must restart it.
    Outdated,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProxyState {
    Serving,
    /// Caddy runs, but does not answer with a valid certificate.
    WithoutCertificate,
    /// Without systemd: the owner must start it.
    Stopped,
    /// The owner runs another proxy.
    Own,
}

/// Makes sure that no city uses the data folder.
pub fn stop_city(layout: &Layout) -> anyhow::Result<()> {
    if layout.has_systemd() && layout.is_set_up() {
        systemctl(&["stop", SERVICE])?;
    }
    ensure_unused(layout)
}

fn ensure_unused(layout: &Layout) -> anyhow::Result<()> {
    ensure!(
        !is_in_use(&layout.data()),
        "a hexcab that was started by hand runs; stop it, and run this command again:\n{}",
        stop_by_hand(layout)
    );
    Ok(())
}

fn running(layout: &Layout) -> anyhow::Result<CityFile> {
    Ok(CityFile::find(Some(&layout.data()))?.1)
}

/// Starts or restarts the city where systemd runs. If it does not start with changed options, it
/// gets the old ones again.
pub fn city(layout: &Layout, plan: &Plan, changes: Changes) -> anyhow::Result<CityState> {
    if !layout.has_systemd() {
        return Ok(match (running(layout), changes) {
            (Ok(city), Changes::InEffect) => CityState::Running(Box::new(city)),
            (Ok(_), Changes::NeedRestart) => CityState::Outdated,
            (Err(_), _) => CityState::Stopped,
        });
    }
    systemctl(&["daemon-reload"])?;
    if changes == Changes::NeedRestart || running(layout).is_err() {
        terminal::step("starting hexcab");
        if let Err(error) = restart(layout) {
            return Err(undo_options(layout, plan, error));
        }
    }
    systemctl(&["start", BACKUP_TIMER])?;
    Ok(CityState::Running(Box::new(running(layout)?)))
}

fn restart(layout: &Layout) -> anyhow::Result<()> {
    systemctl(&["stop", SERVICE])?;
    ensure_unused(layout)?;
    systemctl(&["start", SERVICE])
        .map(drop)
        .map_err(|_| anyhow!("hexcab does not start. {}", last_messages(layout)))
}

fn undo_options(layout: &Layout, plan: &Plan, error: anyhow::Error) -> anyhow::Error {
    let old = plan
        .old_options
        .as_ref()
        .filter(|old| **old != plan.options && !plan.replaces_town);
    let undone = old.map(|old| old.write(&layout.data()).and_then(|()| restart(layout)));
    let advice = match undone {
        Some(Ok(())) => "The options were not changed, and hexcab runs as before.",
        Some(Err(_)) => "The options were not changed. `sudo hexcab doctor` looks for the cause.",
        None => "Remove the cause, and run `sudo hexcab setup` again; it keeps your answers.",
    };
    anyhow!("{error:#}\n{advice}")
}

/// Installs Caddy if it is missing, gives it the site, and reloads it.
pub async fn proxy(layout: &Layout, plan: &Plan) -> anyhow::Result<ProxyState> {
    if plan.https == Https::OwnProxy {
        if caddy::leave_to_own_proxy(layout)? {
            // A Caddy that does not run has nothing to reload.
            let _is_stopped = caddy::run(layout, "reload");
        }
        return Ok(ProxyState::Own);
    }
    if !caddy::is_installed() {
        programs::install("caddy").map_err(|error| {
            anyhow!(
                "cannot install Caddy: {error:#}\nInstall its package as https://caddyserver.com/docs/install \
                 describes, and run `sudo hexcab setup` again; it keeps your answers."
            )
        })?;
    }
    let has_changed = plan
        .site()
        .install(layout, || caddy::run(layout, "validate"))?;
    if layout.has_systemd() {
        run_caddy_unit(has_changed)?;
    } else if caddy::run(layout, "reload").is_err() {
        return Ok(ProxyState::Stopped);
    }
    terminal::step(format_args!(
        "waiting for the certificate of {}",
        plan.domain
    ));
    Ok(match wait_for_certificate(layout, plan).await {
        Ok(()) => ProxyState::Serving,
        Err(_) => ProxyState::WithoutCertificate,
    })
}

/// A reload ends the WebSockets of all apps, so it happens only after a change.
fn run_caddy_unit(has_changed: bool) -> anyhow::Result<()> {
    let action = if has_changed {
        "reload-or-restart"
    } else {
        "start"
    };
    systemctl(&["enable", CADDY_SERVICE])?;
    let Err(error) = systemctl(&[action, CADDY_SERVICE]) else {
        return Ok(());
    };
    let mut journal = programs::command("journalctl");
    journal.args(["--output=cat", "--lines=20", "--unit", CADDY_SERVICE]);
    let messages = programs::output(&mut journal).unwrap_or_default();
    let cause = messages
        .lines()
        .rfind(|line| line.starts_with("Error"))
        .map_or_else(|| format!("{error:#}"), str::to_owned);
    bail!(
        "Caddy does not start. {cause}\nIf another web server has the port 80 or 443, stop it and run \
         `sudo hexcab setup` again, or keep it and run `sudo hexcab setup --https own-proxy`."
    )
}

/// Connects to this machine, because a machine behind NAT often cannot reach its public address.
async fn wait_for_certificate(layout: &Layout, plan: &Plan) -> anyhow::Result<()> {
    let caddy = SocketAddr::from((Ipv4Addr::LOCALHOST, HTTPS_PORT));
    let mut client = reqwest::Client::builder()
        .no_proxy()
        .timeout(REQUEST_TIMEOUT)
        .resolve(&plan.domain.to_string(), caddy);
    if plan.https == Https::Local {
        let root = std::fs::read(layout.root_certificate()).context("root certificate")?;
        client = client.tls_certs_only([reqwest::Certificate::from_pem(&root)?]);
    }
    let client = client.build()?;
    // Caddy answers this path at once, also while the city is stopped.
    let url = format!("{}/webhooks", plan.domain.url());
    let deadline = Instant::now() + CERTIFICATE_TIMEOUT;
    loop {
        match client.get(&url).send().await {
            Ok(_) => return Ok(()),
            Err(error) if Instant::now() > deadline => return Err(error.into()),
            Err(_) => sleep(CERTIFICATE_POLL).await,
        }
    }
}
