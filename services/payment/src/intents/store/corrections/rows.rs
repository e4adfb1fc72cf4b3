//! The rows of the table `corrections`.

use hexcab_pg::named;
use hexcab_types::{DriverId, IntentId, OperatorId, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use crate::{
    database::StoreError,
    intents::domain::correction::{Correction, Settled},
};

#[derive(sqlx::FromRow)]
struct Row {
    id: Uuid,
    former_charge_minor: i64,
    former_tax_minor: i64,
    former_driver: Option<Uuid>,
    former_due_minor: i64,
    former_cash_minor: i64,
    former_terminal_minor: i64,
    charge_minor: i64,
    tax_minor: i64,
    driver: Option<Uuid>,
    due_minor: i64,
    cash_minor: i64,
    terminal_minor: i64,
    refunded_minor: i64,
    operator: Option<Uuid>,
    note: String,
    created_at: Timestamp,
}

impl From<Row> for Correction {
    fn from(row: Row) -> Self {
        Self {
            id: row.id,
            former: Settled {
                charge: row.former_charge_minor,
                tax: row.former_tax_minor,
                driver: row.former_driver.map(Into::into),
                due: row.former_due_minor,
                cash: row.former_cash_minor,
                terminal: row.former_terminal_minor,
            },
            settled: Settled {
                charge: row.charge_minor,
                tax: row.tax_minor,
                driver: row.driver.map(Into::into),
                due: row.due_minor,
                cash: row.cash_minor,
                terminal: row.terminal_minor,
            },
            refunded_minor: row.refunded_minor,
            operator: row.operator.map(Into::into),
            note: row.note,
            created_at: row.created_at,
        }
    }
}

/// The oldest comes first.
pub(crate) async fn fetch(
    conn: &mut PgConnection,
    intent: IntentId,
) -> Result<Vec<Correction>, StoreError> {
    let rows: Vec<Row> = sqlx::query_as(
        "SELECT id, former_charge_minor, former_tax_minor, former_driver, former_due_minor, former_cash_minor, former_terminal_minor,
                charge_minor, tax_minor, driver, due_minor, cash_minor, terminal_minor, refunded_minor, operator, note, created_at
         FROM corrections WHERE intent = $1 ORDER BY number",
    )
    .bind(intent.uuid())
    .fetch_all(conn)
    .await?;
    Ok(rows.into_iter().map(Into::into).collect())
}

/// Also orders the credit note or debit note, if the charge changes. An invoice has no such notes.
pub(super) async fn insert(
    conn: &mut PgConnection,
    intent: IntentId,
    correction: &Correction,
) -> Result<(), StoreError> {
    let Correction {
        former, settled, ..
    } = correction;
    named!(
        query,
        "WITH marked AS (
             UPDATE intents SET is_corrected = true WHERE id = $intent RETURNING gets_receipt AND method <> 'ACCOUNT' AS has_receipt
         ), note AS (
             INSERT INTO receipts (id, intent, refund, is_debit_note)
             SELECT gen_random_uuid(), $intent, $id, $charge > $former_charge FROM marked WHERE has_receipt AND $charge <> $former_charge)
         INSERT INTO corrections
         VALUES ($id, $intent, (SELECT count(*) + 1 FROM corrections WHERE intent = $intent),
                 $former_charge, $former_tax, $former_driver, $former_due, $former_cash, $former_terminal,
                 $charge, $tax, $driver, $due, $cash, $terminal, $refunded, $operator, $note, $created_at)",
        id = correction.id,
        intent = intent.uuid(),
        former_charge = former.charge,
        former_tax = former.tax,
        former_driver = former.driver.map(DriverId::uuid),
        former_due = former.due,
        former_cash = former.cash,
        former_terminal = former.terminal,
        charge = settled.charge,
        tax = settled.tax,
        driver = settled.driver.map(DriverId::uuid),
        due = settled.due,
        cash = settled.cash,
        terminal = settled.terminal,
        refunded = correction.refunded_minor,
        operator = correction.operator.map(OperatorId::uuid),
        note = &correction.note,
        created_at = correction.created_at,
    )
    .execute(conn)
    .await?;
    Ok(())
}
