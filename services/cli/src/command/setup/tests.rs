//! Sets servers up in a temporary folder, from the answers to the written files.

use std::{fs, os::unix::fs::MetadataExt as _, path::Path};

use clap::Parser as _;
use hexcab_cities::{City, Tz};
use hexcab_stack::{Stores, fleet::options_file::OptionsFile};
use hexcab_types::Timestamp;
use tempfile::TempDir;

use super::{
    dialogue::Dialogue,
    install::{Changes, write_files},
    next_steps,
    plan::Plan,
    questions,
    start::{CityState, ProxyState},
};
use crate::{
    cli::{Cli, Command},
    server::{Account, Https, Layout, caddy, files, town::Town},
};

const TRIAL: &str = "--town sf --domain taxi.test --company Cabs";
const EXTRACT: &str = r#"<osm version="0.6">
<node id="1" lat="48.41" lon="15.60"/><node id="2" lat="48.41" lon="15.61"/><node id="3" lat="48.42" lon="15.61"/>
<way id="1"><nd ref="1"/><nd ref="2"/><tag k="highway" v="residential"/><tag k="name" v="Ring"/></way>
<way id="2"><nd ref="2"/><nd ref="3"/><tag k="highway" v="residential"/><tag k="name" v="Gasse"/></way>
</osm>"#;

struct Machine {
    root: TempDir,
    layout: Layout,
}

impl Machine {
    fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        let layout = Layout::under(root.path());
        files::write_file(&layout.path("home/ana/hexcab"), "binary", 0o755).unwrap();
        files::write_file(&layout.path("home/ana/map.osm"), EXTRACT, 0o644).unwrap();
        Self { root, layout }
    }

    fn with_trial() -> Self {
        let machine = Self::new();
        machine.set_up(TRIAL);
        fs::create_dir(machine.layout.data().join("postgres")).unwrap();
        machine
    }

    /// `ROOT` in a flag is the root folder.
    fn plan_with(&self, flags: &str, dialogue: &mut Dialogue<'_>) -> anyhow::Result<Plan> {
        let root = self.root.path().to_str().unwrap();
        let words = ["hexcab", "setup"]
            .into_iter()
            .chain(flags.split_whitespace())
            .map(|word| word.replace("ROOT", root));
        let Command::Setup(arguments) = Cli::parse_from(words).command else {
            unreachable!("the command is setup");
        };
        let binary = self.layout.path("home/ana/hexcab");
        questions::plan(&self.layout, &arguments, &binary, dialogue)
    }

    fn plan(&self, flags: &str) -> anyhow::Result<Plan> {
        self.plan_with(flags, &mut Dialogue::without_user())
    }

    /// Returns the plan, and what the user has seen.
    fn answer(&self, lines: &[&str]) -> (Plan, String) {
        let input = lines
            .join("\n")
            .replace("ROOT", self.root.path().to_str().unwrap())
            + "\n";
        let mut screen = Vec::new();
        let plan = self.plan_with("", &mut Dialogue::new(input.as_bytes(), &mut screen));
        (plan.unwrap(), String::from_utf8(screen).unwrap())
    }

    fn install(&self, plan: &Plan) -> Changes {
        let owner = self.root.path().metadata().unwrap();
        let account = Account {
            uid: owner.uid(),
            gid: owner.gid(),
        };
        account.create_folders(&self.layout).unwrap();
        if plan.https == Https::OwnProxy {
            caddy::leave_to_own_proxy(&self.layout).unwrap();
        } else {
            plan.site().install(&self.layout, || Ok(())).unwrap();
        }
        write_files(&self.layout, plan, account, Timestamp::UNIX_EPOCH).unwrap()
    }

    fn set_up(&self, flags: &str) -> Changes {
        self.install(&self.plan(flags).unwrap())
    }

    fn refusal(&self, flags: &str) -> String {
        format!("{:#}", self.plan(flags).unwrap_err())
    }

    fn city(&self) -> City {
        City::read(&self.layout.town()).unwrap()
    }

    fn options(&self) -> OptionsFile {
        OptionsFile::read(&self.layout.data()).unwrap().unwrap()
    }
}

#[test]
fn wrong_answers_are_asked_again_and_the_company_stays_text() {
    let machine = Machine::new();
    let company = r#"Taxi "Huber" & Söhne \ [trip]"#;
    let too_long = "x".repeat(101);
    let (plan, screen) = machine.answer(&[
        "Krems",
        "ROOT/home/ana/map.osm",
        "Krems an der Donau",
        "Austria",
        "vienna",
        "€",
        "eur",
        "",
        "my taxi",
        "https://taxi.test/",
        "",
        &too_long,
        company,
        "Ring 1; 3500 Krems",
        "ATU12345678",
        "",
    ]);
    assert_eq!(screen.matches("! ").count(), 5, "{screen}");
    assert!(!machine.layout.home().exists());

    machine.install(&plan);
    let city = machine.city();
    assert_eq!(city.id.as_str(), "krems_an_der_donau");
    assert_eq!(city.time_zone, Tz::named("Europe/Vienna"));
    assert_eq!(city.company.name, company);
    assert_eq!(city.company.address, ["Ring 1", "3500 Krems"]);
    let options = machine.options();
    assert_eq!(options.public_url.unwrap().to_string(), "https://taxi.test");
    assert_eq!(options.data, Some(machine.layout.town()));
    assert!(machine.layout.path("usr/local/bin/hexcab").is_file());
}

#[test]
fn without_a_user_a_missing_answer_names_its_flag() {
    let machine = Machine::new();
    for (flags, problem) in [
        ("", "--town is missing"),
        ("--town sf", "--domain is missing"),
        ("--town sf --domain a.test", "--company is missing"),
        ("--town ROOT/home/ana/map.osm", "--time-zone is missing"),
        ("--town ROOT/home/ana", "has no city.toml"),
        ("--town sf --currency EUR", "only for an extract"),
        (
            "--town sf --domain a.test --https lets-encrypt",
            "needs a public domain",
        ),
    ] {
        let refusal = machine.refusal(flags);
        assert!(refusal.contains(problem), "{flags}: {refusal}");
    }
    let unconfirmed = Dialogue::without_user().confirm("Go ahead?").unwrap_err();
    assert!(unconfirmed.to_string().ends_with("add --yes"));
}

#[test]
fn another_run_changes_only_what_is_given() {
    let machine = Machine::with_trial();
    let rules = machine.layout.town().join("city.toml");
    let edited = fs::read_to_string(&rules)
        .unwrap()
        .replace("base_minor = 220", "base_minor = 300 # since May");
    fs::write(&rules, &edited).unwrap();
    assert_eq!(machine.set_up(TRIAL), Changes::InEffect);
    assert_eq!(
        machine.install(&machine.answer(&[""; 6]).0),
        Changes::InEffect
    );
    assert_eq!(fs::read_to_string(&rules).unwrap(), edited);

    assert_eq!(machine.set_up("--tax-id 12-345"), Changes::InEffect);
    assert_eq!(machine.city().company.name, "Cabs");
    assert_eq!(machine.city().company.tax_id, "12-345");
    assert!(
        fs::read_to_string(&rules)
            .unwrap()
            .contains("300 # since May")
    );

    let before = machine.options();
    let plan = machine
        .plan("--set identity.sender.url=https://secret.test")
        .unwrap();
    let description = plan.describe(&machine.layout);
    assert!(description.contains("identity.sender.url") && !description.contains("secret.test"));
    assert_eq!(machine.install(&plan), Changes::NeedRestart);
    machine.set_up("--domain cabs.test");
    assert_eq!(machine.options().settings.len(), 1);
    machine.set_up("--domain taxi.test --unset identity.sender.url");
    assert_eq!(machine.options(), before);
}

#[test]
fn a_server_with_the_built_in_broker_moves_to_kafka() {
    let machine = Machine::with_trial();
    assert_eq!(machine.set_up("--broker kafka"), Changes::InEffect);
    let built_in = OptionsFile {
        stack: None,
        ..machine.options()
    };
    built_in.write(&machine.layout.data()).unwrap();
    assert_eq!(machine.set_up(TRIAL), Changes::NeedRestart);
    assert_eq!(machine.options().stack, Some(Stores::Kafka));
}

#[test]
fn the_authority_follows_the_domain_unless_it_was_chosen() {
    let machine = Machine::with_trial();
    for (flags, https) in [
        ("", Https::Local),
        ("--domain taxi.example.com", Https::LetsEncrypt),
        ("--https local", Https::Local),
        ("--domain cabs.example.com", Https::Local),
        ("--https own-proxy", Https::OwnProxy),
        ("--domain taxi.test", Https::OwnProxy),
    ] {
        machine.set_up(flags);
        assert_eq!(Https::chosen(&machine.layout), Some(https), "{flags}");
    }
}

#[test]
fn another_town_needs_a_new_start_that_keeps_the_old_data_and_the_settings() {
    let machine = Machine::with_trial();
    let key = machine.layout.data().join("keys/sms");
    files::write_file(&key, "key", 0o600).unwrap();
    machine.set_up("--set identity.sender.headers_file=ROOT/var/lib/hexcab/data/keys/sms");
    let krems = "--town ROOT/home/ana/map.osm --name Krems --time-zone Europe/Vienna --currency EUR --company Huber";
    assert!(machine.refusal(krems).contains("--start-over"));

    machine.set_up(&format!("{krems} --start-over"));
    assert_eq!(machine.city().name, "Krems");
    assert!(!machine.layout.data().join("postgres").exists());
    assert!(!machine.layout.town().join("profile").exists());
    assert!(key.is_file() && machine.options().settings.len() == 1);
    let old = machine.layout.home().join("old-19700101T000000Z");
    assert!(old.join("data/postgres").is_dir());
    assert_eq!(City::read(&old.join("town")).unwrap().company.name, "Cabs");

    fs::create_dir(machine.layout.data().join("postgres")).unwrap();
    let new_map = "--town ROOT/home/ana/map.osm --name Krems";
    assert_eq!(machine.set_up(new_map), Changes::InEffect);
}

#[test]
fn a_restored_built_in_city_keeps_its_changed_prices() {
    let machine = Machine::new();
    let data = machine.layout.data();
    let built_in = Town::built_in("sf", None).unwrap();
    let rules = fs::read_to_string(built_in.folder().join("city.toml")).unwrap();
    let changed = rules.replace("base_minor = 220", "base_minor = 300");
    files::write_file(&data.join(Path::new("rules/sf/city.toml")), &changed, 0o644).unwrap();
    let options = OptionsFile {
        city: Some("sf".to_owned()),
        ..OptionsFile::default()
    };
    options.write(&data).unwrap();
    machine.set_up("--domain taxi.test --company Cabs");
    assert_eq!(machine.city().products[0].fare.base_minor, 300);
}

#[test]
fn without_systemd_the_next_steps_have_every_command() {
    let machine = Machine::new();
    let plan = machine.plan(TRIAL).unwrap();
    machine.install(&plan);
    let proxy = Ok(ProxyState::Stopped);
    let text = next_steps::text(&machine.layout, &plan, &CityState::Stopped, &proxy, None);
    for part in [
        "usr/local/bin/hexcab up --dir",
        "caddy run --config",
        "ufw allow ssh",
        "http://taxi.test/root.crt",
        "hexcab operator invite",
        "hexcab codes",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
}
