-- no-transaction
-- The entries are partitioned by the month of their transfer. The transfers stay in one table: their ids are hashes, and
-- transfer_once and pending_resolved_once must compare them over all months.
CALL divide_by_month('ledger.entries', 'at');
