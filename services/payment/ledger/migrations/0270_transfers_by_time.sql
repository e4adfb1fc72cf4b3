-- The books read all transfers of a month. Rows are appended in the order of time, so this index is small and costs a payment
-- almost nothing.
CREATE INDEX transfers_by_time ON ledger.transfers USING brin (at);
