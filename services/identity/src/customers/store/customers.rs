//! Customers, with their numbers for the books.

use hexcab_pg::{PgError, PgFailure, Tx, invalid_row, requests, statement::column};
use hexcab_proto::convert::FieldError;
use hexcab_types::{CityId, RequestId, RequestKey, Timestamp, id::CustomerId};
use sqlx::{PgConnection, PgExecutor, types::Json};
use uuid::Uuid;

use super::CustomerStore;
use crate::{
    customers::{
        domain::{
            customer::{Customer, CustomerAccount, NUMBERS},
            orderer::OrdererLimits,
        },
        status::CustomerFailure,
    },
    database::requests::check_repeated,
};

/// A new customer, or new data for one.
#[derive(Debug, Clone)]
pub struct CustomerChange {
    /// None for a new customer.
    pub id: Option<CustomerId>,
    /// None for the next number, or the one that the customer has.
    pub number: Option<i32>,
    pub city: CityId,
    /// The version that is changed; none for any.
    pub version: Option<i32>,
    pub account: CustomerAccount,
}

#[derive(Debug, Clone)]
pub struct CustomerFilter {
    pub city: Option<CityId>,
    /// A part of the title, or the number. Empty for all customers.
    pub text: String,
    pub after_number: i32,
    pub limit: i64,
}

/// The customers of an import that cannot be saved, by their index.
pub type ImportProblems = Vec<(usize, CustomerFailure)>;

/// Why the transaction of an import is rolled back.
enum NotImported {
    /// A dry run ends so, too, without any problem.
    Problems(ImportProblems),
    Store(PgError),
}

impl From<PgError> for NotImported {
    fn from(error: PgError) -> Self {
        Self::Store(error)
    }
}

impl PgFailure for NotImported {
    fn pg(&self) -> Option<&PgError> {
        match self {
            Self::Store(error) => Some(error),
            Self::Problems(_) => None,
        }
    }
}

#[derive(sqlx::FromRow)]
pub(super) struct CustomerRow {
    customer_id: Uuid,
    number: i32,
    city: String,
    version: i32,
    account: Json<CustomerAccount>,
    customer_time: Timestamp,
}

/// The columns of a [`CustomerRow`] in the table `c`.
macro_rules! customer_columns {
    () => {
        "c.customer_id, c.number, c.city, c.version, c.account, c.create_time AS customer_time"
    };
}
pub(super) use customer_columns;

impl TryFrom<CustomerRow> for Customer {
    type Error = PgError;

    fn try_from(row: CustomerRow) -> Result<Self, PgError> {
        Ok(Self {
            id: row.customer_id.into(),
            number: row.number,
            city: row.city.parse().map_err(invalid_row)?,
            version: row.version,
            account: row.account.0,
            created_at: row.customer_time,
        })
    }
}

/// The columns that members, desks and vouchers have in common.
#[derive(sqlx::FromRow)]
pub(super) struct LimitsRow {
    cost_centre: Option<String>,
    max_ride_minor: Option<i64>,
}

impl From<LimitsRow> for OrdererLimits {
    fn from(row: LimitsRow) -> Self {
        Self {
            cost_centre: row.cost_centre,
            max_ride_minor: row.max_ride_minor,
        }
    }
}

impl CustomerStore {
    /// Creates or changes a customer. A repeated request returns the customer as it is now.
    pub async fn save_customer(
        &self,
        key: &RequestKey,
        change: &CustomerChange,
        now: Timestamp,
    ) -> Result<Customer, CustomerFailure> {
        let save = |mut tx: Tx| async move {
            let is_new = claim(&mut tx, key, now).await?;
            let id = match change.id {
                Some(id) if is_new => update(&mut tx, id, change).await?,
                Some(id) => id,
                None => match created_by(&mut tx, key.id).await? {
                    Some(id) => id,
                    None => insert(&mut tx, Some(key.id), change, now).await?,
                },
            };
            customer(&mut *tx, id).await
        };
        self.db.pg.idempotent("identity.save_customer", save).await
    }

    /// Saves all customers, or none. Each change has its index in the request.
    pub async fn import_customers(
        &self,
        key: &RequestKey,
        changes: &[(usize, CustomerChange)],
        is_dry_run: bool,
        now: Timestamp,
    ) -> Result<ImportProblems, PgError> {
        let import = |mut tx: Tx| async move {
            if !claim(&mut tx, key, now).await? {
                return Ok(());
            }
            // Otherwise the next free number could be one that a later row names.
            let mut numbered_first: Vec<_> = changes.iter().collect();
            numbered_first.sort_by_key(|(_, change)| change.number.is_none());
            let mut problems = Vec::new();
            for (index, change) in numbered_first {
                let saved = match change.id {
                    Some(id) => update(&mut tx, id, change).await,
                    None => insert(&mut tx, None, change, now).await,
                };
                match saved {
                    Ok(_) => {}
                    Err(CustomerFailure::Store(error)) => return Err(NotImported::Store(error)),
                    Err(problem) => problems.push((*index, problem)),
                }
            }
            if is_dry_run || !problems.is_empty() {
                return Err(NotImported::Problems(problems));
            }
            Ok(())
        };
        match self
            .db
            .pg
            .idempotent("identity.import_customers", import)
            .await
        {
            Ok(()) => Ok(Vec::new()),
            Err(NotImported::Problems(problems)) => Ok(problems),
            Err(NotImported::Store(error)) => Err(error),
        }
    }

    pub async fn customer(&self, id: CustomerId) -> Result<Customer, CustomerFailure> {
        customer(self.db.pg.pool(), id).await
    }

    /// Customers in the order of their numbers.
    pub async fn customers(&self, filter: &CustomerFilter) -> Result<Vec<Customer>, PgError> {
        let rows: Vec<CustomerRow> = sqlx::query_as(concat!(
            "SELECT ",
            customer_columns!(),
            " FROM customers c WHERE number > $1 AND city = coalesce($2, city) \
             AND ($3 = '' OR number::text = $3 OR strpos(search_name(title), trim(search_name($3))) > 0) \
             ORDER BY number LIMIT $4"
        ))
        .bind(filter.after_number)
        .bind(filter.city.as_ref().map(CityId::as_str))
        .bind(&filter.text)
        .bind(filter.limit)
        .fetch_all(self.db.pg.pool())
        .await?;
        rows.into_iter().map(TryInto::try_into).collect()
    }
}

/// Claims the id of a request. Returns false for a repeated request.
pub(super) async fn claim(
    connection: &mut PgConnection,
    key: &RequestKey,
    now: Timestamp,
) -> Result<bool, PgError> {
    let is_new = requests::claim(connection, key, now).await?;
    if !is_new {
        check_repeated(connection, key).await?;
    }
    Ok(is_new)
}

pub(super) async fn customer(
    executor: impl PgExecutor<'_>,
    id: CustomerId,
) -> Result<Customer, CustomerFailure> {
    let row: Option<CustomerRow> = sqlx::query_as(concat!(
        "SELECT ",
        customer_columns!(),
        " FROM customers c WHERE customer_id = $1"
    ))
    .bind(id.uuid())
    .fetch_optional(executor)
    .await?;
    Ok(row.ok_or(CustomerFailure::NotFound)?.try_into()?)
}

async fn created_by(
    connection: &mut PgConnection,
    request: RequestId,
) -> Result<Option<CustomerId>, PgError> {
    let id: Option<Uuid> =
        sqlx::query_scalar("SELECT customer_id FROM customers WHERE request_id = $1")
            .bind(request.uuid())
            .fetch_optional(connection)
            .await?;
    Ok(id.map(Into::into))
}

async fn insert(
    connection: &mut PgConnection,
    request: Option<RequestId>,
    new: &CustomerChange,
    now: Timestamp,
) -> Result<CustomerId, CustomerFailure> {
    let number = match new.number {
        Some(number) => number,
        None => next_number(connection).await?,
    };
    // Two transactions that choose the same number conflict here, and one of them is repeated.
    let id: Option<Uuid> = sqlx::query_scalar(
        "INSERT INTO customers (customer_id, request_id, number, city, version, account, create_time) \
         VALUES ($1, $2, $3, $4, 1, $5, $6) ON CONFLICT ON CONSTRAINT customers_number_once DO NOTHING RETURNING customer_id",
    )
    .bind(Uuid::now_v7())
    .bind(request.map(RequestId::uuid))
    .bind(number)
    .bind(new.city.as_str())
    .bind(Json(&new.account))
    .bind(now)
    .fetch_optional(connection)
    .await?;
    id.map(Into::into)
        .ok_or(CustomerFailure::NumberTaken(number))
}

async fn next_number(connection: &mut PgConnection) -> Result<i32, CustomerFailure> {
    let highest: Option<i32> = sqlx::query_scalar("SELECT max(number) FROM customers")
        .fetch_one(connection)
        .await?;
    Some(highest.map_or(*NUMBERS.start(), |highest| highest + 1))
        .filter(|next| NUMBERS.contains(next))
        .ok_or(CustomerFailure::NumbersUsedUp)
}

async fn update(
    connection: &mut PgConnection,
    id: CustomerId,
    change: &CustomerChange,
) -> Result<CustomerId, CustomerFailure> {
    let stored = customer(&mut *connection, id).await?;
    if change.version.is_some_and(|seen| seen != stored.version) {
        return Err(CustomerFailure::Changed);
    }
    let fixed = |field| FieldError::new(field, "cannot be changed; create another customer");
    if change.number.is_some_and(|number| number != stored.number) {
        return Err(fixed("number").into());
    }
    if change.city != stored.city {
        return Err(fixed("city").into());
    }
    sqlx::query("UPDATE customers SET account = $2, version = version + 1 WHERE customer_id = $1")
        .bind(id.uuid())
        .bind(Json(&change.account))
        .execute(connection)
        .await?;
    Ok(id)
}

/// Refuses a limit to a cost centre that the customer does not have.
pub(super) fn check_cost_centre(
    customer: &Customer,
    code: Option<&str>,
    field: &str,
) -> Result<(), FieldError> {
    if code.is_some_and(|code| !customer.account.has_cost_centre(code)) {
        let problem = "must be the code of one of the customer's cost centres";
        return Err(FieldError::new(field, problem));
    }
    Ok(())
}

/// The first of these ids that no customer has.
pub(crate) async fn first_unknown(
    executor: impl PgExecutor<'_>,
    ids: &[CustomerId],
) -> Result<Option<CustomerId>, PgError> {
    let unknown: Option<Uuid> = sqlx::query_scalar(
        "SELECT id FROM unnest($1::uuid[]) AS id WHERE NOT EXISTS (SELECT FROM customers WHERE customer_id = id) LIMIT 1",
    )
    .bind(column(ids, |id| id.uuid()))
    .fetch_optional(executor)
    .await?;
    Ok(unknown.map(Into::into))
}
