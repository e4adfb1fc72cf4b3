//! Writes a backup into a new folder for `hexcab up`, or into the databases of another server.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use hexcab_pg::embedded::{Options, Postgres};
use hexcab_stack::{
    fleet::options_file::{OPTIONS_FILE, OptionsFile},
    folder::CHANGED_RULES,
    services::Service,
    stop::Stop,
    terminal,
};
use sqlx::{AssertSqlSafe, Connection as _, PgConnection};

use super::{
    access, continuation, files, manifest::Manifest, server::Server, work_folder::WorkFolder,
};

const HAS_TABLES: &str = "SELECT EXISTS (SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
    WHERE c.relkind IN ('r', 'p') AND n.nspname <> 'information_schema' AND n.nspname NOT LIKE 'pg\\_%')";

/// The kind of an entry in the list of a dump: the rights on tables that one role will create.
const FUTURE_RIGHTS: &str = " DEFAULT ACL ";

/// The folder of the city in a folder of `hexcab up`, and in a backup.
pub(crate) const CITY: &str = "city";
/// The folder of the keys, in both.
const KEYS: &str = "keys";

/// Creates the folder of a city that `hexcab up` can start.
///
/// # Errors
/// Fails when the folder is not empty, or when the backup cannot be restored.
pub async fn into_folder(
    backup: &Path,
    manifest: &Manifest,
    folder: &Path,
    stop: &Stop,
) -> anyhow::Result<()> {
    files::create_empty(folder)?;
    let folder = folder.canonicalize()?;
    // Postgres may run as another user, who must be able to enter this folder.
    let postgres = Postgres::start(Options::new(folder.join("postgres")))
        .await
        .context("cannot start Postgres")?;
    let restored = stop
        .or("the backup was restored", async {
            let server = Server::open(&postgres.url("postgres")).await?;
            into_server(backup, manifest, &server, false).await?;
            access::checklist(&server).await
        })
        .await;
    postgres.stop().await;
    access::write_checklist(&folder, &restored?)?;
    for name in [KEYS, CHANGED_RULES] {
        if backup.join(name).is_dir() {
            files::copy(&backup.join(name), &folder.join(name))?;
        }
    }
    let rules = backup.join(CITY).is_dir().then(|| folder.join(CITY));
    if let Some(rules) = &rules {
        files::copy(&backup.join(CITY), rules)?;
    }
    restore_options(backup, manifest, &folder, rules.as_deref())?;
    files::sync(&folder)
}

/// Lets the folder remember the options of the city, and the new place of its rules. A backup
/// without the file of options has them in its manifest.
fn restore_options(
    backup: &Path,
    manifest: &Manifest,
    folder: &Path,
    rules: Option<&Path>,
) -> anyhow::Result<()> {
    let Some(start) = &manifest.city else {
        return Ok(());
    };
    let rules = rules.map(|rules| rules.display().to_string());
    let Some(city) = rules.or_else(|| start.built_in.clone()) else {
        return Ok(());
    };
    if backup.join(OPTIONS_FILE).is_file() {
        files::copy_file(&backup.join(OPTIONS_FILE), &folder.join(OPTIONS_FILE))?;
    }
    let mut options = OptionsFile::read(folder)?
        .unwrap_or_else(|| OptionsFile::from_arguments(&city, &start.options));
    // A server reads its streets from the folder of its town.
    if options.data.is_some() && options.data == options.city.as_ref().map(PathBuf::from) {
        options.data = Some(PathBuf::from(&city));
    }
    options.city = Some(city);
    options.write(folder)
}

/// Restores the databases on this server. Existing ones must be empty, unless `replace` is true:
/// then they are deleted when all new ones are complete.
///
/// # Errors
/// Fails when a database is not empty, or when a dump cannot be restored.
pub async fn into_server(
    backup: &Path,
    manifest: &Manifest,
    server: &Server,
    replace: bool,
) -> anyhow::Result<()> {
    load(backup, manifest, server, replace).await?;
    continuation::prepare(server, manifest).await
}

/// Restores the databases as they were, except for the access in them.
pub(super) async fn load(
    backup: &Path,
    manifest: &Manifest,
    server: &Server,
    replace: bool,
) -> anyhow::Result<()> {
    // The names become a part of SQL, so they come from our constants and not from the manifest.
    let databases: Vec<&str> = Service::ALL
        .into_iter()
        .filter_map(Service::database)
        .filter(|name| manifest.databases.iter().any(|other| other == name))
        .collect();
    let existing = server.databases().await?;
    for database in &databases {
        if replace || !existing.contains(database) {
            continue;
        }
        let mut connection = server.connect(database).await?;
        let has_tables: bool = sqlx::query_scalar(HAS_TABLES)
            .fetch_one(&mut connection)
            .await?;
        connection.close().await?;
        ensure!(
            !has_tables,
            "the database {database} is not empty; restore into a new server, or use --replace to delete what is there"
        );
    }
    // Without `pg_restore`, or with a dump that it cannot read, nothing may be deleted.
    for database in &databases {
        let dump = backup.join(format!("{database}.dump"));
        server.check_dump(&dump.display().to_string()).await?;
    }
    let mut admin = server.connect("postgres").await?;
    for role in &manifest.roles {
        let name = role.replace('"', "\"\"");
        // PostgreSQL has no CREATE ROLE IF NOT EXISTS.
        let create = format!(
            "DO $do$ BEGIN CREATE ROLE \"{name}\" NOLOGIN; EXCEPTION WHEN duplicate_object THEN NULL; END $do$"
        );
        sqlx::raw_sql(AssertSqlSafe(create))
            .execute(&mut admin)
            .await
            .with_context(|| format!("cannot create the role {role}"))?;
    }
    // With `replace`, what is there stays until all databases are restored beside it.
    let target = if replace {
        server.staged()
    } else {
        server.clone()
    };
    if replace {
        // An earlier attempt may have left them.
        for database in target.databases().await? {
            drop_database(&mut admin, &target.name(database)).await?;
        }
    }
    for database in &databases {
        if replace || !existing.contains(database) {
            let create = format!("CREATE DATABASE {}", target.name(database));
            change(&mut admin, create).await?;
        }
        let dump = backup.join(format!("{database}.dump"));
        restore_dump(&target, &dump.display().to_string(), database)
            .await
            .with_context(|| format!("cannot restore the database {database}"))?;
        // Immediately, or a retry with `replace` would take this copy for data that knows better.
        access::lock(&target, database, manifest).await?;
    }
    if replace {
        terminal::warn(access::former::carry_over(server, &target).await.trim_end());
        for database in &databases {
            drop_database(&mut admin, database).await?;
            let staged = target.name(database);
            let rename = format!("ALTER DATABASE {staged} RENAME TO {database}");
            change(&mut admin, rename).await?;
        }
    }
    Ok(admin.close().await?)
}

async fn drop_database(admin: &mut PgConnection, name: &str) -> anyhow::Result<()> {
    change(
        admin,
        format!("DROP DATABASE IF EXISTS {name} WITH (FORCE)"),
    )
    .await
}

/// Restores a dump into an empty database.
///
/// A dump gives rights on future tables for those of the old server's user. Here this user can have
/// another name or be missing, so the rights are given for the tables of the present one, who will
/// run the migrations.
async fn restore_dump(server: &Server, dump: &str, database: &str) -> anyhow::Result<()> {
    let entries = server
        .describe_dump(&["--list".to_owned(), dump.to_owned()])
        .await?;
    let (rights, others): (Vec<&str>, Vec<&str>) = entries
        .lines()
        .partition(|entry| entry.contains(FUTURE_RIGHTS));
    let lists = WorkFolder::create(&std::env::temp_dir(), "hexcab-restore-lists-")
        .context("cannot create a temporary directory")?;
    let write = |name: &str, entries: &[&str]| {
        let list = lists.path().join(name);
        std::fs::write(&list, entries.join("\n") + "\n")
            .with_context(|| format!("cannot write {}", list.display()))?;
        anyhow::Ok(format!("--use-list={}", list.display()))
    };
    let arguments = [
        "--no-owner".to_owned(),
        // If it fails, the database stays empty, and the command can be repeated.
        "--single-transaction".to_owned(),
        write("others", &others)?,
        dump.to_owned(),
    ];
    server.run("pg_restore", database, &arguments).await?;
    if rights.is_empty() {
        return Ok(());
    }
    let arguments = [
        write("rights", &rights)?,
        "--file=-".to_owned(),
        dump.to_owned(),
    ];
    let script = server.describe_dump(&arguments).await?;
    let mut connection = server.connect(database).await?;
    for statement in script.lines().filter_map(for_present_user) {
        change(&mut connection, statement).await?;
    }
    Ok(connection.close().await?)
}

/// Returns a statement about the rights on future tables of a schema without the user for whose
/// tables it is. Other lines of a script give `None`.
fn for_present_user(line: &str) -> Option<String> {
    const ALTER: &str = "ALTER DEFAULT PRIVILEGES";
    let user = line.strip_prefix(ALTER)?.strip_prefix(" FOR ROLE ")?;
    let schema = user.find(" IN SCHEMA ")?;
    Some(format!("{ALTER}{}", &user[schema..]))
}

/// Runs a statement about a whole database. Its names are constants of this program, or come from a
/// dump.
async fn change(admin: &mut PgConnection, sql: String) -> anyhow::Result<()> {
    sqlx::raw_sql(AssertSqlSafe(sql.clone()))
        .execute(admin)
        .await
        .with_context(|| format!("the server refused: {sql}"))?;
    Ok(())
}

/// Checks that the keys of a backup can be copied into this folder. Call it before databases are
/// replaced.
///
/// # Errors
/// Fails when the backup has no keys, or when the folder is not empty.
pub(crate) fn check_keys(backup: &Path, folder: &Path) -> anyhow::Result<()> {
    ensure!(
        backup.join(KEYS).is_dir(),
        "{} has no keys",
        backup.display()
    );
    files::create_empty(folder)
}

/// Copies the keys of a backup into this folder, which must have no other ones.
///
/// # Errors
/// Fails when the backup has no keys, or when the folder is not empty.
pub(crate) fn copy_keys(backup: &Path, folder: &Path) -> anyhow::Result<()> {
    check_keys(backup, folder)?;
    files::copy_into(&backup.join(KEYS), folder)
}

#[cfg(test)]
mod tests {
    use hexcab_types::Timestamp;

    use super::{super::manifest::CityStart, *};

    #[test]
    fn a_restored_folder_remembers_its_options_and_the_new_place_of_its_rules() {
        let backup = tempfile::tempdir().unwrap();
        let mut manifest = Manifest::new(Timestamp::UNIX_EPOCH);
        manifest.city = Some(CityStart {
            options: vec!["--gateway-port".into(), "8080".into()],
            built_in: None,
            clock: "system".into(),
        });
        let restored = || {
            let folder = tempfile::tempdir().unwrap();
            let rules = Some(Path::new("/new/city"));
            restore_options(backup.path(), &manifest, folder.path(), rules).unwrap();
            let options = OptionsFile::read(folder.path()).unwrap().unwrap();
            assert_eq!(options.city.as_deref(), Some("/new/city"));
            options.ports.gateway_port
        };
        assert_eq!(restored(), Some(8080));
        let file = "city = '/old/city'\n[ports]\ngateway_port = 9090\n";
        std::fs::write(backup.path().join(OPTIONS_FILE), file).unwrap();
        assert_eq!(restored(), Some(9090));
    }
}
