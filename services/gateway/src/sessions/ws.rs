//! Runs a session over a WebSocket: sends queued messages as JSON, reads text messages, sends
//! pings and the [`heartbeat`], and closes with a reason.
//!
//! Reading and writing are independent, so an app that does not read its messages can still send,
//! and the other way round. [`super::driver`] and [`super::rider`] handle the messages.

use std::{
    convert::Infallible,
    future::pending,
    sync::Arc,
    task::{Poll, ready},
    time::Duration,
};

use axum::extract::ws::{CloseFrame, Message, Utf8Bytes, WebSocket};
use futures::{
    Sink, SinkExt as _, Stream, StreamExt as _,
    future::{Either, select},
    stream::FuturesUnordered,
};
use parking_lot::Mutex;
use serde::Serialize;
use tokio::{
    sync::mpsc,
    time::{Instant, Interval, MissedTickBehavior, sleep, timeout},
};

use super::{
    heartbeat::{self, HeartbeatMessage},
    registry::{CloseReason, CloseSignal},
};
use crate::{
    callers::{auth::Login, browser::BrowserSessions, withdrawals::Withdrawals},
    config::SessionConfig,
    peers::Peers,
};

#[derive(Debug, PartialEq, Eq)]
pub enum Frame {
    Text(Utf8Bytes),
    /// A binary message. The protocol has none.
    Bytes,
}

/// Sends and receives messages until the session ends. `handle_messages` handles the app's messages
/// and returns when there are no more.
pub async fn run<M: Serialize, F>(
    socket: WebSocket,
    messages: mpsc::Receiver<M>,
    close_signal: CloseSignal,
    config: &SessionConfig,
    handle_messages: impl FnOnce(futures::stream::BoxStream<'static, Frame>) -> F,
) where
    F: Future<Output = ()>,
{
    let has_heartbeat = socket
        .protocol()
        .is_some_and(|protocol| protocol == heartbeat::SUBPROTOCOL);
    let (out, incoming) = socket.split();
    let received_at = Arc::new(Mutex::new(Instant::now()));
    let handled =
        handle_messages(frames(incoming, close_signal.clone(), received_at.clone()).boxed());
    let written = with_own_waker(async {
        tokio::select! {
        () = write(out, messages, close_signal.clone(), config, has_heartbeat) => {}
        never = close_when_idle(&close_signal, &received_at, config.idle()) => match never {},
        }
    });
    futures::pin_mut!(handled, written);
    match futures::future::select(handled, written).await {
        Either::Left(((), written)) => {
            close_signal.close(CloseReason::Left);
            written.await;
        }
        // If reading stops before the app answers the close frame, the kernel resets the
        // connection, and the app does not see the reason.
        Either::Right(((), handled)) => drop(timeout(config.close(), handled).await),
    }
}

/// Polls a future only when it was woken, and not whenever its task runs. A driver's task runs for
/// every position, and would otherwise check all the timers and queues of writing each time.
async fn with_own_waker(future: impl Future<Output = ()>) {
    FuturesUnordered::from_iter([future]).next().await;
}

/// Closes the session when the app has sent nothing for `idle`. Reading goes on, for the app's
/// answer to the close frame.
async fn close_when_idle(
    close_signal: &CloseSignal,
    received_at: &Mutex<Instant>,
    idle: Duration,
) -> Infallible {
    loop {
        let left = idle.saturating_sub(received_at.lock().elapsed());
        if left.is_zero() {
            close_signal.close(CloseReason::Idle);
            pending::<()>().await;
        }
        sleep(left).await;
    }
}

/// The messages of the app until it disconnects. Pings and pongs count for `received_at`, too.
/// Messages that arrive after the session was closed are discarded.
fn frames(
    mut incoming: impl Stream<Item = Result<Message, axum::Error>> + Unpin + Send + 'static,
    close_signal: CloseSignal,
    received_at: Arc<Mutex<Instant>>,
) -> impl Stream<Item = Frame> + Send {
    futures::stream::poll_fn(move |context| {
        loop {
            let received = ready!(incoming.poll_next_unpin(context));
            *received_at.lock() = Instant::now();
            let frame = match received {
                Some(Ok(_)) if close_signal.is_closed() => continue,
                Some(Ok(Message::Ping(_) | Message::Pong(_))) => continue,
                Some(Ok(Message::Text(text))) => Some(Frame::Text(text)),
                Some(Ok(Message::Binary(_))) => Some(Frame::Bytes),
                Some(Ok(Message::Close(_))) | None => None,
                Some(Err(error)) => {
                    close_signal.close(read_error_reason(&error));
                    None
                }
            };
            return Poll::Ready(frame);
        }
    })
}

/// The reason for a read error. axum hides the type of the error, so this checks its text. When the
/// app has disconnected, the reason has no effect.
fn read_error_reason(error: &axum::Error) -> CloseReason {
    if error.to_string().starts_with("Space limit exceeded") {
        CloseReason::MessageTooLong
    } else {
        CloseReason::MessageBroken
    }
}

/// Sends queued messages and pings until the session ends, and then a close frame with the reason.
async fn write<M: Serialize>(
    mut out: impl Sink<Message> + Unpin,
    mut messages: mpsc::Receiver<M>,
    close_signal: CloseSignal,
    config: &SessionConfig,
    has_heartbeat: bool,
) {
    let mut keepalive = interval(config.keepalive());
    let mut silence = interval(heartbeat::INTERVAL);
    // A proxy can complete the handshake by itself, so apps wait for a first message.
    silence.reset_immediately();
    let reason = loop {
        let next = tokio::select! {
            biased;
            reason = close_signal.closed() => break reason,
            message = messages.recv() => match message {
                Some(message) => text(&message),
                None => break CloseReason::Left,
            },
            _ = keepalive.tick() => Message::Ping(Default::default()),
            _ = silence.tick(), if has_heartbeat => text(&HeartbeatMessage::Heartbeat),
        };
        if matches!(next, Message::Text(_)) {
            silence.reset();
        }
        // An app that does not read blocks the send. Its session must still be able to end.
        tokio::select! {
            biased;
            reason = close_signal.closed() => break reason,
            sent = out.send(next) => if sent.is_err() { return },
        }
    };
    let frame = CloseFrame {
        code: close_code(reason),
        reason: reason.as_str().into(),
    };
    let _ = timeout(config.close(), out.send(Message::Close(Some(frame)))).await;
    if matches!(
        reason,
        CloseReason::MessageTooLong | CloseReason::MessageBroken
    ) {
        // The rest of the message is still unread. Closing a socket with unread bytes resets the
        // connection, and the app may not see the reason.
        sleep(config.close()).await;
    }
}

fn text<M: Serialize>(message: &M) -> Message {
    match serde_json::to_string(message) {
        Ok(json) => Message::Text(json.into()),
        Err(error) => {
            tracing::error!(%error, "cannot serialize a message as JSON, sending a ping instead");
            Message::Ping(Default::default())
        }
    }
}

fn interval(every: Duration) -> Interval {
    // tokio's interval panics with a period of zero.
    let every = every.max(Duration::from_millis(10));
    let mut interval = tokio::time::interval_at(tokio::time::Instant::now() + every, every);
    interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
    interval
}

/// The close code of a reason, from RFC 6455, section 7.4.1.
fn close_code(reason: CloseReason) -> u16 {
    match reason {
        CloseReason::Left => 1000,
        CloseReason::ShuttingDown => 1001,
        CloseReason::MessageBroken => 1002,
        CloseReason::SlowClient
        | CloseReason::Idle
        | CloseReason::Replaced
        | CloseReason::TokenExpired => 1008,
        CloseReason::MessageTooLong => 1009,
    }
}

/// Runs a WebSocket, and closes it when its session has ended or its operator has another role.
pub async fn run_until_signed_out(
    withdrawals: &Withdrawals,
    browsers: &BrowserSessions,
    peers: &Peers,
    login: &Login,
    close_signal: CloseSignal,
    socket: impl Future<Output = ()>,
) {
    let expired = async {
        match login.session.filter(|session| session.is_browser) {
            Some(session) => Box::pin(browsers.ended(peers, session.id)).await,
            None => pending().await,
        }
    };
    let ended = with_own_waker(async {
        tokio::select! {
            () = withdrawals.outdated(login) => {}
            () = expired => {}
        }
        close_signal.close(CloseReason::TokenExpired);
    });
    futures::pin_mut!(ended, socket);
    // After the signal, the socket still has to send its close frame.
    if let Either::Left(((), socket)) = select(ended, socket).await {
        socket.await;
    }
}

#[cfg(test)]
mod tests {
    use hexcab_types::RiderId;
    use uuid::Uuid;

    use super::*;
    use crate::sessions::registry::Sessions;

    const IDLE: Duration = Duration::from_secs(60);

    /// The seconds at which an app gets a text within 25 s, if its only message is queued at 6 s.
    async fn seconds_with_a_text(has_heartbeat: bool) -> Vec<u64> {
        let config = SessionConfig::default();
        let sessions = Arc::new(Sessions::<RiderId, ()>::new(&config));
        let begun = Instant::now();
        let app = sessions.connect(RiderId::from(Uuid::from_u128(1)), begun + 100 * IDLE);
        let (queue, messages) = mpsc::channel(1);
        let (out, sent) = futures::channel::mpsc::unbounded();
        let written = write(
            out,
            messages,
            app.guard.close_signal(),
            &config,
            has_heartbeat,
        );
        let queued = async move {
            sleep(Duration::from_secs(6)).await;
            queue.send("news").await.unwrap();
            sleep(Duration::from_secs(19)).await;
        };
        let seconds = sent
            .filter(|message| std::future::ready(matches!(message, Message::Text(_))))
            .map(|_| begun.elapsed().as_secs())
            .collect::<Vec<u64>>();
        tokio::join!(written, queued, seconds).2
    }

    #[tokio::test(start_paused = true)]
    async fn a_heartbeat_fills_every_silence_for_apps_that_ask_for_it() {
        assert_eq!(seconds_with_a_text(true).await, [0, 4, 6, 10, 14, 18, 22]);
        assert_eq!(seconds_with_a_text(false).await, [6]);
    }

    #[tokio::test(start_paused = true)]
    async fn pongs_keep_a_session_open_and_silence_closes_it() {
        let sessions = Arc::new(Sessions::<RiderId, ()>::new(&SessionConfig::default()));
        let begun = Instant::now();
        let app = sessions.connect(RiderId::from(Uuid::from_u128(1)), begun + 100 * IDLE);
        let close_signal = app.guard.close_signal();
        let pongs = futures::stream::unfold(5, |left| async move {
            if left == 0 {
                std::future::pending::<()>().await;
            }
            sleep(IDLE * 2 / 3).await;
            Some((Ok(Message::Pong(Default::default())), left - 1))
        });
        let received_at = Arc::new(Mutex::new(begun));
        let mut frames = frames(Box::pin(pongs), close_signal.clone(), received_at.clone());
        let reason = tokio::select! {
            never = close_when_idle(&close_signal, &received_at, IDLE) => match never {},
            reason = close_signal.closed() => reason,
            frames = frames.next() => panic!("{frames:?}"),
        };
        assert_eq!(reason, CloseReason::Idle);
        assert_eq!(begun.elapsed(), 5 * (IDLE * 2 / 3) + IDLE);
    }
}
