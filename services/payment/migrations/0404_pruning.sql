-- Deletes some finished steps and processed webhooks, and returns how many. Stripe can send an event again for 30 days.
-- The service's role can delete them only through this function.
CREATE FUNCTION prune_finished_work(at_most integer) RETURNS integer LANGUAGE plpgsql SECURITY DEFINER SET search_path FROM CURRENT AS $$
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

-- The key of `work` prevents a second hold or capture only while the first one has its row. This runs after the insert, so
-- that the key answers first.
CREATE FUNCTION settled_hold_gets_no_step() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT FROM intents WHERE id = NEW.intent AND held_minor > 0 AND (captured_minor > 0 OR state = 'VOIDED')) THEN
        RAISE EXCEPTION 'the hold of intent % is settled, so it gets no %', NEW.intent, NEW.step
            USING ERRCODE = 'check_violation', CONSTRAINT = 'settled_hold_gets_no_step';
    END IF;
    RETURN NULL;
END $$;
CREATE TRIGGER settled_hold_gets_no_step AFTER INSERT ON work FOR EACH ROW WHEN (NEW.ordinal <= 3 AND NEW.finished_at IS NULL)
    EXECUTE FUNCTION settled_hold_gets_no_step();
