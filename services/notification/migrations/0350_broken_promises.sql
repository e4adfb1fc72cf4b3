-- What went wrong for a rider or driver. A row names no person and no place.
CREATE TABLE lapses (
    lapse_id          uuid        PRIMARY KEY,
    trip_id           uuid        NOT NULL,
    kind              text        NOT NULL,
    city              text        NOT NULL,
    occur_time        timestamptz NOT NULL,
    distance_m        integer,
    late_s            integer,
    currency          text,
    former_fare_minor bigint,
    fare_minor        bigint,
    CONSTRAINT lapses_once_per_trip UNIQUE (trip_id, kind)
);

CREATE INDEX lapses_newest ON lapses (occur_time, lapse_id);

-- A promise is kept, or somebody is told in time. The console and `hexcab verify` both read this view.
CREATE VIEW broken_promises AS
SELECT * FROM lapses
WHERE NOT EXISTS (
    SELECT FROM alerts
    WHERE alerts.trip_id = lapses.trip_id AND CASE
        WHEN lapses.kind IN ('BOOKING_LATE', 'BOOKING_EXPIRED', 'DRIVER_STOOD') THEN alerts.create_time <= lapses.occur_time
        WHEN lapses.kind = 'RIDE_UNPAID' THEN alerts.kind = 'STEP_CONFLICT'
        ELSE false
    END
);
