-- A guest can pay on a page.
ALTER TABLE checkout_sessions ALTER COLUMN customer DROP NOT NULL;
