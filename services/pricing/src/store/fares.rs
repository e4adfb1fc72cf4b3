//! The dated versions of a city's fare policies. When `city.toml` changes, the change is stored as
//! a new version.

use std::collections::BTreeMap;

use hexcab_cities::City;
use hexcab_pg::PgError;
use hexcab_types::{BasisPoints, CityId, ProductId, Timestamp};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Store, invalid_row};

impl Store {
    /// Returns the version of the city's fare policies and tariffs. Creates a new version when they
    /// differ from the newest stored one.
    pub async fn fare_version(&self, city: &City, now: Timestamp) -> Result<i32, PgError> {
        let by_product: BTreeMap<&str, _> = city
            .products
            .iter()
            .map(|product| (product.id.as_str(), &product.fare))
            .collect();
        let fares = serde_json::to_value(by_product).map_err(invalid_row)?;
        let tariffs = tariffs(city).map_err(invalid_row)?;
        let fares = &fares;
        let tariffs = &tariffs;
        let id = city.id.as_str();
        self.pg
            .serializable("pricing.fare_version", |mut tx| async move {
                // Only the newest version is compared, so a return to earlier fares gets a new one
                // with its own time.
                let newest: Option<(i32, Value, Option<Value>)> = sqlx::query_as(
                    "SELECT version, fares, tariffs FROM fare_policies WHERE city = $1 ORDER BY version DESC LIMIT 1",
                )
                .bind(id)
                .fetch_optional(&mut *tx)
                .await?;
                let version = match newest {
                    Some((version, known, known_tariffs))
                        if known == *fares && known_tariffs == *tariffs =>
                    {
                        return Ok(version);
                    }
                    Some((version, _, _)) => version + 1,
                    None => 1,
                };
                sqlx::query("INSERT INTO fare_policies (city, version, fares, valid_from, tariffs) VALUES ($1, $2, $3, $4, $5)")
                    .bind(id)
                    .bind(version)
                    .bind(fares)
                    .bind(now)
                    .bind(tariffs)
                    .execute(&mut *tx)
                    .await?;
                tracing::info!(city = id, version, "new version of the fare policies");
                Ok(version)
            })
            .await
    }

    /// The city with the fares and tariffs of this fare version. `None` if that cannot be read.
    pub(crate) async fn with_fares_of(
        &self,
        city: &City,
        version: i32,
    ) -> Result<Option<City>, PgError> {
        let stored: Option<(Value, Option<Value>)> = sqlx::query_as(
            "SELECT fares, tariffs FROM fare_policies WHERE city = $1 AND version = $2",
        )
        .bind(city.id.as_str())
        .bind(version)
        .fetch_optional(self.pg.pool())
        .await?;
        Ok(stored.and_then(|(fares, tariffs)| {
  restore(city.clone(), &fares, &tariffs.unwrap_or_default())
   .inspect_err(|error| tracing::warn!(%error, version, "cannot read earlier fares; a change gets the present ones"))
   .ok()
 }))
    }

    /// The tax rate of a product in a version of the city's fare policies. `None` if the version
    /// has no such product.
    pub async fn tax_rate(
        &self,
        city: &CityId,
        version: i32,
        product: &ProductId,
    ) -> Result<Option<BasisPoints>, PgError> {
        let rate: Option<i32> = sqlx::query_scalar(
            "SELECT (fares -> $3 ->> 'tax')::integer FROM fare_policies WHERE city = $1 AND version = $2",
        )
        .bind(city.as_str())
        .bind(version)
        .bind(product.as_str())
        .fetch_optional(self.pg.pool())
        .await?
        .flatten();
        Ok(rate.map(|rate| BasisPoints(rate.cast_unsigned())))
    }
}

/// What prices depend on besides the fares. `None` if the city has none of it.
fn tariffs(city: &City) -> serde_json::Result<Option<Value>> {
    let changes: BTreeMap<&str, Value> = city
        .products
        .iter()
        .filter(|product| !product.changes.is_empty() || product.meter.is_some())
        .map(|product| -> serde_json::Result<_> {
            let value = serde_json::to_value((&product.changes, &product.meter))?;
            Ok((product.id.as_str(), value))
        })
        .collect::<serde_json::Result<_>>()?;
    // A tax rate can depend on a zone.
    let has_tax_rates = city
        .products
        .iter()
        .any(|product| !product.fare.tax_rates.is_empty());
    if changes.is_empty() && city.tariffs.is_empty() && !has_tax_rates {
        return Ok(None);
    }
    Ok(Some(json!({
        "changes": changes,
        "tariffs": city.tariffs,
        "zones": city.zones,
        "holidays": city.holidays,
    })))
}

/// The opposite of what [`Store::fare_version`] stores. A product that is newer keeps its fare.
fn restore(mut city: City, fares: &Value, tariffs: &Value) -> serde_json::Result<City> {
    for product in &mut city.products {
        let Some(fare) = fares.get(product.id.as_str()) else {
            continue;
        };
        product.fare = Deserialize::deserialize(fare)?;
        (product.changes, product.meter) =
            Option::deserialize(&tariffs["changes"][product.id.as_str()])?.unwrap_or_default();
    }
    city.tariffs = Option::deserialize(&tariffs["tariffs"])?.unwrap_or_default();
    if !tariffs.is_null() {
        city.zones = Deserialize::deserialize(&tariffs["zones"])?;
        city.holidays = Deserialize::deserialize(&tariffs["holidays"])?;
    }
    Ok(city)
}
