-- no-transaction
-- Messages are partitioned by month, so that old ones are dropped with their partition.
CALL divide_by_month('messages', 'write_time');
