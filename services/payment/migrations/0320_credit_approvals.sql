-- The reservation of a ride records the limits that it was checked against, and the ride records what it has counted and since
-- when. `hexcab verify` compares them. All times are the machine's. The columns are NULL in rows that an earlier version wrote.
ALTER TABLE account_rides
    ADD COLUMN first_quote  uuid,        -- the quote of the order
    ADD COLUMN known_at     timestamptz,
    ADD COLUMN lowest_minor bigint,      -- the lowest of the earlier estimates
    ADD COLUMN charged_at   timestamptz; -- NULL if the row began with its charge
ALTER TABLE account_rides ALTER known_at SET DEFAULT clock_timestamp();

CREATE FUNCTION account_rides_note_counted() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.lowest_minor := least(OLD.lowest_minor, OLD.estimate_minor);
    IF NEW.ended_at IS NOT NULL THEN
        NEW.charged_at := clock_timestamp();
    END IF;
    RETURN NEW;
END $$;
CREATE TRIGGER account_rides_note_counted BEFORE UPDATE ON account_rides
    FOR EACH ROW WHEN (OLD.ended_at IS NULL) EXECUTE FUNCTION account_rides_note_counted();

ALTER TABLE credit_reservations
    -- The trip exists: amount_minor is the increase of its price, and it is no further use of the voucher.
    ADD COLUMN is_change          boolean NOT NULL DEFAULT false,
    ADD COLUMN approved_at        timestamptz,
    -- NULL for no limit.
    ADD COLUMN credit_limit_minor bigint,
    ADD COLUMN max_uses           integer,
    ADD COLUMN budget_minor       bigint;
