//! Writes the options of a city as arguments of `hexcab up`, so that a restored city can be started
//! in the same way.

use std::path::Path;

use hexcab_pg::embedded::Durability;

use crate::{Options, Stores};

/// Returns the arguments for all options except `--dir`, `--city`, `--from` and `--speed`.
pub fn arguments(options: &Options) -> Vec<String> {
    let path = |path: &Path| path.display().to_string();
    let stores = match options.stores {
        Stores::Embedded => None,
        Stores::Local | Stores::Kafka => Some(options.stores.name().to_owned()),
    };
    let with_value = [
        ("--stack", stores),
        ("--data", options.data.as_deref().map(path)),
        ("--forecast", options.forecast.as_deref().map(path)),
        ("--policy", options.policy.clone()),
        ("--otlp", options.otlp.clone()),
        (
            "--public-url",
            options.public_url.as_ref().map(ToString::to_string),
        ),
    ];
    let mut arguments: Vec<String> = with_value
        .into_iter()
        .filter_map(|(name, value)| Some([name.to_owned(), value?]))
        .flatten()
        .collect();
    let mut ports = options.ports;
    for (flag, port) in ports.by_flag() {
        if let Some(port) = port {
            arguments.extend([format!("--{flag}"), port.to_string()]);
        }
    }
    for setting in &options.settings {
        arguments.extend(["--set".to_owned(), setting.to_string()]);
    }
    let switches = [
        ("--no-fsync", options.durability == Durability::Test),
        ("--faults", options.faults),
    ]
    .into_iter()
    .filter(|(_, is_on)| *is_on);
    arguments.extend(switches.map(|(name, _)| name.to_owned()));
    arguments
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_chosen_options_are_written() {
        let mut options = Options {
            dir: Some("/srv/city".into()),
            ..Options::default()
        };
        assert!(arguments(&options).is_empty());
        options.ports.gateway_port = Some(8080);
        options.policy = Some("swaps+flow".to_owned());
        options.settings = vec!["gateway.http.allowed_origins=[]".parse().unwrap()];
        options.durability = Durability::Test;
        assert_eq!(
            arguments(&options).join(" "),
            "--policy swaps+flow --gateway-port 8080 --set gateway.http.allowed_origins=[] --no-fsync"
        );
        options.public_url = Some("https://taxi.example".parse().unwrap());
        assert!(
            arguments(&options)
                .join(" ")
                .contains("--public-url https://taxi.example")
        );
    }
}
