-- A trip whose hold was declined can end as one that is paid in the car.
DO $do$
DECLARE
    present    text := $$('AWAITS_TERMINAL', 'AWAITS_CASH'))$$;
    definition text;
BEGIN
    SELECT pg_get_functiondef(oid) INTO STRICT definition FROM pg_proc
        WHERE proname = 'intents_follow_transitions' AND pronamespace = current_schema()::regnamespace;
    IF position(present IN definition) = 0 THEN
        RAISE EXCEPTION 'the function intents_follow_transitions does not contain %', present;
    END IF;
    EXECUTE replace(definition, present, $$('AWAITS_TERMINAL', 'AWAITS_CASH'),
                               ('DECLINED', 'AWAITS_CASH'), ('DECLINED', 'AWAITS_TERMINAL'))$$);
END $do$;
