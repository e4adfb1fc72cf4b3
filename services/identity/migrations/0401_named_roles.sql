-- An open link ends when the administrator who has created it loses that role. NULL if it came from the command line.
ALTER TABLE operator_links ADD COLUMN invited_by uuid;

-- Administrators whom nobody has named: the single sign-on admitted them by their domain, and the audit log has neither an invitation nor a
-- change of their role. They get single_sign_on.domain_role when identity starts with it.
ALTER TABLE operators ADD COLUMN role_assumed boolean NOT NULL DEFAULT false;

-- The trigger refuses every change that keeps the link and the last code.
DROP TRIGGER operators_code_used_once ON operators;
CREATE TRIGGER operators_code_used_once BEFORE UPDATE OF password_hash, link_id, totp_step, sign_in_id, session_id ON operators FOR EACH ROW
    WHEN (NEW.link_id = OLD.link_id AND NEW.totp_step <= OLD.totp_step) EXECUTE FUNCTION refuse_change();

UPDATE operators o SET role_assumed = true
FROM accounts a
WHERE a.account_id = o.account_id AND a.operator_role IS NULL AND a.fleet IS NULL AND o.password_hash = ''
    AND NOT EXISTS (
        SELECT FROM actions
        WHERE http_status < 300
            AND (method IN ('InviteOperator', 'POST /v1/operator/operators') AND lower(trim(object)) = a.email
                OR method = 'PUT /v1/operator/operators/{id}/role' AND object = 'operators/' || a.account_id)
    );
