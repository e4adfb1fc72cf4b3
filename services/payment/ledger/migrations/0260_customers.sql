-- Accounts and codes for customers who pay by invoice. The lists only grow, so no stored row has to be checked again (NOT VALID),
-- which would read the whole ledger.
ALTER DOMAIN ledger.account_name DROP CONSTRAINT account_known;
ALTER DOMAIN ledger.account_name ADD CONSTRAINT account_known CHECK (
    VALUE IN ('processor', 'processor:disputes', 'terminal', 'platform:revenue', 'platform:commissions', 'platform:tax',
              'platform:fees', 'platform:losses', 'platform:payouts', 'bank')
    OR VALUE ~ '^(riders|drivers|customers)/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'
    OR VALUE ~ '^fleets/[a-z0-9_]{1,32}$'
) NOT VALID;

ALTER DOMAIN ledger.transfer_code DROP CONSTRAINT code_known;
ALTER DOMAIN ledger.transfer_code ADD CONSTRAINT code_known CHECK (VALUE IN (
    'hold', 'capture', 'release', 'expiry', 'driver_share', 'tax', 'platform_fee', 'cancellation_fee',
    'no_show_fee', 'waiting_fee', 'tip', 'compensation', 'commission', 'commission_payment', 'cash_collected', 'cash_commission',
    'terminal_collected', 'debt_payment', 'write_off', 'refund', 'refund_reversal', 'chargeback', 'chargeback_reversal',
    'dispute_fee', 'processor_fee', 'payout', 'payout_return', 'settlement', 'adjustment',
    'receivable', 'invoice_payment', 'credit_note', 'tax_rounding'
)) NOT VALID;
