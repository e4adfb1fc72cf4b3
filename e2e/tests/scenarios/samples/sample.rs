//! Turns a sample's archive into the directories of a stopped city, and starts that city.

use std::{fs, path::Path};

use hexcab_e2e::{City, binary, embedded_settings};
use hexcab_pg::embedded::{Binaries, Options, Postgres};
use hexcab_types::Timestamp;
use serde::Deserialize;
use serde_json::Value;
use tempfile::TempDir;
use tokio::process::Command;
use uuid::Uuid;

pub struct Sample {
    pub name: String,
    pub contents: Contents,
    /// Whether its directory has the tracks of its rides.
    pub has_tracks: bool,
    folder: TempDir,
}

/// The file `sample.json`.
#[derive(Deserialize)]
pub struct Contents {
    city: String,
    /// The city's time at its stop. The clock continues there, so no deadline has passed.
    time: String,
    /// The roles of PostgreSQL that the dumps name.
    roles: Vec<String>,
    pub open_rides: Vec<OpenRide>,
    pub responses: Vec<RecordedResponse>,
}

#[derive(Deserialize)]
pub struct OpenRide {
    pub trip: String,
    pub state: String,
    pub rider: Uuid,
    pub driver: Option<Uuid>,
    /// Only a booking has one.
    pub pickup_at: Option<Timestamp>,
}

/// What the sample's release has returned for a GET request.
#[derive(Deserialize)]
pub struct RecordedResponse {
    pub role: String,
    pub user: Uuid,
    pub path: String,
    pub body: Value,
}

impl Sample {
    pub async fn unpack(archive: &Path) -> Self {
        let name = archive.file_name().unwrap().display().to_string();
        // The logs of a failed city are printed with their paths.
        let folder = TempDir::with_prefix(format!("hexcab-{name}-")).unwrap();
        let root = folder.path();
        // Location deletes a track a day after its file was modified, by the wall clock.
        let mut tar = Command::new("tar");
        run(tar.args(["--touch", "-xf"]).arg(archive).current_dir(root)).await;
        let contents = fs::read(root.join("sample.json")).unwrap();
        let sample = Self {
            name,
            contents: serde_json::from_slice(&contents).unwrap(),
            has_tracks: root.join("data/state/location/tracks").exists(),
            folder,
        };
        sample.load_databases().await;
        sample
    }

    async fn load_databases(&self) {
        let root = self.folder.path();
        let options = Options::for_tests(root.join("data/postgres"));
        let postgres = Postgres::start(options).await.unwrap();
        let programs = Binaries::find(None).unwrap();
        for role in &self.contents.roles {
            let mut psql = Command::new(programs.program("psql"));
            let statement = format!("CREATE ROLE {role}");
            run(psql.args(["--no-psqlrc", "-c", &statement, &postgres.url("postgres")])).await;
        }
        for dump in fs::read_dir(root.join("databases")).unwrap() {
            let dump = dump.unwrap().path();
            let database = dump.file_stem().unwrap().to_str().unwrap();
            postgres.create_database(database).await.unwrap();
            let mut restore = Command::new(programs.program("pg_restore"));
            restore.args(["--single-transaction", "--dbname", &postgres.url(database)]);
            run(restore.arg(&dump)).await;
        }
        postgres.stop().await;
    }

    /// Starts it as a user would who has moved its directories.
    pub async fn start_city(&self) -> City {
        let root = self.folder.path();
        let town = root.join("town").display().to_string();
        let settings = embedded_settings();
        let mut arguments = vec!["--city", &town, "--data", &town];
        arguments.extend(["--from", &self.contents.time, "--no-fsync", "--faults"]);
        arguments.extend(settings.iter().flat_map(|setting| ["--set", setting]));
        let mut city = City::start_in(&root.join("data"), &binary("hexcab"), &arguments).await;
        city.id.clone_from(&self.contents.city);
        city
    }
}

async fn run(command: &mut Command) {
    let output = command.output().await.unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{command:?}: {errors}");
}
