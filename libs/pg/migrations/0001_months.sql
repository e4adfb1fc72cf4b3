-- Partitions by month (UTC) of a timestamptz column. A table T has the partitions T_first (its rows from before the division),
-- T_YYYY_MM, and T_rest for times without a partition, so that no insert fails.
--
-- Indexes belong to the partitions, because a unique index of the whole table would have to contain the time. A new month
-- copies them from T_rest. So a unique index compares only the rows of one partition.

-- With pg_temp at the end, a temporary table of the caller cannot replace a table in these functions.
SELECT set_config('search_path', quote_ident(current_schema()) || ', pg_temp', true);

CREATE TABLE month_tables (
    parent regclass NOT NULL CONSTRAINT month_tables_pkey PRIMARY KEY,
    key    name     NOT NULL
);

CREATE TABLE month_partitions (
    partition regclass    NOT NULL CONSTRAINT month_partitions_pkey PRIMARY KEY,
    parent    regclass    NOT NULL CONSTRAINT month_partitions_of_a_table REFERENCES month_tables,
    from_time timestamptz NOT NULL,
    to_time   timestamptz NOT NULL
);

-- The name of a table with its schema and a suffix, quoted for a statement.
CREATE FUNCTION month_table_name(of regclass, suffix text) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT format('%s.%I', relnamespace::regnamespace, relname || suffix) FROM pg_catalog.pg_class WHERE oid = of
$$;

-- Creates a table that can become a partition. Postgres gives a partition the row triggers of its parent, but not the
-- statement triggers, without which a statement that names the partition would pass no guard.
CREATE FUNCTION create_month_table(parent regclass, model regclass, name text) RETURNS void
    LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
DECLARE
    definition text;
BEGIN
    EXECUTE format('CREATE TABLE %s (LIKE %s INCLUDING ALL EXCLUDING IDENTITY)', name, model);
    EXECUTE format('ALTER TABLE %s OWNER TO %s', name, (SELECT relowner::regrole FROM pg_class WHERE oid = parent));
    FOR definition IN SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgrelid = parent AND tgtype & 1 = 0 LOOP
        EXECUTE replace(definition, ' ON ' || month_table_name(parent, '') || ' ', ' ON ' || name || ' ');
    END LOOP;
END $$;

-- The last step of divide_by_month, which holds the table's lock. It reads no rows and builds no index of existing rows.
CREATE FUNCTION replace_with_partitioned_table(old regclass, key name, first_until timestamptz) RETURNS void
    LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
DECLARE
    name      text := month_table_name(old, '');
    rest      text := month_table_name(old, '_rest');
    own_name  text := (SELECT relname FROM pg_class WHERE oid = old);
    parent    regclass;
    is_empty  boolean;
    statement text;
    counter   record;
    -- These texts are made while the old table has the name, and are executed when the parent has it.
    moved     text[] := ARRAY(
        SELECT format('DROP TRIGGER %I ON %s', tgname, month_table_name(old, '_first')) FROM pg_trigger
            WHERE tgrelid = old AND NOT tgisinternal AND tgtype & 1 = 1
        UNION ALL
        SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgrelid = old AND NOT tgisinternal
        UNION ALL
        SELECT format('ALTER TABLE %s ADD CONSTRAINT %I %s', name, conname, pg_get_constraintdef(oid)) FROM pg_constraint
            WHERE conrelid = old AND contype = 'f'
        UNION ALL
        SELECT format('GRANT %1$s %2$s ON %3$s TO %4$s %5$s; REVOKE ALL ON %6$s FROM %4$s', a.privilege_type, rights.columns, name,
                      CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END,
                      CASE WHEN a.is_grantable THEN 'WITH GRANT OPTION' END, month_table_name(old, '_first'))
            FROM (SELECT '', relacl FROM pg_class WHERE oid = old
                  UNION ALL
                  SELECT format('(%I)', attname), attacl FROM pg_attribute WHERE attrelid = old AND NOT attisdropped
                 ) AS rights (columns, acl), aclexplode(rights.acl) a
            WHERE a.grantee <> (SELECT relowner FROM pg_class WHERE oid = old)
        UNION ALL
        SELECT DISTINCT format('CREATE OR REPLACE VIEW %s %s AS %s', v.oid::regclass,
                               'WITH (' || array_to_string(v.reloptions, ', ') || ')', pg_get_viewdef(v.oid))
            FROM pg_depend d JOIN pg_rewrite r ON r.oid = d.objid JOIN pg_class v ON v.oid = r.ev_class
            WHERE d.classid = 'pg_rewrite'::regclass AND d.refclassid = 'pg_class'::regclass AND d.refobjid = old);
BEGIN
    EXECUTE format('ALTER TABLE %s RENAME TO %I', name, own_name || '_first');
    EXECUTE format('CREATE TABLE %s (LIKE %s INCLUDING ALL EXCLUDING INDEXES) PARTITION BY RANGE (%I)', name, old, key);
    parent := name::regclass;
    EXECUTE format('ALTER TABLE %s DROP CONSTRAINT fits_first_partition, OWNER TO %s',
                   parent, (SELECT relowner::regrole FROM pg_class WHERE oid = old));
    FOR counter IN SELECT attname, pg_get_serial_sequence(old::text, attname) AS sequence FROM pg_attribute
                   WHERE attrelid = old AND attidentity <> '' LOOP
        EXECUTE format('SELECT setval(%L, last_value, is_called) FROM %s', pg_get_serial_sequence(name, counter.attname), counter.sequence);
        EXECUTE format('ALTER TABLE %s ALTER %I DROP IDENTITY', old, counter.attname);
    END LOOP;
    FOREACH statement IN ARRAY moved LOOP
        EXECUTE statement;
    END LOOP;
    INSERT INTO month_tables VALUES (parent, key);

    EXECUTE format('SELECT pg_relation_size(%L) = 0', old) INTO is_empty;
    IF is_empty THEN
        EXECUTE format('ALTER TABLE %s RENAME TO %I', old, own_name || '_rest');
    ELSE
        EXECUTE format('ALTER TABLE %s ATTACH PARTITION %s FOR VALUES FROM (MINVALUE) TO (%L)', parent, old, first_until);
        INSERT INTO month_partitions VALUES (old, parent, '-infinity', first_until);
    END IF;
    EXECUTE format('ALTER TABLE %s DROP CONSTRAINT fits_first_partition', old);
    IF NOT is_empty THEN
        PERFORM create_month_table(parent, old, rest);
    END IF;
    EXECUTE format('ALTER TABLE %s ATTACH PARTITION %s DEFAULT', parent, rest);
END $$;

-- Locks a table against all other use, or returns false after 100 ms, because other statements wait behind this one. The
-- first lock delays no reads or writes, and may wait for as long as Postgres needs to cancel an autovacuum.
CREATE FUNCTION try_to_lock_table(name regclass) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    SET LOCAL lock_timeout = 0;
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', name);
    SET LOCAL lock_timeout = '100ms';
    EXECUTE format('LOCK TABLE %s IN ACCESS EXCLUSIVE MODE', name);
    RETURN true;
EXCEPTION WHEN lock_not_available THEN
    RETURN false;
END $$;

-- Divides a table while it is in use, without copying rows. It commits between its steps, so it must be the only statement
-- of a migration that begins with `-- no-transaction`. After an interruption it starts again, with a new limit.
CREATE PROCEDURE divide_by_month(name text, key name) LANGUAGE plpgsql AS $$
DECLARE
    old         regclass := name::regclass;
    newest      timestamptz;
    first_until timestamptz;
BEGIN
    IF EXISTS (SELECT FROM month_tables WHERE parent = old) THEN
        RETURN;
    END IF;
    IF EXISTS (SELECT FROM pg_constraint WHERE confrelid = old) THEN
        RAISE EXCEPTION '% cannot be divided by month, because a foreign key refers to it; remove that key first', name;
    END IF;

    -- Until the last step, the constraint refuses later rows. So the limit is at least a month away.
    EXECUTE format('SELECT max(%I) FROM %s', key, old) INTO newest;
    first_until := (date_trunc('month', greatest(newest, now()) AT TIME ZONE 'UTC') + interval '2 months') AT TIME ZONE 'UTC';
    COMMIT;
    WHILE NOT try_to_lock_table(old) LOOP
        COMMIT;
        PERFORM pg_sleep(0.5);
    END LOOP;
    EXECUTE format('ALTER TABLE %1$s DROP CONSTRAINT IF EXISTS fits_first_partition,
                    ADD CONSTRAINT fits_first_partition CHECK (%2$I IS NOT NULL AND %2$I < %3$L) NOT VALID', old, key, first_until);
    COMMIT;

    -- This reads the whole table, while others read and write. ATTACH trusts the result.
    SET LOCAL lock_timeout = 0;
    EXECUTE format('ALTER TABLE %s VALIDATE CONSTRAINT fits_first_partition', old);
    COMMIT;

    LOOP
        BEGIN
            IF try_to_lock_table(old) THEN
                PERFORM replace_with_partitioned_table(old, key, first_until);
                RETURN;
            END IF;
        EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
            -- A view of the table, or a table that it refers to, is in use.
            NULL;
        END;
        COMMIT;
        PERFORM pg_sleep(0.5);
    END LOOP;
END $$;

-- Creates the partitions of the month of `at` and of the next two, and returns how many were missing. It has the owner's
-- rights, because the role of a service need not own its tables.
CREATE FUNCTION prepare_months(of regclass, at timestamptz) RETURNS integer
    LANGUAGE plpgsql SECURITY DEFINER SET search_path FROM CURRENT SET lock_timeout = '100ms' SET timezone = 'UTC' AS $$
DECLARE
    key        name := (SELECT t.key FROM month_tables t WHERE t.parent = of);
    rest       text := month_table_name(of, '_rest');
    begins     timestamptz;
    ends       timestamptz;
    name       text;
    is_in_rest boolean;
    created    integer := 0;
BEGIN
    IF key IS NULL THEN
        RAISE EXCEPTION '% is not divided by month; run `migrate` of this service', of;
    END IF;
    -- Another replica is doing the same.
    IF NOT pg_try_advisory_xact_lock('month_tables'::regclass::integer, of::integer) THEN
        RETURN 0;
    END IF;
    FOR ahead IN 0..2 LOOP
        begins := date_trunc('month', at) + make_interval(months => ahead);
        ends := begins + interval '1 month';
        CONTINUE WHEN EXISTS (SELECT FROM month_partitions WHERE parent = of AND from_time <= begins AND begins < to_time);
        -- A month that has begun in the default partition stays there: Postgres would refuse its partition.
        EXECUTE format('SELECT EXISTS (SELECT FROM %1$s WHERE %2$I >= $1 AND %2$I < $2)', rest, key) INTO is_in_rest USING begins, ends;
        CONTINUE WHEN is_in_rest;
        name := month_table_name(of, to_char(begins, '_YYYY_MM'));
        PERFORM create_month_table(of, rest::regclass, name);
        EXECUTE format('ALTER TABLE %s ATTACH PARTITION %s FOR VALUES FROM (%L) TO (%L)', of, name, begins, ends);
        INSERT INTO month_partitions VALUES (name::regclass, of, begins, ends);
        created := created + 1;
    END LOOP;
    RETURN created;
END $$;

-- Drops the partitions that end at this time or before it, and returns how many. Only the table's owner can do this.
CREATE FUNCTION drop_months(of regclass, before timestamptz) RETURNS integer
    LANGUAGE plpgsql SET search_path FROM CURRENT SET lock_timeout = '100ms' AS $$
DECLARE
    name    regclass;
    dropped integer := 0;
BEGIN
    FOR name IN DELETE FROM month_partitions WHERE parent = of AND to_time <= before RETURNING partition LOOP
        EXECUTE format('DROP TABLE %s', name);
        dropped := dropped + 1;
    END LOOP;
    RETURN dropped;
END $$;
