//! The purpose of a transfer, which is stored as its `code`. The ledger treats all codes alike;
//! they are only for readers and reports.
//!
//! Invariant: the domain `ledger.transfer_code` in the schema accepts every code. A test checks
//! this.

hexcab_types::text_enum! {
    #[derive(PartialOrd, Ord, Hash)]
    pub enum TransferPurpose {
        /// An authorised amount at the processor. An increment of a hold is a second transfer with
        /// this code.
        Hold = "hold",
        /// Money captured from a hold, or charged directly.
        Capture = "capture",
        /// A hold or another pending transfer that is voided.
        Release = "release",
        DriverShare = "driver_share",
        Tax = "tax",
        PlatformFee = "platform_fee",
        CancellationFee = "cancellation_fee",
        /// A fee for a rider who did not appear at the pickup.
        NoShowFee = "no_show_fee",
        /// A tip. The driver receives all of it.
        Tip = "tip",
        /// Compensation that the platform pays to a driver whose trip was reassigned.
        Compensation = "compensation",
        /// What a fleet owes to another one that handed a trip over to it.
        Commission = "commission",
        /// Cash that a driver collected from a rider on our behalf.
        CashCollected = "cash_collected",
        /// Money that a rider paid by card at the terminal in the car.
        TerminalCollected = "terminal_collected",
        /// Money that a driver paid to the platform, for example its share of fares that were paid
        /// in cash.
        CashCommission = "cash_commission",
        /// Money that a rider paid for a debt.
        DebtPayment = "debt_payment",
        /// The charge of a ride on account, which the customer owes instead of the rider.
        Receivable = "receivable",
        /// Money that a customer paid for an invoice.
        InvoicePayment = "invoice_payment",
        /// What a credit note takes off an invoice.
        CreditNote = "credit_note",
        /// The difference between the tax of an invoice and the sum of the tax of its rides.
        TaxRounding = "tax_rounding",
        /// Money returned to a rider.
        Refund = "refund",
        /// A refund that the rider's bank returned to us.
        RefundReversal = "refund_reversal",
        /// Money that the processor took back because of a dispute.
        Chargeback = "chargeback",
        /// Money that the processor returned because we won the dispute.
        ChargebackReversal = "chargeback_reversal",
        /// What the processor charges for a dispute.
        DisputeFee = "dispute_fee",
        /// What the processor charges for anything else.
        ProcessorFee = "processor_fee",
        /// Money that the processor paid to our bank account.
        Settlement = "settlement",
        /// Money paid to a driver's bank account.
        Payout = "payout",
        /// A transfer that the payment service did not make, but somebody entered with SQL.
        Adjustment = "adjustment",
    }
}

impl TransferPurpose {
    /// Reads a stored code. The schema has more codes for transfers that are entered with SQL, such
    /// as `write_off`. They are all read as [`Self::Adjustment`].
    pub(crate) fn from_stored(text: &str) -> Self {
        Self::parse(text).unwrap_or(Self::Adjustment)
    }
}
