-- What the reports and files for the bookkeeper read.
CREATE INDEX receipts_by_time ON receipts (issued_at) WHERE issued_at IS NOT NULL;
CREATE INDEX account_rides_by_time ON account_rides (city, ended_at) WHERE charge_minor > 0;

-- The receipts, invoices and their corrections, with a row for each VAT rate. The amounts of a credit note are negative.
CREATE VIEW document_parts AS
SELECT CASE WHEN r.refund IS NULL THEN 'receipt' WHEN r.is_debit_note THEN 'debit_note' ELSE 'refund' END AS kind,
       r.prefix, r.year, r.number, r.issued_at,
       r.document ->> 'city' AS city, i.currency, i.method,
       coalesce(coalesce(r.route, (SELECT o.route FROM receipts o WHERE r.refund IS NOT NULL AND o.intent = r.intent AND o.refund IS NULL))
                #>> '{driver,plate}', '') AS plate,
       '' AS customer_number, '' AS customer_name,
       part.tax_bp, part.gross_minor, part.tax_minor,
       part.is_fare AND r.refund IS NULL AS is_ride
FROM receipts r
JOIN intents i ON i.id = r.intent
CROSS JOIN LATERAL (
    SELECT (r.document #>> '{total,minor}')::bigint AS total_minor,
           coalesce(r.document #>> '{taxed,minor}', r.document #>> '{total,minor}')::bigint AS taxed_minor
) AS sums
CROSS JOIN LATERAL (VALUES
    ((r.document ->> 'tax_rate')::integer, sums.taxed_minor, (r.document #>> '{tax,minor}')::bigint, true),
    (0, sums.total_minor - sums.taxed_minor, 0, false)
) AS part (tax_bp, gross_minor, tax_minor, is_fare)
WHERE r.issued_at IS NOT NULL AND part.gross_minor <> 0
UNION ALL
SELECT CASE WHEN v.corrects IS NULL THEN 'invoice' ELSE 'credit_note' END,
       v.prefix, v.year, v.number, v.issued_at,
       v.city, v.currency, 'ACCOUNT', '',
       v.document #>> '{header,customer_number}', v.customer_name,
       part.rate, direction.sign * part.gross_minor, direction.sign * part.tax_minor,
       false
FROM invoices v
CROSS JOIN LATERAL (SELECT CASE WHEN v.corrects IS NULL THEN 1 ELSE -1 END AS sign) AS direction
CROSS JOIN LATERAL jsonb_to_recordset(v.document -> 'rates') AS part (rate integer, gross_minor bigint, tax_minor bigint)
WHERE part.gross_minor <> 0;
