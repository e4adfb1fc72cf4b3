//! The state of a request that creates a separate payment or refund at the processor: a remainder,
//! a tip or a refund.
//!
//! Invariant: once the processor has done or refused the request, the state is final. The one
//! exception is a refund: the rider's bank can return it days after it has succeeded.
//!
//! [`super::decide`] decides how the answer changes the intent.

use super::{ProcessorId, decide::TransitionError};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AnswerState {
    /// The request has not been sent yet, or its first attempt is in progress.
    Awaited,
    /// The processor did not respond clearly. The next attempt asks it for the result.
    Unknown,
    /// The processor answered. Terminal: a refused payment cannot succeed later.
    Final(FinalAnswer),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FinalAnswer {
    /// The processor carried out the request.
    Done {
        /// The id of the payment or refund at the processor.
        processor_id: ProcessorId,
    },
    Refused {
        code: String,
    },
}

impl AnswerState {
    pub const fn as_str(&self) -> &'static str {
        match self {
            Self::Awaited => "AWAITED",
            Self::Unknown => "UNKNOWN",
            Self::Final(FinalAnswer::Done { .. }) => "DONE",
            Self::Final(FinalAnswer::Refused { .. }) => "REFUSED",
        }
    }

    /// Whether the request may still succeed.
    pub const fn is_outstanding(&self) -> bool {
        match self {
            Self::Awaited | Self::Unknown => true,
            Self::Final(_) => false,
        }
    }

    /// Whether money was moved or may still be moved, which is every state except a refusal.
    pub const fn counts(&self) -> bool {
        match self {
            Self::Awaited | Self::Unknown | Self::Final(FinalAnswer::Done { .. }) => true,
            Self::Final(FinalAnswer::Refused { .. }) => false,
        }
    }

    /// Returns the state after the processor's final answer.
    ///
    /// # Errors
    /// Fails if the state is already final.
    pub fn resolve(&self, final_answer: &FinalAnswer) -> Result<Self, TransitionError> {
        match self {
            Self::Awaited | Self::Unknown => Ok(Self::Final(final_answer.clone())),
            Self::Final(_) => Err(TransitionError::Finished),
        }
    }

    /// Returns the state of a refund that had succeeded, after the rider's bank has returned the
    /// money.
    ///
    /// # Errors
    /// Fails if the refund has not succeeded, or was returned before.
    pub fn give_up(&self, code: &str) -> Result<Self, TransitionError> {
        match self {
            Self::Final(FinalAnswer::Done { .. }) => Ok(Self::Final(FinalAnswer::Refused {
                code: code.to_owned(),
            })),
            Self::Final(FinalAnswer::Refused { .. }) => Err(TransitionError::Finished),
            Self::Awaited | Self::Unknown => Err(TransitionError::AnswerOutstanding),
        }
    }

    /// Returns the state after a request without a clear response.
    ///
    /// # Errors
    /// Fails if the state is already final.
    pub const fn mark_unknown(&self) -> Result<Self, TransitionError> {
        match self {
            Self::Awaited | Self::Unknown => Ok(Self::Unknown),
            Self::Final(_) => Err(TransitionError::Finished),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_final_answer_cannot_change() {
        let done = || FinalAnswer::Done {
            processor_id: ProcessorId("re_1".into()),
        };
        let refused = || FinalAnswer::Refused { code: "x".into() };
        for open in [AnswerState::Awaited, AnswerState::Unknown] {
            assert_eq!(open.mark_unknown(), Ok(AnswerState::Unknown));
            assert!(open.is_outstanding() && open.counts());
            for (final_answer, becomes) in [(done(), "DONE"), (refused(), "REFUSED")] {
                let resolved = open.resolve(&final_answer).unwrap();
                assert_eq!(resolved.as_str(), becomes);
                assert!(!resolved.is_outstanding());
                for again in [done(), refused()] {
                    assert_eq!(resolved.resolve(&again), Err(TransitionError::Finished));
                }
                assert_eq!(resolved.mark_unknown(), Err(TransitionError::Finished));
            }
        }
    }
}
