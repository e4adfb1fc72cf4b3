//! Puts rides of a customer on an invoice.

use hexcab_invoice::{Document, Field, ItemKind};
use hexcab_types::{
    BasisPoints, Money, OperatorId, RequestKey, Timestamp,
    id::{CustomerId, InvoiceId},
};
use sqlx::{PgConnection, types::Json};
use uuid::Uuid;

use super::{
    InvoiceError, InvoiceStore, earlier_answer, mails, numbers::CountedNumber, reads, store_answer,
    unreadable,
};
use crate::{
    database::{StoreError, submit},
    invoices::{
        domain::{
            InvoiceKind, InvoiceRefusal, IssuedInvoice,
            draft::{BilledRide, Numbering, Parties},
            local_date,
            period::RideSelection,
            reminder::ReminderSteps,
        },
        events::MailOccasion,
        journal,
    },
};

/// A customer has rides that are on no invoice.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UninvoicedRides {
    pub customer: CustomerId,
    pub oldest_ended_at: Timestamp,
}

#[derive(Clone, Copy)]
struct NewInvoice<'a> {
    parties: &'a Parties,
    rides: RideSelection,
    reminders: &'a ReminderSteps,
    operator: Option<OperatorId>,
    now: Timestamp,
}

#[derive(sqlx::FromRow)]
struct RideRow {
    trip: Uuid,
    ended_as: String,
    pickup_at: Timestamp,
    pickup: String,
    stops: Vec<String>,
    dropoff: String,
    passenger_name: String,
    cost_centre: String,
    fields: Json<Vec<Field>>,
    currency: String,
    charge_minor: i64,
    extras_minor: i64,
    tax_minor: i64,
    tax_bp: i32,
}

impl RideRow {
    fn ride(self) -> Result<BilledRide, StoreError> {
        let currency = self.currency.parse().map_err(unreadable)?;
        Ok(BilledRide {
            trip: self.trip.into(),
            kind: match self.ended_as.as_str() {
                "DRIVEN" => ItemKind::Ride,
                "NO_SHOW" => ItemKind::NoShowFee,
                _ => ItemKind::CancellationFee,
            },
            pickup_at: self.pickup_at,
            pickup: self.pickup,
            stops: self.stops,
            dropoff: self.dropoff,
            passenger: self.passenger_name,
            cost_centre: self.cost_centre,
            fields: self.fields.0,
            charge: Money::new(self.charge_minor, currency),
            extras_minor: self.extras_minor,
            tax_minor: self.tax_minor,
            tax_rate: BasisPoints(self.tax_bp.try_into().map_err(unreadable)?),
        })
    }
}

impl InvoiceStore {
    pub async fn uninvoiced_rides(&self) -> Result<Vec<UninvoicedRides>, StoreError> {
        let rows: Vec<(Uuid, Timestamp)> = sqlx::query_as(
            "SELECT customer, min(ended_at) FROM account_rides WHERE invoice IS NULL AND charge_minor > 0
             GROUP BY customer ORDER BY 2, 1",
        )
        .fetch_all(self.db.pg.pool())
        .await?;
        let rides = rows
            .into_iter()
            .map(|(customer, oldest_ended_at)| UninvoicedRides {
                customer: customer.into(),
                oldest_ended_at,
            });
        Ok(rides.collect())
    }

    /// The invoice that [`Self::issue_invoice_now`] would issue, without a number.
    ///
    /// # Errors
    /// A refusal if there is no ride for it.
    pub async fn preview_invoice(&self, parties: &Parties) -> Result<Document, InvoiceError> {
        let mut conn = self.db.pg.pool().acquire().await?;
        let rides = select_rides(&mut conn, parties.customer.id, RideSelection::ALL).await?;
        if rides.is_empty() {
            return Err(InvoiceRefusal::NothingToInvoice.into());
        }
        let numbering = Numbering {
            number: String::new(),
            issued_on: local_date(self.db.now(), parties.issuer.time_zone),
        };
        Ok(parties.invoice(&rides, numbering).map_err(unreadable)?)
    }

    /// Issues the invoice of a period. Returns `None` if another replica has done that.
    pub async fn issue_due_invoice(
        &self,
        parties: &Parties,
        rides: RideSelection,
        reminders: &ReminderSteps,
    ) -> Result<Option<InvoiceId>, StoreError> {
        let new = NewInvoice {
            parties,
            rides,
            reminders,
            operator: None,
            now: self.db.now(),
        };
        self.db
            .in_turn("payment.issue_invoice", |mut tx| async move {
                issue(&mut tx, new).await
            })
            .await
    }

    /// Issues an invoice for the rides so far, whatever the customer's period is.
    ///
    /// # Errors
    /// A refusal if there is no such ride.
    pub async fn issue_invoice_now(
        &self,
        key: &RequestKey,
        parties: &Parties,
        reminders: &ReminderSteps,
        operator: OperatorId,
    ) -> Result<InvoiceId, InvoiceError> {
        let new = NewInvoice {
            parties,
            rides: RideSelection::ALL,
            reminders,
            operator: Some(operator),
            now: self.db.now(),
        };
        let answer = self
            .db
            .in_turn("payment.issue_invoice", |mut tx| async move {
                if let Some(answer) = earlier_answer(&mut tx, key, new.now).await? {
                    return Ok(answer);
                }
                let issued = issue(&mut tx, new).await?.map(InvoiceId::uuid);
                let result = issued.ok_or(InvoiceRefusal::NothingToInvoice.into());
                store_answer(&mut tx, key, result).await
            });
        Ok(answer.await??.into())
    }
}

async fn issue(
    conn: &mut PgConnection,
    new: NewInvoice<'_>,
) -> Result<Option<InvoiceId>, StoreError> {
    let rides = select_rides(conn, new.parties.customer.id, new.rides).await?;
    if rides.is_empty() {
        return Ok(None);
    }
    let number = CountedNumber::next(conn, new.parties, new.now).await?;
    let document = new
        .parties
        .invoice(&rides, number.numbering())
        .map_err(unreadable)?;
    let id = number.insert(conn, &document, None, new.operator).await?;
    let trips: Vec<Uuid> = rides.iter().map(|ride| ride.trip.uuid()).collect();
    sqlx::query("UPDATE account_rides SET invoice = $1 WHERE trip = ANY ($2)")
        .bind(id.uuid())
        .bind(trips)
        .execute(&mut *conn)
        .await?;
    let stored = reads::stored(conn, id).await?;
    let invoice = IssuedInvoice {
        open: stored.total,
        ..stored
    };
    open_balance(conn, &invoice, new.reminders).await?;
    let tax_of_rides_minor = rides.iter().map(|ride| ride.tax_minor).sum();
    let rounding = journal::issued(&invoice, tax_of_rides_minor);
    submit(conn, &rounding).await?;
    mails::request(conn, &invoice, MailOccasion::Document, new.parties, new.now).await?;
    hexcab_chassis::crash::point("payment.invoice.prepared");
    Ok(Some(id))
}

async fn select_rides(
    conn: &mut PgConnection,
    customer: CustomerId,
    selection: RideSelection,
) -> Result<Vec<BilledRide>, StoreError> {
    let rows: Vec<RideRow> = sqlx::query_as(
        "SELECT trip, ended_as, pickup_at, pickup, stops, dropoff, cost_centre, fields, currency, charge_minor, extras_minor, tax_minor,
                tax_bp, coalesce(nullif(passenger_name, ''), rider_name, '') AS passenger_name
         FROM account_rides
         WHERE customer = $1 AND invoice IS NULL AND charge_minor > 0 AND ended_at < coalesce($2, 'infinity'::timestamptz)
         ORDER BY ended_at, trip LIMIT $3",
    )
    .bind(customer.uuid())
    .bind(selection.ended_before)
    .bind(i64::try_from(selection.most).unwrap_or(i64::MAX))
    .fetch_all(conn)
    .await?;
    let mut rides: Vec<BilledRide> = rows
        .into_iter()
        .map(RideRow::ride)
        .collect::<Result<_, _>>()?;
    // After a city has changed its currency, the rides in the new one get another invoice.
    let currency = rides.first().map(|ride| ride.charge.currency);
    rides.retain(|ride| Some(ride.charge.currency) == currency);
    Ok(rides)
}

pub(super) async fn open_balance(
    conn: &mut PgConnection,
    invoice: &IssuedInvoice,
    reminders: &ReminderSteps,
) -> Result<(), StoreError> {
    let remind_at = match invoice.kind {
        InvoiceKind::Invoice { due_on } => reminders.next(0, due_on, invoice.time_zone),
        InvoiceKind::CreditNote { .. } => None,
    };
    sqlx::query(
        "INSERT INTO invoice_balances (invoice, open_minor, remind_at) VALUES ($1, $2, $3)",
    )
    .bind(invoice.id.uuid())
    .bind(invoice.open.minor)
    .bind(remind_at)
    .execute(conn)
    .await?;
    Ok(())
}
