-- Both are null in the rows of an older replica. `arrive_time` is the announced one, while a car is on its way.
ALTER TABLE waiting_trips ADD COLUMN rider uuid, ADD COLUMN arrive_time timestamptz;
