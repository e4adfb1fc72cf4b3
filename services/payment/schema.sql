-- The schema after all migrations, without rights and dated partitions. The outbox and the inbox
-- are in libs/bus/migrations. This file is generated: `./dev test schemas` updates it.

CREATE SCHEMA ledger;

CREATE DOMAIN ledger.account_name AS text;

CREATE DOMAIN ledger.currency_code AS text
	CONSTRAINT currency_iso CHECK ((VALUE ~ '^[A-Z]{3}$'::text));

CREATE DOMAIN ledger.transfer_code AS text;

CREATE TABLE ledger.pendings (
    id uuid NOT NULL,
    debit ledger.account_name NOT NULL,
    credit ledger.account_name NOT NULL,
    currency ledger.currency_code NOT NULL,
    amount_minor bigint NOT NULL,
    expires_at timestamp with time zone,
    reference uuid NOT NULL
);

CREATE FUNCTION ledger.due(now timestamp with time zone, most bigint) RETURNS SETOF ledger.pendings
    LANGUAGE sql SECURITY DEFINER
    SET search_path TO 'ledger', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
    SELECT * FROM pendings WHERE expires_at <= now ORDER BY expires_at, id LIMIT most FOR UPDATE SKIP LOCKED
$$;

CREATE FUNCTION ledger.entries_add_up() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'ledger', 'pg_temp'
    AS $$
DECLARE
    before jsonb := coalesce(nullif(current_setting('hexcab_ledger.sums', true), ''), '{}');
    after  jsonb;
BEGIN
    SELECT coalesce(jsonb_object_agg(key, total), '{}') INTO after FROM (
        SELECT key, sum(amount) AS total FROM (
            SELECT currency || ' posted' AS key, CASE side WHEN 'credit' THEN posted_minor ELSE -posted_minor END AS amount
            FROM added
            UNION ALL
            SELECT currency || ' pending', CASE side WHEN 'credit' THEN pending_minor ELSE -pending_minor END FROM added
            UNION ALL
            SELECT key, value::numeric FROM jsonb_each_text(before)
        ) AS lines
        GROUP BY key HAVING sum(amount) <> 0
    ) AS sums;
    PERFORM set_config('hexcab_ledger.sums', after::text, true);
    RETURN NULL;
END $$;

CREATE FUNCTION ledger.entries_sum_to_zero() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF coalesce(current_setting('hexcab_ledger.sums', true), '') NOT IN ('', '{}') THEN
        RAISE EXCEPTION 'the entries do not sum to zero: %', current_setting('hexcab_ledger.sums')
            USING ERRCODE = '23514', CONSTRAINT = 'entries_sum_to_zero';
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION ledger.entry_once_in_all_months() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'ledger', 'pg_temp'
    AS $$
BEGIN
    IF EXISTS (SELECT FROM entries WHERE transfer = NEW.transfer AND side = NEW.side AND at <> NEW.at) THEN
        RAISE EXCEPTION 'transfer % has a % entry in another month', NEW.transfer, NEW.side
            USING ERRCODE = '23505', CONSTRAINT = 'entry_once_in_all_months';
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION ledger.is_hot(account text) RETURNS boolean
    LANGUAGE plpgsql IMMUTABLE PARALLEL SAFE
    AS $$
BEGIN
    RETURN account IN ('processor', 'terminal', 'platform:revenue', 'platform:tax');
END $$;

CREATE TABLE ledger.balances (
    account ledger.account_name NOT NULL,
    currency ledger.currency_code NOT NULL,
    shard smallint DEFAULT 0 NOT NULL,
    debits_posted bigint DEFAULT 0 NOT NULL,
    credits_posted bigint DEFAULT 0 NOT NULL,
    debits_pending bigint DEFAULT 0 NOT NULL,
    credits_pending bigint DEFAULT 0 NOT NULL,
    floor_minor bigint,
    ceiling_minor bigint,
    CONSTRAINT balance_above_floor CHECK ((((credits_posted - debits_posted) - debits_pending) >= floor_minor)),
    CONSTRAINT balance_below_ceiling CHECK ((((credits_posted + credits_pending) - debits_posted) <= ceiling_minor)),
    CONSTRAINT balance_sharded_when_hot CHECK (((shard = 0) OR ledger.is_hot((account)::text))),
    CONSTRAINT balance_unlimited_when_hot CHECK ((((floor_minor IS NULL) AND (ceiling_minor IS NULL)) OR (NOT ledger.is_hot((account)::text))))
)
WITH (fillfactor='60');

CREATE FUNCTION ledger.open(accounts text[], currencies text[]) RETURNS SETOF ledger.balances
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'ledger', 'pg_temp'
    AS $$
#variable_conflict use_column
BEGIN
    RETURN QUERY
    INSERT INTO balances (account, currency, shard)
    SELECT DISTINCT account, currency, 0 FROM unnest(accounts, currencies) AS wanted (account, currency)
    ORDER BY account, currency
    ON CONFLICT (account, currency, shard) DO UPDATE SET shard = excluded.shard
    RETURNING *;
END $$;

CREATE FUNCTION ledger.post() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'ledger', 'pg_temp'
    AS $$
DECLARE
    given  transfers;
    shards smallint;
BEGIN
    IF EXISTS (SELECT FROM added GROUP BY group_id
               HAVING count(*) <> max(group_size) OR min(group_size) <> max(group_size)
                   OR count(DISTINCT group_line) <> count(*))
    THEN
        RAISE EXCEPTION 'a group of transfers is written as a whole' USING ERRCODE = '23514', CONSTRAINT = 'group_complete';
    END IF;

    INSERT INTO pendings (id, debit, credit, currency, amount_minor, expires_at, reference)
    SELECT id, debit, credit, currency, amount_minor, expires_at, reference FROM added WHERE kind = 'pending';
    FOR given IN SELECT * FROM added WHERE pending_id IS NOT NULL ORDER BY pending_id LOOP
        PERFORM resolve(given);
    END LOOP;

    INSERT INTO entries (transfer, side, account, currency, posted_minor, pending_minor, at)
    SELECT a.id, line.side, line.account, a.currency,
           CASE WHEN a.kind = 'pending' THEN 0 ELSE a.amount_minor END,
           CASE WHEN a.kind = 'pending' THEN a.amount_minor ELSE -coalesce(a.pending_minor, 0) END,
           a.at
    FROM added a CROSS JOIN LATERAL (VALUES (1, 'debit', a.debit), (2, 'credit', a.credit)) AS line (n, side, account)
    ORDER BY a.group_id, a.group_line, line.n;

    -- A group is on one shard of every hot account, so two groups meet on a hot row once in `hot_shards` times.
    SELECT hot_shards INTO STRICT shards FROM settings;
    INSERT INTO balances AS b (account, currency, shard, debits_posted, credits_posted, debits_pending, credits_pending)
    SELECT account, currency, shard, sum(debit * posted), sum(credit * posted), sum(debit * pending), sum(credit * pending)
    FROM (
        SELECT line.account, a.currency, line.debit, line.credit,
               CASE WHEN is_hot(line.account) THEN abs(uuid_hash_extended(a.group_id, 0) % shards) ELSE 0 END AS shard,
               CASE WHEN a.kind = 'pending' THEN 0 ELSE a.amount_minor END AS posted,
               CASE WHEN a.kind = 'pending' THEN a.amount_minor ELSE -coalesce(a.pending_minor, 0) END AS pending
        FROM added a CROSS JOIN LATERAL (VALUES (a.debit, 1, 0), (a.credit, 0, 1)) AS line (account, debit, credit)
    ) AS moves
    GROUP BY account, currency, shard
    ORDER BY account, currency, shard -- always in one order: no deadlock
    ON CONFLICT (account, currency, shard) DO UPDATE SET
        debits_posted = b.debits_posted + excluded.debits_posted,
        credits_posted = b.credits_posted + excluded.credits_posted,
        debits_pending = b.debits_pending + excluded.debits_pending,
        credits_pending = b.credits_pending + excluded.credits_pending;
    RETURN NULL;
END $$;

CREATE FUNCTION ledger.refuse() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    RAISE EXCEPTION '% on ledger.% is refused', TG_OP, TG_TABLE_NAME USING ERRCODE = '23514', CONSTRAINT = TG_ARGV[0];
END $$;

CREATE TABLE ledger.transfers (
    id uuid NOT NULL,
    kind text NOT NULL,
    debit ledger.account_name NOT NULL,
    credit ledger.account_name NOT NULL,
    currency ledger.currency_code NOT NULL,
    amount_minor bigint NOT NULL,
    pending_id uuid,
    pending_minor bigint,
    expires_at timestamp with time zone,
    code ledger.transfer_code NOT NULL,
    reference uuid NOT NULL,
    at timestamp with time zone NOT NULL,
    group_id uuid NOT NULL,
    group_line smallint NOT NULL,
    group_size smallint NOT NULL,
    CONSTRAINT transfer_amount_within CHECK (
CASE
    WHEN (kind = 'void_pending'::text) THEN (amount_minor = 0)
    ELSE ((amount_minor >= 1) AND (amount_minor <= '1000000000000000'::bigint))
END),
    CONSTRAINT transfer_between_two CHECK (((debit)::text <> (credit)::text)),
    CONSTRAINT transfer_expires_later CHECK (((expires_at IS NULL) OR ((kind = 'pending'::text) AND (expires_at > at)))),
    CONSTRAINT transfer_in_group CHECK ((((group_size >= 1) AND (group_size <= 64)) AND ((group_line >= 1) AND (group_line <= group_size)))),
    CONSTRAINT transfer_kind_known CHECK ((kind = ANY (ARRAY['posted'::text, 'pending'::text, 'post_pending'::text, 'void_pending'::text]))),
    CONSTRAINT transfer_posts_within_pending CHECK ((amount_minor <= pending_minor)),
    CONSTRAINT transfer_resolves CHECK (
CASE
    WHEN (kind = ANY (ARRAY['post_pending'::text, 'void_pending'::text])) THEN ((pending_id IS NOT NULL) AND (pending_minor IS NOT NULL))
    ELSE ((pending_id IS NULL) AND (pending_minor IS NULL))
END)
);

CREATE FUNCTION ledger.resolve(given ledger.transfers) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'ledger', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
DECLARE
    promised pendings;
BEGIN
    DELETE FROM pendings WHERE id = given.pending_id RETURNING * INTO promised;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'transfer % is not pending', given.pending_id USING ERRCODE = '23514', CONSTRAINT = 'pending_open';
    END IF;
    IF (given.debit, given.credit, given.currency, given.pending_minor)
        IS DISTINCT FROM (promised.debit, promised.credit, promised.currency, promised.amount_minor)
    THEN
        RAISE EXCEPTION 'transfer % resolves something else than was promised', given.id
            USING ERRCODE = '23514', CONSTRAINT = 'resolution_matches_pending';
    END IF;
    IF given.kind = 'post_pending' AND given.at >= promised.expires_at THEN
        RAISE EXCEPTION 'transfer % has expired', given.pending_id USING ERRCODE = '23514', CONSTRAINT = 'pending_in_time';
    END IF;
END $$;

CREATE FUNCTION ledger.set_limits(account text, currency text, floor_minor bigint, ceiling_minor bigint) RETURNS void
    LANGUAGE sql SECURITY DEFINER
    SET search_path TO 'ledger', 'pg_temp'
    AS $$
    INSERT INTO balances AS b (account, currency, shard, floor_minor, ceiling_minor)
    VALUES (set_limits.account, set_limits.currency, 0, NULL, NULL)
    ON CONFLICT (account, currency, shard) DO NOTHING;
    UPDATE balances b SET floor_minor = set_limits.floor_minor, ceiling_minor = set_limits.ceiling_minor
    WHERE b.account = set_limits.account AND b.currency = set_limits.currency AND b.shard = 0
$$;

CREATE FUNCTION ledger.take(wanted uuid[]) RETURNS SETOF ledger.pendings
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'ledger', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
DECLARE
    one uuid;
BEGIN
    FOR one IN SELECT DISTINCT unnest(wanted) ORDER BY 1 LOOP
        RETURN QUERY SELECT * FROM pendings WHERE id = one FOR UPDATE;
    END LOOP;
END $$;

CREATE FUNCTION public.account_number_end(number text) RETURNS text
    LANGUAGE sql IMMUTABLE
    RETURN "right"(number, LEAST(4, (length(number) / 2)));

CREATE FUNCTION public.account_rides_are_final() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    may_change text[] := '{fields,passenger_name,rider_name,pickup,stops,dropoff,is_erased,plate,plate_until,invoice}';
BEGIN
    IF OLD.invoice IS NULL AND OLD.ended_at IS NOT NULL AND NEW.invoice IS NULL AND EXISTS (
        SELECT FROM intents i JOIN corrections c ON c.intent = i.id
        WHERE i.trip = NEW.trip AND (c.charge_minor, c.tax_minor) = (NEW.charge_minor, NEW.tax_minor))
    THEN
        may_change := may_change || '{ended_as,distance_m,tax_bp,charge_minor,tax_minor,driver,charged_at}'::text[];
    END IF;
    IF (NEW.trip, NEW.customer, NEW.voucher, NEW.currency) IS DISTINCT FROM (OLD.trip, OLD.customer, OLD.voucher, OLD.currency)
        OR (OLD.ended_at IS NOT NULL AND to_jsonb(NEW) - may_change <> to_jsonb(OLD) - may_change)
    THEN
        PERFORM refuse('account_ride_final', format('who pays trip %s, and how it ended, does not change', OLD.trip));
    END IF;
    IF OLD.invoice IS NOT NULL AND NEW.invoice IS DISTINCT FROM OLD.invoice THEN
        PERFORM refuse('ride_invoiced_once', format('trip %s is already on an invoice', OLD.trip));
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.account_rides_lose_personal_data() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    NEW.passenger_name := '';
    NEW.rider_name := '';
    NEW.pickup := '';
    NEW.stops := '{}';
    NEW.dropoff := '';
    IF NEW.invoice IS NOT NULL OR NEW.charge_minor = 0 THEN
        NEW.fields := '[]';
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.account_rides_note_counted() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    NEW.lowest_minor := least(OLD.lowest_minor, OLD.estimate_minor);
    IF NEW.ended_at IS NOT NULL THEN
        NEW.charged_at := clock_timestamp();
    END IF;
    RETURN NEW;
END $$;

CREATE TABLE public.intents (
    id uuid NOT NULL,
    trip uuid NOT NULL,
    rider uuid NOT NULL,
    method text NOT NULL,
    state text NOT NULL,
    asked text,
    currency text NOT NULL,
    amount_minor bigint NOT NULL,
    raise_minor bigint DEFAULT 0 NOT NULL,
    held_minor bigint DEFAULT 0 NOT NULL,
    captured_minor bigint DEFAULT 0 NOT NULL,
    rest_minor bigint DEFAULT 0 NOT NULL,
    owed_minor bigint,
    refunded_minor bigint DEFAULT 0 NOT NULL,
    processor_id text,
    decline_code text,
    ended_as text,
    ended_at timestamp with time zone,
    charge_minor bigint,
    driver uuid,
    driver_due_minor bigint,
    tax_minor bigint,
    version bigint DEFAULT 0 NOT NULL,
    created_at timestamp with time zone NOT NULL,
    updated_at timestamp with time zone NOT NULL,
    card uuid,
    gets_receipt boolean DEFAULT true NOT NULL,
    trip_event uuid,
    rider_absent boolean DEFAULT false NOT NULL,
    extras_minor bigint DEFAULT 0 NOT NULL,
    rounding_minor bigint DEFAULT 0 NOT NULL,
    is_superseded boolean DEFAULT false NOT NULL,
    is_corrected boolean DEFAULT false NOT NULL
);

CREATE TABLE public.receipts (
    id uuid NOT NULL,
    intent uuid NOT NULL,
    refund uuid,
    settled_at timestamp with time zone DEFAULT now() NOT NULL,
    due_at timestamp with time zone DEFAULT now() NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    last_error text,
    issued_at timestamp with time zone,
    prefix text,
    year integer,
    number bigint,
    page_key text,
    document jsonb,
    route jsonb,
    is_debit_note boolean DEFAULT false NOT NULL,
    CONSTRAINT receipt_in_its_year CHECK (((year)::numeric = EXTRACT(year FROM (issued_at AT TIME ZONE (document ->> 'time_zone'::text))))),
    CONSTRAINT receipt_issued_whole CHECK ((num_nonnulls(issued_at, prefix, year, number, page_key, document) = ANY (ARRAY[0, 6])))
)
WITH (toast_tuple_target='128');
ALTER TABLE ONLY public.receipts ALTER COLUMN prefix SET STORAGE MAIN;
ALTER TABLE ONLY public.receipts ALTER COLUMN page_key SET STORAGE MAIN;
ALTER TABLE ONLY public.receipts ALTER COLUMN document SET STORAGE MAIN;
ALTER TABLE ONLY public.receipts ALTER COLUMN route SET STORAGE MAIN;

CREATE VIEW public.receipt_parts AS
 SELECT
        CASE
            WHEN (r.refund IS NULL) THEN 'receipt'::text
            WHEN r.is_debit_note THEN 'debit_note'::text
            ELSE 'refund'::text
        END AS kind,
    r.id,
    r.intent,
    r.prefix,
    r.year,
    r.number,
    r.issued_at,
    ((r.issued_at AT TIME ZONE (r.document ->> 'time_zone'::text)))::date AS day,
    (r.document ->> 'city'::text) AS city,
    i.currency,
    i.method,
    COALESCE((COALESCE(r.route, ( SELECT o.route
           FROM public.receipts o
          WHERE ((r.refund IS NOT NULL) AND (o.intent = r.intent) AND (o.refund IS NULL)))) #>> '{driver,plate}'::text[]), ''::text) AS plate,
    part.tax_bp,
    part.gross_minor,
    part.tax_minor,
    (part.is_fare AND (r.refund IS NULL)) AS is_ride
   FROM (((public.receipts r
     JOIN public.intents i ON ((i.id = r.intent)))
     CROSS JOIN LATERAL ( SELECT ((r.document #>> '{total,minor}'::text[]))::bigint AS total_minor,
            (COALESCE((r.document #>> '{taxed,minor}'::text[]), (r.document #>> '{total,minor}'::text[])))::bigint AS taxed_minor) sums)
     CROSS JOIN LATERAL ( VALUES (((r.document ->> 'tax_rate'::text))::integer,sums.taxed_minor,((r.document #>> '{tax,minor}'::text[]))::bigint,true), (0,(sums.total_minor - sums.taxed_minor),0,false)) part(tax_bp, gross_minor, tax_minor, is_fare))
  WHERE ((r.issued_at IS NOT NULL) AND (part.gross_minor <> 0));

CREATE FUNCTION public.add_to_daily_sales(part public.receipt_parts, sign integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    emptied tid;
BEGIN
    IF part.issued_at < (SELECT summed_since FROM summed_sales) THEN
        -- The lock keeps sum_earlier_sales from reading this receipt as it was before this transaction.
        IF part.issued_at < (SELECT summed_since FROM summed_sales FOR SHARE) THEN
            RETURN;
        END IF;
    END IF;
    INSERT INTO daily_sales AS s
    VALUES (part.city, part.currency, part.day, part.tax_bp, part.method, part.plate,
            sign, sign * part.is_ride::integer, sign * part.gross_minor, sign * part.tax_minor)
    ON CONFLICT (city, currency, day, tax_bp, method, plate) DO UPDATE SET
        parts = s.parts + excluded.parts, rides = s.rides + excluded.rides,
        gross_minor = s.gross_minor + excluded.gross_minor, tax_minor = s.tax_minor + excluded.tax_minor
    RETURNING CASE WHEN s.parts = 0 THEN s.ctid END INTO emptied;
    -- An erased plate must not stay.
    IF emptied IS NOT NULL THEN
        DELETE FROM daily_sales WHERE ctid = emptied;
    END IF;
END $$;

CREATE FUNCTION public.answer_is_kept() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF EXISTS (SELECT FROM extras WHERE id = NEW.extra AND state IN ('AWAITED', 'UNKNOWN'))
        OR EXISTS (SELECT FROM refunds WHERE id = NEW.refund AND state IN ('AWAITED', 'UNKNOWN'))
    THEN
        PERFORM refuse('answer_kept', format('a %s of intent %s is done and not answered', NEW.step, NEW.intent));
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.answers_are_final() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    answer text[] := '{state,processor_id,code,returned_at}';
    is_returned boolean;
BEGIN
    IF TG_OP = 'INSERT' THEN
        IF NEW.state <> 'AWAITED' THEN
            PERFORM refuse('answer_begins_awaited', 'nothing is answered before it is asked');
        END IF;
        RETURN NEW;
    END IF;
    is_returned := TG_TABLE_NAME <> 'extras' AND OLD.state = 'DONE' AND NEW.state = 'REFUSED' AND NEW.processor_id = OLD.processor_id;
    IF to_jsonb(NEW) - answer <> to_jsonb(OLD) - answer
        OR (OLD.state IN ('DONE', 'REFUSED') AND NEW IS DISTINCT FROM OLD AND is_returned IS NOT TRUE)
        OR (OLD.state = 'UNKNOWN' AND NEW.state = 'AWAITED')
    THEN
        PERFORM refuse('answer_final', format('%s of %s is answered once and never changed otherwise', OLD.id, TG_TABLE_NAME));
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.are_kept() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM refuse(TG_ARGV[0], format('%s are kept', TG_TABLE_NAME));
    RETURN NULL;
END $$;

CREATE FUNCTION public.charge_is_settled(i public.intents) RETURNS boolean
    LANGUAGE plpgsql IMMUTABLE
    AS $$
BEGIN
    RETURN coalesce(i.charge_minor > 0 AND CASE
        WHEN i.state IN ('CAPTURED', 'PARTLY_REFUNDED', 'REFUNDED') THEN i.captured_minor + i.rest_minor + i.owed_minor = i.charge_minor
        WHEN i.state = 'DECLINED' THEN i.owed_minor IS NOT NULL
        ELSE i.state IN ('CAPTURE_FAILED', 'CASH_COLLECTED', 'TERMINAL_COLLECTED', 'OWED') END, false);
END $$;

CREATE FUNCTION public.charges_get_receipts() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    INSERT INTO receipts (id, intent) VALUES (gen_random_uuid(), NEW.id);
    RETURN NULL;
END $$;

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

CREATE FUNCTION public.debt_parts_agree() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN PERFORM debt_payment_agrees_with_ledger(NEW.debt_payment); RETURN NULL; END $$;

CREATE FUNCTION public.debt_payment_agrees_with_ledger(checked uuid) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    said text;
BEGIN
    SELECT string_agg(format('%s: rows %s/%s, ledger %s/%s', account, s.posted, s.pending, l.posted, l.pending), '; ') INTO said
    FROM debt_payment_story(checked) s FULL JOIN ledger_story(checked) l USING (account)
    WHERE (s.posted, s.pending) IS DISTINCT FROM (l.posted, l.pending);
    IF said IS NOT NULL THEN
        PERFORM refuse('debt_payment_agrees_with_ledger', format('debt payment %s and its ledger disagree: %s', checked, said));
    END IF;
END $$;

CREATE FUNCTION public.debt_payment_story(of uuid) RETURNS TABLE(account text, posted numeric, pending numeric)
    LANGUAGE sql STABLE
    AS $$
    WITH s AS (
        SELECT *, coalesce('riders/' || rider, 'customers/' || customer) AS who_pays
        FROM checkout_sessions WHERE id = of AND payment IS NOT NULL),
    lines (account, posted, pending) AS (
        SELECT 'processor', -amount_minor, 0 FROM s
        UNION ALL SELECT who_pays, amount_minor, 0 FROM s
        -- refunds
        UNION ALL
        SELECT 'processor', CASE r.state WHEN 'DONE' THEN r.amount_minor ELSE 0 END,
               CASE WHEN r.state IN ('AWAITED', 'UNKNOWN') THEN r.amount_minor ELSE 0 END
        FROM s JOIN debt_refunds r ON r.debt_payment = s.id
        UNION ALL
        SELECT who_pays, 0, -r.amount_minor FROM s JOIN debt_refunds r ON r.debt_payment = s.id WHERE r.state IN ('AWAITED', 'UNKNOWN')
        UNION ALL
        SELECT 'platform:revenue', -r.amount_minor, 0 FROM s JOIN debt_refunds r ON r.debt_payment = s.id WHERE r.state = 'DONE'
        -- chargebacks
        UNION ALL
        SELECT 'processor', d.amount_minor, 0 FROM s JOIN debt_disputes d ON d.debt_payment = s.id WHERE d.state <> 'WON'
        UNION ALL
        SELECT 'processor:disputes', -d.amount_minor, 0 FROM s JOIN debt_disputes d ON d.debt_payment = s.id WHERE d.state = 'OPEN'
        UNION ALL
        SELECT 'platform:losses', -d.amount_minor, 0 FROM s JOIN debt_disputes d ON d.debt_payment = s.id WHERE d.state = 'LOST')
    SELECT account, sum(posted), sum(pending) FROM lines GROUP BY account HAVING sum(posted) <> 0 OR sum(pending) <> 0
$$;

CREATE FUNCTION public.debt_payments_agree() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN PERFORM debt_payment_agrees_with_ledger(NEW.id); RETURN NULL; END $$;

CREATE FUNCTION public.debt_refund_is_within_paid() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    paid bigint;
BEGIN
    SELECT amount_minor INTO STRICT paid FROM checkout_sessions WHERE id = NEW.debt_payment AND payment IS NOT NULL FOR UPDATE;
    IF paid < (SELECT coalesce(sum(amount_minor), 0) FROM debt_refunds WHERE debt_payment = NEW.debt_payment AND state <> 'REFUSED')
            + (SELECT coalesce(sum(amount_minor), 0) FROM debt_disputes WHERE debt_payment = NEW.debt_payment AND state <> 'WON')
    THEN
        PERFORM refuse('debt_refunds_within_paid', format('more is given back of debt payment %s than was paid', NEW.debt_payment));
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.disputes_close_once() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    decision text[] := '{state,closed_at,reversals,respond_by}';
    changes integer := CASE OLD.state WHEN 'OPEN' THEN 0 ELSE 1 END;
BEGIN
    IF to_jsonb(NEW) - decision <> to_jsonb(OLD) - decision
        OR (changes = 1 AND NEW.state IN ('OPEN', OLD.state))
        OR NEW.reversals <> OLD.reversals + changes
    THEN
        PERFORM refuse('dispute_closed_once', format('dispute %s is closed once, and only its decision can change', OLD.id));
    END IF;
    RETURN NEW;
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

CREATE FUNCTION public.driver_payment_agrees_with_ledger() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NOT EXISTS (
        SELECT FROM ledger.transfers
        WHERE id = NEW.id AND kind = 'posted' AND debit = 'bank' AND credit = 'drivers/' || NEW.driver
          AND currency = NEW.currency AND amount_minor = NEW.amount_minor)
    THEN
        PERFORM refuse('driver_payment_agrees_with_ledger', format('driver payment %s and the ledger disagree', NEW.id));
    END IF;
    RETURN NULL;
END $$;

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

CREATE FUNCTION public.intent_agrees_with_ledger(checked uuid) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
    said text;
BEGIN
    SELECT string_agg(format('%s: rows %s/%s, ledger %s/%s', account, s.posted, s.pending, l.posted, l.pending), '; ') INTO said
    FROM intent_story(checked) s FULL JOIN ledger_story(checked) l USING (account)
    WHERE (s.posted, s.pending) IS DISTINCT FROM (l.posted, l.pending);
    IF said IS NOT NULL THEN
        PERFORM refuse('intent_agrees_with_ledger', format('intent %s and its ledger disagree: %s', checked, said));
    END IF;
END $$;

CREATE FUNCTION public.intent_card_is_fixed() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM refuse('intent_card_fixed', format('intent %s keeps its card', OLD.id));
    RETURN NULL;
END $$;

CREATE FUNCTION public.intent_is_sound(i public.intents) RETURNS boolean
    LANGUAGE plpgsql IMMUTABLE
    AS $_$
DECLARE
    is_captured constant boolean := i.state IN ('CAPTURED', 'PARTLY_REFUNDED', 'REFUNDED');
    broken      constant text := CASE false
        WHEN i.amount_minor >= 0
            THEN 'intent_amount_not_negative'
        WHEN CASE WHEN is_captured THEN i.captured_minor BETWEEN 1 AND i.held_minor ELSE i.captured_minor = 0 END
            THEN 'intent_captured_within_hold'
        WHEN i.currency ~ '^[A-Z]{3}$'
            THEN 'intent_currency_iso'
        WHEN (i.state IN ('DECLINED', 'CAPTURE_FAILED')) = (i.decline_code IS NOT NULL)
            THEN 'intent_declined_has_code'
        WHEN i.ended_as IN ('DRIVEN', 'CANCELLED', 'NO_SHOW')
            THEN 'intent_ending_known'
        WHEN num_nonnulls(i.ended_as, i.ended_at, i.charge_minor, i.driver_due_minor, i.tax_minor) IN (0, 5)
             AND (i.ended_as IS NOT NULL OR i.driver IS NULL)
             AND i.charge_minor >= 0 AND i.driver_due_minor >= 0 AND i.tax_minor BETWEEN 0 AND i.charge_minor
             AND (i.driver IS NOT NULL OR (i.ended_as IS DISTINCT FROM 'DRIVEN' AND coalesce(i.driver_due_minor, 0) = 0))
            THEN 'intent_ending_whole'
        WHEN i.extras_minor >= 0
            THEN 'intent_extras_not_negative'
        WHEN (i.held_minor > 0) = (i.processor_id IS NOT NULL) AND i.held_minor >= 0 AND CASE
                 WHEN is_captured OR i.state IN ('HELD', 'CAPTURE_FAILED') OR i.asked IN ('raise', 'capture', 'void')
                     THEN i.processor_id IS NOT NULL
                 ELSE i.state = 'VOIDED' OR i.processor_id IS NULL END
            THEN 'intent_held_has_processor_id'
        WHEN i.method IN ('CARD', 'CASH', 'TERMINAL', 'ACCOUNT')
            THEN 'intent_method_known'
        WHEN i.raise_minor >= 0
            THEN 'intent_raise_not_negative'
        WHEN CASE i.state
                 WHEN 'PARTLY_REFUNDED' THEN i.refunded_minor BETWEEN 1 AND i.captured_minor + i.rest_minor - 1
                 WHEN 'REFUNDED' THEN i.refunded_minor = i.captured_minor + i.rest_minor
                 ELSE i.refunded_minor = 0 END
            THEN 'intent_refunded_within_taken'
        WHEN CASE
                 WHEN is_captured THEN i.captured_minor = least(i.charge_minor, i.held_minor)
                     AND i.charge_minor IS NOT NULL AND 0 IN (i.rest_minor, i.owed_minor)
                     AND i.rest_minor IN (0, i.charge_minor - i.captured_minor)
                     AND i.owed_minor IN (0, i.charge_minor - i.captured_minor)
                 WHEN i.rest_minor <> 0 THEN false
                 WHEN i.state IN ('CAPTURE_FAILED', 'OWED') THEN i.charge_minor > 0 AND i.owed_minor = i.charge_minor
                 WHEN i.state = 'DECLINED' THEN i.owed_minor IS NULL OR i.owed_minor = i.charge_minor
                 WHEN i.owed_minor IS NOT NULL THEN false
                 WHEN i.state IN ('CASH_COLLECTED', 'TERMINAL_COLLECTED') THEN i.ended_as = 'DRIVEN' AND i.charge_minor > 0
                 WHEN i.state = 'BILLED' THEN i.charge_minor > 0
                 WHEN i.state = 'VOIDED' THEN i.charge_minor = 0
                 ELSE true END IS TRUE
            THEN 'intent_settled_as_charged'
        WHEN CASE
                 WHEN i.state IN ('AWAITS_CASH', 'CASH_COLLECTED') THEN i.method = 'CASH'
                 WHEN i.state IN ('AWAITS_TERMINAL', 'TERMINAL_COLLECTED') THEN i.method = 'TERMINAL'
                 WHEN i.state IN ('AWAITS_BILLING', 'BILLED') THEN i.method = 'ACCOUNT'
                 WHEN i.state = 'OWED' THEN i.method IN ('CASH', 'TERMINAL')
                 ELSE i.state = 'VOIDED' OR i.method = 'CARD' END
            THEN 'intent_state_fits_method'
        WHEN is_captured OR i.state IN ('REQUIRES_HOLD', 'HELD', 'UNKNOWN', 'CAPTURE_FAILED', 'VOIDED', 'DECLINED', 'AWAITS_CASH',
                                        'CASH_COLLECTED', 'AWAITS_TERMINAL', 'TERMINAL_COLLECTED', 'OWED', 'AWAITS_BILLING', 'BILLED')
            THEN 'intent_state_known'
        WHEN (i.state = 'UNKNOWN') = (i.asked IS NOT NULL) AND i.asked IN ('hold', 'raise', 'capture', 'void')
            THEN 'intent_unknown_says_what'
        END;
BEGIN
    IF broken IS NOT NULL THEN
        PERFORM refuse(broken, format('intent %s violates the rule %s', i.id, broken));
    END IF;
    RETURN true;
END $_$;

CREATE FUNCTION public.intent_story(of uuid) RETURNS TABLE(account text, posted numeric, pending numeric)
    LANGUAGE sql STABLE
    AS $$
    WITH i AS MATERIALIZED (
        SELECT trip, method, state, captured_minor, charge_minor, driver_due_minor, tax_minor,
               'riders/' || rider AS who_pays, 'drivers/' || driver AS who_drove,
               CASE WHEN method = 'CARD' AND state IN ('REQUIRES_HOLD', 'HELD', 'UNKNOWN') THEN amount_minor + raise_minor ELSE 0 END AS promised,
               state IN ('CAPTURED', 'PARTLY_REFUNDED', 'REFUNDED', 'CAPTURE_FAILED', 'VOIDED', 'CASH_COLLECTED', 'TERMINAL_COLLECTED', 'OWED', 'BILLED')
                   OR (state = 'DECLINED' AND owed_minor IS NOT NULL) AS settled,
               state IN ('CASH_COLLECTED', 'TERMINAL_COLLECTED') AS paid_in_car
        FROM intents WHERE id = of)
    SELECT account, sum(posted), sum(pending) FROM i CROSS JOIN LATERAL (
        VALUES
            -- the hold, and what was captured of it
            (true, 'processor', -captured_minor, -promised),
            (true, who_pays, captured_minor, promised),
            -- whose the charge is, whoever owes it
            (settled, who_pays, -charge_minor, 0),
            (settled, who_drove, driver_due_minor, 0),
            (settled, 'platform:tax', tax_minor, 0),
            (settled, 'platform:revenue', charge_minor - driver_due_minor - tax_minor, 0),
            -- the driver has the cash, or the provider of the terminal has the money
            (paid_in_car, CASE method WHEN 'CASH' THEN who_drove ELSE 'terminal' END, -charge_minor, 0),
            (paid_in_car OR state = 'BILLED', who_pays, charge_minor, 0)
        -- the customer owes it; the amount is that of the row which goes on the invoice
        UNION ALL SELECT true, 'customers/' || a.customer, -a.charge_minor, 0
        FROM account_rides a WHERE i.state = 'BILLED' AND a.trip = i.trip
        -- charges beside the hold
        UNION ALL SELECT line.* FROM extras x CROSS JOIN LATERAL (VALUES
            (x.state IN ('AWAITED', 'UNKNOWN'), 'processor', 0, -x.amount_minor),
            (x.state IN ('AWAITED', 'UNKNOWN'), who_pays, 0, x.amount_minor),
            (x.state = 'DONE', 'processor', -x.amount_minor, 0),
            (x.state = 'DONE', CASE x.kind WHEN 'REST' THEN who_pays WHEN 'TIP' THEN 'drivers/' || x.driver END, x.amount_minor, 0)
        ) line WHERE x.intent = of
        UNION ALL SELECT line.* FROM refunds r CROSS JOIN LATERAL (VALUES
            (r.state IN ('AWAITED', 'UNKNOWN'), 'processor', 0, r.amount_minor),
            (r.state IN ('AWAITED', 'UNKNOWN'), who_pays, 0, -r.amount_minor),
            (r.state = 'DONE', 'processor', r.amount_minor, 0),
            (r.state = 'DONE', who_drove, -r.driver_minor, 0),
            (r.state = 'DONE', 'platform:tax', -r.tax_minor, 0),
            (r.state = 'DONE', 'platform:revenue', r.driver_minor + r.tax_minor - r.amount_minor, 0)
        ) line WHERE r.intent = of
        UNION ALL SELECT line.* FROM corrections c CROSS JOIN LATERAL (VALUES
            (i.state <> 'BILLED', who_pays, c.former_charge_minor - c.charge_minor, 0),
            (true, who_pays, c.cash_minor + c.terminal_minor - c.former_cash_minor - c.former_terminal_minor, 0),
            (true, 'drivers/' || c.former_driver, c.former_cash_minor - c.former_due_minor, 0),
            (true, 'drivers/' || c.driver, c.due_minor - c.cash_minor, 0),
            (true, 'terminal', c.former_terminal_minor - c.terminal_minor, 0),
            (true, 'platform:tax', c.tax_minor - c.former_tax_minor, 0),
            (true, 'platform:revenue',
                c.charge_minor - c.due_minor - c.tax_minor - c.former_charge_minor + c.former_due_minor + c.former_tax_minor, 0)
        ) line WHERE c.intent = of
        -- chargebacks
        UNION ALL SELECT line.* FROM disputes d CROSS JOIN LATERAL (VALUES
            (d.state <> 'WON', 'processor', d.amount_minor, 0),
            (d.state = 'OPEN', 'processor:disputes', -d.amount_minor, 0),
            (d.state = 'LOST', 'platform:losses', -d.amount_minor, 0)
        ) line WHERE d.intent = of
    ) AS lines (applies, account, posted, pending)
    WHERE applies AND account IS NOT NULL GROUP BY account
    HAVING sum(posted) <> 0 OR sum(pending) <> 0
$$;

CREATE FUNCTION public.intents_agree() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN PERFORM intent_agrees_with_ledger(NEW.id); RETURN NULL; END $$;

CREATE FUNCTION public.intents_follow_transitions() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    was text;
    is_paid_otherwise boolean;
    becomes text := NEW.state || coalesce(':' || NEW.asked, '');
BEGIN
    IF TG_OP = 'INSERT' THEN
        IF becomes <> (CASE NEW.method WHEN 'CASH' THEN 'AWAITS_CASH' WHEN 'TERMINAL' THEN 'AWAITS_TERMINAL'
                                       WHEN 'ACCOUNT' THEN 'AWAITS_BILLING' ELSE 'REQUIRES_HOLD' END)
            OR (NEW.version, NEW.raise_minor) <> (0, 0)
        THEN
            PERFORM refuse('intent_begins_unheld', 'an intent begins with nothing held');
        END IF;
        RETURN NEW;
    END IF;
    was := OLD.state || coalesce(':' || OLD.asked, '');
    -- An event of the trip lets an intent that has moved no money begin again with another method.
    IF was IN ('AWAITS_CASH', 'AWAITS_TERMINAL', 'AWAITS_BILLING') AND NEW.ended_at IS NULL AND NEW.method <> OLD.method
        AND NEW.trip_event IS DISTINCT FROM OLD.trip_event
        AND (NEW.method, becomes) IN (('CASH', 'AWAITS_CASH'), ('TERMINAL', 'AWAITS_TERMINAL'), ('ACCOUNT', 'AWAITS_BILLING'),
                                      ('CARD', 'REQUIRES_HOLD'))
    THEN
        was := becomes;
        OLD.method := NEW.method;
        OLD.amount_minor := NEW.amount_minor;
    END IF;
    is_paid_otherwise := OLD.ended_at IS NULL AND NEW.ended_at IS NOT NULL
        AND (was, becomes) IN (('AWAITS_CASH', 'AWAITS_TERMINAL'), ('AWAITS_TERMINAL', 'AWAITS_CASH'),
                               ('DECLINED', 'AWAITS_CASH'), ('DECLINED', 'AWAITS_TERMINAL'));
    IF (NEW.id, NEW.trip, NEW.rider, NEW.currency, NEW.amount_minor, NEW.created_at)
        IS DISTINCT FROM (OLD.id, OLD.trip, OLD.rider, OLD.currency, OLD.amount_minor, OLD.created_at)
        OR (NEW.method <> OLD.method AND NOT is_paid_otherwise)
        OR (OLD.processor_id IS NOT NULL AND NEW.processor_id IS DISTINCT FROM OLD.processor_id)
        OR (OLD.ended_at IS NOT NULL
            AND (NEW.ended_as, NEW.ended_at, NEW.charge_minor, NEW.driver, NEW.driver_due_minor, NEW.tax_minor,
                 NEW.extras_minor, NEW.rounding_minor)
                IS DISTINCT FROM (OLD.ended_as, OLD.ended_at, OLD.charge_minor, OLD.driver, OLD.driver_due_minor, OLD.tax_minor,
                                  OLD.extras_minor, OLD.rounding_minor))
    THEN
        PERFORM refuse('intent_identity_fixed', 'what an intent is about, and how its trip ended, does not change');
    END IF;
    IF was <> becomes AND NOT is_paid_otherwise
        AND NOT EXISTS (SELECT FROM intent_transitions WHERE from_state = was AND to_state = becomes)
    THEN
        PERFORM refuse('intent_transition_allowed', format('intent %s cannot go from %s to %s', NEW.id, was, becomes));
    END IF;
    -- Money is on hold from the hold on, more of it after a raise, and what was taken is counted up only. What was refunded is
    -- counted down only when a rider's bank has returned a refund.
    IF (NEW.held_minor <> OLD.held_minor AND NOT (NEW.state = 'HELD' AND NEW.held_minor > OLD.held_minor
            AND NEW.held_minor = NEW.amount_minor + CASE WHEN OLD.held_minor = 0 THEN 0 ELSE NEW.raise_minor END))
        OR (OLD.captured_minor <> 0 AND NEW.captured_minor <> OLD.captured_minor)
        OR (OLD.rest_minor <> 0 AND NEW.rest_minor <> OLD.rest_minor)
        OR (coalesce(OLD.owed_minor, 0) <> 0 AND NEW.owed_minor IS DISTINCT FROM OLD.owed_minor)
        OR (NEW.refunded_minor < OLD.refunded_minor
            AND NEW.refunded_minor <> (SELECT coalesce(sum(amount_minor), 0) FROM refunds WHERE intent = NEW.id AND state = 'DONE'))
        OR NEW.version < OLD.version
    THEN
        PERFORM refuse('intent_counts_up', format('the money of intent %s is counted backwards', NEW.id));
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.invoice_numbers_are_counted() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NEW.number < 1
        OR NOT EXISTS (SELECT FROM invoice_series WHERE prefix = NEW.prefix AND year = NEW.year AND last >= NEW.number)
    THEN
        PERFORM refuse('invoice_number_counted', format('number %s of invoice %s was not counted', NEW.number, NEW.id));
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.invoice_series_have_no_gaps() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    before bigint := CASE TG_OP WHEN 'INSERT' THEN 0 ELSE OLD.last END;
    issued bigint;
BEGIN
    SELECT count(*) INTO issued FROM invoices
    WHERE prefix = NEW.prefix AND year = NEW.year AND number > before AND number <= NEW.last;
    IF issued <> NEW.last - before THEN
        PERFORM refuse('invoice_series_without_gaps',
                       format('series %s-%s counts from %s to %s, but has %s documents for it', NEW.prefix, NEW.year, before, NEW.last, issued));
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.ledger_story(of uuid) RETURNS TABLE(account text, posted numeric, pending numeric)
    LANGUAGE sql STABLE
    AS $$
    SELECT line.account::text, sum(line.sign * CASE t.kind WHEN 'pending' THEN 0 ELSE t.amount_minor END),
           sum(line.sign * CASE t.kind WHEN 'pending' THEN t.amount_minor ELSE -coalesce(t.pending_minor, 0) END)
    FROM ledger.transfers t CROSS JOIN LATERAL (VALUES (t.debit, -1), (t.credit, 1)) AS line (account, sign)
    WHERE t.reference = of GROUP BY line.account
    HAVING sum(line.sign * CASE t.kind WHEN 'pending' THEN 0 ELSE t.amount_minor END) <> 0
        OR sum(line.sign * CASE t.kind WHEN 'pending' THEN t.amount_minor ELSE -coalesce(t.pending_minor, 0) END) <> 0
$$;

CREATE FUNCTION public.mismatches_are_fixed() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF to_jsonb(NEW) - '{seen_at,times_seen,ours,theirs,state,resolved_at,operator,reason,resolved_request}'::text[]
        <> to_jsonb(OLD) - '{seen_at,times_seen,ours,theirs,state,resolved_at,operator,reason,resolved_request}'::text[]
        OR (OLD.state = 'RESOLVED'
            AND to_jsonb(NEW) - '{seen_at,times_seen}'::text[] <> to_jsonb(OLD) - '{seen_at,times_seen}'::text[])
    THEN
        RAISE EXCEPTION 'mismatch % is resolved once and never changed otherwise', OLD.id
            USING ERRCODE = '23514', CONSTRAINT = 'mismatch_resolved_once';
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.mismatches_are_kept() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    RAISE EXCEPTION 'mismatches are kept' USING ERRCODE = '23514', CONSTRAINT = 'mismatches_kept';
END $$;

CREATE FUNCTION public.month_table_name(of regclass, suffix text) RETURNS text
    LANGUAGE sql STABLE
    AS $$
    SELECT format('%s.%I', relnamespace::regnamespace, relname || suffix) FROM pg_catalog.pg_class WHERE oid = of
$$;

CREATE FUNCTION public.open_amounts_agree() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    changed  uuid := to_jsonb(NEW) ->> TG_ARGV[0];
    expected bigint;
BEGIN
    SELECT total_minor - (SELECT coalesce(sum(total_minor), 0) FROM invoices WHERE corrects = changed)
                       - (SELECT coalesce(sum(amount_minor), 0) FROM invoice_payments WHERE invoice = changed)
    INTO expected FROM invoices WHERE id = changed;
    IF expected IS DISTINCT FROM (SELECT open_minor FROM invoice_balances WHERE invoice = changed) THEN
        PERFORM refuse('open_amount_agrees', format('%s of invoice %s is open, but its balance says otherwise', expected, changed));
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.parts_agree() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN PERFORM intent_agrees_with_ledger(NEW.intent); RETURN NULL; END $$;

CREATE FUNCTION public.payments_stay_positive() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF (SELECT sum(amount_minor) FROM invoice_payments WHERE invoice = NEW.invoice) < 0 THEN
        PERFORM refuse('invoice_payments_not_below_zero', format('more is taken back than was paid for invoice %s', NEW.invoice));
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.payout_accounts_are_fixed() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NEW.holder = '(erased)' THEN
        IF to_jsonb(NEW) - '{holder,iban,bic,bank_code,account_number,replaced_at}'::text[]
            <> to_jsonb(OLD) - '{holder,iban,bic,bank_code,account_number,replaced_at}'::text[]
            OR NEW.account_number <> account_number_end(coalesce(OLD.iban, OLD.account_number)) OR NEW.bank_code IS NOT NULL
            OR NEW.replaced_at IS NULL
            OR EXISTS (SELECT FROM payout_lines WHERE driver = OLD.driver AND state = 'PENDING')
        THEN
            PERFORM refuse('payout_account_erased_after_payouts', 'only the last characters of an erased account stay');
        END IF;
        RETURN NEW;
    END IF;
    IF OLD.replaced_at IS NOT NULL OR to_jsonb(NEW) - 'replaced_at' <> to_jsonb(OLD) - 'replaced_at' THEN
        PERFORM refuse('payout_account_fixed', 'an account is replaced by another one, and never changed');
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.payout_agrees_with_lines(checked uuid) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NOT EXISTS (
        SELECT FROM payouts p JOIN payout_lines l ON l.payout = p.id WHERE p.id = checked GROUP BY p.id
        HAVING count(*) = p.line_count AND sum(l.amount_minor) = p.total_minor AND max(l.number) = p.line_count
           AND bool_and(l.currency = p.currency) AND bool_and((l.state = 'PENDING') = (p.state = 'OPEN')))
    THEN
        PERFORM refuse('payout_agrees_with_lines', format('payout %s and its lines disagree', checked));
    END IF;
END $$;

CREATE FUNCTION public.payout_line_agrees_with_ledger() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    line payout_lines;
BEGIN
    SELECT * INTO STRICT line FROM payout_lines WHERE payout = NEW.payout AND number = NEW.number;
    IF NOT EXISTS (
        SELECT FROM ledger.transfers t LEFT JOIN ledger.transfers r ON r.pending_id = t.id
        WHERE t.id = line.transfer AND t.kind = 'pending' AND t.reference = line.payout AND t.debit = 'drivers/' || line.driver
          AND t.credit = 'platform:payouts' AND t.currency = line.currency AND t.amount_minor = line.amount_minor
          AND CASE line.state WHEN 'PENDING' THEN r.id IS NULL
                              WHEN 'PAID' THEN r.kind = 'post_pending' AND r.amount_minor = t.amount_minor
                              WHEN 'FAILED' THEN r.kind = 'void_pending' END)
    THEN
        PERFORM refuse('payout_line_agrees_with_ledger', format('line %s of payout %s and the ledger disagree', NEW.number, NEW.payout));
    END IF;
    IF TG_OP = 'INSERT' AND 0 > (
        SELECT sum(credits_posted - debits_posted - debits_pending) FROM ledger.balances
        WHERE account = 'drivers/' || line.driver AND currency = line.currency)
    THEN
        PERFORM refuse('payout_within_owed', format('driver %s would be paid more than he is owed', line.driver));
    END IF;
    IF NOT EXISTS (SELECT FROM payouts WHERE id = line.payout AND (state = 'OPEN') = (line.state = 'PENDING')) THEN
        PERFORM refuse('payout_agrees_with_lines', format('payout %s and its lines disagree', line.payout));
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.payouts_agree() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN PERFORM payout_agrees_with_lines(NEW.id); RETURN NULL; END $$;

CREATE FUNCTION public.payouts_are_fixed() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF TG_OP = 'INSERT' THEN
        IF NEW.state NOT IN ('OPEN', 'PENDING') THEN
            PERFORM refuse('payout_begins_open', 'nobody is paid before the bank said so');
        END IF;
        RETURN NEW;
    END IF;
    IF to_jsonb(NEW) - '{state,failure,confirmed_at}'::text[] <> to_jsonb(OLD) - '{state,failure,confirmed_at}'::text[]
        OR (OLD.state NOT IN ('OPEN', 'PENDING') AND NEW IS DISTINCT FROM OLD)
    THEN
        PERFORM refuse('payout_fixed', 'a payout is confirmed once and never changed otherwise');
    END IF;
    RETURN NEW;
END $$;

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

CREATE FUNCTION public.prune_finished_work(at_most integer) RETURNS integer
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO '$user', 'public'
    AS $$
DECLARE
    -- Both searches come before the first write, because the relay publishes nothing while a writing transaction is open.
    steps  work[] := ARRAY(SELECT w FROM work w JOIN intents i ON i.id = w.intent
                           WHERE w.finished_at < now() - interval '31 days' AND w.ordinal <= 3 AND i.method = 'CARD'
                             AND i.held_minor > 0 AND (i.captured_minor > 0 OR i.state = 'VOIDED') LIMIT at_most);
    events text[] := ARRAY(SELECT id FROM webhook_events WHERE followed_at < now() - interval '31 days' LIMIT at_most);
BEGIN
    DELETE FROM work w USING unnest(steps) step WHERE (w.intent, w.ordinal) = (step.intent, step.ordinal);
    DELETE FROM webhook_events WHERE id = ANY (events);
    RETURN cardinality(steps) + cardinality(events);
END $$;

CREATE FUNCTION public.receipt_numbers_are_counted() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NEW.number < 1
        OR NOT EXISTS (SELECT FROM receipt_series WHERE prefix = NEW.prefix AND year = NEW.year AND last >= NEW.number)
    THEN
        PERFORM refuse('receipt_number_counted', format('number %s of receipt %s was not counted', NEW.number, NEW.id));
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.receipt_series_have_no_gaps() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    before bigint := CASE TG_OP WHEN 'INSERT' THEN 0 ELSE OLD.last END;
    issued bigint;
BEGIN
    SELECT count(*) INTO issued FROM receipts
    WHERE prefix = NEW.prefix AND year = NEW.year AND number > before AND number <= NEW.last;
    IF issued <> NEW.last - before THEN
        PERFORM refuse('receipt_series_without_gaps',
                       format('series %s-%s counts from %s to %s, but has %s receipts for it', NEW.prefix, NEW.year, before, NEW.last, issued));
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.receipts_are_final() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF (NEW.id, NEW.intent, NEW.refund) IS DISTINCT FROM (OLD.id, OLD.intent, OLD.refund)
        OR (OLD.issued_at IS NOT NULL
            AND (to_jsonb(NEW) - 'route' <> to_jsonb(OLD) - 'route'
                OR (NEW.route IS NOT NULL AND NEW.route IS DISTINCT FROM OLD.route AND NEW.route IS DISTINCT FROM OLD.route - 'driver')))
    THEN
        PERFORM refuse('receipt_final', format('receipt %s was issued and only loses its route or its driver', OLD.id));
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.receipts_are_summed() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
DECLARE
    part receipt_parts;
BEGIN
    IF OLD.issued_at IS NULL THEN
        FOR part IN SELECT * FROM receipt_parts WHERE id = NEW.id LOOP
            PERFORM add_to_daily_sales(part, 1);
        END LOOP;
        RETURN NULL;
    END IF;
    -- An erasure has removed the plate from the receipt, and so from its credit notes.
    FOR part IN SELECT * FROM receipt_parts WHERE intent = NEW.intent LOOP
        PERFORM add_to_daily_sales(part, 1);
        part.plate := OLD.route #>> '{driver,plate}';
        PERFORM add_to_daily_sales(part, -1);
    END LOOP;
    RETURN NULL;
END $$;

CREATE FUNCTION public.refunds_are_within_taken() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    i    intents;
    rest extras;
BEGIN
    SELECT * INTO STRICT i FROM intents WHERE id = NEW.intent FOR UPDATE;
    SELECT * INTO rest FROM extras WHERE intent = i.id AND kind = 'REST';
    IF i.captured_minor < (
            SELECT coalesce(sum(amount_minor), 0) FROM refunds WHERE intent = i.id AND refunds.rest IS NULL AND state <> 'REFUSED')
        + (SELECT coalesce(sum(amount_minor), 0) FROM disputes WHERE intent = i.id AND payment = i.processor_id AND state <> 'WON')
        OR i.rest_minor < (
            SELECT coalesce(sum(amount_minor), 0) FROM refunds WHERE intent = i.id AND refunds.rest IS NOT NULL AND state <> 'REFUSED')
        + (SELECT coalesce(sum(amount_minor), 0) FROM disputes WHERE intent = i.id AND payment = rest.processor_id AND state <> 'WON')
    THEN
        PERFORM refuse('refunds_within_taken', format('more is given back of intent %s than was taken', i.id));
    END IF;
    IF EXISTS (SELECT FROM refunds WHERE intent = i.id AND state <> 'REFUSED'
               HAVING sum(driver_minor) > i.driver_due_minor OR sum(tax_minor) > i.tax_minor)
    THEN
        PERFORM refuse('refund_parts_within_shares', format('somebody bears more of a refund of intent %s than he got', i.id));
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.refunds_get_credit_notes() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    INSERT INTO receipts (id, intent, refund)
    SELECT gen_random_uuid(), NEW.intent, NEW.id FROM intents WHERE id = NEW.intent AND gets_receipt;
    RETURN NULL;
END $$;

CREATE FUNCTION public.refuse(guard text, said text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    RAISE EXCEPTION '%', said USING ERRCODE = '23514', CONSTRAINT = guard;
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

CREATE FUNCTION public.requests_answered_once() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF num_nonnulls(OLD.made, OLD.refusal) > 0
        OR (NEW.request_id, NEW.body_hash, NEW.asked_at) IS DISTINCT FROM (OLD.request_id, OLD.body_hash, OLD.asked_at)
    THEN
        PERFORM refuse('request_answered_once', format('request %s has its answer', OLD.request_id));
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.returned_refunds_get_debit_notes() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    INSERT INTO receipts (id, intent, refund, is_debit_note)
    SELECT gen_random_uuid(), NEW.intent, NEW.id, true FROM receipts WHERE refund = NEW.id AND NOT is_debit_note;
    RETURN NULL;
END $$;

CREATE FUNCTION public.settled_hold_gets_no_step() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF EXISTS (SELECT FROM intents WHERE id = NEW.intent AND held_minor > 0 AND (captured_minor > 0 OR state = 'VOIDED')) THEN
        RAISE EXCEPTION 'the hold of intent % is settled, so it gets no %', NEW.intent, NEW.step
            USING ERRCODE = 'check_violation', CONSTRAINT = 'settled_hold_gets_no_step';
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.settlement_is_kept() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF EXISTS (SELECT FROM intents WHERE id = NEW.intent AND (
            state IN ('REQUIRES_HOLD', 'HELD', 'UNKNOWN')
            OR (state = 'DECLINED' AND owed_minor IS NULL AND charge_minor + driver_due_minor > 0)))
    THEN
        PERFORM refuse('settlement_kept', format('the charge of intent %s is neither taken nor owed', NEW.intent));
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.sum_earlier_sales(most integer) RETURNS boolean
    LANGUAGE plpgsql
    SET plan_cache_mode TO 'force_custom_plan'
    AS $$
DECLARE
    until timestamptz := (SELECT summed_since FROM summed_sales FOR UPDATE);
    since timestamptz;
BEGIN
    IF until = '-infinity' THEN
        RETURN false;
    END IF;
    since := coalesce((SELECT issued_at FROM receipts WHERE issued_at < until ORDER BY issued_at DESC OFFSET most - 1 LIMIT 1), '-infinity');
    INSERT INTO daily_sales AS s
    SELECT city, currency, day, tax_bp, method, plate, count(*), count(*) FILTER (WHERE is_ride), sum(gross_minor), sum(tax_minor)
    FROM receipt_parts WHERE issued_at >= since AND issued_at < until
    GROUP BY city, currency, day, tax_bp, method, plate
    ON CONFLICT (city, currency, day, tax_bp, method, plate) DO UPDATE SET
        parts = s.parts + excluded.parts, rides = s.rides + excluded.rides,
        gross_minor = s.gross_minor + excluded.gross_minor, tax_minor = s.tax_minor + excluded.tax_minor;
    UPDATE summed_sales SET summed_since = since;
    RETURN since > '-infinity';
END $$;

CREATE FUNCTION public.transfers_agree() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NEW.group_line > 1 AND EXISTS (SELECT FROM ledger.transfers WHERE id = NEW.group_id AND reference = NEW.reference) THEN
        RETURN NULL;
    END IF;
    IF EXISTS (SELECT FROM intents WHERE id = NEW.reference) THEN
        PERFORM intent_agrees_with_ledger(NEW.reference);
    ELSIF EXISTS (SELECT FROM checkout_sessions WHERE id = NEW.reference AND payment IS NOT NULL) THEN
        PERFORM debt_payment_agrees_with_ledger(NEW.reference);
    END IF;
    RETURN NULL;
END $$;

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

CREATE FUNCTION public.webhook_events_are_fixed() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF OLD.followed_at IS NOT NULL
        OR (NEW.id, NEW.type, NEW.about, NEW.object, NEW.created_at, NEW.received_at)
            IS DISTINCT FROM (OLD.id, OLD.type, OLD.about, OLD.object, OLD.created_at, OLD.received_at)
    THEN
        RAISE EXCEPTION 'webhook event % is followed up once', OLD.id
            USING ERRCODE = '23514', CONSTRAINT = 'webhook_event_followed_once';
    END IF;
    RETURN NEW;
END $$;

CREATE TABLE ledger.entries (
    seq bigint NOT NULL,
    transfer uuid NOT NULL,
    side text NOT NULL,
    account ledger.account_name NOT NULL,
    currency ledger.currency_code NOT NULL,
    posted_minor bigint NOT NULL,
    pending_minor bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    CONSTRAINT entry_posted_not_negative CHECK ((posted_minor >= 0)),
    CONSTRAINT entry_side_known CHECK ((side = ANY (ARRAY['debit'::text, 'credit'::text])))
)
PARTITION BY RANGE (at);

CREATE VIEW ledger.entered AS
 SELECT (account)::text AS account,
    (currency)::text AS currency,
    COALESCE(sum(posted_minor) FILTER (WHERE (side = 'debit'::text)), (0)::numeric) AS debits_posted,
    COALESCE(sum(posted_minor) FILTER (WHERE (side = 'credit'::text)), (0)::numeric) AS credits_posted,
    COALESCE(sum(pending_minor) FILTER (WHERE (side = 'debit'::text)), (0)::numeric) AS debits_pending,
    COALESCE(sum(pending_minor) FILTER (WHERE (side = 'credit'::text)), (0)::numeric) AS credits_pending
   FROM ledger.entries
  GROUP BY account, currency;

CREATE TABLE ledger.entries_rest (
    seq bigint NOT NULL,
    transfer uuid NOT NULL,
    side text NOT NULL,
    account ledger.account_name NOT NULL,
    currency ledger.currency_code NOT NULL,
    posted_minor bigint NOT NULL,
    pending_minor bigint NOT NULL,
    at timestamp with time zone NOT NULL,
    CONSTRAINT entry_posted_not_negative CHECK ((posted_minor >= 0)),
    CONSTRAINT entry_side_known CHECK ((side = ANY (ARRAY['debit'::text, 'credit'::text])))
);

ALTER TABLE ledger.entries ALTER COLUMN seq ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME ledger.entries_seq_seq1
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE ledger.settings (
    one boolean DEFAULT true NOT NULL,
    hot_shards smallint DEFAULT 1024 NOT NULL,
    CONSTRAINT hot_shards_within CHECK (((hot_shards >= 1) AND (hot_shards <= 16384))),
    CONSTRAINT settings_one CHECK (one)
);

CREATE VIEW ledger.trial_balance AS
 SELECT (account)::text AS account,
    (currency)::text AS currency,
    (sum(debits_posted))::bigint AS debits_posted,
    (sum(credits_posted))::bigint AS credits_posted,
    (sum(debits_pending))::bigint AS debits_pending,
    (sum(credits_pending))::bigint AS credits_pending
   FROM ledger.balances
  GROUP BY account, currency;

CREATE VIEW ledger.violations AS
 SELECT 'entries sum to zero'::text AS rule,
    (entries.currency)::text AS subject
   FROM ledger.entries
  GROUP BY entries.currency
 HAVING ((sum(
        CASE entries.side
            WHEN 'credit'::text THEN entries.posted_minor
            ELSE (- entries.posted_minor)
        END) <> (0)::numeric) OR (sum(
        CASE entries.side
            WHEN 'credit'::text THEN entries.pending_minor
            ELSE (- entries.pending_minor)
        END) <> (0)::numeric))
UNION ALL
 SELECT 'balances sum to zero'::text AS rule,
    (balances.currency)::text AS subject
   FROM ledger.balances
  GROUP BY balances.currency
 HAVING ((sum((balances.credits_posted - balances.debits_posted)) <> (0)::numeric) OR (sum((balances.credits_pending - balances.debits_pending)) <> (0)::numeric))
UNION ALL
 SELECT 'an entry is of a transfer'::text AS rule,
    (e.transfer)::text AS subject
   FROM (ledger.entries e
     LEFT JOIN ledger.transfers t ON ((t.id = e.transfer)))
  WHERE (t.id IS NULL)
UNION ALL
 SELECT 'a transfer has the two entries it says'::text AS rule,
    (t.id)::text AS subject
   FROM ledger.transfers t
  WHERE (( SELECT count(*) AS count
           FROM ledger.entries e
          WHERE ((e.transfer = t.id) AND ((e.currency)::text = (t.currency)::text) AND (e.at = t.at) AND ((e.account)::text = (
                CASE e.side
                    WHEN 'debit'::text THEN t.debit
                    ELSE t.credit
                END)::text) AND (e.posted_minor =
                CASE t.kind
                    WHEN 'pending'::text THEN (0)::bigint
                    ELSE t.amount_minor
                END) AND (e.pending_minor =
                CASE t.kind
                    WHEN 'pending'::text THEN t.amount_minor
                    ELSE (- COALESCE(t.pending_minor, (0)::bigint))
                END))) <> 2)
UNION ALL
 SELECT 'a balance is the sum of its entries'::text AS rule,
    ((account || ' '::text) || currency) AS subject
   FROM (ledger.trial_balance b
     FULL JOIN ledger.entered e USING (account, currency))
  WHERE (((COALESCE(b.debits_posted, (0)::bigint))::numeric <> COALESCE(e.debits_posted, (0)::numeric)) OR ((COALESCE(b.credits_posted, (0)::bigint))::numeric <> COALESCE(e.credits_posted, (0)::numeric)) OR ((COALESCE(b.debits_pending, (0)::bigint))::numeric <> COALESCE(e.debits_pending, (0)::numeric)) OR ((COALESCE(b.credits_pending, (0)::bigint))::numeric <> COALESCE(e.credits_pending, (0)::numeric)))
UNION ALL
 SELECT 'promises are not below zero'::text AS rule,
    ((trial_balance.account || ' '::text) || trial_balance.currency) AS subject
   FROM ledger.trial_balance
  WHERE ((trial_balance.debits_pending < 0) OR (trial_balance.credits_pending < 0))
UNION ALL
 SELECT 'a pending transfer is resolved at most once'::text AS rule,
    (transfers.pending_id)::text AS subject
   FROM ledger.transfers
  WHERE (transfers.pending_id IS NOT NULL)
  GROUP BY transfers.pending_id
 HAVING (count(*) > 1)
UNION ALL
 SELECT 'a resolution is of what was promised'::text AS rule,
    (r.id)::text AS subject
   FROM (ledger.transfers r
     LEFT JOIN ledger.transfers p ON (((p.id = r.pending_id) AND (p.kind = 'pending'::text))))
  WHERE ((r.pending_id IS NOT NULL) AND (((r.debit)::text IS DISTINCT FROM (p.debit)::text) OR ((r.credit)::text IS DISTINCT FROM (p.credit)::text) OR ((r.currency)::text IS DISTINCT FROM (p.currency)::text) OR (r.pending_minor IS DISTINCT FROM p.amount_minor)))
UNION ALL
 SELECT 'no more is posted than was promised'::text AS rule,
    (r.id)::text AS subject
   FROM (ledger.transfers r
     JOIN ledger.transfers p ON ((p.id = r.pending_id)))
  WHERE (r.amount_minor > p.amount_minor)
UNION ALL
 SELECT 'what has expired is not posted'::text AS rule,
    (r.id)::text AS subject
   FROM (ledger.transfers r
     JOIN ledger.transfers p ON ((p.id = r.pending_id)))
  WHERE ((r.kind = 'post_pending'::text) AND (r.at >= p.expires_at))
UNION ALL
 SELECT 'what is open is what is not resolved'::text AS rule,
    (COALESCE(o.id, p.id))::text AS subject
   FROM (ledger.pendings o
     FULL JOIN ( SELECT p_1.id,
            p_1.kind,
            p_1.debit,
            p_1.credit,
            p_1.currency,
            p_1.amount_minor,
            p_1.pending_id,
            p_1.pending_minor,
            p_1.expires_at,
            p_1.code,
            p_1.reference,
            p_1.at,
            p_1.group_id,
            p_1.group_line,
            p_1.group_size
           FROM ledger.transfers p_1
          WHERE ((p_1.kind = 'pending'::text) AND (NOT (EXISTS ( SELECT
                   FROM ledger.transfers r
                  WHERE (r.pending_id = p_1.id)))))) p ON ((p.id = o.id)))
  WHERE (((o.debit)::text IS DISTINCT FROM (p.debit)::text) OR ((o.credit)::text IS DISTINCT FROM (p.credit)::text) OR ((o.currency)::text IS DISTINCT FROM (p.currency)::text) OR (o.amount_minor IS DISTINCT FROM p.amount_minor) OR (o.expires_at IS DISTINCT FROM p.expires_at) OR (o.reference IS DISTINCT FROM p.reference))
UNION ALL
 SELECT 'a balance is within its limits'::text AS rule,
    (((balances.account)::text || ' '::text) || (balances.currency)::text) AS subject
   FROM ledger.balances
  WHERE ((((balances.credits_posted - balances.debits_posted) - balances.debits_pending) < balances.floor_minor) OR (((balances.credits_posted + balances.credits_pending) - balances.debits_posted) > balances.ceiling_minor))
UNION ALL
 SELECT 'a group is whole'::text AS rule,
    (transfers.group_id)::text AS subject
   FROM ledger.transfers
  GROUP BY transfers.group_id
 HAVING ((count(*) <> max(transfers.group_size)) OR (min(transfers.group_size) <> max(transfers.group_size)) OR (count(DISTINCT transfers.group_line) <> count(*)));

CREATE TABLE public._hexcab_bus_migrations (
    version bigint NOT NULL,
    description text NOT NULL,
    installed_on timestamp with time zone DEFAULT now() NOT NULL,
    success boolean NOT NULL,
    checksum bytea NOT NULL,
    execution_time bigint NOT NULL
);

CREATE TABLE public._hexcab_ledger_migrations (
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

CREATE TABLE public.account_rides (
    trip uuid NOT NULL,
    customer uuid NOT NULL,
    voucher uuid,
    rider uuid NOT NULL,
    city text NOT NULL,
    product text NOT NULL,
    currency text NOT NULL,
    version bigint NOT NULL,
    estimate_minor bigint NOT NULL,
    cost_centre text NOT NULL,
    fields jsonb NOT NULL,
    passenger_name text NOT NULL,
    rider_name text,
    pickup text NOT NULL,
    stops text[] NOT NULL,
    dropoff text NOT NULL,
    pickup_at timestamp with time zone NOT NULL,
    distance_m integer NOT NULL,
    tax_bp integer NOT NULL,
    is_erased boolean DEFAULT false NOT NULL,
    ended_as text,
    ended_at timestamp with time zone,
    charge_minor bigint,
    tax_minor bigint,
    extras_minor bigint,
    rounding_minor bigint,
    driver uuid,
    plate text DEFAULT ''::text NOT NULL,
    plate_until timestamp with time zone,
    invoice uuid,
    first_quote uuid,
    known_at timestamp with time zone DEFAULT clock_timestamp(),
    lowest_minor bigint,
    charged_at timestamp with time zone,
    moved_at timestamp with time zone,
    moved_by uuid,
    CONSTRAINT account_ride_ending_whole CHECK ((num_nonnulls(ended_as, ended_at, charge_minor, tax_minor, extras_minor, rounding_minor) = ANY (ARRAY[0, 6]))),
    CONSTRAINT invoiced_ride_has_charge CHECK (((invoice IS NULL) OR (COALESCE(charge_minor, (0)::bigint) > 0)))
);

CREATE TABLE public.adopted_payments (
    payment text NOT NULL,
    transfer uuid NOT NULL,
    amount_minor bigint NOT NULL
);

CREATE TABLE public.backups (
    backup_time timestamp with time zone NOT NULL,
    size_bytes bigint NOT NULL,
    damaged_backups integer
);

CREATE TABLE public.balance_reading (
    is_only_row boolean DEFAULT true NOT NULL,
    first_time timestamp with time zone NOT NULL,
    read_until timestamp with time zone NOT NULL,
    started_at timestamp with time zone NOT NULL,
    CONSTRAINT one_balance_reading CHECK (is_only_row)
);

CREATE TABLE public.bank_entries (
    id uuid NOT NULL,
    entry_key text NOT NULL,
    booked_on date NOT NULL,
    currency text NOT NULL,
    amount_minor bigint NOT NULL,
    payer text NOT NULL,
    remittance text NOT NULL,
    imported_at timestamp with time zone NOT NULL,
    imported_by uuid NOT NULL,
    unassigned_minor bigint NOT NULL,
    dismissed_by uuid,
    account text DEFAULT ''::text NOT NULL,
    is_reversal boolean DEFAULT false NOT NULL,
    closed_as text,
    CONSTRAINT bank_entry_closed_as_known CHECK ((closed_as = ANY (ARRAY['covered'::text, 'reversed'::text]))),
    CONSTRAINT bank_entry_used_once CHECK (((unassigned_minor >= 0) AND (unassigned_minor <= amount_minor)))
);

CREATE TABLE public.bank_layouts (
    header_key text NOT NULL,
    layout jsonb NOT NULL,
    saved_at timestamp with time zone NOT NULL,
    saved_by uuid NOT NULL
);

CREATE TABLE public.bank_reports (
    source text NOT NULL,
    entry_key text NOT NULL,
    entry uuid NOT NULL
);

CREATE TABLE public.cards (
    id uuid NOT NULL,
    rider uuid NOT NULL,
    processor_id text NOT NULL,
    brand text NOT NULL,
    last4 text NOT NULL,
    expiry_month smallint NOT NULL,
    expiry_year smallint NOT NULL,
    is_default boolean DEFAULT false NOT NULL,
    return_url text NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    removed_at timestamp with time zone,
    detached_at timestamp with time zone,
    CONSTRAINT card_has_only_last_digits CHECK ((last4 ~ '^[0-9]{4}$'::text)),
    CONSTRAINT detached_card_was_removed CHECK (((detached_at IS NULL) OR (removed_at IS NOT NULL))),
    CONSTRAINT removed_card_is_no_default CHECK (((removed_at IS NULL) OR (NOT is_default)))
);

CREATE TABLE public.charge_confirmations (
    extra uuid NOT NULL,
    url text NOT NULL,
    expires_at timestamp with time zone NOT NULL
);

CREATE TABLE public.checkout_sessions (
    id uuid NOT NULL,
    rider uuid,
    processor_id text NOT NULL,
    url text NOT NULL,
    return_url text NOT NULL,
    currency text,
    amount_minor bigint,
    payment text,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    ended_at timestamp with time zone,
    customer uuid,
    invoice uuid,
    CONSTRAINT session_amount_has_currency CHECK (((amount_minor IS NULL) = (currency IS NULL))),
    CONSTRAINT session_amount_positive CHECK ((amount_minor > 0)),
    CONSTRAINT session_paid_has_ended CHECK (((payment IS NULL) OR ((amount_minor IS NOT NULL) AND (ended_at IS NOT NULL))))
);

CREATE TABLE public.confirmations (
    intent uuid NOT NULL,
    url text NOT NULL,
    expires_at timestamp with time zone NOT NULL
);

CREATE TABLE public.corrections (
    id uuid NOT NULL,
    intent uuid NOT NULL,
    number integer NOT NULL,
    former_charge_minor bigint NOT NULL,
    former_tax_minor bigint NOT NULL,
    former_driver uuid,
    former_due_minor bigint NOT NULL,
    former_cash_minor bigint NOT NULL,
    former_terminal_minor bigint NOT NULL,
    charge_minor bigint NOT NULL,
    tax_minor bigint NOT NULL,
    driver uuid,
    due_minor bigint NOT NULL,
    cash_minor bigint NOT NULL,
    terminal_minor bigint NOT NULL,
    refunded_minor bigint NOT NULL,
    operator uuid,
    note text NOT NULL,
    created_at timestamp with time zone NOT NULL,
    CONSTRAINT correction_is_sound CHECK (((LEAST(cash_minor, terminal_minor, refunded_minor) >= 0) AND (((cash_minor + terminal_minor) + refunded_minor) <= charge_minor) AND ((driver IS NOT NULL) OR ((due_minor = 0) AND (cash_minor = 0)))))
);

CREATE TABLE public.credit_reservations (
    quote uuid NOT NULL,
    request uuid,
    customer uuid NOT NULL,
    voucher uuid,
    currency text NOT NULL,
    amount_minor bigint NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    has_trip boolean DEFAULT false NOT NULL,
    is_change boolean DEFAULT false NOT NULL,
    approved_at timestamp with time zone,
    credit_limit_minor bigint,
    max_uses integer,
    budget_minor bigint
);

CREATE TABLE public.credited_rides (
    credit_note uuid NOT NULL,
    trip uuid NOT NULL,
    amount_minor bigint NOT NULL,
    CONSTRAINT credit_is_positive CHECK ((amount_minor > 0))
);

CREATE TABLE public.customers (
    rider uuid NOT NULL,
    processor_id text NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    erased_at timestamp with time zone,
    deleted_at timestamp with time zone,
    CONSTRAINT deleted_customer_has_no_id CHECK (((deleted_at IS NULL) = (processor_id <> ''::text))),
    CONSTRAINT deleted_customer_was_erased CHECK (((deleted_at IS NULL) OR (erased_at IS NOT NULL)))
);

CREATE TABLE public.daily_sales (
    city text NOT NULL,
    currency text NOT NULL,
    day date NOT NULL,
    tax_bp integer NOT NULL,
    method text NOT NULL,
    plate text NOT NULL,
    parts bigint NOT NULL,
    rides bigint NOT NULL,
    gross_minor bigint NOT NULL,
    tax_minor bigint NOT NULL
);

CREATE TABLE public.debt_disputes (
    id text NOT NULL,
    debt_payment uuid NOT NULL,
    amount_minor bigint NOT NULL,
    reason text NOT NULL,
    state text NOT NULL,
    opened_at timestamp with time zone NOT NULL,
    closed_at timestamp with time zone,
    reversals smallint DEFAULT 0 NOT NULL,
    respond_by timestamp with time zone,
    CONSTRAINT debt_dispute_amount_positive CHECK ((amount_minor > 0)),
    CONSTRAINT debt_dispute_closed_has_time CHECK (((state = 'OPEN'::text) = (closed_at IS NULL))),
    CONSTRAINT debt_dispute_state_known CHECK ((state = ANY (ARRAY['OPEN'::text, 'WON'::text, 'LOST'::text])))
);

CREATE TABLE public.debt_refunds (
    id uuid NOT NULL,
    debt_payment uuid NOT NULL,
    amount_minor bigint NOT NULL,
    reason text NOT NULL,
    operator uuid NOT NULL,
    state text NOT NULL,
    processor_id text,
    code text,
    created_at timestamp with time zone NOT NULL,
    returned_at timestamp with time zone,
    CONSTRAINT debt_refund_amount_positive CHECK ((amount_minor > 0)),
    CONSTRAINT debt_refund_answer_whole CHECK (((((state = 'DONE'::text) OR (returned_at IS NOT NULL)) = (processor_id IS NOT NULL)) AND ((state = 'REFUSED'::text) = (code IS NOT NULL)) AND ((returned_at IS NULL) OR (state = 'REFUSED'::text)))),
    CONSTRAINT debt_refund_state_known CHECK ((state = ANY (ARRAY['AWAITED'::text, 'UNKNOWN'::text, 'DONE'::text, 'REFUSED'::text])))
);

CREATE TABLE public.disputes (
    id text NOT NULL,
    intent uuid NOT NULL,
    payment text NOT NULL,
    amount_minor bigint NOT NULL,
    reason text NOT NULL,
    state text NOT NULL,
    opened_at timestamp with time zone NOT NULL,
    closed_at timestamp with time zone,
    reversals smallint DEFAULT 0 NOT NULL,
    respond_by timestamp with time zone,
    CONSTRAINT dispute_amount_positive CHECK ((amount_minor > 0)),
    CONSTRAINT dispute_closed_has_time CHECK (((state = 'OPEN'::text) = (closed_at IS NULL))),
    CONSTRAINT dispute_state_known CHECK ((state = ANY (ARRAY['OPEN'::text, 'WON'::text, 'LOST'::text])))
);

CREATE TABLE public.invoices (
    id uuid NOT NULL,
    corrects uuid,
    customer uuid NOT NULL,
    customer_name text NOT NULL,
    city text NOT NULL,
    time_zone text NOT NULL,
    prefix text NOT NULL,
    year integer NOT NULL,
    number bigint NOT NULL,
    issued_at timestamp with time zone NOT NULL,
    due_on date,
    currency text NOT NULL,
    total_minor bigint NOT NULL,
    tax_minor bigint NOT NULL,
    reason text NOT NULL,
    operator uuid,
    page_key text NOT NULL,
    document jsonb NOT NULL,
    replaces uuid,
    CONSTRAINT invoice_amounts_fit CHECK (((total_minor > 0) AND ((tax_minor >= 0) AND (tax_minor <= total_minor)))),
    CONSTRAINT invoice_in_its_year CHECK (((year)::numeric = EXTRACT(year FROM (issued_at AT TIME ZONE time_zone)))),
    CONSTRAINT only_invoices_are_due CHECK ((num_nonnulls(corrects, due_on) = 1))
);

CREATE VIEW public.invoice_parts AS
 SELECT
        CASE
            WHEN (v.corrects IS NULL) THEN 'invoice'::text
            ELSE 'credit_note'::text
        END AS kind,
    v.prefix,
    v.year,
    v.number,
    v.issued_at,
    v.city,
    v.currency,
    'ACCOUNT'::text AS method,
    ''::text AS plate,
    (v.document #>> '{header,customer_number}'::text[]) AS customer_number,
    v.customer_name,
    part.rate AS tax_bp,
    (direction.sign * part.gross_minor) AS gross_minor,
    (direction.sign * part.tax_minor) AS tax_minor,
    ((v.corrects IS NOT NULL) OR (v.replaces IS NOT NULL)) AS is_correction
   FROM ((public.invoices v
     CROSS JOIN LATERAL ( SELECT
                CASE
                    WHEN (v.corrects IS NULL) THEN 1
                    ELSE '-1'::integer
                END AS sign) direction)
     CROSS JOIN LATERAL jsonb_to_recordset((v.document -> 'rates'::text)) part(rate integer, gross_minor bigint, tax_minor bigint))
  WHERE (part.gross_minor <> 0);

CREATE VIEW public.moved_parts AS
 SELECT a.moved_at,
    p.prefix,
    p.year,
    p.number,
    p.day,
    p.city,
    p.currency,
    p.method,
    p.plate,
    p.tax_bp,
    (- p.gross_minor) AS gross_minor,
    (- p.tax_minor) AS tax_minor,
    p.is_ride
   FROM ((public.account_rides a
     JOIN public.intents i USING (trip))
     JOIN public.receipt_parts p ON (((p.intent = i.id) AND (p.kind = 'receipt'::text))))
  WHERE (a.moved_at IS NOT NULL);

CREATE VIEW public.document_parts AS
 SELECT receipt_parts.kind,
    receipt_parts.prefix,
    receipt_parts.year,
    receipt_parts.number,
    receipt_parts.issued_at,
    receipt_parts.city,
    receipt_parts.currency,
    receipt_parts.method,
    receipt_parts.plate,
    ''::text AS customer_number,
    ''::text AS customer_name,
    receipt_parts.tax_bp,
    receipt_parts.gross_minor,
    receipt_parts.tax_minor,
    receipt_parts.is_ride
   FROM public.receipt_parts
UNION ALL
 SELECT invoice_parts.kind,
    invoice_parts.prefix,
    invoice_parts.year,
    invoice_parts.number,
    invoice_parts.issued_at,
    invoice_parts.city,
    invoice_parts.currency,
    invoice_parts.method,
    invoice_parts.plate,
    invoice_parts.customer_number,
    invoice_parts.customer_name,
    invoice_parts.tax_bp,
    invoice_parts.gross_minor,
    invoice_parts.tax_minor,
    false AS is_ride
   FROM public.invoice_parts
UNION ALL
 SELECT 'moved_receipt'::text AS kind,
    moved_parts.prefix,
    moved_parts.year,
    moved_parts.number,
    moved_parts.moved_at AS issued_at,
    moved_parts.city,
    moved_parts.currency,
    moved_parts.method,
    moved_parts.plate,
    ''::text AS customer_number,
    ''::text AS customer_name,
    moved_parts.tax_bp,
    moved_parts.gross_minor,
    moved_parts.tax_minor,
    false AS is_ride
   FROM public.moved_parts;

CREATE TABLE public.driver_payments (
    id uuid NOT NULL,
    driver uuid NOT NULL,
    currency text NOT NULL,
    amount_minor bigint NOT NULL,
    note text NOT NULL,
    operator uuid NOT NULL,
    created_at timestamp with time zone NOT NULL
);

CREATE TABLE public.extras (
    id uuid NOT NULL,
    intent uuid NOT NULL,
    kind text NOT NULL,
    amount_minor bigint NOT NULL,
    driver uuid,
    state text NOT NULL,
    processor_id text,
    code text,
    created_at timestamp with time zone NOT NULL,
    card uuid,
    CONSTRAINT extra_amount_positive CHECK ((amount_minor > 0)),
    CONSTRAINT extra_answer_whole CHECK ((((state = 'DONE'::text) = (processor_id IS NOT NULL)) AND ((state = 'REFUSED'::text) = (code IS NOT NULL)))),
    CONSTRAINT extra_kind_known CHECK ((kind = ANY (ARRAY['REST'::text, 'TIP'::text]))),
    CONSTRAINT extra_state_known CHECK ((state = ANY (ARRAY['AWAITED'::text, 'UNKNOWN'::text, 'DONE'::text, 'REFUSED'::text]))),
    CONSTRAINT extra_tip_has_driver CHECK (((kind = 'TIP'::text) = (driver IS NOT NULL)))
);

CREATE TABLE public.intent_transitions (
    from_state text NOT NULL,
    to_state text NOT NULL
);

CREATE TABLE public.invoice_balances (
    invoice uuid NOT NULL,
    open_minor bigint NOT NULL,
    reminders smallint DEFAULT 0 NOT NULL,
    remind_at timestamp with time zone
);

CREATE TABLE public.invoice_payments (
    id uuid NOT NULL,
    invoice uuid NOT NULL,
    amount_minor bigint NOT NULL,
    method text NOT NULL,
    bank_entry uuid,
    note text NOT NULL,
    operator uuid,
    paid_on date NOT NULL,
    created_at timestamp with time zone NOT NULL,
    is_moved boolean DEFAULT false NOT NULL,
    dispute text,
    CONSTRAINT invoice_payment_has_an_amount CHECK ((amount_minor <> 0)),
    CONSTRAINT invoice_payment_method_known CHECK ((method = ANY (ARRAY['bank'::text, 'card'::text])))
);

CREATE TABLE public.invoice_series (
    prefix text NOT NULL,
    year integer NOT NULL,
    last bigint NOT NULL,
    last_at timestamp with time zone NOT NULL
);

CREATE TABLE public.mismatches (
    id uuid NOT NULL,
    kind text NOT NULL,
    subject text NOT NULL,
    payment text,
    intent uuid,
    ours text NOT NULL,
    theirs text NOT NULL,
    state text DEFAULT 'OPEN'::text NOT NULL,
    found_at timestamp with time zone DEFAULT now() NOT NULL,
    seen_at timestamp with time zone DEFAULT now() NOT NULL,
    times_seen integer DEFAULT 1 NOT NULL,
    resolved_at timestamp with time zone,
    operator uuid,
    reason text,
    resolved_request uuid,
    CONSTRAINT mismatch_kind_known CHECK ((kind = ANY (ARRAY['MISSING_THERE'::text, 'MISSING_HERE'::text, 'AMOUNT_DIFFERS'::text, 'STATE_DIFFERS'::text, 'LEDGER_DIFFERS'::text, 'STUCK_UNKNOWN'::text, 'STUCK_HOLD'::text, 'REFUND_RETURNED'::text, 'CHARGEBACK_UNANSWERED'::text]))),
    CONSTRAINT mismatch_operator_asked CHECK ((((operator IS NULL) = (resolved_request IS NULL)) AND ((operator IS NULL) OR (state = 'RESOLVED'::text)))),
    CONSTRAINT mismatch_reason_said CHECK (((length(reason) >= 1) AND (length(reason) <= 500))),
    CONSTRAINT mismatch_resolved_says_when_and_why CHECK ((((state = 'RESOLVED'::text) = (resolved_at IS NOT NULL)) AND ((state = 'RESOLVED'::text) = (reason IS NOT NULL)))),
    CONSTRAINT mismatch_seen_once_at_least CHECK ((times_seen > 0)),
    CONSTRAINT mismatch_state_known CHECK ((state = ANY (ARRAY['OPEN'::text, 'RESOLVED'::text])))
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

CREATE TABLE public.paused_access (
    id uuid NOT NULL
);

CREATE TABLE public.payout_accounts (
    id uuid NOT NULL,
    driver uuid NOT NULL,
    holder text NOT NULL,
    iban text,
    bic text,
    country text NOT NULL,
    bank_code text,
    account_number text,
    changed_by text NOT NULL,
    created_at timestamp with time zone NOT NULL,
    replaces uuid,
    replaced_at timestamp with time zone,
    CONSTRAINT payout_account_country_iso CHECK ((country ~ '^[A-Z]{2}$'::text)),
    CONSTRAINT payout_account_has_holder CHECK ((holder <> ''::text)),
    CONSTRAINT payout_account_is_iban_or_local CHECK (
CASE
    WHEN (iban IS NULL) THEN ((account_number IS NOT NULL) AND (bic IS NULL))
    ELSE (("left"(iban, 2) = country) AND (num_nonnulls(bank_code, account_number) = 0))
END)
);

CREATE TABLE public.payout_left_out (
    payout uuid NOT NULL,
    driver uuid NOT NULL,
    amount_minor bigint NOT NULL,
    reason text NOT NULL,
    CONSTRAINT payout_left_out_reason_known CHECK ((reason = ANY (ARRAY['NO_ACCOUNT'::text, 'NOT_SEPA'::text, 'ACCOUNT_CHANGED'::text, 'PAYER_ADDRESS_MISSING'::text])))
);

CREATE TABLE public.payout_lines (
    payout uuid NOT NULL,
    number integer NOT NULL,
    driver uuid NOT NULL,
    currency text NOT NULL,
    amount_minor bigint NOT NULL,
    transfer uuid NOT NULL,
    state text NOT NULL,
    failure text,
    account uuid,
    CONSTRAINT payout_line_amount_positive CHECK ((amount_minor > 0)),
    CONSTRAINT payout_line_failed_has_reason CHECK (((state = 'FAILED'::text) = (failure IS NOT NULL))),
    CONSTRAINT payout_line_state_known CHECK ((state = ANY (ARRAY['PENDING'::text, 'PAID'::text, 'FAILED'::text])))
);

CREATE TABLE public.payouts (
    id uuid NOT NULL,
    currency text NOT NULL,
    as_of timestamp with time zone NOT NULL,
    minimum_minor bigint NOT NULL,
    line_count integer NOT NULL,
    total_minor bigint NOT NULL,
    sha256 bytea NOT NULL,
    state text NOT NULL,
    created_at timestamp with time zone NOT NULL,
    confirmed_at timestamp with time zone,
    accounts text,
    CONSTRAINT payout_accounts_known CHECK ((accounts = ANY (ARRAY['ANY'::text, 'SEPA'::text]))),
    CONSTRAINT payout_as_of_past CHECK ((as_of <= created_at)),
    CONSTRAINT payout_confirmed_has_time CHECK (((state = 'OPEN'::text) = (confirmed_at IS NULL))),
    CONSTRAINT payout_currency_iso CHECK ((currency ~ '^[A-Z]{3}$'::text)),
    CONSTRAINT payout_file_is_sha256 CHECK ((length(sha256) = 32)),
    CONSTRAINT payout_minimum_positive CHECK ((minimum_minor > 0)),
    CONSTRAINT payout_not_empty CHECK ((line_count > 0)),
    CONSTRAINT payout_state_known CHECK ((state = ANY (ARRAY['OPEN'::text, 'CONFIRMED'::text])))
);

CREATE TABLE public.receipt_series (
    prefix text NOT NULL,
    year integer NOT NULL,
    last bigint NOT NULL,
    last_at timestamp with time zone NOT NULL
);

CREATE TABLE public.reconciliations (
    id uuid NOT NULL,
    started_at timestamp with time zone DEFAULT now() NOT NULL,
    lease_until timestamp with time zone,
    ended_at timestamp with time zone,
    payments integer DEFAULT 0 NOT NULL,
    refunds integer DEFAULT 0 NOT NULL,
    disputes integer DEFAULT 0 NOT NULL,
    intents integer DEFAULT 0 NOT NULL,
    found integer DEFAULT 0 NOT NULL,
    resolved integer DEFAULT 0 NOT NULL,
    open integer DEFAULT 0 NOT NULL,
    error text,
    CONSTRAINT reconciliation_failed_has_ended CHECK (((error IS NULL) OR (ended_at IS NOT NULL))),
    CONSTRAINT reconciliation_runs_or_ended CHECK (((ended_at IS NULL) = (lease_until IS NOT NULL)))
);

CREATE TABLE public.refunds (
    id uuid NOT NULL,
    intent uuid NOT NULL,
    rest uuid,
    amount_minor bigint NOT NULL,
    driver_minor bigint NOT NULL,
    tax_minor bigint NOT NULL,
    clawback boolean NOT NULL,
    reason text NOT NULL,
    operator uuid NOT NULL,
    state text NOT NULL,
    processor_id text,
    code text,
    created_at timestamp with time zone NOT NULL,
    returned_at timestamp with time zone,
    CONSTRAINT refund_amount_positive CHECK ((amount_minor > 0)),
    CONSTRAINT refund_answer_whole CHECK (((((state = 'DONE'::text) OR (returned_at IS NOT NULL)) = (processor_id IS NOT NULL)) AND ((state = 'REFUSED'::text) = (code IS NOT NULL)) AND ((returned_at IS NULL) OR (state = 'REFUSED'::text)))),
    CONSTRAINT refund_driver_bears_by_clawback CHECK ((clawback OR (driver_minor = 0))),
    CONSTRAINT refund_parts_not_negative CHECK (((driver_minor >= 0) AND (tax_minor >= 0))),
    CONSTRAINT refund_reason_said CHECK (((length(reason) >= 1) AND (length(reason) <= 500))),
    CONSTRAINT refund_state_known CHECK ((state = ANY (ARRAY['AWAITED'::text, 'UNKNOWN'::text, 'DONE'::text, 'REFUSED'::text])))
);

CREATE TABLE public.requests (
    request_id uuid NOT NULL,
    body_hash bytea NOT NULL,
    asked_at timestamp with time zone NOT NULL,
    made uuid[],
    refusal text,
    CONSTRAINT requests_body_hash_is_sha256 CHECK ((length(body_hash) = 32)),
    CONSTRAINT requests_one_answer CHECK ((num_nonnulls(made, refusal) <= 1))
);

CREATE TABLE public.restores (
    restore_time timestamp with time zone NOT NULL,
    backup_time timestamp with time zone NOT NULL
);

CREATE TABLE public.summed_sales (
    summed_since timestamp with time zone NOT NULL
);

CREATE TABLE public.webhook_events (
    id text NOT NULL,
    type text NOT NULL,
    about text NOT NULL,
    object text NOT NULL,
    created_at timestamp with time zone NOT NULL,
    received_at timestamp with time zone DEFAULT now() NOT NULL,
    due_at timestamp with time zone DEFAULT now() NOT NULL,
    lease_until timestamp with time zone,
    attempts integer DEFAULT 0 NOT NULL,
    last_error text,
    followed_at timestamp with time zone,
    outcome text,
    CONSTRAINT webhook_about_known CHECK ((about = ANY (ARRAY['payment'::text, 'dispute'::text, 'session'::text, 'card'::text]))),
    CONSTRAINT webhook_followed_has_outcome CHECK (((followed_at IS NULL) = (outcome IS NULL))),
    CONSTRAINT webhook_object_is_an_id CHECK ((object ~ '^[A-Za-z0-9_]{1,255}$'::text)),
    CONSTRAINT webhook_outcome_known CHECK ((outcome = ANY (ARRAY['told'::text, 'nothing'::text, 'missing'::text])))
);

CREATE TABLE public.work (
    intent uuid NOT NULL,
    ordinal smallint NOT NULL,
    step text NOT NULL,
    raise_to bigint,
    extra uuid,
    refund uuid,
    traceparent text,
    due_at timestamp with time zone DEFAULT now() NOT NULL,
    lease_until timestamp with time zone,
    attempts integer DEFAULT 0 NOT NULL,
    begun_at timestamp with time zone,
    last_error text,
    finished_at timestamp with time zone,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    rejections integer DEFAULT 0 NOT NULL,
    CONSTRAINT work_says_of_what CHECK ((((step = 'raise'::text) = (raise_to IS NOT NULL)) AND ((step = ANY (ARRAY['charge'::text, 'tip'::text])) = (extra IS NOT NULL)) AND ((step = 'refund'::text) = (refund IS NOT NULL)))),
    CONSTRAINT work_step_in_its_place CHECK (
CASE step
    WHEN 'hold'::text THEN (ordinal = 1)
    WHEN 'raise'::text THEN (ordinal = 2)
    WHEN 'capture'::text THEN (ordinal = 3)
    WHEN 'void'::text THEN (ordinal = 3)
    WHEN 'charge'::text THEN (ordinal = 4)
    WHEN 'refund'::text THEN (ordinal >= 5)
    WHEN 'tip'::text THEN (ordinal >= 5)
    ELSE false
END)
);

ALTER TABLE ONLY ledger.entries ATTACH PARTITION ledger.entries_rest DEFAULT;

ALTER DOMAIN ledger.account_name
    ADD CONSTRAINT account_known CHECK (((VALUE = ANY (ARRAY['processor'::text, 'processor:disputes'::text, 'terminal'::text, 'platform:revenue'::text, 'platform:commissions'::text, 'platform:tax'::text, 'platform:fees'::text, 'platform:losses'::text, 'platform:payouts'::text, 'bank'::text])) OR (VALUE ~ '^(riders|drivers|customers)/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'::text) OR (VALUE ~ '^fleets/[a-z0-9_]{1,32}$'::text))) NOT VALID;

ALTER TABLE ONLY ledger.balances
    ADD CONSTRAINT balances_pkey PRIMARY KEY (account, currency, shard);

ALTER DOMAIN ledger.transfer_code
    ADD CONSTRAINT code_known CHECK ((VALUE = ANY (ARRAY['hold'::text, 'capture'::text, 'release'::text, 'expiry'::text, 'driver_share'::text, 'tax'::text, 'platform_fee'::text, 'cancellation_fee'::text, 'no_show_fee'::text, 'waiting_fee'::text, 'tip'::text, 'compensation'::text, 'commission'::text, 'commission_payment'::text, 'cash_collected'::text, 'cash_commission'::text, 'terminal_collected'::text, 'debt_payment'::text, 'write_off'::text, 'refund'::text, 'refund_reversal'::text, 'chargeback'::text, 'chargeback_reversal'::text, 'dispute_fee'::text, 'processor_fee'::text, 'payout'::text, 'payout_return'::text, 'settlement'::text, 'adjustment'::text, 'receivable'::text, 'invoice_payment'::text, 'credit_note'::text, 'tax_rounding'::text]))) NOT VALID;

ALTER TABLE ONLY ledger.entries_rest
    ADD CONSTRAINT entry_once_per_side PRIMARY KEY (transfer, side);

ALTER TABLE ONLY ledger.pendings
    ADD CONSTRAINT pendings_pkey PRIMARY KEY (id);

ALTER TABLE ONLY ledger.settings
    ADD CONSTRAINT settings_pkey PRIMARY KEY (one);

ALTER TABLE ONLY ledger.transfers
    ADD CONSTRAINT transfer_once PRIMARY KEY (id);

ALTER TABLE ONLY public._hexcab_bus_migrations
    ADD CONSTRAINT _hexcab_bus_migrations_pkey PRIMARY KEY (version);

ALTER TABLE ONLY public._hexcab_ledger_migrations
    ADD CONSTRAINT _hexcab_ledger_migrations_pkey PRIMARY KEY (version);

ALTER TABLE ONLY public._hexcab_months_migrations
    ADD CONSTRAINT _hexcab_months_migrations_pkey PRIMARY KEY (version);

ALTER TABLE ONLY public.adopted_payments
    ADD CONSTRAINT adopted_payments_pkey PRIMARY KEY (payment, transfer);

ALTER TABLE ONLY public.backups
    ADD CONSTRAINT backups_pkey PRIMARY KEY (backup_time);

ALTER TABLE ONLY public.balance_reading
    ADD CONSTRAINT balance_reading_pkey PRIMARY KEY (is_only_row);

ALTER TABLE ONLY public.bank_entries
    ADD CONSTRAINT bank_entries_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.bank_entries
    ADD CONSTRAINT bank_entry_once UNIQUE (entry_key);

ALTER TABLE ONLY public.bank_reports
    ADD CONSTRAINT bank_entry_reported_once UNIQUE (entry, source);

ALTER TABLE ONLY public.bank_layouts
    ADD CONSTRAINT bank_layouts_pkey PRIMARY KEY (header_key);

ALTER TABLE ONLY public.bank_reports
    ADD CONSTRAINT bank_reports_pkey PRIMARY KEY (entry_key, source);

ALTER TABLE ONLY public.cards
    ADD CONSTRAINT card_of_its_rider UNIQUE (id, rider);

ALTER TABLE ONLY public.cards
    ADD CONSTRAINT cards_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.checkout_sessions
    ADD CONSTRAINT checkout_sessions_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.corrections
    ADD CONSTRAINT corrections_are_in_order UNIQUE (intent, number);

ALTER TABLE ONLY public.corrections
    ADD CONSTRAINT corrections_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.credited_rides
    ADD CONSTRAINT credited_rides_pkey PRIMARY KEY (credit_note, trip);

ALTER TABLE ONLY public.daily_sales
    ADD CONSTRAINT daily_sales_pkey PRIMARY KEY (city, currency, day, tax_bp, method, plate);

ALTER TABLE ONLY public.debt_disputes
    ADD CONSTRAINT debt_disputes_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.debt_refunds
    ADD CONSTRAINT debt_refunds_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.disputes
    ADD CONSTRAINT disputes_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.driver_payments
    ADD CONSTRAINT driver_payments_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.extras
    ADD CONSTRAINT extras_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.intent_transitions
    ADD CONSTRAINT intent_transitions_pkey PRIMARY KEY (from_state, to_state);

ALTER TABLE public.intents
    ADD CONSTRAINT intents_are_sound CHECK (public.intent_is_sound(intents.*)) NOT VALID;

ALTER TABLE ONLY public.intents
    ADD CONSTRAINT intents_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.invoice_balances
    ADD CONSTRAINT invoice_balances_pkey PRIMARY KEY (invoice);

ALTER TABLE ONLY public.invoice_payments
    ADD CONSTRAINT invoice_payments_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.invoice_series
    ADD CONSTRAINT invoice_series_pkey PRIMARY KEY (prefix, year);

ALTER TABLE ONLY public.invoices
    ADD CONSTRAINT invoices_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.mismatches
    ADD CONSTRAINT mismatches_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.month_partitions
    ADD CONSTRAINT month_partitions_pkey PRIMARY KEY (partition);

ALTER TABLE ONLY public.month_tables
    ADD CONSTRAINT month_tables_pkey PRIMARY KEY (parent);

ALTER TABLE ONLY public.account_rides
    ADD CONSTRAINT one_account_ride_per_trip PRIMARY KEY (trip);

ALTER TABLE ONLY public.cards
    ADD CONSTRAINT one_card_per_processor_method UNIQUE (processor_id);

ALTER TABLE ONLY public.charge_confirmations
    ADD CONSTRAINT one_confirmation_per_charge PRIMARY KEY (extra);

ALTER TABLE ONLY public.confirmations
    ADD CONSTRAINT one_confirmation_per_intent PRIMARY KEY (intent);

ALTER TABLE ONLY public.customers
    ADD CONSTRAINT one_customer_per_rider PRIMARY KEY (rider);

ALTER TABLE ONLY public.debt_refunds
    ADD CONSTRAINT one_debt_refund_per_processor_refund UNIQUE (processor_id);

ALTER TABLE ONLY public.extras
    ADD CONSTRAINT one_extra_per_processor_payment UNIQUE (processor_id);

ALTER TABLE ONLY public.intents
    ADD CONSTRAINT one_intent_per_processor_payment UNIQUE (processor_id);

ALTER TABLE ONLY public.invoices
    ADD CONSTRAINT one_invoice_per_number UNIQUE (prefix, year, number);

ALTER TABLE ONLY public.invoices
    ADD CONSTRAINT one_invoice_per_page UNIQUE (page_key);

ALTER TABLE ONLY public.payout_lines
    ADD CONSTRAINT one_line_per_driver UNIQUE (payout, driver);

ALTER TABLE ONLY public.payout_lines
    ADD CONSTRAINT one_line_per_number PRIMARY KEY (payout, number);

ALTER TABLE ONLY public.payout_lines
    ADD CONSTRAINT one_line_per_transfer UNIQUE (transfer);

ALTER TABLE ONLY public.receipts
    ADD CONSTRAINT one_receipt_per_number UNIQUE (prefix, year, number);

ALTER TABLE ONLY public.receipts
    ADD CONSTRAINT one_receipt_per_page UNIQUE (page_key);

ALTER TABLE ONLY public.refunds
    ADD CONSTRAINT one_refund_per_processor_refund UNIQUE (processor_id);

ALTER TABLE ONLY public.credit_reservations
    ADD CONSTRAINT one_reservation_per_quote PRIMARY KEY (quote);

ALTER TABLE ONLY public.mismatches
    ADD CONSTRAINT one_resolution_per_request UNIQUE (resolved_request);

ALTER TABLE ONLY public.checkout_sessions
    ADD CONSTRAINT one_session_per_payment UNIQUE (payment);

ALTER TABLE ONLY public.checkout_sessions
    ADD CONSTRAINT one_session_per_processor_session UNIQUE (processor_id);

ALTER TABLE ONLY public.work
    ADD CONSTRAINT one_step_per_extra UNIQUE (extra);

ALTER TABLE ONLY public.work
    ADD CONSTRAINT one_step_per_place PRIMARY KEY (intent, ordinal);

ALTER TABLE ONLY public.work
    ADD CONSTRAINT one_step_per_refund UNIQUE (refund);

ALTER TABLE public.invoices
    ADD CONSTRAINT only_invoices_replace CHECK (((replaces IS NULL) OR (corrects IS NULL))) NOT VALID;

ALTER TABLE ONLY public.paused_access
    ADD CONSTRAINT paused_access_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.payout_accounts
    ADD CONSTRAINT payout_account_with_driver UNIQUE (id, driver);

ALTER TABLE ONLY public.payout_accounts
    ADD CONSTRAINT payout_accounts_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.payout_left_out
    ADD CONSTRAINT payout_left_out_pkey PRIMARY KEY (payout, driver);

ALTER TABLE ONLY public.payouts
    ADD CONSTRAINT payouts_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.receipt_series
    ADD CONSTRAINT receipt_series_pkey PRIMARY KEY (prefix, year);

ALTER TABLE ONLY public.receipts
    ADD CONSTRAINT receipts_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.reconciliations
    ADD CONSTRAINT reconciliations_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.refunds
    ADD CONSTRAINT refunds_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.requests
    ADD CONSTRAINT requests_pkey PRIMARY KEY (request_id);

ALTER TABLE ONLY public.restores
    ADD CONSTRAINT restores_pkey PRIMARY KEY (restore_time);

ALTER TABLE public.checkout_sessions
    ADD CONSTRAINT session_has_one_payer CHECK (
CASE
    WHEN (rider IS NULL) THEN (num_nonnulls(customer, invoice, amount_minor) = 3)
    ELSE (num_nonnulls(customer, invoice) = 0)
END) NOT VALID;

ALTER TABLE ONLY public.summed_sales
    ADD CONSTRAINT summed_sales_pkey PRIMARY KEY (summed_since);

ALTER TABLE public.intents
    ADD CONSTRAINT superseded_intent_is_free CHECK (((NOT is_superseded) OR (NOT (charge_minor IS DISTINCT FROM 0)))) NOT VALID;

ALTER TABLE ONLY public.webhook_events
    ADD CONSTRAINT webhook_event_heard_once PRIMARY KEY (id);

CREATE INDEX entries_of_account ON ledger.entries_rest USING btree (account, currency, at, seq) INCLUDE (side, posted_minor) WHERE (posted_minor > 0);

CREATE UNIQUE INDEX pending_resolved_once ON ledger.transfers USING btree (pending_id) WHERE (pending_id IS NOT NULL);

CREATE INDEX pendings_by_expiry ON ledger.pendings USING btree (expires_at, id) WHERE (expires_at IS NOT NULL);

CREATE INDEX transfers_by_time ON ledger.transfers USING brin (at);

CREATE INDEX transfers_of_reference ON ledger.transfers USING btree (reference);

CREATE INDEX account_rides_by_time ON public.account_rides USING btree (city, ended_at) WHERE (charge_minor > 0);

CREATE INDEX account_rides_of_driver ON public.account_rides USING btree (driver) WHERE (driver IS NOT NULL);

CREATE INDEX account_rides_of_invoice ON public.account_rides USING btree (invoice) WHERE (invoice IS NOT NULL);

CREATE INDEX account_rides_of_rider ON public.account_rides USING btree (rider);

CREATE INDEX account_rides_of_voucher ON public.account_rides USING btree (voucher) WHERE (voucher IS NOT NULL);

CREATE INDEX account_rides_open ON public.account_rides USING btree (customer) WHERE (ended_at IS NULL);

CREATE INDEX account_rides_to_invoice ON public.account_rides USING btree (customer, ended_at) WHERE ((invoice IS NULL) AND (charge_minor > 0));

CREATE INDEX account_rides_without_name ON public.account_rides USING btree (rider) WHERE ((rider_name IS NULL) AND (passenger_name = ''::text));

CREATE INDEX account_rides_without_plate ON public.account_rides USING btree (plate_until) WHERE (plate_until IS NOT NULL);

CREATE INDEX bank_entries_by_amount ON public.bank_entries USING btree (amount_minor, booked_on);

CREATE INDEX bank_entries_by_time ON public.bank_entries USING btree (imported_at, id);

CREATE INDEX cards_of_rider ON public.cards USING btree (rider, created_at);

CREATE INDEX cards_to_detach ON public.cards USING btree (removed_at) WHERE ((removed_at IS NOT NULL) AND (detached_at IS NULL));

CREATE INDEX credit_notes_of_invoice ON public.invoices USING btree (corrects) WHERE (corrects IS NOT NULL);

CREATE INDEX customers_to_delete ON public.customers USING btree (erased_at) WHERE ((erased_at IS NOT NULL) AND (deleted_at IS NULL));

CREATE INDEX debt_disputes_of_payment ON public.debt_disputes USING btree (debt_payment);

CREATE INDEX debt_disputes_unanswered ON public.debt_disputes USING btree (respond_by) WHERE ((state = 'OPEN'::text) AND (respond_by IS NOT NULL));

CREATE INDEX debt_payments_newest ON public.checkout_sessions USING btree (ended_at) WHERE (payment IS NOT NULL);

CREATE INDEX debt_payments_of_rider ON public.checkout_sessions USING btree (rider, ended_at DESC, id DESC) WHERE (payment IS NOT NULL);

CREATE INDEX debt_refunds_of_payment ON public.debt_refunds USING btree (debt_payment);

CREATE INDEX debt_refunds_outstanding ON public.debt_refunds USING btree (id) WHERE (state = ANY (ARRAY['AWAITED'::text, 'UNKNOWN'::text]));

CREATE INDEX debt_refunds_returned ON public.debt_refunds USING btree (debt_payment) WHERE (returned_at IS NOT NULL);

CREATE INDEX disputes_of_intent ON public.disputes USING btree (intent);

CREATE INDEX disputes_unanswered ON public.disputes USING btree (respond_by) WHERE ((state = 'OPEN'::text) AND (respond_by IS NOT NULL));

CREATE INDEX extras_of_card ON public.extras USING btree (card) WHERE (card IS NOT NULL);

CREATE INDEX extras_of_intent ON public.extras USING btree (intent);

CREATE INDEX extras_outstanding ON public.extras USING btree (intent) WHERE (state = ANY (ARRAY['AWAITED'::text, 'UNKNOWN'::text]));

CREATE INDEX intents_newest ON public.intents USING btree (created_at DESC, id DESC);

CREATE INDEX intents_newest_of_state ON public.intents USING btree (state, created_at DESC, id DESC);

CREATE INDEX intents_of_card ON public.intents USING btree (card) WHERE (card IS NOT NULL);

CREATE INDEX intents_of_rider ON public.intents USING btree (rider, created_at DESC, id DESC);

CREATE INDEX intents_with_fee ON public.intents USING btree (id) WHERE ((ended_as <> 'DRIVEN'::text) AND (charge_minor > 0));

CREATE INDEX invoice_payments_by_day ON public.invoice_payments USING btree (paid_on);

CREATE UNIQUE INDEX invoice_replaced_once ON public.invoices USING btree (replaces) WHERE (replaces IS NOT NULL);

CREATE INDEX invoices_by_time ON public.invoices USING btree (issued_at, id);

CREATE INDEX invoices_of_customer ON public.invoices USING btree (customer, issued_at, id);

CREATE INDEX mismatches_newest ON public.mismatches USING btree (found_at DESC, id DESC);

CREATE INDEX mismatches_of_subject ON public.mismatches USING btree (kind, subject);

CREATE INDEX moved_account_rides ON public.account_rides USING btree (moved_at) WHERE (moved_at IS NOT NULL);

CREATE UNIQUE INDEX one_credit_note_per_refund ON public.receipts USING btree (refund, is_debit_note) WHERE (refund IS NOT NULL);

CREATE UNIQUE INDEX one_default_card_per_rider ON public.cards USING btree (rider) WHERE is_default;

CREATE UNIQUE INDEX one_intent_per_trip ON public.intents USING btree (trip, (
CASE
    WHEN is_superseded THEN id
    ELSE NULL::uuid
END)) NULLS NOT DISTINCT;

CREATE UNIQUE INDEX one_open_debt_page ON public.checkout_sessions USING btree (rider, currency) WHERE ((amount_minor IS NOT NULL) AND (ended_at IS NULL));

CREATE UNIQUE INDEX one_open_invoice_page ON public.checkout_sessions USING btree (invoice) WHERE ((invoice IS NOT NULL) AND (ended_at IS NULL));

CREATE UNIQUE INDEX one_open_mismatch ON public.mismatches USING btree (kind, subject) WHERE (state = 'OPEN'::text);

CREATE UNIQUE INDEX one_open_payout_per_driver ON public.payout_lines USING btree (driver, currency) WHERE (state = 'PENDING'::text);

CREATE UNIQUE INDEX one_payout_account_per_driver ON public.payout_accounts USING btree (driver) WHERE (replaced_at IS NULL);

CREATE UNIQUE INDEX one_receipt_per_intent ON public.receipts USING btree (intent) WHERE (refund IS NULL);

CREATE UNIQUE INDEX one_rest_per_intent ON public.extras USING btree (intent) WHERE (kind = 'REST'::text);

CREATE UNIQUE INDEX one_running_reconciliation ON public.reconciliations USING btree ((true)) WHERE (ended_at IS NULL);

CREATE UNIQUE INDEX one_tip_per_intent ON public.extras USING btree (intent) WHERE ((kind = 'TIP'::text) AND (state <> 'REFUSED'::text));

CREATE INDEX open_invoices ON public.invoice_balances USING btree (remind_at) WHERE (open_minor <> 0);

CREATE INDEX open_sessions_of_rider ON public.checkout_sessions USING btree (rider, created_at) WHERE (ended_at IS NULL);

CREATE INDEX payments_of_bank_entry ON public.invoice_payments USING btree (bank_entry) WHERE (bank_entry IS NOT NULL);

CREATE INDEX payments_of_dispute ON public.invoice_payments USING btree (dispute) WHERE (dispute IS NOT NULL);

CREATE INDEX payments_of_invoice ON public.invoice_payments USING btree (invoice);

CREATE INDEX payout_accounts_of_driver ON public.payout_accounts USING btree (driver);

CREATE INDEX payouts_newest ON public.payouts USING btree (created_at DESC, id DESC);

CREATE INDEX receipts_by_time ON public.receipts USING btree (issued_at) WHERE (issued_at IS NOT NULL);

CREATE INDEX receipts_of_driver ON public.receipts USING btree (((route #>> '{driver,id}'::text[]))) WHERE ((route #>> '{driver,id}'::text[]) IS NOT NULL);

CREATE INDEX receipts_of_intent ON public.receipts USING btree (intent);

CREATE INDEX receipts_to_issue ON public.receipts USING btree (due_at) WHERE (issued_at IS NULL);

CREATE INDEX reconciliations_newest ON public.reconciliations USING btree (started_at DESC);

CREATE INDEX refunds_of_intent ON public.refunds USING btree (intent);

CREATE INDEX refunds_outstanding ON public.refunds USING btree (intent) WHERE (state = ANY (ARRAY['AWAITED'::text, 'UNKNOWN'::text]));

CREATE INDEX refunds_returned ON public.refunds USING btree (intent) WHERE (returned_at IS NOT NULL);

CREATE INDEX reservations_of_customer ON public.credit_reservations USING btree (customer, expires_at) WHERE (NOT has_trip);

CREATE INDEX reservations_of_voucher ON public.credit_reservations USING btree (voucher, expires_at) WHERE ((NOT has_trip) AND (voucher IS NOT NULL));

CREATE INDEX unmatched_bank_entries ON public.bank_entries USING btree (imported_at, id) WHERE ((unassigned_minor > 0) AND (dismissed_by IS NULL));

CREATE INDEX webhook_events_outstanding ON public.webhook_events USING btree (due_at) WHERE (followed_at IS NULL);

CREATE INDEX work_outstanding ON public.work USING btree (due_at) WHERE (finished_at IS NULL);

CREATE TRIGGER balances_begin_at_zero BEFORE INSERT ON ledger.balances FOR EACH ROW WHEN (((pg_trigger_depth() < 1) AND ((new.debits_posted <> 0) OR (new.credits_posted <> 0) OR (new.debits_pending <> 0) OR (new.credits_pending <> 0)))) EXECUTE FUNCTION ledger.refuse('balances_follow_transfers');

CREATE TRIGGER balances_follow_transfers BEFORE UPDATE ON ledger.balances FOR EACH ROW WHEN (((pg_trigger_depth() < 1) AND (((new.account)::text <> (old.account)::text) OR ((new.currency)::text <> (old.currency)::text) OR (new.shard <> old.shard) OR (new.debits_posted <> old.debits_posted) OR (new.credits_posted <> old.credits_posted) OR (new.debits_pending <> old.debits_pending) OR (new.credits_pending <> old.credits_pending)))) EXECUTE FUNCTION ledger.refuse('balances_follow_transfers');

CREATE TRIGGER balances_kept BEFORE DELETE OR TRUNCATE ON ledger.balances FOR EACH STATEMENT EXECUTE FUNCTION ledger.refuse('balances_follow_transfers');

CREATE TRIGGER entries_add_up AFTER INSERT ON ledger.entries REFERENCING NEW TABLE AS added FOR EACH STATEMENT EXECUTE FUNCTION ledger.entries_add_up();

CREATE TRIGGER entries_add_up AFTER INSERT ON ledger.entries_rest REFERENCING NEW TABLE AS added FOR EACH STATEMENT EXECUTE FUNCTION ledger.entries_add_up();

CREATE TRIGGER entries_append_only BEFORE DELETE OR UPDATE OR TRUNCATE ON ledger.entries FOR EACH STATEMENT EXECUTE FUNCTION ledger.refuse('ledger_append_only');

CREATE TRIGGER entries_append_only BEFORE DELETE OR UPDATE OR TRUNCATE ON ledger.entries_rest FOR EACH STATEMENT EXECUTE FUNCTION ledger.refuse('ledger_append_only');

CREATE TRIGGER entries_follow_transfers BEFORE INSERT ON ledger.entries FOR EACH STATEMENT WHEN ((pg_trigger_depth() < 1)) EXECUTE FUNCTION ledger.refuse('entries_follow_transfers');

CREATE TRIGGER entries_follow_transfers BEFORE INSERT ON ledger.entries_rest FOR EACH STATEMENT WHEN ((pg_trigger_depth() < 1)) EXECUTE FUNCTION ledger.refuse('entries_follow_transfers');

CREATE CONSTRAINT TRIGGER entries_sum_to_zero AFTER INSERT ON ledger.entries DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION ledger.entries_sum_to_zero();

CREATE TRIGGER entry_once_in_all_months AFTER INSERT ON ledger.entries FOR EACH ROW WHEN ((pg_trigger_depth() < 1)) EXECUTE FUNCTION ledger.entry_once_in_all_months();

CREATE TRIGGER pendings_follow_transfers BEFORE INSERT OR DELETE OR UPDATE ON ledger.pendings FOR EACH STATEMENT WHEN ((pg_trigger_depth() < 1)) EXECUTE FUNCTION ledger.refuse('pendings_follow_transfers');

CREATE TRIGGER pendings_not_truncated BEFORE TRUNCATE ON ledger.pendings FOR EACH STATEMENT EXECUTE FUNCTION ledger.refuse('pendings_follow_transfers');

CREATE CONSTRAINT TRIGGER transfers_agree AFTER INSERT ON ledger.transfers DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.transfers_agree();

CREATE TRIGGER transfers_append_only BEFORE DELETE OR UPDATE OR TRUNCATE ON ledger.transfers FOR EACH STATEMENT EXECUTE FUNCTION ledger.refuse('ledger_append_only');

CREATE TRIGGER transfers_post AFTER INSERT ON ledger.transfers REFERENCING NEW TABLE AS added FOR EACH STATEMENT EXECUTE FUNCTION ledger.post();

CREATE TRIGGER account_rides_are_final BEFORE UPDATE ON public.account_rides FOR EACH ROW EXECUTE FUNCTION public.account_rides_are_final();

CREATE TRIGGER account_rides_are_kept BEFORE TRUNCATE ON public.account_rides FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('account_rides_kept');

CREATE TRIGGER account_rides_lose_personal_data BEFORE INSERT OR UPDATE ON public.account_rides FOR EACH ROW WHEN ((new.is_erased OR (new.invoice IS NOT NULL) OR (new.charge_minor = 0))) EXECUTE FUNCTION public.account_rides_lose_personal_data();

CREATE TRIGGER account_rides_note_counted BEFORE UPDATE ON public.account_rides FOR EACH ROW WHEN ((old.ended_at IS NULL)) EXECUTE FUNCTION public.account_rides_note_counted();

CREATE CONSTRAINT TRIGGER answer_is_kept AFTER INSERT OR UPDATE ON public.work DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN (((new.ordinal > 3) AND (new.finished_at IS NOT NULL))) EXECUTE FUNCTION public.answer_is_kept();

CREATE TRIGGER charges_get_receipts AFTER UPDATE ON public.intents FOR EACH ROW WHEN ((new.gets_receipt AND public.charge_is_settled(new.*) AND (NOT public.charge_is_settled(old.*)))) EXECUTE FUNCTION public.charges_get_receipts();

CREATE CONSTRAINT TRIGGER corrections_agree AFTER INSERT ON public.corrections DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.parts_agree();

CREATE TRIGGER corrections_are_final BEFORE DELETE OR UPDATE OR TRUNCATE ON public.corrections FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('corrections_final');

CREATE TRIGGER credited_rides_are_final BEFORE DELETE OR UPDATE OR TRUNCATE ON public.credited_rides FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('credited_rides_final');

CREATE CONSTRAINT TRIGGER debt_disputes_agree AFTER INSERT OR UPDATE ON public.debt_disputes DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.debt_parts_agree();

CREATE TRIGGER debt_disputes_are_kept BEFORE DELETE OR TRUNCATE ON public.debt_disputes FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('debt_disputes_kept');

CREATE TRIGGER debt_disputes_close_once BEFORE UPDATE ON public.debt_disputes FOR EACH ROW EXECUTE FUNCTION public.disputes_close_once();

CREATE CONSTRAINT TRIGGER debt_payments_agree AFTER UPDATE ON public.checkout_sessions DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((new.payment IS NOT NULL)) EXECUTE FUNCTION public.debt_payments_agree();

CREATE CONSTRAINT TRIGGER debt_refund_within_paid AFTER INSERT ON public.debt_refunds DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.debt_refund_is_within_paid();

CREATE CONSTRAINT TRIGGER debt_refunds_agree AFTER INSERT OR UPDATE ON public.debt_refunds DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.debt_parts_agree();

CREATE TRIGGER debt_refunds_are_final BEFORE INSERT OR UPDATE ON public.debt_refunds FOR EACH ROW EXECUTE FUNCTION public.answers_are_final();

CREATE TRIGGER debt_refunds_are_kept BEFORE DELETE OR TRUNCATE ON public.debt_refunds FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('debt_refunds_kept');

CREATE CONSTRAINT TRIGGER disputes_agree AFTER INSERT OR UPDATE ON public.disputes DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.parts_agree();

CREATE TRIGGER disputes_are_kept BEFORE DELETE OR TRUNCATE ON public.disputes FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('disputes_kept');

CREATE TRIGGER disputes_close_once BEFORE UPDATE ON public.disputes FOR EACH ROW EXECUTE FUNCTION public.disputes_close_once();

CREATE CONSTRAINT TRIGGER driver_payments_agree AFTER INSERT ON public.driver_payments DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.driver_payment_agrees_with_ledger();

CREATE TRIGGER driver_payments_are_kept BEFORE DELETE OR UPDATE OR TRUNCATE ON public.driver_payments FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('driver_payments_kept');

CREATE TRIGGER ended_account_rides_are_kept BEFORE DELETE ON public.account_rides FOR EACH ROW WHEN ((old.ended_at IS NOT NULL)) EXECUTE FUNCTION public.are_kept('account_rides_kept');

CREATE CONSTRAINT TRIGGER extras_agree AFTER INSERT OR UPDATE ON public.extras DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.parts_agree();

CREATE TRIGGER extras_are_final BEFORE INSERT OR UPDATE ON public.extras FOR EACH ROW EXECUTE FUNCTION public.answers_are_final();

CREATE TRIGGER extras_are_kept BEFORE DELETE OR TRUNCATE ON public.extras FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('extras_kept');

CREATE TRIGGER intent_card_is_fixed BEFORE UPDATE ON public.intents FOR EACH ROW WHEN (((new.card IS DISTINCT FROM old.card) AND ((old.method = 'CARD'::text) OR (new.method <> 'CARD'::text)))) EXECUTE FUNCTION public.intent_card_is_fixed();

CREATE CONSTRAINT TRIGGER intents_agree AFTER INSERT OR UPDATE ON public.intents DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.intents_agree();

CREATE TRIGGER intents_are_kept BEFORE DELETE OR TRUNCATE ON public.intents FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('intents_kept');

CREATE TRIGGER intents_follow_transitions BEFORE INSERT OR UPDATE ON public.intents FOR EACH ROW EXECUTE FUNCTION public.intents_follow_transitions();

CREATE CONSTRAINT TRIGGER invoice_numbers_are_counted AFTER INSERT ON public.invoices DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.invoice_numbers_are_counted();

CREATE TRIGGER invoice_payments_are_final BEFORE DELETE OR UPDATE OR TRUNCATE ON public.invoice_payments FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('invoice_payments_final');

CREATE CONSTRAINT TRIGGER invoice_series_have_no_gaps AFTER INSERT OR UPDATE ON public.invoice_series DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.invoice_series_have_no_gaps();

CREATE TRIGGER invoices_are_final BEFORE DELETE OR UPDATE OR TRUNCATE ON public.invoices FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('invoices_final');

CREATE TRIGGER mismatches_are_fixed BEFORE UPDATE ON public.mismatches FOR EACH ROW EXECUTE FUNCTION public.mismatches_are_fixed();

CREATE TRIGGER mismatches_are_kept BEFORE DELETE OR TRUNCATE ON public.mismatches FOR EACH STATEMENT EXECUTE FUNCTION public.mismatches_are_kept();

CREATE CONSTRAINT TRIGGER open_amounts_agree AFTER INSERT OR UPDATE OF open_minor ON public.invoice_balances DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.open_amounts_agree('invoice');

CREATE CONSTRAINT TRIGGER open_amounts_agree AFTER INSERT ON public.invoice_payments DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.open_amounts_agree('invoice');

CREATE CONSTRAINT TRIGGER open_amounts_agree AFTER INSERT ON public.invoices DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((new.corrects IS NOT NULL)) EXECUTE FUNCTION public.open_amounts_agree('corrects');

CREATE TRIGGER payments_stay_positive AFTER INSERT ON public.invoice_payments FOR EACH ROW WHEN (((new.amount_minor < 0) AND (NOT new.is_moved))) EXECUTE FUNCTION public.payments_stay_positive();

CREATE TRIGGER payout_accounts_are_fixed BEFORE UPDATE ON public.payout_accounts FOR EACH ROW EXECUTE FUNCTION public.payout_accounts_are_fixed();

CREATE TRIGGER payout_accounts_are_kept BEFORE DELETE OR TRUNCATE ON public.payout_accounts FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('payout_accounts_kept');

CREATE CONSTRAINT TRIGGER payout_lines_agree AFTER INSERT OR UPDATE ON public.payout_lines DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.payout_line_agrees_with_ledger();

CREATE TRIGGER payout_lines_are_fixed BEFORE INSERT OR UPDATE ON public.payout_lines FOR EACH ROW EXECUTE FUNCTION public.payouts_are_fixed();

CREATE TRIGGER payout_lines_are_kept BEFORE DELETE OR TRUNCATE ON public.payout_lines FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('payouts_kept');

CREATE CONSTRAINT TRIGGER payouts_agree AFTER INSERT OR UPDATE ON public.payouts DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.payouts_agree();

CREATE TRIGGER payouts_are_fixed BEFORE INSERT OR UPDATE ON public.payouts FOR EACH ROW EXECUTE FUNCTION public.payouts_are_fixed();

CREATE TRIGGER payouts_are_kept BEFORE DELETE OR TRUNCATE ON public.payouts FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('payouts_kept');

CREATE CONSTRAINT TRIGGER receipt_numbers_are_counted AFTER INSERT OR UPDATE ON public.receipts DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN ((new.number IS NOT NULL)) EXECUTE FUNCTION public.receipt_numbers_are_counted();

CREATE CONSTRAINT TRIGGER receipt_series_have_no_gaps AFTER INSERT OR UPDATE ON public.receipt_series DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.receipt_series_have_no_gaps();

CREATE TRIGGER receipts_are_final BEFORE UPDATE ON public.receipts FOR EACH ROW EXECUTE FUNCTION public.receipts_are_final();

CREATE TRIGGER receipts_are_kept BEFORE DELETE OR TRUNCATE ON public.receipts FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('receipts_kept');

CREATE TRIGGER receipts_are_summed AFTER UPDATE ON public.receipts FOR EACH ROW WHEN (((new.issued_at IS NOT NULL) AND ((old.issued_at IS NULL) OR (((old.route #>> '{driver,plate}'::text[]) <> ''::text) AND ((new.route #>> '{driver,plate}'::text[]) IS NULL))))) EXECUTE FUNCTION public.receipts_are_summed();

CREATE CONSTRAINT TRIGGER refunds_agree AFTER INSERT OR UPDATE ON public.refunds DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.parts_agree();

CREATE TRIGGER refunds_are_final BEFORE INSERT OR UPDATE ON public.refunds FOR EACH ROW EXECUTE FUNCTION public.answers_are_final();

CREATE TRIGGER refunds_are_kept BEFORE DELETE OR TRUNCATE ON public.refunds FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('refunds_kept');

CREATE CONSTRAINT TRIGGER refunds_are_within_taken AFTER INSERT ON public.refunds DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.refunds_are_within_taken();

CREATE TRIGGER refunds_get_credit_notes AFTER UPDATE ON public.refunds FOR EACH ROW WHEN (((new.state = 'DONE'::text) AND (old.state <> 'DONE'::text))) EXECUTE FUNCTION public.refunds_get_credit_notes();

CREATE TRIGGER requests_answered_once BEFORE UPDATE ON public.requests FOR EACH ROW EXECUTE FUNCTION public.requests_answered_once();

CREATE TRIGGER requests_are_kept BEFORE DELETE OR TRUNCATE ON public.requests FOR EACH STATEMENT EXECUTE FUNCTION public.are_kept('requests_kept');

CREATE TRIGGER returned_refunds_get_debit_notes AFTER UPDATE ON public.refunds FOR EACH ROW WHEN (((new.returned_at IS NOT NULL) AND (old.returned_at IS NULL))) EXECUTE FUNCTION public.returned_refunds_get_debit_notes();

CREATE TRIGGER settled_hold_gets_no_step AFTER INSERT ON public.work FOR EACH ROW WHEN (((new.ordinal <= 3) AND (new.finished_at IS NULL))) EXECUTE FUNCTION public.settled_hold_gets_no_step();

CREATE CONSTRAINT TRIGGER settlement_is_kept AFTER INSERT OR UPDATE ON public.work DEFERRABLE INITIALLY DEFERRED FOR EACH ROW WHEN (((new.ordinal = 3) AND (new.finished_at IS NOT NULL))) EXECUTE FUNCTION public.settlement_is_kept();

CREATE TRIGGER webhook_events_are_fixed BEFORE UPDATE ON public.webhook_events FOR EACH ROW EXECUTE FUNCTION public.webhook_events_are_fixed();

ALTER TABLE ONLY public.account_rides
    ADD CONSTRAINT account_rides_invoice_fkey FOREIGN KEY (invoice) REFERENCES public.invoices(id);

ALTER TABLE ONLY public.bank_reports
    ADD CONSTRAINT bank_reports_entry_fkey FOREIGN KEY (entry) REFERENCES public.bank_entries(id);

ALTER TABLE ONLY public.cards
    ADD CONSTRAINT cards_rider_fkey FOREIGN KEY (rider) REFERENCES public.customers(rider);

ALTER TABLE ONLY public.charge_confirmations
    ADD CONSTRAINT charge_confirmations_extra_fkey FOREIGN KEY (extra) REFERENCES public.extras(id);

ALTER TABLE ONLY public.checkout_sessions
    ADD CONSTRAINT checkout_sessions_id_fkey FOREIGN KEY (id) REFERENCES public.requests(request_id);

ALTER TABLE ONLY public.checkout_sessions
    ADD CONSTRAINT checkout_sessions_rider_fkey FOREIGN KEY (rider) REFERENCES public.customers(rider);

ALTER TABLE ONLY public.confirmations
    ADD CONSTRAINT confirmations_intent_fkey FOREIGN KEY (intent) REFERENCES public.intents(id);

ALTER TABLE ONLY public.corrections
    ADD CONSTRAINT corrections_intent_fkey FOREIGN KEY (intent) REFERENCES public.intents(id);

ALTER TABLE ONLY public.credited_rides
    ADD CONSTRAINT credited_rides_credit_note_fkey FOREIGN KEY (credit_note) REFERENCES public.invoices(id);

ALTER TABLE ONLY public.debt_disputes
    ADD CONSTRAINT debt_disputes_debt_payment_fkey FOREIGN KEY (debt_payment) REFERENCES public.checkout_sessions(id);

ALTER TABLE ONLY public.debt_refunds
    ADD CONSTRAINT debt_refunds_debt_payment_fkey FOREIGN KEY (debt_payment) REFERENCES public.checkout_sessions(id);

ALTER TABLE ONLY public.disputes
    ADD CONSTRAINT disputes_intent_fkey FOREIGN KEY (intent) REFERENCES public.intents(id);

ALTER TABLE ONLY public.extras
    ADD CONSTRAINT extras_card_fkey FOREIGN KEY (card) REFERENCES public.cards(id);

ALTER TABLE ONLY public.extras
    ADD CONSTRAINT extras_intent_fkey FOREIGN KEY (intent) REFERENCES public.intents(id);

ALTER TABLE ONLY public.intents
    ADD CONSTRAINT intent_card_of_its_rider FOREIGN KEY (card, rider) REFERENCES public.cards(id, rider);

ALTER TABLE ONLY public.invoice_balances
    ADD CONSTRAINT invoice_balances_invoice_fkey FOREIGN KEY (invoice) REFERENCES public.invoices(id);

ALTER TABLE ONLY public.invoice_payments
    ADD CONSTRAINT invoice_payments_bank_entry_fkey FOREIGN KEY (bank_entry) REFERENCES public.bank_entries(id);

ALTER TABLE ONLY public.invoice_payments
    ADD CONSTRAINT invoice_payments_invoice_fkey FOREIGN KEY (invoice) REFERENCES public.invoice_balances(invoice);

ALTER TABLE ONLY public.invoices
    ADD CONSTRAINT invoices_corrects_fkey FOREIGN KEY (corrects) REFERENCES public.invoices(id);

ALTER TABLE ONLY public.invoices
    ADD CONSTRAINT invoices_replaces_fkey FOREIGN KEY (replaces) REFERENCES public.invoices(id);

ALTER TABLE ONLY public.month_partitions
    ADD CONSTRAINT month_partitions_of_a_table FOREIGN KEY (parent) REFERENCES public.month_tables(parent);

ALTER TABLE ONLY public.payout_accounts
    ADD CONSTRAINT payout_accounts_replaces_fkey FOREIGN KEY (replaces) REFERENCES public.payout_accounts(id);

ALTER TABLE ONLY public.payout_left_out
    ADD CONSTRAINT payout_left_out_payout_fkey FOREIGN KEY (payout) REFERENCES public.payouts(id);

ALTER TABLE ONLY public.payout_lines
    ADD CONSTRAINT payout_line_account_of_driver FOREIGN KEY (account, driver) REFERENCES public.payout_accounts(id, driver);

ALTER TABLE ONLY public.payout_lines
    ADD CONSTRAINT payout_lines_payout_fkey FOREIGN KEY (payout) REFERENCES public.payouts(id);

ALTER TABLE ONLY public.receipts
    ADD CONSTRAINT receipts_intent_fkey FOREIGN KEY (intent) REFERENCES public.intents(id);

ALTER TABLE ONLY public.refunds
    ADD CONSTRAINT refunds_intent_fkey FOREIGN KEY (intent) REFERENCES public.intents(id);

ALTER TABLE ONLY public.refunds
    ADD CONSTRAINT refunds_rest_fkey FOREIGN KEY (rest) REFERENCES public.extras(id);

ALTER TABLE ONLY public.work
    ADD CONSTRAINT work_extra_fkey FOREIGN KEY (extra) REFERENCES public.extras(id);

ALTER TABLE ONLY public.work
    ADD CONSTRAINT work_intent_fkey FOREIGN KEY (intent) REFERENCES public.intents(id);

ALTER TABLE ONLY public.work
    ADD CONSTRAINT work_refund_fkey FOREIGN KEY (refund) REFERENCES public.refunds(id);
