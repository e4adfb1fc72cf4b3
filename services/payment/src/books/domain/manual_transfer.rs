//! The transfers that an owner enters, and the accounts that each of their codes allows.

use hexcab_ledger::{Account, Movement};

/// Returns what the code needs, if the accounts do not fit it. A transfer cannot be changed, so
/// swapped sides are refused before they are posted.
pub fn check(code: &str, movement: &Movement) -> Result<(), &'static str> {
    use Account::{Bank, Customer, Driver, Fees, Fleet, Losses, Processor, Rider, Terminal};

    let sides = (&movement.debit, &movement.credit);
    let (fits, needed) = match code {
        "debt_payment" => (
            matches!(sides, (Bank, Rider(_))),
            "debits bank and credits riders/…",
        ),
        "commission_payment" => (
            matches!(sides, (Bank, Fleet(_)) | (Fleet(_), Bank)),
            "is between bank and fleets/…",
        ),
        "settlement" => (
            matches!(sides, (Bank, Terminal | Processor)),
            "debits bank and credits terminal or processor",
        ),
        "processor_fee" => (
            matches!(sides, (Fees, Terminal | Processor)),
            "debits platform:fees and credits terminal or processor",
        ),
        "write_off" => (
            matches!(sides, (Losses, Rider(_))),
            "debits platform:losses and credits riders/…",
        ),
        "payout_return" => (
            matches!(sides, (Bank, Driver(_))),
            "debits bank and credits drivers/…",
        ),
        "adjustment" => (
            sides.0 != sides.1 && !matches!(sides, (Customer(_), _) | (_, Customer(_))),
            "needs two different accounts; correct a customer's with a credit note or a payment",
        ),
        _ => (
            false,
            "is unknown; `hexcab ledger post --help` lists the codes",
        ),
    };
    if fits { Ok(()) } else { Err(needed) }
}
