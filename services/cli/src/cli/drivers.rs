//! The command line of `hexcab drivers`.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use hexcab_import::{
    drivers::column_name,
    recording::{ColumnName, DateOrder},
};
use hexcab_types::id::FleetId;

use super::{RunningCity, import::date_order};

/// Arguments of `hexcab drivers`.
#[derive(Debug, Args)]
pub struct DriversArguments {
    /// The running city.
    #[command(flatten)]
    pub city: RunningCity,
    /// The subcommand.
    #[command(subcommand)]
    pub command: DriversCommand,
}

/// The subcommands of `hexcab drivers`.
#[derive(Debug, Subcommand)]
pub enum DriversCommand {
    /// Add the drivers of a CSV file as approved drivers, each once; exits with 1 if a line was not
    /// imported
    Import(ImportDriversArguments),
}

/// Arguments of `hexcab drivers import`.
#[derive(Debug, Args)]
pub struct ImportDriversArguments {
    /// CSV file with one driver on each line and the columns phone and first_name. Optional
    /// columns: last_name; plate, make, model, colour, seats, products, wheelchair_access and
    /// features; and for each document its number and its last valid day, such as insurance_number
    /// and insurance_expires
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// Names of columns that are called differently in your file, such as
    /// phone=Telefon,plate=Kennzeichen
    #[arg(long, value_name = "NAME=COLUMN", value_delimiter = ',', value_parser = column_name)]
    pub columns: Vec<ColumnName>,
    /// Order of day, month and year in dates such as 05/06/2027 [default: detected from the other
    /// dates in the file]
    #[arg(long, value_name = "ORDER", value_parser = date_order)]
    pub dates: Option<DateOrder>,
    /// Also read lines that are not UTF-8, as Windows saves them in Western Europe and America
    #[arg(long)]
    pub windows_1252: bool,
    /// Id of the partner fleet of these drivers, such as acme [default: they belong to the host fleet]
    #[arg(long, value_name = "FLEET")]
    pub fleet: Option<FleetId>,
    /// Show what the import would do, and change nothing
    #[arg(long)]
    pub dry_run: bool,
}
