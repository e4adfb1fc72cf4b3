-- Copies the rows of one evening into the past. psql runs this before the file of each database, with the variables `copies`,
-- `step_ms`, the time between two copies, and `thin`: of so many copies that are older than 45 days, one is made.
--
-- A copy has its own ids and earlier times. All copies share the drivers, and every hundredth has the same riders. The services' triggers
-- are off, because they refuse rows that no transition has made. `hexcab verify` checks the result instead.
SET session_replication_role = replica;
SET timezone = 'UTC';
SET work_mem = '64MB';

-- The numbers of receipts begin again each year, so no copy may lie across a new year in any time zone.
CREATE TEMP TABLE copies AS
SELECT k, k::bigint * :step_ms AS ms, k % 100 AS riders, age,
       row_number() OVER (PARTITION BY year ORDER BY k DESC) - (year <> extract(year FROM now()))::integer AS earlier_in_year
FROM generate_series(1, :copies) AS k,
     LATERAL (SELECT k::bigint * :step_ms * interval '1 millisecond' AS age) AS shift,
     LATERAL (SELECT extract(year FROM now() - age + interval '1 day') AS year) AS its
WHERE year = extract(year FROM now() - age - interval '3 days') AND (age < '45 days' OR k % :thin = 0);

-- Ids of version 7 begin with their time, by which outboxes and inboxes are divided.
CREATE FUNCTION pg_temp.copy_id(id uuid, ms bigint) RETURNS uuid LANGUAGE sql IMMUTABLE RETURN
    encode(substr(int8send(('x' || encode(substr(uuid_send(id), 1, 6), 'hex'))::bit(48)::bigint - ms), 3) || substr(uuid_send(id), 7), 'hex')::uuid;

-- For names such as trips/ID, and for accounts of the ledger.
CREATE FUNCTION pg_temp.copy_name(name text, ms bigint, riders bigint) RETURNS text LANGUAGE sql IMMUTABLE RETURN
    CASE WHEN split_part(name, '/', 1) IN ('trips', 'intents', 'invoices', 'riders')
         THEN left(name, -36) || pg_temp.copy_id(right(name, 36)::uuid, CASE WHEN name LIKE 'riders/%' THEN riders ELSE ms END)::text
         ELSE name END;

CREATE FUNCTION pg_temp.copy_key(key text, k bigint) RETURNS text LANGUAGE sql IMMUTABLE RETURN
    CASE k WHEN 0 THEN key ELSE left(key, -12) || left(md5(key || k), 12) END;

-- Replaces the trip in an encoded event. The length stays, so the event can still be decoded.
CREATE FUNCTION pg_temp.copy_payload(payload bytea, ms bigint) RETURNS bytea LANGUAGE sql IMMUTABLE RETURN (
    SELECT coalesce(decode(replace(text, trip, pg_temp.copy_name(trip, ms, 0)), 'escape'), payload)
    FROM encode(payload, 'escape') AS text, substring(text, 'trips/[0-9a-f-]{36}') AS trip);

-- Inserts the rows `t` of a table again for each row `c` of `copies` for which `condition` holds, the oldest first. `own` has the expressions
-- for columns that the rules below do not cover.
CREATE PROCEDURE pg_temp.copy_rows(source regclass, own jsonb DEFAULT '{}', condition text DEFAULT 'true', target text DEFAULT NULL)
LANGUAGE plpgsql AS $$
DECLARE
    names       text;
    expressions text;
    evening     text := 'evening_' || source::oid;
    copied      bigint;
BEGIN
    SELECT string_agg(quote_ident(attname), ', '), string_agg(replace(coalesce(own ->> attname, CASE
        WHEN attname ~ 'driver$|^(customer|operator|booked_by|started_by|cancel_operator)$' THEN '@'
        WHEN attname IN ('rider', 'rider_id', 'card') THEN 'pg_temp.copy_id(@, c.riders)'
        WHEN attname IN ('subject', 'account', 'debit', 'credit') THEN 'pg_temp.copy_name(@, c.ms, c.riders)'
        WHEN attname IN ('processor_id', 'page_key') THEN 'pg_temp.copy_key(@, c.k)'
        WHEN atttypid = 'uuid'::regtype THEN 'pg_temp.copy_id(@, c.ms)'
        WHEN atttypid IN ('timestamptz'::regtype, 'date'::regtype) THEN '@ - c.age'
        ELSE '@' END), '@', 't.' || quote_ident(attname)), ', ')
    INTO names, expressions FROM pg_attribute WHERE attrelid = source AND attnum > 0 AND NOT attisdropped AND attgenerated = '';
    IF to_regclass(evening) IS NULL THEN
        EXECUTE format('CREATE TEMP TABLE %I AS TABLE %s', evening, source);
    END IF;
    EXECUTE format('INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE SELECT %s FROM (SELECT * FROM copies ORDER BY k DESC) AS c,
                    LATERAL (SELECT * FROM %I AS t WHERE %s OFFSET 0) AS t', coalesce(target, source::text), names, expressions, evening, condition);
    GET DIAGNOSTICS copied = ROW_COUNT;
    RAISE INFO '%: % rows', coalesce(target, source::text), copied;
END $$;

-- Fills `outbox` or `inbox` for the time that it keeps events.
CREATE PROCEDURE pg_temp.copy_events(name text) LANGUAGE plpgsql AS $$
DECLARE
    width  interval := (SELECT t.width FROM bus_tables t WHERE t.name = copy_events.name);
    newest timestamptz := (SELECT min(from_time) FROM bus_partitions WHERE parent = name);
    oldest timestamptz := date_bin(width, now() - CASE name WHEN 'outbox' THEN interval '7 days' ELSE '45 days' END, newest);
    begins timestamptz;
    part   text;
BEGIN
    FOR begins IN SELECT generate_series(oldest, newest - width, width) LOOP
        part := name || to_char(begins, '_YYYYMMDD_HH24MI');
        EXECUTE format('CREATE TABLE %I PARTITION OF %I FOR VALUES FROM (%L) TO (%L)', part, name, bus_id_at(begins), bus_id_at(begins + width));
        INSERT INTO bus_partitions VALUES (part, name, begins, begins + width);
    END LOOP;
    UPDATE bus_tables t SET kept_from = bus_id_at(oldest) WHERE t.name = copy_events.name;
    -- The relay takes the copies for published, because they come before its position.
    CALL pg_temp.copy_rows(name::regclass,
        '{"tx_id": "''0''", "seq": "@ - c.k * 1000000::bigint", "payload": "pg_temp.copy_payload(@, c.ms)"}',
        format('c.age < now() - %L AND pg_temp.copy_id(t.event_id, c.ms) >= %L', oldest, bus_id_at(oldest)));
END $$;
