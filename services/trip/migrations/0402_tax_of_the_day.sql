-- A ride that was ordered before a change of the tax rate ends with the rate of its own day.
DO $do$
DECLARE
    present    constant text := $$        -- In the car, the passenger can still choose between cash and terminal.$$;
    added      constant text := $$        -- The day of the ride can have another rate than the quote.
        IF NEW.tax_bp IS DISTINCT FROM OLD.tax_bp AND NEW.tax_minor <= NEW.fare_minor THEN
            OLD.tax_minor := NEW.tax_minor; OLD.tax_bp := NEW.tax_bp;
        END IF;
$$;
    definition constant text := pg_get_functiondef('guard_trip_order'::regproc);
BEGIN
    IF position(present IN definition) = 0 THEN
        RAISE EXCEPTION 'the function guard_trip_order does not contain %', present;
    END IF;
    EXECUTE replace(definition, present, added || present);
END $do$;
