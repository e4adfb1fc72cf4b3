-- The tables of ride.sql: a primary key and bytes, without guards.
SELECT format('CREATE TABLE %I (id bigserial PRIMARY KEY, body text NOT NULL)', name)
FROM unnest('{quotes,trips,trip_events,requests,outbox,intents,transfers,entries,receipts}'::text[]) AS name
\gexec

CREATE FUNCTION change_trip(ride bigint, trip_bytes integer, event_bytes integer, request_bytes integer) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO trips VALUES (ride, repeat('x', trip_bytes)) ON CONFLICT (id) DO UPDATE SET body = excluded.body;
    INSERT INTO trip_events (body) VALUES (repeat('x', event_bytes));
    INSERT INTO outbox (body) VALUES (repeat('x', event_bytes));
    INSERT INTO requests (body) VALUES (repeat('x', request_bytes));
END $$;

CREATE FUNCTION change_intent(ride bigint, intent_bytes integer, transfer_bytes integer, entry_bytes integer, transfer_count integer)
    RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO intents VALUES (ride, repeat('x', intent_bytes)) ON CONFLICT (id) DO UPDATE SET body = excluded.body;
    INSERT INTO outbox (body) VALUES (repeat('x', intent_bytes));
    INSERT INTO transfers (body) SELECT repeat('x', transfer_bytes) FROM generate_series(1, transfer_count);
    INSERT INTO entries (body) SELECT repeat('x', entry_bytes) FROM generate_series(1, 2 * transfer_count);
END $$;
