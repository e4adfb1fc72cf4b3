-- What each driver lacks of an equal share, as dispatch last saved it. Dispatch reads it when it takes over a city.
CREATE TABLE fair_shares (
    city     text        NOT NULL CONSTRAINT fair_shares_pkey PRIMARY KEY,
    saved_at timestamptz NOT NULL,
    drivers  uuid[]      NOT NULL,
    deficits real[]      NOT NULL
);
