//! Removes constraints, unique indexes, triggers, and named errors of functions, one at a time,
//! from copies of a migrated database, and expects a test to fail each time.
//!
//! The names come from PostgreSQL's catalog. The test binaries are built from the work tree;
//! `HEXCAB_TEST_TEMPLATE` tells them which database to copy.
//!
//! The tables of `libs/bus` are tested once, on their own, and not again in each service that has
//! them.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Instant,
};

use anyhow::{Context as _, ensure};
use hexcab_testkit::TestDb;
use sqlx::{AssertSqlSafe, Connection as _, PgConnection, migrate::Migrator};

use super::{Choice, Tally, has_word, rules, snapshot::Snapshot, sources};

/// The features that `./dev` builds everything with. Others would require a separate build.
const FEATURES: &str = "hexcab-chassis/crash-points";

struct Schema {
    folder: &'static str,
    /// The prefix of the names of its test databases.
    subject: &'static str,
    /// Packages whose tables are in the same database, in the order in which the service creates
    /// them.
    before: &'static [&'static str],
    after: &'static [&'static str],
    /// The test modules that cover the guards.
    tests: &'static [&'static str],
}

const LEDGER: &str = "services/payment/ledger";
const BUS: &str = "libs/bus";
const MONTHS: &str = "libs/pg";

const SCHEMAS: [Schema; 7] = [
    Schema {
        folder: "services/trip",
        subject: "trip",
        before: &[BUS],
        after: &[],
        tests: &["guards::"],
    },
    Schema {
        folder: LEDGER,
        subject: "ledger",
        before: &[MONTHS],
        after: &[],
        tests: &["guards::"],
    },
    Schema {
        folder: "services/payment",
        subject: "payment",
        before: &[MONTHS, LEDGER],
        after: &[BUS],
        tests: &["guards::"],
    },
    Schema {
        folder: "services/pricing",
        subject: "pricing",
        before: &[BUS],
        after: &[],
        tests: &["guards::"],
    },
    Schema {
        folder: "services/identity",
        subject: "identity",
        before: &[BUS],
        after: &[],
        tests: &["guards::"],
    },
    Schema {
        folder: "services/notification",
        subject: "notification",
        before: &[MONTHS],
        after: &[BUS],
        tests: &["guards::"],
    },
    Schema {
        folder: BUS,
        subject: "bus",
        before: &[],
        after: &[],
        tests: &["inbox::", "retention::", "effects::"],
    },
];

/// The query for every guard in a database, with the SQL that removes it.
const GUARDS: &str = include_str!("guards.sql");

enum Selection {
    All,
    /// Guards for which `folder: name` contains one of these words.
    Words(Vec<String>),
    /// Guards whose names are in the changed parts of the migrations.
    Diff(String),
}

/// Removes the selected guards. With `list`, only prints their names.
///
/// # Errors
/// If PostgreSQL is not available, or something cannot be built, migrated or removed.
pub async fn run(root: &Path, choice: &Choice, list: bool) -> anyhow::Result<Tally> {
    let selection = Selection::new(root, choice)?;
    let concerned: Vec<&Schema> = SCHEMAS
        .iter()
        .filter(|schema| selection.concerns(schema))
        .collect();
    let mut tally = Tally::default();
    if concerned.is_empty() {
        return Ok(tally);
    }
    let server = Server::start().await?;
    let mut plan = Vec::new();
    for schema in concerned {
        let mut guards = server.migrate(root, schema).await?;
        guards.retain(|name, _| selection.includes(schema, name));
        if list {
            guards
                .keys()
                .for_each(|name| println!("{}: {name}", schema.folder));
        } else if !guards.is_empty() || matches!(selection, Selection::Diff(_)) {
            plan.push((schema, guards));
        }
    }
    let binaries = if plan.is_empty() {
        BTreeMap::new()
    } else {
        build(root)?
    };
    for (schema, guards) in plan {
        let folder = root.join(schema.folder);
        let tests = Tests {
            schema,
            server: &server,
            binary: binaries.get(&folder).context(schema.folder)?,
            sources: sources(&folder.join("tests"), "rs")?,
            folder,
        };
        tally += tests.run_without_each(&guards).await?;
    }
    Ok(tally)
}

impl Selection {
    fn new(root: &Path, choice: &Choice) -> anyhow::Result<Self> {
        Ok(match choice {
            Choice::All => Self::All,
            Choice::Named(words) => Self::Words(database_names(root, words)?),
            Choice::ChangedSince(commit) => Self::Diff(Snapshot::take(root)?.diff(commit)?),
        })
    }

    /// Whether any guard of this schema may be selected.
    fn concerns(&self, schema: &Schema) -> bool {
        match self {
            Self::All => true,
            Self::Words(words) => !words.is_empty(),
            Self::Diff(diff) => !schema.changed(diff).is_empty(),
        }
    }

    fn includes(&self, schema: &Schema, name: &str) -> bool {
        match self {
            Self::All => true,
            Self::Words(words) => {
                let whole = format!("{}: {name}", schema.folder);
                words.iter().any(|word| whole.contains(word))
            }
            Self::Diff(diff) => has_word(&schema.changed(diff), name_without_table(name)),
        }
    }
}

impl Schema {
    /// The parts of a diff that change this schema's migrations.
    fn changed(&self, diff: &str) -> String {
        let prefix = format!("a/{}/migrations/", self.folder);
        diff.split("diff --git ")
            .filter(|file| file.starts_with(&prefix))
            .collect()
    }

    /// The name of the migrated database that the test databases are copied from.
    fn database(&self) -> String {
        format!("guards_{}", self.subject)
    }
}

/// The name of a trigger without its table.
fn name_without_table(name: &str) -> &str {
    name.rsplit('.').next().unwrap_or(name)
}

/// The words that can name something in a database. The ID of a rule is replaced by the names in
/// docs/internals/guards.md.
fn database_names(root: &Path, words: &[String]) -> anyhow::Result<Vec<String>> {
    let rules = rules(root)?;
    let is_in_rust = |word: &str| word.contains("::") || word.ends_with(".rs");
    let meant = words
        .iter()
        .filter(|word| !is_in_rust(word))
        .flat_map(|word| {
            let rule = rules.iter().find(|rule| rule.id == *word);
            rule.map_or_else(|| vec![word.clone()], |rule| rule.constraints.clone())
        });
    Ok(meant.collect())
}

/// Builds the test binaries. Returns them by the folder of their package.
fn build(root: &Path) -> anyhow::Result<BTreeMap<PathBuf, PathBuf>> {
    println!("building the tests");
    let output = Command::new("cargo")
        .current_dir(root)
        .args(["build", "--locked", "--workspace", "--test=it"])
        .args(["--features", FEATURES])
        .args(["--message-format", "json-render-diagnostics"])
        .stderr(Stdio::inherit())
        .output()
        .context("cannot run cargo")?;
    ensure!(output.status.success(), "the tests could not be built");
    let mut binaries = BTreeMap::new();
    for line in String::from_utf8_lossy(&output.stdout).lines() {
        let message: serde_json::Value = serde_json::from_str(line).unwrap_or_default();
        let manifest = message["manifest_path"].as_str();
        let binary = message["executable"].as_str();
        if let (Some(manifest), Some(binary), Some("it")) =
            (manifest, binary, message["target"]["name"].as_str())
        {
            let folder = Path::new(manifest).parent().unwrap_or(root);
            binaries.insert(folder.to_owned(), PathBuf::from(binary));
        }
    }
    Ok(binaries)
}

/// The PostgreSQL server for the tests: started by this process, or the one in
/// `HEXCAB_TEST_POSTGRES`.
struct Server {
    url: String,
    admin: TestDb,
}

impl Server {
    async fn start() -> anyhow::Result<Self> {
        let admin = TestDb::create("guards").await;
        let url = admin.url();
        let (url, _) = url.rsplit_once('/').context("a URL has a database")?;
        Ok(Self {
            url: url.to_owned(),
            admin,
        })
    }

    async fn connect(&self, database: &str) -> anyhow::Result<PgConnection> {
        Ok(PgConnection::connect(&format!("{}/{database}", self.url)).await?)
    }

    async fn execute(&self, sql: String) -> anyhow::Result<()> {
        let mut admin = PgConnection::connect(&self.admin.url()).await?;
        sqlx::raw_sql(AssertSqlSafe(sql))
            .execute(&mut admin)
            .await?;
        Ok(admin.close().await?)
    }

    async fn drop(&self, database: &str) -> anyhow::Result<()> {
        self.execute(format!("DROP DATABASE IF EXISTS {database} WITH (FORCE)"))
            .await
    }

    /// Creates the tables of a schema. Returns its guards, without those of other packages.
    async fn migrate(
        &self,
        root: &Path,
        schema: &Schema,
    ) -> anyhow::Result<BTreeMap<String, String>> {
        let database = schema.database();
        self.drop(&database).await?;
        self.execute(format!("CREATE DATABASE {database} TEMPLATE template0"))
            .await?;
        let mut connection = self.connect(&database).await?;
        for folder in schema.before {
            migrate(&mut connection, root, folder).await?;
        }
        let before = guards(&mut connection).await?;
        migrate(&mut connection, root, schema.folder).await?;
        let mut own = guards(&mut connection).await?;
        own.retain(|name, _| !before.contains_key(name));
        for folder in schema.after {
            migrate(&mut connection, root, folder).await?;
        }
        connection.close().await?;
        Ok(own)
    }

    /// Copies a schema's database and runs the SQL that removes a guard in the copy.
    async fn copy(&self, schema: &Schema, removal: &str) -> anyhow::Result<String> {
        let whole = schema.database();
        let copy = format!("{}_lacking", schema.database());
        self.drop(&copy).await?;
        self.execute(format!("CREATE DATABASE {copy} TEMPLATE {whole}"))
            .await?;
        let mut connection = self.connect(&copy).await?;
        sqlx::raw_sql(AssertSqlSafe(removal.to_owned()))
            .execute(&mut connection)
            .await?;
        connection.close().await?;
        Ok(copy)
    }

    /// Drops the databases that a test process left behind.
    async fn clean(&self, process: u32) -> anyhow::Result<()> {
        let mut admin = self.connect("postgres").await?;
        let left: Vec<String> = sqlx::query_scalar("SELECT datname::text FROM pg_database WHERE datname LIKE 'test\\_%\\_' || $1 || '\\_%'")
            .bind(process.to_string())
            .fetch_all(&mut admin)
            .await?;
        for database in left {
            self.drop(&database).await?;
        }
        Ok(admin.close().await?)
    }
}

async fn migrate(connection: &mut PgConnection, root: &Path, folder: &str) -> anyhow::Result<()> {
    let mut migrator = Migrator::new(root.join(folder).join("migrations")).await?;
    match folder {
        BUS => migrator.dangerous_set_table_name("_hexcab_bus_migrations"),
        LEDGER => migrator.dangerous_set_table_name("_hexcab_ledger_migrations"),
        MONTHS => migrator.dangerous_set_table_name("_hexcab_months_migrations"),
        _ => &mut migrator,
    };
    migrator
        .run(connection)
        .await
        .with_context(|| format!("cannot migrate {folder}"))
}

async fn guards(connection: &mut PgConnection) -> anyhow::Result<BTreeMap<String, String>> {
    let all: Vec<(String, String)> = sqlx::query_as(GUARDS).fetch_all(connection).await?;
    Ok(all.into_iter().collect())
}

struct Tests<'a> {
    schema: &'a Schema,
    server: &'a Server,
    binary: &'a Path,
    folder: PathBuf,
    sources: Vec<(PathBuf, String)>,
}

impl Tests<'_> {
    async fn run_without_each(&self, guards: &BTreeMap<String, String>) -> anyhow::Result<Tally> {
        let folder = self.schema.folder;
        let all = self.schema.tests;
        println!("{folder}: {} guards in the database", guards.len());
        if !self.pass(&self.schema.database(), all).await? {
            println!("FAILED with every guard in place: {folder}");
            return Ok(Tally::one(false));
        }
        if guards.is_empty() {
            return Ok(Tally::one(true));
        }
        let mut tally = Tally::default();
        for (number, (name, removal)) in guards.iter().enumerate() {
            let began = Instant::now();
            let lacking = self
                .server
                .copy(self.schema, removal)
                .await
                .with_context(|| format!("cannot remove {name}"))?;
            let near = self.tests_mentioning(name_without_table(name));
            let is_caught = (!near.is_empty() && !self.pass(&lacking, &near).await?)
                || !self.pass(&lacking, all).await?;
            let verdict = if is_caught { "caught" } else { "MISSED" };
            println!(
                "[{}/{}] {verdict} {name} ({} s)",
                number + 1,
                guards.len(),
                began.elapsed().as_secs()
            );
            tally += Tally::one(is_caught);
        }
        Ok(tally)
    }

    /// The tests whose source contains this name. They are run first.
    fn tests_mentioning(&self, name: &str) -> Vec<&str> {
        let mut found = Vec::new();
        for (_, text) in &self.sources {
            let mut test = "";
            let mut is_test = false;
            for line in text.lines().map(str::trim) {
                if let Some((_, function)) = line.split_once("fn ").filter(|_| is_test) {
                    test = function.split('(').next().unwrap_or_default();
                }
                is_test = line.starts_with("#[") && line.contains("test");
                if !test.is_empty() && has_word(line, name) && !found.contains(&test) {
                    found.push(test);
                }
            }
        }
        found
    }

    async fn pass(&self, database: &str, tests: &[&str]) -> anyhow::Result<bool> {
        let mut test = Command::new(self.binary)
            .current_dir(&self.folder)
            .env("HEXCAB_TEST_POSTGRES", &self.server.url)
            .env(
                "HEXCAB_TEST_TEMPLATE",
                format!("{}={database}", self.schema.subject),
            )
            .args(tests)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .with_context(|| self.binary.display().to_string())?;
        let ended = test.wait()?;
        self.server.clean(test.id()).await?;
        Ok(ended.success())
    }
}
