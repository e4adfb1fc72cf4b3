-- A lost chargeback takes a payment by card back, and a changed decision of the bank restores it. Both rows name the dispute.
ALTER TABLE invoice_payments ADD COLUMN dispute text;
CREATE INDEX payments_of_dispute ON invoice_payments (dispute) WHERE dispute IS NOT NULL;
