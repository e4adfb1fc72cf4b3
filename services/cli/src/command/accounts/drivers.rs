//! `hexcab drivers`: imports the drivers of a fleet.
//!
//! Identity recognises drivers by their phone, so a file can be imported again after its lines were
//! corrected.

use std::process::ExitCode;

use anyhow::ensure;
use hexcab_chassis::client::Channel;
use hexcab_cities::City;
use hexcab_import::drivers::{DriverLine, ReadOptions, read};
use hexcab_proto::identity::v1::{
    CheckDriverImportRequest, Document, ImportDriversRequest, ImportedDriver, NewDriver, Vehicle,
    driver_service_client::DriverServiceClient,
};
use hexcab_stack::{folder::CityFile, services::Service};
use hexcab_types::id::FleetId;
use uuid::Uuid;

use crate::{
    cli::{DriversArguments, DriversCommand, ImportDriversArguments},
    command::connection,
};

/// Number of drivers in one request. Identity accepts at most 100.
const BATCH: usize = 100;

/// Runs the subcommand.
///
/// # Errors
/// Fails when no city is running, the file cannot be read, or identity does not answer.
pub async fn run(arguments: DriversArguments) -> anyhow::Result<ExitCode> {
    let DriversCommand::Import(import) = arguments.command;
    let (_, city) = CityFile::find(arguments.city.dir.as_deref())?;
    run_import(&city, &import).await
}

/// What has happened to the lines of a file.
#[derive(Debug, Default, PartialEq, Eq)]
struct ImportSummary {
    created: usize,
    existing: usize,
    /// A text for each line that was not imported.
    refused: Vec<String>,
    /// A text for each driver who was imported but may not go online.
    notes: Vec<String>,
}

async fn run_import(
    city: &CityFile,
    arguments: &ImportDriversArguments,
) -> anyhow::Result<ExitCode> {
    let rules = city.rules()?;
    let options = ReadOptions {
        columns: arguments.columns.clone(),
        dates: arguments.dates,
        windows_1252: arguments.windows_1252,
        country: rules.country().map(str::to_owned),
    };
    let file = read(&arguments.file, &options)?;
    let mut identity = DriverServiceClient::new(connection::to_service(city, Service::Identity)?);
    let name = arguments.file.display().to_string();
    let mut summary = ImportSummary {
        refused: file.problems,
        ..ImportSummary::default()
    };
    let mut drivers = file.drivers;
    drivers.retain(|line| {
        let problem =
            unknown_feature(line, &rules).map(|problem| format!("{name}:{}: {problem}", line.line));
        let is_known = problem.is_none();
        summary.refused.extend(problem);
        is_known
    });
    for batch in drivers.chunks(BATCH) {
        let new = batch.iter().map(new_driver).collect();
        let imported = send(&mut identity, new, arguments).await.map_err(|status| {
            let problem = status.message();
            let done = summary.created;
            anyhow::anyhow!(
                "identity: {problem} ({}); {done} drivers were imported, and you can run the same command again",
                status.code()
            )
        })?;
        ensure!(
            imported.len() == batch.len(),
            "the response of identity does not have a result for each driver"
        );
        for (line, imported) in batch.iter().zip(&imported) {
            summary.add(&format!("{name}:{}", line.line), imported);
        }
    }
    if arguments.dry_run {
        println!("Dry run: nothing was changed. An import would have this result:");
    }
    print(&summary);
    if let Some(note) = hexcab_table::unused_note(&file.unused_columns) {
        println!("note: {note}");
    }
    Ok(crate::command::exit_code(summary.refused.is_empty()))
}

async fn send(
    identity: &mut DriverServiceClient<Channel>,
    drivers: Vec<NewDriver>,
    arguments: &ImportDriversArguments,
) -> Result<Vec<ImportedDriver>, tonic::Status> {
    let fleet = arguments
        .fleet
        .as_ref()
        .map(FleetId::name)
        .unwrap_or_default();
    if arguments.dry_run {
        let request = CheckDriverImportRequest { drivers, fleet };
        return Ok(identity
            .check_driver_import(request)
            .await?
            .into_inner()
            .drivers);
    }
    let request = ImportDriversRequest {
        request_id: Uuid::now_v7().to_string(),
        drivers,
        fleet,
    };
    Ok(identity.import_drivers(request).await?.into_inner().drivers)
}

impl ImportSummary {
    fn add(&mut self, line: &str, imported: &ImportedDriver) {
        let Some(driver) = &imported.driver else {
            self.refused.push(format!("{line}: {}", imported.problem));
            return;
        };
        if !imported.created {
            self.existing += 1;
            return;
        }
        self.created += 1;
        if !driver.obstacles.is_empty() {
            let obstacles: Vec<&str> = driver
                .obstacles
                .iter()
                .map(|it| it.detail.as_str())
                .collect();
            self.notes.push(format!("{line}: {}", obstacles.join("; ")));
        }
    }
}

fn print(summary: &ImportSummary) {
    println!("imported        {}", summary.created);
    println!("already there   {}", summary.existing);
    println!("not imported    {}", summary.refused.len());
    for refused in &summary.refused {
        println!("  {refused}");
    }
    if !summary.notes.is_empty() {
        println!("cannot go online yet    {}", summary.notes.len());
        for note in &summary.notes {
            println!("  {note}");
        }
    }
}

/// The problem with a feature that the city does not know.
fn unknown_feature(line: &DriverLine, rules: &City) -> Option<String> {
    let checked = rules.parse_needs(&line.vehicle.as_ref()?.features);
    checked.err().map(|error| format!("features: {error}"))
}

fn new_driver(line: &DriverLine) -> NewDriver {
    let vehicles = line.vehicle.iter().map(|vehicle| Vehicle {
        plate: vehicle.plate.clone(),
        make: vehicle.make.clone(),
        model: vehicle.model.clone(),
        colour: vehicle.colour.clone(),
        seats: vehicle.seats,
        products: vehicle.products.clone(),
        wheelchair_access: vehicle.wheelchair_access,
        features: vehicle.features.clone(),
        approved: false,
    });
    let documents = line.documents.iter().map(|document| {
        let expires_on = document.expires_on.map(|last| last.to_string());
        Document {
            kind: document.kind.clone(),
            number: document.number.clone(),
            expire_date: expires_on.unwrap_or_default(),
            approved: false,
        }
    });
    NewDriver {
        phone: line.phone.clone(),
        first_name: line.first_name.clone(),
        last_name: line.last_name.clone(),
        vehicles: vehicles.collect(),
        documents: documents.collect(),
    }
}

#[cfg(test)]
mod tests {
    use hexcab_proto::identity::v1::{Driver, Obstacle};

    use super::*;

    #[test]
    fn every_line_has_a_result() {
        let driver = |reason: &str| Driver {
            obstacles: Some(reason)
                .filter(|reason| !reason.is_empty())
                .map(|detail| Obstacle {
                    reason: "DOCUMENT_MISSING".to_owned(),
                    detail: detail.to_owned(),
                })
                .into_iter()
                .collect(),
            ..Driver::default()
        };
        let imported = |driver, created, problem: &str| ImportedDriver {
            driver,
            created,
            problem: problem.to_owned(),
        };
        let mut summary = ImportSummary::default();
        for (line, result) in [
            ("a:2", imported(Some(driver("")), true, "")),
            ("a:3", imported(Some(driver("no licence")), true, "")),
            ("a:4", imported(Some(driver("no licence")), false, "")),
            ("a:5", imported(None, false, "no phone")),
        ] {
            summary.add(line, &result);
        }
        let expected = ImportSummary {
            created: 2,
            existing: 1,
            refused: vec!["a:5: no phone".to_owned()],
            notes: vec!["a:3: no licence".to_owned()],
        };
        assert_eq!(summary, expected);
    }
}
