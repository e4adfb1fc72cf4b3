-- Trips that have ended move with their events into tables by month, trips_YYYY_MM and trip_events_YYYY_MM (ADR 34). These
-- inherit from trips and trip_events, so a query finds all trips, and one with ONLY finds those that have not moved.
-- A later migration that adds an index must add it to the tables of trip_months, too. Columns are inherited.

-- This migration reads no rows, so it holds its locks for a moment. The first lock delays no requests, and may wait for as
-- long as Postgres needs to cancel an autovacuum.
SET LOCAL lock_timeout = 0;
LOCK TABLE trips, trip_events, start_code_attempts, trip_ratings, trip_objections, blocks IN SHARE UPDATE EXCLUSIVE MODE;
SET LOCAL lock_timeout = '100ms';
LOCK TABLE trips, trip_events, start_code_attempts, trip_ratings, trip_objections, blocks IN ACCESS EXCLUSIVE MODE;

CREATE TABLE trip_months (
    -- YYYY_MM of created_at, in UTC.
    month       text        NOT NULL PRIMARY KEY,
    -- By the machine's clock.
    create_time timestamptz NOT NULL DEFAULT clock_timestamp()
);

-- One row. Only later trips move, because moving the existing ones would need as much disk space again.
CREATE TABLE trip_months_start (
    one           boolean     PRIMARY KEY DEFAULT true CHECK (one),
    created_after timestamptz NOT NULL
);
INSERT INTO trip_months_start (created_after) SELECT coalesce(max(created_at), '-infinity') FROM trips;

-- A CHECK of the whole row cannot be inherited. NOT VALID only leaves out the existing rows.
ALTER TABLE trips DROP CONSTRAINT trips_are_sound,
    ADD CONSTRAINT trips_are_sound CHECK (trip_is_sound(trips)) NO INHERIT NOT VALID;

-- For the months. A CHECK of their own would cast the row to trips, and pg_restore cannot create a table with such a CHECK.
CREATE FUNCTION guard_trip_sound() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM trip_is_sound(NEW);
    RETURN NULL;
END $$;

-- A unique index covers one table. This one keeps ids and quotes unique over all months. A trip from before this migration
-- gets its row when it moves; until then the indexes of trips cover it.
CREATE TABLE trip_keys (
    id    uuid NOT NULL CONSTRAINT trip_keys_pkey PRIMARY KEY,
    quote uuid NOT NULL CONSTRAINT trip_keys_quote_once UNIQUE
);
CREATE TRIGGER guard_kept BEFORE DELETE OR TRUNCATE ON trip_keys EXECUTE FUNCTION guard_kept();

CREATE FUNCTION note_trip_keys() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF TG_OP = 'INSERT' THEN
        INSERT INTO trip_keys VALUES (NEW.id, NEW.quote);
    ELSE
        INSERT INTO trip_keys VALUES (NEW.id, NEW.quote) ON CONFLICT (id) DO UPDATE SET quote = excluded.quote;
    END IF;
    RETURN NULL;
END $$;
CREATE TRIGGER note_keys AFTER INSERT ON trips FOR EACH ROW EXECUTE FUNCTION note_trip_keys();
CREATE TRIGGER note_new_quote AFTER UPDATE OF quote ON trips FOR EACH ROW WHEN (NEW.quote <> OLD.quote)
    EXECUTE FUNCTION note_trip_keys();

-- A foreign key does not see the months. Trips are never deleted, so a check of the referring row does the same.
CREATE FUNCTION guard_trip_exists() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM ONLY trips WHERE id = NEW.trip;
    IF NOT FOUND THEN
        PERFORM FROM trips WHERE id = NEW.trip;
    END IF;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'there is no trip %', NEW.trip USING ERRCODE = 'foreign_key_violation', CONSTRAINT = TG_NAME;
    END IF;
    RETURN NULL;
END $$;
DO $$
DECLARE
    key record;
BEGIN
    FOR key IN SELECT conrelid::regclass AS of, conname FROM pg_constraint WHERE confrelid = 'trips'::regclass LOOP
        EXECUTE format('ALTER TABLE %s DROP CONSTRAINT %I', key.of, key.conname);
        EXECUTE format('CREATE TRIGGER %I AFTER INSERT OR UPDATE OF trip ON %s FOR EACH ROW EXECUTE FUNCTION guard_trip_exists()',
                       key.conname, key.of);
    END LOOP;
END $$;
CREATE TRIGGER guard_truncate BEFORE TRUNCATE ON trips EXECUTE FUNCTION guard_kept();

-- Inserting into a month is moving: it deletes the equal rows of the parent, and fails if one is missing. So no row can be
-- invented, changed, doubled or lost on the way. The arguments are the parent and its column with the trip's id.
CREATE FUNCTION take_originals() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    taken bigint;
BEGIN
    -- With IS TRUE, the planner cannot choose to join by the whole row, for which it would read the whole table.
    EXECUTE format('DELETE FROM ONLY %1$I original USING copies WHERE original.%2$I = copies.%2$I AND (original = copies) IS TRUE',
                   TG_ARGV[0], TG_ARGV[1]);
    GET DIAGNOSTICS taken = ROW_COUNT;
    IF taken <> (SELECT count(*) FROM copies) THEN
        PERFORM refuse('months_take_originals', format('a new row of %s is not a row of %s', TG_TABLE_NAME, TG_ARGV[0]));
    END IF;
    IF TG_ARGV[0] = 'trips' THEN
        INSERT INTO trip_keys SELECT id, quote FROM copies ON CONFLICT (id) DO NOTHING;
    END IF;
    RETURN NULL;
END $$;

-- Only a trigger may delete, and take_originals is the only one that does.
DROP TRIGGER guard_delete ON trips;
CREATE TRIGGER guard_delete BEFORE DELETE ON trips FOR EACH ROW WHEN (pg_trigger_depth() = 0) EXECUTE FUNCTION guard_kept();
DROP TRIGGER guard_kept ON trip_events;
CREATE TRIGGER guard_kept BEFORE UPDATE OR DELETE ON trip_events FOR EACH ROW WHEN (pg_trigger_depth() = 0)
    EXECUTE FUNCTION guard_event_kept();

-- Creates the two tables of a month. Requests do not wait for this.
CREATE FUNCTION create_trip_month(begins timestamptz) RETURNS void LANGUAGE plpgsql SET timezone = 'UTC' AS $$
DECLARE
    month text := to_char(begins, 'YYYY_MM');
    model record;
BEGIN
    -- The planner leaves a month out of a query that its constraints contradict.
    EXECUTE format($sql$
        CREATE TABLE %1$I (
            CONSTRAINT trips_of_the_month CHECK (created_at >= %3$L AND created_at < %4$L),
            CONSTRAINT trips_have_ended CHECK (state IN ('COMPLETED', 'CANCELLED', 'EXPIRED') AND due_at IS NULL AND engaged_driver IS NULL)
        ) INHERITS (trips);
        CREATE TRIGGER take_originals AFTER INSERT ON %1$I REFERENCING NEW TABLE AS copies EXECUTE FUNCTION take_originals(trips, id);
        CREATE TRIGGER guard_erasure BEFORE UPDATE ON %1$I FOR EACH ROW EXECUTE FUNCTION guard_trip_erasure();
        CREATE TRIGGER guard_sound AFTER UPDATE ON %1$I FOR EACH ROW EXECUTE FUNCTION guard_trip_sound();
        CREATE TRIGGER guard_delete BEFORE DELETE ON %1$I FOR EACH ROW EXECUTE FUNCTION guard_kept();
        CREATE TRIGGER guard_truncate BEFORE TRUNCATE ON %1$I EXECUTE FUNCTION guard_kept();

        CREATE TABLE %2$I () INHERITS (trip_events);
        CREATE TRIGGER take_originals AFTER INSERT ON %2$I REFERENCING NEW TABLE AS copies EXECUTE FUNCTION take_originals(trip_events, trip);
        CREATE TRIGGER guard_kept BEFORE UPDATE OR DELETE ON %2$I FOR EACH ROW EXECUTE FUNCTION guard_event_kept();
    $sql$, 'trips_' || month, 'trip_events_' || month, begins, begins + interval '1 month');
    -- Planning a query locks every index of every month, so those that only open trips need are left out.
    FOR model IN SELECT indrelid::regclass AS parent, pg_get_indexdef(indexrelid) AS definition FROM pg_index
                 WHERE indrelid IN ('trips'::regclass, 'trip_events'::regclass) AND indisvalid
                   AND indexrelid::regclass::text NOT IN ('trips_booked_by_rider', 'trips_booked_in_city', 'trips_booking_due', 'trips_due',
                       'trips_of_series', 'trips_one_alive_per_rider', 'trips_promised', 'trips_quote_once') LOOP
        EXECUTE regexp_replace(model.definition, 'INDEX \S+ ON \S+', format('INDEX ON %I', model.parent || '_' || month));
    END LOOP;
    INSERT INTO trip_months (month) VALUES (month);
END $$;

-- Moves some of the oldest trips that ended before a time, all of one month, and returns how many.
CREATE FUNCTION move_ended_trips(ended_before timestamptz, at_most integer) RETURNS integer
    LANGUAGE plpgsql SET timezone = 'UTC' SET lock_timeout = '100ms' AS $$
DECLARE
    after   timestamptz := (SELECT created_after FROM trip_months_start);
    begins  timestamptz;
    suffix  text;
    created timestamptz;
    ids     uuid[];
    columns text;
BEGIN
    -- Another replica is doing the same.
    IF NOT pg_try_advisory_xact_lock('trip_months'::regclass::integer, 0) THEN
        RETURN 0;
    END IF;
    SELECT date_trunc('month', created_at) INTO begins FROM ONLY trips
        WHERE created_at > after AND created_at < ended_before AND ended_at < ended_before ORDER BY created_at LIMIT 1;
    IF NOT FOUND THEN
        RETURN 0;
    END IF;
    suffix := to_char(begins, 'YYYY_MM');
    SELECT create_time INTO created FROM trip_months WHERE month = suffix;
    IF NOT FOUND THEN
        PERFORM create_trip_month(begins);
        RETURN 0;
    END IF;
    -- A query that was planned just before the tables existed would miss a trip that moves before it takes its snapshot.
    IF created > clock_timestamp() - interval '30 seconds' THEN
        RETURN 0;
    END IF;

    ids := ARRAY(SELECT id FROM ONLY trips
                 WHERE created_at > after AND created_at >= begins AND created_at < least(ended_before, begins + interval '1 month')
                   AND ended_at < ended_before
                 ORDER BY created_at LIMIT at_most FOR UPDATE SKIP LOCKED);
    SELECT string_agg(quote_ident(attname), ', ') INTO columns FROM pg_attribute
        WHERE attrelid = 'trips'::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = '';
    EXECUTE format('INSERT INTO %1$I (%2$s) SELECT %2$s FROM ONLY trips WHERE id = ANY ($1)', 'trips_' || suffix, columns) USING ids;
    EXECUTE format('INSERT INTO %I SELECT * FROM ONLY trip_events WHERE trip = ANY ($1)', 'trip_events_' || suffix) USING ids;
    RETURN cardinality(ids);
END $$;
