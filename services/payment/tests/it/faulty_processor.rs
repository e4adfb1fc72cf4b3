//! A processor client with faults for tests: lost requests and answers, a worker that is killed
//! while it waits, and a search that finds nothing. No fault depends on time.

use std::{future::Future, sync::Arc};

use async_trait::async_trait;
use hexcab_payment::{
    cards::domain::card::ChargedCard,
    intents::domain::{ProcessorId, StepKind},
    processor::{
        Dispute, Failure, Page, Payment, PaymentRequest, Processor, Refund, RefundRequest,
        TimeRange, http::HttpProcessor,
    },
};
use hexcab_testkit::ChaCha8Rng;
use hexcab_types::{Money, Timestamp};
use parking_lot::Mutex;
use rand::RngExt as _;
use tokio::sync::Notify;

pub struct FaultyProcessor {
    pub inner: Arc<HttpProcessor>,
    pub with: ProcessorFault,
}

pub enum ProcessorFault {
    /// Some requests or answers are lost.
    LosesMessages(Arc<LostMessages>),
    /// Requests that change something are carried out successfully, but never return. The test
    /// kills the worker meanwhile.
    AnswersNever(Arc<Notify>),
    /// Like [`Self::AnswersNever`], but the request may also fail.
    KillsWorker(Arc<Notify>),
    /// The search by key finds nothing.
    FindsNothing,
    /// Reading a payment returns only after the test has done something.
    Pauses(Arc<Pause>),
}

/// `read` is notified when a payment was read. The reader continues when the test notifies `go_on`.
#[derive(Default)]
pub struct Pause {
    pub read: Notify,
    pub go_on: Notify,
}

/// A message that is lost between the worker and the processor. For the worker both look like a
/// timeout.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LostMessage {
    /// The request is lost, so the processor does nothing.
    Request,
    /// The answer is lost, but the processor has carried out the request.
    Answer,
}

/// Decides which requests and answers are lost: the next one of a given step, and a random share of
/// all.
#[derive(Default)]
pub struct LostMessages(Mutex<Inner>);

#[derive(Default)]
struct Inner {
    next: Vec<(StepKind, LostMessage)>,
    rng: Option<(f64, ChaCha8Rng)>,
}

impl LostMessages {
    /// Loses the next request of this step, or its answer. Tips count as [`StepKind::Charge`].
    pub fn next(&self, step: StepKind, lost: LostMessage) {
        self.0.lock().next.push((step, lost));
    }

    /// Loses this share of all requests that change something, or their answers.
    pub fn at_random(&self, rate: f64, rng: ChaCha8Rng) {
        self.0.lock().rng = Some((rate, rng));
    }

    pub fn stop(&self) {
        *self.0.lock() = Inner::default();
    }

    fn take(&self, step: StepKind) -> Option<LostMessage> {
        let inner = &mut *self.0.lock();
        if let Some(at) = inner.next.iter().position(|(of, _)| *of == step) {
            return Some(inner.next.remove(at).1);
        }
        let (rate, rng) = inner.rng.as_mut()?;
        let kind = [LostMessage::Request, LostMessage::Answer][rng.random_range(0..2)];
        rng.random_bool(*rate).then_some(kind)
    }
}

impl FaultyProcessor {
    async fn call<T: Send>(
        &self,
        step: StepKind,
        request: impl Future<Output = Result<T, Failure>> + Send,
    ) -> Result<T, Failure> {
        match &self.with {
            ProcessorFault::LosesMessages(losses) => {
                let lost = losses.take(step);
                if lost == Some(LostMessage::Request) {
                    return Err(Failure::Unanswered("the request was lost".into()));
                }
                let answer = request.await;
                if lost == Some(LostMessage::Answer) {
                    return Err(Failure::Unanswered("the answer was lost".into()));
                }
                answer
            }
            ProcessorFault::AnswersNever(done) => {
                assert!(
                    request.await.is_ok(),
                    "the processor must carry out the step"
                );
                done.notify_one();
                std::future::pending().await
            }
            ProcessorFault::KillsWorker(asked) => {
                let _ = request.await;
                asked.notify_one();
                std::future::pending().await
            }
            ProcessorFault::FindsNothing | ProcessorFault::Pauses(_) => request.await,
        }
    }
}

#[async_trait]
impl Processor for FaultyProcessor {
    async fn hold(&self, key: &str, request: &PaymentRequest) -> Result<Payment, Failure> {
        self.call(StepKind::Hold, self.inner.hold(key, request))
            .await
    }
    async fn charge(&self, key: &str, request: &PaymentRequest) -> Result<Payment, Failure> {
        self.call(StepKind::Charge, self.inner.charge(key, request))
            .await
    }
    async fn increment_authorization(
        &self,
        key: &str,
        id: &ProcessorId,
        total: Money,
    ) -> Result<Payment, Failure> {
        self.call(
            StepKind::IncrementAuthorization,
            self.inner.increment_authorization(key, id, total),
        )
        .await
    }
    async fn capture(
        &self,
        key: &str,
        id: &ProcessorId,
        amount: Money,
    ) -> Result<Payment, Failure> {
        self.call(StepKind::Capture, self.inner.capture(key, id, amount))
            .await
    }
    async fn cancel(&self, key: &str, id: &ProcessorId) -> Result<Payment, Failure> {
        self.call(StepKind::Void, self.inner.cancel(key, id)).await
    }
    async fn refund(&self, key: &str, request: &RefundRequest) -> Result<Refund, Failure> {
        self.call(StepKind::Refund, self.inner.refund(key, request))
            .await
    }
    async fn get(&self, id: &ProcessorId) -> Result<Payment, Failure> {
        let answer = self.inner.get(id).await;
        if let ProcessorFault::Pauses(pause) = &self.with {
            pause.read.notify_one();
            pause.go_on.notified().await;
        }
        answer
    }
    async fn find(
        &self,
        key: &str,
        since: Timestamp,
        card: Option<&ChargedCard>,
    ) -> Result<Option<Payment>, Failure> {
        match self.with {
            ProcessorFault::FindsNothing => Ok(None),
            ProcessorFault::LosesMessages(_)
            | ProcessorFault::AnswersNever(_)
            | ProcessorFault::KillsWorker(_)
            | ProcessorFault::Pauses(_) => self.inner.find(key, since, card).await,
        }
    }
    async fn find_refund(
        &self,
        payment: &ProcessorId,
        key: &str,
    ) -> Result<Option<Refund>, Failure> {
        self.inner.find_refund(payment, key).await
    }
    async fn refunds_of(&self, payment: &ProcessorId) -> Result<Vec<Refund>, Failure> {
        self.inner.refunds_of(payment).await
    }
    async fn dispute(&self, id: &str) -> Result<Dispute, Failure> {
        self.inner.dispute(id).await
    }
    async fn payments(
        &self,
        within: TimeRange,
        after: Option<&str>,
    ) -> Result<Page<Payment>, Failure> {
        self.inner.payments(within, after).await
    }
    async fn trip_payments(
        &self,
        within: TimeRange,
        after: Option<&str>,
    ) -> Result<Page<(hexcab_types::TripId, Payment)>, Failure> {
        self.inner.trip_payments(within, after).await
    }
    async fn refunds(
        &self,
        within: TimeRange,
        after: Option<&str>,
    ) -> Result<Page<Refund>, Failure> {
        self.inner.refunds(within, after).await
    }
    async fn disputes(
        &self,
        within: TimeRange,
        after: Option<&str>,
    ) -> Result<Page<Dispute>, Failure> {
        self.inner.disputes(within, after).await
    }
}
