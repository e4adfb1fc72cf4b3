-- The schema after all migrations, without rights and dated partitions. The outbox and the inbox
-- are in libs/bus/migrations. This file is generated: `./dev test schemas` updates it.

CREATE FUNCTION public.dispute_changes_balance() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    is_taken  boolean := NEW.status <> 'won';
    was_taken boolean := coalesce(OLD.status <> 'won', false);
BEGIN
    INSERT INTO balance_transactions (category, source, currency, amount, fee)
    SELECT CASE WHEN is_taken THEN 'dispute' ELSE 'dispute_reversal' END, NEW.id, p.currency,
           CASE WHEN is_taken THEN -NEW.amount ELSE NEW.amount END, CASE TG_OP WHEN 'INSERT' THEN 1500 ELSE 0 END
    FROM payment_intents p WHERE p.id = NEW.payment_intent AND is_taken <> was_taken;
    RETURN NULL;
END $$;

CREATE FUNCTION public.payment_changes_balance() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    INSERT INTO balance_transactions (category, source, currency, amount, fee)
    VALUES ('charge', NEW.id, NEW.currency, NEW.amount_received, round(NEW.amount_received * 0.029) + 30);
    RETURN NULL;
END $$;

CREATE FUNCTION public.payments_end_once() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF OLD.status NOT IN ('requires_action', 'requires_capture', 'requires_payment_method') THEN
        RAISE EXCEPTION 'payment % has ended', OLD.id USING ERRCODE = '23514', CONSTRAINT = 'payment_ends_once';
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.refund_changes_balance() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    is_taken  boolean := NEW.status = 'succeeded';
    was_taken boolean := coalesce(OLD.status = 'succeeded', false);
BEGIN
    INSERT INTO balance_transactions (category, source, currency, amount)
    SELECT CASE WHEN is_taken THEN 'refund' ELSE 'refund_failure' END, NEW.id, p.currency, CASE WHEN is_taken THEN -NEW.amount ELSE NEW.amount END
    FROM payment_intents p WHERE p.id = NEW.payment_intent AND is_taken <> was_taken;
    RETURN NULL;
END $$;

CREATE FUNCTION public.refunds_within_received() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF (SELECT sum(amount) FROM refunds WHERE payment_intent = NEW.payment_intent AND status <> 'failed')
        > (SELECT amount_received FROM payment_intents WHERE id = NEW.payment_intent)
    THEN
        RAISE EXCEPTION 'more is given back than was taken' USING ERRCODE = '23514', CONSTRAINT = 'refunds_within_received';
    END IF;
    RETURN NULL;
END $$;

CREATE TABLE public.balance_transactions (
    id text DEFAULT ('txn_'::text || replace((gen_random_uuid())::text, '-'::text, ''::text)) NOT NULL,
    seq bigint NOT NULL,
    category text NOT NULL,
    source text NOT NULL,
    currency text NOT NULL,
    amount bigint NOT NULL,
    fee bigint DEFAULT 0 NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL
);

ALTER TABLE public.balance_transactions ALTER COLUMN seq ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.balance_transactions_seq_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.checkout_sessions (
    id text NOT NULL,
    mode text NOT NULL,
    status text DEFAULT 'open'::text NOT NULL,
    customer text,
    url text NOT NULL,
    success_url text NOT NULL,
    cancel_url text,
    amount bigint,
    currency text,
    description text,
    metadata jsonb DEFAULT '{}'::jsonb NOT NULL,
    payment_method text,
    payment_intent text,
    created_at timestamp with time zone NOT NULL,
    CONSTRAINT session_complete_has_result CHECK (((status = 'complete'::text) = (num_nonnulls(payment_method, payment_intent) = 1))),
    CONSTRAINT session_mode_known CHECK ((mode = ANY (ARRAY['setup'::text, 'payment'::text]))),
    CONSTRAINT session_payment_has_amount CHECK (((mode = 'payment'::text) = ((amount IS NOT NULL) AND (currency IS NOT NULL)))),
    CONSTRAINT session_status_known CHECK ((status = ANY (ARRAY['open'::text, 'complete'::text, 'expired'::text])))
);

CREATE TABLE public.customers (
    id text NOT NULL,
    metadata jsonb DEFAULT '{}'::jsonb NOT NULL,
    created_at timestamp with time zone NOT NULL,
    deleted_at timestamp with time zone
);

CREATE TABLE public.deliveries (
    event text NOT NULL,
    copy smallint DEFAULT 0 NOT NULL,
    due_at timestamp with time zone DEFAULT now() NOT NULL,
    lease_until timestamp with time zone,
    attempts integer DEFAULT 0 NOT NULL,
    last_answer text,
    delivered_at timestamp with time zone
);

CREATE TABLE public.disputes (
    id text NOT NULL,
    seq bigint NOT NULL,
    payment_intent text NOT NULL,
    amount bigint NOT NULL,
    status text NOT NULL,
    reason text NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT dispute_positive CHECK ((amount > 0)),
    CONSTRAINT dispute_status_known CHECK ((status = ANY (ARRAY['needs_response'::text, 'won'::text, 'lost'::text])))
);

ALTER TABLE public.disputes ALTER COLUMN seq ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.disputes_seq_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.events (
    id text NOT NULL,
    seq bigint NOT NULL,
    type text NOT NULL,
    payment_intent text,
    object jsonb NOT NULL,
    idempotency_key text,
    created_at timestamp with time zone DEFAULT now() NOT NULL
);

ALTER TABLE public.events ALTER COLUMN seq ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.events_seq_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.idempotency_keys (
    key text NOT NULL,
    fingerprint text NOT NULL,
    status smallint NOT NULL,
    body jsonb NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.payment_intents (
    id text NOT NULL,
    seq bigint NOT NULL,
    amount bigint NOT NULL,
    amount_received bigint DEFAULT 0 NOT NULL,
    currency text NOT NULL,
    status text NOT NULL,
    payment_method text NOT NULL,
    metadata jsonb DEFAULT '{}'::jsonb NOT NULL,
    decline_code text,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    capture_method text DEFAULT 'manual'::text NOT NULL,
    raisable boolean DEFAULT false NOT NULL,
    raises smallint DEFAULT 0 NOT NULL,
    canceled_at timestamp with time zone,
    cancellation_reason text,
    confirm_url text,
    return_url text,
    CONSTRAINT amount_positive CHECK ((amount > 0)),
    CONSTRAINT canceled_has_time CHECK (((status = 'canceled'::text) = (canceled_at IS NOT NULL))),
    CONSTRAINT capture_method_known CHECK ((capture_method = ANY (ARRAY['manual'::text, 'automatic'::text]))),
    CONSTRAINT currency_iso CHECK ((currency ~ '^[a-z]{3}$'::text)),
    CONSTRAINT declined_has_code CHECK (((status = 'requires_payment_method'::text) = (decline_code IS NOT NULL))),
    CONSTRAINT raised_ten_times_at_most CHECK (((raises >= 0) AND (raises <= 10))),
    CONSTRAINT received_within_amount CHECK (
CASE
    WHEN (status = 'succeeded'::text) THEN ((amount_received >= 1) AND (amount_received <= amount))
    ELSE (amount_received = 0)
END),
    CONSTRAINT status_known CHECK ((status = ANY (ARRAY['requires_action'::text, 'requires_capture'::text, 'succeeded'::text, 'canceled'::text, 'requires_payment_method'::text])))
);

ALTER TABLE public.payment_intents ALTER COLUMN seq ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.payment_intents_seq_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.payment_methods (
    id text NOT NULL,
    customer text,
    test_card text NOT NULL,
    exp_month smallint NOT NULL,
    exp_year smallint NOT NULL,
    created_at timestamp with time zone NOT NULL
);

CREATE TABLE public.refunds (
    id text NOT NULL,
    seq bigint NOT NULL,
    payment_intent text NOT NULL,
    amount bigint NOT NULL,
    status text NOT NULL,
    failure_reason text,
    reason text,
    metadata jsonb DEFAULT '{}'::jsonb NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT refund_failed_has_reason CHECK (((status = 'failed'::text) = (failure_reason IS NOT NULL))),
    CONSTRAINT refund_positive CHECK ((amount > 0)),
    CONSTRAINT refund_status_known CHECK ((status = ANY (ARRAY['succeeded'::text, 'failed'::text])))
);

ALTER TABLE public.refunds ALTER COLUMN seq ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.refunds_seq_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

ALTER TABLE ONLY public.balance_transactions
    ADD CONSTRAINT balance_transactions_in_order UNIQUE (seq);

ALTER TABLE ONLY public.balance_transactions
    ADD CONSTRAINT balance_transactions_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.checkout_sessions
    ADD CONSTRAINT checkout_sessions_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.customers
    ADD CONSTRAINT customers_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.deliveries
    ADD CONSTRAINT deliveries_pkey PRIMARY KEY (event, copy);

ALTER TABLE ONLY public.disputes
    ADD CONSTRAINT disputes_in_order UNIQUE (seq);

ALTER TABLE ONLY public.disputes
    ADD CONSTRAINT disputes_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.events
    ADD CONSTRAINT events_in_order UNIQUE (seq);

ALTER TABLE ONLY public.events
    ADD CONSTRAINT events_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.idempotency_keys
    ADD CONSTRAINT idempotency_keys_pkey PRIMARY KEY (key);

ALTER TABLE ONLY public.disputes
    ADD CONSTRAINT one_dispute_per_payment UNIQUE (payment_intent);

ALTER TABLE ONLY public.payment_intents
    ADD CONSTRAINT payment_intents_in_order UNIQUE (seq);

ALTER TABLE ONLY public.payment_intents
    ADD CONSTRAINT payment_intents_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.payment_methods
    ADD CONSTRAINT payment_methods_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.refunds
    ADD CONSTRAINT refunds_in_order UNIQUE (seq);

ALTER TABLE ONLY public.refunds
    ADD CONSTRAINT refunds_pkey PRIMARY KEY (id);

CREATE INDEX balance_transactions_by_time ON public.balance_transactions USING btree (created_at);

CREATE INDEX deliveries_outstanding ON public.deliveries USING btree (due_at) WHERE (delivered_at IS NULL);

CREATE INDEX disputes_by_time ON public.disputes USING btree (created_at);

CREATE INDEX events_by_time ON public.events USING btree (created_at);

CREATE INDEX payment_intents_by_metadata ON public.payment_intents USING gin (metadata jsonb_path_ops);

CREATE INDEX payment_intents_by_time ON public.payment_intents USING btree (created_at);

CREATE INDEX refunds_by_time ON public.refunds USING btree (created_at);

CREATE INDEX refunds_of_payment ON public.refunds USING btree (payment_intent, seq);

CREATE TRIGGER dispute_changes_balance AFTER INSERT OR UPDATE ON public.disputes FOR EACH ROW EXECUTE FUNCTION public.dispute_changes_balance();

CREATE TRIGGER payment_changes_balance AFTER INSERT OR UPDATE ON public.payment_intents FOR EACH ROW WHEN ((new.status = 'succeeded'::text)) EXECUTE FUNCTION public.payment_changes_balance();

CREATE TRIGGER payments_end_once BEFORE UPDATE ON public.payment_intents FOR EACH ROW EXECUTE FUNCTION public.payments_end_once();

CREATE TRIGGER refund_changes_balance AFTER INSERT OR UPDATE ON public.refunds FOR EACH ROW EXECUTE FUNCTION public.refund_changes_balance();

CREATE TRIGGER refunds_within_received AFTER INSERT OR UPDATE ON public.refunds FOR EACH ROW EXECUTE FUNCTION public.refunds_within_received();

ALTER TABLE ONLY public.checkout_sessions
    ADD CONSTRAINT checkout_sessions_customer_fkey FOREIGN KEY (customer) REFERENCES public.customers(id);

ALTER TABLE ONLY public.checkout_sessions
    ADD CONSTRAINT checkout_sessions_payment_intent_fkey FOREIGN KEY (payment_intent) REFERENCES public.payment_intents(id);

ALTER TABLE ONLY public.checkout_sessions
    ADD CONSTRAINT checkout_sessions_payment_method_fkey FOREIGN KEY (payment_method) REFERENCES public.payment_methods(id);

ALTER TABLE ONLY public.deliveries
    ADD CONSTRAINT deliveries_event_fkey FOREIGN KEY (event) REFERENCES public.events(id);

ALTER TABLE ONLY public.disputes
    ADD CONSTRAINT disputes_payment_intent_fkey FOREIGN KEY (payment_intent) REFERENCES public.payment_intents(id);

ALTER TABLE ONLY public.events
    ADD CONSTRAINT events_payment_intent_fkey FOREIGN KEY (payment_intent) REFERENCES public.payment_intents(id);

ALTER TABLE ONLY public.payment_methods
    ADD CONSTRAINT payment_methods_customer_fkey FOREIGN KEY (customer) REFERENCES public.customers(id);

ALTER TABLE ONLY public.refunds
    ADD CONSTRAINT refunds_payment_intent_fkey FOREIGN KEY (payment_intent) REFERENCES public.payment_intents(id);
