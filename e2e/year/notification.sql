-- Messages are kept for 30 to 61 days. Their copies stay in the logs of the evening's users, before the evening's own messages.
DELETE FROM copies WHERE age > '45 days';
CREATE TEMP TABLE numbers AS SELECT log_id, last_seq, (SELECT count(*) FROM copies) AS copies FROM logs;
CREATE INDEX ON numbers (log_id);
ALTER TABLE copies ADD earlier bigint;
UPDATE copies c SET earlier = (SELECT count(*) FROM copies older WHERE older.k > c.k);

SELECT sum(prepare_months('messages', now() - age)) AS created FROM copies \gset
UPDATE messages m SET seq = seq + n.copies * n.last_seq FROM numbers n WHERE n.log_id = m.log_id;
UPDATE logs l SET last_seq = (n.copies + 1) * n.last_seq, acknowledged_seq = (n.copies + 1) * n.last_seq FROM numbers n WHERE n.log_id = l.log_id;
CALL pg_temp.copy_rows('messages', '{"seq": "@ - (SELECT (n.copies - c.earlier) * n.last_seq FROM numbers n WHERE n.log_id = t.log_id)"}');
CALL pg_temp.copy_rows('sent_texts', '{}', $$c.age < '30 days'$$);
CALL pg_temp.copy_events('inbox');
