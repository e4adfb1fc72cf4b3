//! Sends the messages of an event when its look-ups have ended, without delaying the next event. So
//! a slow identity service delays only the users whose messages need it, and nobody else's offer.
//!
//! Invariant: each user gets their messages in the order of the events.

use std::{collections::HashMap, sync::Arc};

use futures::{FutureExt as _, future::join_all};
use hexcab_chassis::Tasks;
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use crate::callers::auth::User;

/// With more events waiting, the consumer waits, too. It is ten seconds of the busiest city.
const WAITING_MAX: usize = 10_000;

pub(super) struct InOrder {
    /// For each user with a waiting event, the signal that their last one was sent.
    last: Arc<Mutex<HashMap<User, CancellationToken>>>,
    room: Arc<Semaphore>,
    tasks: Tasks,
}

impl InOrder {
    pub fn new(tasks: Tasks) -> Self {
        Self {
            last: Arc::default(),
            room: Arc::new(Semaphore::new(WAITING_MAX)),
            tasks,
        }
    }

    /// Calls `send` after `look_up`, and after the earlier events of these users.
    pub async fn send(
        &self,
        users: Vec<User>,
        look_up: impl Future<Output = ()> + Send + 'static,
        send: impl FnOnce() + Send + 'static,
    ) {
        let room = self.room.clone().acquire_owned().await;
        let earlier = self.earlier(&users);
        let sending = async move {
            tokio::join!(
                look_up,
                join_all(earlier.iter().map(CancellationToken::cancelled))
            );
            send();
        };
        let mut sending = Box::pin(sending.in_current_span());
        // Most events need no look-up, and so no task.
        if (&mut sending).now_or_never().is_some() {
            return;
        }
        let sent = CancellationToken::new();
        let last = self.last.clone();
        last.lock()
            .extend(users.iter().map(|user| (*user, sent.clone())));
        self.tasks.spawn("push", async move {
            sending.await;
            sent.cancel();
            let mut last = last.lock();
            for user in &users {
                if last.get(user).is_some_and(CancellationToken::is_cancelled) {
                    last.remove(user);
                }
            }
            drop(room);
            Ok(())
        });
    }

    fn earlier(&self, users: &[User]) -> Vec<CancellationToken> {
        let last = self.last.lock();
        users
            .iter()
            .filter_map(|user| last.get(user).cloned())
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::{Instant, sleep};
    use uuid::Uuid;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_slow_look_up_delays_only_the_later_events_of_its_users() {
        let in_order = InOrder::new(Tasks::new());
        let sent = Arc::new(Mutex::new(Vec::new()));
        let began = Instant::now();
        for (event, drivers, look_up_s) in [
            ("slow", vec![1], 3),
            ("other driver", vec![2], 0),
            ("both", vec![1, 2], 1),
            ("behind both", vec![2], 0),
            ("third driver", vec![3], 1),
        ] {
            let users = drivers
                .into_iter()
                .map(|number| User::Driver(Uuid::from_u128(number).into()));
            let sent = sent.clone();
            let send = move || sent.lock().push((event, began.elapsed().as_secs()));
            in_order
                .send(users.collect(), sleep(Duration::from_secs(look_up_s)), send)
                .await;
        }
        sleep(Duration::from_secs(60)).await;
        let expected = [
            ("other driver", 0),
            ("third driver", 1),
            ("slow", 3),
            ("both", 3),
            ("behind both", 3),
        ];
        assert_eq!(*sent.lock(), expected);
        assert!(in_order.last.lock().is_empty());
    }
}
