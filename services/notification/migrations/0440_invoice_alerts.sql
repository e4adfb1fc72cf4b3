-- The invoice or credit note whose e-mail was not sent.
ALTER TABLE alerts ADD COLUMN invoice_id uuid;
