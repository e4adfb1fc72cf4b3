-- The sales report reads sums by day instead of the month's receipts. Triggers keep the sums, so earlier versions keep them, too.

-- The receipts, credit notes and debit notes, with a row for each VAT rate. Only a receipt has a route.
CREATE VIEW receipt_parts AS
SELECT CASE WHEN r.refund IS NULL THEN 'receipt' WHEN r.is_debit_note THEN 'debit_note' ELSE 'refund' END AS kind,
       r.id, r.intent, r.prefix, r.year, r.number, r.issued_at,
       (r.issued_at AT TIME ZONE (r.document ->> 'time_zone'))::date AS day,
       r.document ->> 'city' AS city, i.currency, i.method,
       coalesce(coalesce(r.route, (SELECT o.route FROM receipts o WHERE r.refund IS NOT NULL AND o.intent = r.intent AND o.refund IS NULL))
                #>> '{driver,plate}', '') AS plate,
       part.tax_bp, part.gross_minor, part.tax_minor,
       part.is_fare AND r.refund IS NULL AS is_ride
FROM receipts r
JOIN intents i ON i.id = r.intent
CROSS JOIN LATERAL (
    SELECT (r.document #>> '{total,minor}')::bigint AS total_minor,
           coalesce(r.document #>> '{taxed,minor}', r.document #>> '{total,minor}')::bigint AS taxed_minor
) AS sums
CROSS JOIN LATERAL (VALUES
    ((r.document ->> 'tax_rate')::integer, sums.taxed_minor, (r.document #>> '{tax,minor}')::bigint, true),
    (0, sums.total_minor - sums.taxed_minor, 0, false)
) AS part (tax_bp, gross_minor, tax_minor, is_fare)
WHERE r.issued_at IS NOT NULL AND part.gross_minor <> 0;

-- The same for invoices and their credit notes. A correction is a credit note or a replacement.
CREATE VIEW invoice_parts AS
SELECT CASE WHEN v.corrects IS NULL THEN 'invoice' ELSE 'credit_note' END AS kind,
       v.prefix, v.year, v.number, v.issued_at, v.city, v.currency, 'ACCOUNT' AS method, '' AS plate,
       v.document #>> '{header,customer_number}' AS customer_number, v.customer_name,
       part.rate AS tax_bp, direction.sign * part.gross_minor AS gross_minor, direction.sign * part.tax_minor AS tax_minor,
       v.corrects IS NOT NULL OR v.replaces IS NOT NULL AS is_correction
FROM invoices v
CROSS JOIN LATERAL (SELECT CASE WHEN v.corrects IS NULL THEN 1 ELSE -1 END AS sign) AS direction
CROSS JOIN LATERAL jsonb_to_recordset(v.document -> 'rates') AS part (rate integer, gross_minor bigint, tax_minor bigint)
WHERE part.gross_minor <> 0;

CREATE OR REPLACE VIEW document_parts AS
SELECT kind, prefix, year, number, issued_at, city, currency, method, plate, '' AS customer_number, '' AS customer_name,
       tax_bp, gross_minor, tax_minor, is_ride
FROM receipt_parts
UNION ALL
SELECT kind, prefix, year, number, issued_at, city, currency, method, plate, customer_number, customer_name,
       tax_bp, gross_minor, tax_minor, false
FROM invoice_parts;

-- The sums of the rows of receipt_parts that were issued since summed_sales.summed_since.
CREATE TABLE daily_sales (
    city        text    NOT NULL,
    currency    text    NOT NULL,
    day         date    NOT NULL,
    tax_bp      integer NOT NULL,
    method      text    NOT NULL,
    plate       text    NOT NULL,
    parts       bigint  NOT NULL,
    rides       bigint  NOT NULL,
    gross_minor bigint  NOT NULL,
    tax_minor   bigint  NOT NULL,
    PRIMARY KEY (city, currency, day, tax_bp, method, plate)
);

-- Has one row. The time only moves back, until it is -infinity.
CREATE TABLE summed_sales (
    summed_since timestamptz NOT NULL PRIMARY KEY
);

-- `sign` is 1 to add the part, and -1 to subtract it.
CREATE FUNCTION add_to_daily_sales(part receipt_parts, sign integer) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    emptied tid;
BEGIN
    IF part.issued_at < (SELECT summed_since FROM summed_sales) THEN
        -- The lock keeps sum_earlier_sales from reading this receipt as it was before this transaction.
        IF part.issued_at < (SELECT summed_since FROM summed_sales FOR SHARE) THEN
            RETURN;
        END IF;
    END IF;
    INSERT INTO daily_sales AS s
    VALUES (part.city, part.currency, part.day, part.tax_bp, part.method, part.plate,
            sign, sign * part.is_ride::integer, sign * part.gross_minor, sign * part.tax_minor)
    ON CONFLICT (city, currency, day, tax_bp, method, plate) DO UPDATE SET
        parts = s.parts + excluded.parts, rides = s.rides + excluded.rides,
        gross_minor = s.gross_minor + excluded.gross_minor, tax_minor = s.tax_minor + excluded.tax_minor
    RETURNING CASE WHEN s.parts = 0 THEN s.ctid END INTO emptied;
    -- An erased plate must not stay.
    IF emptied IS NOT NULL THEN
        DELETE FROM daily_sales WHERE ctid = emptied;
    END IF;
END $$;

CREATE FUNCTION receipts_are_summed() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$
DECLARE
    part receipt_parts;
BEGIN
    IF OLD.issued_at IS NULL THEN
        FOR part IN SELECT * FROM receipt_parts WHERE id = NEW.id LOOP
            PERFORM add_to_daily_sales(part, 1);
        END LOOP;
        RETURN NULL;
    END IF;
    -- An erasure has removed the plate from the receipt, and so from its credit notes.
    FOR part IN SELECT * FROM receipt_parts WHERE intent = NEW.intent LOOP
        PERFORM add_to_daily_sales(part, 1);
        part.plate := OLD.route #>> '{driver,plate}';
        PERFORM add_to_daily_sales(part, -1);
    END LOOP;
    RETURN NULL;
END $$;

CREATE TRIGGER receipts_are_summed AFTER UPDATE ON receipts FOR EACH ROW
    WHEN (NEW.issued_at IS NOT NULL
          AND (OLD.issued_at IS NULL OR (OLD.route #>> '{driver,plate}' <> '' AND NEW.route #>> '{driver,plate}' IS NULL)))
    EXECUTE FUNCTION receipts_are_summed();

-- The trigger's lock is held now, so no receipt is issued meanwhile.
INSERT INTO summed_sales SELECT coalesce(max(issued_at) + interval '1 microsecond', '-infinity') FROM receipts;

-- Adds the next receipts from before this migration to the sums, and returns whether more can be left. It needs READ COMMITTED.
CREATE FUNCTION sum_earlier_sales(most integer) RETURNS boolean LANGUAGE plpgsql SET plan_cache_mode = force_custom_plan AS $$
DECLARE
    until timestamptz := (SELECT summed_since FROM summed_sales FOR UPDATE);
    since timestamptz;
BEGIN
    IF until = '-infinity' THEN
        RETURN false;
    END IF;
    since := coalesce((SELECT issued_at FROM receipts WHERE issued_at < until ORDER BY issued_at DESC OFFSET most - 1 LIMIT 1), '-infinity');
    INSERT INTO daily_sales AS s
    SELECT city, currency, day, tax_bp, method, plate, count(*), count(*) FILTER (WHERE is_ride), sum(gross_minor), sum(tax_minor)
    FROM receipt_parts WHERE issued_at >= since AND issued_at < until
    GROUP BY city, currency, day, tax_bp, method, plate
    ON CONFLICT (city, currency, day, tax_bp, method, plate) DO UPDATE SET
        parts = s.parts + excluded.parts, rides = s.rides + excluded.rides,
        gross_minor = s.gross_minor + excluded.gross_minor, tax_minor = s.tax_minor + excluded.tax_minor;
    UPDATE summed_sales SET summed_since = since;
    RETURN since > '-infinity';
END $$;
