-- An operator can give a trip back to the driver from whom it was reassigned. Only the check of I8 changes.
CREATE OR REPLACE FUNCTION trip_is_sound(t trips) RETURNS boolean
    LANGUAGE plpgsql IMMUTABLE
    AS $_$
DECLARE
    asked  uuid := coalesce(t.offer_driver, t.driver);
    barred boolean := false;
    broken text;
BEGIN
    -- I8: who is asked or drives has not declined or lost the trip. They may have missed an offer, or been reassigned.
    IF asked = ANY (t.excluded_drivers) THEN
        FOR n IN 1 .. cardinality(t.excluded_drivers) LOOP
            barred := barred OR (t.excluded_drivers[n] = asked AND coalesce(t.excluded_reasons[n], '') NOT IN ('TIMED_OUT', 'WITHDRAWN', 'REASSIGNED'));
        END LOOP;
    END IF;
    broken := CASE
        WHEN NOT (
            num_nulls(t.arrived_at, t.no_show_from) IN (0, 2)
            AND (t.state = 'CANCELLED' OR (t.arrived_at IS NOT NULL) = (t.state IN ('ARRIVED', 'IN_PROGRESS', 'COMPLETED')))
        ) THEN 'trips_arrived_once_there'
        WHEN NOT (
            t.cancelled_by IN ('RIDER_CHANGED_MIND', 'RIDER_WAITED_TOO_LONG', 'PAYMENT_DECLINED', 'RIDER_BUSY', 'NOT_CALLED', 'NO_SHOW', 'OPERATOR')
        ) THEN 'trips_cancelled_by_is_known'
        WHEN NOT (
            (t.state = 'CANCELLED') = (t.cancelled_by IS NOT NULL)
            -- An operator may have completed it, too.
            AND (t.state = 'COMPLETED' OR (t.cancelled_by IS NOT DISTINCT FROM 'OPERATOR') = (t.cancel_operator IS NOT NULL))
            AND num_nulls(t.cancel_operator, t.cancel_note) IN (0, 2)
        ) THEN 'trips_cancelled_by_someone'
        -- A ride costs its fare and the waiting, a cancellation the fee of the quote or nothing, no driver nothing. (What a
        -- driver is owed of a ride may be more than it costs: that is pricing's affair. Of a fee it is a part.)
        WHEN NOT (CASE t.state
            WHEN 'COMPLETED' THEN t.charge_minor = coalesce(t.metered_minor, t.fare_minor + t.waiting_fee_minor) + t.extras_minor + t.rounding_minor
                 AND CASE WHEN t.metered_minor IS NULL THEN t.driver_due_minor >= t.driver_pay_minor + t.extras_minor
                          ELSE t.driver_due_minor - t.extras_minor BETWEEN 0 AND t.metered_minor END
            WHEN 'CANCELLED' THEN t.charge_minor IN (0, t.cancellation_minor) AND t.driver_due_minor <= t.charge_minor
                 AND (t.charge_minor = 0 OR t.cancelled_by IN ('RIDER_CHANGED_MIND', 'RIDER_WAITED_TOO_LONG', 'NO_SHOW'))
            WHEN 'EXPIRED' THEN t.charge_minor = 0 AND t.driver_due_minor = 0
            ELSE true END
        ) THEN 'trips_charge_follows_the_end'
        WHEN NOT (
            t.driver IS NULL OR NOT barred
        ) THEN 'trips_driver_is_not_excluded'
        WHEN NOT (
            num_nulls(t.driver, t.accepted_epoch, t.accepted_at, t.stalls_at, t.exchange_until) IN (0, 5)
            AND (t.state = 'CANCELLED' OR (t.driver IS NOT NULL) = (t.state IN ('EN_ROUTE', 'ARRIVED', 'IN_PROGRESS', 'COMPLETED')))
        ) THEN 'trips_driver_once_accepted'
        WHEN NOT (
            (t.ended_at IS NOT NULL) = (t.state IN ('COMPLETED', 'CANCELLED', 'EXPIRED'))
            AND num_nulls(t.ended_at, t.charge_minor, t.driver_due_minor) IN (0, 3)
        ) THEN 'trips_ended_iff_terminal'
        WHEN NOT (
            cardinality(t.excluded_drivers) = cardinality(t.excluded_epochs)
            AND cardinality(t.excluded_drivers) = cardinality(t.excluded_reasons)
        ) THEN 'trips_exclusions_are_one_list'
        WHEN NOT (
            least(t.fare_minor, t.driver_pay_minor, t.tax_minor, t.cancellation_minor, t.waiting_fee_minor, t.charge_minor,
                  t.driver_due_minor) >= 0
        ) THEN 'trips_money_is_not_negative'
        WHEN NOT (
            t.offer_driver IS NULL OR NOT barred
        ) THEN 'trips_no_offer_to_excluded'
        WHEN NOT (
            (t.state = 'OFFERED') = (t.offer_driver IS NOT NULL)
            AND num_nulls(t.offer_driver, t.offer_expires_at, t.offer_eta_s, t.offer_distance_m) IN (0, 4)
        ) THEN 'trips_offer_iff_offered'
        WHEN NOT (
            t.payment_method IN ('CARD', 'CASH', 'TERMINAL', 'ACCOUNT')
        ) THEN 'trips_payment_method_is_known'
        WHEN NOT (
            (t.state <> 'SCHEDULED' OR t.activates_at IS NOT NULL)
            AND (t.activates_at IS NULL OR t.activates_at <= t.pickup_time OR t.waits_for_call) IS TRUE
            AND (NOT t.waits_for_call OR t.state IN ('SCHEDULED', 'CANCELLED'))
        ) THEN 'trips_scheduled_for_a_time'
        WHEN NOT (
            num_nulls(t.promised_driver, t.promised_at) IN (0, 2) AND (t.promised_driver IS NOT NULL OR NOT t.promise_confirmed)
        ) THEN 'trips_promise_of_a_driver'
        WHEN NOT (
            num_nulls(t.meter_hold_minor, t.meter_limit_minor, t.meter_tax_bp) IN (0, 3)
            AND num_nulls(t.metered_minor, t.metered_tax_minor) IN (0, 2)
            AND (t.metered_minor IS NOT NULL) = (t.state = 'COMPLETED' AND t.meter_hold_minor IS NOT NULL)
            AND (t.metered_minor IS NULL OR t.metered_tax_minor BETWEEN 0 AND t.metered_minor)
        ) THEN 'trips_metered_at_the_end'
        WHEN NOT (
            (t.extras_minor = 0 OR (t.extras_minor > 0 AND t.state = 'COMPLETED' AND t.extras IS NOT NULL))
            AND (t.rounding_minor = 0 OR (t.state = 'COMPLETED' AND t.payment_method = 'CASH'))
        ) THEN 'trips_additions_at_the_end'
        WHEN NOT (
            (t.payment_method = 'ACCOUNT') = (t.billing IS NOT NULL)
        ) THEN 'trips_billed_iff_on_account'
        WHEN NOT (
            t.start_code ~ '^[0-9]{4}$'
        ) THEN 'trips_start_code_is_four_digits'
        WHEN NOT (
            num_nulls(t.started_at, t.waiting_fee_minor) IN (0, 2)
            AND (t.state = 'CANCELLED' OR (t.started_at IS NOT NULL) = (t.state IN ('IN_PROGRESS', 'COMPLETED')))
        ) THEN 'trips_started_once_in_the_car'
        WHEN NOT (
            t.state IN ('SCHEDULED', 'REQUESTED', 'OFFERED', 'EN_ROUTE', 'ARRIVED', 'IN_PROGRESS')
            OR t.state IN ('COMPLETED', 'CANCELLED', 'EXPIRED')
        ) THEN 'trips_state_is_known'
        WHEN NOT (
            t.version >= 1
        ) THEN 'trips_version_is_positive'
    END;
    IF broken IS NOT NULL THEN
        PERFORM refuse(broken, format('trip %s in state %s breaks %s', t.id, t.state, broken));
    END IF;
    RETURN true;
END $_$;
