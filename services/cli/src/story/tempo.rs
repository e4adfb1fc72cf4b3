//! Lets the clock of a story's own city run fast while people wait or drive. Restarts and payments
//! take real time, so the clock has its normal speed for them.

use std::{convert::Infallible, time::Duration};

use hexcab_chassis::{ClockConfig, PaceSetter};
use hexcab_simulator::{Simulation, keep_pace};
use tokio::{
    sync::watch,
    time::{Instant, sleep},
};

pub const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A new speed applies half a second after it was set.
const CHANGE_TAKES: Duration = Duration::from_millis(500);

#[derive(Clone, Default)]
pub struct Tempo(watch::Sender<bool>);

impl Tempo {
    pub fn set_fast(&self, is_fast: bool) {
        self.0
            .send_if_modified(|present| std::mem::replace(present, is_fast) != is_fast);
    }

    /// Applies the tempo to the city's clock, if there is one that the story may change.
    pub async fn conduct(self, clock: Option<&ClockConfig>, simulation: &Simulation) -> Infallible {
        let mut changes = self.0.subscribe();
        while let Some((clock, mut setter)) = clock.zip(clock.and_then(PaceSetter::new)) {
            let speed = if *changes.borrow_and_update() {
                clock.speed()
            } else {
                1.0
            };
            let keep = async {
                while matches!(setter.set(speed), Ok(false)) {
                    sleep(POLL_INTERVAL).await;
                }
                sleep(CHANGE_TAKES).await;
                keep_pace(setter, &simulation.clock, speed, &simulation.response_times).await;
            };
            tokio::select! {
                () = keep => {}
                _ = changes.changed() => {}
            }
        }
        std::future::pending().await
    }
}

/// Returns whether the condition has held within this real time.
pub async fn wait_for(patience: Duration, condition: impl AsyncFn() -> bool) -> bool {
    let started = Instant::now();
    while !condition().await {
        if started.elapsed() > patience {
            return false;
        }
        sleep((started.elapsed() / 4).clamp(POLL_INTERVAL, 10 * POLL_INTERVAL)).await;
    }
    true
}
