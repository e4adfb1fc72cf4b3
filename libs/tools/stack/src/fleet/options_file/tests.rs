//! Tests of reading, changing and writing `options.toml`.

use std::os::unix::fs::PermissionsExt as _;

use super::*;

fn from_flags(flags: &str) -> OptionsFile {
    let words: Vec<String> = flags.split(' ').map(str::to_owned).collect();
    OptionsFile::from_arguments("/srv/\"Krems\"", &words)
}

#[test]
fn options_are_read_as_they_were_written() {
    let dir = tempfile::tempdir().unwrap();
    assert_eq!(OptionsFile::read(dir.path()).unwrap(), None);
    let mut options = from_flags(
        "--public-url https://taxi.example --stack local --no-fsync --webhook-port 8081 --data /data",
    );
    options.set(
        "identity.sender.body={\"to\": \"{phone}\"}\n[x]"
            .parse()
            .unwrap(),
    );
    assert_eq!(options.ports.webhook_port, Some(8081));
    assert_eq!(options.stack, Some(Stores::Local));
    options.write(dir.path()).unwrap();
    assert_eq!(OptionsFile::read(dir.path()).unwrap(), Some(options));
    let file = dir.path().join(OPTIONS_FILE).metadata().unwrap();
    assert_eq!(file.permissions().mode() & 0o777, 0o600);
}

#[test]
fn a_flag_replaces_only_its_own_option() {
    let mut options =
        from_flags("--policy swaps --gateway-port 80 --set trip.a=1 --set trip.b=2 --otlp x");
    options.override_with(from_flags("--gateway-port 81 --set trip.a=3"));
    options.unset("otlp").unwrap();
    options.unset("trip.b").unwrap();
    assert_eq!(
        options,
        from_flags("--policy swaps --gateway-port 81 --set trip.a=3")
    );
    for unknown in ["trip.b", "polcy", "city"] {
        options.unset(unknown).unwrap_err();
    }
}

#[test]
fn a_change_keeps_what_a_person_has_written() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join(OPTIONS_FILE);
    let text = "# Ours\ncity = \"sf\" # for now\n[set]\n# Slow line\ngateway.peers_timeout_ms = 5000\n\
                trip.a.b = [\"x\"]\n";
    std::fs::write(&path, text).unwrap();
    let mut options = OptionsFile::read(dir.path()).unwrap().unwrap();
    let values: Vec<String> = options.settings.iter().map(ToString::to_string).collect();
    assert_eq!(
        values,
        ["gateway.peers_timeout_ms=5000", "trip.a.b=[\"x\"]"]
    );
    options.override_with(from_flags("--set trip.a.b=2 --gateway-port 80"));
    options.write(dir.path()).unwrap();
    let text = std::fs::read_to_string(&path).unwrap();
    for comment in ["# Ours", "# for now", "# Slow line"] {
        assert!(text.contains(comment), "{text}");
    }
    assert_eq!(OptionsFile::read(dir.path()).unwrap(), Some(options));
}

#[test]
fn a_mistake_is_named_with_its_line() {
    for (text, expected) in [
        (
            "city = \"sf\"\npolcy = \"swaps\"",
            "line 2: unknown field `polcy`",
        ),
        ("\n\npublic_url = \"http://taxi.example\"", "line 3: phones"),
        ("[set]\n\"getaway.a\" = \"secret\"", "getaway.a in [set]"),
    ] {
        let parsed = OptionsFile::parse(text, Path::new(OPTIONS_FILE));
        let error = parsed.unwrap_err().to_string();
        assert!(
            error.contains(expected) && !error.contains("secret"),
            "{error}"
        );
    }
}

#[test]
fn the_summary_has_no_values_of_settings() {
    let mut options = from_flags("--gateway-port 80 --set identity.mail.password=secret");
    options.city = Some("sf".to_owned());
    assert_eq!(
        options.summary(),
        "city = \"sf\", gateway_port = 80, identity.mail.password"
    );
}

#[test]
fn the_lifted_limits_of_a_simulation_are_not_taken_over() {
    let lifted = &crate::settings::settings_for_accounts()[0];
    assert!(from_flags(&format!("--set {lifted}")).settings.is_empty());
}
