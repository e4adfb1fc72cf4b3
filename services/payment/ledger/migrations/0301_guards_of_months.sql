-- entry_once_per_side compares the rows of one partition. That is enough for ledger.post, which runs once for a transfer and
-- gives both entries its time. An entry that is written in another way is compared with all months.
CREATE FUNCTION ledger.entry_once_in_all_months() RETURNS trigger LANGUAGE plpgsql SET search_path = ledger, pg_temp AS $$
BEGIN
    IF EXISTS (SELECT FROM entries WHERE transfer = NEW.transfer AND side = NEW.side AND at <> NEW.at) THEN
        RAISE EXCEPTION 'transfer % has a % entry in another month', NEW.transfer, NEW.side
            USING ERRCODE = '23505', CONSTRAINT = 'entry_once_in_all_months';
    END IF;
    RETURN NULL;
END $$;
CREATE TRIGGER entry_once_in_all_months AFTER INSERT ON ledger.entries
    FOR EACH ROW WHEN (pg_trigger_depth() < 1) EXECUTE FUNCTION ledger.entry_once_in_all_months();

-- Only the owner creates partitions. Payment's default privileges would let the service's role change the list of them.
REVOKE ALL ON FUNCTION ledger.entry_once_in_all_months, prepare_months FROM PUBLIC;
REVOKE ALL ON month_tables, month_partitions, _hexcab_months_migrations FROM hexcab_payment;
