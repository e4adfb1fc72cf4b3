-- messages_numbered_once compares the rows of one partition, and this trigger compares new rows with the other partitions.
-- It must not read the partition that gets the rows: under SERIALIZABLE, writers would conflict on the pages of its index.
-- A session keeps its plan, so the plan must also use the index of a month that is still empty.
CREATE FUNCTION messages_numbered_once_in_all_months() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
    SET search_path FROM CURRENT SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
    SET plan_cache_mode = force_generic_plan AS $$
BEGIN
    IF EXISTS (
        SELECT FROM added a
        LEFT JOIN month_partitions own
            ON own.parent = 'messages'::regclass AND own.from_time <= a.write_time AND a.write_time < own.to_time
        CROSS JOIN LATERAL (
            SELECT FROM messages m
            WHERE m.log_id = a.log_id AND m.seq = a.seq
              AND (m.write_time < coalesce(own.from_time, a.write_time)
                   OR m.write_time >= coalesce(own.to_time, a.write_time + interval '1 microsecond'))
            LIMIT 1) AS other)
    THEN
        RAISE EXCEPTION 'a message of another month has this number'
            USING ERRCODE = 'unique_violation', CONSTRAINT = 'messages_numbered_once_in_all_months';
    END IF;
    RETURN NULL;
END $$;

-- Partitions do not inherit statement triggers. A new month gets a copy when it is created.
DO $$
DECLARE
    one regclass;
BEGIN
    FOR one IN SELECT relid FROM pg_partition_tree('messages') ORDER BY level LOOP
        EXECUTE format('CREATE TRIGGER messages_numbered_once_in_all_months AFTER INSERT ON %s REFERENCING NEW TABLE AS added
                        FOR EACH STATEMENT EXECUTE FUNCTION messages_numbered_once_in_all_months()', one);
    END LOOP;
END $$;
