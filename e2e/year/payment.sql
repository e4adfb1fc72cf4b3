-- The first 99 copies add their riders' cards.
CALL pg_temp.copy_rows('customers', '{}', 'c.k < 100');
CALL pg_temp.copy_rows('cards', '{"id": "pg_temp.copy_id(@, c.riders)"}', 'c.k < 100');

CALL pg_temp.copy_rows('intents');
CALL pg_temp.copy_rows('work', '{}', $$c.age < '31 days' OR t.ordinal > 3 OR t.intent IN (SELECT id FROM intents WHERE method <> 'CARD')$$);
CALL pg_temp.copy_rows('extras');
CALL pg_temp.copy_rows('refunds');
CALL pg_temp.copy_rows('confirmations');
CALL pg_temp.copy_rows('requests');
CALL pg_temp.copy_rows('webhook_events', '{"id": "pg_temp.copy_key(@, c.k)"}', $$c.age < '31 days'$$);

-- Each copy continues the numbers of its year.
SELECT count(*) AS receipts FROM receipts \gset
SELECT count(*) AS invoices FROM invoices \gset
\set year 'extract(year FROM now() - c.age)'
CALL pg_temp.copy_rows('receipts', jsonb_build_object('year', :'year', 'number', '@ + c.earlier_in_year * ' || :receipts));
TRUNCATE receipt_series;
INSERT INTO receipt_series SELECT prefix, year, max(number), max(issued_at) FROM receipts GROUP BY prefix, year;

CREATE TEMP TABLE billed AS SELECT trip FROM account_rides;
CREATE FUNCTION pg_temp.copy_invoice(document jsonb, ms bigint) RETURNS jsonb LANGUAGE plpgsql AS $$
DECLARE
    copy text := document;
    trip uuid;
BEGIN
    FOR trip IN TABLE billed LOOP
        copy := replace(copy, trip::text, pg_temp.copy_id(trip, ms)::text);
    END LOOP;
    RETURN copy;
END $$;
CALL pg_temp.copy_rows('invoices', jsonb_build_object('year', :'year', 'number', '@ + c.earlier_in_year * ' || :invoices,
                                                      'document', 'pg_temp.copy_invoice(@, c.ms)'));
TRUNCATE invoice_series;
INSERT INTO invoice_series SELECT prefix, year, max(number), max(issued_at) FROM invoices GROUP BY prefix, year;
CALL pg_temp.copy_rows('account_rides');
CALL pg_temp.copy_rows('credit_reservations');
CALL pg_temp.copy_rows('invoice_balances');
CALL pg_temp.copy_rows('invoice_payments');

SELECT sum(prepare_months('ledger.entries', now() - age - interval '2 days')) AS created FROM copies \gset
CALL pg_temp.copy_rows('ledger.transfers');
CALL pg_temp.copy_rows('ledger.entries', '{"seq": "@ - c.k * 1000000::bigint"}');
TRUNCATE ledger.balances;
INSERT INTO ledger.balances (account, currency, debits_posted, credits_posted, debits_pending, credits_pending) TABLE ledger.entered;

CALL pg_temp.copy_events('outbox');
CALL pg_temp.copy_events('inbox');

-- As after an upgrade, payment sums the receipts at its next start.
DO $$
BEGIN
    IF to_regclass('daily_sales') IS NOT NULL THEN
        TRUNCATE daily_sales;
        UPDATE summed_sales SET summed_since = (SELECT max(issued_at) + interval '1 microsecond' FROM receipts);
    END IF;
END $$;
