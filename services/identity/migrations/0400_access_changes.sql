-- What gateways must learn about access, for as long as an access token can outlive it (src/access.rs). Triggers write the rows, so that
-- no way to withdraw access can forget them. There is no key: an index would make concurrent SERIALIZABLE transactions conflict.
CREATE TABLE access_changes (
    kind        text        NOT NULL,
    id          uuid        NOT NULL,
    change_time timestamptz NOT NULL DEFAULT now()
);

-- Arguments: the kind of change, and the column with the id.
CREATE FUNCTION record_access_change() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    changed uuid := coalesce(to_jsonb(NEW), to_jsonb(OLD)) ->> TG_ARGV[1];
BEGIN
    INSERT INTO access_changes (kind, id) VALUES (TG_ARGV[0], changed);
    PERFORM pg_notify('access_changes', TG_ARGV[0] || ' ' || changed);
    RETURN NULL;
END $$;

CREATE TRIGGER sessions_end_is_recorded AFTER DELETE ON sessions FOR EACH ROW
    WHEN (OLD.expire_time > now()) EXECUTE FUNCTION record_access_change('SESSION_ENDED', 'session_id');

CREATE TRIGGER api_keys_end_is_recorded AFTER UPDATE OF end_time ON api_keys FOR EACH ROW
    WHEN (NEW.end_time IS NOT NULL) EXECUTE FUNCTION record_access_change('API_KEY_REVOKED', 'key_id');

CREATE TRIGGER position_keys_end_is_recorded AFTER UPDATE OF end_time OR DELETE ON position_keys FOR EACH ROW
    WHEN (OLD.end_time IS NULL) EXECUTE FUNCTION record_access_change('POSITION_KEY_REVOKED', 'key_id');

CREATE TRIGGER accounts_role_is_recorded AFTER UPDATE OF operator_role ON accounts FOR EACH ROW
    WHEN (NEW.operator_role IS DISTINCT FROM OLD.operator_role) EXECUTE FUNCTION record_access_change('ROLE_CHANGED', 'account_id');

CREATE TRIGGER accounts_fleet_is_recorded AFTER UPDATE OF fleet ON accounts FOR EACH ROW
    WHEN (NEW.role = 'DRIVER' AND NEW.fleet IS DISTINCT FROM OLD.fleet) EXECUTE FUNCTION record_access_change('DRIVER_CHANGED', 'account_id');

CREATE TRIGGER drivers_change_is_recorded AFTER INSERT OR UPDATE OR DELETE ON drivers FOR EACH ROW
    EXECUTE FUNCTION record_access_change('DRIVER_CHANGED', 'account_id');
