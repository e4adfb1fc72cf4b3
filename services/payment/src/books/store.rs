//! Reads the reports and the journal for the bookkeeper. The statements are in the folder `books`.

mod document_cursor;
mod manual_transfer;

use chrono::NaiveDate;
use hexcab_cities::{City, Tz};
use hexcab_ledger::Balance;
use hexcab_types::{BasisPoints, DriverId, Timestamp};
use sqlx::{FromRow, Postgres, Transaction, postgres::PgRow};
use uuid::Uuid;

pub(crate) use self::document_cursor::DocumentCursor;
use super::domain::{
    Debtor, Period, ROWS_MAX,
    journal::{self, Booking, Documents, Transfers},
    reports::{DocumentKind, DocumentPart, OpenItem, Sales, SalesLine, Takings, Taxed},
};
use crate::{
    database::{Database, LONG_STATEMENTS, StoreError},
    intents::domain::Method,
    receipts::domain::number,
};

/// The statements of a report see the same data.
const BEGIN: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY";

/// Completes a statement, which finds its parameters in the table `asked`.
macro_rules! statement {
    ($file:literal) => {
        concat!(
            "WITH asked AS NOT MATERIALIZED (
                 SELECT $1::text AS city, $2::text AS currency, $3::text AS zone, $4::date AS first_day, $5::date AS last_day, $6::uuid AS driver,
                        $4::date::timestamp AT TIME ZONE $3 AS since, ($5::date + 1)::timestamp AT TIME ZONE $3 AS until)\n",
            include_str!($file),
            "LIMIT $7"
        )
    };
}

#[derive(Debug, thiserror::Error)]
pub enum BooksError {
    #[error(
        "the report has more than {ROWS_MAX} rows; request a shorter period, or download it as a file"
    )]
    TooLong,
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl From<sqlx::Error> for BooksError {
    fn from(error: sqlx::Error) -> Self {
        Self::Store(error.into())
    }
}

/// The books of a city for a period, as they were at one moment.
pub struct BooksReader<'a> {
    tx: Transaction<'static, Postgres>,
    city: &'a City,
    period: Period,
    rows_max: Option<usize>,
}

/// The books in the database.
#[derive(Debug, Clone)]
pub struct BookStore {
    db: Database,
}

impl BookStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }

    pub async fn books<'a>(
        &self,
        city: &'a City,
        period: Period,
    ) -> Result<BooksReader<'a>, BooksError> {
        let mut tx = self.db.pg.pool().begin_with(BEGIN).await?;
        sqlx::raw_sql(LONG_STATEMENTS).execute(&mut *tx).await?;
        Ok(BooksReader {
            tx,
            city,
            period,
            rows_max: Some(ROWS_MAX),
        })
    }
}

impl BooksReader<'_> {
    /// For a file that need not fit into one response.
    pub(crate) fn without_limit(self) -> Self {
        Self {
            rows_max: None,
            ..self
        }
    }

    pub(crate) async fn document_cursor(mut self) -> Result<DocumentCursor, BooksError> {
        sqlx::raw_sql(document_cursor::SETTINGS)
            .execute(&mut *self.tx)
            .await?;
        let declare = concat!(
            "DECLARE documents NO SCROLL CURSOR FOR ",
            statement!("store/documents.sql")
        );
        self.rows::<()>(declare, None).await?;
        Ok(DocumentCursor(self.tx))
    }

    pub async fn sales(self) -> Result<Vec<Sales>, BooksError> {
        let lines = self.sales_lines().await?;
        Ok(lines.into_iter().map(|line| line.sales).collect())
    }

    pub(crate) async fn sales_lines(mut self) -> Result<Vec<SalesLine>, BooksError> {
        let rows = self.rows(statement!("store/sales.sql"), None).await?;
        rows.into_iter().map(SalesRow::read).collect()
    }

    /// The shifts of one driver or of all, without their names.
    pub async fn shifts(mut self, driver: Option<DriverId>) -> Result<Vec<Takings>, BooksError> {
        let rows: Vec<ShiftRow> = self.rows(statement!("store/shifts.sql"), driver).await?;
        let zone = self.city.time_zone;
        Ok(rows.into_iter().map(|row| row.read(zone)).collect())
    }

    pub async fn documents(mut self) -> Result<Vec<DocumentPart>, BooksError> {
        let rows = self.rows(statement!("store/documents.sql"), None).await?;
        rows.into_iter().map(DocumentRow::read).collect()
    }

    pub async fn open_items(mut self) -> Result<Vec<OpenItem>, BooksError> {
        let rows = self.rows(statement!("store/open_items.sql"), None).await?;
        Ok(rows.into_iter().map(OpenItemRow::read).collect())
    }

    /// The bookings of all cities that have this city's currency, because the ledger has the same
    /// accounts for them.
    pub async fn journal(mut self) -> Result<Vec<Booking>, BooksError> {
        let documents = self
            .rows(statement!("store/journal_documents.sql"), None)
            .await?;
        let transfers = self
            .rows(statement!("store/journal_transfers.sql"), None)
            .await?;
        let documents = documents.into_iter().map(DocumentsRow::read);
        let transfers = transfers.into_iter().map(TransfersRow::read);
        Ok(journal::bookings(
            documents.collect::<Result<_, _>>()?,
            transfers.collect(),
        ))
    }

    async fn rows<R>(
        &mut self,
        statement: &'static str,
        driver: Option<DriverId>,
    ) -> Result<Vec<R>, BooksError>
    where
        R: for<'row> FromRow<'row, PgRow> + Send + Unpin,
    {
        let rows = sqlx::query_as(statement)
            // The best plan depends on the period.
            .persistent(false)
            .bind(self.city.id.as_str())
            .bind(self.city.currency.code())
            .bind(self.city.time_zone.name())
            .bind(self.period.first_day)
            .bind(self.period.last_day)
            .bind(driver.map(DriverId::uuid))
            .bind(self.rows_max.and_then(|max| i64::try_from(max + 1).ok()))
            .fetch_all(&mut *self.tx)
            .await?;
        if self.rows_max.is_some_and(|max| rows.len() > max) {
            return Err(BooksError::TooLong);
        }
        Ok(rows)
    }
}

fn known<T>(parse: fn(&str) -> Option<T>, text: &str) -> Result<T, BooksError> {
    parse(text).ok_or_else(|| StoreError::Unreadable(format!("{text:?} in the books")).into())
}

#[derive(FromRow)]
struct TaxedRow {
    tax_bp: i32,
    gross_minor: i64,
    tax_minor: i64,
}

impl TaxedRow {
    const fn read(&self) -> Taxed {
        Taxed {
            rate: BasisPoints(self.tax_bp.cast_unsigned()),
            gross_minor: self.gross_minor,
            tax_minor: self.tax_minor,
        }
    }
}

/// Both texts are empty if there is no customer.
#[derive(FromRow)]
struct DebtorRow {
    customer_number: String,
    customer_name: String,
}

impl DebtorRow {
    fn read(self) -> Debtor {
        Debtor {
            number: self.customer_number,
            name: self.customer_name,
        }
    }

    fn read_optional(self) -> Option<Debtor> {
        Some(self.read()).filter(|debtor| !debtor.number.is_empty())
    }
}

/// The prefix is empty if there is no document.
#[derive(FromRow)]
struct NumberRow {
    prefix: String,
    year: i32,
    number: i64,
}

impl NumberRow {
    fn read(&self) -> String {
        if self.prefix.is_empty() {
            return String::new();
        }
        number(&self.prefix, self.year, self.number)
    }
}

#[derive(FromRow)]
struct SalesRow {
    is_fee: bool,
    method: String,
    plate: String,
    rides: i64,
    #[sqlx(flatten)]
    sum: TaxedRow,
}

impl SalesRow {
    fn read(self) -> Result<SalesLine, BooksError> {
        let sales = Sales {
            method: known(Method::parse, &self.method)?,
            plate: self.plate,
            rides: self.rides,
            sum: self.sum.read(),
        };
        Ok(SalesLine {
            sales,
            is_fee: self.is_fee,
        })
    }
}

#[derive(FromRow)]
struct ShiftRow {
    driver: Uuid,
    plate: String,
    first_at: Timestamp,
    last_at: Timestamp,
    rides: i64,
    cash_minor: i64,
    terminal_minor: i64,
    card_minor: i64,
    account_minor: i64,
    tips_minor: i64,
    driver_share_minor: i64,
}

impl ShiftRow {
    fn read(self, zone: Tz) -> Takings {
        Takings {
            driver: self.driver.into(),
            driver_name: String::new(),
            plate: self.plate,
            first_at: self.first_at.with_timezone(&zone),
            last_at: self.last_at.with_timezone(&zone),
            rides: self.rides,
            cash_minor: self.cash_minor,
            terminal_minor: self.terminal_minor,
            card_minor: self.card_minor,
            account_minor: self.account_minor,
            tips_minor: self.tips_minor,
            driver_share_minor: self.driver_share_minor,
        }
    }
}

#[derive(FromRow)]
struct DocumentRow {
    day: NaiveDate,
    kind: String,
    #[sqlx(flatten)]
    number: NumberRow,
    method: String,
    plate: String,
    #[sqlx(flatten)]
    debtor: DebtorRow,
    #[sqlx(flatten)]
    sum: TaxedRow,
}

impl DocumentRow {
    fn read(self) -> Result<DocumentPart, BooksError> {
        Ok(DocumentPart {
            day: self.day,
            kind: known(DocumentKind::parse, &self.kind)?,
            number: self.number.read(),
            method: known(Method::parse, &self.method)?,
            plate: self.plate,
            debtor: self.debtor.read_optional(),
            sum: self.sum.read(),
        })
    }
}

#[derive(FromRow)]
struct OpenItemRow {
    #[sqlx(flatten)]
    debtor: DebtorRow,
    #[sqlx(flatten)]
    number: NumberRow,
    issued_on: NaiveDate,
    due_on: NaiveDate,
    days_overdue: i64,
    total_minor: i64,
    credited_minor: i64,
    paid_minor: i64,
}

impl OpenItemRow {
    fn read(self) -> OpenItem {
        OpenItem {
            debtor: self.debtor.read(),
            number: self.number.read(),
            issued_on: self.issued_on,
            due_on: self.due_on,
            days_overdue: self.days_overdue,
            total_minor: self.total_minor,
            credited_minor: self.credited_minor,
            paid_minor: self.paid_minor,
        }
    }
}

#[derive(FromRow)]
struct DocumentsRow {
    day: NaiveDate,
    kind: String,
    #[sqlx(flatten)]
    first: NumberRow,
    last_number: i64,
    credited_invoice: Option<String>,
    service_day: Option<NaiveDate>,
    #[sqlx(flatten)]
    debtor: DebtorRow,
    #[sqlx(flatten)]
    sum: TaxedRow,
}

impl DocumentsRow {
    fn read(self) -> Result<Documents, BooksError> {
        Ok(Documents {
            day: self.day,
            kind: known(DocumentKind::parse, &self.kind)?,
            first_number: self.first.read(),
            last_number: number(&self.first.prefix, self.first.year, self.last_number),
            credited_invoice: self.credited_invoice,
            service_day: self.service_day,
            debtor: self.debtor.read_optional(),
            sum: self.sum.read(),
        })
    }
}

#[derive(FromRow)]
struct TransfersRow {
    day: NaiveDate,
    code: String,
    debit: String,
    credit: String,
    has_document: bool,
    #[sqlx(flatten)]
    debtor: DebtorRow,
    #[sqlx(flatten)]
    invoice: NumberRow,
    amount_minor: i64,
}

impl TransfersRow {
    fn read(self) -> Transfers {
        Transfers {
            day: self.day,
            code: self.code,
            debit: self.debit,
            credit: self.credit,
            has_document: self.has_document,
            debtor: self.debtor.read_optional(),
            invoice: self.invoice.read(),
            amount_minor: self.amount_minor,
        }
    }
}

impl BookStore {
    pub async fn trial_balance(&self) -> Result<Vec<Balance>, StoreError> {
        let conn = &mut *self.db.pg.pool().acquire().await?;
        Ok(hexcab_ledger::trial_balance(conn).await?)
    }

    pub async fn unsettled_balances(&self) -> Result<Vec<Balance>, StoreError> {
        let conn = &mut *self.db.pg.pool().acquire().await?;
        Ok(hexcab_ledger::unsettled_balances(conn).await?)
    }
}
