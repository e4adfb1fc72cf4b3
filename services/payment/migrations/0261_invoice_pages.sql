-- Pages of the processor on which a customer pays an invoice by card. Such a payment is a debt payment whose payer is a customer, so
-- it has the same refunds, disputes and comparison with the processor. Every stored row fits the constraint (NOT VALID).

ALTER TABLE checkout_sessions
    ALTER COLUMN rider DROP NOT NULL,
    ADD COLUMN customer uuid,
    ADD COLUMN invoice  uuid,
    ADD CONSTRAINT session_has_one_payer
        CHECK (CASE WHEN rider IS NULL THEN num_nonnulls(customer, invoice, amount_minor) = 3
                    ELSE num_nonnulls(customer, invoice) = 0 END) NOT VALID;
CREATE UNIQUE INDEX one_open_invoice_page ON checkout_sessions (invoice) WHERE invoice IS NOT NULL AND ended_at IS NULL;

-- As in 0021, with customers.
CREATE OR REPLACE FUNCTION debt_payment_story(of uuid) RETURNS TABLE (account text, posted numeric, pending numeric) LANGUAGE sql STABLE AS $$
    WITH s AS (
        SELECT *, coalesce('riders/' || rider, 'customers/' || customer) AS who_pays
        FROM checkout_sessions WHERE id = of AND payment IS NOT NULL),
    lines (account, posted, pending) AS (
        SELECT 'processor', -amount_minor, 0 FROM s
        UNION ALL SELECT who_pays, amount_minor, 0 FROM s
        -- refunds
        UNION ALL
        SELECT 'processor', CASE r.state WHEN 'DONE' THEN r.amount_minor ELSE 0 END,
               CASE WHEN r.state IN ('AWAITED', 'UNKNOWN') THEN r.amount_minor ELSE 0 END
        FROM s JOIN debt_refunds r ON r.debt_payment = s.id
        UNION ALL
        SELECT who_pays, 0, -r.amount_minor FROM s JOIN debt_refunds r ON r.debt_payment = s.id WHERE r.state IN ('AWAITED', 'UNKNOWN')
        UNION ALL
        SELECT 'platform:revenue', -r.amount_minor, 0 FROM s JOIN debt_refunds r ON r.debt_payment = s.id WHERE r.state = 'DONE'
        -- chargebacks
        UNION ALL
        SELECT 'processor', d.amount_minor, 0 FROM s JOIN debt_disputes d ON d.debt_payment = s.id WHERE d.state <> 'WON'
        UNION ALL
        SELECT 'processor:disputes', -d.amount_minor, 0 FROM s JOIN debt_disputes d ON d.debt_payment = s.id WHERE d.state = 'OPEN'
        UNION ALL
        SELECT 'platform:losses', -d.amount_minor, 0 FROM s JOIN debt_disputes d ON d.debt_payment = s.id WHERE d.state = 'LOST')
    SELECT account, sum(posted), sum(pending) FROM lines GROUP BY account HAVING sum(posted) <> 0 OR sum(pending) <> 0
$$;
