-- The documents of the city in the order of their numbers.
SELECT (d.issued_at AT TIME ZONE zone)::date AS day, d.kind, d.prefix, d.year, d.number, d.method, d.plate,
       d.customer_number, d.customer_name, d.tax_bp, d.gross_minor, d.tax_minor
FROM asked, document_parts d
WHERE d.city = asked.city AND d.currency = asked.currency AND d.issued_at >= since AND d.issued_at < until
ORDER BY d.prefix, d.year, d.number, d.tax_bp DESC
