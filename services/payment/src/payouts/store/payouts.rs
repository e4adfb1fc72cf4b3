//! Payout batches: the batch and its lines, from their creation to the bank's results.
//!
//! The balances are read before the transaction, because the query reads the accounts of all
//! drivers. In the transaction, each line creates a pending transfer that locks the driver's
//! account and checks its balance. If a balance has changed in the meantime, the batch is created
//! again.
//!
//! [`selection`] chooses the drivers of a batch, [`results`] records what the bank did, and
//! [`read`] has the queries for batches.
//!
//! Invariants: no line exceeds what the driver was owed at the batch's time or is owed now; a
//! driver is in one open batch at most; the hash of the file is stored with the batch.

use hexcab_bus::outbox;
use hexcab_ledger::{GROUP_MAX, Transfer};
use hexcab_pg::named;
use hexcab_types::{Currency, DriverId, Money, Page, PageToken, PayoutId, RequestKey, Timestamp};
use sha2::{Digest as _, Sha256};
use sqlx::PgConnection;
use uuid::Uuid;

use super::PayoutStore;
use crate::{
    database::{RequestError, StoreError, requests, submit},
    payouts::{
        domain::payout::{
            AccountRule, Batch, BatchSummary, LeftOutReason, Line, LineState, PayableRules,
            PayoutRefusal, lines, total,
        },
        events::{PayoutEvent, of_payout},
        journal::{payout, payout_id},
    },
    refusal::RequestRefusal,
};

mod read;
mod results;
mod selection;

/// How often the creation of a batch is attempted when balances change in the meantime.
const ATTEMPTS_MAX: usize = 5;
/// The constraints that are violated when a balance has changed in the meantime.
const BALANCE_CHANGED: [&str; 2] = ["payout_within_owed", "one_open_payout_per_driver"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PayoutRequest {
    pub currency: Currency,
    /// The batch pays what drivers were owed at this time, in city time; the default is the current
    /// time.
    pub as_of: Option<Timestamp>,
    /// Drivers who are owed less are not paid; the default is one minor unit.
    pub minimum: Option<Money>,
    /// The accounts to pay to. Without a rule, drivers without an account are paid, too.
    pub accounts: Option<AccountRule>,
}

impl PayoutRequest {
    fn minimum_minor(&self) -> i64 {
        self.minimum.map_or(1, |minimum| minimum.minor)
    }
}

impl PayoutStore {
    /// The batch that [`Self::pay_out`] would create. It is not stored, and can be without lines.
    ///
    /// # Errors
    /// See [`RequestError`].
    pub async fn preview_payout(&self, request: PayoutRequest) -> Result<Batch, RequestError> {
        let now = self.db.clock.now();
        let selection = self.select(&request, now).await?;
        Ok(draft(Uuid::nil().into(), &request, now, selection)?)
    }

    async fn select(
        &self,
        request: &PayoutRequest,
        now: Timestamp,
    ) -> Result<selection::Selection, StoreError> {
        let conn = &mut *self.db.pg.pool().acquire().await?;
        let rules = request.accounts.map(|accounts| PayableRules {
            accounts,
            settled_since: now - self.db.rules.changed_account_wait,
            has_payer_address: self.db.rules.has_payer_address,
        });
        let as_of = request.as_of.unwrap_or(now);
        selection::choose(conn, request, as_of, request.minimum_minor(), rules).await
    }

    /// Creates a payout batch with all drivers who are owed the minimum. A repeated request returns
    /// the same batch.
    ///
    /// # Errors
    /// See [`RequestError`]. Refusals are stored as the answer to the request.
    pub async fn pay_out(
        &self,
        key: &RequestKey,
        request: PayoutRequest,
    ) -> Result<Batch, RequestError> {
        for _ in 1..ATTEMPTS_MAX {
            match self.pay_out_once(key, request).await {
                Err(RequestError::Store(error))
                    if error
                        .constraint()
                        .is_some_and(|name| BALANCE_CHANGED.contains(&name)) =>
                {
                    tracing::info!(
                        "a driver's balance changed while the payout batch was created; retrying"
                    );
                }
                answer => return answer,
            }
        }
        self.pay_out_once(key, request).await
    }

    async fn pay_out_once(
        &self,
        key: &RequestKey,
        request: PayoutRequest,
    ) -> Result<Batch, RequestError> {
        let now = self.db.clock.now();
        let id = PayoutId::from(Uuid::now_v7());
        let minimum = request.minimum_minor();
        let selection = self.select(&request, now).await?;
        let new_batch = &batch(id, &request, now, selection);
        let answer = self
            .db
            .pg
            .idempotent("payment.pay_out", |mut tx| async move {
                if !requests::claim(&mut tx, key, now).await? {
                    return replay(&mut tx, key).await;
                }
                match new_batch {
                    Ok(batch) => {
                        insert(&mut tx, batch, minimum).await?;
                        let pending: Vec<Transfer> = batch
                            .lines
                            .iter()
                            .map(|line| payout(batch.id, line, now))
                            .collect();
                        submit_all(&mut tx, &pending).await?;
                        let created = PayoutEvent::Created {
                            total: total(batch.currency, &batch.lines).map_err(StoreError::from)?,
                            lines: batch.lines.len(),
                        };
                        publish(&mut tx, batch, &created, now).await?;
                        requests::store_created(&mut tx, key, &[batch.id.uuid()]).await?;
                        Ok(Ok(batch.clone()))
                    }
                    // The refusal is only used after the request was claimed. A repeated request
                    // finds nothing to pay out, and must still get its batch.
                    Err(refusal) => requests::refuse(&mut tx, key, *refusal).await,
                }
            })
            .await?;
        Ok(answer?)
    }

    /// Confirms what the bank paid: all lines except those in `failed`. A repeated request returns
    /// the same answer.
    ///
    /// # Errors
    /// See [`RequestError`]. Refusals are stored as the answer to the request.
    pub async fn confirm(
        &self,
        key: &RequestKey,
        id: PayoutId,
        failed: &[(DriverId, String)],
    ) -> Result<Batch, RequestError> {
        let now = self.db.clock.now();
        let answer = self
            .db
            .pg
            .idempotent::<_, RequestError, _, _>("payment.confirm", |mut tx| async move {
                read::lock(&mut tx, id).await?;
                let batch = read::batch(&mut tx, id)
                    .await?
                    .ok_or(RequestError::NoPayout)?;
                if !requests::claim(&mut tx, key, now).await? {
                    let created = requests::replay(&mut tx, key).await?;
                    return Ok(created.map(|_| batch));
                }
                match results::with_results(batch, failed, now) {
                    Ok(batch) => {
                        results::save_results(&mut tx, &batch, now).await?;
                        requests::store_created(&mut tx, key, &[batch.id.uuid()]).await?;
                        Ok(Ok(batch))
                    }
                    Err(refusal) => requests::refuse(&mut tx, key, refusal).await,
                }
            })
            .await?;
        Ok(answer?)
    }

    pub async fn payout(&self, id: PayoutId) -> Result<Option<Batch>, StoreError> {
        read::batch(&mut *self.db.pg.pool().acquire().await?, id).await
    }

    /// Lists a page of batches, newest first, and returns the token of the next page.
    pub async fn payouts(
        &self,
        page: Page,
    ) -> Result<(Vec<BatchSummary>, Option<PageToken>), StoreError> {
        let conn = &mut *self.db.pg.pool().acquire().await?;
        let mut batches = read::list(conn, page).await?;
        let next = page.next_token(&mut batches, |last| PageToken {
            created_at: last.created_at,
            id: last.id.uuid(),
        });
        Ok((batches, next))
    }
}

/// A batch without the hash of its file.
fn draft(
    id: PayoutId,
    request: &PayoutRequest,
    now: Timestamp,
    mut selection: selection::Selection,
) -> Result<Batch, RequestRefusal> {
    let as_of = request.as_of.unwrap_or(now);
    let one = Money::new(1, request.currency);
    let minimum = request.minimum.unwrap_or(one);
    if minimum.currency != request.currency || minimum.minor <= 0 {
        return Err(PayoutRefusal::Minimum.into());
    }
    if as_of > now {
        return Err(PayoutRefusal::AsOfInFuture.into());
    }
    let mut batch = Batch {
        id,
        currency: request.currency,
        as_of,
        created_at: now,
        confirmed_at: None,
        sha256: [0; 32],
        lines: lines(selection.owed, minimum.minor),
        accounts: request.accounts,
        left_out: selection.left_out,
    };
    for line in &mut batch.lines {
        line.account = selection.accounts.remove(&line.driver);
    }
    Ok(batch)
}

fn batch(
    id: PayoutId,
    request: &PayoutRequest,
    now: Timestamp,
    selection: selection::Selection,
) -> Result<Batch, RequestRefusal> {
    let mut batch = draft(id, request, now, selection)?;
    if batch.lines.is_empty() {
        return Err(if batch.left_out.is_empty() {
            PayoutRefusal::NothingToPayOut.into()
        } else if batch
            .left_out
            .iter()
            .any(|left| left.reason == LeftOutReason::AccountChanged)
        {
            PayoutRefusal::AccountsChanged.into()
        } else {
            PayoutRefusal::NoPayableAccount.into()
        });
    }
    // If the sum is too large, the ledger refuses the lines.
    let file = batch.file().unwrap_or_default();
    batch.sha256 = Sha256::digest(file.as_bytes()).into();
    Ok(batch)
}

/// Submits the transfers in groups of the maximum size.
async fn submit_all(conn: &mut PgConnection, transfers: &[Transfer]) -> Result<(), StoreError> {
    for group in transfers.chunks(GROUP_MAX) {
        submit(conn, group).await?;
    }
    Ok(())
}

async fn publish(
    conn: &mut PgConnection,
    batch: &Batch,
    event: &PayoutEvent,
    now: Timestamp,
) -> Result<(), StoreError> {
    outbox::append(conn, &of_payout(batch, event, now)).await?;
    Ok(())
}

async fn replay(
    conn: &mut PgConnection,
    key: &RequestKey,
) -> Result<Result<Batch, RequestRefusal>, RequestError> {
    let created = match requests::replay(conn, key).await? {
        Ok(created) => created,
        Err(refusal) => return Ok(Err(refusal)),
    };
    let id = created.first().copied().ok_or(RequestError::NoPayout)?;
    let batch = read::batch(conn, id.into())
        .await?
        .ok_or(RequestError::NoPayout)?;
    Ok(Ok(as_created(batch)))
}

fn as_created(batch: Batch) -> Batch {
    let lines = batch.lines.into_iter().map(|line| Line {
        state: LineState::Pending,
        ..line
    });
    Batch {
        confirmed_at: None,
        lines: lines.collect(),
        ..batch
    }
}

async fn insert(conn: &mut PgConnection, batch: &Batch, minimum: i64) -> Result<(), StoreError> {
    named!(
        query,
        "INSERT INTO payouts (id, currency, as_of, minimum_minor, line_count, total_minor, sha256, state, created_at, accounts)
         VALUES ($id, $currency, $as_of, $minimum, $line_count, $total_minor, $sha256, 'OPEN', $created_at, $accounts)",
        id = batch.id.uuid(),
        currency = batch.currency.code(),
        as_of = batch.as_of,
        minimum,
        line_count = i32::try_from(batch.lines.len()).unwrap_or(i32::MAX),
        total_minor = total(batch.currency, &batch.lines)?.minor,
        sha256 = batch.sha256.as_slice(),
        created_at = batch.created_at,
        accounts = batch.accounts.map(AccountRule::as_str),
    )
    .execute(&mut *conn)
    .await?;
    let column = |value: fn(&Line) -> i64| batch.lines.iter().map(value).collect::<Vec<i64>>();
    let uuids =
        |value: &dyn Fn(&Line) -> Uuid| batch.lines.iter().map(value).collect::<Vec<Uuid>>();
    let account = |line: &Line| line.account.as_ref().map(|account| account.id);
    let accounts: Vec<Option<Uuid>> = batch.lines.iter().map(account).collect();
    sqlx::query(
        "INSERT INTO payout_lines (payout, number, driver, currency, amount_minor, transfer, state, account)
         SELECT $1, number, driver, $2, amount, transfer, 'PENDING', account
         FROM unnest($3::bigint[], $4::uuid[], $5::bigint[], $6::uuid[], $7::uuid[]) AS l (number, driver, amount, transfer, account)",
    )
    .bind(batch.id.uuid())
    .bind(batch.currency.code())
    .bind(column(|line| line.number.into()))
    .bind(uuids(&|line| line.driver.uuid()))
    .bind(column(|line| line.amount.minor))
    .bind(uuids(&|line| payout_id(batch.id, line).uuid()))
    .bind(accounts)
    .execute(&mut *conn)
    .await?;
    let (drivers, (amounts, reasons)): (Vec<Uuid>, (Vec<i64>, Vec<&str>)) = batch
        .left_out
        .iter()
        .map(|one| (one.driver.uuid(), (one.amount.minor, one.reason.as_str())))
        .unzip();
    if drivers.is_empty() {
        return Ok(());
    }
    sqlx::query(
        "INSERT INTO payout_left_out (payout, driver, amount_minor, reason)
         SELECT $1, * FROM unnest($2::uuid[], $3::bigint[], $4::text[])",
    )
    .bind(batch.id.uuid())
    .bind(drivers)
    .bind(amounts)
    .bind(reasons)
    .execute(conn)
    .await?;
    Ok(())
}
