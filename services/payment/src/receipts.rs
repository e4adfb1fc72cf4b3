//! Issues receipts and credit notes, some seconds after a charge or refund was settled. A worker
//! collects what a receipt shows from other services, and then numbers a batch of receipts in one
//! transaction.
//!
//! No Rust code begins a receipt. The trigger `charges_get_receipts` adds a row to `receipts` when
//! a charge is settled. `refunds_get_credit_notes` and `returned_refunds_get_debit_notes` do the
//! same for refunds (see `migrations/0040_receipts.sql` and `0215_returned_refunds.sql`).
//!
//! - [`rides`]: what the other services know about a ride
//! - [`domain`]: what a receipt says; [`ReceiptStore::issue_receipts`]: its number
//!
//! Invariant: no other service is called while a number is given, so a slow service delays receipts
//! but never a payment.

use std::{ops::RangeInclusive, slice, sync::Arc, time::Duration};

use anyhow::{Context as _, ensure};
use futures::{StreamExt as _, stream};
use hexcab_chassis::{Clock, GrpcServer};
use hexcab_cities::{City, CurrentRules, city::MissingSetup};
use hexcab_pg::leased::{LeasedWork, Round, Runner, retry_delay};
use hexcab_proto::payment::v1::receipt_service_server::ReceiptServiceServer;
use hexcab_types::{BasisPoints, CityId, Money, Timestamp};
use tokio_util::sync::CancellationToken;

use self::{
    domain::NewReceipt,
    grpc::Receipts,
    rides::{Ride, RideServices, Rides},
    store::ReceiptStore,
};
use crate::{
    config::cities::Cities,
    context::Context,
    database::{Database, StoreError},
    receipts::{
        domain::{Company, Document, RideSummary, charge_lines},
        store::DueReceipt,
    },
};

pub mod domain;
pub(crate) mod events;
pub mod grpc;
pub mod rides;
pub mod store;

/// How many receipts get their numbers in one transaction.
const BATCH: i64 = 20;
/// For how many receipts the other services are asked at once.
const RIDES_AT_ONCE: usize = 4;
/// How often the database is asked for due receipts when there were none.
const POLL: Duration = Duration::from_secs(1);
/// If a process has not issued a receipt after this time, another one tries it.
const LEASE: Duration = Duration::from_secs(15);
const BACKOFF: RangeInclusive<Duration> = Duration::from_secs(2)..=Duration::from_secs(60);

pub(crate) fn start(
    context: &Context,
    server: GrpcServer,
    rides: Option<Arc<RideServices>>,
) -> GrpcServer {
    let Context { db, tasks, .. } = context;
    match rides {
        Some(rides) => {
            let mut issuer = ReceiptIssuer::new(db.clone(), rides, context.cities.clone());
            issuer.requires_company = !context.config.trial;
            tasks.spawn("receipts", issuer.run(tasks.shutdown()));
        }
        None => tracing::warn!("no receipts are issued, because peers.trip is not set"),
    }
    server.add(ReceiptServiceServer::new(Receipts::new(db.clone())))
}

/// Issues receipts and credit notes.
#[derive(Clone)]
pub struct ReceiptIssuer {
    store: ReceiptStore,
    rides: Arc<dyn Rides>,
    cities: Cities,
    /// Whether receipts wait while their city has no company, because a receipt never changes.
    pub requires_company: bool,
}

impl ReceiptIssuer {
    pub fn new(store: Database, rides: Arc<dyn Rides>, cities: Cities) -> Self {
        Self {
            store: ReceiptStore::new(store),
            rides,
            cities,
            requires_company: false,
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
                    let delay = retry_delay(&BACKOFF, due.attempt);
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
                    .postpone_receipt(receipt.id, &why, *BACKOFF.end())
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
            let mut document = if refund.is_returned {
                receipt.debit_note(number, issuer, refund.amount, refund.tax)?
            } else {
                receipt.credit_note(number, issuer, refund.amount, refund.tax)?
            };
            if self.store.is_for_correction(due.id).await? {
                document.label_as_adjustment();
            }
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
        let mut ride = self.rides.ride(due.intent.trip, ending.is_driven()).await?;
        // The office can enter another driver than the one who had a trip when it was cancelled.
        if let Some(route) = &mut ride.route {
            route.driver.take_if(|shown| {
                ending
                    .charge
                    .driver
                    .is_some_and(|pay| pay.driver != shown.id)
            });
        }
        let city = self.city(&ride.city)?;
        let mut document = document(due, &ride, &city)?;
        if due.intent.method.is_in_car()
            && let Some(minor) = self.store.unpaid_minor(due.intent.id).await?
        {
            document.owed = Money::new(minor, document.total.currency);
        }
        Ok(NewReceipt {
            id: due.id,
            prefix: city.company().receipt_prefix,
            time_zone: city.time_zone,
            document,
            route: ride.route,
            page_key,
        })
    }

    fn city(&self, id: &CityId) -> anyhow::Result<Arc<City>> {
        let city = self.cities.get(id.as_str()).map(CurrentRules::get).with_context(|| {
            format!(
                "the city {id} is not in the setting `cities` of payment, so its company is unknown"
            )
        })?;
        ensure!(
            !self.requires_company || city.company.can_issue_receipts(),
            MissingSetup::Company
        );
        Ok(city)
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
