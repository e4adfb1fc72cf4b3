-- A quote stays used after a move or a new destination has replaced it. The row of a trip in trip_keys keeps the quote that it
-- has, and each later quote gets a row with a random id. So one index covers all quotes, and creating a trip writes no more.
CREATE OR REPLACE FUNCTION note_trip_keys() RETURNS trigger LANGUAGE plpgsql AS $$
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
