-- A booked ride goes on if its rider has not confirmed the hold for their bank. An operator can then have it paid in the car.
ALTER TABLE trips ADD COLUMN payment_unconfirmed boolean NOT NULL DEFAULT false;

INSERT INTO trip_transitions
SELECT state, event, '', state
FROM unnest('{SCHEDULED,REQUESTED,OFFERED,EN_ROUTE,ARRIVED,IN_PROGRESS}'::text[]) AS state,
     unnest('{PaymentUnconfirmed,PaymentMethodChanged}'::text[]) AS event;

-- Replaced without a change, so that sessions read the table again.
CREATE OR REPLACE FUNCTION trip_edges() RETURNS jsonb LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    RETURN (SELECT jsonb_object_agg(concat_ws('-', from_state, event, cause, to_state), true) FROM trip_transitions);
END $$;

DO $do$
DECLARE
    present    text := $$    ELSIF NEW.last_event = 'TripCompleted' THEN$$;
    definition text;
BEGIN
    SELECT pg_get_functiondef(oid) INTO STRICT definition FROM pg_proc
        WHERE proname = 'guard_trip_order' AND pronamespace = current_schema()::regnamespace;
    IF position(present IN definition) = 0 THEN
        RAISE EXCEPTION 'the function guard_trip_order does not contain %', present;
    END IF;
    EXECUTE replace(definition, present, $$    ELSIF NEW.last_event = 'PaymentMethodChanged' AND OLD.payment_unconfirmed AND NEW.payment_method IN ('CASH', 'TERMINAL') THEN
        -- The card has no hold, so the rider cannot pay twice.
        OLD.payment_method := NEW.payment_method;
        OLD.card := NULL;
$$ || present);
END $do$;
