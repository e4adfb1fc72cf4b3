//! The suites that `./dev test` does not run.

/// Each suite with its command of `./dev`.
const SUITES: [(&str, &str); 14] = [
    ("upgrades", "upgrade-test last"),
    ("Compose with dashboards and replicas", "compose-test"),
    ("the README's cluster", "compose-test --readme"),
    ("a fleet in Compose", "compose-test --fleet"),
    ("Kubernetes", "cluster-test"),
    ("packages", "package-test"),
    ("generated clients", "clients-test"),
    ("Firefox and WebKit", "browsers-test"),
    ("streams behind nginx and Caddy", "proxies-test"),
    ("outages in which a part hangs", "hangs-test"),
    ("electronic invoices", "e-invoice"),
    ("a month of invoices", "month"),
    ("ten chaos seeds", "chaos"),
    ("guards", "guards"),
];

pub(super) fn summary() -> String {
    let suites = SUITES.map(|(suite, command)| format!("{suite} (./dev {command})"));
    format!("not run: {}", suites.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The commands in the section "Test" of `./dev help` that are not suites of their own.
    const OTHER_COMMANDS: [&str; 6] = ["test", "lint", "api", "deny", "check", "protos"];

    #[test]
    fn every_suite_in_the_help_is_named() {
        let mut offered: Vec<_> = include_str!("../../../../dev")
            .lines()
            .skip_while(|line| *line != "Test")
            .take_while(|line| !line.is_empty())
            .filter_map(|line| line.strip_prefix("  ")?.split(' ').next())
            .filter(|command| !command.is_empty() && !OTHER_COMMANDS.contains(command))
            .chain(["package-test"])
            .collect();
        let mut named = SUITES
            .map(|(_, command)| command.split(' ').next().unwrap())
            .to_vec();
        offered.sort_unstable();
        named.sort_unstable();
        named.dedup();
        assert_eq!(named, offered);
    }
}
