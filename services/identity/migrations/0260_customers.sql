-- Customers whose rides are paid by invoice, and who may order for them. All times are machine time, and all amounts are in minor units
-- of the city's currency.

CREATE TABLE customers (
    customer_id uuid PRIMARY KEY,
    request_id  uuid CONSTRAINT customers_request_once UNIQUE, -- that created it; NULL after an import
    number      integer NOT NULL CONSTRAINT customers_number_once UNIQUE
                                 CONSTRAINT customers_number_is_a_debtor CHECK (number BETWEEN 10001 AND 69999),
    city        text NOT NULL,
    version     integer NOT NULL,
    -- The address, the terms, the cost centres, the fields and the rules. They are always read and replaced together.
    account     jsonb NOT NULL,
    title       text NOT NULL GENERATED ALWAYS AS (account ->> 'title') STORED,
    create_time timestamptz NOT NULL
);
CREATE INDEX customers_by_city ON customers (city, number);
-- Invoices and the books refer to the number and the city.
CREATE TRIGGER customers_keep_number_and_city BEFORE UPDATE ON customers FOR EACH ROW
    WHEN (NEW.number <> OLD.number OR NEW.city <> OLD.city)
    EXECUTE FUNCTION refuse_change();

CREATE TABLE customer_members (
    member_id         uuid PRIMARY KEY,
    customer_id       uuid NOT NULL CONSTRAINT customer_members_customer_known REFERENCES customers,
    contact           text NOT NULL, -- a phone number or an e-mail address, which need not have an account
    cost_centre       text,
    max_ride_minor    bigint,
    orders_for_others boolean NOT NULL,
    create_time       timestamptz NOT NULL,
    CONSTRAINT customer_members_contact_once UNIQUE (contact, customer_id)
);
CREATE INDEX customer_members_by_customer ON customer_members (customer_id, create_time, member_id);

CREATE TABLE customer_desks (
    desk_id        uuid PRIMARY KEY,
    request_id     uuid NOT NULL CONSTRAINT customer_desks_request_once UNIQUE,
    customer_id    uuid NOT NULL CONSTRAINT customer_desks_customer_known REFERENCES customers,
    title          text NOT NULL,
    cost_centre    text,
    max_ride_minor bigint,
    key_hash       bytea NOT NULL CONSTRAINT customer_desks_key_once UNIQUE, -- SHA-256
    create_time    timestamptz NOT NULL
);
CREATE INDEX customer_desks_by_customer ON customer_desks (customer_id, create_time);

CREATE TABLE vouchers (
    voucher_id     uuid PRIMARY KEY,
    request_id     uuid NOT NULL CONSTRAINT vouchers_request_once UNIQUE,
    customer_id    uuid NOT NULL CONSTRAINT vouchers_customer_known REFERENCES customers,
    title          text NOT NULL,
    -- Not a hash, because operators print it and read it out. Its uses or its budget limit what it is worth.
    code           text NOT NULL,
    cost_centre    text,
    max_ride_minor bigint,
    max_uses       integer,
    budget_minor   bigint,
    first_date     date,
    last_date      date,
    create_time    timestamptz NOT NULL,
    end_time       timestamptz,
    CONSTRAINT vouchers_have_a_limit CHECK (max_uses IS NOT NULL OR budget_minor IS NOT NULL)
);
CREATE UNIQUE INDEX vouchers_code_once ON vouchers (code) WHERE end_time IS NULL;
CREATE INDEX vouchers_by_customer ON vouchers (customer_id, create_time, voucher_id);
CREATE TRIGGER vouchers_end_for_ever BEFORE UPDATE ON vouchers FOR EACH ROW
    WHEN (OLD.end_time IS NOT NULL)
    EXECUTE FUNCTION refuse_change();
