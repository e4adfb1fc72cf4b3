-- The quote of the trip that a change was priced from. It is beside `quotes`, whose rows every order writes.
CREATE TABLE changed_quotes (
    quote_id uuid PRIMARY KEY REFERENCES quotes ON DELETE CASCADE,
    former   uuid NOT NULL
);
