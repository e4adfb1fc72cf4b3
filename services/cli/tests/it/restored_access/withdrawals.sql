-- What happens after the backup.

-- identity
DELETE FROM operators WHERE account_id = id(12);
UPDATE accounts SET operator_role = 'VIEWER' WHERE account_id = id(13);
UPDATE operators SET password_hash = 'new', link_id = id(1) WHERE account_id = id(14);
DELETE FROM sessions WHERE account_id IN (id(22), id(32), id(33));
DELETE FROM passkeys WHERE passkey_id = id(42);
UPDATE recovery_codes SET sign_in_id = id(1), session_id = id(1) WHERE code_hash = int4send(2);
UPDATE drivers SET version = 2, state = 'SUSPENDED', suspension_reason = 'no insurance', decided_by = id(11) WHERE account_id = id(22);
DELETE FROM accounts WHERE account_id = id(32);
INSERT INTO erasures (account_id, role, request_id, erase_time) VALUES (id(32), 'RIDER', id(1), now());
INSERT INTO earlier_phones SELECT account_id, phone, now() FROM accounts WHERE account_id = id(33);
UPDATE accounts SET phone = '+14155550199' WHERE account_id = id(33);
UPDATE position_keys SET end_time = now() WHERE key_id = id(52);
UPDATE customers SET version = 2, account = account || '{"is_blocked": true}' WHERE customer_id = id(62);
UPDATE api_keys SET customers = ARRAY[id(61)] WHERE key_id = id(71);
UPDATE api_keys SET end_time = now() WHERE key_id = id(72);
DELETE FROM customer_desks WHERE desk_id = id(82);
UPDATE vouchers SET end_time = now() WHERE voucher_id = id(92);
DELETE FROM customer_members WHERE member_id = id(102);
INSERT INTO api_keys (key_id, request_id, title, scopes, secret_hash, created_by, create_time) VALUES (id(73), id(3), 'of an intruder', '{}', 'x', id(11), now());

-- payment
UPDATE payout_accounts SET replaced_at = now() WHERE id = id(112);

-- notification
UPDATE webhooks SET end_time = now() WHERE webhook_id = id(122);
INSERT INTO webhook_secrets VALUES (id(123), 1, id(1), now());
DELETE FROM devices WHERE device_id = id(132);
