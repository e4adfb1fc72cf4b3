-- Invoices are left out, because their rides count on their own days and with their vehicles. A replacement counts, because
-- it bills again what credit notes have subtracted.
, parts AS (
    SELECT d.tax_bp, d.method, d.plate, d.is_ride, d.gross_minor, d.tax_minor
    FROM asked, document_parts d
    WHERE d.city = asked.city AND d.currency = asked.currency AND d.issued_at >= since AND d.issued_at < until
        AND (d.kind <> 'invoice' OR (d.prefix, d.year, d.number) IN (SELECT prefix, year, number FROM invoices WHERE replaces IS NOT NULL))
    UNION ALL
    SELECT part.tax_bp, 'ACCOUNT', r.plate, part.is_ride, part.gross_minor, part.tax_minor
    FROM asked, account_rides r, LATERAL (VALUES
        (r.tax_bp, true, r.charge_minor - r.extras_minor, r.tax_minor),
        (0, false, r.extras_minor, 0)
    ) AS part (tax_bp, is_ride, gross_minor, tax_minor)
    WHERE r.city = asked.city AND r.currency = asked.currency AND r.ended_at >= since AND r.ended_at < until
        AND r.charge_minor > 0 AND part.gross_minor <> 0
)
SELECT tax_bp, method, plate, count(*) FILTER (WHERE is_ride) AS rides,
       sum(gross_minor)::bigint AS gross_minor, sum(tax_minor)::bigint AS tax_minor
FROM parts
GROUP BY tax_bp, method, plate
ORDER BY tax_bp DESC, method, plate
