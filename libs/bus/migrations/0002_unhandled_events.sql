-- Rows from this time on are kept beyond their retention. The outbox keeps the events that its
-- reader has not read, and the inbox the records that a late or replayed event needs.
ALTER TABLE bus_tables ADD COLUMN needed_from timestamptz;

-- A copy of each open dead letter of this service, because Kafka deletes records by their age.
CREATE TABLE bus_dead_letters (
    consumer      text    NOT NULL,
    -- The nil UUID for an event without a readable id.
    event_id      uuid    NOT NULL,
    -- The CRC-32 of the payload, which tells such events apart.
    checksum      integer NOT NULL,
    -- The dead-letter topic, without the prefix of the cell.
    topic         text    NOT NULL,
    key           bytea   NOT NULL,
    payload       bytea   NOT NULL,
    header_names  bytea[] NOT NULL,
    header_values bytea[] NOT NULL,
    seq           bigint  GENERATED ALWAYS AS IDENTITY,
    CONSTRAINT bus_dead_letters_pkey PRIMARY KEY (consumer, event_id, checksum)
);
