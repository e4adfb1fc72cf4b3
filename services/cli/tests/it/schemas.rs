//! Keeps each service's `schema.sql` equal to the result of its migrations.

use std::{fs, process::Command};

use hexcab_pg::embedded::Binaries;
use hexcab_testkit::{TestDb, documentation::repository};

/// The names of the services with a database, and their folders.
const SERVICES: [(&str, &str); 6] = [
    ("identity", "identity"),
    ("notification", "notification"),
    ("payment", "payment"),
    ("payment-sandbox", "payment/sandbox"),
    ("pricing", "pricing"),
    ("trip", "trip"),
];
const HEAD: &str = "\
-- The schema after all migrations, without rights and dated partitions. The outbox and the inbox
-- are in libs/bus/migrations. This file is generated: `./dev test schemas` updates it.
";

fn stdout(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Whether an object belongs to the service, and exists on every date.
fn is_shown(name: &str) -> bool {
    let shared = ["bus_", "outbox", "inbox", "_sqlx"];
    !shared.iter().any(|start| name.starts_with(start)) && !name.contains("_20")
}

/// The statements of a dump, without the comments and settings that `pg_dump` adds.
fn statements(dump: &str) -> String {
    let (objects, _) = dump
        .split_once("\n--\n-- PostgreSQL database dump complete")
        .unwrap();
    objects
        .split("\n--\n-- Name: ")
        .skip(1)
        .map(|object| object.split_once("\n--\n").unwrap())
        .filter(|(name, _)| is_shown(name))
        .map(|(_, statement)| statement.split("\nSET default_").next().unwrap())
        .map(|statement| format!("\n{}\n", without_needless_qualifiers(statement.trim())))
        .collect()
}

/// Before version 16, PostgreSQL qualifies the columns of a view even if it reads only one table.
fn without_needless_qualifiers(statement: &str) -> String {
    let tables: Vec<&str> = statement
        .lines()
        .filter_map(|line| line.trim().strip_prefix("FROM "))
        .collect();
    match tables[..] {
        [table] if statement.starts_with("CREATE VIEW") && !statement.contains(" JOIN ") => {
            let name = table
                .trim_end_matches(';')
                .rsplit(['.', ' '])
                .next()
                .unwrap();
            statement.replace(&format!("{name}."), "")
        }
        _ => statement.to_owned(),
    }
}

/// If a file is out of date, the test replaces it and fails.
#[tokio::test]
async fn each_service_has_its_current_schema_in_one_file() {
    let postgres = Binaries::find(None).unwrap();
    let mut replaced = Vec::new();
    for (service, folder) in SERVICES {
        let url = TestDb::create("schema").await.url();
        stdout(
            Command::new(env!("CARGO_BIN_EXE_hexcab"))
                .args(["service", service, "migrate"])
                .env_clear()
                .env("HEXCAB_POSTGRES__URL", &url),
        );
        let dump = stdout(
            Command::new(postgres.program("pg_dump"))
                .args(["--schema-only", "--no-owner", "--no-privileges"])
                .arg(&url),
        );
        let expected = format!("{HEAD}{}", statements(&dump));
        let file = format!("services/{folder}/schema.sql");
        let path = repository().join(&file);
        if fs::read_to_string(&path).unwrap_or_default() != expected {
            fs::write(path, expected).unwrap();
            replaced.push(file);
        }
    }
    assert!(
        replaced.is_empty(),
        "{replaced:?} were out of date. This test has replaced them: commit the files"
    );
}
