//! Inserts groups of transfers with one statement. Each column is sent as an array.

use hexcab_pg::{PgError, named};
use hexcab_types::Timestamp;
use sqlx::PgConnection;
use uuid::Uuid;

use crate::{
    Action, LedgerError, Refusal, TransferId,
    state::{AcceptedTransfer, GroupChanges},
};

/// The rows to be inserted, as one vector per column.
#[derive(Default)]
struct Columns {
    ids: Vec<Uuid>,
    kinds: Vec<&'static str>,
    debits: Vec<String>,
    credits: Vec<String>,
    currencies: Vec<&'static str>,
    amounts: Vec<i64>,
    pending_ids: Vec<Option<Uuid>>,
    pending_minors: Vec<Option<i64>>,
    codes: Vec<&'static str>,
    references: Vec<Uuid>,
    ats: Vec<Timestamp>,
    groups: Vec<Uuid>,
    lines: Vec<i16>,
    sizes: Vec<i16>,
}

impl Columns {
    fn push(&mut self, group: Uuid, line: usize, size: usize, row: &AcceptedTransfer) {
        let small = |n: usize| i16::try_from(n).expect("groups are bounded by GROUP_MAX");
        let transfer = &row.transfer;
        self.ids.push(transfer.id.uuid());
        self.kinds.push(match transfer.action {
            Action::Post(_) => "posted",
            Action::Pend(_) => "pending",
            Action::PostPending { .. } => "post_pending",
            Action::VoidPending { .. } => "void_pending",
        });
        self.debits.push(row.movement.debit.to_string());
        self.credits.push(row.movement.credit.to_string());
        self.currencies.push(row.movement.amount.currency.code());
        self.amounts.push(row.movement.amount.minor);
        self.pending_ids
            .push(transfer.resolves().map(TransferId::uuid));
        self.pending_minors.push(row.released_minor);
        self.codes.push(transfer.code.as_str());
        self.references.push(transfer.reference);
        self.ats.push(transfer.at);
        self.groups.push(group);
        self.lines.push(small(line));
        self.sizes.push(small(size));
    }
}

/// Inserts the transfers of the groups and returns how many were new. The schema refuses a group of
/// which only some transfers exist.
pub(crate) async fn add(
    conn: &mut PgConnection,
    groups: &[GroupChanges],
) -> Result<u64, LedgerError> {
    let mut columns = Columns::default();
    for GroupChanges { transfers, .. } in groups {
        for (n, accepted) in transfers.iter().enumerate() {
            columns.push(
                // A group has the id of its first transfer.
                transfers[0].transfer.id.uuid(),
                n + 1,
                transfers.len(),
                accepted,
            );
        }
    }
    let added = named!(
        query,
        "INSERT INTO ledger.transfers (id, kind, debit, credit, currency, amount_minor, pending_id, pending_minor,
             code, reference, at, group_id, group_line, group_size)
         SELECT * FROM unnest($ids::uuid[], $kinds::text[], $debits::text[], $credits::text[], $currencies::text[],
             $amounts::bigint[], $pending_ids::uuid[], $pending_minors::bigint[], $codes::text[], $references::uuid[],
             $ats::timestamptz[], $groups::uuid[], $lines::smallint[], $sizes::smallint[])
         ON CONFLICT ON CONSTRAINT transfer_once DO NOTHING",
        ids = columns.ids,
        kinds = columns.kinds,
        debits = columns.debits,
        credits = columns.credits,
        currencies = columns.currencies,
        amounts = columns.amounts,
        pending_ids = columns.pending_ids,
        pending_minors = columns.pending_minors,
        codes = columns.codes,
        references = columns.references,
        ats = columns.ats,
        groups = columns.groups,
        lines = columns.lines,
        sizes = columns.sizes,
    )
    .execute(conn)
    .await;
    match added.map_err(PgError::Sql) {
        Ok(done) => Ok(done.rows_affected()),
        Err(error) if error.constraint() == Some("group_complete") => {
            Err(Refusal::PartlyApplied.into())
        }
        Err(error) => Err(error.into()),
    }
}
