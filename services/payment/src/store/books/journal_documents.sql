-- Receipts are added up by day. Each invoice stays apart, because its payment refers to its number.
SELECT (d.issued_at AT TIME ZONE zone)::date AS day, d.kind, d.prefix, d.year, min(d.number) AS number, max(d.number) AS last_number,
       d.customer_number, d.customer_name, d.tax_bp, sum(d.gross_minor)::bigint AS gross_minor, sum(d.tax_minor)::bigint AS tax_minor
FROM asked, document_parts d
WHERE d.currency = asked.currency AND d.issued_at >= since AND d.issued_at < until
GROUP BY 1, d.kind, d.prefix, d.year, d.customer_number, d.customer_name, d.tax_bp, CASE WHEN d.method = 'ACCOUNT' THEN d.number END
ORDER BY day, d.prefix, number, d.tax_bp DESC
