-- Invoices are left out, because their rides count on their own days and with their vehicles. A replacement counts, because
-- it bills again what credit notes have subtracted.
, fees AS (
    SELECT r.*
    FROM asked, intents i JOIN receipt_parts r ON r.intent = i.id
    WHERE i.ended_as <> 'DRIVEN' AND i.charge_minor > 0
        AND r.city = asked.city AND r.currency = asked.currency AND r.issued_at >= since AND r.issued_at < until
), parts AS (
    SELECT s.tax_bp, s.method, s.plate, s.rides, s.gross_minor, s.tax_minor, false AS is_fee
    FROM asked, daily_sales s
    WHERE s.city = asked.city AND s.currency = asked.currency AND s.day BETWEEN first_day AND last_day
    UNION ALL
    -- Shortly after an upgrade, older receipts are not in the sums yet.
    SELECT r.tax_bp, r.method, r.plate, r.is_ride::integer, r.gross_minor, r.tax_minor, false
    FROM asked, receipt_parts r
    WHERE since < (SELECT summed_since FROM summed_sales)
        AND r.city = asked.city AND r.currency = asked.currency
        AND r.issued_at >= since AND r.issued_at < until AND r.issued_at < (SELECT summed_since FROM summed_sales)
    UNION ALL
    -- The sums have each fee as a ride with the method of its order, although nobody collects it in the car.
    SELECT tax_bp, method, plate, -is_ride::integer, -gross_minor, -tax_minor, false FROM fees
    UNION ALL
    SELECT tax_bp, 'CARD', plate, 0, gross_minor, tax_minor, true FROM fees
    UNION ALL
    SELECT d.tax_bp, d.method, d.plate, 0, d.gross_minor, d.tax_minor, false
    FROM asked, invoice_parts d
    WHERE d.city = asked.city AND d.currency = asked.currency AND d.issued_at >= since AND d.issued_at < until AND d.is_correction
    UNION ALL
    SELECT m.tax_bp, m.method, m.plate, -m.is_ride::integer, m.gross_minor, m.tax_minor, false
    FROM asked, moved_parts m
    WHERE m.city = asked.city AND m.currency = asked.currency AND m.moved_at >= since AND m.day BETWEEN first_day AND last_day
    UNION ALL
    SELECT part.tax_bp, 'ACCOUNT', r.plate, part.rides, part.gross_minor, part.tax_minor, r.ended_as <> 'DRIVEN'
    FROM asked, account_rides r, LATERAL (VALUES
        (r.tax_bp, (r.ended_as = 'DRIVEN')::integer, r.charge_minor - r.extras_minor, r.tax_minor),
        (0, 0, r.extras_minor, 0)
    ) AS part (tax_bp, rides, gross_minor, tax_minor)
    WHERE r.city = asked.city AND r.currency = asked.currency AND r.ended_at >= since AND r.ended_at < until
        AND r.charge_minor > 0 AND part.gross_minor <> 0
)
SELECT tax_bp, method, plate, is_fee, sum(rides)::bigint AS rides, sum(gross_minor)::bigint AS gross_minor, sum(tax_minor)::bigint AS tax_minor
FROM parts
GROUP BY tax_bp, method, plate, is_fee
-- A ride that was moved to an account leaves no empty row behind.
HAVING method = 'ACCOUNT' OR sum(rides) <> 0 OR sum(gross_minor) <> 0
ORDER BY tax_bp DESC, method, plate, is_fee
