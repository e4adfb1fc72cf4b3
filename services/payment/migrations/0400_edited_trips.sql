-- Until a ride begins, an operator can change who pays it and how.
GRANT DELETE ON account_rides TO hexcab_payment;
DROP TRIGGER account_rides_are_kept ON account_rides;
CREATE TRIGGER account_rides_are_kept BEFORE TRUNCATE ON account_rides EXECUTE FUNCTION are_kept('account_rides_kept');
CREATE TRIGGER ended_account_rides_are_kept BEFORE DELETE ON account_rides
    FOR EACH ROW WHEN (OLD.ended_at IS NOT NULL) EXECUTE FUNCTION are_kept('account_rides_kept');

DROP TRIGGER intent_card_is_fixed ON intents;
CREATE TRIGGER intent_card_is_fixed BEFORE UPDATE ON intents
    FOR EACH ROW WHEN (NEW.card IS DISTINCT FROM OLD.card AND (OLD.method = 'CARD' OR NEW.method <> 'CARD'))
    EXECUTE FUNCTION intent_card_is_fixed();

DO $do$
DECLARE
    present    text := $$    is_paid_otherwise := $$;
    definition text;
BEGIN
    SELECT pg_get_functiondef(oid) INTO STRICT definition FROM pg_proc
        WHERE proname = 'intents_follow_transitions' AND pronamespace = current_schema()::regnamespace;
    IF position(present IN definition) = 0 THEN
        RAISE EXCEPTION 'the function intents_follow_transitions does not contain %', present;
    END IF;
    EXECUTE replace(definition, present, $$    -- An event of the trip lets an intent that has moved no money begin again with another method.
    IF was IN ('AWAITS_CASH', 'AWAITS_TERMINAL', 'AWAITS_BILLING') AND NEW.ended_at IS NULL AND NEW.method <> OLD.method
        AND NEW.trip_event IS DISTINCT FROM OLD.trip_event
        AND (NEW.method, becomes) IN (('CASH', 'AWAITS_CASH'), ('TERMINAL', 'AWAITS_TERMINAL'), ('ACCOUNT', 'AWAITS_BILLING'),
                                      ('CARD', 'REQUIRES_HOLD'))
    THEN
        was := becomes;
        OLD.method := NEW.method;
        OLD.amount_minor := NEW.amount_minor;
    END IF;
$$ || present);
END $do$;
