-- The schema after all migrations, without rights and dated partitions. The outbox and the inbox
-- are in libs/bus/migrations. This file is generated: `./dev test schemas` updates it.

CREATE FUNCTION public.count_codes() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    INSERT INTO code_counts
    SELECT i.scope, i.value, to_timestamp(floor(extract(epoch FROM c.create_time) / 300) * 300),
        CASE TG_OP WHEN 'INSERT' THEN count(*) ELSE -count(*) END
    FROM changed c CROSS JOIN LATERAL
        (VALUES ('ADDRESS', c.address), ('PREFIX', c.prefix), ('SERVICE', '')) i (scope, value)
    WHERE i.value IS NOT NULL
    GROUP BY 1, 2, 3 ORDER BY 1, 2, 3
    ON CONFLICT (scope, value, begin_time) DO UPDATE SET codes = code_counts.codes + excluded.codes;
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

CREATE FUNCTION public.record_access_change() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    changed uuid := coalesce(to_jsonb(NEW), to_jsonb(OLD)) ->> TG_ARGV[1];
BEGIN
    INSERT INTO access_changes (kind, id) VALUES (TG_ARGV[0], changed);
    PERFORM pg_notify('access_changes', TG_ARGV[0] || ' ' || changed);
    RETURN NULL;
END $$;

CREATE FUNCTION public.refuse_change() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    RAISE EXCEPTION 'the change of % is refused by %', TG_TABLE_NAME, TG_NAME
        USING ERRCODE = 'restrict_violation', CONSTRAINT = TG_NAME;
END $$;

CREATE FUNCTION public.remember_use() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    UPDATE accounts SET use_time = greatest(use_time, OLD.refresh_time) WHERE account_id = OLD.account_id AND role = 'RIDER';
    RETURN NULL;
END $$;

CREATE FUNCTION public.search_keys(words text) RETURNS text[]
    LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
    RETURN ARRAY(SELECT substr(search_keys.words, place.place, lengths.letters) AS substr FROM generate_series(1, length(search_keys.words)) place(place), (VALUES (2), (3)) lengths(letters) WHERE ((((place.place + lengths.letters) - 1) <= length(search_keys.words)) AND ((lengths.letters = 3) OR (substr(search_keys.words, place.place, 1) = ' '::text))));

CREATE FUNCTION public.search_letters(written text) RETURNS text
    LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
    RETURN regexp_replace(replace(replace(replace(replace(replace(replace(replace(translate(lower((regexp_replace(NORMALIZE(written, NFKD), '[\u0300-\u036f\u0591-\u05c7\u064b-\u065f\u0027\u2019\u02bc]'::text, ''::text, 'g'::text) COLLATE "C")), 'ΑΒΓΔΕΖΗΘΙΚΛΜΝΞΟΠΡΣΤΥΦΧΨΩЂЄЅІЈЉЊЋЏАБВГДЕЖЗИКЛМНОПРСТУФХЦЧШЩЪЫЬЭЮЯҐҒҚҢҮҰҺӘӨԱԲԳԴԵԶԷԸԹԺԻԼԽԾԿՀՁՂՃՄՅՆՇՈՉՊՋՌՍՎՏՐՑՒՓՔՕՖςØøŁłĐđÐðĦħıƏə'::text, 'αβγδεζηθικλμνξοπρστυφχψωђєѕіјљњћџабвгдежзиклмнопрстуфхцчшщъыьэюяґғқңүұһәөաբգդեզէըթժիլխծկհձղճմյնշոչպջռսվտրցւփքօֆσoollddddhhiee'::text), 'ß'::text, 'ss'::text), 'Æ'::text, 'ae'::text), 'æ'::text, 'ae'::text), 'Œ'::text, 'oe'::text), 'œ'::text, 'oe'::text), 'Þ'::text, 'th'::text), 'þ'::text, 'th'::text), '[\u0001-\u002f\u003a-\u0060\u007b-\u00bf\u2000-\u206f\u3000-\u303f]+'::text, ' '::text, 'g'::text);

CREATE FUNCTION public.search_name(written text) RETURNS text
    LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
    RETURN ((' '::text || regexp_replace(regexp_replace(public.search_letters(written), '([aou])e'::text, '\1'::text, 'g'::text), '[\u3040-\u30ff\u3400-\u9fff]'::text, ' \& '::text, 'g'::text)) || ' '::text);

CREATE FUNCTION public.search_plate(written text) RETURNS text
    LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
    RETURN ((' '::text || replace(public.search_letters(written), ' '::text, ''::text)) || ' '::text);

CREATE TABLE public._hexcab_bus_migrations (
    version bigint NOT NULL,
    description text NOT NULL,
    installed_on timestamp with time zone DEFAULT now() NOT NULL,
    success boolean NOT NULL,
    checksum bytea NOT NULL,
    execution_time bigint NOT NULL
);

CREATE TABLE public.access_changes (
    kind text NOT NULL,
    id uuid NOT NULL,
    change_time timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.accounts (
    account_id uuid NOT NULL,
    role text NOT NULL,
    phone text,
    create_time timestamp with time zone NOT NULL,
    email text,
    full_name text,
    fleet text,
    operator_role text,
    fleet_phone_time timestamp with time zone,
    use_time timestamp with time zone,
    CONSTRAINT accounts_contact_of_role CHECK ((((role = 'OPERATOR'::text) = (email IS NOT NULL)) AND ((role <> 'OPERATOR'::text) OR (phone IS NULL)))),
    CONSTRAINT accounts_email_in_lower_case CHECK ((email = lower(email))),
    CONSTRAINT accounts_only_operators_have_an_operator_role CHECK (((operator_role IS NULL) OR (role = 'OPERATOR'::text))),
    CONSTRAINT accounts_operator_role_known CHECK ((operator_role = ANY (ARRAY['ACCOUNTANT'::text, 'DISPATCHER'::text, 'VIEWER'::text]))),
    CONSTRAINT accounts_phone_is_e164 CHECK ((phone ~ '^\+[1-9][0-9]{6,14}$'::text)),
    CONSTRAINT accounts_riders_have_no_fleet CHECK (((fleet IS NULL) OR (role <> 'RIDER'::text))),
    CONSTRAINT accounts_role_known CHECK ((role = ANY (ARRAY['RIDER'::text, 'DRIVER'::text, 'OPERATOR'::text])))
);

CREATE TABLE public.actions (
    action_id uuid NOT NULL,
    actor text NOT NULL,
    method text NOT NULL,
    object text NOT NULL,
    idempotency_key text NOT NULL,
    trace_id text NOT NULL,
    address text NOT NULL,
    http_status integer,
    reason text NOT NULL,
    create_time timestamp with time zone NOT NULL,
    note text DEFAULT ''::text NOT NULL
);

CREATE TABLE public.api_keys (
    key_id uuid NOT NULL,
    request_id uuid NOT NULL,
    title text NOT NULL,
    scopes text[] NOT NULL,
    secret_hash bytea NOT NULL,
    created_by uuid NOT NULL,
    create_time timestamp with time zone NOT NULL,
    last_use_time timestamp with time zone,
    end_time timestamp with time zone,
    fleet text,
    customers uuid[] DEFAULT '{}'::uuid[] NOT NULL
);

CREATE TABLE public.code_counts (
    scope text NOT NULL,
    value text NOT NULL,
    begin_time timestamp with time zone NOT NULL,
    codes bigint NOT NULL
);

CREATE TABLE public.codes (
    code_id uuid NOT NULL,
    request_id uuid NOT NULL,
    role text NOT NULL,
    phone text NOT NULL,
    prefix text NOT NULL,
    address text,
    code_hash bytea NOT NULL,
    sent boolean DEFAULT false NOT NULL,
    tries integer DEFAULT 0 NOT NULL,
    create_time timestamp with time zone NOT NULL,
    expire_time timestamp with time zone NOT NULL,
    sign_in_id uuid,
    session_id uuid,
    installation bytea,
    known boolean DEFAULT false NOT NULL,
    CONSTRAINT codes_not_used_after_the_last_try CHECK (((session_id IS NULL) OR (tries < 5))),
    CONSTRAINT codes_tries_within_limit CHECK ((tries <= 5)),
    CONSTRAINT codes_used_by_a_request CHECK (((sign_in_id IS NULL) = (session_id IS NULL)))
);

CREATE TABLE public.codes_lock (
);

CREATE TABLE public.customer_desks (
    desk_id uuid NOT NULL,
    request_id uuid NOT NULL,
    customer_id uuid NOT NULL,
    title text NOT NULL,
    cost_centre text,
    max_ride_minor bigint,
    key_hash bytea NOT NULL,
    create_time timestamp with time zone NOT NULL
);

CREATE TABLE public.customer_members (
    member_id uuid NOT NULL,
    customer_id uuid NOT NULL,
    contact text NOT NULL,
    cost_centre text,
    max_ride_minor bigint,
    orders_for_others boolean NOT NULL,
    create_time timestamp with time zone NOT NULL
);

CREATE TABLE public.customers (
    customer_id uuid NOT NULL,
    request_id uuid,
    number integer NOT NULL,
    city text NOT NULL,
    version integer NOT NULL,
    account jsonb NOT NULL,
    title text GENERATED ALWAYS AS ((account ->> 'title'::text)) STORED NOT NULL,
    create_time timestamp with time zone NOT NULL,
    CONSTRAINT customers_number_is_a_debtor CHECK (((number >= 10001) AND (number <= 69999)))
);

CREATE TABLE public.documents (
    account_id uuid NOT NULL,
    kind text NOT NULL,
    approved boolean NOT NULL,
    number text NOT NULL,
    expire_date date
);

CREATE TABLE public.driver_work (
    account_id uuid NOT NULL,
    driving boolean NOT NULL,
    start_time timestamp with time zone NOT NULL,
    end_time timestamp with time zone NOT NULL,
    record_time timestamp with time zone NOT NULL,
    CONSTRAINT driver_work_ends_later CHECK ((end_time > start_time))
);

CREATE TABLE public.drivers (
    account_id uuid NOT NULL,
    version integer NOT NULL,
    state text NOT NULL,
    suspension_reason text,
    decided_by uuid,
    first_name text NOT NULL,
    last_name text NOT NULL,
    new_first_name text,
    new_last_name text,
    vehicle_in_use text,
    import_id uuid,
    create_time timestamp with time zone NOT NULL,
    CONSTRAINT drivers_have_a_name CHECK ((first_name <> ''::text)),
    CONSTRAINT drivers_new_name_is_complete CHECK (((new_first_name IS NULL) = (new_last_name IS NULL))),
    CONSTRAINT drivers_state_known CHECK ((state = ANY (ARRAY['APPLIED'::text, 'APPROVED'::text, 'SUSPENDED'::text]))),
    CONSTRAINT drivers_suspended_with_a_reason CHECK (((state = 'SUSPENDED'::text) = (suspension_reason IS NOT NULL)))
);

CREATE TABLE public.earlier_phones (
    account_id uuid NOT NULL,
    phone text NOT NULL,
    end_time timestamp with time zone NOT NULL
);

CREATE TABLE public.erasures (
    account_id uuid NOT NULL,
    role text NOT NULL,
    request_id uuid NOT NULL,
    operator_id uuid,
    erase_time timestamp with time zone NOT NULL,
    repeats integer DEFAULT 0 NOT NULL,
    repeat_time timestamp with time zone
);

CREATE TABLE public.exports (
    request_id uuid NOT NULL,
    account_id uuid NOT NULL,
    create_time timestamp with time zone NOT NULL
);

CREATE TABLE public.fleets (
    fleet text NOT NULL,
    title text NOT NULL,
    email text NOT NULL,
    phone text NOT NULL,
    address text NOT NULL,
    tax_id text NOT NULL,
    accepts_rides boolean NOT NULL,
    max_commission_bp integer NOT NULL,
    create_time timestamp with time zone NOT NULL,
    CONSTRAINT fleets_commission_is_a_part CHECK (((max_commission_bp >= 0) AND (max_commission_bp <= 10000))),
    CONSTRAINT fleets_name_is_a_slug CHECK ((fleet ~ '^[a-z0-9_]{1,32}$'::text))
);

CREATE TABLE public.installations (
    account_id uuid NOT NULL,
    installation bytea NOT NULL,
    sign_in_time timestamp with time zone NOT NULL
);

CREATE TABLE public.operator_links (
    link_id uuid NOT NULL,
    request_id uuid NOT NULL,
    email text,
    create_time timestamp with time zone NOT NULL,
    expire_time timestamp with time zone NOT NULL,
    set_up_id uuid,
    session_id uuid,
    fleet text,
    operator_role text,
    invited_by uuid,
    CONSTRAINT operator_links_operator_role_known CHECK ((operator_role = ANY (ARRAY['ACCOUNTANT'::text, 'DISPATCHER'::text, 'VIEWER'::text]))),
    CONSTRAINT operator_links_used_by_a_request CHECK (((set_up_id IS NULL) = (session_id IS NULL)))
);

CREATE TABLE public.operator_subjects (
    account_id uuid NOT NULL,
    issuer text NOT NULL,
    client_id text NOT NULL,
    subject text NOT NULL
);

CREATE TABLE public.operator_tries (
    try_id uuid NOT NULL,
    email_hash bytea NOT NULL,
    address text NOT NULL,
    succeeded boolean DEFAULT false NOT NULL,
    create_time timestamp with time zone NOT NULL
);

CREATE TABLE public.operator_tries_lock (
);

CREATE TABLE public.operators (
    account_id uuid NOT NULL,
    password_hash text NOT NULL,
    link_id uuid NOT NULL,
    totp_step bigint NOT NULL,
    sign_in_id uuid NOT NULL,
    session_id uuid NOT NULL,
    create_time timestamp with time zone NOT NULL,
    role_assumed boolean DEFAULT false NOT NULL
);

CREATE TABLE public.passkey_challenges (
    challenge_id uuid NOT NULL,
    account_id uuid,
    state bytea NOT NULL,
    expire_time timestamp with time zone NOT NULL,
    request_id uuid,
    session_id uuid,
    CONSTRAINT passkey_challenges_used_by_a_request CHECK (((session_id IS NULL) OR (request_id IS NOT NULL)))
);

CREATE TABLE public.passkeys (
    passkey_id uuid NOT NULL,
    request_id uuid NOT NULL,
    account_id uuid NOT NULL,
    title text NOT NULL,
    credential_id bytea NOT NULL,
    public_key bytea NOT NULL,
    state bytea NOT NULL,
    create_time timestamp with time zone NOT NULL,
    last_use_time timestamp with time zone
);

CREATE TABLE public.paused_access (
    id uuid NOT NULL
);

CREATE TABLE public.photo_images (
    photo_id uuid NOT NULL,
    content bytea NOT NULL
);
ALTER TABLE ONLY public.photo_images ALTER COLUMN content SET STORAGE EXTERNAL;

CREATE TABLE public.photos (
    photo_id uuid NOT NULL,
    account_id uuid NOT NULL,
    subject text NOT NULL,
    document text,
    plate text,
    state text NOT NULL,
    rejection_reason text,
    create_time timestamp with time zone NOT NULL,
    delete_time timestamp with time zone,
    CONSTRAINT photos_kept_only_if_approved CHECK (((delete_time IS NOT NULL) OR ((state = 'APPROVED'::text) AND (document IS NULL))))
);

CREATE TABLE public.position_keys (
    key_id uuid NOT NULL,
    request_id uuid NOT NULL,
    account_id uuid NOT NULL,
    title text NOT NULL,
    city text NOT NULL,
    available boolean NOT NULL,
    secret_hash bytea NOT NULL,
    create_time timestamp with time zone NOT NULL,
    last_use_time timestamp with time zone,
    end_time timestamp with time zone
);

CREATE TABLE public.recovery_codes (
    account_id uuid NOT NULL,
    code_hash bytea NOT NULL,
    set_id uuid NOT NULL,
    request_id uuid NOT NULL,
    create_time timestamp with time zone NOT NULL,
    sign_in_id uuid,
    session_id uuid,
    CONSTRAINT recovery_codes_used_by_a_request CHECK (((sign_in_id IS NULL) = (session_id IS NULL)))
);

CREATE TABLE public.requests (
    request_id uuid NOT NULL,
    body_hash bytea NOT NULL,
    asked_at timestamp with time zone NOT NULL
);

CREATE TABLE public.restored_withdrawals (
    account_id uuid NOT NULL,
    kind text NOT NULL,
    role text NOT NULL,
    detail text NOT NULL,
    operator_id uuid
);

CREATE TABLE public.rider_id_times (
    first_time timestamp with time zone,
    last_time timestamp with time zone
);

CREATE TABLE public.sessions (
    session_id uuid NOT NULL,
    account_id uuid NOT NULL,
    device text NOT NULL,
    generation integer NOT NULL,
    create_time timestamp with time zone NOT NULL,
    refresh_time timestamp with time zone NOT NULL,
    expire_time timestamp with time zone NOT NULL,
    end_time timestamp with time zone
);

CREATE TABLE public.signing_keys (
    key_id uuid NOT NULL,
    request_id uuid NOT NULL,
    create_time timestamp with time zone NOT NULL,
    sign_time timestamp with time zone NOT NULL
);

CREATE TABLE public.single_sign_ons (
    single_sign_on_id uuid NOT NULL,
    device text NOT NULL,
    expire_time timestamp with time zone NOT NULL,
    sign_in_id uuid,
    session_id uuid,
    CONSTRAINT single_sign_ons_used_by_a_request CHECK (((sign_in_id IS NULL) = (session_id IS NULL)))
);

CREATE TABLE public.vehicle_uses (
    account_id uuid NOT NULL,
    plate text NOT NULL,
    on_trip boolean NOT NULL,
    online_time timestamp with time zone NOT NULL,
    report_time timestamp with time zone NOT NULL
);

CREATE TABLE public.vehicles (
    account_id uuid NOT NULL,
    plate text NOT NULL,
    approved boolean NOT NULL,
    make text NOT NULL,
    model text NOT NULL,
    colour text NOT NULL,
    seats integer NOT NULL,
    products text[] NOT NULL,
    wheelchair_access boolean DEFAULT false NOT NULL,
    features text[] DEFAULT '{}'::text[] NOT NULL,
    CONSTRAINT vehicles_have_a_product CHECK ((cardinality(products) > 0)),
    CONSTRAINT vehicles_seats_in_range CHECK (((seats >= 1) AND (seats <= 60)))
);

CREATE TABLE public.vouchers (
    voucher_id uuid NOT NULL,
    request_id uuid NOT NULL,
    customer_id uuid NOT NULL,
    title text NOT NULL,
    code text NOT NULL,
    cost_centre text,
    max_ride_minor bigint,
    max_uses integer,
    budget_minor bigint,
    first_date date,
    last_date date,
    create_time timestamp with time zone NOT NULL,
    end_time timestamp with time zone,
    CONSTRAINT vouchers_have_a_limit CHECK (((max_uses IS NOT NULL) OR (budget_minor IS NOT NULL)))
);

ALTER TABLE ONLY public._hexcab_bus_migrations
    ADD CONSTRAINT _hexcab_bus_migrations_pkey PRIMARY KEY (version);

ALTER TABLE ONLY public.accounts
    ADD CONSTRAINT accounts_email_once UNIQUE (email);

ALTER TABLE ONLY public.accounts
    ADD CONSTRAINT accounts_phone_once UNIQUE (role, phone);

ALTER TABLE ONLY public.accounts
    ADD CONSTRAINT accounts_pkey PRIMARY KEY (account_id);

ALTER TABLE ONLY public.actions
    ADD CONSTRAINT actions_pkey PRIMARY KEY (action_id);

ALTER TABLE ONLY public.api_keys
    ADD CONSTRAINT api_keys_pkey PRIMARY KEY (key_id);

ALTER TABLE ONLY public.api_keys
    ADD CONSTRAINT api_keys_request_once UNIQUE (request_id);

ALTER TABLE ONLY public.api_keys
    ADD CONSTRAINT api_keys_secret_once UNIQUE (secret_hash);

ALTER TABLE ONLY public.code_counts
    ADD CONSTRAINT code_counts_pkey PRIMARY KEY (scope, value, begin_time);

ALTER TABLE ONLY public.codes
    ADD CONSTRAINT codes_pkey PRIMARY KEY (code_id);

ALTER TABLE ONLY public.customer_desks
    ADD CONSTRAINT customer_desks_key_once UNIQUE (key_hash);

ALTER TABLE ONLY public.customer_desks
    ADD CONSTRAINT customer_desks_pkey PRIMARY KEY (desk_id);

ALTER TABLE ONLY public.customer_desks
    ADD CONSTRAINT customer_desks_request_once UNIQUE (request_id);

ALTER TABLE ONLY public.customer_members
    ADD CONSTRAINT customer_members_contact_once UNIQUE (contact, customer_id);

ALTER TABLE ONLY public.customer_members
    ADD CONSTRAINT customer_members_pkey PRIMARY KEY (member_id);

ALTER TABLE ONLY public.customers
    ADD CONSTRAINT customers_number_once UNIQUE (number);

ALTER TABLE ONLY public.customers
    ADD CONSTRAINT customers_pkey PRIMARY KEY (customer_id);

ALTER TABLE ONLY public.customers
    ADD CONSTRAINT customers_request_once UNIQUE (request_id);

ALTER TABLE ONLY public.documents
    ADD CONSTRAINT documents_approved_once PRIMARY KEY (account_id, kind, approved);

ALTER TABLE ONLY public.driver_work
    ADD CONSTRAINT driver_work_begins_once PRIMARY KEY (account_id, driving, start_time);

ALTER TABLE ONLY public.drivers
    ADD CONSTRAINT drivers_pkey PRIMARY KEY (account_id);

ALTER TABLE ONLY public.earlier_phones
    ADD CONSTRAINT earlier_phones_pkey PRIMARY KEY (account_id, phone);

ALTER TABLE ONLY public.erasures
    ADD CONSTRAINT erasures_pkey PRIMARY KEY (account_id);

ALTER TABLE ONLY public.exports
    ADD CONSTRAINT exports_pkey PRIMARY KEY (request_id);

ALTER TABLE ONLY public.fleets
    ADD CONSTRAINT fleets_pkey PRIMARY KEY (fleet);

ALTER TABLE ONLY public.installations
    ADD CONSTRAINT installations_pkey PRIMARY KEY (account_id, installation);

ALTER TABLE ONLY public.operator_links
    ADD CONSTRAINT operator_links_pkey PRIMARY KEY (link_id);

ALTER TABLE ONLY public.operator_links
    ADD CONSTRAINT operator_links_request_once UNIQUE (request_id);

ALTER TABLE ONLY public.operator_subjects
    ADD CONSTRAINT operator_subjects_pkey PRIMARY KEY (account_id, issuer, client_id);

ALTER TABLE ONLY public.operator_tries
    ADD CONSTRAINT operator_tries_pkey PRIMARY KEY (try_id);

ALTER TABLE ONLY public.operators
    ADD CONSTRAINT operators_pkey PRIMARY KEY (account_id);

ALTER TABLE ONLY public.passkey_challenges
    ADD CONSTRAINT passkey_challenges_pkey PRIMARY KEY (challenge_id);

ALTER TABLE ONLY public.passkeys
    ADD CONSTRAINT passkeys_credential_once UNIQUE (credential_id);

ALTER TABLE ONLY public.passkeys
    ADD CONSTRAINT passkeys_pkey PRIMARY KEY (passkey_id);

ALTER TABLE ONLY public.passkeys
    ADD CONSTRAINT passkeys_request_once UNIQUE (request_id);

ALTER TABLE ONLY public.paused_access
    ADD CONSTRAINT paused_access_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.photo_images
    ADD CONSTRAINT photo_images_pkey PRIMARY KEY (photo_id);

ALTER TABLE ONLY public.photos
    ADD CONSTRAINT photos_pkey PRIMARY KEY (photo_id);

ALTER TABLE ONLY public.position_keys
    ADD CONSTRAINT position_keys_pkey PRIMARY KEY (key_id);

ALTER TABLE ONLY public.position_keys
    ADD CONSTRAINT position_keys_request_once UNIQUE (request_id);

ALTER TABLE ONLY public.position_keys
    ADD CONSTRAINT position_keys_secret_once UNIQUE (secret_hash);

ALTER TABLE ONLY public.recovery_codes
    ADD CONSTRAINT recovery_codes_pkey PRIMARY KEY (account_id, code_hash);

ALTER TABLE ONLY public.requests
    ADD CONSTRAINT requests_pkey PRIMARY KEY (request_id);

ALTER TABLE ONLY public.restored_withdrawals
    ADD CONSTRAINT restored_withdrawals_pkey PRIMARY KEY (account_id, kind);

ALTER TABLE ONLY public.sessions
    ADD CONSTRAINT sessions_pkey PRIMARY KEY (session_id);

ALTER TABLE ONLY public.signing_keys
    ADD CONSTRAINT signing_keys_pkey PRIMARY KEY (key_id);

ALTER TABLE ONLY public.signing_keys
    ADD CONSTRAINT signing_keys_request_once UNIQUE (request_id);

ALTER TABLE ONLY public.single_sign_ons
    ADD CONSTRAINT single_sign_ons_pkey PRIMARY KEY (single_sign_on_id);

ALTER TABLE ONLY public.vehicle_uses
    ADD CONSTRAINT vehicle_uses_pkey PRIMARY KEY (account_id);

ALTER TABLE ONLY public.vehicles
    ADD CONSTRAINT vehicles_approved_once PRIMARY KEY (account_id, plate, approved);

ALTER TABLE ONLY public.vouchers
    ADD CONSTRAINT vouchers_pkey PRIMARY KEY (voucher_id);

ALTER TABLE ONLY public.vouchers
    ADD CONSTRAINT vouchers_request_once UNIQUE (request_id);

CREATE INDEX accounts_by_fleet ON public.accounts USING btree (fleet) WHERE (fleet IS NOT NULL);

CREATE INDEX accounts_by_name ON public.accounts USING gin (public.search_keys(public.search_name(full_name))) WITH (fastupdate=off) WHERE (full_name IS NOT NULL);

CREATE INDEX accounts_by_phone_end ON public.accounts USING btree (role, reverse(phone));

CREATE INDEX actions_by_actor ON public.actions USING btree (actor, create_time, action_id);

CREATE INDEX actions_by_method ON public.actions USING btree (method, create_time, action_id);

CREATE INDEX actions_by_object ON public.actions USING btree (object, create_time, action_id);

CREATE INDEX actions_by_time ON public.actions USING btree (create_time, action_id);

CREATE INDEX api_keys_by_time ON public.api_keys USING btree (create_time, key_id);

CREATE INDEX code_counts_by_time ON public.code_counts USING btree (begin_time);

CREATE INDEX codes_by_address ON public.codes USING btree (address, create_time);

CREATE INDEX codes_by_phone ON public.codes USING btree (phone, create_time);

CREATE INDEX codes_by_prefix ON public.codes USING btree (prefix, create_time);

CREATE INDEX codes_by_time ON public.codes USING btree (create_time);

CREATE INDEX customer_desks_by_customer ON public.customer_desks USING btree (customer_id, create_time);

CREATE INDEX customer_members_by_customer ON public.customer_members USING btree (customer_id, create_time, member_id);

CREATE INDEX customers_by_city ON public.customers USING btree (city, number);

CREATE INDEX documents_by_expiry ON public.documents USING btree (expire_date) WHERE approved;

CREATE INDEX documents_to_approve ON public.documents USING btree (account_id) WHERE (NOT approved);

CREATE INDEX driver_work_by_time ON public.driver_work USING btree (record_time);

CREATE INDEX driver_work_online ON public.driver_work USING btree (end_time) WHERE (NOT driving);

CREATE INDEX drivers_by_name ON public.drivers USING gin (public.search_keys(public.search_name(((first_name || ' '::text) || last_name)))) WITH (fastupdate=off);

CREATE INDEX drivers_by_state ON public.drivers USING btree (state, create_time, account_id);

CREATE INDEX drivers_by_time ON public.drivers USING btree (create_time, account_id);

CREATE INDEX drivers_by_vehicle ON public.drivers USING btree (regexp_replace(vehicle_in_use, '[^A-Z0-9]'::text, ''::text, 'g'::text));

CREATE INDEX drivers_with_new_name ON public.drivers USING btree (account_id) WHERE (new_first_name IS NOT NULL);

CREATE INDEX earlier_phones_by_phone ON public.earlier_phones USING btree (phone, end_time);

CREATE INDEX erasures_to_repeat ON public.erasures USING btree (repeat_time) WHERE (repeat_time IS NOT NULL);

CREATE INDEX exports_by_account ON public.exports USING btree (account_id, create_time);

CREATE INDEX exports_by_time ON public.exports USING btree (create_time);

CREATE INDEX installations_by_time ON public.installations USING btree (sign_in_time);

CREATE INDEX operator_links_by_email ON public.operator_links USING btree (email);

CREATE INDEX operator_links_by_expiry ON public.operator_links USING btree (expire_time);

CREATE INDEX operator_tries_by_address ON public.operator_tries USING btree (address, create_time);

CREATE INDEX operator_tries_by_email ON public.operator_tries USING btree (email_hash, create_time);

CREATE INDEX operator_tries_by_time ON public.operator_tries USING btree (create_time);

CREATE INDEX operators_by_time ON public.operators USING btree (create_time, account_id);

CREATE INDEX passkey_challenges_by_expiry ON public.passkey_challenges USING btree (expire_time);

CREATE INDEX passkeys_by_operator ON public.passkeys USING btree (account_id, create_time, passkey_id);

CREATE INDEX photos_by_delete_time ON public.photos USING btree (delete_time) WHERE (delete_time IS NOT NULL);

CREATE INDEX photos_by_driver ON public.photos USING btree (account_id);

CREATE INDEX photos_to_approve ON public.photos USING btree (account_id) WHERE (state = 'WAITING'::text);

CREATE INDEX position_keys_by_driver ON public.position_keys USING btree (account_id, create_time);

CREATE INDEX requests_by_time ON public.requests USING btree (asked_at);

CREATE INDEX sessions_by_account ON public.sessions USING btree (account_id);

CREATE INDEX sessions_by_expiry ON public.sessions USING btree (expire_time);

CREATE INDEX single_sign_ons_by_expiry ON public.single_sign_ons USING btree (expire_time);

CREATE INDEX vehicle_uses_by_plate ON public.vehicle_uses USING btree (plate);

CREATE INDEX vehicles_by_plate_part ON public.vehicles USING gin (public.search_keys(public.search_plate(plate))) WITH (fastupdate=off);

CREATE INDEX vehicles_to_approve ON public.vehicles USING btree (account_id) WHERE (NOT approved);

CREATE INDEX vouchers_by_customer ON public.vouchers USING btree (customer_id, create_time, voucher_id);

CREATE UNIQUE INDEX vouchers_code_once ON public.vouchers USING btree (code) WHERE (end_time IS NULL);

CREATE TRIGGER accounts_fleet_is_recorded AFTER UPDATE OF fleet ON public.accounts FOR EACH ROW WHEN (((new.role = 'DRIVER'::text) AND (new.fleet IS DISTINCT FROM old.fleet))) EXECUTE FUNCTION public.record_access_change('DRIVER_CHANGED', 'account_id');

CREATE TRIGGER accounts_role_is_recorded AFTER UPDATE OF operator_role ON public.accounts FOR EACH ROW WHEN ((new.operator_role IS DISTINCT FROM old.operator_role)) EXECUTE FUNCTION public.record_access_change('ROLE_CHANGED', 'account_id');

CREATE TRIGGER actions_are_final BEFORE UPDATE ON public.actions FOR EACH ROW WHEN (((old.http_status IS NOT NULL) OR ((((new.action_id IS DISTINCT FROM old.action_id) OR (new.actor IS DISTINCT FROM old.actor)) OR (new.method IS DISTINCT FROM old.method)) OR (new.create_time IS DISTINCT FROM old.create_time)))) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER actions_are_kept BEFORE DELETE ON public.actions FOR EACH ROW EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER api_keys_end_for_ever BEFORE UPDATE ON public.api_keys FOR EACH ROW WHEN ((old.end_time IS NOT NULL)) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER api_keys_end_is_recorded AFTER UPDATE OF end_time ON public.api_keys FOR EACH ROW WHEN ((new.end_time IS NOT NULL)) EXECUTE FUNCTION public.record_access_change('API_KEY_REVOKED', 'key_id');

CREATE TRIGGER api_keys_keep_their_fleet BEFORE UPDATE ON public.api_keys FOR EACH ROW WHEN ((new.fleet IS DISTINCT FROM old.fleet)) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER api_keys_keep_their_scopes BEFORE UPDATE ON public.api_keys FOR EACH ROW WHEN ((new.scopes <> old.scopes)) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER codes_added_are_counted AFTER INSERT ON public.codes REFERENCING NEW TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION public.count_codes();

CREATE TRIGGER codes_deleted_are_counted AFTER DELETE ON public.codes REFERENCING OLD TABLE AS changed FOR EACH STATEMENT EXECUTE FUNCTION public.count_codes();

CREATE TRIGGER codes_used_once BEFORE UPDATE ON public.codes FOR EACH ROW WHEN (((old.session_id IS NOT NULL) AND (new.session_id IS DISTINCT FROM old.session_id))) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER customers_keep_number_and_city BEFORE UPDATE ON public.customers FOR EACH ROW WHEN (((new.number <> old.number) OR (new.city <> old.city))) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER drivers_change_is_recorded AFTER INSERT OR DELETE OR UPDATE ON public.drivers FOR EACH ROW EXECUTE FUNCTION public.record_access_change('DRIVER_CHANGED', 'account_id');

CREATE TRIGGER drivers_version_steps_by_one BEFORE UPDATE ON public.drivers FOR EACH ROW WHEN ((new.version <> (old.version + 1))) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER operator_links_used_once BEFORE UPDATE ON public.operator_links FOR EACH ROW WHEN ((old.session_id IS NOT NULL)) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER operators_code_used_once BEFORE UPDATE OF password_hash, link_id, totp_step, sign_in_id, session_id ON public.operators FOR EACH ROW WHEN (((new.link_id = old.link_id) AND (new.totp_step <= old.totp_step))) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER passkey_challenges_used_once BEFORE UPDATE ON public.passkey_challenges FOR EACH ROW WHEN ((old.request_id IS NOT NULL)) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER position_keys_end_for_ever BEFORE UPDATE ON public.position_keys FOR EACH ROW WHEN ((old.end_time IS NOT NULL)) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER position_keys_end_is_recorded AFTER DELETE OR UPDATE OF end_time ON public.position_keys FOR EACH ROW WHEN ((old.end_time IS NULL)) EXECUTE FUNCTION public.record_access_change('POSITION_KEY_REVOKED', 'key_id');

CREATE TRIGGER recovery_codes_used_once BEFORE UPDATE ON public.recovery_codes FOR EACH ROW WHEN ((old.session_id IS NOT NULL)) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER sessions_end_is_recorded AFTER DELETE ON public.sessions FOR EACH ROW WHEN ((old.expire_time > now())) EXECUTE FUNCTION public.record_access_change('SESSION_ENDED', 'session_id');

CREATE TRIGGER sessions_generation_grows BEFORE UPDATE ON public.sessions FOR EACH ROW WHEN ((new.generation <= old.generation)) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER sessions_leave_their_use AFTER DELETE ON public.sessions FOR EACH ROW EXECUTE FUNCTION public.remember_use();

CREATE TRIGGER signing_keys_never_change BEFORE DELETE OR UPDATE ON public.signing_keys FOR EACH ROW EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER single_sign_ons_used_once BEFORE UPDATE ON public.single_sign_ons FOR EACH ROW WHEN ((old.session_id IS NOT NULL)) EXECUTE FUNCTION public.refuse_change();

CREATE TRIGGER vouchers_end_for_ever BEFORE UPDATE ON public.vouchers FOR EACH ROW WHEN ((old.end_time IS NOT NULL)) EXECUTE FUNCTION public.refuse_change();

ALTER TABLE ONLY public.accounts
    ADD CONSTRAINT accounts_fleet_known FOREIGN KEY (fleet) REFERENCES public.fleets(fleet);

ALTER TABLE ONLY public.api_keys
    ADD CONSTRAINT api_keys_fleet_known FOREIGN KEY (fleet) REFERENCES public.fleets(fleet);

ALTER TABLE ONLY public.customer_desks
    ADD CONSTRAINT customer_desks_customer_known FOREIGN KEY (customer_id) REFERENCES public.customers(customer_id);

ALTER TABLE ONLY public.customer_members
    ADD CONSTRAINT customer_members_customer_known FOREIGN KEY (customer_id) REFERENCES public.customers(customer_id);

ALTER TABLE ONLY public.documents
    ADD CONSTRAINT documents_driver_known FOREIGN KEY (account_id) REFERENCES public.drivers(account_id);

ALTER TABLE ONLY public.drivers
    ADD CONSTRAINT drivers_account_known FOREIGN KEY (account_id) REFERENCES public.accounts(account_id);

ALTER TABLE ONLY public.earlier_phones
    ADD CONSTRAINT earlier_phones_account_known FOREIGN KEY (account_id) REFERENCES public.accounts(account_id);

ALTER TABLE ONLY public.installations
    ADD CONSTRAINT installations_account_known FOREIGN KEY (account_id) REFERENCES public.accounts(account_id);

ALTER TABLE ONLY public.operator_links
    ADD CONSTRAINT operator_links_fleet_known FOREIGN KEY (fleet) REFERENCES public.fleets(fleet);

ALTER TABLE ONLY public.operator_subjects
    ADD CONSTRAINT operator_subjects_operator_known FOREIGN KEY (account_id) REFERENCES public.operators(account_id) ON DELETE CASCADE;

ALTER TABLE ONLY public.operators
    ADD CONSTRAINT operators_account_known FOREIGN KEY (account_id) REFERENCES public.accounts(account_id);

ALTER TABLE ONLY public.passkeys
    ADD CONSTRAINT passkeys_operator_known FOREIGN KEY (account_id) REFERENCES public.operators(account_id) ON DELETE CASCADE;

ALTER TABLE ONLY public.photo_images
    ADD CONSTRAINT photo_images_photo_known FOREIGN KEY (photo_id) REFERENCES public.photos(photo_id) ON DELETE CASCADE;

ALTER TABLE ONLY public.photos
    ADD CONSTRAINT photos_driver_known FOREIGN KEY (account_id) REFERENCES public.drivers(account_id) ON DELETE CASCADE;

ALTER TABLE ONLY public.position_keys
    ADD CONSTRAINT position_keys_driver_known FOREIGN KEY (account_id) REFERENCES public.accounts(account_id);

ALTER TABLE ONLY public.recovery_codes
    ADD CONSTRAINT recovery_codes_operator_known FOREIGN KEY (account_id) REFERENCES public.operators(account_id) ON DELETE CASCADE;

ALTER TABLE ONLY public.sessions
    ADD CONSTRAINT sessions_account_known FOREIGN KEY (account_id) REFERENCES public.accounts(account_id);

ALTER TABLE ONLY public.vehicles
    ADD CONSTRAINT vehicles_driver_known FOREIGN KEY (account_id) REFERENCES public.drivers(account_id);

ALTER TABLE ONLY public.vouchers
    ADD CONSTRAINT vouchers_customer_known FOREIGN KEY (customer_id) REFERENCES public.customers(customer_id);
