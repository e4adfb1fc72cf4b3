-- A ride can be recorded after its driver has lost the trip, and an operator can settle any open trip. The trip knows its stops.
ALTER TABLE trips ADD COLUMN course jsonb;

INSERT INTO trip_transitions
SELECT was, 'TripCompleted', '', 'COMPLETED' FROM unnest('{SCHEDULED,REQUESTED,OFFERED,EN_ROUTE,ARRIVED}'::text[]) AS was
UNION ALL
VALUES ('REQUESTED', 'TripStarted', '', 'IN_PROGRESS'), ('OFFERED', 'TripStarted', '', 'IN_PROGRESS'),
       ('ARRIVED', 'TripEdited', '', 'EN_ROUTE'),
       ('IN_PROGRESS', 'StopReached', '', 'IN_PROGRESS'), ('IN_PROGRESS', 'StopLeft', '', 'IN_PROGRESS');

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
        ('guard_trip_order', $$AND OLD.payment_unconfirmed AND$$, $$AND (OLD.payment_unconfirmed OR OLD.course ? 'card_edit') AND$$),
        ('guard_trip_order', $$-- The day of the ride can have another rate than the quote.$$, $$-- An operator enters the fare, and how the ride was paid.
        IF NEW.cancel_operator IS NOT NULL THEN
            OLD.fare_minor := NEW.fare_minor;
            OLD.driver_pay_minor := NEW.driver_pay_minor;
            OLD.tax_minor := NEW.tax_minor;
            OLD.waits_for_call := false;
            OLD.activates_at := NEW.activates_at;
            IF NEW.payment_method IN ('CASH', 'TERMINAL') THEN
                OLD.payment_method := NEW.payment_method;
                OLD.card := NULL;
            END IF;
        END IF;
        -- The day of the ride can have another rate than the quote.$$),
        ('guard_trip_update', $$AND NEW.last_event NOT IN ('OfferAccepted', 'TripReleased', 'TripExchanged') THEN$$,
         $$-- An operator says who has driven. The start code gives the trip back to a driver who has lost it.
       AND NOT (NEW.last_event = 'TripCompleted' AND NEW.cancel_operator IS NOT NULL)
       AND NOT (NEW.last_event = 'TripStarted' AND OLD.driver IS NULL
                AND (NEW.driver = ANY (OLD.excluded_drivers) OR OLD.course @> jsonb_build_object('unassigned_driver', NEW.driver)) IS TRUE)
       AND NEW.last_event NOT IN ('OfferAccepted', 'TripReleased', 'TripExchanged') THEN$$),
        ('guard_trip_update', $$OLD.waiting_fee_minor AND NEW.last_event <> 'TripStarted' THEN$$,
         $$OLD.waiting_fee_minor AND NEW.last_event NOT IN ('TripStarted', 'StopLeft')
       AND NOT (NEW.last_event = 'TripCompleted' AND NEW.cancel_operator IS NOT NULL) THEN$$),
        ('trip_is_sound', $$t.driver IS NULL OR NOT barred$$, $$t.driver IS NULL OR NOT barred OR (t.started_at = t.accepted_at) IS TRUE OR t.cancel_operator IS NOT NULL$$)
    ) AS changes (name, present, replacement) LOOP
        SELECT pg_get_functiondef(oid) INTO STRICT definition FROM pg_proc
        WHERE proname = change.name AND pronamespace = current_schema()::regnamespace;
        IF position(change.present IN definition) = 0 THEN
            RAISE EXCEPTION 'the function % does not contain %', change.name, change.present;
        END IF;
        EXECUTE replace(definition, change.present, change.replacement);
    END LOOP;
END $do$;

-- An API key lists its orders. Trips that riders order themselves have no entry.
CREATE INDEX trips_of_booker ON trips (booked_by, created_at DESC, id DESC) WHERE booked_by IS NOT NULL;
