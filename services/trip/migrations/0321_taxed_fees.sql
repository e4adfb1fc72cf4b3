-- Whether the cancellation fee includes tax is a part of what was ordered. NULL for trips whose quote does not say.
ALTER TABLE trips ADD COLUMN taxed_fees boolean;

DO $$
DECLARE
    definition text := pg_get_triggerdef((SELECT oid FROM pg_trigger WHERE tgrelid = 'trips'::regclass AND tgname = 'guard_order'));
BEGIN
    DROP TRIGGER guard_order ON trips;
    EXECUTE replace(definition, ' booked_by,', ' booked_by, taxed_fees,');
END $$;

-- The guard of the order changes in these places only. A text that is not there stops the migration.
DO $do$
DECLARE
    change record;
    definition text;
BEGIN
    FOR change IN SELECT * FROM (VALUES
        ('NEW.booked_by,', 'NEW.booked_by, NEW.taxed_fees,'),
        ('OLD.booked_by,', 'OLD.booked_by, OLD.taxed_fees,'),
        -- A moved trip has the fee of its new quote.
        ('OLD.cancellation_minor := NEW.cancellation_minor;', 'OLD.cancellation_minor := NEW.cancellation_minor;
        OLD.taxed_fees := NEW.taxed_fees;')
    ) AS changes (present, wanted) LOOP
        SELECT pg_get_functiondef(oid) INTO STRICT definition FROM pg_proc
            WHERE proname = 'guard_trip_order' AND pronamespace = current_schema()::regnamespace;
        IF position(change.present IN definition) = 0 THEN
            RAISE EXCEPTION 'the function guard_trip_order does not contain %', change.present;
        END IF;
        EXECUTE replace(definition, change.present, change.wanted);
    END LOOP;
END $do$;
