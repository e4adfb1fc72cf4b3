-- The documents of the city in the order of their numbers.
SELECT (d.issued_at AT TIME ZONE zone)::date AS day, d.kind, d.prefix, d.year, d.number, d.plate,
       -- A fee without a ride is not collected in the car.
       CASE WHEN d.method IN ('CASH', 'TERMINAL') AND (d.prefix, d.year, d.number) IN (
           SELECT r.prefix, r.year, r.number FROM intents i JOIN receipts r ON r.intent = i.id
           WHERE i.ended_as <> 'DRIVEN' AND i.charge_minor > 0 AND r.issued_at IS NOT NULL)
       THEN 'CARD' ELSE d.method END AS method,
       d.customer_number, d.customer_name, d.tax_bp, d.gross_minor, d.tax_minor
FROM asked, document_parts d
WHERE d.city = asked.city AND d.currency = asked.currency AND d.issued_at >= since AND d.issued_at < until
ORDER BY d.prefix, d.year, d.number, d.tax_bp DESC
