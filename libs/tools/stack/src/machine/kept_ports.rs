//! Gives a city in a named folder the same ports at each start, so that bookmarks and a proxy keep
//! working.
//!
//! A trial takes another port when its last one is in use. A city with a public address does not,
//! because the proxy would then send its riders to another program.

use super::ports::{self, Ports};
use crate::{
    Options,
    folder::Folder,
    services::{PortPlan, Service},
    terminal,
};

/// Chooses the ports, and notes those to keep in the options.
pub(crate) async fn plan(
    options: &mut Options,
    folder: &Folder,
    ports: &mut Ports,
) -> anyhow::Result<PortPlan> {
    let mut wanted = options.ports;
    let last = options
        .remembered
        .as_ref()
        .and_then(|remembered| remembered.last_gateway_port)
        .filter(|_| wanted.gateway_port.is_none());
    if folder.was_interrupted() {
        let fixed = wanted.by_flag().map(|(_, port)| *port);
        let needed: Vec<u16> = fixed.into_iter().chain([last]).flatten().collect();
        ports::wait_until_released(&needed).await;
    }
    match last {
        Some(port) if ports::is_available(port) => wanted.gateway_port = Some(port),
        Some(port) => terminal::warn(format_args!(
            "port {port} of the last start is in use, so the gateway gets another one"
        )),
        None => {}
    }
    let plan = PortPlan::find(wanted, ports)?;
    if options.public_url.is_some() {
        options.ports.gateway_port = Some(plan.http);
        options.ports.gateway_grpc_port = Some(plan.port(Service::Gateway));
        options.ports.webhook_port = Some(plan.webhook);
    }
    if let Some(remembered) = &mut options.remembered {
        remembered.ports = options.ports;
        remembered.last_gateway_port = options.ports.gateway_port.is_none().then_some(plan.http);
    }
    Ok(plan)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fleet::options_file::OptionsFile;

    #[tokio::test]
    async fn only_a_trial_moves_when_its_port_is_in_use() {
        let folder = Folder::open(None).unwrap();
        let start = async |options: &mut Options| {
            let plan = plan(options, &folder, &mut Ports::default()).await;
            plan.map(|plan| plan.http)
        };
        let mut options = Options {
            remembered: Some(OptionsFile::default()),
            ..Options::default()
        };
        let first = start(&mut options).await.unwrap();
        let remembered = options.remembered.as_ref().unwrap();
        assert_eq!(remembered.last_gateway_port, Some(first));
        let _other = std::net::TcpListener::bind(("127.0.0.1", first)).unwrap();
        assert_ne!(start(&mut options).await.unwrap(), first);

        options.public_url = Some("https://taxi.example".parse().unwrap());
        let fixed = start(&mut options).await.unwrap();
        assert!(
            options
                .remembered
                .as_ref()
                .unwrap()
                .ports
                .webhook_port
                .is_some()
        );
        let _other = std::net::TcpListener::bind(("127.0.0.1", fixed)).unwrap();
        start(&mut options).await.unwrap_err();
    }
}
