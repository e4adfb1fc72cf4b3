-- An operator corrects an order on the same trip, or replaces the trip. A booking whose time has passed during an outage waits for
-- an operator.
ALTER TABLE trips ADD COLUMN replaced_by uuid;

-- The state after an edit depends on what it changes.
ALTER TABLE trip_transitions DROP CONSTRAINT trip_transitions_pkey, ADD PRIMARY KEY (from_state, event, cause, to_state);

INSERT INTO trip_transitions
SELECT DISTINCT was, event, '', becomes
FROM unnest('{SCHEDULED,REQUESTED,OFFERED,EN_ROUTE,ARRIVED}'::text[]) AS was,
     LATERAL (VALUES ('TripEdited', was), ('TripEdited', 'SCHEDULED'), ('TripEdited', 'REQUESTED'), ('TripOverdue', 'SCHEDULED'))
         AS step (event, becomes)
WHERE (was, becomes) <> ('SCHEDULED', 'REQUESTED');

-- Replaced without a change, so that sessions read the table again.
CREATE OR REPLACE FUNCTION trip_edges() RETURNS jsonb LANGUAGE plpgsql IMMUTABLE AS $$
BEGIN
    RETURN (SELECT jsonb_object_agg(concat_ws('-', from_state, event, cause, to_state), true) FROM trip_transitions);
END $$;

DO $do$
DECLARE
    change     record;
    definition text;
BEGIN
    FOR change IN SELECT * FROM (VALUES
        ('guard_trip_order', $$    ELSIF NEW.last_event = 'TripCompleted' THEN$$, $$    ELSIF NEW.last_event = 'TripEdited' AND NEW.quote = OLD.quote THEN
        -- Without a quote, nothing changes that the price depends on.
        OLD.note := NEW.note;
        OLD.passenger := NEW.passenger;
        OLD.places := NEW.places;
        OLD.waits_for_call := NEW.waits_for_call;
        OLD.activates_at := NEW.activates_at;
        OLD.payment_method := NEW.payment_method;
        OLD.card := NEW.card;
        IF NEW.billing -> 'customer' = OLD.billing -> 'customer' THEN
            OLD.billing := NEW.billing;
        END IF;
    ELSIF NEW.last_event = 'TripEdited' THEN
        IF (NEW.id, NEW.rider, NEW.city, NEW.currency, NEW.start_code, NEW.booked_by, NEW.series, NEW.is_street_ride, NEW.created_at)
           IS NOT DISTINCT FROM
           (OLD.id, OLD.rider, OLD.city, OLD.currency, OLD.start_code, OLD.booked_by, OLD.series, OLD.is_street_ride, OLD.created_at) THEN
            RETURN NEW;
        END IF;
    ELSIF NEW.last_event = 'TripOverdue' THEN
        OLD.waits_for_call := true;
        OLD.activates_at := NEW.activates_at;
$$),
        ('guard_trip_update', $$       AND NEW.last_event NOT IN ('OfferAccepted', 'TripReleased', 'TripExchanged') THEN$$, $$       -- These events can take the trip from its driver or move their deadline, but never give it to another one.
       AND NOT (NEW.last_event IN ('TripEdited', 'TripOverdue')
                AND (NEW.driver IS NULL OR (NEW.driver, NEW.accepted_epoch, NEW.accepted_at) = (OLD.driver, OLD.accepted_epoch, OLD.accepted_at)))
$$)) AS changes (name, present, added) LOOP
        SELECT pg_get_functiondef(oid) INTO STRICT definition FROM pg_proc
            WHERE proname = change.name AND pronamespace = current_schema()::regnamespace;
        IF position(change.present IN definition) = 0 THEN
            RAISE EXCEPTION 'the function % does not contain %', change.name, change.present;
        END IF;
        EXECUTE replace(definition, change.present, change.added || change.present);
    END LOOP;
END $do$;
