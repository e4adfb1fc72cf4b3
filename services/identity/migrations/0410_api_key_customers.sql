-- The customers that a key with the scope orders:write may bill. Customers are never deleted.
ALTER TABLE api_keys ADD COLUMN customers uuid[] NOT NULL DEFAULT '{}';
