//! The ports of a city: those that the user requested, and free ones for all others.

use super::Service;
use crate::machine::ports::Ports;

#[derive(Debug, Clone, Copy)]
pub struct PortPlan {
    services: [u16; Service::ALL.len()],
    /// The gateway's REST API and WebSockets.
    pub http: u16,
    pub sign_in: u16,
    /// The control endpoint of `hexcab up`.
    pub control: u16,
    /// The receiver of spans, metrics and logs.
    pub otlp: u16,
    pub postgres: u16,
    /// The port on which payment receives webhooks of the payment processor.
    pub webhook: u16,
    pub kafka: u16,
    /// The port of Kafka's controller, in the local stack.
    pub kafka_controller: u16,
    /// Cassandra, in the local stack.
    pub cassandra: u16,
    /// The port for connections between Cassandra nodes, in the local stack.
    pub cassandra_nodes: u16,
}

/// Ports that the user requested.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::Args, serde::Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RequestedPorts {
    /// Port of the gateway's REST API and WebSockets [default: a free one]
    #[arg(long, value_name = "PORT")]
    pub gateway_port: Option<u16>,
    /// Port of the gateway's gRPC API [default: a free one]
    #[arg(long, value_name = "PORT")]
    pub gateway_grpc_port: Option<u16>,
    /// Port on which payment receives the webhooks of the payment processor [default: a free one]
    #[arg(long, value_name = "PORT")]
    pub webhook_port: Option<u16>,
    /// Port of the sign-in endpoint [default: a free one]
    #[arg(long, value_name = "PORT")]
    pub sign_in_port: Option<u16>,
    /// Port of the control endpoint of `hexcab up` [default: a free one]
    #[arg(long, value_name = "PORT")]
    pub control_port: Option<u16>,
    /// Port of Postgres [default: a free one]
    #[arg(long, value_name = "PORT")]
    pub postgres_port: Option<u16>,
    /// Port of Kafka [default: a free one]
    #[arg(long, value_name = "PORT")]
    pub kafka_port: Option<u16>,
    /// Port of Cassandra, with --stack local [default: a free one]
    #[arg(long, value_name = "PORT")]
    pub cassandra_port: Option<u16>,
}

impl RequestedPorts {
    /// Every port with the name of its flag.
    pub(crate) fn by_flag(&mut self) -> [(&'static str, &mut Option<u16>); 8] {
        let Self {
            gateway_port,
            gateway_grpc_port,
            webhook_port,
            sign_in_port,
            control_port,
            postgres_port,
            kafka_port,
            cassandra_port,
        } = self;
        [
            ("gateway-port", gateway_port),
            ("gateway-grpc-port", gateway_grpc_port),
            ("webhook-port", webhook_port),
            ("sign-in-port", sign_in_port),
            ("control-port", control_port),
            ("postgres-port", postgres_port),
            ("kafka-port", kafka_port),
            ("cassandra-port", cassandra_port),
        ]
    }
}

impl PortPlan {
    /// Chooses a port for every endpoint. `ports` reserves them, so that other cities cannot use
    /// them.
    ///
    /// # Errors
    /// Fails when a requested port is in use.
    pub fn find(wanted: RequestedPorts, ports: &mut Ports) -> anyhow::Result<Self> {
        // Requested ports are reserved first, so that none of them is chosen as a free port.
        let mut requested = |port: Option<u16>| port.map(|port| ports.take(Some(port))).transpose();
        let http = requested(wanted.gateway_port)?;
        let grpc = requested(wanted.gateway_grpc_port)?;
        let webhook = requested(wanted.webhook_port)?;
        let sign_in = requested(wanted.sign_in_port)?;
        let control = requested(wanted.control_port)?;
        let postgres = requested(wanted.postgres_port)?;
        let kafka = requested(wanted.kafka_port)?;
        let cassandra = requested(wanted.cassandra_port)?;
        let mut or_free = |port: Option<u16>| port.map_or_else(|| ports.take(None), Ok);
        let mut services = [0; Service::ALL.len()];
        for (service, port) in Service::ALL.into_iter().zip(&mut services) {
            *port = or_free(grpc.filter(|_| service == Service::Gateway))?;
        }
        Ok(Self {
            services,
            http: or_free(http)?,
            sign_in: or_free(sign_in)?,
            control: or_free(control)?,
            otlp: or_free(None)?,
            postgres: or_free(postgres)?,
            webhook: or_free(webhook)?,
            kafka: or_free(kafka)?,
            kafka_controller: or_free(None)?,
            cassandra: or_free(cassandra)?,
            cassandra_nodes: or_free(None)?,
        })
    }

    /// Returns the URL of a service. It is for gRPC, except for the sandbox, which uses HTTP.
    pub fn url(&self, service: Service) -> String {
        url(self.port(service))
    }

    /// Returns the port on which a service accepts calls of other services.
    pub const fn port(&self, service: Service) -> u16 {
        self.services[service as usize]
    }

    pub(super) fn listen(&self, service: Service) -> String {
        listen(self.port(service))
    }
}

/// Returns `http://127.0.0.1:port`.
pub fn url(port: u16) -> String {
    format!("http://{}", listen(port))
}

/// Returns `127.0.0.1:port`.
pub fn listen(port: u16) -> String {
    format!("127.0.0.1:{port}")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn all_ports_of_a_city_are_different() {
        let plan = PortPlan::find(RequestedPorts::default(), &mut Ports::default()).unwrap();
        let rest = [
            plan.http,
            plan.sign_in,
            plan.control,
            plan.otlp,
            plan.postgres,
            plan.webhook,
            plan.kafka,
            plan.kafka_controller,
            plan.cassandra,
            plan.cassandra_nodes,
        ];
        let all: BTreeSet<u16> = plan.services.into_iter().chain(rest).collect();
        assert_eq!(all.len(), Service::ALL.len() + rest.len());
    }

    #[test]
    fn a_requested_port_is_used() {
        let mut ports = Ports::default();
        let free = ports.take(None).unwrap();
        let wanted = RequestedPorts {
            gateway_grpc_port: Some(free),
            ..RequestedPorts::default()
        };
        assert_eq!(
            PortPlan::find(wanted, &mut Ports::default())
                .unwrap()
                .url(Service::Gateway),
            url(free)
        );
    }
}
