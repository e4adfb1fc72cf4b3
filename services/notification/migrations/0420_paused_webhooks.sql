-- The webhooks that may have been ended after a restored backup. Their deliveries wait until `hexcab paused resume` deletes the row.
-- `hexcab restore` creates the table if the backup is older than this migration.
CREATE TABLE IF NOT EXISTS paused_access (id uuid PRIMARY KEY);
