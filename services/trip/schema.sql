-- The schema after all migrations, without rights and dated partitions. The outbox and the inbox
-- are in libs/bus/migrations. This file is generated: `./dev test schemas` updates it.

CREATE FUNCTION public.create_trip_month(begins timestamp with time zone) RETURNS void
    LANGUAGE plpgsql
    SET "TimeZone" TO 'UTC'
    AS $_$
DECLARE
    month text := to_char(begins, 'YYYY_MM');
    model record;
BEGIN
    -- The planner leaves a month out of a query that its constraints contradict.
    EXECUTE format($sql$
        CREATE TABLE %1$I (
            CONSTRAINT trips_of_the_month CHECK (created_at >= %3$L AND created_at < %4$L),
            CONSTRAINT trips_have_ended CHECK (state IN ('COMPLETED', 'CANCELLED', 'EXPIRED') AND due_at IS NULL AND engaged_driver IS NULL)
        ) INHERITS (trips);
        CREATE TRIGGER take_originals AFTER INSERT ON %1$I REFERENCING NEW TABLE AS copies EXECUTE FUNCTION take_originals(trips, id);
        CREATE TRIGGER guard_erasure BEFORE UPDATE ON %1$I FOR EACH ROW EXECUTE FUNCTION guard_trip_erasure();
        CREATE TRIGGER guard_sound AFTER UPDATE ON %1$I FOR EACH ROW EXECUTE FUNCTION guard_trip_sound();
        CREATE TRIGGER guard_delete BEFORE DELETE ON %1$I FOR EACH ROW EXECUTE FUNCTION guard_kept();
        CREATE TRIGGER guard_truncate BEFORE TRUNCATE ON %1$I EXECUTE FUNCTION guard_kept();

        CREATE TABLE %2$I () INHERITS (trip_events);
        CREATE TRIGGER take_originals AFTER INSERT ON %2$I REFERENCING NEW TABLE AS copies EXECUTE FUNCTION take_originals(trip_events, trip);
        CREATE TRIGGER guard_kept BEFORE UPDATE OR DELETE ON %2$I FOR EACH ROW EXECUTE FUNCTION guard_event_kept();
    $sql$, 'trips_' || month, 'trip_events_' || month, begins, begins + interval '1 month');
    -- Planning a query locks every index of every month, so those that only open trips need are left out.
    FOR model IN SELECT indrelid::regclass AS parent, pg_get_indexdef(indexrelid) AS definition FROM pg_index
                 WHERE indrelid IN ('trips'::regclass, 'trip_events'::regclass) AND indisvalid
                   AND indexrelid::regclass::text NOT IN ('trips_booked_by_rider', 'trips_booked_in_city', 'trips_booking_due', 'trips_due',
                       'trips_of_series', 'trips_one_alive_per_rider', 'trips_promised', 'trips_quote_once') LOOP
        EXECUTE regexp_replace(model.definition, 'INDEX \S+ ON \S+', format('INDEX ON %I', model.parent || '_' || month));
    END LOOP;
    INSERT INTO trip_months (month) VALUES (month);
END $_$;

CREATE FUNCTION public.guard_answer() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF TG_OP = 'DELETE' OR num_nonnulls(OLD.trip, OLD.refusal) > 0
       OR (NEW.request_id, NEW.body_hash, NEW.asked_at) <> (OLD.request_id, OLD.body_hash, OLD.asked_at) THEN
        PERFORM refuse('requests_answer_is_kept', format('%s of an answer', TG_OP));
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.guard_event_happened() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    its  text := concat('event ', NEW.trip, ' ', NEW.version, ' ', NEW.kind, ';');
    owed text := current_setting('hexcab.owed', true);
BEGIN
    IF position(its IN coalesce(owed, '')) = 0 THEN
        PERFORM refuse('trip_events_happened', format('trip %s has not just come to version %s by %s', NEW.trip, NEW.version, NEW.kind));
    END IF;
    owed := set_config('hexcab.owed', replace(owed, its, concat('outbox ', NEW.event, ' trips/', NEW.trip, ';')), true);
    RETURN NEW;
END $$;

CREATE FUNCTION public.guard_event_kept() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF TG_OP = 'UPDATE' THEN
        IF to_jsonb(NEW) - 'payload' = to_jsonb(OLD) - 'payload'
           AND EXISTS (SELECT FROM trips WHERE id = OLD.trip AND ended_at IS NOT NULL) THEN
            RETURN NEW;
        END IF;
    END IF;
    PERFORM refuse('trip_events_are_kept', format('%s of trip_events', TG_OP));
    RETURN NULL;
END $$;

CREATE FUNCTION public.guard_inbox_memory() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO '$user', 'public'
    AS $$
BEGIN
    IF get_byte(uuid_send(NEW.event_id), 6) >> 4 = 7
       AND NEW.event_id < (SELECT kept_from FROM bus_tables WHERE name = 'inbox')
       AND NOT EXISTS (SELECT FROM inbox_rest WHERE consumer = NEW.consumer AND event_id = NEW.event_id) THEN
        RAISE EXCEPTION 'event % is older than the inbox remembers: whether it had its effect is not known', NEW.event_id
            USING ERRCODE = 'check_violation', CONSTRAINT = 'inbox_remembers';
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.guard_inbox_version() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NEW.version <= OLD.version THEN
        RAISE EXCEPTION '% has seen % at version %, not at %', OLD.consumer, OLD.subject, OLD.version, NEW.version
            USING ERRCODE = 'check_violation', CONSTRAINT = 'inbox_versions_grow';
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.guard_kept() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM refuse(TG_TABLE_NAME || '_are_kept', format('%s of %s', TG_OP, TG_TABLE_NAME));
    RETURN NULL;
END $$;

CREATE FUNCTION public.guard_start_code_attempts() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF (TG_OP = 'INSERT' AND NEW.wrong <> 1) OR (TG_OP = 'UPDATE' AND (NEW.trip, NEW.wrong) IS DISTINCT FROM (OLD.trip, OLD.wrong + 1)) THEN
        PERFORM refuse('start_code_attempts_step_by_one', format('%s wrong codes', NEW.wrong));
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.guard_trip_block() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    newcomer uuid := CASE NEW.last_event
        WHEN 'OfferMade' THEN NEW.offer_driver
        WHEN 'TripPromised' THEN NEW.promised_driver
        ELSE NEW.driver END;
BEGIN
    IF EXISTS (SELECT FROM blocks WHERE rider = NEW.rider AND driver = newcomer) THEN
        PERFORM refuse('trips_never_with_a_blocked_driver', 'the rider and the driver must not meet');
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.guard_trip_erasure() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    erasable text[] := '{pickup_lat_e7,pickup_lon_e7,dropoff_lat_e7,dropoff_lon_e7,cancel_note,billing,journey,places,passenger,needs,note,due_at,engaged_driver}';
    places   integer[] := ARRAY[NEW.pickup_lat_e7, NEW.pickup_lon_e7, NEW.dropoff_lat_e7, NEW.dropoff_lon_e7];
    before   integer[] := ARRAY[OLD.pickup_lat_e7, OLD.pickup_lon_e7, OLD.dropoff_lat_e7, OLD.dropoff_lon_e7];
BEGIN
    -- A place is rounded to a tenth of a degree.
    IF to_jsonb(NEW) - erasable <> to_jsonb(OLD) - erasable
       OR (NEW.cancel_note IS DISTINCT FROM OLD.cancel_note AND NEW.cancel_note IS DISTINCT FROM '')
       OR (NEW.note IS DISTINCT FROM OLD.note AND NEW.note IS DISTINCT FROM '')
       OR (NEW.needs <> OLD.needs AND NEW.needs <> '{}')
       OR (NEW.passenger IS DISTINCT FROM OLD.passenger AND NEW.passenger IS NOT NULL)
       OR (NEW.places IS DISTINCT FROM OLD.places AND NEW.places IS NOT NULL)
       OR (NEW.journey IS DISTINCT FROM OLD.journey AND NEW.journey IS DISTINCT FROM OLD.journey - 'stops')
       OR (NEW.billing IS DISTINCT FROM OLD.billing AND NEW.billing IS DISTINCT FROM OLD.billing - 'cost_centre' - 'fields')
       OR EXISTS (SELECT FROM unnest(places, before) AS place (now, before)
                  WHERE place.now <> place.before AND (place.now % 1000000 <> 0 OR abs(place.now - place.before) > 500000)) THEN
        PERFORM refuse('trips_erasure_only_removes', format('trip %s has ended', OLD.id));
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.guard_trip_exists() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM FROM ONLY trips WHERE id = NEW.trip;
    IF NOT FOUND THEN
        PERFORM FROM trips WHERE id = NEW.trip;
    END IF;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'there is no trip %', NEW.trip USING ERRCODE = 'foreign_key_violation', CONSTRAINT = TG_NAME;
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.guard_trip_insert() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NEW.version <> 1 OR NEW.epoch <> 0 OR cardinality(NEW.excluded_drivers) <> 0 OR NEW.changes_hands THEN
        PERFORM refuse('trips_version_steps_by_one', 'a new trip has version 1 and no offers');
    END IF;
    IF (trip_edges() ? concat_ws('-', '', NEW.last_event, '', NEW.state)) IS NOT TRUE THEN
        PERFORM refuse('trips_transition_is_known', format('no trip begins %s by %s', NEW.state, NEW.last_event));
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.guard_trip_order() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NEW.last_event = 'TripMoved' THEN
        -- What follows from the new quote may differ.
        OLD.quote := NEW.quote;
        OLD.fare_minor := NEW.fare_minor;
        OLD.driver_pay_minor := NEW.driver_pay_minor;
        OLD.tax_minor := NEW.tax_minor; OLD.tax_bp := NEW.tax_bp;
        OLD.cancellation_minor := NEW.cancellation_minor;
        OLD.taxed_fees := NEW.taxed_fees;
        OLD.duration_s := NEW.duration_s;
        OLD.distance_m := NEW.distance_m;
        OLD.pickup_time := NEW.pickup_time;
        OLD.activates_at := NEW.activates_at;
        OLD.waiting_free_s := NEW.waiting_free_s;
        OLD.waiting_paid_after_s := NEW.waiting_paid_after_s;
        OLD.waiting_minute_minor := NEW.waiting_minute_minor;
        OLD.meter_hold_minor := NEW.meter_hold_minor;
        OLD.meter_limit_minor := NEW.meter_limit_minor;
        OLD.meter_tax_bp := NEW.meter_tax_bp;
    END IF;
    IF NEW.last_event = 'TripMoved' THEN
        OLD.meter_by_way := NEW.meter_by_way;
    ELSIF NEW.last_event = 'DestinationChanged' THEN
        -- The destination may differ, and what follows from its quote.
        OLD.quote := NEW.quote;
        OLD.dropoff_lat_e7 := NEW.dropoff_lat_e7;
        OLD.dropoff_lon_e7 := NEW.dropoff_lon_e7;
        OLD.journey := NEW.journey;
        OLD.places := NEW.places;
        OLD.fare_minor := NEW.fare_minor;
        OLD.driver_pay_minor := NEW.driver_pay_minor;
        OLD.tax_minor := NEW.tax_minor; OLD.tax_bp := NEW.tax_bp;
        OLD.duration_s := NEW.duration_s;
        OLD.distance_m := NEW.distance_m;
        OLD.meter_hold_minor := NEW.meter_hold_minor;
        OLD.meter_limit_minor := NEW.meter_limit_minor;
        OLD.meter_tax_bp := NEW.meter_tax_bp;
        OLD.meter_by_way := NEW.meter_by_way;
    ELSIF NEW.last_event = 'TripActivated' AND NEW.pickup_time = NEW.updated_at AND NEW.activates_at = NEW.updated_at THEN
        -- The passenger has called, and this is the pickup time.
        OLD.pickup_time := NEW.pickup_time;
        OLD.activates_at := NEW.activates_at;
        OLD.waits_for_call := false;
    ELSIF NEW.last_event = 'PaymentMethodChanged' AND (OLD.payment_unconfirmed OR OLD.course ? 'card_edit') AND NEW.payment_method IN ('CASH', 'TERMINAL') THEN
        -- The card has no hold, so the rider cannot pay twice.
        OLD.payment_method := NEW.payment_method;
        OLD.card := NULL;
    ELSIF NEW.last_event = 'TripEdited' AND NEW.quote = OLD.quote THEN
        -- Without a quote, nothing changes that the price depends on.
        OLD.note := NEW.note;
        OLD.passenger := NEW.passenger;
        OLD.places := NEW.places;
        OLD.waits_for_call := NEW.waits_for_call;
        OLD.activates_at := NEW.activates_at;
        OLD.payment_method := NEW.payment_method;
        OLD.card := NEW.card;
        IF NEW.billing -> 'customer' = OLD.billing -> 'customer' THEN
            OLD.billing := NEW.billing;
        END IF;
    ELSIF NEW.last_event = 'TripEdited' THEN
        IF (NEW.id, NEW.rider, NEW.city, NEW.currency, NEW.start_code, NEW.booked_by, NEW.series, NEW.is_street_ride, NEW.created_at)
           IS NOT DISTINCT FROM
           (OLD.id, OLD.rider, OLD.city, OLD.currency, OLD.start_code, OLD.booked_by, OLD.series, OLD.is_street_ride, OLD.created_at) THEN
            RETURN NEW;
        END IF;
    ELSIF NEW.last_event = 'TripOverdue' THEN
        OLD.waits_for_call := true;
        OLD.pickup_time := coalesce(OLD.pickup_time, OLD.created_at);
        OLD.activates_at := NEW.activates_at;
    ELSIF NEW.last_event = 'TripCancelled' AND NEW.tax_bp IS DISTINCT FROM OLD.tax_bp
            AND NEW.tax_minor <= NEW.fare_minor THEN
        OLD.tax_minor := NEW.tax_minor; OLD.tax_bp := NEW.tax_bp;
    ELSIF NEW.last_event = 'TripCompleted' THEN
        -- The tax rate can depend on the driven distance.
        OLD.meter_tax_bp := NEW.meter_tax_bp;
        -- An operator enters the fare, and how the ride was paid.
        IF NEW.cancel_operator IS NOT NULL THEN
            OLD.fare_minor := NEW.fare_minor;
            OLD.driver_pay_minor := NEW.driver_pay_minor;
            OLD.tax_minor := NEW.tax_minor;
            OLD.waits_for_call := false;
            OLD.activates_at := NEW.activates_at;
            IF NEW.payment_method IN ('CASH', 'TERMINAL') THEN
                OLD.payment_method := NEW.payment_method;
                OLD.card := NULL;
            END IF;
        END IF;
        -- The day of the ride can have another rate than the quote.
        IF NEW.tax_bp IS DISTINCT FROM OLD.tax_bp AND NEW.tax_minor <= NEW.fare_minor THEN
            OLD.tax_minor := NEW.tax_minor; OLD.tax_bp := NEW.tax_bp;
        END IF;
        -- In the car, the passenger can still choose between cash and terminal.
        IF 'CARD' NOT IN (OLD.payment_method, NEW.payment_method) THEN
            OLD.payment_method := NEW.payment_method;
        END IF;
    END IF;
    IF (NEW.id, NEW.rider, NEW.city, NEW.product, NEW.pickup_lat_e7, NEW.pickup_lon_e7, NEW.dropoff_lat_e7,
        NEW.dropoff_lon_e7, NEW.quote, NEW.currency, NEW.fare_minor, NEW.driver_pay_minor, NEW.tax_minor,
        NEW.cancellation_minor, NEW.duration_s, NEW.distance_m, NEW.start_code, NEW.pickup_time,
        NEW.activates_at, NEW.payment_method, NEW.card, NEW.note, NEW.booked_by, NEW.taxed_fees, NEW.billing, NEW.tax_bp, NEW.journey, NEW.places, NEW.passenger, NEW.starts_without_code,
        NEW.is_street_ride, NEW.waits_for_call, NEW.meter_by_way, NEW.waiting_paid_after_s, NEW.waiting_minute_minor, NEW.meter_hold_minor, NEW.meter_limit_minor, NEW.meter_tax_bp, NEW.needs, NEW.series, NEW.waiting_free_s, NEW.traceparent, NEW.created_at)
       IS DISTINCT FROM
       (OLD.id, OLD.rider, OLD.city, OLD.product, OLD.pickup_lat_e7, OLD.pickup_lon_e7, OLD.dropoff_lat_e7,
        OLD.dropoff_lon_e7, OLD.quote, OLD.currency, OLD.fare_minor, OLD.driver_pay_minor, OLD.tax_minor,
        OLD.cancellation_minor, OLD.duration_s, OLD.distance_m, OLD.start_code, OLD.pickup_time,
        OLD.activates_at, OLD.payment_method, OLD.card, OLD.note, OLD.booked_by, OLD.taxed_fees, OLD.billing, OLD.tax_bp, OLD.journey, OLD.places, OLD.passenger, OLD.starts_without_code,
        OLD.is_street_ride, OLD.waits_for_call, OLD.meter_by_way, OLD.waiting_paid_after_s, OLD.waiting_minute_minor, OLD.meter_hold_minor, OLD.meter_limit_minor, OLD.meter_tax_bp, OLD.needs, OLD.series, OLD.waiting_free_s, OLD.traceparent, OLD.created_at) THEN
        PERFORM refuse('trips_order_is_fixed', 'what was ordered does not change');
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.guard_trip_sound() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM trip_is_sound(NEW);
    RETURN NULL;
END $$;

CREATE FUNCTION public.guard_trip_told() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    owed text := current_setting('hexcab.owed', true);
BEGIN
    IF owed <> '' THEN
        IF position('event ' IN owed) > 0 THEN
            PERFORM refuse('trips_version_has_its_event', format('owed: %s', owed));
        END IF;
        IF position('outbox ' IN owed) > 0 THEN
            PERFORM refuse('trips_change_is_in_the_outbox', format('owed: %s', owed));
        END IF;
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.guard_trip_update() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    asked_in_vain uuid := CASE NEW.last_event WHEN 'TripReleased' THEN OLD.driver
                                              WHEN 'TripExchanged' THEN OLD.driver
                                              WHEN 'OfferDeclined' THEN OLD.offer_driver
                                              WHEN 'OfferExpired' THEN OLD.offer_driver END;
    in_vain_epoch integer := CASE WHEN NEW.last_event IN ('TripReleased', 'TripExchanged') THEN OLD.accepted_epoch ELSE OLD.epoch END;
    in_vain_reason text := NEW.excluded_reasons[cardinality(NEW.excluded_reasons)];
    its_cause text := CASE WHEN asked_in_vain IS NOT NULL THEN in_vain_reason
                           WHEN NEW.last_event = 'TripCancelled' THEN NEW.cancelled_by ELSE '' END;
BEGIN
    -- Letting go for an exchange is no change of the trip yet. (What is generated is not yet there in NEW.)
    IF NEW.changes_hands THEN
        IF OLD.changes_hands OR OLD.state <> 'EN_ROUTE'
           OR to_jsonb(NEW) - '{changes_hands,due_at,engaged_driver}'::text[] <> to_jsonb(OLD) - '{changes_hands,due_at,engaged_driver}'::text[] THEN
            PERFORM refuse('trips_hands_change_on_the_way', 'only a driver on his way lets go, and nothing else happens then');
        END IF;
        RETURN NEW;
    END IF;
    -- I2
    IF NEW.version <> OLD.version + 1 THEN
        PERFORM refuse('trips_version_steps_by_one', format('version %s after %s', NEW.version, OLD.version));
    END IF;
    -- I8: the list of the excluded only grows, and by him who was asked in vain. (First, since its last reason is a cause.)
    IF (asked_in_vain IS NULL AND (NEW.excluded_drivers, NEW.excluded_epochs, NEW.excluded_reasons)
                               <> (OLD.excluded_drivers, OLD.excluded_epochs, OLD.excluded_reasons))
       OR (asked_in_vain IS NOT NULL AND (NEW.excluded_drivers, NEW.excluded_epochs, NEW.excluded_reasons)
            <> (OLD.excluded_drivers || asked_in_vain, OLD.excluded_epochs || in_vain_epoch, OLD.excluded_reasons || in_vain_reason)) THEN
        PERFORM refuse('trips_asked_in_vain_is_excluded', 'who was asked in vain is excluded, and nobody else');
    END IF;
    -- I3
    IF its_cause IS NULL OR (trip_edges() ? concat_ws('-', OLD.state, NEW.last_event, its_cause, NEW.state)) IS NOT TRUE THEN
        PERFORM refuse('trips_transition_is_known',
                       format('%s does not become %s by %s of %s', OLD.state, NEW.state, NEW.last_event, its_cause));
    END IF;
    IF (NEW.fleet IS DISTINCT FROM OLD.fleet) <> (NEW.last_event = 'TripHandedOver') THEN
        PERFORM refuse('trips_fleet_changes_by_handover', 'only a hand-over gives a trip to other cars');
    END IF;
    IF NEW.commissions IS DISTINCT FROM OLD.commissions AND NEW.last_event <> 'TripHandedOver' THEN
        PERFORM refuse('trips_commissions_change_by_handover', 'only a hand-over adds a commission');
    END IF;
    IF NEW.last_event = 'TripExchanged' AND OLD.keeps_driver THEN
        PERFORM refuse('trips_kept_driver_stays', format('driver %s keeps the trip', OLD.driver));
    END IF;
    IF NEW.epoch <> OLD.epoch + (NEW.last_event IN ('OfferMade', 'TripExchanged'))::integer THEN
        PERFORM refuse('trips_epoch_counts_offers', format('epoch %s after %s by %s', NEW.epoch, OLD.epoch, NEW.last_event));
    END IF;
    -- I4
    IF NEW.last_event = 'OfferAccepted' AND (NEW.driver <> OLD.offer_driver OR NEW.accepted_epoch <> OLD.epoch) THEN
        PERFORM refuse('trips_acceptance_of_the_open_offer', format('offer %s is not the open one', NEW.accepted_epoch));
    END IF;
    IF NEW.last_event = 'OfferAccepted' AND NEW.accepted_at > OLD.offer_expires_at + interval '1 second' THEN
        PERFORM refuse('trips_acceptance_in_time', 'the deadline has passed');
    END IF;
    -- An exchange is an epoch of its own, and comes while the pickup is far enough ahead of the driver it takes the trip from.
    IF NEW.last_event = 'TripExchanged' AND (NEW.accepted_epoch, NEW.accepted_at) IS DISTINCT FROM (NEW.epoch, NEW.updated_at) THEN
        PERFORM refuse('trips_exchange_is_an_epoch', format('an exchange of epoch %s at %s', NEW.accepted_epoch, NEW.accepted_at));
    END IF;
    IF NEW.last_event = 'TripExchanged' AND NEW.updated_at > OLD.exchange_until THEN
        PERFORM refuse('trips_exchanged_before_the_pickup', format('no exchange after %s', OLD.exchange_until));
    END IF;
    -- I4, I9: nobody's time is over before it is.
    IF (NEW.last_event IN ('TripActivated', 'TripExpired', 'OfferExpired') OR its_cause IN ('STALLED', 'NOT_CALLED'))
       -- A driver who does not set out loses the trip sooner, but not in the first two minutes.
       AND NOT (OLD.state = 'EN_ROUTE' AND NEW.updated_at > OLD.accepted_at + interval '2 minutes')
       -- A call begins the search at any time.
       AND NOT (NEW.last_event = 'TripActivated' AND NEW.pickup_time = NEW.updated_at AND NEW.activates_at = NEW.updated_at)
       AND NEW.updated_at <= OLD.due_at AND its_cause <> 'WITHDRAWN'
       AND (OLD.state <> 'SCHEDULED' OR OLD.promised_driver IS NULL OR NEW.updated_at <= OLD.activates_at - interval '5 minutes') THEN
        PERFORM refuse('trips_deadline_has_passed', format('%s at %s, due after %s', NEW.last_event, NEW.updated_at, OLD.due_at));
    END IF;
    IF its_cause = 'NO_SHOW' AND NEW.updated_at < OLD.no_show_from THEN
        PERFORM refuse('trips_no_show_after_waiting', format('the driver waits until %s', OLD.no_show_from));
    END IF;
    -- The driver stays the one who accepted. Their deadline changes with the state and not otherwise.
    IF ((NEW.driver, NEW.accepted_epoch, NEW.accepted_at, NEW.exchange_until) IS DISTINCT FROM
        (OLD.driver, OLD.accepted_epoch, OLD.accepted_at, OLD.exchange_until)
        OR (NEW.stalls_at IS DISTINCT FROM OLD.stalls_at AND NEW.last_event NOT IN ('DriverArrived', 'TripStarted', 'DestinationChanged', 'TripDoubted')))
       -- These events can take the trip from its driver or move their deadline, but never give it to another one.
       AND NOT (NEW.last_event IN ('TripEdited', 'TripOverdue')
                AND (NEW.driver IS NULL OR (NEW.driver, NEW.accepted_epoch, NEW.accepted_at) = (OLD.driver, OLD.accepted_epoch, OLD.accepted_at)))
       -- An operator says who has driven. The start code gives the trip back to a driver who has lost it.
       AND NOT (NEW.last_event = 'TripCompleted' AND NEW.cancel_operator IS NOT NULL)
       AND NOT (NEW.last_event = 'TripStarted' AND OLD.driver IS NULL
                AND (NEW.driver = ANY (OLD.excluded_drivers) OR OLD.course @> jsonb_build_object('unassigned_driver', NEW.driver)) IS TRUE)
       AND NEW.last_event NOT IN ('OfferAccepted', 'TripReleased', 'TripExchanged') THEN
        PERFORM refuse('trips_driver_is_who_accepted', 'the driver changed without an acceptance');
    END IF;
    -- I8: an exchange does not ask. Who missed an offer is not given the trip by one.
    IF NEW.last_event = 'TripExchanged' AND NEW.driver = ANY (OLD.excluded_drivers) THEN
        PERFORM refuse('trips_no_exchange_to_excluded', format('driver %s was asked in vain', NEW.driver));
    END IF;
    -- Guessing the rider's code ends after some tries. (Kept in 0002; the service reads it, too, but may have decided on
    -- what it remembered.)
    IF NEW.last_event = 'TripStarted' AND NEW.started_by IS NULL AND NOT (OLD.starts_without_code AND OLD.state = 'ARRIVED') THEN
        IF EXISTS (SELECT FROM start_code_attempts WHERE trip = NEW.id AND wrong >= 10) THEN
            PERFORM refuse('trips_start_is_not_locked', 'too many wrong codes were tried');
        END IF;
    END IF;
    -- What waiting costs is settled at the start.
    IF NEW.waiting_fee_minor IS DISTINCT FROM OLD.waiting_fee_minor AND NEW.last_event NOT IN ('TripStarted', 'StopLeft')
       AND NOT (NEW.last_event = 'TripCompleted' AND NEW.cancel_operator IS NOT NULL) THEN
        PERFORM refuse('trips_waiting_fee_of_the_start', 'the waiting fee changed after the start');
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.move_ended_trips(ended_before timestamp with time zone, at_most integer) RETURNS integer
    LANGUAGE plpgsql
    SET "TimeZone" TO 'UTC'
    SET lock_timeout TO '100ms'
    AS $_$
DECLARE
    after   timestamptz := (SELECT created_after FROM trip_months_start);
    begins  timestamptz;
    suffix  text;
    created timestamptz;
    ids     uuid[];
    columns text;
BEGIN
    -- Another replica is doing the same.
    IF NOT pg_try_advisory_xact_lock('trip_months'::regclass::integer, 0) THEN
        RETURN 0;
    END IF;
    SELECT date_trunc('month', created_at) INTO begins FROM ONLY trips
        WHERE created_at > after AND created_at < ended_before AND ended_at < ended_before ORDER BY created_at LIMIT 1;
    IF NOT FOUND THEN
        RETURN 0;
    END IF;
    suffix := to_char(begins, 'YYYY_MM');
    SELECT create_time INTO created FROM trip_months WHERE month = suffix;
    IF NOT FOUND THEN
        PERFORM create_trip_month(begins);
        RETURN 0;
    END IF;
    -- A query that was planned just before the tables existed would miss a trip that moves before it takes its snapshot.
    IF created > clock_timestamp() - interval '30 seconds' THEN
        RETURN 0;
    END IF;

    ids := ARRAY(SELECT id FROM ONLY trips
                 WHERE created_at > after AND created_at >= begins AND created_at < least(ended_before, begins + interval '1 month')
                   AND ended_at < ended_before
                 ORDER BY created_at LIMIT at_most FOR UPDATE SKIP LOCKED);
    SELECT string_agg(quote_ident(attname), ', ') INTO columns FROM pg_attribute
        WHERE attrelid = 'trips'::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = '';
    EXECUTE format('INSERT INTO %1$I (%2$s) SELECT %2$s FROM ONLY trips WHERE id = ANY ($1)', 'trips_' || suffix, columns) USING ids;
    EXECUTE format('INSERT INTO %I SELECT * FROM ONLY trip_events WHERE trip = ANY ($1)', 'trip_events_' || suffix) USING ids;
    RETURN cardinality(ids);
END $_$;

CREATE FUNCTION public.note_change() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    what text := CASE WHEN NEW.changes_hands THEN concat(NEW.version + 1, ' TripExchanged') ELSE concat(NEW.version, ' ', NEW.last_event) END;
    owed text := set_config('hexcab.owed', concat(current_setting('hexcab.owed', true), 'event ', NEW.id, ' ', what, ';'), true);
BEGIN
    RETURN NEW;
END $$;

CREATE FUNCTION public.note_told() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
DECLARE
    owed text := current_setting('hexcab.owed', true);
BEGIN
    IF owed <> '' THEN
        owed := set_config('hexcab.owed', replace(owed, concat('outbox ', NEW.event_id, ' ', NEW.subject, ';'), ''), true);
    END IF;
    RETURN NEW;
END $$;

CREATE FUNCTION public.note_trip_fleets() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF NEW.fleet IS NOT NULL THEN
        INSERT INTO trip_fleets VALUES (NEW.id, NEW.fleet, NEW.created_at, false)
        ON CONFLICT (trip, fleet) DO UPDATE SET by_driver = false;
    END IF;
    IF TG_OP = 'INSERT' THEN
        RETURN NULL;
    END IF;
    IF NEW.driver IS DISTINCT FROM OLD.driver THEN
        -- The former driver can have moved to another fleet since they accepted.
        IF OLD.driver IS NOT NULL THEN
            DELETE FROM trip_fleets WHERE trip = NEW.id AND by_driver;
            UPDATE trip_fleets SET drives = false WHERE trip = NEW.id AND drives;
        END IF;
        INSERT INTO trip_fleets SELECT NEW.id, d.fleet, NEW.created_at, true, true FROM driver_fleets d WHERE d.driver = NEW.driver
        ON CONFLICT (trip, fleet) DO UPDATE SET drives = true;
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.note_trip_keys() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    IF TG_OP = 'INSERT' THEN
        INSERT INTO trip_keys VALUES (NEW.id, NEW.quote);
    ELSE
        -- A trip that is older than the table has no row yet.
        INSERT INTO trip_keys VALUES (OLD.id, OLD.quote) ON CONFLICT (id) DO NOTHING;
        INSERT INTO trip_keys VALUES (gen_random_uuid(), NEW.quote);
    END IF;
    RETURN NULL;
END $$;

CREATE FUNCTION public.refuse(guard text, said text) RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    RAISE EXCEPTION '%', said USING ERRCODE = 'check_violation', CONSTRAINT = guard;
END $$;

CREATE FUNCTION public.take_originals() RETURNS trigger
    LANGUAGE plpgsql
    AS $_$
DECLARE
    taken bigint;
BEGIN
    -- With IS TRUE, the planner cannot choose to join by the whole row, for which it would read the whole table.
    EXECUTE format('DELETE FROM ONLY %1$I original USING copies WHERE original.%2$I = copies.%2$I AND (original = copies) IS TRUE',
                   TG_ARGV[0], TG_ARGV[1]);
    GET DIAGNOSTICS taken = ROW_COUNT;
    IF taken <> (SELECT count(*) FROM copies) THEN
        PERFORM refuse('months_take_originals', format('a new row of %s is not a row of %s', TG_TABLE_NAME, TG_ARGV[0]));
    END IF;
    IF TG_ARGV[0] = 'trips' THEN
        INSERT INTO trip_keys SELECT id, quote FROM copies ON CONFLICT (id) DO NOTHING;
    END IF;
    RETURN NULL;
END $_$;

CREATE FUNCTION public.trip_booking_due_at(activates_at timestamp with time zone, reminded boolean, promised_driver uuid, promise_confirmed boolean) RETURNS timestamp with time zone
    LANGUAGE plpgsql IMMUTABLE
    AS $$
BEGIN
    RETURN CASE WHEN NOT reminded THEN activates_at - interval '40 minutes'
                WHEN promised_driver IS NULL THEN NULL
                WHEN NOT promise_confirmed THEN activates_at - interval '20 minutes'
                ELSE activates_at - interval '5 minutes'
        END;
END $$;

CREATE FUNCTION public.trip_due_at(state text, activates_at timestamp with time zone, request_expires_at timestamp with time zone, offer_expires_at timestamp with time zone, stalls_at timestamp with time zone) RETURNS timestamp with time zone
    LANGUAGE plpgsql IMMUTABLE
    AS $$
BEGIN
    RETURN CASE state
            WHEN 'SCHEDULED' THEN activates_at
            WHEN 'REQUESTED' THEN request_expires_at
            WHEN 'OFFERED' THEN offer_expires_at + interval '1 second'
            WHEN 'EN_ROUTE' THEN stalls_at
            WHEN 'ARRIVED' THEN stalls_at
            WHEN 'IN_PROGRESS' THEN stalls_at
        END;
END $$;

CREATE FUNCTION public.trip_edges() RETURNS jsonb
    LANGUAGE plpgsql IMMUTABLE
    AS $$
BEGIN
    RETURN (SELECT jsonb_object_agg(concat_ws('-', from_state, event, cause, to_state), true) FROM trip_transitions);
END $$;

CREATE FUNCTION public.trip_engaged_driver(state text, offer_driver uuid, driver uuid, changes_hands boolean) RETURNS uuid
    LANGUAGE plpgsql IMMUTABLE
    AS $$
BEGIN
    RETURN CASE WHEN changes_hands THEN NULL
                WHEN state = 'OFFERED' THEN offer_driver
                WHEN state IN ('EN_ROUTE', 'ARRIVED', 'IN_PROGRESS') THEN driver
        END;
END $$;

CREATE TABLE public.trips (
    id uuid NOT NULL,
    version bigint NOT NULL,
    epoch integer NOT NULL,
    state text NOT NULL,
    last_event text NOT NULL,
    rider uuid NOT NULL,
    city text NOT NULL,
    product text NOT NULL,
    pickup_lat_e7 integer NOT NULL,
    pickup_lon_e7 integer NOT NULL,
    dropoff_lat_e7 integer NOT NULL,
    dropoff_lon_e7 integer NOT NULL,
    quote uuid NOT NULL,
    currency text NOT NULL,
    fare_minor bigint NOT NULL,
    driver_pay_minor bigint NOT NULL,
    tax_minor bigint NOT NULL,
    cancellation_minor bigint NOT NULL,
    duration_s integer NOT NULL,
    distance_m integer NOT NULL,
    start_code text NOT NULL,
    pickup_time timestamp with time zone,
    activates_at timestamp with time zone,
    payment_method text NOT NULL,
    traceparent text,
    created_at timestamp with time zone NOT NULL,
    request_expires_at timestamp with time zone NOT NULL,
    offer_driver uuid,
    offer_expires_at timestamp with time zone,
    offer_decision uuid,
    offer_eta_s integer,
    offer_distance_m integer,
    excluded_drivers uuid[] NOT NULL,
    excluded_epochs integer[] NOT NULL,
    excluded_reasons text[] NOT NULL,
    driver uuid,
    accepted_epoch integer,
    accepted_at timestamp with time zone,
    stalls_at timestamp with time zone,
    exchange_until timestamp with time zone,
    changes_hands boolean DEFAULT false NOT NULL,
    arrived_at timestamp with time zone,
    no_show_from timestamp with time zone,
    started_at timestamp with time zone,
    waiting_fee_minor bigint,
    ended_at timestamp with time zone,
    charge_minor bigint,
    driver_due_minor bigint,
    cancelled_by text,
    cancel_operator uuid,
    cancel_note text,
    updated_at timestamp with time zone NOT NULL,
    due_at timestamp with time zone GENERATED ALWAYS AS (public.trip_due_at(state, activates_at, request_expires_at, offer_expires_at, stalls_at)) STORED,
    engaged_driver uuid GENERATED ALWAYS AS (public.trip_engaged_driver(state, offer_driver, driver, changes_hands)) STORED,
    card uuid,
    note text,
    booked_by uuid,
    series uuid,
    waiting_free_s integer,
    promised_driver uuid,
    promised_at timestamp with time zone,
    promise_confirmed boolean DEFAULT false NOT NULL,
    reminded boolean DEFAULT false NOT NULL,
    needs text[] DEFAULT '{}'::text[] NOT NULL,
    meter_hold_minor bigint,
    meter_limit_minor bigint,
    meter_tax_bp integer,
    metered_minor bigint,
    metered_tax_minor bigint,
    fleet text,
    commissions jsonb,
    keeps_driver boolean DEFAULT false NOT NULL,
    waiting_paid_after_s integer,
    waiting_minute_minor bigint,
    journey jsonb,
    places jsonb,
    passenger jsonb,
    starts_without_code boolean DEFAULT false NOT NULL,
    is_street_ride boolean DEFAULT false NOT NULL,
    waits_for_call boolean DEFAULT false NOT NULL,
    meter_by_way boolean DEFAULT false NOT NULL,
    started_by uuid,
    extras jsonb,
    extras_minor bigint DEFAULT 0 NOT NULL,
    rounding_minor bigint DEFAULT 0 NOT NULL,
    held_since timestamp with time zone,
    billing jsonb,
    tax_bp integer,
    taxed_fees boolean,
    evidence jsonb,
    payment_unconfirmed boolean DEFAULT false NOT NULL,
    replaced_by uuid,
    course jsonb
)
WITH (fillfactor='80');

CREATE FUNCTION public.trip_is_sound(t public.trips) RETURNS boolean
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
            t.cancelled_by IN ('RIDER_CHANGED_MIND', 'RIDER_WAITED_TOO_LONG', 'PAYMENT_DECLINED', 'RIDER_BUSY', 'NOT_CALLED', 'UNCONFIRMED', 'NO_SHOW', 'OPERATOR')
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
            t.driver IS NULL OR NOT barred OR (t.started_at = t.accepted_at) IS TRUE OR t.cancel_operator IS NOT NULL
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

CREATE TABLE public._hexcab_bus_migrations (
    version bigint NOT NULL,
    description text NOT NULL,
    installed_on timestamp with time zone DEFAULT now() NOT NULL,
    success boolean NOT NULL,
    checksum bytea NOT NULL,
    execution_time bigint NOT NULL
);

CREATE TABLE public.blocks (
    rider uuid NOT NULL,
    driver uuid NOT NULL,
    blocked_by text NOT NULL,
    trip uuid NOT NULL,
    created_at timestamp with time zone NOT NULL,
    CONSTRAINT blocked_by_is_known CHECK ((blocked_by = ANY (ARRAY['RIDER'::text, 'DRIVER'::text, 'OPERATOR'::text])))
);

CREATE TABLE public.driver_fleets (
    driver uuid NOT NULL,
    fleet text NOT NULL
);

CREATE TABLE public.fair_shares (
    city text NOT NULL,
    saved_at timestamp with time zone NOT NULL,
    drivers uuid[] NOT NULL,
    deficits real[] NOT NULL
);

CREATE TABLE public.handovers (
    id uuid NOT NULL,
    trip uuid NOT NULL,
    from_fleet text,
    to_all boolean NOT NULL,
    to_fleet text,
    commission_bp integer NOT NULL,
    state text NOT NULL,
    offered_at timestamp with time zone NOT NULL,
    handed_at timestamp with time zone,
    CONSTRAINT handovers_accepted_at_a_time CHECK (((state = 'ACCEPTED'::text) = (handed_at IS NOT NULL))),
    CONSTRAINT handovers_accepted_by_one CHECK (((state <> 'ACCEPTED'::text) OR (NOT to_all))),
    CONSTRAINT handovers_commission_is_a_part CHECK (((commission_bp >= 0) AND (commission_bp <= 10000))),
    CONSTRAINT handovers_state_is_known CHECK ((state = ANY (ARRAY['OPEN'::text, 'ACCEPTED'::text, 'ENDED'::text])))
);

CREATE TABLE public.links (
    trip uuid NOT NULL,
    offer_number integer NOT NULL,
    driver uuid,
    key text NOT NULL,
    created_at timestamp with time zone NOT NULL,
    written_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT links_of_an_offer_have_a_driver CHECK (((offer_number > 0) = (driver IS NOT NULL)))
);

CREATE TABLE public.queue_places (
    city text NOT NULL,
    queue text NOT NULL,
    driver uuid NOT NULL,
    joined_at timestamp with time zone NOT NULL,
    seen_at timestamp with time zone NOT NULL,
    ride_at timestamp with time zone
);

CREATE TABLE public.queues_saved (
    city text NOT NULL,
    saved_at timestamp with time zone NOT NULL
);

CREATE TABLE public.requests (
    request_id uuid NOT NULL,
    body_hash bytea NOT NULL,
    asked_at timestamp with time zone NOT NULL,
    trip uuid,
    version bigint,
    refusal text,
    CONSTRAINT requests_body_hash_is_sha256 CHECK ((length(body_hash) = 32)),
    CONSTRAINT requests_one_answer CHECK ((((trip IS NULL) OR (refusal IS NULL)) AND ((trip IS NULL) = (version IS NULL))))
);

CREATE TABLE public.restored_trips (
    trip uuid NOT NULL
);

CREATE TABLE public.rider_locks (
    rider uuid NOT NULL
);

CREATE TABLE public.start_code_attempts (
    trip uuid NOT NULL,
    wrong integer NOT NULL,
    CONSTRAINT start_code_attempts_within_limit CHECK (((wrong >= 1) AND (wrong <= 10)))
);

CREATE TABLE public.text_offer_drivers (
    driver uuid NOT NULL
);

CREATE TABLE public.track_positions (
    trip uuid NOT NULL,
    recorded_ms bigint NOT NULL,
    lat_e7 integer NOT NULL,
    lon_e7 integer NOT NULL,
    accuracy_m integer NOT NULL,
    speed_cm_s integer,
    is_faked boolean NOT NULL,
    saved_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE TABLE public.trip_events (
    trip uuid NOT NULL,
    version bigint NOT NULL,
    kind text NOT NULL,
    occurred_at timestamp with time zone NOT NULL,
    event uuid NOT NULL,
    payload bytea NOT NULL,
    CONSTRAINT trip_events_version_is_positive CHECK ((version >= 1))
);

CREATE TABLE public.trip_fleets (
    trip uuid NOT NULL,
    fleet text NOT NULL,
    created_at timestamp with time zone NOT NULL,
    by_driver boolean NOT NULL,
    drives boolean DEFAULT false NOT NULL
);

CREATE TABLE public.trip_keys (
    id uuid NOT NULL,
    quote uuid NOT NULL
);

CREATE TABLE public.trip_months (
    month text NOT NULL,
    create_time timestamp with time zone DEFAULT clock_timestamp() NOT NULL
);

CREATE TABLE public.trip_months_start (
    one boolean DEFAULT true NOT NULL,
    created_after timestamp with time zone NOT NULL,
    CONSTRAINT trip_months_start_one_check CHECK (one)
);

CREATE TABLE public.trip_objections (
    id uuid NOT NULL,
    trip uuid NOT NULL,
    city text NOT NULL,
    by_driver boolean NOT NULL,
    person uuid NOT NULL,
    reason text NOT NULL,
    currency text NOT NULL,
    charge_minor bigint NOT NULL,
    created_at timestamp with time zone NOT NULL,
    operator uuid,
    answer text,
    amount_minor bigint,
    decided_at timestamp with time zone,
    claim jsonb,
    CONSTRAINT trip_objections_amount_of_a_decision CHECK (((amount_minor IS NULL) OR ((amount_minor > 0) AND (decided_at IS NOT NULL)))),
    CONSTRAINT trip_objections_claimed_while_open CHECK (((claim IS NULL) OR (decided_at IS NULL))),
    CONSTRAINT trip_objections_decided_by_someone CHECK ((num_nulls(operator, answer, decided_at) = ANY (ARRAY[0, 3])))
);

CREATE TABLE public.trip_ratings (
    trip uuid NOT NULL,
    driver uuid NOT NULL,
    stars smallint NOT NULL,
    rated_at timestamp with time zone NOT NULL,
    CONSTRAINT one_to_five_stars CHECK (((stars >= 1) AND (stars <= 5)))
);

CREATE TABLE public.trip_transitions (
    from_state text NOT NULL,
    event text NOT NULL,
    cause text NOT NULL,
    to_state text NOT NULL
);

ALTER TABLE ONLY public._hexcab_bus_migrations
    ADD CONSTRAINT _hexcab_bus_migrations_pkey PRIMARY KEY (version);

ALTER TABLE ONLY public.blocks
    ADD CONSTRAINT blocks_pkey PRIMARY KEY (rider, driver, blocked_by);

ALTER TABLE ONLY public.driver_fleets
    ADD CONSTRAINT driver_fleets_pkey PRIMARY KEY (driver);

ALTER TABLE ONLY public.fair_shares
    ADD CONSTRAINT fair_shares_pkey PRIMARY KEY (city);

ALTER TABLE ONLY public.handovers
    ADD CONSTRAINT handovers_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.links
    ADD CONSTRAINT links_key_once UNIQUE (key);

ALTER TABLE ONLY public.links
    ADD CONSTRAINT links_one_per_offer PRIMARY KEY (trip, offer_number);

ALTER TABLE ONLY public.queue_places
    ADD CONSTRAINT queue_places_pkey PRIMARY KEY (city, driver);

ALTER TABLE ONLY public.queues_saved
    ADD CONSTRAINT queues_saved_pkey PRIMARY KEY (city);

ALTER TABLE ONLY public.requests
    ADD CONSTRAINT requests_pkey PRIMARY KEY (request_id);

ALTER TABLE ONLY public.restored_trips
    ADD CONSTRAINT restored_trips_pkey PRIMARY KEY (trip);

ALTER TABLE ONLY public.rider_locks
    ADD CONSTRAINT rider_locks_pkey PRIMARY KEY (rider);

ALTER TABLE ONLY public.start_code_attempts
    ADD CONSTRAINT start_code_attempts_pkey PRIMARY KEY (trip);

ALTER TABLE ONLY public.text_offer_drivers
    ADD CONSTRAINT text_offer_drivers_pkey PRIMARY KEY (driver);

ALTER TABLE ONLY public.track_positions
    ADD CONSTRAINT track_positions_pkey PRIMARY KEY (trip, recorded_ms);

ALTER TABLE ONLY public.trip_events
    ADD CONSTRAINT trip_events_pkey PRIMARY KEY (trip, version);

ALTER TABLE ONLY public.trip_fleets
    ADD CONSTRAINT trip_fleets_pkey PRIMARY KEY (trip, fleet);

ALTER TABLE ONLY public.trip_keys
    ADD CONSTRAINT trip_keys_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.trip_keys
    ADD CONSTRAINT trip_keys_quote_once UNIQUE (quote);

ALTER TABLE ONLY public.trip_months
    ADD CONSTRAINT trip_months_pkey PRIMARY KEY (month);

ALTER TABLE ONLY public.trip_months_start
    ADD CONSTRAINT trip_months_start_pkey PRIMARY KEY (one);

ALTER TABLE ONLY public.trip_objections
    ADD CONSTRAINT trip_objections_once_each UNIQUE (trip, by_driver);

ALTER TABLE ONLY public.trip_objections
    ADD CONSTRAINT trip_objections_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.trip_ratings
    ADD CONSTRAINT trip_ratings_pkey PRIMARY KEY (trip);

ALTER TABLE ONLY public.trip_transitions
    ADD CONSTRAINT trip_transitions_pkey PRIMARY KEY (from_state, event, cause, to_state);

ALTER TABLE public.trips
    ADD CONSTRAINT trips_are_sound CHECK (public.trip_is_sound(trips.*)) NO INHERIT NOT VALID;

ALTER TABLE ONLY public.trips
    ADD CONSTRAINT trips_pkey PRIMARY KEY (id);

CREATE INDEX blocks_of_driver ON public.blocks USING btree (driver);

CREATE INDEX handovers_by_trip ON public.handovers USING btree (trip);

CREATE INDEX handovers_newest ON public.handovers USING btree (offered_at DESC, id DESC);

CREATE UNIQUE INDEX handovers_one_open_per_trip ON public.handovers USING btree (trip) WHERE (state = 'OPEN'::text);

CREATE INDEX links_by_time ON public.links USING btree (written_at);

CREATE INDEX trip_fleets_newest ON public.trip_fleets USING btree (fleet, created_at DESC, trip DESC);

CREATE INDEX trip_objections_by_city ON public.trip_objections USING btree (city, created_at DESC, id DESC);

CREATE INDEX trip_objections_by_decision ON public.trip_objections USING btree (decided_at);

CREATE INDEX trip_objections_by_person ON public.trip_objections USING btree (person, created_at DESC, id DESC);

CREATE INDEX trip_objections_newest ON public.trip_objections USING btree (created_at DESC, id DESC);

CREATE INDEX trip_objections_open ON public.trip_objections USING btree (created_at DESC, id DESC) WHERE (decided_at IS NULL);

CREATE INDEX trip_ratings_of_driver ON public.trip_ratings USING btree (driver, rated_at DESC);

CREATE INDEX trips_booked_by_rider ON public.trips USING btree (rider, pickup_time, id) WHERE (state = 'SCHEDULED'::text);

CREATE INDEX trips_booked_in_city ON public.trips USING btree (city, pickup_time, id) WHERE (state = 'SCHEDULED'::text);

CREATE INDEX trips_booking_due ON public.trips USING btree (public.trip_booking_due_at(activates_at, reminded, promised_driver, promise_confirmed)) WHERE (state = 'SCHEDULED'::text);

CREATE INDEX trips_by_city ON public.trips USING btree (city, state, created_at DESC, id DESC);

CREATE INDEX trips_by_driver ON public.trips USING btree (driver, created_at DESC, id DESC) WHERE (driver IS NOT NULL);

CREATE INDEX trips_by_rider ON public.trips USING btree (rider, created_at DESC, id DESC);

CREATE INDEX trips_due ON public.trips USING btree (due_at) WHERE (due_at IS NOT NULL);

CREATE INDEX trips_ended ON public.trips USING btree (city, ended_at DESC, id DESC) WHERE (ended_at IS NOT NULL);

CREATE INDEX trips_ended_by_short_id ON public.trips USING btree ("right"((id)::text, 6)) WHERE (ended_at IS NOT NULL);

CREATE INDEX trips_newest ON public.trips USING btree (created_at DESC, id DESC);

CREATE INDEX trips_of_booker ON public.trips USING btree (booked_by, created_at DESC, id DESC) WHERE (booked_by IS NOT NULL);

CREATE INDEX trips_of_series ON public.trips USING btree (series, pickup_time, id) WHERE (series IS NOT NULL);

CREATE UNIQUE INDEX trips_one_alive_per_rider ON public.trips USING btree (rider, NULLIF(((pickup_time IS NULL) AND (passenger IS NULL) AND (booked_by IS NULL) AND (NOT is_street_ride)), false)) WHERE (state <> ALL (ARRAY['SCHEDULED'::text, 'COMPLETED'::text, 'CANCELLED'::text, 'EXPIRED'::text]));

CREATE UNIQUE INDEX trips_one_engagement_per_driver ON public.trips USING btree (engaged_driver) WHERE (engaged_driver IS NOT NULL);

CREATE INDEX trips_promised ON public.trips USING btree (promised_driver, pickup_time, id) WHERE (promised_driver IS NOT NULL);

CREATE UNIQUE INDEX trips_quote_once ON public.trips USING btree (quote);

CREATE TRIGGER blocks_trip_fkey AFTER INSERT OR UPDATE OF trip ON public.blocks FOR EACH ROW EXECUTE FUNCTION public.guard_trip_exists();

CREATE TRIGGER guard_answer BEFORE DELETE OR UPDATE ON public.requests FOR EACH ROW EXECUTE FUNCTION public.guard_answer();

CREATE TRIGGER guard_delete BEFORE DELETE ON public.trips FOR EACH ROW WHEN ((pg_trigger_depth() = 0)) EXECUTE FUNCTION public.guard_kept();

CREATE TRIGGER guard_erasure BEFORE UPDATE ON public.trips FOR EACH ROW WHEN (((new.version = old.version) AND (old.ended_at IS NOT NULL))) EXECUTE FUNCTION public.guard_trip_erasure();

CREATE TRIGGER guard_happened BEFORE INSERT ON public.trip_events FOR EACH ROW EXECUTE FUNCTION public.guard_event_happened();

CREATE TRIGGER guard_insert BEFORE INSERT ON public.trips FOR EACH ROW EXECUTE FUNCTION public.guard_trip_insert();

CREATE TRIGGER guard_kept BEFORE DELETE ON public.start_code_attempts FOR EACH ROW EXECUTE FUNCTION public.guard_kept();

CREATE TRIGGER guard_kept BEFORE DELETE OR UPDATE ON public.trip_events FOR EACH ROW WHEN ((pg_trigger_depth() = 0)) EXECUTE FUNCTION public.guard_event_kept();

CREATE TRIGGER guard_kept BEFORE DELETE OR TRUNCATE ON public.trip_keys FOR EACH STATEMENT EXECUTE FUNCTION public.guard_kept();

CREATE TRIGGER guard_order BEFORE UPDATE OF id, rider, city, product, pickup_lat_e7, pickup_lon_e7, dropoff_lat_e7, dropoff_lon_e7, quote, currency, fare_minor, driver_pay_minor, tax_minor, cancellation_minor, duration_s, distance_m, start_code, pickup_time, activates_at, payment_method, card, note, booked_by, taxed_fees, billing, tax_bp, journey, places, passenger, starts_without_code, is_street_ride, waits_for_call, meter_by_way, waiting_paid_after_s, waiting_minute_minor, meter_hold_minor, meter_limit_minor, meter_tax_bp, needs, series, waiting_free_s, traceparent, created_at ON public.trips FOR EACH ROW WHEN (((new.version <> old.version) OR (old.ended_at IS NULL))) EXECUTE FUNCTION public.guard_trip_order();

CREATE TRIGGER guard_step BEFORE INSERT OR UPDATE ON public.start_code_attempts FOR EACH ROW EXECUTE FUNCTION public.guard_start_code_attempts();

CREATE CONSTRAINT TRIGGER guard_told AFTER INSERT OR UPDATE ON public.trips DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.guard_trip_told();

CREATE TRIGGER guard_truncate BEFORE TRUNCATE ON public.trips FOR EACH STATEMENT EXECUTE FUNCTION public.guard_kept();

CREATE TRIGGER guard_update BEFORE UPDATE ON public.trips FOR EACH ROW WHEN (((new.version <> old.version) OR (old.ended_at IS NULL))) EXECUTE FUNCTION public.guard_trip_update();

CREATE TRIGGER note_change BEFORE INSERT ON public.trips FOR EACH ROW EXECUTE FUNCTION public.note_change();

CREATE TRIGGER note_fleets AFTER UPDATE ON public.trips FOR EACH ROW WHEN (((new.fleet IS DISTINCT FROM old.fleet) OR (new.driver IS DISTINCT FROM old.driver))) EXECUTE FUNCTION public.note_trip_fleets();

CREATE TRIGGER note_fleets_of_new AFTER INSERT ON public.trips FOR EACH ROW WHEN ((new.fleet IS NOT NULL)) EXECUTE FUNCTION public.note_trip_fleets();

CREATE TRIGGER note_keys AFTER INSERT ON public.trips FOR EACH ROW EXECUTE FUNCTION public.note_trip_keys();

CREATE TRIGGER note_new_quote AFTER UPDATE OF quote ON public.trips FOR EACH ROW WHEN ((new.quote <> old.quote)) EXECUTE FUNCTION public.note_trip_keys();

CREATE TRIGGER note_update BEFORE UPDATE ON public.trips FOR EACH ROW WHEN (((new.version <> old.version) OR (old.ended_at IS NULL))) EXECUTE FUNCTION public.note_change();

CREATE TRIGGER start_code_attempts_trip_fkey AFTER INSERT OR UPDATE OF trip ON public.start_code_attempts FOR EACH ROW EXECUTE FUNCTION public.guard_trip_exists();

CREATE TRIGGER trip_objections_of_a_trip AFTER INSERT OR UPDATE OF trip ON public.trip_objections FOR EACH ROW EXECUTE FUNCTION public.guard_trip_exists();

CREATE TRIGGER trip_ratings_trip_fkey AFTER INSERT OR UPDATE OF trip ON public.trip_ratings FOR EACH ROW EXECUTE FUNCTION public.guard_trip_exists();

CREATE TRIGGER trips_never_with_a_blocked_driver AFTER UPDATE ON public.trips FOR EACH ROW WHEN (((new.version > old.version) AND (new.last_event = ANY (ARRAY['OfferMade'::text, 'TripPromised'::text, 'TripExchanged'::text])))) EXECUTE FUNCTION public.guard_trip_block();
