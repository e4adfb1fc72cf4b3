-- `hexcab restore` fills both tables, and creates them if the backup is older than this migration.

-- What may have been withdrawn after the backup, and does not work until `hexcab paused resume` deletes its row: an operator's account,
-- an API key, a position key, a desk, a voucher, or a customer, for its members.
CREATE TABLE IF NOT EXISTS paused_access (id uuid PRIMARY KEY);

-- What the data that a restore has replaced says about accounts. The service repeats it at its start (src/restores.rs).
CREATE TABLE IF NOT EXISTS restored_withdrawals (
    account_id  uuid NOT NULL,
    kind        text NOT NULL,
    role        text NOT NULL,
    -- The reason of a suspension, or the phone number that was given up.
    detail      text NOT NULL,
    operator_id uuid,
    PRIMARY KEY (account_id, kind)
);
