-- A cancellation fee has the tax rate of the day on which it is incurred.
DO $do$
DECLARE
    present    constant text := $$    ELSIF NEW.last_event = 'TripCompleted' THEN$$;
    added      constant text := $$    ELSIF NEW.last_event = 'TripCancelled' AND NEW.tax_bp IS DISTINCT FROM OLD.tax_bp
            AND NEW.tax_minor <= NEW.fare_minor THEN
        OLD.tax_minor := NEW.tax_minor; OLD.tax_bp := NEW.tax_bp;
$$;
    definition constant text := pg_get_functiondef('guard_trip_order'::regproc);
BEGIN
    IF position(present IN definition) = 0 THEN
        RAISE EXCEPTION 'the function guard_trip_order does not contain %', present;
    END IF;
    EXECUTE replace(definition, present, added || present);
END $do$;
