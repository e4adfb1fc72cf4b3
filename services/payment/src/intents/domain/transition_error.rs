//! The reasons why an intent's state does not allow a command.

/// Why a command does not fit an intent's state. Each case is a bug of this service or of the
/// processor and needs an engineer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TransitionError {
    /// The intent, additional charge or refund is in a terminal state.
    #[error("the payment is already final")]
    Finished,
    #[error("the processor already answered the hold")]
    AlreadyHeld,
    /// There is no hold that could be increased, captured or released.
    #[error("there is no hold")]
    NotHeld,
    /// The result of another step must be known first.
    #[error("the result of another step is still unknown")]
    AnswerOutstanding,
    /// The amount is zero or less, exceeds the hold, or has another currency.
    #[error("the amount is not positive, exceeds the hold or has another currency")]
    NotWithinHold,
    #[error("no increase of the hold to this amount was requested")]
    NotIncremented,
    /// The trip has not ended, or its charge is another amount.
    #[error("the amount does not match the charge of the ended trip")]
    NotTheCharge,
    /// For example, a command for the processor although the trip is paid in the car.
    #[error("the command does not fit the trip's payment method")]
    OtherMethod,
    /// There is no payment that a remainder, a tip or a refund could follow.
    #[error("the trip has no payment yet")]
    NothingTaken,
    #[error("the refunds would exceed the payments")]
    MoreThanTaken,
}
