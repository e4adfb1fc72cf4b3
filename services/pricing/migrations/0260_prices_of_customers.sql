-- Quotes for a customer who pays by invoice. Both columns are NULL if the rider pays.
ALTER TABLE quotes
    ADD COLUMN customer uuid,
    ADD COLUMN price_terms jsonb; -- the customer's discount, and their rate for the product of the quote
