-- Trips that a customer pays by invoice.
ALTER TABLE trips
    -- A part of what was ordered.
    ADD COLUMN billing jsonb,  -- set exactly for the payment method ACCOUNT
    ADD COLUMN tax_bp integer; -- the rate of tax_minor, for the invoice

DO $$
DECLARE
    definition text := pg_get_triggerdef((SELECT oid FROM pg_trigger WHERE tgrelid = 'trips'::regclass AND tgname = 'guard_order'));
BEGIN
    DROP TRIGGER guard_order ON trips;
    EXECUTE replace(definition, ' booked_by,', ' booked_by, billing, tax_bp,');
END $$;

-- The guards change in these places only. A text that is not there stops the migration.
DO $do$
DECLARE
    change record;
    definition text;
BEGIN
    FOR change IN SELECT * FROM (VALUES
        ('guard_trip_order', 'NEW.booked_by,', 'NEW.booked_by, NEW.billing, NEW.tax_bp,'),
        ('guard_trip_order', 'OLD.booked_by,', 'OLD.booked_by, OLD.billing, OLD.tax_bp,'),
        -- A new quote can have another rate.
        ('guard_trip_order', 'OLD.tax_minor := NEW.tax_minor;', 'OLD.tax_minor := NEW.tax_minor; OLD.tax_bp := NEW.tax_bp;'),

        ('trip_is_sound', $$IN ('CARD', 'CASH', 'TERMINAL')$$, $$IN ('CARD', 'CASH', 'TERMINAL', 'ACCOUNT')$$),
        ('trip_is_sound', $$        WHEN NOT (
            t.start_code ~$$, $$        WHEN NOT (
            (t.payment_method = 'ACCOUNT') = (t.billing IS NOT NULL)
        ) THEN 'trips_billed_iff_on_account'
        WHEN NOT (
            t.start_code ~$$),

        -- The cost centre and the fields are erased with the account of the rider.
        ('guard_trip_erasure', 'cancel_note,journey,', 'cancel_note,billing,journey,'),
        ('guard_trip_erasure', 'OR EXISTS (SELECT FROM unnest(places, before)',
         $$OR (NEW.billing IS DISTINCT FROM OLD.billing AND NEW.billing IS DISTINCT FROM OLD.billing - 'cost_centre' - 'fields')
       OR EXISTS (SELECT FROM unnest(places, before)$$)
    ) AS changes (name, present, wanted) LOOP
        SELECT pg_get_functiondef(oid) INTO STRICT definition FROM pg_proc
            WHERE proname = change.name AND pronamespace = current_schema()::regnamespace;
        IF position(change.present IN definition) = 0 THEN
            RAISE EXCEPTION 'the function % does not contain %', change.name, change.present;
        END IF;
        EXECUTE replace(definition, change.present, change.wanted);
    END LOOP;
END $do$;
