-- A ride that was recorded as paid in the car can be moved to an account. Its intent and its receipt stay as they are: a transfer
-- with the trip as its reference corrects the ledger, and the books take the receipt's sale back.
ALTER TABLE account_rides
    ADD COLUMN moved_at timestamptz, -- city clock
    ADD COLUMN moved_by uuid;        -- the operator
CREATE INDEX moved_account_rides ON account_rides (moved_at) WHERE moved_at IS NOT NULL;

-- The receipts of moved rides, with the opposite sign.
CREATE VIEW moved_parts AS
SELECT a.moved_at, p.prefix, p.year, p.number, p.day, p.city, p.currency, p.method, p.plate, p.tax_bp,
       -p.gross_minor AS gross_minor, -p.tax_minor AS tax_minor, p.is_ride
FROM account_rides a JOIN intents i USING (trip) JOIN receipt_parts p ON p.intent = i.id AND p.kind = 'receipt'
WHERE a.moved_at IS NOT NULL;

CREATE OR REPLACE VIEW document_parts AS
SELECT kind, prefix, year, number, issued_at, city, currency, method, plate, '' AS customer_number, '' AS customer_name,
       tax_bp, gross_minor, tax_minor, is_ride
FROM receipt_parts
UNION ALL
SELECT kind, prefix, year, number, issued_at, city, currency, method, plate, customer_number, customer_name,
       tax_bp, gross_minor, tax_minor, false
FROM invoice_parts
UNION ALL
SELECT 'moved_receipt', prefix, year, number, moved_at, city, currency, method, plate, '', '', tax_bp, gross_minor, tax_minor, false
FROM moved_parts;
