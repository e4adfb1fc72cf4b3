-- Several kinds of files can report the same movement under different keys, and the bank can take a transfer back.
ALTER TABLE bank_entries
    ADD COLUMN account     text    NOT NULL DEFAULT '',    -- empty if the file does not say
    ADD COLUMN is_reversal boolean NOT NULL DEFAULT false, -- a debit that takes a transfer back; its amount is positive, too
    -- Why the unassigned amount is no money: 'covered' if other rows count it, as the parts of a batch do for its total, and
    -- 'reversed' for a reversal and its transfer. Such a row is also dismissed.
    ADD COLUMN closed_as   text CONSTRAINT bank_entry_closed_as_known CHECK (closed_as IN ('covered', 'reversed'));
CREATE INDEX bank_entries_by_amount ON bank_entries (amount_minor, booked_on);

-- A kind of file reports each movement once. Rows of bank_entries that are older than this table have no report.
CREATE TABLE bank_reports (
    source    text NOT NULL, -- such as camt.053
    entry_key text NOT NULL,
    entry     uuid NOT NULL REFERENCES bank_entries,
    PRIMARY KEY (entry_key, source),
    CONSTRAINT bank_entry_reported_once UNIQUE (entry, source)
);

-- What the columns of a bank's CSV export mean.
CREATE TABLE bank_layouts (
    header_key text        PRIMARY KEY,
    layout     jsonb       NOT NULL,
    saved_at   timestamptz NOT NULL, -- city clock
    saved_by   uuid        NOT NULL
);
