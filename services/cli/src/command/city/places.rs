//! `hexcab city places`: writes the places of a city for the address search.

use std::process::ExitCode;

use anyhow::{Context as _, bail};
use hexcab_import::{map, places};

use crate::{cli::PlacesArguments, command::city::city_for_data};

/// Writes the places and prints their number.
///
/// # Errors
/// Fails when the data cannot be read or the file cannot be written.
pub fn run(arguments: &PlacesArguments) -> anyhow::Result<ExitCode> {
    let data = &arguments.data;
    if !data.is_dir() {
        bail!("--data {}: this directory does not exist", data.display());
    }
    let list = places::from_data(data)?;
    let out = &arguments.out;
    list.write(out)
        .with_context(|| format!("cannot write {}", out.display()))?;
    println!(
        "{}: {} streets, {} crossings, {} house numbers, {} areas and {} other places",
        out.display(),
        list.streets.len(),
        list.crossing_count(),
        list.address_count(),
        list.areas.len(),
        list.places.len()
    );
    if let Some(file) = &arguments.map {
        let city = city_for_data(arguments.city.as_deref(), std::slice::from_ref(data))?;
        map::cut(&data.join(places::BASEMAP_FILE), &list, city.area, file)?;
        println!("{}: the map of {}", file.display(), city.name);
    }
    Ok(ExitCode::SUCCESS)
}
