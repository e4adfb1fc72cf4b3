-- The trips that were open in a restored backup, until the service has put them in doubt. A restore creates the table if the
-- backup is older than this migration.
CREATE TABLE IF NOT EXISTS restored_trips (trip uuid PRIMARY KEY);

INSERT INTO trip_transitions
SELECT state, 'TripDoubted', '', state FROM unnest('{SCHEDULED,REQUESTED,OFFERED,EN_ROUTE,ARRIVED,IN_PROGRESS}'::text[]) AS state
UNION ALL
VALUES ('SCHEDULED', 'TripCancelled', 'UNCONFIRMED', 'CANCELLED'), ('IN_PROGRESS', 'TripCancelled', 'UNCONFIRMED', 'CANCELLED');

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
        ('guard_trip_order', $$OLD.waits_for_call := true;$$, $$OLD.waits_for_call := true;
        OLD.pickup_time := coalesce(OLD.pickup_time, OLD.created_at);$$),
        ('guard_trip_update', $$'TripStarted', 'DestinationChanged')))$$, $$'TripStarted', 'DestinationChanged', 'TripDoubted')))$$),
        ('trip_is_sound', $$'NOT_CALLED', 'NO_SHOW',$$, $$'NOT_CALLED', 'UNCONFIRMED', 'NO_SHOW',$$)
    ) AS changes (name, present, replacement) LOOP
        SELECT pg_get_functiondef(oid) INTO STRICT definition FROM pg_proc
        WHERE proname = change.name AND pronamespace = current_schema()::regnamespace;
        IF position(change.present IN definition) = 0 THEN
            RAISE EXCEPTION 'the function % does not contain %', change.name, change.present;
        END IF;
        EXECUTE replace(definition, change.present, change.replacement);
    END LOOP;
END $do$;
