//! What counts against the limits of customers and vouchers, and the reservations of orders whose
//! trip is not known here yet.
//!
//! Invariant: a reservation is checked and stored in one SERIALIZABLE transaction, so concurrent
//! orders cannot both use the last credit.

use std::time::Duration;

use hexcab_ledger::Account;
use hexcab_pg::{leased::millis, named};
use hexcab_types::{
    Currency, Money, QuoteId, RequestId,
    id::{CustomerId, VoucherId},
};
use sqlx::PgConnection;
use uuid::Uuid;

use super::OnAccountStore;
use crate::{
    database::StoreError,
    on_account::domain::credit::{CreditRefusal, CreditRequest, CustomerBalance, VoucherUse},
};

/// How long a reservation counts, in real time. It must cover the time until the first event of
/// the trip arrives, also during a short outage of Kafka.
const RESERVATION_MAX: Duration = Duration::from_secs(15 * 60);

impl OnAccountStore {
    /// Reserves the prices of all rides, or of none if they exceed a limit. A quote that already
    /// counts needs no more credit, so that a repeated order is not refused because of itself.
    ///
    /// # Errors
    /// The outer error is that of the database. A refusal is not stored.
    pub async fn reserve_credit(
        &self,
        request: &CreditRequest,
    ) -> Result<Result<(), CreditRefusal>, StoreError> {
        self.db
            .in_turn("payment.reserve_credit", |mut tx| async move {
                let added = without_counted_rides(&mut tx, request).await?;
                if !added.rides.is_empty()
                    && let Err(refusal) = check(&mut tx, &added).await?
                {
                    return Ok(Err(refusal));
                }
                reserve(&mut tx, request).await?;
                record_limits(&mut tx, &added).await?;
                Ok(Ok(()))
            })
            .await
    }

    /// Ends the reservations that only this request has made.
    pub async fn release_credit(
        &self,
        request: RequestId,
        quotes: &[QuoteId],
    ) -> Result<(), StoreError> {
        let quotes: Vec<Uuid> = quotes.iter().map(|quote| quote.uuid()).collect();
        sqlx::query(
            "UPDATE credit_reservations SET expires_at = now() WHERE quote = ANY($1) AND request = $2 AND expires_at > now()",
        )
        .bind(quotes)
        .bind(request.uuid())
        .execute(self.db.pg.pool())
        .await?;
        Ok(())
    }

    pub async fn customer_balance(
        &self,
        customer: CustomerId,
        currency: Currency,
    ) -> Result<CustomerBalance, StoreError> {
        let conn = &mut *self.db.pg.pool().acquire().await?;
        balance(conn, customer, currency, &[]).await
    }

    /// Returns the use of each voucher, in the same order.
    pub async fn voucher_use(
        &self,
        vouchers: &[VoucherId],
        currency: Currency,
    ) -> Result<Vec<VoucherUse>, StoreError> {
        let conn = &mut *self.db.pg.pool().acquire().await?;
        voucher_use(conn, vouchers, currency, &[]).await
    }
}

fn quotes(request: &CreditRequest) -> Vec<Uuid> {
    request.rides.iter().map(|ride| ride.quote.uuid()).collect()
}

fn prices_minor(request: &CreditRequest) -> Vec<i64> {
    request.rides.iter().map(|ride| ride.amount.minor).collect()
}

/// Leaves out the rides that have a trip, or a reservation with the same payer and price.
async fn without_counted_rides(
    conn: &mut PgConnection,
    request: &CreditRequest,
) -> Result<CreditRequest, StoreError> {
    let counted: Vec<Uuid> = sqlx::query_scalar(
        "SELECT quote FROM unnest($1::uuid[], $2::bigint[]) AS ride (quote, price_minor) JOIN credit_reservations USING (quote)
         WHERE has_trip
            OR (expires_at > now() AND customer = $3 AND voucher IS NOT DISTINCT FROM $4 AND amount_minor = price_minor
                AND is_change = $5)",
    )
    .bind(quotes(request))
    .bind(prices_minor(request))
    .bind(request.customer.uuid())
    .bind(request.voucher.map(|voucher| voucher.id.uuid()))
    .bind(request.is_change)
    .fetch_all(conn)
    .await?;
    let mut rest = request.clone();
    rest.rides
        .retain(|ride| !counted.contains(&ride.quote.uuid()));
    Ok(rest)
}

async fn check(
    conn: &mut PgConnection,
    request: &CreditRequest,
) -> Result<Result<(), CreditRefusal>, StoreError> {
    let currency = request.currency;
    let without = &quotes(request);
    if let Some(voucher) = request.voucher {
        let uses = voucher_use(conn, &[voucher.id], currency, without).await?;
        if let Err(refusal) = uses.iter().try_for_each(|used| request.check_voucher(used)) {
            return Ok(Err(refusal));
        }
    }
    // Each read can conflict with a ride of the customer that ends at this moment.
    if request.credit_limit.is_none() {
        return Ok(Ok(()));
    }
    let balance = balance(conn, request.customer, currency, without).await?;
    Ok(request.check_credit_limit(&balance))
}

/// If two requests have reserved a quote, neither may release it: the trip service refuses one of
/// them because the other one has created the trip. A change never replaces the live reservation of
/// an order, which has the whole price.
async fn reserve(conn: &mut PgConnection, request: &CreditRequest) -> Result<(), StoreError> {
    named!(
        query,
        "INSERT INTO credit_reservations AS r (quote, request, customer, voucher, currency, amount_minor, expires_at, is_change)
         SELECT quote, $request, $customer, $voucher, $currency, price_minor, now() + $lasts_ms * interval '1 millisecond', $is_change
         FROM unnest($quotes::uuid[], $prices_minor::bigint[]) AS ride (quote, price_minor)
         ON CONFLICT (quote) DO UPDATE
         SET (customer, voucher, currency, amount_minor, expires_at, is_change)
               = (excluded.customer, excluded.voucher, excluded.currency, excluded.amount_minor, excluded.expires_at, excluded.is_change),
             request = CASE WHEN r.expires_at <= now() OR r.request = excluded.request THEN excluded.request END
         WHERE NOT r.has_trip AND (r.is_change OR NOT excluded.is_change OR r.expires_at <= now())",
        quotes = quotes(request),
        request = request.id.uuid(),
        customer = request.customer.uuid(),
        voucher = request.voucher.map(|voucher| voucher.id.uuid()),
        currency = request.currency.code(),
        prices_minor = prices_minor(request),
        is_change = request.is_change,
        lasts_ms = millis(RESERVATION_MAX),
    )
    .execute(conn)
    .await?;
    Ok(())
}

/// Records the limits that the rides have passed, for `hexcab verify`. Identity keeps only the
/// present ones.
async fn record_limits(conn: &mut PgConnection, checked: &CreditRequest) -> Result<(), StoreError> {
    let budget = checked.voucher.and_then(|voucher| voucher.budget);
    named!(
        query,
        "UPDATE credit_reservations
         SET (approved_at, credit_limit_minor, max_uses, budget_minor) = (now(), $credit_limit_minor, $max_uses, $budget_minor)
         WHERE quote = ANY($quotes) AND is_change = $is_change",
        credit_limit_minor = checked.credit_limit.map(|limit| limit.minor),
        max_uses = checked.voucher.and_then(|voucher| voucher.max_uses),
        budget_minor = budget.map(|budget| budget.minor),
        quotes = quotes(checked),
        is_change = checked.is_change,
    )
    .execute(conn)
    .await?;
    Ok(())
}

/// The reservations of the quotes `without` are left out.
async fn balance(
    conn: &mut PgConnection,
    customer: CustomerId,
    currency: Currency,
    without: &[Uuid],
) -> Result<CustomerBalance, StoreError> {
    let (owed, uninvoiced, ordered): (i64, i64, i64) = sqlx::query_as(
        "SELECT (SELECT coalesce(sum(debits_posted - credits_posted), 0) FROM ledger.balances
                 WHERE account = $1 AND currency = $3)::bigint,
                (SELECT coalesce(sum(charge_minor), 0) FROM account_rides
                 WHERE customer = $2 AND currency = $3 AND invoice IS NULL AND charge_minor > 0)::bigint,
                ((SELECT coalesce(sum(estimate_minor), 0) FROM account_rides
                  WHERE customer = $2 AND currency = $3 AND ended_at IS NULL)
                 + (SELECT coalesce(sum(amount_minor), 0) FROM credit_reservations
                    WHERE customer = $2 AND currency = $3 AND NOT has_trip AND expires_at > now()
                      AND quote <> ALL($4)))::bigint",
    )
    .bind(Account::Customer(customer).to_string())
    .bind(customer.uuid())
    .bind(currency.code())
    .bind(without)
    .fetch_one(conn)
    .await?;
    Ok(CustomerBalance {
        invoiced: Money::new(owed.saturating_sub(uninvoiced), currency),
        uninvoiced: Money::new(uninvoiced, currency),
        ordered: Money::new(ordered, currency),
    })
}

/// The reservations of the quotes `without` are left out.
async fn voucher_use(
    conn: &mut PgConnection,
    vouchers: &[VoucherId],
    currency: Currency,
    without: &[Uuid],
) -> Result<Vec<VoucherUse>, StoreError> {
    let ids: Vec<Uuid> = vouchers.iter().map(|voucher| voucher.uuid()).collect();
    let rows: Vec<(i32, i64)> = sqlx::query_as(
        "SELECT used.ride_count, used.minor
         FROM unnest($1::uuid[]) WITH ORDINALITY AS v (id, place) CROSS JOIN LATERAL (
             SELECT (count(*) FILTER (WHERE is_use))::integer AS ride_count, coalesce(sum(minor), 0)::bigint AS minor FROM (
                 SELECT coalesce(charge_minor, estimate_minor) AS minor, true AS is_use FROM account_rides
                 WHERE voucher = v.id AND currency = $2 AND (ended_at IS NULL OR ended_as = 'DRIVEN' OR charge_minor > 0)
                 UNION ALL
                 SELECT amount_minor, NOT is_change FROM credit_reservations
                 WHERE voucher = v.id AND currency = $2 AND NOT has_trip AND expires_at > now() AND quote <> ALL($3)
             ) AS rides
         ) AS used
         ORDER BY v.place",
    )
    .bind(ids)
    .bind(currency.code())
    .bind(without)
    .fetch_all(conn)
    .await?;
    let used = rows.into_iter().map(|(ride_count, minor)| VoucherUse {
        ride_count,
        amount: Money::new(minor, currency),
    });
    Ok(used.collect())
}
