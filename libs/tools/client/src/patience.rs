//! How long a user repeats a call that fails for a temporary reason.

use std::time::Duration;

use tokio::time::Instant;

use crate::CallError;

/// The real times after which a call is not repeated.
#[derive(Debug, Clone, Copy)]
pub struct Patience {
    until: Instant,
    /// Counts as long as every attempt was refused, so that the call has had no effect.
    while_refused_until: Instant,
}

impl Patience {
    pub fn lasting(time: Duration) -> Self {
        Self::until(Instant::now() + time)
    }

    pub const fn until(end: Instant) -> Self {
        Self {
            until: end,
            while_refused_until: end,
        }
    }

    /// Ends at this earlier time if the platform only ever answers that it is busy.
    #[must_use]
    pub fn while_refused_until(self, end: Instant) -> Self {
        Self {
            while_refused_until: end.min(self.until),
            ..self
        }
    }

    /// Waits for `backoff`, or longer if the gateway asks for that. Returns the error instead if
    /// there is no further attempt.
    pub async fn wait_for_retry(
        &mut self,
        error: CallError,
        backoff: Duration,
    ) -> Result<(), CallError> {
        let mut next = Instant::now() + backoff;
        if let CallError::Busy { wait, .. } = error {
            next = next.max(Instant::now() + wait);
        }
        // `Unauthorized` is retried, too, because the next attempt gets a new token.
        if !self.allows(&error, next) {
            return Err(error);
        }
        tokio::time::sleep_until(next).await;
        Ok(())
    }

    /// Records a failed attempt, and returns whether another one is made at `next`.
    fn allows(&mut self, error: &CallError, next: Instant) -> bool {
        if !error.is_overload() {
            // The attempt may have created a trip. Only a repetition tells the rider about it.
            self.while_refused_until = self.until;
        }
        !matches!(error, CallError::Refused(_)) && next <= self.while_refused_until
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: Duration = Duration::from_secs(60);

    fn busy() -> CallError {
        CallError::Busy {
            reason: "OVERLOADED".to_owned(),
            wait: Duration::from_secs(1),
        }
    }

    #[test]
    fn a_rider_who_is_only_refused_gives_up_early() {
        let start = Instant::now();
        let mut patience = Patience::until(start + 5 * MINUTE).while_refused_until(start + MINUTE);
        assert!(patience.allows(&busy(), start + MINUTE));
        assert!(!patience.allows(&busy(), start + 2 * MINUTE));
    }

    #[test]
    fn a_call_with_an_unknown_result_is_repeated_for_the_whole_time() {
        let start = Instant::now();
        let mut patience = Patience::until(start + 5 * MINUTE).while_refused_until(start + MINUTE);
        assert!(patience.allows(&CallError::NO_ANSWER, start));
        assert!(patience.allows(&busy(), start + 5 * MINUTE));
        assert!(!patience.allows(&busy(), start + 6 * MINUTE));
    }

    #[test]
    fn a_permanent_refusal_is_not_repeated() {
        let start = Instant::now();
        let refusal = CallError::Refused("NO_ROUTE".to_owned());
        assert!(!Patience::until(start + MINUTE).allows(&refusal, start));
    }
}
