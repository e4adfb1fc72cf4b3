-- The privileges of the service's role on the payment tables. The migrations grant them as well, but they are lost
-- when a backup is restored in a cluster that does not have the role.
DO $$
DECLARE
    one regclass;
BEGIN
    IF has_table_privilege('hexcab_payment', 'intents', 'INSERT') THEN
        RETURN;
    END IF;
    ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT, INSERT, UPDATE ON TABLES TO hexcab_payment;
    ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT USAGE, SELECT ON SEQUENCES TO hexcab_payment;
    GRANT USAGE, SELECT ON ALL SEQUENCES IN SCHEMA public TO hexcab_payment;
    FOR one IN SELECT oid FROM pg_class
               WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p', 'v')
                 AND relname NOT IN ('_sqlx_migrations', '_hexcab_ledger_migrations', '_hexcab_months_migrations',
                                     'month_tables', 'month_partitions')
    LOOP
        EXECUTE format('GRANT SELECT, INSERT, UPDATE ON %s TO hexcab_payment', one);
    END LOOP;
    GRANT DELETE ON account_rides TO hexcab_payment;
END $$;
