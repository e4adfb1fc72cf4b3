-- A transaction writes the row of a rider before it counts their trips, so concurrent orders cannot both take the last place.
CREATE TABLE rider_locks (
    rider uuid NOT NULL PRIMARY KEY
);
