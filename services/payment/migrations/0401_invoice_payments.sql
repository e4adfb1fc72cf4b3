-- No more can be taken back than was paid. An invoice that already breaks this can still be paid and corrected.
CREATE FUNCTION payments_stay_positive() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF (SELECT sum(amount_minor) FROM invoice_payments WHERE invoice = NEW.invoice) < 0 THEN
        PERFORM refuse('invoice_payments_not_below_zero', format('more is taken back than was paid for invoice %s', NEW.invoice));
    END IF;
    RETURN NULL;
END $$;

CREATE TRIGGER payments_stay_positive AFTER INSERT ON invoice_payments
    FOR EACH ROW WHEN (NEW.amount_minor < 0 AND NOT NEW.is_moved) EXECUTE FUNCTION payments_stay_positive();
