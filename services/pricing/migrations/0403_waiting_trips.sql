-- The trips whose rider has ordered and whose car has not arrived. A row lives for minutes, so the table needs no further index.
CREATE TABLE waiting_trips (
    trip_id uuid PRIMARY KEY,
    city text NOT NULL,
    cell bigint NOT NULL,
    start_time timestamptz NOT NULL
);
