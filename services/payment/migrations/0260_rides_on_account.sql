-- Trips that a customer pays by invoice, and what counts against the limits of customers and vouchers.

-- One row for each trip on account, from its order on. A trip that is booked ahead has no intent yet. Times are the city's.
CREATE TABLE account_rides (
    trip           uuid        CONSTRAINT one_account_ride_per_trip PRIMARY KEY,
    customer       uuid        NOT NULL, -- identity's customer; the table customers has the riders as the processor knows them
    voucher        uuid,
    rider          uuid        NOT NULL,
    city           text        NOT NULL,
    product        text        NOT NULL,
    currency       text        NOT NULL,
    version        bigint      NOT NULL, -- of the newest event of the trip that the row contains
    estimate_minor bigint      NOT NULL, -- counts against the limits until the trip has ended
    cost_centre    text        NOT NULL,
    fields         jsonb       NOT NULL, -- [{"label": …, "value": …}]
    passenger_name text        NOT NULL, -- empty if the order names nobody
    rider_name     text,       -- the invoice shows it if the order names nobody; NULL until identity was asked
    pickup         text        NOT NULL, -- name and address, or else the coordinates
    stops          text[]      NOT NULL,
    dropoff        text        NOT NULL, -- empty if the order has no destination
    pickup_at      timestamptz NOT NULL, -- when the ride began; without a ride, when it was to begin
    distance_m     integer     NOT NULL,
    tax_bp         integer     NOT NULL, -- the rate of tax_minor; 0 for a fee without tax
    is_erased      boolean     NOT NULL DEFAULT false, -- the rider's account was erased
    -- The following columns are set when the trip ends, as in intents.
    ended_as       text,
    ended_at       timestamptz,
    charge_minor   bigint,
    tax_minor      bigint,
    extras_minor   bigint,     -- costs in the charge that the driver entered; they contain no tax
    rounding_minor bigint,
    driver         uuid,
    plate          text        NOT NULL DEFAULT '', -- empty if it is unknown
    plate_until    timestamptz, -- machine time; the plate is looked up until then
    invoice        uuid,
    CONSTRAINT account_ride_ending_whole
        CHECK (num_nonnulls(ended_as, ended_at, charge_minor, tax_minor, extras_minor, rounding_minor) IN (0, 6)),
    CONSTRAINT invoiced_ride_has_charge CHECK (invoice IS NULL OR coalesce(charge_minor, 0) > 0)
);
CREATE INDEX account_rides_open ON account_rides (customer) WHERE ended_at IS NULL;
CREATE INDEX account_rides_to_invoice ON account_rides (customer, ended_at) WHERE invoice IS NULL AND charge_minor > 0;
CREATE INDEX account_rides_of_invoice ON account_rides (invoice) WHERE invoice IS NOT NULL;
CREATE INDEX account_rides_of_voucher ON account_rides (voucher) WHERE voucher IS NOT NULL;
CREATE INDEX account_rides_of_rider ON account_rides (rider);
CREATE INDEX account_rides_of_driver ON account_rides (driver) WHERE driver IS NOT NULL;
CREATE INDEX account_rides_without_plate ON account_rides (plate_until) WHERE plate_until IS NOT NULL;
CREATE INDEX account_rides_without_name ON account_rides (rider) WHERE rider_name IS NULL AND passenger_name = '';

-- A row keeps personal data only until it is on an invoice, whose document has what the customer gets. The invoice of an erased
-- rider's ride needs the fields, such as an order number, because the customer does not pay without them.
CREATE FUNCTION account_rides_lose_personal_data() RETURNS trigger LANGUAGE plpgsql AS $$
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
CREATE TRIGGER account_rides_lose_personal_data BEFORE INSERT OR UPDATE ON account_rides
    FOR EACH ROW WHEN (NEW.is_erased OR NEW.invoice IS NOT NULL OR NEW.charge_minor = 0)
    EXECUTE FUNCTION account_rides_lose_personal_data();

CREATE FUNCTION account_rides_are_final() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    may_change text[] := '{fields,passenger_name,rider_name,pickup,stops,dropoff,is_erased,plate,plate_until,invoice}';
BEGIN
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
CREATE TRIGGER account_rides_are_final BEFORE UPDATE ON account_rides FOR EACH ROW EXECUTE FUNCTION account_rides_are_final();
CREATE TRIGGER account_rides_are_kept BEFORE DELETE OR TRUNCATE ON account_rides
    FOR EACH STATEMENT EXECUTE FUNCTION are_kept('account_rides_kept');

-- The price of an order counts here until the first event of its trip arrives.
CREATE TABLE credit_reservations (
    quote        uuid        CONSTRAINT one_reservation_per_quote PRIMARY KEY,
    request      uuid,       -- the request that may release it; NULL if several have reserved the quote
    customer     uuid        NOT NULL,
    voucher      uuid,
    currency     text        NOT NULL,
    amount_minor bigint      NOT NULL,
    expires_at   timestamptz NOT NULL, -- machine time
    has_trip     boolean     NOT NULL DEFAULT false -- the row in account_rides counts instead
);
CREATE INDEX reservations_of_customer ON credit_reservations (customer, expires_at) WHERE NOT has_trip;
CREATE INDEX reservations_of_voucher ON credit_reservations (voucher, expires_at) WHERE NOT has_trip AND voucher IS NOT NULL;

-- Every stored row fits these constraints, so none has to be checked again (NOT VALID), which would read all intents.
ALTER TABLE intents
    DROP CONSTRAINT intent_method_known,
    ADD CONSTRAINT intent_method_known CHECK (method IN ('CARD', 'CASH', 'TERMINAL', 'ACCOUNT')) NOT VALID,
    DROP CONSTRAINT intent_state_known,
    ADD CONSTRAINT intent_state_known CHECK (state IN (
        'REQUIRES_HOLD', 'HELD', 'UNKNOWN', 'CAPTURED', 'PARTLY_REFUNDED', 'REFUNDED', 'CAPTURE_FAILED', 'VOIDED', 'DECLINED',
        'AWAITS_CASH', 'CASH_COLLECTED', 'AWAITS_TERMINAL', 'TERMINAL_COLLECTED', 'OWED', 'AWAITS_BILLING', 'BILLED')) NOT VALID,
    DROP CONSTRAINT intent_state_fits_method,
    ADD CONSTRAINT intent_state_fits_method
        CHECK (CASE WHEN state IN ('AWAITS_CASH', 'CASH_COLLECTED') THEN method = 'CASH'
                    WHEN state IN ('AWAITS_TERMINAL', 'TERMINAL_COLLECTED') THEN method = 'TERMINAL'
                    WHEN state IN ('AWAITS_BILLING', 'BILLED') THEN method = 'ACCOUNT'
                    WHEN state = 'OWED' THEN method IN ('CASH', 'TERMINAL')
                    WHEN state = 'VOIDED' THEN true
                    ELSE method = 'CARD' END) NOT VALID,
    DROP CONSTRAINT intent_settled_as_charged,
    ADD CONSTRAINT intent_settled_as_charged
        CHECK (CASE WHEN state IN ('CAPTURED', 'PARTLY_REFUNDED', 'REFUNDED')
                        THEN charge_minor IS NOT NULL AND captured_minor = least(charge_minor, held_minor)
                             AND rest_minor IN (0, charge_minor - captured_minor) AND owed_minor IS NOT NULL
                             AND owed_minor IN (0, charge_minor - captured_minor)
                             AND (rest_minor = 0 OR owed_minor = 0)
                    WHEN rest_minor <> 0 THEN false
                    WHEN state IN ('CAPTURE_FAILED', 'OWED')
                        THEN charge_minor IS NOT NULL AND charge_minor > 0 AND owed_minor IS NOT NULL AND owed_minor = charge_minor
                    WHEN state = 'DECLINED'
                        THEN owed_minor IS NULL OR (charge_minor IS NOT NULL AND owed_minor = charge_minor)
                    WHEN owed_minor IS NOT NULL THEN false
                    WHEN state IN ('CASH_COLLECTED', 'TERMINAL_COLLECTED')
                        THEN ended_as IS NOT NULL AND ended_as = 'DRIVEN' AND charge_minor > 0
                    WHEN state = 'BILLED' THEN charge_minor IS NOT NULL AND charge_minor > 0
                    WHEN state = 'VOIDED' THEN charge_minor IS NOT NULL AND charge_minor = 0
                    ELSE true END) NOT VALID;

INSERT INTO intent_transitions (from_state, to_state) VALUES
    ('AWAITS_BILLING', 'BILLED'),
    ('AWAITS_BILLING', 'VOIDED');

-- As in 0226, with trips on account.
CREATE OR REPLACE FUNCTION intents_follow_transitions() RETURNS trigger LANGUAGE plpgsql AS $$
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
    is_paid_otherwise := OLD.ended_at IS NULL AND NEW.ended_at IS NOT NULL
        AND (was, becomes) IN (('AWAITS_CASH', 'AWAITS_TERMINAL'), ('AWAITS_TERMINAL', 'AWAITS_CASH'));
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

-- As in 0226, with trips on account. `charge_is_settled` does not know them, so they get no receipt: the invoice is their tax document.
CREATE OR REPLACE FUNCTION intent_story(of uuid) RETURNS TABLE (account text, posted numeric, pending numeric) LANGUAGE sql STABLE AS $$
    WITH i AS (
        SELECT *, 'riders/' || rider AS who_pays, 'drivers/' || driver AS who_drove,
               coalesce(state IN ('CAPTURED', 'PARTLY_REFUNDED', 'REFUNDED', 'CAPTURE_FAILED', 'VOIDED', 'CASH_COLLECTED',
                                  'TERMINAL_COLLECTED', 'OWED', 'BILLED')
                        OR (state = 'DECLINED' AND owed_minor IS NOT NULL), false) AS settled,
               method = 'CARD' AND state IN ('REQUIRES_HOLD', 'HELD', 'UNKNOWN') AS promised,
               state IN ('CASH_COLLECTED', 'TERMINAL_COLLECTED') AS paid_in_car
        FROM intents WHERE id = of),
    lines (account, posted, pending) AS (
        -- the hold, and what was captured of it
        SELECT 'processor', -captured_minor, CASE WHEN promised THEN -amount_minor - raise_minor ELSE 0 END FROM i
        UNION ALL
        SELECT who_pays, captured_minor, CASE WHEN promised THEN amount_minor + raise_minor ELSE 0 END FROM i
        -- whose the charge is, whoever owes it
        UNION ALL SELECT who_pays, -charge_minor, 0 FROM i WHERE settled
        UNION ALL SELECT who_drove, driver_due_minor, 0 FROM i WHERE settled AND driver_due_minor > 0
        UNION ALL SELECT 'platform:tax', tax_minor, 0 FROM i WHERE settled
        UNION ALL SELECT 'platform:revenue', charge_minor - driver_due_minor - tax_minor, 0 FROM i WHERE settled
        -- the driver has the cash, or the provider of the terminal has the money
        UNION ALL SELECT CASE method WHEN 'CASH' THEN who_drove ELSE 'terminal' END, -charge_minor, 0 FROM i WHERE paid_in_car
        UNION ALL SELECT who_pays, charge_minor, 0 FROM i WHERE paid_in_car
        -- the customer owes it; the amount is that of the row which goes on the invoice
        UNION ALL
        SELECT (SELECT 'customers/' || customer FROM account_rides WHERE trip = i.trip),
               (SELECT -charge_minor FROM account_rides WHERE trip = i.trip), 0
        FROM i WHERE state = 'BILLED'
        UNION ALL SELECT who_pays, charge_minor, 0 FROM i WHERE state = 'BILLED'
        -- charges beside the hold
        UNION ALL
        SELECT 'processor', CASE x.state WHEN 'DONE' THEN -x.amount_minor ELSE 0 END,
               CASE WHEN x.state IN ('AWAITED', 'UNKNOWN') THEN -x.amount_minor ELSE 0 END
        FROM i JOIN extras x ON x.intent = i.id
        UNION ALL
        SELECT who_pays, CASE WHEN x.state = 'DONE' AND x.kind = 'REST' THEN x.amount_minor ELSE 0 END,
               CASE WHEN x.state IN ('AWAITED', 'UNKNOWN') THEN x.amount_minor ELSE 0 END
        FROM i JOIN extras x ON x.intent = i.id
        UNION ALL
        SELECT 'drivers/' || x.driver, x.amount_minor, 0
        FROM i JOIN extras x ON x.intent = i.id WHERE x.state = 'DONE' AND x.kind = 'TIP'
        -- refunds
        UNION ALL
        SELECT 'processor', CASE r.state WHEN 'DONE' THEN r.amount_minor ELSE 0 END,
               CASE WHEN r.state IN ('AWAITED', 'UNKNOWN') THEN r.amount_minor ELSE 0 END
        FROM i JOIN refunds r ON r.intent = i.id
        UNION ALL
        SELECT who_pays, 0, CASE WHEN r.state IN ('AWAITED', 'UNKNOWN') THEN -r.amount_minor ELSE 0 END
        FROM i JOIN refunds r ON r.intent = i.id
        UNION ALL SELECT who_drove, -r.driver_minor, 0 FROM i JOIN refunds r ON r.intent = i.id WHERE r.state = 'DONE'
        UNION ALL SELECT 'platform:tax', -r.tax_minor, 0 FROM i JOIN refunds r ON r.intent = i.id WHERE r.state = 'DONE'
        UNION ALL
        SELECT 'platform:revenue', r.driver_minor + r.tax_minor - r.amount_minor, 0
        FROM i JOIN refunds r ON r.intent = i.id WHERE r.state = 'DONE'
        -- chargebacks
        UNION ALL
        SELECT 'processor', CASE d.state WHEN 'WON' THEN 0 ELSE d.amount_minor END, 0 FROM i JOIN disputes d ON d.intent = i.id
        UNION ALL
        SELECT 'processor:disputes', CASE d.state WHEN 'OPEN' THEN -d.amount_minor ELSE 0 END, 0
        FROM i JOIN disputes d ON d.intent = i.id
        UNION ALL
        SELECT 'platform:losses', CASE d.state WHEN 'LOST' THEN -d.amount_minor ELSE 0 END, 0
        FROM i JOIN disputes d ON d.intent = i.id)
    SELECT account, sum(posted), sum(pending) FROM lines WHERE account IS NOT NULL GROUP BY account
    HAVING sum(posted) <> 0 OR sum(pending) <> 0
$$;
