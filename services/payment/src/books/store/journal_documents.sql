-- Receipts are added up by day. Each invoice stays apart, because its payment refers to its number.
, sums AS (
    SELECT (d.issued_at AT TIME ZONE zone)::date AS day, d.kind, d.prefix, d.year, min(d.number) AS number, max(d.number) AS last_number,
           d.customer_number, d.customer_name, d.tax_bp, sum(d.gross_minor)::bigint AS gross_minor, sum(d.tax_minor)::bigint AS tax_minor
    FROM asked, document_parts d
    WHERE d.currency = asked.currency AND d.issued_at >= since AND d.issued_at < until
    GROUP BY 1, d.kind, d.prefix, d.year, d.customer_number, d.customer_name, d.tax_bp, CASE WHEN d.method = 'ACCOUNT' THEN d.number END
)
SELECT s.*, v.document #>> '{header,kind,invoice_number}' AS credited_invoice,
       -- A credit note and a replacement count on the day of their issue, so a correction moves no VAT to another month.
       CASE WHEN v.corrects IS NULL AND v.replaces IS NULL THEN (v.document #>> '{header,period,last_day}')::date END AS service_day
FROM sums s
LEFT JOIN invoices v ON s.kind IN ('invoice', 'credit_note') AND (v.prefix, v.year, v.number) = (s.prefix, s.year, s.number)
ORDER BY s.day, s.prefix, s.number, s.tax_bp DESC
