-- The schema after all migrations, without rights and dated partitions. The outbox and the inbox
-- are in libs/bus/migrations. This file is generated: `./dev test schemas` updates it.

CREATE FUNCTION public.delete_unbooked_quotes() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    DELETE FROM unbooked_quotes WHERE quote_id = OLD.quote_id;
    RETURN NULL;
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

CREATE FUNCTION public.minor_sum(amounts bigint[]) RETURNS numeric
    LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
    RETURN (SELECT COALESCE(sum(amount.amount), (0)::numeric) AS "coalesce" FROM unnest(minor_sum.amounts) amount(amount));

CREATE FUNCTION public.refuse_change() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    RAISE EXCEPTION '% rows are never changed', TG_TABLE_NAME
        USING ERRCODE = 'restrict_violation', CONSTRAINT = TG_TABLE_NAME || '_never_change';
END $$;

CREATE TABLE public._hexcab_bus_migrations (
    version bigint NOT NULL,
    description text NOT NULL,
    installed_on timestamp with time zone DEFAULT now() NOT NULL,
    success boolean NOT NULL,
    checksum bytea NOT NULL,
    execution_time bigint NOT NULL
);

CREATE TABLE public.changed_quotes (
    quote_id uuid NOT NULL,
    former uuid NOT NULL
);

CREATE TABLE public.demand (
    kind text NOT NULL,
    subject_id uuid NOT NULL,
    city text NOT NULL,
    cell bigint NOT NULL,
    rider_id uuid NOT NULL,
    occur_time timestamp with time zone NOT NULL,
    observed_by uuid,
    CONSTRAINT demand_kind_check CHECK ((kind = ANY (ARRAY['quote'::text, 'request'::text])))
);

CREATE TABLE public.fare_policies (
    city text NOT NULL,
    version integer NOT NULL,
    fares jsonb NOT NULL,
    valid_from timestamp with time zone NOT NULL,
    tariffs jsonb,
    CONSTRAINT fare_policies_from_1 CHECK ((version >= 1))
);

CREATE TABLE public.quotes (
    quote_id uuid NOT NULL,
    request_id uuid NOT NULL,
    rider_id uuid NOT NULL,
    city text NOT NULL,
    product text NOT NULL,
    pickup_lat_e7 integer NOT NULL,
    pickup_lon_e7 integer NOT NULL,
    dropoff_lat_e7 integer NOT NULL,
    dropoff_lon_e7 integer NOT NULL,
    duration_s integer NOT NULL,
    distance_m integer NOT NULL,
    currency text NOT NULL,
    price_minor bigint NOT NULL,
    driver_pay_minor bigint NOT NULL,
    tax_minor bigint NOT NULL,
    cancellation_fee_minor bigint NOT NULL,
    line_labels text[] NOT NULL,
    line_amounts_minor bigint[] NOT NULL,
    surge_bp integer NOT NULL,
    surge_snapshot uuid,
    fare_version integer NOT NULL,
    create_time timestamp with time zone NOT NULL,
    expire_time timestamp with time zone NOT NULL,
    traceparent text,
    needs text[] DEFAULT '{}'::text[] NOT NULL,
    pickup_at timestamp with time zone,
    tax_bp integer,
    waiting_free_s integer,
    meter_hold_minor bigint,
    meter_limit_minor bigint,
    waiting_paid_after_s integer,
    waiting_minute_minor bigint,
    has_no_destination boolean DEFAULT false NOT NULL,
    meter_is_by_way boolean DEFAULT false NOT NULL,
    stop_lats_e7 integer[] DEFAULT '{}'::integer[] NOT NULL,
    stop_lons_e7 integer[] DEFAULT '{}'::integer[] NOT NULL,
    stop_waits_s integer[] DEFAULT '{}'::integer[] NOT NULL,
    passenger_count smallint DEFAULT 0 NOT NULL,
    luggage_count smallint DEFAULT 0 NOT NULL,
    replaces uuid,
    via_lats_e7 integer[] DEFAULT '{}'::integer[] NOT NULL,
    via_lons_e7 integer[] DEFAULT '{}'::integer[] NOT NULL,
    tariff_time timestamp with time zone,
    customer uuid,
    price_terms jsonb,
    CONSTRAINT quotes_cancellation_fee_minor_check CHECK ((cancellation_fee_minor >= 0)),
    CONSTRAINT quotes_currency_check CHECK ((currency ~ '^[A-Z]{3}$'::text)),
    CONSTRAINT quotes_distance_m_check CHECK ((distance_m >= 0)),
    CONSTRAINT quotes_driver_pay_minor_check CHECK ((driver_pay_minor >= 0)),
    CONSTRAINT quotes_duration_s_check CHECK ((duration_s >= 0)),
    CONSTRAINT quotes_expire_later CHECK ((expire_time > create_time)),
    CONSTRAINT quotes_lines_are_labelled CHECK ((cardinality(line_labels) = cardinality(line_amounts_minor))),
    CONSTRAINT quotes_lines_are_the_price CHECK ((public.minor_sum(line_amounts_minor) = (price_minor)::numeric)),
    CONSTRAINT quotes_price_minor_check CHECK ((price_minor >= 0)),
    CONSTRAINT quotes_shares_fit CHECK (((driver_pay_minor + tax_minor) <= price_minor)),
    CONSTRAINT quotes_surge_bp_check CHECK ((surge_bp > 0)),
    CONSTRAINT quotes_tax_minor_check CHECK ((tax_minor >= 0))
);

CREATE TABLE public.surge_snapshots (
    snapshot_id uuid NOT NULL,
    city text NOT NULL,
    slot bigint NOT NULL,
    create_time timestamp with time zone NOT NULL,
    cells jsonb NOT NULL
);

CREATE TABLE public.surge_turn (
    unused boolean
);

CREATE TABLE public.unbooked_quotes (
    quote_id uuid NOT NULL,
    create_time timestamp with time zone NOT NULL
);

CREATE TABLE public.waiting_trips (
    trip_id uuid NOT NULL,
    city text NOT NULL,
    cell bigint NOT NULL,
    start_time timestamp with time zone NOT NULL,
    rider uuid,
    arrive_time timestamp with time zone
);

ALTER TABLE ONLY public._hexcab_bus_migrations
    ADD CONSTRAINT _hexcab_bus_migrations_pkey PRIMARY KEY (version);

ALTER TABLE ONLY public.changed_quotes
    ADD CONSTRAINT changed_quotes_pkey PRIMARY KEY (quote_id);

ALTER TABLE ONLY public.demand
    ADD CONSTRAINT demand_once PRIMARY KEY (kind, subject_id);

ALTER TABLE ONLY public.fare_policies
    ADD CONSTRAINT fare_policies_pkey PRIMARY KEY (city, version);

ALTER TABLE public.quotes
    ADD CONSTRAINT quotes_meter_is_complete CHECK (((num_nulls(meter_hold_minor, meter_limit_minor) = ANY (ARRAY[0, 2])) AND ((meter_hold_minor IS NULL) OR ((tax_bp IS NOT NULL) AND (meter_hold_minor >= price_minor) AND (meter_limit_minor >= meter_hold_minor))))) NOT VALID;

ALTER TABLE public.quotes
    ADD CONSTRAINT quotes_open_order_is_metered CHECK (((NOT has_no_destination) OR (meter_hold_minor IS NOT NULL))) NOT VALID;

ALTER TABLE ONLY public.quotes
    ADD CONSTRAINT quotes_pkey PRIMARY KEY (quote_id);

ALTER TABLE public.quotes
    ADD CONSTRAINT quotes_points_are_complete CHECK (((cardinality(stop_lats_e7) = cardinality(stop_lons_e7)) AND (cardinality(stop_lats_e7) = cardinality(stop_waits_s)) AND (cardinality(via_lats_e7) = cardinality(via_lons_e7)))) NOT VALID;

ALTER TABLE ONLY public.quotes
    ADD CONSTRAINT quotes_request_once UNIQUE (request_id);

ALTER TABLE ONLY public.surge_snapshots
    ADD CONSTRAINT surge_snapshots_once UNIQUE (city, slot);

ALTER TABLE ONLY public.surge_snapshots
    ADD CONSTRAINT surge_snapshots_pkey PRIMARY KEY (snapshot_id);

ALTER TABLE ONLY public.unbooked_quotes
    ADD CONSTRAINT unbooked_quotes_pkey PRIMARY KEY (quote_id);

ALTER TABLE ONLY public.waiting_trips
    ADD CONSTRAINT waiting_trips_pkey PRIMARY KEY (trip_id);

CREATE INDEX demand_in_window ON public.demand USING btree (city, occur_time);

CREATE INDEX demand_not_observed ON public.demand USING btree (city) WHERE (observed_by IS NULL);

CREATE INDEX quotes_by_rider ON public.quotes USING btree (rider_id, create_time, quote_id);

CREATE INDEX surge_snapshots_by_time ON public.surge_snapshots USING btree (city, create_time);

CREATE INDEX unbooked_quotes_by_time ON public.unbooked_quotes USING btree (create_time);

CREATE TRIGGER fare_policies_never_change BEFORE DELETE OR UPDATE ON public.fare_policies FOR EACH ROW EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER quotes_delete_unbooked AFTER DELETE ON public.quotes FOR EACH ROW EXECUTE FUNCTION public.delete_unbooked_quotes();

CREATE TRIGGER quotes_never_change BEFORE UPDATE ON public.quotes FOR EACH ROW EXECUTE FUNCTION public.refuse_change();

ALTER TABLE ONLY public.changed_quotes
    ADD CONSTRAINT changed_quotes_quote_id_fkey FOREIGN KEY (quote_id) REFERENCES public.quotes(quote_id) ON DELETE CASCADE;

ALTER TABLE ONLY public.quotes
    ADD CONSTRAINT quotes_fare_known FOREIGN KEY (city, fare_version) REFERENCES public.fare_policies(city, version);
