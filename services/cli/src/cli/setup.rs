//! The command line of `hexcab setup`.

use std::path::PathBuf;

use clap::Args;
use hexcab_cities::{Area, Tz};
use hexcab_stack::settings::ServiceSetting;
use hexcab_types::Currency;

use super::bbox;
use crate::server::{Domain, Https};

/// The examples at the end of `hexcab setup --help`.
pub(super) const EXAMPLES: &str = "\
Examples:
  sudo hexcab setup
  sudo hexcab setup --yes --town sf --domain taxi.test --company \"Example Cabs\" --address \"1 Market Street; San Francisco\"
  sudo hexcab setup --domain taxi.example.com

The first asks its questions, the second is a trial for a script, and the third changes only the domain.
docs/operate/server.md explains each step.";

const EXTRACT: &str = "With an extract as --town";
const RECEIPTS: &str = "On receipts";

/// Arguments of `hexcab setup`.
#[derive(Debug, Clone, Default, PartialEq, Args)]
pub struct SetupArguments {
    /// The town: an OpenStreetMap extract (.osm.pbf), a directory of `hexcab city import`, or sf to
    /// try San Francisco
    #[arg(long, value_name = "TOWN")]
    pub town: Option<PathBuf>,
    /// The name under which phones reach this machine, such as taxi.example.com
    #[arg(long, value_name = "NAME")]
    pub domain: Option<Domain>,
    /// Where the certificate comes from [default: local for an IP address and for names such as
    /// taxi.test, otherwise lets-encrypt]
    #[arg(long, value_name = "SOURCE", value_enum)]
    pub https: Option<Https>,
    /// A server always runs Apache Kafka. Scripts may still say so
    #[arg(long, value_name = "BROKER", value_parser = ["kafka"], hide = true)]
    pub broker: Option<String>,
    /// Set a configuration value of one service, such as identity.sender.kind=http. Repeat the flag
    /// for several values
    #[arg(long = "set", value_name = "SERVICE.KEY=VALUE")]
    pub settings: Vec<ServiceSetting>,
    /// Remove a value that --set has set
    #[arg(long, value_name = "SERVICE.KEY")]
    pub unset: Vec<String>,
    /// The port on 127.0.0.1 to which the proxy forwards [default: 8080, or the next free one]
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1024..))]
    pub gateway_port: Option<u16>,
    /// Begin without trips and accounts, after a trial or with another town. The present data is
    /// moved aside, not deleted
    #[arg(long)]
    pub start_over: bool,
    /// Do not prompt, and install Caddy if it is missing
    #[arg(long, short)]
    pub yes: bool,
    /// Only show what would be done
    #[arg(long)]
    pub dry_run: bool,
    /// The registered name of the company
    #[arg(long, value_name = "NAME", help_heading = RECEIPTS)]
    pub company: Option<String>,
    /// Its address, with semicolons between the lines
    #[arg(long, value_name = "LINES", help_heading = RECEIPTS)]
    pub address: Option<String>,
    /// Its tax number
    #[arg(long, value_name = "TEXT", help_heading = RECEIPTS)]
    pub tax_id: Option<String>,
    /// Contact details for riders: a phone number, an e-mail address or a web page
    #[arg(long, value_name = "TEXT", help_heading = RECEIPTS)]
    pub contact: Option<String>,
    /// The name of the town [default: from the name of the file]
    #[arg(long, value_name = "NAME", requires = "town", help_heading = EXTRACT)]
    pub name: Option<String>,
    /// Its time zone, such as Europe/Berlin
    #[arg(long, value_name = "ZONE", value_parser = str::parse::<Tz>, requires = "town", help_heading = EXTRACT)]
    pub time_zone: Option<Tz>,
    /// Its currency, an ISO 4217 code such as EUR
    #[arg(long, value_name = "CODE", value_parser = str::parse::<Currency>, requires = "town", help_heading = EXTRACT)]
    pub currency: Option<Currency>,
    /// Import only streets within this box, in degrees [default: the whole extract]
    #[arg(long, value_name = "WEST,SOUTH,EAST,NORTH", value_parser = bbox, allow_hyphen_values = true, requires = "town", help_heading = EXTRACT)]
    pub bbox: Option<Area>,
}

impl SetupArguments {
    /// Whether a flag names something to change.
    pub fn names_a_change(&self) -> bool {
        *self
            != Self {
                yes: self.yes,
                dry_run: self.dry_run,
                ..Self::default()
            }
    }
}
