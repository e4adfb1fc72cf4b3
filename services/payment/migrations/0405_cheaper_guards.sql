-- PostgreSQL parses every CHECK again for each statement, and a function in PL/pgSQL once per session (ADR 11). Like a
-- CHECK, a rule holds when its result is NULL.
CREATE FUNCTION intent_is_sound(i intents) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    is_captured constant boolean := i.state IN ('CAPTURED', 'PARTLY_REFUNDED', 'REFUNDED');
    broken      constant text := CASE false
        WHEN i.amount_minor >= 0
            THEN 'intent_amount_not_negative'
        WHEN CASE WHEN is_captured THEN i.captured_minor BETWEEN 1 AND i.held_minor ELSE i.captured_minor = 0 END
            THEN 'intent_captured_within_hold'
        WHEN i.currency ~ '^[A-Z]{3}$'
            THEN 'intent_currency_iso'
        WHEN (i.state IN ('DECLINED', 'CAPTURE_FAILED')) = (i.decline_code IS NOT NULL)
            THEN 'intent_declined_has_code'
        WHEN i.ended_as IN ('DRIVEN', 'CANCELLED', 'NO_SHOW')
            THEN 'intent_ending_known'
        WHEN num_nonnulls(i.ended_as, i.ended_at, i.charge_minor, i.driver_due_minor, i.tax_minor) IN (0, 5)
             AND (i.ended_as IS NOT NULL OR i.driver IS NULL)
             AND i.charge_minor >= 0 AND i.driver_due_minor >= 0 AND i.tax_minor BETWEEN 0 AND i.charge_minor
             AND (i.driver IS NOT NULL OR (i.ended_as IS DISTINCT FROM 'DRIVEN' AND coalesce(i.driver_due_minor, 0) = 0))
            THEN 'intent_ending_whole'
        WHEN i.extras_minor >= 0
            THEN 'intent_extras_not_negative'
        WHEN (i.held_minor > 0) = (i.processor_id IS NOT NULL) AND i.held_minor >= 0 AND CASE
                 WHEN is_captured OR i.state IN ('HELD', 'CAPTURE_FAILED') OR i.asked IN ('raise', 'capture', 'void')
                     THEN i.processor_id IS NOT NULL
                 ELSE i.state = 'VOIDED' OR i.processor_id IS NULL END
            THEN 'intent_held_has_processor_id'
        WHEN i.method IN ('CARD', 'CASH', 'TERMINAL', 'ACCOUNT')
            THEN 'intent_method_known'
        WHEN i.raise_minor >= 0
            THEN 'intent_raise_not_negative'
        WHEN CASE i.state
                 WHEN 'PARTLY_REFUNDED' THEN i.refunded_minor BETWEEN 1 AND i.captured_minor + i.rest_minor - 1
                 WHEN 'REFUNDED' THEN i.refunded_minor = i.captured_minor + i.rest_minor
                 ELSE i.refunded_minor = 0 END
            THEN 'intent_refunded_within_taken'
        WHEN CASE
                 WHEN is_captured THEN i.captured_minor = least(i.charge_minor, i.held_minor)
                     AND i.charge_minor IS NOT NULL AND 0 IN (i.rest_minor, i.owed_minor)
                     AND i.rest_minor IN (0, i.charge_minor - i.captured_minor)
                     AND i.owed_minor IN (0, i.charge_minor - i.captured_minor)
                 WHEN i.rest_minor <> 0 THEN false
                 WHEN i.state IN ('CAPTURE_FAILED', 'OWED') THEN i.charge_minor > 0 AND i.owed_minor = i.charge_minor
                 WHEN i.state = 'DECLINED' THEN i.owed_minor IS NULL OR i.owed_minor = i.charge_minor
                 WHEN i.owed_minor IS NOT NULL THEN false
                 WHEN i.state IN ('CASH_COLLECTED', 'TERMINAL_COLLECTED') THEN i.ended_as = 'DRIVEN' AND i.charge_minor > 0
                 WHEN i.state = 'BILLED' THEN i.charge_minor > 0
                 WHEN i.state = 'VOIDED' THEN i.charge_minor = 0
                 ELSE true END IS TRUE
            THEN 'intent_settled_as_charged'
        WHEN CASE
                 WHEN i.state IN ('AWAITS_CASH', 'CASH_COLLECTED') THEN i.method = 'CASH'
                 WHEN i.state IN ('AWAITS_TERMINAL', 'TERMINAL_COLLECTED') THEN i.method = 'TERMINAL'
                 WHEN i.state IN ('AWAITS_BILLING', 'BILLED') THEN i.method = 'ACCOUNT'
                 WHEN i.state = 'OWED' THEN i.method IN ('CASH', 'TERMINAL')
                 ELSE i.state = 'VOIDED' OR i.method = 'CARD' END
            THEN 'intent_state_fits_method'
        WHEN is_captured OR i.state IN ('REQUIRES_HOLD', 'HELD', 'UNKNOWN', 'CAPTURE_FAILED', 'VOIDED', 'DECLINED', 'AWAITS_CASH',
                                        'CASH_COLLECTED', 'AWAITS_TERMINAL', 'TERMINAL_COLLECTED', 'OWED', 'AWAITS_BILLING', 'BILLED')
            THEN 'intent_state_known'
        WHEN (i.state = 'UNKNOWN') = (i.asked IS NOT NULL) AND i.asked IN ('hold', 'raise', 'capture', 'void')
            THEN 'intent_unknown_says_what'
        END;
BEGIN
    IF broken IS NOT NULL THEN
        PERFORM refuse(broken, format('intent %s violates the rule %s', i.id, broken));
    END IF;
    RETURN true;
END $$;

-- The existing rows have passed the same rules.
ALTER TABLE intents
    ADD CONSTRAINT intents_are_sound CHECK (intent_is_sound(intents)) NOT VALID,
    DROP CONSTRAINT intent_amount_not_negative,
    DROP CONSTRAINT intent_captured_within_hold,
    DROP CONSTRAINT intent_currency_iso,
    DROP CONSTRAINT intent_declined_has_code,
    DROP CONSTRAINT intent_ending_known,
    DROP CONSTRAINT intent_ending_whole,
    DROP CONSTRAINT intent_extras_not_negative,
    DROP CONSTRAINT intent_held_has_processor_id,
    DROP CONSTRAINT intent_method_known,
    DROP CONSTRAINT intent_raise_not_negative,
    DROP CONSTRAINT intent_refunded_within_taken,
    DROP CONSTRAINT intent_settled_as_charged,
    DROP CONSTRAINT intent_state_fits_method,
    DROP CONSTRAINT intent_state_known,
    DROP CONSTRAINT intent_unknown_says_what;

-- What each account has received for a trip, by the rows of its intent: credits minus debits. Every commit that changes the
-- intent runs this. It reads each table once, and PostgreSQL sets up a list of VALUES only when that table has a row.
CREATE OR REPLACE FUNCTION intent_story(of uuid) RETURNS TABLE (account text, posted numeric, pending numeric) LANGUAGE sql STABLE AS $$
    WITH i AS MATERIALIZED (
        SELECT trip, method, state, captured_minor, charge_minor, driver_due_minor, tax_minor,
               'riders/' || rider AS who_pays, 'drivers/' || driver AS who_drove,
               CASE WHEN method = 'CARD' AND state IN ('REQUIRES_HOLD', 'HELD', 'UNKNOWN') THEN amount_minor + raise_minor ELSE 0 END AS promised,
               state IN ('CAPTURED', 'PARTLY_REFUNDED', 'REFUNDED', 'CAPTURE_FAILED', 'VOIDED', 'CASH_COLLECTED', 'TERMINAL_COLLECTED', 'OWED', 'BILLED')
                   OR (state = 'DECLINED' AND owed_minor IS NOT NULL) AS settled,
               state IN ('CASH_COLLECTED', 'TERMINAL_COLLECTED') AS paid_in_car
        FROM intents WHERE id = of)
    SELECT account, sum(posted), sum(pending) FROM i CROSS JOIN LATERAL (
        VALUES
            -- the hold, and what was captured of it
            (true, 'processor', -captured_minor, -promised),
            (true, who_pays, captured_minor, promised),
            -- whose the charge is, whoever owes it
            (settled, who_pays, -charge_minor, 0),
            (settled, who_drove, driver_due_minor, 0),
            (settled, 'platform:tax', tax_minor, 0),
            (settled, 'platform:revenue', charge_minor - driver_due_minor - tax_minor, 0),
            -- the driver has the cash, or the provider of the terminal has the money
            (paid_in_car, CASE method WHEN 'CASH' THEN who_drove ELSE 'terminal' END, -charge_minor, 0),
            (paid_in_car OR state = 'BILLED', who_pays, charge_minor, 0)
        -- the customer owes it; the amount is that of the row which goes on the invoice
        UNION ALL SELECT true, 'customers/' || a.customer, -a.charge_minor, 0
        FROM account_rides a WHERE i.state = 'BILLED' AND a.trip = i.trip
        -- charges beside the hold
        UNION ALL SELECT line.* FROM extras x CROSS JOIN LATERAL (VALUES
            (x.state IN ('AWAITED', 'UNKNOWN'), 'processor', 0, -x.amount_minor),
            (x.state IN ('AWAITED', 'UNKNOWN'), who_pays, 0, x.amount_minor),
            (x.state = 'DONE', 'processor', -x.amount_minor, 0),
            (x.state = 'DONE', CASE x.kind WHEN 'REST' THEN who_pays WHEN 'TIP' THEN 'drivers/' || x.driver END, x.amount_minor, 0)
        ) line WHERE x.intent = of
        UNION ALL SELECT line.* FROM refunds r CROSS JOIN LATERAL (VALUES
            (r.state IN ('AWAITED', 'UNKNOWN'), 'processor', 0, r.amount_minor),
            (r.state IN ('AWAITED', 'UNKNOWN'), who_pays, 0, -r.amount_minor),
            (r.state = 'DONE', 'processor', r.amount_minor, 0),
            (r.state = 'DONE', who_drove, -r.driver_minor, 0),
            (r.state = 'DONE', 'platform:tax', -r.tax_minor, 0),
            (r.state = 'DONE', 'platform:revenue', r.driver_minor + r.tax_minor - r.amount_minor, 0)
        ) line WHERE r.intent = of
        -- chargebacks
        UNION ALL SELECT line.* FROM disputes d CROSS JOIN LATERAL (VALUES
            (d.state <> 'WON', 'processor', d.amount_minor, 0),
            (d.state = 'OPEN', 'processor:disputes', -d.amount_minor, 0),
            (d.state = 'LOST', 'platform:losses', -d.amount_minor, 0)
        ) line WHERE d.intent = of
    ) AS lines (applies, account, posted, pending)
    WHERE applies AND account IS NOT NULL GROUP BY account
    HAVING sum(posted) <> 0 OR sum(pending) <> 0
$$;
