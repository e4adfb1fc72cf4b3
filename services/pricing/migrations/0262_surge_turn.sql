-- Replicas lock this table to compute surge one after the other. It never has rows, so autovacuum never holds a lock on it, as it does
-- on surge_snapshots.
CREATE TABLE surge_turn (unused boolean);
