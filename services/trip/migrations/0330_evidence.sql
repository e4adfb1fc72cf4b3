-- What the driver's positions showed when a fee or a price was decided. It contains no position, so an erasure leaves it.
ALTER TABLE trips ADD COLUMN evidence jsonb;

-- The positions of rides whose distance decides the price. There is no foreign key, because the rows are deleted after a day.
CREATE TABLE track_positions (
    trip        uuid    NOT NULL,
    recorded_ms bigint  NOT NULL,
    lat_e7      integer NOT NULL,
    lon_e7      integer NOT NULL,
    accuracy_m  integer NOT NULL,
    speed_cm_s  integer,
    is_faked    boolean NOT NULL,
    saved_at    timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (trip, recorded_ms)
);
