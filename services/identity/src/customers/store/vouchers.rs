//! The vouchers of customers. Payment counts their uses.

use chrono::NaiveDate;
use hexcab_pg::{PgError, Tx, invalid_row, named, push_page};
use hexcab_proto::convert::FieldError;
use hexcab_types::{
    Page, PageToken, RequestId, RequestKey, Timestamp,
    id::{CustomerId, VoucherId},
};
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::{
    CustomerStore,
    customers::{LimitsRow, check_cost_centre, claim, customer},
};
use crate::customers::{
    domain::orderer::{Voucher, VoucherCode},
    status::CustomerFailure,
};

macro_rules! columns {
    () => {
        "voucher_id, customer_id, title, code, cost_centre, max_ride_minor, max_uses, budget_minor, first_date, last_date, \
         create_time, end_time"
    };
}

#[derive(sqlx::FromRow)]
struct VoucherRow {
    voucher_id: Uuid,
    customer_id: Uuid,
    title: String,
    code: String,
    #[sqlx(flatten)]
    limits: LimitsRow,
    max_uses: Option<i32>,
    budget_minor: Option<i64>,
    first_date: Option<NaiveDate>,
    last_date: Option<NaiveDate>,
    create_time: Timestamp,
    end_time: Option<Timestamp>,
}

impl TryFrom<VoucherRow> for Voucher {
    type Error = PgError;

    fn try_from(row: VoucherRow) -> Result<Self, PgError> {
        Ok(Self {
            id: row.voucher_id.into(),
            title: row.title,
            code: row.code.parse().map_err(invalid_row)?,
            limits: row.limits.into(),
            max_uses: row.max_uses,
            budget_minor: row.budget_minor,
            first_date: row.first_date,
            last_date: row.last_date,
            created_at: row.create_time,
            ended_at: row.end_time,
        })
    }
}

impl CustomerStore {
    /// Creates a voucher. A repeated request returns the voucher of the first one.
    pub async fn create_voucher(
        &self,
        key: &RequestKey,
        id: CustomerId,
        voucher: &Voucher,
    ) -> Result<Voucher, CustomerFailure> {
        let create = |mut tx: Tx| async move {
            claim(&mut tx, key, voucher.created_at).await?;
            let first: Option<VoucherRow> = sqlx::query_as(concat!(
                "SELECT ",
                columns!(),
                " FROM vouchers WHERE request_id = $1"
            ))
            .bind(key.id.uuid())
            .fetch_optional(&mut *tx)
            .await?;
            if let Some(first) = first {
                return Ok(first.try_into()?);
            }
            let customer = customer(&mut *tx, id).await?;
            let cost_centre = voucher.limits.cost_centre.as_deref();
            check_cost_centre(&customer, cost_centre, "cost_centre")?;
            if cost_centre.is_none() && !customer.account.cost_centres.is_empty() {
                let problem = "is required, because guests do not know the customer's cost centres";
                return Err(FieldError::new("cost_centre", problem).into());
            }
            insert(&mut tx, key.id, id, voucher).await?;
            Ok(voucher.clone())
        };
        self.db
            .pg
            .idempotent("identity.create_voucher", create)
            .await
    }

    /// A page of the vouchers of a customer, the newest first, and the token of the next page.
    pub async fn vouchers(
        &self,
        customer: CustomerId,
        page: &Page,
    ) -> Result<(Vec<Voucher>, Option<PageToken>), PgError> {
        let mut query = QueryBuilder::<Postgres>::new(concat!(
            "SELECT ",
            columns!(),
            " FROM vouchers WHERE customer_id = "
        ));
        query.push_bind(customer.uuid());
        push_page(&mut query, page, "create_time", "voucher_id");
        let mut rows: Vec<VoucherRow> = query.build_query_as().fetch_all(self.db.pg.pool()).await?;
        let next = page.next_token(&mut rows, |last| PageToken {
            created_at: last.create_time,
            id: last.voucher_id,
        });
        let vouchers: Result<_, PgError> = rows.into_iter().map(TryInto::try_into).collect();
        Ok((vouchers?, next))
    }

    /// The voucher with this code, unless it has ended or is paused.
    pub async fn find_voucher(
        &self,
        code: &VoucherCode,
    ) -> Result<Option<(CustomerId, Voucher)>, PgError> {
        let row: Option<VoucherRow> = sqlx::query_as(concat!(
            "SELECT ",
            columns!(),
            " FROM vouchers WHERE code = $1 AND end_time IS NULL AND NOT EXISTS (SELECT FROM paused_access WHERE id = voucher_id)"
        ))
        .bind(code.as_str())
        .fetch_optional(self.db.pg.pool())
        .await?;
        row.map(|row| Ok((row.customer_id.into(), row.try_into()?)))
            .transpose()
    }

    /// The voucher of a customer with this id, unless it has ended.
    pub async fn active_voucher(
        &self,
        customer: CustomerId,
        voucher: VoucherId,
    ) -> Result<Option<Voucher>, PgError> {
        let row: Option<VoucherRow> = sqlx::query_as(concat!(
            "SELECT ",
            columns!(),
            " FROM vouchers WHERE voucher_id = $1 AND customer_id = $2 AND end_time IS NULL"
        ))
        .bind(voucher.uuid())
        .bind(customer.uuid())
        .fetch_optional(self.db.pg.pool())
        .await?;
        row.map(TryInto::try_into).transpose()
    }

    pub async fn end_voucher(
        &self,
        customer: CustomerId,
        voucher: VoucherId,
        now: Timestamp,
    ) -> Result<(), CustomerFailure> {
        let end = || {
            sqlx::query(
                "WITH ended AS (UPDATE vouchers SET end_time = $3 WHERE voucher_id = $1 AND customer_id = $2 AND end_time IS NULL) \
                 SELECT voucher_id FROM vouchers WHERE voucher_id = $1 AND customer_id = $2",
            )
            .bind(voucher.uuid())
            .bind(customer.uuid())
            .bind(now)
        };
        let found = self
            .db
            .pg
            .single_statement("identity.end_voucher", end)
            .await?;
        found.map(drop).ok_or(CustomerFailure::VoucherNotFound)
    }
}

async fn insert(
    connection: &mut PgConnection,
    request: RequestId,
    customer: CustomerId,
    voucher: &Voucher,
) -> Result<(), CustomerFailure> {
    let inserted = named!(
        query,
        "INSERT INTO vouchers (voucher_id, request_id, customer_id, title, code, cost_centre, max_ride_minor, max_uses, \
             budget_minor, first_date, last_date, create_time) \
         VALUES ($id, $request, $customer, $title, $code, $cost_centre, $max_ride_minor, $max_uses, \
             $budget_minor, $first_date, $last_date, $created_at) \
         ON CONFLICT (code) WHERE end_time IS NULL DO NOTHING",
        id = voucher.id.uuid(),
        request = request.uuid(),
        customer = customer.uuid(),
        title = &voucher.title,
        code = voucher.code.as_str(),
        cost_centre = &voucher.limits.cost_centre,
        max_ride_minor = voucher.limits.max_ride_minor,
        max_uses = voucher.max_uses,
        budget_minor = voucher.budget_minor,
        first_date = voucher.first_date,
        last_date = voucher.last_date,
        created_at = voucher.created_at,
    )
    .execute(connection)
    .await?;
    if inserted.rows_affected() == 0 {
        return Err(CustomerFailure::VoucherCodeTaken);
    }
    Ok(())
}
