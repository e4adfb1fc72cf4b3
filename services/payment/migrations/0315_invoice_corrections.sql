-- A correction cancels an invoice with a credit note, and bills its lines again on a replacement. The rows of account_rides keep
-- their first invoice. Every stored row fits the constraints (NOT VALID).
ALTER TABLE invoices
    ADD COLUMN replaces uuid REFERENCES invoices,
    ADD CONSTRAINT only_invoices_replace CHECK (replaces IS NULL OR corrects IS NULL) NOT VALID;
CREATE UNIQUE INDEX invoice_replaced_once ON invoices (replaces) WHERE replaces IS NOT NULL;

-- A payment moves to a replacement as two rows that add up to zero. Their method is 'bank', which earlier versions can read.
ALTER TABLE invoice_payments ADD COLUMN is_moved boolean NOT NULL DEFAULT false;
