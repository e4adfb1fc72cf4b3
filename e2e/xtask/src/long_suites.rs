//! The suites that are too long for `./dev test` and CI.

#[derive(Debug)]
pub(crate) struct Suite {
    pub name: &'static str,
    /// Arguments of `./dev`. Each runs even if an earlier one has failed.
    pub commands: &'static [&'static str],
}

/// The quick suites come first, so that their failures are known early.
pub(crate) fn all() -> Vec<Suite> {
    let suite = |name, commands: &'static [&'static str]| Suite { name, commands };
    vec![
        suite("e-invoice", &["e-invoice"]),
        suite("clients", &["clients-test"]),
        suite("browsers", &["browsers-test"]),
        suite("month", &["month"]),
        suite("hangs", &["hangs-test"]),
        suite("proxies", &["proxies-test"]),
        suite("check", &["check"]),
        suite("upgrades", &["upgrade-test"]),
        suite("chaos", &["chaos --stack local"]),
        suite("compose", &["compose-test"]),
        suite("compose-replicas", &["compose-test --replicas --cassandra"]),
        suite("compose-readme", &["compose-test --readme"]),
        suite("compose-fleet", &["compose-test --fleet"]),
        suite("packages", &["package", "package-test --cargo-install"]),
        suite("kubernetes", &["cluster-test"]),
        suite("kubernetes-upgrade", &["cluster-test upgrade"]),
        suite("kubernetes-learning", &["cluster-test learning"]),
    ]
}

/// For the last line of `./dev test`.
pub(crate) fn not_run() -> String {
    let suites: Vec<String> = all()
        .iter()
        .filter_map(|suite| Some(format!("{} (./dev {})", suite.name, suite.commands.last()?)))
        .collect();
    format!(
        "not run: guards (./dev guards), and the suites of ./dev release-test: {}",
        suites.join(", ")
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The commands in the section "Test" of `./dev help` that CI runs.
    const IN_CI: [&str; 6] = ["test", "lint", "api", "deny", "protos", "chart"];
    /// These options run nothing that `./dev compose-test` without them leaves out.
    const PARTS_OF_COMPOSE: [&str; 3] = ["--keep", "--trial", "--stories"];

    #[test]
    fn every_suite_in_the_help_is_named() {
        let named = not_run();
        let offered: Vec<&str> = include_str!("../../../dev")
            .lines()
            .skip_while(|line| *line != "Test")
            .take_while(|line| !line.is_empty())
            .filter_map(|line| line.strip_prefix("  ")?.split(' ').next())
            .filter(|command| !command.is_empty() && !IN_CI.contains(command))
            .collect();
        assert!(offered.contains(&"cluster-test"), "{offered:?}");
        for command in offered {
            assert!(named.contains(&format!("./dev {command}")), "{command}");
        }
    }

    #[test]
    fn every_variant_of_the_compose_test_is_named() {
        let named = not_run();
        let offered: Vec<&str> = include_str!("../../../infra/offline/compose-test")
            .lines()
            .filter_map(|line| line.strip_prefix("  ")?.split(' ').next())
            .filter(|option| option.starts_with("--") && !PARTS_OF_COMPOSE.contains(option))
            .collect();
        assert!(offered.contains(&"--replicas"), "{offered:?}");
        for option in offered {
            assert!(named.contains(option), "{option}");
        }
    }

    #[test]
    fn every_command_is_in_the_help() {
        let help = include_str!("../../../dev");
        for command in all().iter().flat_map(|suite| suite.commands) {
            let name = command.split(' ').next().unwrap();
            assert!(help.contains(&format!("\n  {name} ")), "{command}");
        }
    }
}
