-- When the riders whose ids are UUIDs of version 7 signed up. Such an id contains this time, so the ids for unknown phone numbers imitate
-- it (domain/rider_id.rs). At most one row, which never changes: these ids must stay the same.
CREATE TABLE rider_id_times AS
SELECT min(create_time) AS first_time, max(create_time) AS last_time
FROM accounts
WHERE role = 'RIDER' AND substr(account_id::text, 15, 1) = '7'
HAVING count(*) > 0;
