-- Transfers are added up by day, and those of customers also by customer. Each payment of an invoice stays apart, and counts on the
-- day on which its money arrived. Payments are in the order in which they were recorded.
, posted AS (
    SELECT (t.at AT TIME ZONE zone)::date AS day, t.code::text, t.debit, t.credit, t.amount_minor, t.reference, NULL::uuid AS payment
    FROM asked, ledger.transfers t
    WHERE t.currency = asked.currency AND t.at >= since AND t.at < until AND t.kind IN ('posted', 'post_pending')
        AND t.code <> 'invoice_payment' AND NOT (t.code IN ('cash_collected', 'terminal_collected') AND t.debit LIKE 'customers/%')
    UNION ALL
    -- The customer of a moved ride is debited by their invoice. This takes back the payment of its receipt.
    SELECT (t.at AT TIME ZONE zone)::date, 'moved_ride', 'riders', t.credit, t.amount_minor, t.reference, NULL
    FROM asked, account_rides a JOIN ledger.transfers t ON t.reference = a.trip
    WHERE t.currency = asked.currency AND a.moved_at >= since AND a.moved_at < until
    UNION ALL
    SELECT p.paid_on, CASE WHEN p.is_moved THEN 'moved_payment' WHEN p.dispute IS NOT NULL THEN 'chargeback' ELSE t.code::text END,
           t.debit, t.credit, t.amount_minor, t.reference, p.id
    FROM asked, invoice_payments p JOIN ledger.transfers t ON t.reference = p.id
    WHERE t.currency = asked.currency AND p.paid_on BETWEEN first_day AND last_day AND t.code = 'invoice_payment'
), sums AS (
    SELECT t.day, t.code, split_part(t.debit, '/', 1) AS debit, split_part(t.credit, '/', 1) AS credit,
           coalesce(i.charge_minor > 0 AND (i.gets_receipt OR i.method = 'ACCOUNT'), false) AS has_document,
           CASE WHEN t.debit LIKE 'customers/%' THEN split_part(t.debit, '/', 2)::uuid
                WHEN t.credit LIKE 'customers/%' THEN split_part(t.credit, '/', 2)::uuid END AS customer,
           t.payment, sum(t.amount_minor)::bigint AS amount_minor
    FROM posted t LEFT JOIN intents i ON i.id = t.reference
    GROUP BY 1, 2, 3, 4, 5, 6, 7
)
SELECT s.day, s.code, s.debit, s.credit, s.has_document, s.amount_minor,
       coalesce(newest.document #>> '{header,customer_number}', '') AS customer_number, coalesce(newest.customer_name, '') AS customer_name,
       coalesce(paid.prefix, '') AS prefix, coalesce(paid.year, 0) AS year, coalesce(paid.number, 0) AS number
FROM sums s
LEFT JOIN invoice_payments p ON p.id = s.payment
LEFT JOIN invoices paid ON paid.id = p.invoice
LEFT JOIN LATERAL (
    SELECT document, customer_name FROM invoices WHERE customer = s.customer ORDER BY issued_at DESC, id DESC LIMIT 1
) AS newest ON true
ORDER BY p.created_at, p.id
