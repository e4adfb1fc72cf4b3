-- Money that the processor took between a backup and its restore, and that no intent has. Each row is one transfer of the
-- ledger, unless its amount is zero. The rows of a payment add up.
CREATE TABLE adopted_payments (
    payment      text   NOT NULL,
    transfer     uuid   NOT NULL,
    -- Negative if the processor has less than the ledger had.
    amount_minor bigint NOT NULL,
    PRIMARY KEY (payment, transfer)
);
