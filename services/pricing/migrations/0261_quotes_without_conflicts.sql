-- The check of a foreign key reads the index of `quotes`. The ids of new quotes are on one page of it, so under SERIALIZABLE quotes that
-- are stored at the same time, such as those of a series, would conflict. One statement writes both rows, so only the cascade is needed.
LOCK TABLE quotes, unbooked_quotes; -- in the order of that statement

ALTER TABLE unbooked_quotes DROP CONSTRAINT unbooked_quotes_known;

CREATE FUNCTION delete_unbooked_quotes() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    DELETE FROM unbooked_quotes WHERE quote_id = OLD.quote_id;
    RETURN NULL;
END $$;

CREATE TRIGGER quotes_delete_unbooked AFTER DELETE ON quotes FOR EACH ROW EXECUTE FUNCTION delete_unbooked_quotes();
