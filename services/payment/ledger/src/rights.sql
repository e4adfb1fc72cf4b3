-- Grants the service's role its permissions on the ledger. The migrations also grant them, but a database restored into
-- a cluster without the role loses them.
DO $$
DECLARE
    one regclass;
BEGIN
    IF has_schema_privilege('hexcab_payment', 'ledger', 'USAGE') THEN
        RETURN;
    END IF;
    GRANT USAGE ON SCHEMA ledger TO hexcab_payment;
    FOR one IN SELECT oid FROM pg_class
               WHERE relnamespace = 'ledger'::regnamespace AND relkind IN ('r', 'p', 'v') AND NOT relispartition
    LOOP
        EXECUTE format('GRANT SELECT ON %s TO hexcab_payment', one);
    END LOOP;
    GRANT INSERT ON ledger.transfers TO hexcab_payment;
    GRANT EXECUTE ON FUNCTION ledger.is_hot(text), ledger.open(text[], text[]),
        ledger.set_limits(text, text, bigint, bigint), ledger.take(uuid[]), ledger.due(timestamptz, bigint)
        TO hexcab_payment;
END $$;
