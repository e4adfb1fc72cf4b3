//! Issues receipts and credit notes, some seconds after a charge or refund was settled. A worker
//! collects what a receipt shows from other services, and then numbers a batch of receipts in one
//! transaction.
//!
//! No Rust code begins a receipt. The trigger `charges_get_receipts` adds a row to `receipts` when
//! a charge is settled. `refunds_get_credit_notes` and `returned_refunds_get_debit_notes` do the
//! same for refunds (see `migrations/0040_receipts.sql` and `0215_returned_refunds.sql`).
//!
//! - [`rides`]: what the other services know about a ride
//! - [`crate::domain::receipt`]: what a receipt says; [`crate::store::Store::issue_receipts`]: its
//!   number
//!
//! Invariant: no other service is called while a number is given, so a slow service delays receipts
//! but never a payment.

use std::{collections::BTreeMap, slice, sync::Arc, time::Duration};

use anyhow::{Context as _, bail};
use futures::{StreamExt as _, stream};
use hexcab_bus::Prefix;
use hexcab_chassis::{Clock, config::state_directory};
use hexcab_cities::{City, CurrentRules};
use hexcab_pg::leased::{Backoff, LeasedWork, Round, Runner};
use hexcab_types::{BasisPoints, CityId, Money, Timestamp};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use self::rides::{Ride, Rides};
use crate::{
    domain::receipt::{Company, Document, RideSummary, charge_lines},
    store::{DueReceipt, NewReceipt, Store, StoreError},
};

pub mod rides;

/// How many receipts get their numbers in one transaction.
const BATCH: i64 = 20;
/// For how many receipts the other services are asked at once.
const RIDES_AT_ONCE: usize = 4;
/// How often the database is asked for due receipts when there were none.
const POLL: Duration = Duration::from_secs(1);
/// If a process has not issued a receipt after this time, another one tries it.
const LEASE: Duration = Duration::from_secs(15);
const BACKOFF: Backoff = Backoff {
    first: Duration::from_secs(2),
    max: Duration::from_secs(60),
};

/// The current rules of the cities whose receipts are issued.
pub type Cities = BTreeMap<CityId, CurrentRules<City>>;

/// Reads the cities whose receipts are issued, and follows their files. In a cell with a name,
/// that name is added to the prefix of their numbers, because each cell counts by itself.
///
/// # Errors
/// If a city cannot be read, or if two companies have the same prefix. Their numbers would have
/// gaps.
pub fn cities(folders_or_ids: &[String], cell: &Prefix) -> anyhow::Result<Cities> {
    let companies = Arc::new(Companies::default());
    let read = folders_or_ids.iter().map(|name| {
        let companies = companies.clone();
        let folder_or_id = name.clone();
        let cell = cell.as_str().to_uppercase();
        let rules = CurrentRules::load(name, state_directory(), move |mut city| {
            companies.check(&city, &folder_or_id)?;
            if !cell.is_empty() {
                // At the end, or a bank transfer that names this cell's invoice would also contain
                // the number of one in the cell without a name.
                city.company.receipt_prefix = format!("{}-{cell}", city.company().receipt_prefix);
            }
            Ok(city)
        });
        let rules = rules?;
        Ok((rules.get().id.clone(), rules))
    });
    read.collect()
}

/// The companies of the cities, each with the folder or id of its city.
#[derive(Default)]
struct Companies(Mutex<BTreeMap<CityId, (hexcab_cities::Company, String)>>);

impl Companies {
    /// Adds or replaces the company of a city, unless it shares its prefix with another company.
    fn check(&self, city: &City, folder_or_id: &str) -> anyhow::Result<()> {
        let company = city.company();
        let mut all = self.0.lock();
        let is_other = |known: &hexcab_cities::Company| {
            company.receipt_prefix == known.receipt_prefix
                && (&company.name, &company.tax_id) != (&known.name, &known.tax_id)
        };
        for (id, (known, folder_or_id)) in all.iter().filter(|(id, _)| **id != city.id) {
            // When a company is renamed, the files of all its cities change, but they are read one
            // after the other.
            let has_changed =
                || City::load(folder_or_id).is_ok_and(|newest| !is_other(&newest.company()));
            if is_other(known) && !has_changed() {
                bail!(
                    "the cities {id} and {} have different companies, but the same company.receipt_prefix {:?}; change one of \
                     them in city.toml",
                    city.id,
                    company.receipt_prefix
                );
            }
        }
        all.insert(city.id.clone(), (company, folder_or_id.to_owned()));
        Ok(())
    }
}

/// Issues receipts and credit notes.
#[derive(Clone)]
pub struct ReceiptIssuer {
    store: Store,
    rides: Arc<dyn Rides>,
    cities: Arc<Cities>,
}

impl ReceiptIssuer {
    pub fn new(store: Store, rides: Arc<dyn Rides>, cities: Cities) -> Self {
        Self {
            store,
            rides,
            cities: Arc::new(cities),
        }
    }

    /// Issues receipts until `shutdown` is cancelled.
    pub async fn run(self, shutdown: CancellationToken) -> anyhow::Result<()> {
        let runner = Runner {
            // Batches would only wait for each other, because they take numbers from the same
            // series.
            at_once: 1,
            pause_min: POLL,
            poll_interval: POLL,
            clock: Clock::system(),
            // A trigger adds the rows, so nothing in this process signals them.
            wake: Arc::default(),
        };
        runner.run(&self, &shutdown).await;
        Ok(())
    }

    /// Issues a batch of due receipts. Returns how many were due, with those that could not be
    /// issued.
    ///
    /// # Errors
    /// Fails if a database request fails.
    pub async fn issue_due(&self) -> Result<usize, StoreError> {
        let due = self.store.due_receipts(BATCH, LEASE).await?;
        let count = due.len();
        self.issue_batch(due).await?;
        Ok(count)
    }

    async fn issue_batch(&self, batch: Vec<DueReceipt>) -> Result<(), StoreError> {
        let prepared: Vec<_> = stream::iter(batch)
            .map(|due| async move {
                let prepared = self.prepare(&due).await;
                (due, prepared)
            })
            .buffered(RIDES_AT_ONCE)
            .collect()
            .await;
        let mut new = Vec::with_capacity(prepared.len());
        for (due, prepared) in prepared {
            match prepared {
                Ok(receipt) => new.push(receipt),
                Err(error) => {
                    let why = format!("{error:#}");
                    tracing::warn!(trip.id = %due.intent.trip, error = why, attempt = due.attempt, "a receipt cannot be issued yet; retrying");
                    let delay = BACKOFF.delay(due.attempt);
                    self.store.postpone_receipt(due.id, &why, delay).await?;
                }
            }
        }
        if !new.is_empty() {
            self.issue(&new).await?;
        }
        Ok(())
    }

    /// Issues all of them, or each by itself if that fails, so that one that cannot be stored does
    /// not stop the others.
    async fn issue(&self, new: &[NewReceipt]) -> Result<(), StoreError> {
        if self.store.issue_receipts(new).await.is_ok() {
            return Ok(());
        }
        for receipt in new {
            if let Err(error) = self.store.issue_receipts(slice::from_ref(receipt)).await {
                let why = format!("{:#}", anyhow::Error::from(error));
                tracing::error!(receipt.id = %receipt.id, error = why, "a receipt cannot be stored; retrying");
                self.store
                    .postpone_receipt(receipt.id, &why, BACKOFF.max)
                    .await?;
            }
        }
        Ok(())
    }

    async fn prepare(&self, due: &DueReceipt) -> anyhow::Result<NewReceipt> {
        // The key is the only secret in the address of the receipt's page, so it must not be
        // guessable.
        let page_key = hex::encode(rand::random::<[u8; 16]>());
        if let Some(refund) = &due.refund {
            let city = self.city(&refund.receipt.city)?;
            let receipt = &refund.receipt;
            let number = refund.referred_number.clone();
            let issuer = company(&city);
            let document = if refund.is_returned {
                receipt.debit_note(number, issuer, refund.amount, refund.tax)?
            } else {
                receipt.credit_note(number, issuer, refund.amount, refund.tax)?
            };
            return Ok(NewReceipt {
                id: due.id,
                prefix: city.company().receipt_prefix,
                time_zone: city.time_zone,
                document,
                route: None,
                page_key,
            });
        }
        let ending = due.intent.ending.context("the trip has no charge")?;
        let ride = self.rides.ride(due.intent.trip, ending.is_driven()).await?;
        let city = self.city(&ride.city)?;
        Ok(NewReceipt {
            id: due.id,
            prefix: city.company().receipt_prefix,
            time_zone: city.time_zone,
            document: document(due, &ride, &city)?,
            route: ride.route,
            page_key,
        })
    }

    fn city(&self, id: &CityId) -> anyhow::Result<Arc<City>> {
        self.cities.get(id).map(CurrentRules::get).with_context(|| {
            format!(
                "the city {id} is not in the setting `cities` of payment, so its company is unknown"
            )
        })
    }
}

impl LeasedWork for ReceiptIssuer {
    /// A whole batch, because its receipts get their numbers in one transaction.
    type Row = Vec<DueReceipt>;

    const ROWS: &'static str = "due receipts";

    async fn claim(&self, _: Round<'_>) -> anyhow::Result<Vec<Self::Row>> {
        let batch = self.store.due_receipts(BATCH, LEASE).await?;
        Ok(if batch.is_empty() {
            Vec::new()
        } else {
            vec![batch]
        })
    }

    // The poll finds retries soon enough.
    async fn next_due(&self, _: Round<'_>) -> anyhow::Result<Option<Timestamp>> {
        Ok(None)
    }

    async fn handle(&self, batch: Self::Row) {
        if let Err(error) = self.issue_batch(batch).await {
            let error = format!("{:#}", anyhow::Error::from(error));
            tracing::warn!(error, "cannot issue receipts; retrying");
        }
    }
}

fn company(city: &City) -> Company {
    let company = city.company();
    Company {
        name: company.name,
        address: company.address,
        tax_id: company.tax_id,
        contact: company.contact,
    }
}

fn document(due: &DueReceipt, ride: &Ride, city: &City) -> anyhow::Result<Document> {
    let intent = &due.intent;
    let ending = intent.ending.context("the trip has no charge")?;
    let charge = ending.charge;
    let zero = Money::zero(charge.amount.currency);
    let product = city.product(&ride.product);
    let quoted_rate = ride.quoted.as_ref().map(|quoted| quoted.tax_rate);
    // A fee without a ride has the rate of the vehicle class.
    let tax_rate = quoted_rate.or_else(|| {
        let fare = product?.fare_on(city.local_time(ending.at).date);
        (!ending.is_driven()).then_some(fare.tax)
    });
    let is_partly_taxed = charge.tax.minor > 0 && charge.price() != charge.amount;
    Ok(Document {
        city: city.id.clone(),
        time_zone: city.time_zone.name().to_owned(),
        company: company(city),
        carrier: ride.carrier.clone(),
        lines: charge_lines(
            &ending,
            ride.waiting_fee.unwrap_or(zero),
            ride.quoted.as_ref(),
            &ride.extras,
        )?,
        total: charge.amount,
        tax: charge.tax,
        taxed: is_partly_taxed.then(|| charge.price()),
        tax_rate: tax_rate
            .filter(|_| charge.tax.minor > 0)
            .unwrap_or(BasisPoints(0)),
        owed: intent.state.owed().unwrap_or(zero),
        receipt_number: None,
        ride: RideSummary {
            city_name: city.name.clone(),
            product_name: product.map_or_else(|| ride.product.to_string(), |one| one.name.clone()),
            started_at: ride.started_at.filter(|_| ending.is_driven()),
            ended_at: ending.at,
            distance_m: ride.distance_m,
            duration_s: ride.duration_s,
            surge: ride.surge,
            priced_by: ending.is_driven().then_some(ride.priced_by),
        },
    })
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;

    use super::*;

    fn city_folder(id: &str, company: &str) -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        let sf = include_str!("../../../infra/cities/sf/city.toml");
        let text = sf.replacen("id = \"sf\"", &format!("id = \"{id}\""), 1);
        std::fs::write(dir.path().join("city.toml"), format!("{text}\n{company}")).unwrap();
        dir
    }

    #[test]
    fn cities_with_one_prefix_must_have_one_company() {
        let company = "[company]\nname = \"Cabs\"\nreceipt_prefix = \"CABS\"\n";
        let one = city_folder("one", company);
        let two = city_folder("two", company);
        let other = city_folder("other", &company.replace("\"Cabs\"", "\"Taxis\""));
        let read = |folders: &[&tempfile::TempDir]| {
            let folders = folders.iter().map(|dir| dir.path().display().to_string());
            cities(&folders.collect::<Vec<_>>(), &Prefix::default())
        };
        assert_eq!(read(&[&one, &two]).unwrap().len(), 2);
        let error = read(&[&one, &other]).unwrap_err().to_string();
        assert!(
            error.contains("one and other") && error.contains("\"CABS\""),
            "{error}"
        );
    }

    #[test]
    fn a_company_has_a_series_in_each_cell() {
        let folder = city_folder("one", "[company]\nreceipt_prefix = \"CABS\"\n");
        let names = [folder.path().display().to_string()];
        for (cell, expected) in [("", "CABS"), ("north-2", "CABS-NORTH-2")] {
            let cities = cities(&names, &cell.parse().unwrap()).unwrap();
            let city = cities.values().next().unwrap().get();
            assert_eq!(city.company().receipt_prefix, expected);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_company_with_several_cities_can_be_renamed_while_they_run() {
        let company = "[company]\nname = \"Cabs\"\nreceipt_prefix = \"CABS\"\n";
        let folders = ["one", "two"].map(|id| city_folder(id, company));
        let names = folders
            .each_ref()
            .map(|dir| dir.path().display().to_string());
        let cities = cities(&names, &Prefix::default()).unwrap();
        for folder in &folders {
            let file = folder.path().join("city.toml");
            let text = std::fs::read_to_string(&file).unwrap();
            std::fs::write(&file, text.replace("\"Cabs\"", "\"Better Cabs\"")).unwrap();
        }
        let follow = |rules: &CurrentRules<City>| {
            let rules = rules.clone();
            rules.follow(|_is_used| (), CancellationToken::new())
        };
        let following = join_all(cities.values().map(follow));
        let ended = tokio::time::timeout(Duration::from_secs(60), following).await;
        assert!(ended.is_err(), "the files are followed until shutdown");
        for rules in cities.values() {
            assert_eq!(rules.refused(), None);
            assert_eq!(rules.get().company().name, "Better Cabs");
        }
    }
}
