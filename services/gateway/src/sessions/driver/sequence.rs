//! Keeps a session's steps and positions in the order in which the app has sent them.
//!
//! One step runs at a time, and the messages after it wait. A step ends within the deadlines of its
//! calls, so an outage of the trip service delays positions, and loses none.

use std::collections::VecDeque;

use futures::future::BoxFuture;

use super::message::PingMessage;

/// With this many waiting messages, the session stops reading. It is an hour of positions.
const WAITING_MAX: usize = 1_000;

#[derive(Default)]
pub(super) struct Sequence<'a> {
    waiting: VecDeque<Entry<'a>>,
    steps: usize,
}

enum Entry<'a> {
    Step(BoxFuture<'a, ()>),
    Ping(PingMessage),
}

impl<'a> Sequence<'a> {
    pub(super) fn push_step(&mut self, step: BoxFuture<'a, ()>) {
        self.waiting.push_back(Entry::Step(step));
        self.steps += 1;
    }

    /// Returns the ping if nothing is ahead of it.
    pub(super) fn push_ping(&mut self, ping: PingMessage) -> Option<PingMessage> {
        if self.is_empty() {
            return Some(ping);
        }
        self.waiting.push_back(Entry::Ping(ping));
        None
    }

    /// Completes the first step, or returns the first ping. It can be cancelled at any time.
    pub(super) async fn advance(&mut self) -> Option<PingMessage> {
        if let Some(Entry::Step(step)) = self.waiting.front_mut() {
            step.await;
            self.steps -= 1;
        }
        match self.waiting.pop_front()? {
            Entry::Step(_) => None,
            Entry::Ping(ping) => Some(ping),
        }
    }

    pub(super) const fn steps(&self) -> usize {
        self.steps
    }

    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    pub(super) fn is_full(&self) -> bool {
        self.waiting.len() >= WAITING_MAX
    }
}
