-- An intent knows neither its city nor its vehicle; its receipt or its ride on account does.
-- Without MATERIALIZED, the sort by driver carries the receipts' routes along.
, trips AS MATERIALIZED (
    SELECT i.driver, i.ended_at, i.charge_minor, i.driver_due_minor, i.ended_as = 'DRIVEN' AS is_ride,
           -- A fee without a ride is not collected in the car.
           CASE WHEN i.state = 'OWED' OR (i.ended_as <> 'DRIVEN' AND i.method <> 'ACCOUNT') THEN 'CARD'
                WHEN a.moved_at IS NOT NULL THEN 'ACCOUNT' ELSE i.method END AS method,
           coalesce(r.route #>> '{driver,plate}', a.plate, '') AS plate,
           (SELECT amount_minor FROM extras WHERE intent = i.id AND kind = 'TIP' AND state = 'DONE') AS tip_minor
    FROM asked, intents i
    LEFT JOIN receipts r ON r.intent = i.id AND r.refund IS NULL
    LEFT JOIN account_rides a ON a.trip = i.trip
    -- Only created_at has an index. Deadlines end a trip within hours of its search.
    WHERE i.created_at >= since - interval '3 days' AND i.created_at < until + interval '1 day'
        AND i.ended_at >= since AND i.ended_at < until
        AND i.charge_minor > 0 AND i.driver = coalesce(asked.driver, i.driver)
        AND i.currency = asked.currency AND coalesce(a.city, r.document ->> 'city') = asked.city
), marked AS (
    SELECT *, ended_at - lag(ended_at) OVER (PARTITION BY driver ORDER BY ended_at) >= interval '5 hours' AS begins_shift FROM trips
), numbered AS (
    SELECT *, count(*) FILTER (WHERE begins_shift) OVER (PARTITION BY driver ORDER BY ended_at) AS shift FROM marked
)
SELECT driver, plate, min(ended_at) AS first_at, max(ended_at) AS last_at, count(*) FILTER (WHERE is_ride) AS rides,
       coalesce(sum(charge_minor) FILTER (WHERE method = 'CASH'), 0)::bigint AS cash_minor,
       coalesce(sum(charge_minor) FILTER (WHERE method = 'TERMINAL'), 0)::bigint AS terminal_minor,
       coalesce(sum(charge_minor) FILTER (WHERE method = 'CARD'), 0)::bigint AS card_minor,
       coalesce(sum(charge_minor) FILTER (WHERE method = 'ACCOUNT'), 0)::bigint AS account_minor,
       coalesce(sum(tip_minor), 0)::bigint AS tips_minor,
       sum(driver_due_minor)::bigint AS driver_share_minor
FROM numbered
GROUP BY driver, shift, plate
ORDER BY first_at, driver, plate
