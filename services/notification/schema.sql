-- The schema after all migrations, without rights and dated partitions. The outbox and the inbox
-- are in libs/bus/migrations. This file is generated: `./dev test schemas` updates it.

CREATE FUNCTION public.create_month_table(parent regclass, model regclass, name text) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    AS $$
DECLARE
    definition text;
BEGIN
    EXECUTE format('CREATE TABLE %s (LIKE %s INCLUDING ALL EXCLUDING IDENTITY)', name, model);
    EXECUTE format('ALTER TABLE %s OWNER TO %s', name, (SELECT relowner::regrole FROM pg_class WHERE oid = parent));
    FOR definition IN SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgrelid = parent AND tgtype & 1 = 0 LOOP
        EXECUTE replace(definition, ' ON ' || month_table_name(parent, '') || ' ', ' ON ' || name || ' ');
    END LOOP;
END $$;

CREATE PROCEDURE public.divide_by_month(IN name text, IN key name)
    LANGUAGE plpgsql
    AS $_$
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
END $_$;

CREATE FUNCTION public.drop_months(of regclass, before timestamp with time zone) RETURNS integer
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    SET lock_timeout TO '100ms'
    AS $$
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

CREATE FUNCTION public.guard_inbox_memory() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO '$user', 'public'
    AS $$
BEGIN
    IF get_byte(uuid_send(NEW.event_id), 6) >> 4 = 7
       AND NEW.event_id < (SELECT kept_from FROM bus_tables WHERE name = 'inbox')
       AND NOT EXISTS (SELECT FROM inbox_rest WHERE consumer = NEW.consumer AND event_id = NEW.event_id) THEN
        RAISE EXCEPTION 'event % is older than the inbox remembers: whether it had its effect is not known', NEW.event_id
            USING ERRCODE = 'check_violation', CONSTRAINT = 'inbox_remembers';
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.guard_inbox_version() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NEW.version <= OLD.version THEN
        RAISE EXCEPTION '% has seen % at version %, not at %', OLD.consumer, OLD.subject, OLD.version, NEW.version
            USING ERRCODE = 'check_violation', CONSTRAINT = 'inbox_versions_grow';
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.messages_numbered_once_in_all_months() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO '$user', 'public'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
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

CREATE FUNCTION public.month_table_name(of regclass, suffix text) RETURNS text
    LANGUAGE sql STABLE
    AS $$
    SELECT format('%s.%I', relnamespace::regnamespace, relname || suffix) FROM pg_catalog.pg_class WHERE oid = of
$$;

CREATE FUNCTION public.prepare_months(of regclass, at timestamp with time zone) RETURNS integer
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    SET lock_timeout TO '100ms'
    SET "TimeZone" TO 'UTC'
    AS $_$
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
END $_$;

CREATE FUNCTION public.refuse_change() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    RAISE EXCEPTION 'the change of % is refused by %', TG_TABLE_NAME, TG_NAME
        USING ERRCODE = 'restrict_violation', CONSTRAINT = TG_NAME;
END $$;

CREATE FUNCTION public.replace_with_partitioned_table(old regclass, key name, first_until timestamp with time zone) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    AS $_$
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
END $_$;

CREATE FUNCTION public.try_to_lock_table(name regclass) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
    SET LOCAL lock_timeout = 0;
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', name);
    SET LOCAL lock_timeout = '100ms';
    EXECUTE format('LOCK TABLE %s IN ACCESS EXCLUSIVE MODE', name);
    RETURN true;
EXCEPTION WHEN lock_not_available THEN
    RETURN false;
END $$;

CREATE TABLE public._hexcab_bus_migrations (
    version bigint NOT NULL,
    description text NOT NULL,
    installed_on timestamp with time zone DEFAULT now() NOT NULL,
    success boolean NOT NULL,
    checksum bytea NOT NULL,
    execution_time bigint NOT NULL
);

CREATE TABLE public._hexcab_months_migrations (
    version bigint NOT NULL,
    description text NOT NULL,
    installed_on timestamp with time zone DEFAULT now() NOT NULL,
    success boolean NOT NULL,
    checksum bytea NOT NULL,
    execution_time bigint NOT NULL
);

CREATE TABLE public.alert_notices (
    notice_id uuid NOT NULL,
    alert_id uuid NOT NULL,
    channel text NOT NULL,
    contact text NOT NULL,
    due_time timestamp with time zone NOT NULL,
    expire_time timestamp with time zone NOT NULL,
    attempts integer DEFAULT 0 NOT NULL
);

CREATE TABLE public.alerts (
    alert_id uuid NOT NULL,
    kind text NOT NULL,
    city text NOT NULL,
    trip_id uuid,
    user_name text NOT NULL,
    driver uuid,
    rider uuid,
    lat_e7 integer,
    lon_e7 integer,
    accuracy_m integer DEFAULT 0 NOT NULL,
    stopped_s integer DEFAULT 0 NOT NULL,
    driven_m integer DEFAULT 0 NOT NULL,
    remaining_m integer DEFAULT 0 NOT NULL,
    expected_m integer DEFAULT 0 NOT NULL,
    create_time timestamp with time zone NOT NULL,
    update_time timestamp with time zone NOT NULL,
    taken_by uuid,
    take_time timestamp with time zone,
    closed_by uuid,
    close_time timestamp with time zone,
    close_id uuid,
    note text DEFAULT ''::text NOT NULL,
    invoice_id uuid,
    CONSTRAINT alerts_position_complete CHECK ((num_nonnulls(lat_e7, lon_e7) = ANY (ARRAY[0, 2])))
);

CREATE TABLE public.lapses (
    lapse_id uuid NOT NULL,
    trip_id uuid NOT NULL,
    kind text NOT NULL,
    city text NOT NULL,
    occur_time timestamp with time zone NOT NULL,
    distance_m integer,
    late_s integer,
    currency text,
    former_fare_minor bigint,
    fare_minor bigint
);

CREATE VIEW public.broken_promises AS
 SELECT lapses.lapse_id,
    lapses.trip_id,
    lapses.kind,
    lapses.city,
    lapses.occur_time,
    lapses.distance_m,
    lapses.late_s,
    lapses.currency,
    lapses.former_fare_minor,
    lapses.fare_minor
   FROM public.lapses
  WHERE (NOT (EXISTS ( SELECT
           FROM public.alerts
          WHERE ((alerts.trip_id = lapses.trip_id) AND
                CASE
                    WHEN (lapses.kind = ANY (ARRAY['BOOKING_LATE'::text, 'BOOKING_EXPIRED'::text, 'DRIVER_STOOD'::text])) THEN (alerts.create_time <= lapses.occur_time)
                    WHEN (lapses.kind = 'RIDE_UNPAID'::text) THEN (alerts.kind = 'STEP_CONFLICT'::text)
                    ELSE false
                END))));

CREATE TABLE public.calls (
    request_id uuid NOT NULL,
    trip_id uuid NOT NULL,
    caller text NOT NULL,
    write_time timestamp with time zone NOT NULL
);

CREATE TABLE public.deliveries (
    delivery_id uuid DEFAULT gen_random_uuid() NOT NULL,
    webhook_id uuid NOT NULL,
    event_id uuid NOT NULL,
    event text NOT NULL,
    body text NOT NULL,
    state text DEFAULT 'PENDING'::text NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    tries integer DEFAULT 0 NOT NULL,
    http_status integer,
    error text DEFAULT ''::text NOT NULL,
    replay_id uuid,
    create_time timestamp with time zone NOT NULL,
    attempt_time timestamp with time zone,
    next_attempt_time timestamp with time zone,
    CONSTRAINT deliveries_next_while_pending CHECK (((state = 'PENDING'::text) = (next_attempt_time IS NOT NULL)))
);

CREATE TABLE public.devices (
    device_id uuid NOT NULL,
    user_name text NOT NULL,
    title text NOT NULL,
    provider text NOT NULL,
    address text NOT NULL,
    public_key bytea,
    auth_secret bytea,
    create_time timestamp with time zone NOT NULL,
    other_app_since timestamp with time zone,
    session_id uuid,
    CONSTRAINT devices_keys_of_web_push CHECK ((((provider = 'WEB_PUSH'::text) = (public_key IS NOT NULL)) AND ((provider = 'WEB_PUSH'::text) = (auth_secret IS NOT NULL))))
);

CREATE TABLE public.early_events (
    "position" bigint NOT NULL,
    event_id uuid NOT NULL,
    trip_id uuid NOT NULL,
    trip_event uuid,
    user_name text NOT NULL,
    kind text NOT NULL,
    subject text NOT NULL,
    payload bytea NOT NULL,
    until_time timestamp with time zone NOT NULL
);

ALTER TABLE public.early_events ALTER COLUMN "position" ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.early_events_position_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.email_codes (
    code_id uuid NOT NULL,
    user_name text NOT NULL,
    address text NOT NULL,
    hash bytea NOT NULL,
    tries integer DEFAULT 0 NOT NULL,
    sent boolean DEFAULT false NOT NULL,
    create_time timestamp with time zone NOT NULL
);

CREATE TABLE public.emails (
    user_name text NOT NULL,
    address text NOT NULL,
    confirmed boolean NOT NULL
);

CREATE TABLE public.invoice_mails (
    event_id uuid NOT NULL,
    request bytea NOT NULL,
    due_time timestamp with time zone NOT NULL,
    expire_time timestamp with time zone NOT NULL,
    attempts integer DEFAULT 0 NOT NULL
);

CREATE TABLE public.lines (
    trip_id uuid NOT NULL,
    driver text NOT NULL,
    number integer NOT NULL,
    rider text NOT NULL,
    is_from_driver boolean NOT NULL,
    sentence text NOT NULL,
    text text NOT NULL,
    request_id uuid NOT NULL,
    log_id bigint NOT NULL,
    seq bigint NOT NULL,
    create_time timestamp with time zone NOT NULL,
    write_time timestamp with time zone NOT NULL,
    CONSTRAINT lines_sentence_or_text CHECK (((sentence = ''::text) <> (text = ''::text)))
);

CREATE TABLE public.logs (
    log_id bigint NOT NULL,
    user_name text NOT NULL,
    last_seq bigint NOT NULL,
    acknowledged_seq bigint DEFAULT 0 NOT NULL,
    CONSTRAINT logs_acknowledged_was_written CHECK (((acknowledged_seq >= 0) AND (acknowledged_seq <= last_seq)))
);

ALTER TABLE public.logs ALTER COLUMN log_id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.logs_log_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.messages (
    log_id bigint NOT NULL,
    seq bigint NOT NULL,
    kind text NOT NULL,
    trip_id uuid NOT NULL,
    offer_number integer NOT NULL,
    reason text NOT NULL,
    amount_minor bigint,
    currency text,
    create_time timestamp with time zone NOT NULL,
    expire_time timestamp with time zone,
    write_time timestamp with time zone NOT NULL,
    text text DEFAULT ''::text NOT NULL,
    fleet_title text DEFAULT ''::text NOT NULL
)
PARTITION BY RANGE (write_time);

CREATE TABLE public.messages_rest (
    log_id bigint NOT NULL,
    seq bigint NOT NULL,
    kind text NOT NULL,
    trip_id uuid NOT NULL,
    offer_number integer NOT NULL,
    reason text NOT NULL,
    amount_minor bigint,
    currency text,
    create_time timestamp with time zone NOT NULL,
    expire_time timestamp with time zone,
    write_time timestamp with time zone NOT NULL,
    text text DEFAULT ''::text NOT NULL,
    fleet_title text DEFAULT ''::text NOT NULL
);

CREATE TABLE public.month_partitions (
    partition regclass NOT NULL,
    parent regclass NOT NULL,
    from_time timestamp with time zone NOT NULL,
    to_time timestamp with time zone NOT NULL
);

CREATE TABLE public.month_tables (
    parent regclass NOT NULL,
    key name NOT NULL
);

CREATE TABLE public.notices (
    notice_id uuid NOT NULL,
    channel text NOT NULL,
    user_name text NOT NULL,
    log_id bigint NOT NULL,
    seq bigint NOT NULL,
    kind text NOT NULL,
    trip_id uuid NOT NULL,
    city text NOT NULL,
    about text NOT NULL,
    due_time timestamp with time zone NOT NULL,
    expire_time timestamp with time zone NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    handed_over boolean DEFAULT false NOT NULL,
    pickup_eta_s integer DEFAULT 0 NOT NULL
);

CREATE TABLE public.operator_messages (
    request_id uuid NOT NULL,
    seq bigint NOT NULL,
    create_time timestamp with time zone NOT NULL,
    write_time timestamp with time zone NOT NULL
);

CREATE TABLE public.paused_access (
    id uuid NOT NULL
);

CREATE TABLE public.preferences (
    user_name text NOT NULL,
    language text NOT NULL,
    push boolean NOT NULL,
    sms boolean NOT NULL,
    quiet_from time without time zone,
    quiet_to time without time zone,
    time_zone text,
    CONSTRAINT preferences_quiet_hours_complete CHECK ((num_nonnulls(quiet_from, quiet_to, time_zone) = ANY (ARRAY[0, 3])))
);

CREATE TABLE public.pushes (
    push_id bigint NOT NULL,
    device_id uuid NOT NULL,
    log_id bigint NOT NULL,
    seq bigint NOT NULL,
    kind text NOT NULL,
    trip_id uuid NOT NULL,
    offer_number integer NOT NULL,
    due_time timestamp with time zone NOT NULL,
    expire_time timestamp with time zone NOT NULL,
    attempts integer DEFAULT 0 NOT NULL
);

ALTER TABLE public.pushes ALTER COLUMN push_id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.pushes_push_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.restores (
    last_seq bigint NOT NULL,
    restore_time timestamp with time zone NOT NULL
);

CREATE TABLE public.sent_texts (
    text_id uuid NOT NULL,
    rider uuid NOT NULL,
    trip_id uuid NOT NULL,
    city text NOT NULL,
    send_time timestamp with time zone NOT NULL,
    to_landline boolean DEFAULT false NOT NULL
);

CREATE UNLOGGED TABLE public.stream_users (
    user_name text NOT NULL,
    stream_id uuid NOT NULL
);

CREATE UNLOGGED TABLE public.streams (
    stream_id uuid NOT NULL,
    seen_time timestamp with time zone NOT NULL
);

CREATE TABLE public.webhook_secrets (
    webhook_id uuid NOT NULL,
    number integer NOT NULL,
    request_id uuid NOT NULL,
    create_time timestamp with time zone NOT NULL
);

CREATE TABLE public.webhooks (
    webhook_id uuid NOT NULL,
    request_id uuid NOT NULL,
    title text NOT NULL,
    url text NOT NULL,
    events text[] NOT NULL,
    create_time timestamp with time zone NOT NULL,
    end_time timestamp with time zone,
    gone boolean DEFAULT false NOT NULL
);

ALTER TABLE ONLY public.messages ATTACH PARTITION public.messages_rest DEFAULT;

ALTER TABLE ONLY public._hexcab_bus_migrations
    ADD CONSTRAINT _hexcab_bus_migrations_pkey PRIMARY KEY (version);

ALTER TABLE ONLY public._hexcab_months_migrations
    ADD CONSTRAINT _hexcab_months_migrations_pkey PRIMARY KEY (version);

ALTER TABLE ONLY public.alert_notices
    ADD CONSTRAINT alert_notices_pkey PRIMARY KEY (notice_id);

ALTER TABLE ONLY public.alerts
    ADD CONSTRAINT alerts_pkey PRIMARY KEY (alert_id);

ALTER TABLE ONLY public.calls
    ADD CONSTRAINT calls_pkey PRIMARY KEY (request_id);

ALTER TABLE ONLY public.deliveries
    ADD CONSTRAINT deliveries_event_once UNIQUE (webhook_id, event_id);

ALTER TABLE ONLY public.deliveries
    ADD CONSTRAINT deliveries_pkey PRIMARY KEY (delivery_id);

ALTER TABLE ONLY public.devices
    ADD CONSTRAINT devices_address_once UNIQUE (provider, address);

ALTER TABLE ONLY public.devices
    ADD CONSTRAINT devices_pkey PRIMARY KEY (device_id);

ALTER TABLE ONLY public.early_events
    ADD CONSTRAINT early_events_once UNIQUE (event_id);

ALTER TABLE ONLY public.early_events
    ADD CONSTRAINT early_events_pkey PRIMARY KEY ("position");

ALTER TABLE ONLY public.email_codes
    ADD CONSTRAINT email_codes_pkey PRIMARY KEY (code_id);

ALTER TABLE ONLY public.emails
    ADD CONSTRAINT emails_pkey PRIMARY KEY (user_name);

ALTER TABLE ONLY public.invoice_mails
    ADD CONSTRAINT invoice_mails_pkey PRIMARY KEY (event_id);

ALTER TABLE ONLY public.lapses
    ADD CONSTRAINT lapses_once_per_trip UNIQUE (trip_id, kind);

ALTER TABLE ONLY public.lapses
    ADD CONSTRAINT lapses_pkey PRIMARY KEY (lapse_id);

ALTER TABLE ONLY public.lines
    ADD CONSTRAINT lines_numbered_once PRIMARY KEY (trip_id, driver, number);

ALTER TABLE ONLY public.lines
    ADD CONSTRAINT lines_one_per_message UNIQUE (log_id, seq);

ALTER TABLE ONLY public.lines
    ADD CONSTRAINT lines_request_once UNIQUE (request_id);

ALTER TABLE ONLY public.logs
    ADD CONSTRAINT logs_one_per_user UNIQUE (user_name);

ALTER TABLE ONLY public.logs
    ADD CONSTRAINT logs_pkey PRIMARY KEY (log_id);

ALTER TABLE ONLY public.messages_rest
    ADD CONSTRAINT messages_numbered_once PRIMARY KEY (log_id, seq);

ALTER TABLE ONLY public.month_partitions
    ADD CONSTRAINT month_partitions_pkey PRIMARY KEY (partition);

ALTER TABLE ONLY public.month_tables
    ADD CONSTRAINT month_tables_pkey PRIMARY KEY (parent);

ALTER TABLE ONLY public.notices
    ADD CONSTRAINT notices_one_per_message UNIQUE (log_id, seq, channel);

ALTER TABLE ONLY public.notices
    ADD CONSTRAINT notices_pkey PRIMARY KEY (notice_id);

ALTER TABLE ONLY public.operator_messages
    ADD CONSTRAINT operator_messages_pkey PRIMARY KEY (request_id);

ALTER TABLE ONLY public.paused_access
    ADD CONSTRAINT paused_access_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.preferences
    ADD CONSTRAINT preferences_pkey PRIMARY KEY (user_name);

ALTER TABLE ONLY public.pushes
    ADD CONSTRAINT pushes_pkey PRIMARY KEY (push_id);

ALTER TABLE ONLY public.restores
    ADD CONSTRAINT restores_pkey PRIMARY KEY (last_seq);

ALTER TABLE ONLY public.sent_texts
    ADD CONSTRAINT sent_texts_pkey PRIMARY KEY (text_id);

ALTER TABLE ONLY public.stream_users
    ADD CONSTRAINT stream_users_pkey PRIMARY KEY (user_name, stream_id);

ALTER TABLE ONLY public.streams
    ADD CONSTRAINT streams_pkey PRIMARY KEY (stream_id);

ALTER TABLE ONLY public.webhook_secrets
    ADD CONSTRAINT webhook_secrets_pkey PRIMARY KEY (webhook_id, number);

ALTER TABLE ONLY public.webhook_secrets
    ADD CONSTRAINT webhook_secrets_request_once UNIQUE (webhook_id, request_id);

ALTER TABLE ONLY public.webhooks
    ADD CONSTRAINT webhooks_pkey PRIMARY KEY (webhook_id);

ALTER TABLE ONLY public.webhooks
    ADD CONSTRAINT webhooks_request_once UNIQUE (request_id);

CREATE INDEX alert_notices_by_time ON public.alert_notices USING btree (due_time);

CREATE INDEX alert_notices_of_alert ON public.alert_notices USING btree (alert_id);

CREATE INDEX alerts_newest ON public.alerts USING btree (create_time, alert_id);

CREATE INDEX alerts_of_driver ON public.alerts USING btree (driver);

CREATE INDEX alerts_of_rider ON public.alerts USING btree (rider);

CREATE INDEX alerts_of_trip ON public.alerts USING btree (trip_id);

CREATE UNIQUE INDEX alerts_once_per_ride ON public.alerts USING btree (trip_id, kind) WHERE (kind <> 'SOS'::text);

CREATE INDEX alerts_open ON public.alerts USING btree (create_time, alert_id) WHERE (close_time IS NULL);

CREATE INDEX alerts_open_sos ON public.alerts USING btree (user_name) WHERE ((kind = 'SOS'::text) AND (close_time IS NULL));

CREATE INDEX calls_by_time ON public.calls USING btree (write_time);

CREATE INDEX calls_of_caller ON public.calls USING btree (caller, trip_id);

CREATE INDEX deliveries_by_age ON public.deliveries USING brin (create_time);

CREATE INDEX deliveries_by_state ON public.deliveries USING btree (webhook_id, state, create_time, delivery_id);

CREATE INDEX deliveries_by_time ON public.deliveries USING btree (webhook_id, create_time, delivery_id);

CREATE INDEX deliveries_due ON public.deliveries USING btree (webhook_id, next_attempt_time) WHERE (state = 'PENDING'::text);

CREATE INDEX devices_of_user ON public.devices USING btree (user_name, create_time);

CREATE INDEX early_events_by_time ON public.early_events USING btree (until_time);

CREATE INDEX early_events_by_trip ON public.early_events USING btree (trip_id, "position");

CREATE INDEX email_codes_of_address ON public.email_codes USING btree (address, create_time);

CREATE INDEX email_codes_of_user ON public.email_codes USING btree (user_name, create_time);

CREATE INDEX invoice_mails_by_time ON public.invoice_mails USING btree (due_time);

CREATE INDEX lapses_newest ON public.lapses USING btree (occur_time, lapse_id);

CREATE INDEX lines_by_time ON public.lines USING btree (write_time);

CREATE INDEX lines_of_driver ON public.lines USING btree (driver);

CREATE INDEX lines_of_rider ON public.lines USING btree (rider);

CREATE INDEX messages_by_time ON public.messages_rest USING brin (write_time);

CREATE INDEX notices_by_time ON public.notices USING btree (channel, due_time);

CREATE INDEX notices_by_trip ON public.notices USING btree (trip_id);

CREATE INDEX notices_of_user ON public.notices USING btree (user_name);

CREATE INDEX pushes_by_device ON public.pushes USING btree (device_id);

CREATE INDEX pushes_by_message ON public.pushes USING btree (log_id, seq);

CREATE INDEX pushes_by_time ON public.pushes USING btree (due_time);

CREATE INDEX pushes_by_trip ON public.pushes USING btree (trip_id);

CREATE INDEX sent_texts_by_time ON public.sent_texts USING btree (send_time);

CREATE INDEX sent_texts_of_rider ON public.sent_texts USING btree (rider);

CREATE INDEX stream_users_by_stream ON public.stream_users USING btree (stream_id);

CREATE INDEX webhooks_by_time ON public.webhooks USING btree (create_time, webhook_id);

CREATE TRIGGER logs_never_count_back BEFORE UPDATE ON public.logs FOR EACH ROW WHEN (((new.last_seq < old.last_seq) OR (new.acknowledged_seq < old.acknowledged_seq))) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER messages_never_change BEFORE UPDATE ON public.messages FOR EACH ROW EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER messages_numbered_once_in_all_months AFTER INSERT ON public.messages REFERENCING NEW TABLE AS added FOR EACH STATEMENT EXECUTE FUNCTION public.messages_numbered_once_in_all_months();

CREATE TRIGGER messages_numbered_once_in_all_months AFTER INSERT ON public.messages_rest REFERENCING NEW TABLE AS added FOR EACH STATEMENT EXECUTE FUNCTION public.messages_numbered_once_in_all_months();

CREATE TRIGGER webhooks_end_for_ever BEFORE UPDATE ON public.webhooks FOR EACH ROW WHEN ((old.end_time IS NOT NULL)) EXECUTE FUNCTION public.refuse_change();

ALTER TABLE ONLY public.alert_notices
    ADD CONSTRAINT alert_notices_alert_known FOREIGN KEY (alert_id) REFERENCES public.alerts(alert_id) ON DELETE CASCADE;

ALTER TABLE ONLY public.deliveries
    ADD CONSTRAINT deliveries_webhook_known FOREIGN KEY (webhook_id) REFERENCES public.webhooks(webhook_id);

ALTER TABLE ONLY public.month_partitions
    ADD CONSTRAINT month_partitions_of_a_table FOREIGN KEY (parent) REFERENCES public.month_tables(parent);

ALTER TABLE ONLY public.pushes
    ADD CONSTRAINT pushes_device_known FOREIGN KEY (device_id) REFERENCES public.devices(device_id) ON DELETE CASCADE;

ALTER TABLE ONLY public.stream_users
    ADD CONSTRAINT stream_users_stream_known FOREIGN KEY (stream_id) REFERENCES public.streams(stream_id) ON DELETE CASCADE;

ALTER TABLE ONLY public.webhook_secrets
    ADD CONSTRAINT webhook_secrets_webhook_known FOREIGN KEY (webhook_id) REFERENCES public.webhooks(webhook_id);
