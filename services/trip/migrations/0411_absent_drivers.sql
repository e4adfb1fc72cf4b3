-- A driver who does not set out can lose the trip before its deadline.
DO $do$
DECLARE
    present    CONSTANT text := $$       -- A call begins the search at any time.$$;
    added      CONSTANT text := $$       -- A driver who does not set out loses the trip sooner, but not in the first two minutes.
       AND NOT (OLD.state = 'EN_ROUTE' AND NEW.updated_at > OLD.accepted_at + interval '2 minutes')
$$;
    definition text;
BEGIN
    SELECT pg_get_functiondef(oid) INTO STRICT definition FROM pg_proc
        WHERE proname = 'guard_trip_update' AND pronamespace = current_schema()::regnamespace;
    IF position(present IN definition) = 0 THEN
        RAISE EXCEPTION 'the function guard_trip_update does not contain %', present;
    END IF;
    EXECUTE replace(definition, present, added || present);
END $do$;
