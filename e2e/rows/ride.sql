-- One card ride for pgbench, with one statement for each fact that must be durable. A variable with the name of a table is the size of its rows.
INSERT INTO quotes (body) VALUES (repeat('x', :quotes)) RETURNING id AS ride \gset
-- The request, and the hold.
SELECT change_trip(:ride, :trips, :trip_events, :requests);
SELECT change_intent(:ride, :intents, :transfers, :entries, 1);
-- The offer, the acceptance, the arrival, the start and the end.
SELECT change_trip(:ride, :trips, :trip_events, :requests);
SELECT change_trip(:ride, :trips, :trip_events, :requests);
SELECT change_trip(:ride, :trips, :trip_events, :requests);
SELECT change_trip(:ride, :trips, :trip_events, :requests);
SELECT change_trip(:ride, :trips, :trip_events, :requests);
-- The capture, with the shares of the driver, the tax and the platform.
SELECT change_intent(:ride, :intents, :transfers, :entries, 4);
INSERT INTO receipts (body) VALUES (repeat('x', :receipts));
