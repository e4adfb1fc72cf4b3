//! `hexcab backup`: copies everything that a city needs into a folder, and deletes old copies.

use std::{path::Path, process::ExitCode, time::Instant};

use anyhow::Context as _;
use hexcab_chassis::{Clock, ClockConfig};
use hexcab_pg::embedded::Postgres;
use hexcab_stack::{
    fleet::options_file::OptionsFile,
    folder::{self, CityFile},
    stop::Stop,
    terminal,
};

use crate::{
    backup::{
        age,
        archive::{self, Archive},
        failure,
        integrity::{self, Depth},
        manifest::{self, Manifest},
        retention::KEEP_DAYS,
        server::Server,
        size, stopped,
        take::{self, Sources},
    },
    cli::BackupArguments,
    server::{Account, Layout, is_root},
};

/// What is backed up.
struct Origin {
    postgres_url: String,
    sources: Sources,
    /// The Postgres of a stopped city, which runs only for this backup.
    started: Option<Postgres>,
}

/// Makes a backup and prints its size and time.
///
/// # Errors
/// Fails when a database cannot be read or the backup cannot be written. Then no backup was made.
pub async fn run(mut arguments: BackupArguments, stop: Stop) -> anyhow::Result<ExitCode> {
    let layout = Layout::system();
    let is_for_server = is_for_server(&arguments, &layout);
    if is_for_server {
        use_server(&mut arguments, &layout)?;
    }
    let to = arguments.to.clone().context(
        "name the directory for the backups with --to; on a fleet's server, use sudo instead",
    )?;
    if arguments.list {
        list(&to)?;
        return Ok(ExitCode::SUCCESS);
    }
    let made = back_up(&arguments, &to, &stop).await;
    if is_for_server && to == layout.backups() {
        failure::record(&layout, made.as_ref().err());
    }
    made.map(|()| ExitCode::SUCCESS)
}

/// Deletes what the server's archive has, too, after reading that back. Returns the number.
async fn delete_covered(arguments: &BackupArguments, to: &Path) -> anyhow::Result<usize> {
    let layout = Layout::system();
    // An upgrade must not wait for it.
    if arguments.before_upgrade
        || to != layout.backups()
        || arguments.city.dir != Some(layout.data())
    {
        return Ok(0);
    }
    match archive::verify(&layout).await? {
        // An owner who has chosen a number of days gets all those backups.
        Some(archive) if arguments.keep_days == KEEP_DAYS => take::delete_covered(to, &archive),
        Some(_) | None => Ok(0),
    }
}

async fn back_up(arguments: &BackupArguments, to: &Path, stop: &Stop) -> anyhow::Result<()> {
    let started_at = Instant::now();
    let mut origin = origin(arguments).await?;
    origin.sources.is_before_upgrade = arguments.before_upgrade;
    let work = async {
        let server = Server::open(&origin.postgres_url).await?;
        let (backup, manifest) = take::run(&server, &origin.sources, to).await?;
        // An upgrade must not wait for it.
        if !arguments.before_upgrade
            && let Err(error) = verify_kept(&server, &manifest, to).await
        {
            terminal::warn(format_args!("{error:#}"));
        }
        anyhow::Ok((backup, manifest))
    };
    let made = stop.or("the backup was complete", work).await;
    if let Some(postgres) = origin.started {
        postgres.stop().await;
    }
    let (backup, manifest) = made?;
    // The backup is made, and a retry would only add another one.
    let covered = stop
        .or("the archive was read back", delete_covered(arguments, to))
        .await
        .unwrap_or_else(|error| {
            terminal::warn(format_args!(
                "{error:#}; no backup is deleted in favour of the archive"
            ));
            0
        });
    let (left, deleted) = take::delete_expired(to, &manifest, arguments.keep_days)?;
    if !manifest.is_one_moment {
        terminal::warn(
            "the server was so busy that the databases were copied at slightly different moments; \
             make backups at a quieter time",
        );
    }
    println!(
        "{}: {} databases, {}, in {:.1} s; backups kept: {left}, deleted: {}",
        backup.display(),
        manifest.databases.len(),
        size(manifest.bytes()),
        started_at.elapsed().as_secs_f64(),
        covered + deleted,
    );
    Ok(())
}

async fn verify_kept(server: &Server, newest: &Manifest, to: &Path) -> anyhow::Result<()> {
    let damaged = integrity::verify(to, Depth::Due).await?;
    damaged.iter().for_each(terminal::warn);
    take::record_damaged(server, newest, damaged.len()).await
}

fn is_for_server(arguments: &BackupArguments, layout: &Layout) -> bool {
    let named = arguments.city.dir.as_deref();
    layout.is_set_up()
        && arguments.postgres.is_none()
        && named.map_or_else(is_root, |dir| dir == layout.data())
}

/// Fills in the folders of a fleet's server, and continues as its user where root would leave files
/// in them. Otherwise root stays root, so that it can write to any disk.
fn use_server(arguments: &mut BackupArguments, layout: &Layout) -> anyhow::Result<()> {
    arguments.city.dir = Some(layout.data());
    let to = arguments.to.get_or_insert_with(|| layout.backups());
    let writes_to_server = to.starts_with(layout.backups()) || !folder::is_in_use(&layout.data());
    if is_root()
        && writes_to_server
        && !arguments.list
        && let Some(account) = Account::find()?
    {
        account.switch_to()?;
    }
    Ok(())
}

async fn origin(arguments: &BackupArguments) -> anyhow::Result<Origin> {
    if let Some(url) = &arguments.postgres {
        return Ok(Origin {
            postgres_url: url.clone(),
            sources: Sources {
                keys: arguments.keys.clone(),
                city: arguments.rules.clone(),
                ..Sources::default()
            },
            started: None,
        });
    }
    let rules = arguments.rules.as_deref();
    let named = arguments.city.dir.as_deref();
    match CityFile::find(named) {
        Ok((dir, city)) => Ok(Origin {
            sources: Sources::for_city(&dir, &city, rules),
            postgres_url: city.postgres,
            started: None,
        }),
        Err(error) => {
            let stopped = named.filter(|dir| stopped::is_stopped(dir));
            open_stopped(stopped.ok_or(error)?, rules).await
        }
    }
}

async fn open_stopped(dir: &Path, rules: Option<&Path>) -> anyhow::Result<Origin> {
    let remembered = OptionsFile::read(dir)?.and_then(|options| options.city);
    let shown = dir.to_string_lossy();
    let quoted = shlex::try_quote(&shown)?;
    let city = CityFile {
        city: remembered.with_context(|| {
            format!(
                "the city in {shown} is stopped, and the directory does not remember its rules; start it \
                 with `hexcab up --dir {quoted}` and its options, and repeat the backup"
            )
        })?,
        clock: ClockConfig::default().to_string(),
        ..CityFile::default()
    };
    let postgres = stopped::start_postgres(dir).await?;
    Ok(Origin {
        postgres_url: postgres.url("postgres"),
        sources: Sources {
            keys: Some(dir.join("keys")),
            ..Sources::for_city(dir, &city, rules)
        },
        started: Some(postgres),
    })
}

fn list(folder: &Path) -> anyhow::Result<()> {
    let now = Clock::system().now();
    for (time, backup) in manifest::list(folder)? {
        if let Some(cause) = integrity::damage(&backup, Depth::Sizes) {
            println!("{}  damaged: {cause}", backup.display());
            continue;
        }
        let manifest = Manifest::read(&backup)?;
        println!(
            "{}  {:>9}  {} ago  {}{}",
            backup.display(),
            size(manifest.bytes()),
            age((now - time).num_seconds()),
            manifest.cities(),
            if manifest.is_before_upgrade {
                "  before an upgrade"
            } else {
                ""
            }
        );
    }
    for archive in Archive::list(folder) {
        println!("{}  any --time {}", archive.folder.display(), archive.range);
        for part in archive.known_damage() {
            println!("  damaged: {part}");
        }
    }
    Ok(())
}
