-- Pricing keeps only the quotes of trips.
CALL pg_temp.copy_rows('quotes', '{}', 't.quote_id NOT IN (SELECT quote_id FROM unbooked_quotes)');
CALL pg_temp.copy_rows('demand', '{}', $$c.age < '30 days'$$);
CALL pg_temp.copy_events('inbox');
