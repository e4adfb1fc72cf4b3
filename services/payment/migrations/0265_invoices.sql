-- Invoices to customers, their credit notes and payments, and the transfers in statements of the bank. Amounts include tax.

-- One counter for each prefix and calendar year in the city's time zone.
CREATE TABLE invoice_series (
    prefix  text        NOT NULL,
    year    integer     NOT NULL,
    last    bigint      NOT NULL,
    last_at timestamptz NOT NULL, -- when the newest document was issued, so that numbers and times have the same order
    PRIMARY KEY (prefix, year)
);

-- The ledger's transfers of a row have its id as their reference.
CREATE TABLE invoices (
    id            uuid        PRIMARY KEY,
    corrects      uuid        REFERENCES invoices, -- of a credit note: its invoice
    customer      uuid        NOT NULL,
    customer_name text        NOT NULL,
    city          text        NOT NULL,
    time_zone     text        NOT NULL,
    prefix        text        NOT NULL,
    year          integer     NOT NULL,
    number        bigint      NOT NULL,
    issued_at     timestamptz NOT NULL, -- city clock
    due_on        date,                 -- in time_zone; a credit note has none
    currency      text        NOT NULL,
    total_minor   bigint      NOT NULL, -- also positive for a credit note
    tax_minor     bigint      NOT NULL,
    reason        text        NOT NULL, -- of a credit note
    operator      uuid,                 -- who asked for it; none at the end of a period
    page_key      text        NOT NULL CONSTRAINT one_invoice_per_page UNIQUE,
    document      jsonb       NOT NULL,
    CONSTRAINT one_invoice_per_number UNIQUE (prefix, year, number),
    CONSTRAINT invoice_in_its_year CHECK (year = extract(year FROM issued_at AT TIME ZONE time_zone)),
    CONSTRAINT only_invoices_are_due CHECK (num_nonnulls(corrects, due_on) = 1),
    CONSTRAINT invoice_amounts_fit CHECK (total_minor > 0 AND tax_minor BETWEEN 0 AND total_minor)
);
CREATE INDEX invoices_by_time ON invoices (issued_at, id);
CREATE INDEX invoices_of_customer ON invoices (customer, issued_at, id);
CREATE INDEX credit_notes_of_invoice ON invoices (corrects) WHERE corrects IS NOT NULL;
ALTER TABLE account_rides ADD FOREIGN KEY (invoice) REFERENCES invoices;

-- What changes about an invoice. Credit notes have no row.
CREATE TABLE invoice_balances (
    invoice    uuid     PRIMARY KEY REFERENCES invoices,
    open_minor bigint   NOT NULL, -- the total less credit notes and payments; negative if the customer has paid too much
    reminders  smallint NOT NULL DEFAULT 0,
    remind_at  timestamptz        -- city clock; none after the last reminder
);
CREATE INDEX open_invoices ON invoice_balances (remind_at) WHERE open_minor <> 0;

-- The part of a ride that a credit note gives back.
CREATE TABLE credited_rides (
    credit_note  uuid   NOT NULL REFERENCES invoices,
    trip         uuid   NOT NULL,
    amount_minor bigint NOT NULL CONSTRAINT credit_is_positive CHECK (amount_minor > 0),
    PRIMARY KEY (credit_note, trip)
);

-- The incoming transfers of imported statements.
CREATE TABLE bank_entries (
    id               uuid        PRIMARY KEY,
    entry_key        text        NOT NULL CONSTRAINT bank_entry_once UNIQUE, -- the same in every statement that has the transfer
    booked_on        date        NOT NULL,
    currency         text        NOT NULL,
    amount_minor     bigint      NOT NULL,
    payer            text        NOT NULL,
    remittance       text        NOT NULL,
    imported_at      timestamptz NOT NULL, -- city clock
    imported_by      uuid        NOT NULL,
    unassigned_minor bigint      NOT NULL, -- the part that pays no invoice
    dismissed_by     uuid,                 -- the operator who said that this part pays none
    CONSTRAINT bank_entry_used_once CHECK (unassigned_minor BETWEEN 0 AND amount_minor)
);
CREATE INDEX bank_entries_by_time ON bank_entries (imported_at, id);
CREATE INDEX unmatched_bank_entries ON bank_entries (imported_at, id) WHERE unassigned_minor > 0 AND dismissed_by IS NULL;

-- The ledger's transfer of a row has its id as its reference.
CREATE TABLE invoice_payments (
    id           uuid        PRIMARY KEY,
    invoice      uuid        NOT NULL REFERENCES invoice_balances,
    amount_minor bigint      NOT NULL CONSTRAINT invoice_payment_has_an_amount CHECK (amount_minor <> 0), -- negative if paid back
    method       text        NOT NULL CONSTRAINT invoice_payment_method_known CHECK (method IN ('bank', 'card')),
    bank_entry   uuid        REFERENCES bank_entries,
    note         text        NOT NULL,
    operator     uuid,
    paid_on      date        NOT NULL, -- when the money arrived, in the invoice's time zone; the books have this day
    created_at   timestamptz NOT NULL  -- city clock; the ledger has this time
);
CREATE INDEX payments_of_invoice ON invoice_payments (invoice);
CREATE INDEX invoice_payments_by_day ON invoice_payments (paid_on);
CREATE INDEX payments_of_bank_entry ON invoice_payments (bank_entry) WHERE bank_entry IS NOT NULL;

CREATE TRIGGER invoices_are_final BEFORE UPDATE OR DELETE OR TRUNCATE ON invoices
    FOR EACH STATEMENT EXECUTE FUNCTION are_kept('invoices_final');
CREATE TRIGGER credited_rides_are_final BEFORE UPDATE OR DELETE OR TRUNCATE ON credited_rides
    FOR EACH STATEMENT EXECUTE FUNCTION are_kept('credited_rides_final');
CREATE TRIGGER invoice_payments_are_final BEFORE UPDATE OR DELETE OR TRUNCATE ON invoice_payments
    FOR EACH STATEMENT EXECUTE FUNCTION are_kept('invoice_payments_final');

-- The two triggers below run at commit. Together they make sure that the numbers of a series are 1 to `last`.
CREATE FUNCTION invoice_series_have_no_gaps() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    before bigint := CASE TG_OP WHEN 'INSERT' THEN 0 ELSE OLD.last END;
    issued bigint;
BEGIN
    SELECT count(*) INTO issued FROM invoices
    WHERE prefix = NEW.prefix AND year = NEW.year AND number > before AND number <= NEW.last;
    IF issued <> NEW.last - before THEN
        PERFORM refuse('invoice_series_without_gaps',
                       format('series %s-%s counts from %s to %s, but has %s documents for it', NEW.prefix, NEW.year, before, NEW.last, issued));
    END IF;
    RETURN NULL;
END $$;
CREATE CONSTRAINT TRIGGER invoice_series_have_no_gaps AFTER INSERT OR UPDATE ON invoice_series
    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION invoice_series_have_no_gaps();

CREATE FUNCTION invoice_numbers_are_counted() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NEW.number < 1
        OR NOT EXISTS (SELECT FROM invoice_series WHERE prefix = NEW.prefix AND year = NEW.year AND last >= NEW.number)
    THEN
        PERFORM refuse('invoice_number_counted', format('number %s of invoice %s was not counted', NEW.number, NEW.id));
    END IF;
    RETURN NULL;
END $$;
CREATE CONSTRAINT TRIGGER invoice_numbers_are_counted AFTER INSERT ON invoices
    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION invoice_numbers_are_counted();

-- Runs at commit, for the invoice in the column that the argument names.
CREATE FUNCTION open_amounts_agree() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    changed  uuid := to_jsonb(NEW) ->> TG_ARGV[0];
    expected bigint;
BEGIN
    SELECT total_minor - (SELECT coalesce(sum(total_minor), 0) FROM invoices WHERE corrects = changed)
                       - (SELECT coalesce(sum(amount_minor), 0) FROM invoice_payments WHERE invoice = changed)
    INTO expected FROM invoices WHERE id = changed;
    IF expected IS DISTINCT FROM (SELECT open_minor FROM invoice_balances WHERE invoice = changed) THEN
        PERFORM refuse('open_amount_agrees', format('%s of invoice %s is open, but its balance says otherwise', expected, changed));
    END IF;
    RETURN NULL;
END $$;
CREATE CONSTRAINT TRIGGER open_amounts_agree AFTER INSERT OR UPDATE OF open_minor ON invoice_balances
    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION open_amounts_agree('invoice');
CREATE CONSTRAINT TRIGGER open_amounts_agree AFTER INSERT ON invoice_payments
    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION open_amounts_agree('invoice');
CREATE CONSTRAINT TRIGGER open_amounts_agree AFTER INSERT ON invoices
    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.corrects IS NOT NULL) EXECUTE FUNCTION open_amounts_agree('corrects');
