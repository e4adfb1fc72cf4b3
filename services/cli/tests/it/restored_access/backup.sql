-- Two of everything that gives access. Ids that end with 1 stay, and `withdrawals.sql` withdraws the others.
CREATE FUNCTION id(n integer) RETURNS uuid RETURN lpad(n::text, 32, '0')::uuid;
CREATE VIEW two AS SELECT generate_series(1, 2) AS n;

-- identity
INSERT INTO accounts (account_id, role, email, create_time) SELECT id(10 + n), 'OPERATOR', n || '@example.com', now() FROM generate_series(1, 4) n;
INSERT INTO accounts (account_id, role, phone, create_time) SELECT id(20 + n), 'DRIVER', '+1415555010' || n, now() FROM two;
INSERT INTO accounts (account_id, role, phone, create_time) SELECT id(30 + n), 'RIDER', '+1415555011' || n, now() FROM generate_series(1, 3) n;
INSERT INTO operators (account_id, password_hash, link_id, totp_step, sign_in_id, session_id, create_time)
    SELECT account_id, 'hash', account_id, 0, account_id, account_id, now() FROM accounts WHERE role = 'OPERATOR';
INSERT INTO sessions (session_id, account_id, device, generation, create_time, refresh_time, expire_time)
    SELECT account_id, account_id, '', 1, now(), now(), now() + interval '1 day' FROM accounts;
INSERT INTO operator_links (link_id, request_id, email, create_time, expire_time) VALUES (id(1), id(1), 'new@example.com', now(), now() + interval '1 day');
INSERT INTO passkeys (passkey_id, request_id, account_id, title, credential_id, public_key, state, create_time)
    SELECT id(40 + n), id(n), id(11), '', int4send(n), '', '', now() FROM two;
INSERT INTO recovery_codes (account_id, code_hash, set_id, request_id, create_time) SELECT id(11), int4send(n), id(1), id(1), now() FROM two;
INSERT INTO drivers (account_id, version, state, first_name, last_name, create_time) SELECT id(20 + n), 1, 'APPROVED', 'Ana', '', now() FROM two;
INSERT INTO position_keys (key_id, request_id, account_id, title, city, available, secret_hash, create_time)
    SELECT id(50 + n), id(n), id(21), 'tracker', 'sf', true, int4send(n), now() FROM two;
INSERT INTO customers (customer_id, number, city, version, account, create_time)
    SELECT id(60 + n), 10000 + n, 'sf', 1, jsonb_build_object('title', 'clinic ' || n), now() FROM two;
INSERT INTO api_keys (key_id, request_id, title, scopes, customers, secret_hash, created_by, create_time)
    SELECT id(70 + n), id(n), 'key ' || n, '{orders:write}', ARRAY[id(61), id(62)], int4send(n), id(11), now() FROM two;
INSERT INTO customer_desks (desk_id, request_id, customer_id, title, key_hash, create_time) SELECT id(80 + n), id(n), id(61), 'desk', int4send(n), now() FROM two;
INSERT INTO vouchers (voucher_id, request_id, customer_id, title, code, max_uses, create_time) SELECT id(90 + n), id(n), id(61), 'voucher', n, 1, now() FROM two;
INSERT INTO customer_members (member_id, customer_id, contact, orders_for_others, create_time) SELECT id(100 + n), id(61), n || '@example.com', false, now() FROM two;
INSERT INTO actions (action_id, actor, method, object, idempotency_key, trace_id, address, reason, create_time) VALUES (id(1), '', '', '', '', '', '', '', now());

-- payment
INSERT INTO payout_accounts (id, driver, holder, iban, country, changed_by, created_at)
    SELECT id(110 + n), id(20 + n), 'Ana', 'DE89370400440532013000', 'DE', 'drivers/' || id(20 + n), now() FROM two;

-- notification
INSERT INTO webhooks (webhook_id, request_id, title, url, events, create_time) SELECT id(120 + n), id(n), 'hook', '', '{}', now() FROM generate_series(1, 3) n;
INSERT INTO logs (user_name, last_seq) VALUES ('riders/' || id(31), 0);
INSERT INTO devices (device_id, user_name, title, provider, address, create_time) SELECT id(130 + n), 'riders/' || id(31), '', 'FCM', n, now() FROM two;
