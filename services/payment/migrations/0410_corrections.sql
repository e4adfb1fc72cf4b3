-- A trip that gets another way to pay keeps the intent of its released hold, beside the one that pays.
ALTER TABLE intents
    ADD COLUMN is_superseded boolean NOT NULL DEFAULT false,
    ADD COLUMN is_corrected  boolean NOT NULL DEFAULT false,
    ADD CONSTRAINT superseded_intent_is_free CHECK (NOT is_superseded OR charge_minor IS NOT DISTINCT FROM 0) NOT VALID,
    DROP CONSTRAINT one_intent_per_trip;
-- One index serves both the guard and every search by trip.
CREATE UNIQUE INDEX one_intent_per_trip ON intents (trip, (CASE WHEN is_superseded THEN id END)) NULLS NOT DISTINCT;

-- Each row has how a trip was settled before and after a correction. The ledger gets the difference.
CREATE TABLE corrections (
    id                    uuid        PRIMARY KEY,
    intent                uuid        NOT NULL REFERENCES intents,
    number                integer     NOT NULL,
    former_charge_minor   bigint      NOT NULL,
    former_tax_minor      bigint      NOT NULL,
    former_driver         uuid,
    former_due_minor      bigint      NOT NULL,
    former_cash_minor     bigint      NOT NULL,
    former_terminal_minor bigint      NOT NULL,
    charge_minor          bigint      NOT NULL,
    tax_minor             bigint      NOT NULL,
    driver                uuid,
    due_minor             bigint      NOT NULL,
    cash_minor            bigint      NOT NULL,
    terminal_minor        bigint      NOT NULL,
    refunded_minor        bigint      NOT NULL,
    operator              uuid,
    note                  text        NOT NULL,
    created_at            timestamptz NOT NULL,
    CONSTRAINT corrections_are_in_order UNIQUE (intent, number),
    CONSTRAINT correction_is_sound CHECK (
        least(cash_minor, terminal_minor, refunded_minor) >= 0
        AND cash_minor + terminal_minor + refunded_minor <= charge_minor
        AND (driver IS NOT NULL OR (due_minor, cash_minor) = (0, 0)))
);
CREATE TRIGGER corrections_are_final BEFORE DELETE OR UPDATE OR TRUNCATE ON corrections
    FOR EACH STATEMENT EXECUTE FUNCTION are_kept('corrections_final');
CREATE CONSTRAINT TRIGGER corrections_agree AFTER INSERT ON corrections DEFERRABLE INITIALLY DEFERRED
    FOR EACH ROW EXECUTE FUNCTION parts_agree();

-- A correction has a credit note or debit note like a refund, so `refund` names either.
ALTER TABLE receipts DROP CONSTRAINT receipts_refund_fkey;

DO $do$
DECLARE
    change     record;
    definition text;
BEGIN
    FOR change IN SELECT * FROM (VALUES
        ('intent_story', $$-- chargebacks$$, $$UNION ALL SELECT line.* FROM corrections c CROSS JOIN LATERAL (VALUES
            (i.state <> 'BILLED', who_pays, c.former_charge_minor - c.charge_minor, 0),
            (true, who_pays, c.cash_minor + c.terminal_minor - c.former_cash_minor - c.former_terminal_minor, 0),
            (true, 'drivers/' || c.former_driver, c.former_cash_minor - c.former_due_minor, 0),
            (true, 'drivers/' || c.driver, c.due_minor - c.cash_minor, 0),
            (true, 'terminal', c.former_terminal_minor - c.terminal_minor, 0),
            (true, 'platform:tax', c.tax_minor - c.former_tax_minor, 0),
            (true, 'platform:revenue',
                c.charge_minor - c.due_minor - c.tax_minor - c.former_charge_minor + c.former_due_minor + c.former_tax_minor, 0)
        ) line WHERE c.intent = of
        $$),
        ('account_rides_are_final', $$IF (NEW.trip, NEW.customer,$$, $$IF OLD.invoice IS NULL AND OLD.ended_at IS NOT NULL AND NEW.invoice IS NULL AND EXISTS (
        SELECT FROM intents i JOIN corrections c ON c.intent = i.id
        WHERE i.trip = NEW.trip AND (c.charge_minor, c.tax_minor) = (NEW.charge_minor, NEW.tax_minor))
    THEN
        may_change := may_change || '{ended_as,distance_m,tax_bp,charge_minor,tax_minor,driver,charged_at}'::text[];
    END IF;
    $$)) AS changes (name, present, added) LOOP
        SELECT pg_get_functiondef(oid) INTO STRICT definition FROM pg_proc
        WHERE proname = change.name AND pronamespace = current_schema()::regnamespace;
        IF position(change.present IN definition) = 0 THEN
            RAISE EXCEPTION 'the function % does not contain %', change.name, change.present;
        END IF;
        EXECUTE replace(definition, change.present, change.added || change.present);
    END LOOP;
END $do$;
