//! Asks the database function `intent_story` how much every account must have received. It is the
//! definition that the journal has to follow.

use std::{cell::RefCell, collections::BTreeMap};

use hexcab_testkit::TestDb;
use serde_json::{Value, json};
use sqlx::{Connection as _, PgConnection};
use tokio::runtime::Runtime;
use uuid::Uuid;

use super::Life;
use crate::{
    app,
    intents::{
        domain::{AdditionalChargeKind, Method, samples::customer},
        store::intents::state_name,
    },
};

/// The posted and the pending balance of each account.
pub type Balances = BTreeMap<String, (i64, i64)>;

/// The tables that the function reads.
const TABLES: [&str; 5] = ["intents", "extras", "refunds", "disputes", "account_rides"];

pub struct Definition {
    connection: RefCell<PgConnection>,
    runtime: Runtime,
    _db: TestDb,
}

impl Definition {
    pub fn connect() -> Self {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .unwrap();
        let (db, connection) = runtime.block_on(async {
            let db = TestDb::create("journal").await;
            let pg = db.connect().await;
            app::migrate(&pg).await.unwrap();
            let mut connection = pg.pool().acquire().await.unwrap().detach();
            // Copies of the tables without constraints. The function reads them, because they are
            // first in the path.
            let copies = TABLES.map(|table| {
                format!("CREATE TABLE bare.{table} AS SELECT * FROM {table} WITH NO DATA;")
            });
            let sql = format!(
                "CREATE SCHEMA bare; {} SET search_path = bare, public",
                copies.concat()
            );
            sqlx::raw_sql(sqlx::AssertSqlSafe(sql))
                .execute(&mut connection)
                .await
                .unwrap();
            (db, connection)
        });
        Self {
            connection: RefCell::new(connection),
            runtime,
            _db: db,
        }
    }

    /// Returns the balances that follow from these rows, for each of them.
    pub fn balances(&self, intents: &[IntentRows]) -> Vec<Balances> {
        let connection = &mut *self.connection.borrow_mut();
        self.runtime.block_on(balances(connection, intents))
    }
}

async fn balances(connection: &mut PgConnection, intents: &[IntentRows]) -> Vec<Balances> {
    // The transaction is rolled back when it is dropped.
    let mut transaction = connection.begin().await.unwrap();
    for (number, table) in TABLES.into_iter().enumerate() {
        let rows: Vec<&Value> = intents
            .iter()
            .flat_map(|intent| &intent.0[number])
            .collect();
        if rows.is_empty() {
            continue;
        }
        let sql = format!(
            "INSERT INTO {table} SELECT * FROM jsonb_populate_recordset(NULL::{table}, $1)"
        );
        sqlx::query(sqlx::AssertSqlSafe(sql))
            .bind(json!(rows))
            .execute(&mut *transaction)
            .await
            .unwrap();
    }
    let found: Vec<(Uuid, String, i64, i64)> = sqlx::query_as(
        "SELECT i.id, account, posted::bigint, pending::bigint FROM intents i CROSS JOIN intent_story(i.id)",
    )
    .fetch_all(&mut *transaction)
    .await
    .unwrap();
    let mut all = vec![Balances::new(); intents.len()];
    for (id, account, posted, pending) in found {
        all[usize::try_from(id.as_u128()).unwrap()].insert(account, (posted, pending));
    }
    all
}

pub struct IntentRows([Vec<Value>; 5]);

impl IntentRows {
    /// Returns the rows that the store would write. `position` is the position of the intent in the
    /// slice that is passed to [`Definition::balances`].
    pub fn new(life: &Life, position: usize) -> Self {
        let id = Uuid::from_u128(position as u128);
        let intent = &life.intent;
        let charge = intent.ending.map(|ending| ending.charge);
        let taken = intent.state.taken();
        let row = json!({
            "id": id, "trip": id,
            "rider": intent.rider.uuid(),
            "method": intent.method.as_str(),
            "state": state_name(intent),
            "amount_minor": intent.amount.minor,
            "raise_minor": intent.increment.minor,
            "captured_minor": taken.map_or(0, |taken| taken.captured.minor),
            "rest_minor": taken.map_or(0, |taken| taken.remainder.minor),
            "owed_minor": intent.state.owed().map(|owed| owed.minor),
            "charge_minor": charge.map(|charge| charge.amount.minor),
            "driver": charge.and_then(|charge| charge.driver).map(|pay| pay.driver.uuid()),
            "driver_due_minor": charge.map(|charge| charge.driver_due().minor),
            "tax_minor": charge.map(|charge| charge.tax.minor),
        });
        let charges = life.additional_charges.iter().map(|charge| {
            let (kind, driver) = match charge.kind {
                AdditionalChargeKind::Remainder => ("REST", None),
                AdditionalChargeKind::Tip { driver } => ("TIP", Some(driver.uuid())),
            };
            json!({"intent": id, "kind": kind, "driver": driver, "amount_minor": charge.amount.minor,
                "state": charge.answer.as_str()})
        });
        let refunds = life.refunds.iter().map(|refund| {
            json!({"intent": id, "amount_minor": refund.amount.minor, "driver_minor": refund.driver_part.minor,
                "tax_minor": refund.tax_part.minor, "state": refund.answer.as_str()})
        });
        let disputes = life.disputes.iter().map(|dispute| {
            json!({"intent": id, "amount_minor": dispute.amount.minor, "state": dispute.state.as_str()})
        });
        let account_ride = (intent.method == Method::Account).then(|| {
            json!({"trip": id, "customer": customer().uuid(), "charge_minor": charge.map(|charge| charge.amount.minor)})
        });
        Self([
            vec![row],
            charges.collect(),
            refunds.collect(),
            disputes.collect(),
            account_ride.into_iter().collect(),
        ])
    }
}
