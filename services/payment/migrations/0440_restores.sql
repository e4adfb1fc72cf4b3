-- Payouts are paused while this table has a row. `hexcab restore` adds it, and creates the table if the backup is older than this
-- migration. `hexcab paused resume` deletes it.
CREATE TABLE IF NOT EXISTS paused_access (id uuid PRIMARY KEY);
GRANT SELECT ON paused_access TO hexcab_payment;

-- How many of the kept backups were damaged when this one was made. NULL if they were not verified.
ALTER TABLE backups ADD COLUMN damaged_backups integer;
