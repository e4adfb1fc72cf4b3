-- Invoices, credit notes and reminders that wait to be sent to customers by e-mail. The times are machine time.
CREATE TABLE invoice_mails (
    event_id    uuid PRIMARY KEY,     -- also the id of the e-mail
    request     bytea NOT NULL,       -- hexcab.payment.v1.InvoiceMailRequested
    due_time    timestamptz NOT NULL, -- of the next attempt, or the end of a lease
    expire_time timestamptz NOT NULL,
    attempts    integer NOT NULL DEFAULT 0
);
CREATE INDEX invoice_mails_by_time ON invoice_mails (due_time);
