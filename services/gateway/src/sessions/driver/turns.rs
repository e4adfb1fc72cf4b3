//! Lets other tasks run between the messages that wait in a session's socket.
//!
//! Tokio interrupts a task only after many reads, and each read brings many positions. A gateway
//! that has fallen behind would work off the whole backlog of every session before it looks at
//! anything else. All its calls would time out, and drivers could neither connect nor end a ride.

use std::task::Poll;

use futures::{Stream, StreamExt as _};

/// The same messages, but at most one each time the task runs. A single message does not wait.
pub fn one_per_turn<S: Stream + Unpin>(mut messages: S) -> impl Stream<Item = S::Item> + Unpin {
    let mut is_turn_used = false;
    let mut waiting = None;
    futures::stream::poll_fn(move |context| {
        if let Some(message) = waiting.take() {
            return Poll::Ready(Some(message));
        }
        match messages.poll_next_unpin(context) {
            Poll::Ready(Some(message)) if is_turn_used => {
                waiting = Some(message);
                context.waker().wake_by_ref();
                Poll::Pending
            }
            polled @ (Poll::Ready(_) | Poll::Pending) => {
                is_turn_used = polled.is_ready();
                polled
            }
        }
    })
}

#[cfg(test)]
mod tests {
    use futures::{FutureExt as _, stream};

    use super::*;

    #[tokio::test]
    async fn two_sessions_with_a_backlog_take_turns() {
        let handled = parking_lot::Mutex::new(String::new());
        let session = |backlog: &'static str| {
            one_per_turn(stream::iter(backlog.chars())).for_each(|message| {
                handled.lock().push(message);
                std::future::ready(())
            })
        };
        futures::future::join(session("abc"), session("123")).await;
        assert_eq!(*handled.lock(), "a1b2c3");
    }

    #[test]
    fn a_message_after_a_pause_does_not_wait() {
        let (app, received) = futures::channel::mpsc::unbounded();
        let mut messages = one_per_turn(received);
        for message in 0..2 {
            app.unbounded_send(message).unwrap();
            assert_eq!(messages.next().now_or_never(), Some(Some(message)));
            assert_eq!(messages.next().now_or_never(), None);
        }
    }
}
