-- Trips go into the table of their month when they are older than 30 days.
CREATE TEMP TABLE begun AS SELECT id, created_at FROM trips;
CREATE INDEX ON begun (id);
DO $$
DECLARE
    moved_before timestamptz := now() - interval '30 days';
    month        timestamptz;
    suffix       text;
    is_in_month  text;
    its_time     text := '(SELECT created_at FROM begun WHERE id = t.trip)';
BEGIN
    FOR month IN SELECT generate_series(date_trunc('month', now() - max(age) - interval '2 days'), moved_before, '1 month') FROM copies LOOP
        PERFORM create_trip_month(month);
        suffix := to_char(month, '_YYYY_MM');
        is_in_month := format('c.age BETWEEN now() - %2$L - interval ''2 days'' AND now() - %1$L AND @ - c.age >= %1$L AND @ - c.age < %2$L',
                              month, least(month + interval '1 month', moved_before));
        CALL pg_temp.copy_rows('trips', '{}', replace(is_in_month, '@', 't.created_at'), 'trips' || suffix);
        CALL pg_temp.copy_rows('trip_events', '{}', replace(is_in_month, '@', its_time), 'trip_events' || suffix);
        COMMIT;
    END LOOP;
    CALL pg_temp.copy_rows('trips', '{}', format('t.created_at - c.age >= %L', moved_before));
    CALL pg_temp.copy_rows('trip_events', '{}', format('c.age < ''33 days'' AND %s - c.age >= %L', its_time, moved_before));
END $$;
CALL pg_temp.copy_rows('trip_keys');
CALL pg_temp.copy_rows('requests');
CALL pg_temp.copy_rows('trip_ratings');
CALL pg_temp.copy_rows('links', '{"key": "pg_temp.copy_key(@, c.k)"}', $$c.age < '60 days'$$);
CALL pg_temp.copy_events('outbox');
CALL pg_temp.copy_events('inbox');
