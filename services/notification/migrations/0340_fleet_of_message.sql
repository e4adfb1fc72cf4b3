-- The name of the partner fleet whose operator wrote a message. It is empty for the house, and for all other kinds.
ALTER TABLE messages ADD COLUMN fleet_title text NOT NULL DEFAULT '';
