//! The files in `infra` for Docker Compose and Kubernetes: the images, the scripts of a fleet, and
//! how commands find a cluster.

use std::{
    collections::BTreeSet,
    os::unix::process::CommandExt as _,
    process::{Command, Output},
};

use hexcab_stack::folder::CityFile;
use hexcab_testkit::documentation::repository;

fn read(path: &str) -> String {
    std::fs::read_to_string(repository().join(path)).unwrap()
}

fn city(path: &str) -> CityFile {
    serde_json::from_str(&read(path)).unwrap()
}

#[test]
fn commands_use_the_rules_and_the_clock_of_the_city_that_the_cluster_runs() {
    let city = city("infra/tools/city.json");
    let compose = read("infra/compose.yaml");
    let (_, tools) = compose.split_once("\n  hexcab:\n").unwrap();
    let (tools, _) = tools.split_once("\n\n").unwrap();
    let mount = format!("- ${{CITIES}}/${{CITY}}:{}:ro\n", city.city);
    assert!(tools.contains(&mount), "{mount} is not in {tools}");
    assert!(tools.contains("HEXCAB_CLOCK: \"${CITY_CLOCK}\""), "{tools}");
}

#[test]
fn commands_know_the_same_services_in_kubernetes() {
    let [compose, kubernetes] = ["tools", "tools/kubernetes"].map(|dir| {
        let city = city(&format!("infra/{dir}/city.json"));
        city.services.into_keys().collect::<Vec<_>>()
    });
    assert_eq!(compose, kubernetes);
}

/// The pairs of image and program in the list from which releases are made.
fn released_images() -> BTreeSet<String> {
    let script = read("infra/images/images.sh");
    let (_, list) = script.split_once("HEXCAB_IMAGES=(").unwrap();
    let (list, _) = list.split_once(')').unwrap();
    list.split_whitespace().map(str::to_owned).collect()
}

#[test]
fn a_release_has_the_images_that_compose_builds() {
    let compose = read("infra/compose.images.yaml");
    // An empty line separates the containers.
    let built = compose.split("\n\n").filter_map(|container| {
        let (_, image) = container.split_once("image: ${HEXCAB_IMAGE}/")?;
        let (image, _) = image.split_once(':')?;
        let (_, binary) = container.split_once("BINARY: ")?;
        Some(format!("{image}:{}", binary.split([',', ' ']).next()?))
    });
    assert_eq!(built.collect::<BTreeSet<_>>(), released_images());
}

#[test]
fn a_fleet_makes_a_release_build_of_every_image() {
    let fleet = read("infra/compose.fleet.yaml");
    assert!(fleet.contains("&release\n  build: { args: { PROFILE: release } }\n"));
    assert_eq!(
        fleet.matches("*release").count(),
        read("infra/compose.yaml").matches("\n    build: ").count()
    );
}

#[test]
fn compose_and_a_server_run_the_same_kafka() {
    let jars = read("infra/local/kafka/jars.sha256");
    let version = jars.lines().next().unwrap().trim_start_matches("# kafka-");
    assert!(read("infra/.env").contains(&format!("=apache/kafka:{version}\n")));
}

/// `up --wait` and `./dev compose-test --fleet` rely on the checks.
#[test]
fn every_lasting_container_has_a_health_check() {
    let has_check_or_ends = [
        "\n    healthcheck:",
        "<<: *service\n",
        "<<: *job\n",
        "restart: \"no\"",
        "restart: on-failure",
        "profiles: [tools]",
    ];
    let files = ["", ".fleet", ".observability"].map(|it| read(&format!("infra/compose{it}.yaml")));
    let unchecked: Vec<&str> = files
        .iter()
        .flat_map(|file| file.split_once("\nservices:\n").unwrap().1.split("\n\n"))
        .filter(|container| container.contains("\n    image: ") || container.contains("*ours\n"))
        .filter(|container| !has_check_or_ends.iter().any(|it| container.contains(it)))
        .filter_map(|container| container.lines().find(|line| !line.starts_with("  #")))
        .collect();
    // The collector's image has no program that could make the request.
    assert_eq!(unchecked, ["  collector:"]);
}

/// The brokers of `./dev cluster-test` add their lines to the settings of a server's Kafka.
#[test]
fn the_brokers_of_the_test_cluster_define_the_listeners_that_they_name() {
    let lines = read("infra/local/kafka/server.properties") + &read("infra/cluster/kafka.sh");
    let value = |key| {
        let mut settings = lines.lines().filter_map(|line| line.split_once('='));
        settings.rfind(|(name, _)| *name == key).unwrap().1
    };
    let defined: Vec<&str> = value("listeners")
        .split(',')
        .map(|listener| listener.split_once("://").unwrap().0)
        .collect();
    for key in ["inter.broker.listener.name", "controller.listener.names"] {
        assert!(defined.contains(&value(key)), "{key} is not in {defined:?}");
    }
}

fn number_after(text: &str, label: &str) -> i64 {
    let (_, rest) = text.split_once(label).expect(label);
    let digits: String = rest.chars().take_while(char::is_ascii_digit).collect();
    digits.parse().unwrap()
}

/// The speed of the clock that this script gives a test cluster.
fn clock_speed(script: &str) -> i64 {
    number_after(&read(script), ",1212192000000,")
}

/// The store's intervals are in real time, but a position's age is on the city's faster clock.
#[test]
fn positions_reach_the_other_replica_of_a_test_cluster_while_they_are_fresh() {
    let max_age_ms = hexcab_location::Config::default().supply_max_age_ms;
    for (starter, path) in [
        ("infra/offline/compose-test", "infra/compose.test.yaml"),
        ("infra/cluster/release.sh", "infra/cluster/release.sh"),
    ] {
        let settings = read(path);
        let way_ms = number_after(&settings, "HEXCAB_STORE__FLUSH_MS: \"")
            + number_after(&settings, "HEXCAB_STORE__REFRESH_MS: \"");
        // The other half is for the time until the driver's next position.
        assert!(way_ms * clock_speed(starter) <= max_age_ms / 2, "{path}");
    }
}

/// On a busy machine, a scenario needs that long from its first quote to its last order.
#[test]
fn a_quote_of_a_test_cluster_lasts_a_minute_of_real_time() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("city.toml");
    std::fs::write(&file, read("infra/cities/sf/city.toml")).unwrap();
    let script = repository().join("infra/check/test-rules");
    assert!(Command::new(script).arg(&file).status().unwrap().success());

    let rules = std::fs::read_to_string(file).unwrap();
    let ttl_s = number_after(&rules, "\nquote_ttl_s = ");
    for starter in ["infra/offline/compose-test", "infra/cluster/release.sh"] {
        assert!(read(starter).contains("/check/test-rules"), "{starter}");
        assert!(ttl_s >= 60 * clock_speed(starter), "{starter}");
    }
}

/// Runs commands with the functions of `./dev cluster-test`. `$1` is the program hexcab.
fn run_with_the_test_cluster(commands: &str) {
    let state = tempfile::tempdir().unwrap();
    let script = format!(". infra/cluster/cluster.sh; state=$0\n{commands}");
    let output = Command::new("bash")
        .args(["-eu", "-o", "pipefail", "-c", &script])
        .arg(state.path())
        .arg(env!("CARGO_BIN_EXE_hexcab"))
        .current_dir(repository())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
}

/// The machine's default Java can be too new for Cassandra.
#[test]
fn the_java_of_the_test_cluster_accepts_the_options_of_cassandra() {
    if let Err(missing) = hexcab_stack::cassandra::Installed::find() {
        return hexcab_fixtures::skip(format_args!("{missing:#}"));
    }
    run_with_the_test_cluster(
        r#"
        . infra/cluster/cassandra.sh
        start_process() { "$2" --dry-run "${@:3}"; }
        select_java
        start_cassandra
        "#,
    );
}

/// The machine's loader can find a library in a folder that an image's loader does not search.
#[test]
fn the_images_of_the_test_cluster_have_their_libraries_in_the_default_folder() {
    run_with_the_test_cluster(
        r#"
        . infra/cluster/images.sh
        copy_libraries "$1" "$state"
        libraries=$("$state"/lib*/ld-linux* --library-path "$state/usr/lib" --list "$1")
        grep -F "=> $state/usr/lib/libc.so" <<<"$libraries"
        ! grep -F '=>' <<<"$libraries" | grep -vF "=> $state/"
        "#,
    );
}

#[test]
fn the_compilers_of_an_image_fit_into_the_memory() {
    for (profile, cores, memory_mib, jobs) in [
        ("release", "16", "8000", "2"),
        ("release", "2", "64000", "2"),
        ("release", "8", "2000", "1"),
        ("dev", "16", "8000", "3"),
    ] {
        let output = Command::new(repository().join("infra/images/jobs"))
            .args([profile, cores, memory_mib])
            .output()
            .unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stdout).trim(), jobs);
    }
}

#[test]
fn images_from_a_release_and_from_the_sources_have_the_same_last_stage() {
    let [sources, release] = ["infra/Dockerfile", "infra/images/Dockerfile"].map(|path| {
        let dockerfile = read(path);
        let (_, stage) = dockerfile.rsplit_once("\nFROM ").unwrap();
        stage.replace("--from=build ", "")
    });
    assert_eq!(sources, release);
}

#[test]
fn the_entrypoint_of_every_image_runs_its_program() {
    for image in released_images() {
        let (_, binary) = image.split_once(':').unwrap();
        let output = Command::new(env!("CARGO_BIN_EXE_hexcab"))
            .arg0("/service")
            .env("IMAGE_BINARY", binary)
            .arg("--help")
            .output()
            .unwrap();
        let usage = match binary.strip_prefix("hexcab-") {
            Some("simulator") => "Usage: hexcab simulate".to_owned(),
            Some(service) => format!("Usage: hexcab service {service}"),
            None => "Usage: hexcab <COMMAND>".to_owned(),
        };
        let help = String::from_utf8_lossy(&output.stdout);
        assert!(help.contains(&usage), "{image}: {output:?}");
    }
}

#[test]
fn scylla_fits_into_the_memory_of_its_container() {
    let compose = read("infra/compose.yaml");
    let (_, scylla) = compose.split_once("\n  scylla:\n").unwrap();
    let value = |key| scylla.split_once(key).unwrap().1.lines().next().unwrap();
    let limit_mib: u64 = value("mem_limit: ").trim_end_matches('m').parse().unwrap();
    let starts_with = |flags: &str| {
        Command::new(repository().join("infra/offline/scylla/check-memory"))
            .arg((limit_mib << 20).to_string())
            .args(flags.split(' '))
            .output()
            .unwrap()
            .status
            .success()
    };
    assert!(starts_with(value("command: ")));
    // The default reserve alone fills the container.
    assert!(!starts_with("--smp 1 --memory 1024M"));
}

/// Runs a line of Bash with the functions of a script.
fn call(script: &str, line: &str, variables: &[(&str, &str)]) -> Output {
    Command::new("bash")
        .args(["-c", &format!(". \"$1\"; {line}"), "test"])
        .arg(repository().join(script))
        .envs(variables.iter().copied())
        .output()
        .unwrap()
}

#[test]
fn a_fleet_with_a_wrong_setting_does_not_start() {
    let cities = tempfile::tempdir().unwrap();
    for folder in ["sf", "renamed"] {
        let folder = cities.path().join(folder);
        std::fs::create_dir(&folder).unwrap();
        std::fs::write(folder.join("city.toml"), read("infra/cities/sf/city.toml")).unwrap();
    }
    let valid = [
        ("CITIES", cities.path().to_str().unwrap()),
        ("DOMAIN", "taxi.example.com"),
        ("CERTIFICATES", "public"),
        ("CITY", "sf"),
        ("POSTGRES_PASSWORD", "0123456789abcdef"),
        ("TAKES_CARDS", "false"),
        ("PROCESSOR_URL", ""),
        ("GRAFANA_PASSWORD", ""),
    ];
    let check = |changed: &[(&str, &str)]| {
        let variables = [&valid[..], changed].concat();
        call(
            "infra/fleet/prepare",
            "check_settings \"$CITIES\"",
            &variables,
        )
    };
    let accepted: [&[_]; 3] = [
        &[],
        &[("DOMAIN", "taxi.test"), ("CERTIFICATES", "local")],
        &[
            ("TAKES_CARDS", "true"),
            ("PROCESSOR_URL", "https://processor.example"),
        ],
    ];
    for changed in accepted {
        assert!(check(changed).status.success(), "{changed:?}");
    }
    let refused = [
        ("DOMAIN", "https://taxi.example.com", "write only the name"),
        ("DOMAIN", "taxi.example.com {", "write only the name"),
        ("DOMAIN", "taxi.local", "CERTIFICATES=local"),
        ("CERTIFICATES", "yes", "set it to public"),
        ("POSTGRES_PASSWORD", "hexcab", "fewer than 16"),
        ("GRAFANA_PASSWORD", "hexcab", "a known one"),
        ("PROCESSOR_URL", "http://sandbox:7000", "has no sandbox"),
        ("TAKES_CARDS", "true", "there is no processor"),
        ("TAKES_CARDS", "no", "true or false"),
        ("CITY", "../cities/sf", "write only the name"),
        ("CITY", "berlin", "berlin/city.toml does not exist"),
        ("CITY", "renamed", "set CITY=sf"),
    ];
    for (name, value, remedy) in refused {
        let output = check(&[(name, value)]);
        let message = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success(), "{name}={value}");
        assert!(message.contains(remedy), "{name}={value}: {message}");
    }
}

// The script needs GNU sync, which its image has.
#[cfg(target_os = "linux")]
#[test]
fn each_fleet_gets_its_own_password_for_kafka_and_keeps_it() {
    let password = |volume: &tempfile::TempDir| {
        let variables = [("VOLUME", volume.path().to_str().unwrap())];
        let line = "create_kafka_login \"$VOLUME\"";
        let output = call("infra/fleet/prepare", line, &variables);
        assert!(output.status.success(), "{output:?}");
        let file = |name| std::fs::read_to_string(volume.path().join(name)).unwrap();
        let password = file("password");
        assert!(file("jaas.conf").contains(&format!("user_hexcab=\"{password}\";")));
        password
    };
    let [one, other] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    assert_eq!(password(&one), password(&one));
    assert_ne!(password(&one), password(&other));
}

// The script needs GNU date, which its image has.
#[cfg(target_os = "linux")]
#[test]
fn a_damaged_backup_is_not_the_newest_one_and_fails_the_health_check() {
    let folder = tempfile::tempdir().unwrap();
    let backup = folder.path().join("hexcab-20261222T120030Z");
    std::fs::create_dir(&backup).unwrap();
    std::fs::write(backup.join("damage.txt"), "trip.dump is missing").unwrap();
    let variables = [("BACKUPS_DIR", folder.path().to_str().unwrap())];
    let output = call("infra/backup/nightly", "newest 9999999999", &variables);
    assert_eq!(output.stdout, b"0\n");
    let output = call("infra/backup/nightly", "main --healthcheck", &variables);
    let said = String::from_utf8_lossy(&output.stdout);
    assert!(
        !output.status.success() && said.contains("is damaged"),
        "{said}"
    );
}

// The script needs GNU date, which its image has.
#[cfg(target_os = "linux")]
#[test]
fn a_nightly_backup_is_due_once_a_day_from_its_hour_in_the_city() {
    let folder = tempfile::tempdir().unwrap();
    // Eight hours behind UTC, in a form that needs no database of time zones.
    std::fs::write(folder.path().join("city.toml"), "time_zone = \"PST8\"\n").unwrap();
    let path = folder.path().to_str().unwrap();
    let variables = [
        ("BACKUPS_DIR", path),
        ("RULES_DIR", path),
        ("BACKUP_HOUR", "04"),
    ];
    let holds = |function: &str, time: &str| {
        let line = format!("{function} \"$(date --date={time} +%s)\"");
        let output = call("infra/backup/nightly", &line, &variables);
        assert!(output.stderr.is_empty(), "{output:?}");
        output.status.success()
    };
    assert!(holds("is_due", "2026-12-22T20:00Z"));
    assert!(!holds("is_recent", "2026-12-22T20:00Z"));
    // The second one was made while the machine's clock was wrong.
    for backup in ["hexcab-20261222T120030Z", "hexcab-20301222T120030Z"] {
        std::fs::create_dir(folder.path().join(backup)).unwrap();
    }
    assert!(!holds("is_due", "2026-12-23T11:59Z"));
    assert!(holds("is_due", "2026-12-23T12:00Z"));
    assert!(holds("is_due", "2026-12-25T09:00Z"));
    assert!(holds("is_recent", "2026-12-23T14:00Z"));
    assert!(!holds("is_recent", "2026-12-23T14:01Z"));
}

#[cfg(target_os = "linux")]
#[test]
fn an_archive_with_a_missing_or_damaged_segment_is_not_whole() {
    const BASE: &str = "base-20261222T120030Z-0000000100000000000000FE.tar.gz";
    let find_damage = |change: &str| {
        let folder = tempfile::tempdir().unwrap();
        let line = format!(
            "cd \"$ARCHIVE\"
            for file in {BASE} 00000001{{00000000000000F{{A,E,F}}.gz,0000000100000000.gz,0000000100000001.gz.partial}}; do
                gzip <<<content >$file
            done
            {change}
            find_damage ./{BASE}"
        );
        let variables = [("ARCHIVE", folder.path().to_str().unwrap())];
        let output = call("infra/backup/log-archive", &line, &variables);
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    assert_eq!(find_damage(""), "");
    assert_eq!(find_damage("rm *.partial"), "");
    for (change, report) in [
        ("rm *FE.gz", "FE.gz is missing"),
        ("rm *FF.gz", "FF.gz is missing"),
        ("rm *00.gz", "0100000000.gz is missing"),
        ("rm 0*", "FE.gz is missing"),
        ("truncate --size=20 *FF.gz", "FF.gz is damaged"),
        ("truncate --size=20 base*", "tar.gz is damaged"),
    ] {
        let found = find_damage(change);
        assert!(found.contains(report), "{change}: {found}");
    }
}
