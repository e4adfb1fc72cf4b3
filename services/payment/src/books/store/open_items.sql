-- Credit notes and payments of later days do not count.
SELECT v.document #>> '{header,customer_number}' AS customer_number, v.customer_name, v.prefix, v.year, v.number,
       (v.issued_at AT TIME ZONE zone)::date AS issued_on, v.due_on, greatest(last_day - v.due_on, 0)::bigint AS days_overdue,
       v.total_minor, credited_minor, paid_minor
FROM asked, invoices v,
    LATERAL (SELECT coalesce(sum(c.total_minor), 0)::bigint AS credited_minor
             FROM invoices c WHERE c.corrects = v.id AND c.issued_at < until) AS credited,
    LATERAL (SELECT coalesce(sum(p.amount_minor), 0)::bigint AS paid_minor
             FROM invoice_payments p WHERE p.invoice = v.id AND p.paid_on <= last_day) AS paid
WHERE v.city = asked.city AND v.currency = asked.currency AND v.corrects IS NULL AND v.issued_at < until
    AND v.total_minor <> credited_minor + paid_minor
ORDER BY customer_number, v.issued_at, v.number
