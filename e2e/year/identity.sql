-- The first 99 copies add their riders. The area code makes their phone numbers different.
CALL pg_temp.copy_rows('accounts',
    '{"account_id": "pg_temp.copy_id(@, c.riders)", "phone": "''+1'' || 700 + c.k || substr(@, 3, 3) || right(@, 4)", "email": "NULL"}',
    $$c.k < 100 AND t.role = 'RIDER'$$);
