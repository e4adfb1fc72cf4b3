//! Rides with a processor that has every kind of fault, while workers are killed. After the faults
//! end, all steps finish, nobody was charged twice, and our records agree with the processor's.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use hexcab_chassis::Clock;
use hexcab_payment::config::WebhookConfig;
use hexcab_testkit::{ChaCha8Rng, ReservedPort, eventually, seeded};
use rand::{RngExt as _, SeedableRng as _};
use serde_json::json;
use tokio::task::{AbortHandle, JoinSet};
use tokio_util::sync::CancellationToken;

use super::{request, usd};
use crate::{
    rig::{Ride, Rig, Sandbox},
    webhooks::WebhookFixture,
};

const RIDES: usize = 40;
const WORKERS: usize = 5;
const WEBHOOK_WORKERS: usize = 2;
/// The share of requests to the processor, or of their answers, that are lost.
const LOST: f64 = 0.1;
/// The pause before a worker looks for new steps when none was due.
const LOOK_EVERY: Duration = Duration::from_millis(10);

/// Workers that are killed at random and replaced.
struct WorkerPool {
    rig: Arc<Rig>,
    webhooks: Arc<WebhookFixture>,
    running: JoinSet<()>,
    handles: Vec<AbortHandle>,
    rng: ChaCha8Rng,
}

impl WorkerPool {
    fn new(rig: Arc<Rig>, webhooks: Arc<WebhookFixture>, rng: ChaCha8Rng) -> Self {
        let mut pool = Self {
            rig,
            webhooks,
            running: JoinSet::new(),
            handles: Vec::new(),
            rng,
        };
        for place in 0..WORKERS + WEBHOOK_WORKERS {
            let handle = pool.start(place);
            pool.handles.push(handle);
        }
        pool
    }

    fn start(&mut self, place: usize) -> AbortHandle {
        let never = CancellationToken::new();
        if place < WORKERS {
            let worker = self.rig.worker();
            let rig = self.rig.clone();
            self.running.spawn(async move {
                let mut look = tokio::time::interval(LOOK_EVERY);
                loop {
                    look.tick().await;
                    rig.skip_retry_delays().await;
                    while matches!(worker.work_once().await, Ok(true)) {}
                }
            })
        } else {
            let worker = self.webhooks.worker.clone();
            self.running.spawn(async move {
                let _ = worker.run(1, never).await;
            })
        }
    }

    /// Kills a random worker and replaces it. Sometimes all leases expire, including those of
    /// running workers.
    async fn kill_one(&mut self) {
        let place = self.rng.random_range(0..self.handles.len());
        self.handles[place].abort();
        self.handles[place] = self.start(place);
        if self.rng.random_bool(0.3) {
            self.rig.expire_leases().await;
        }
    }

    /// Kills all workers and replaces none.
    async fn stop(mut self) {
        self.running.shutdown().await;
    }
}

/// Adds faults of every kind for every kind of request.
async fn faults(sandbox: &Sandbox) {
    for (kind, rate) in [
        ("error_500", 0.06),
        ("error_500_kept", 0.03),
        ("decline", 0.05),
        ("webhook_duplicate", 0.2),
        ("webhook_reorder", 0.2),
        ("webhook_wrong_signature", 0.1),
        ("webhook_stale", 0.1),
        ("webhook_lost", 0.1),
    ] {
        sandbox
            .add_fault(json!({"kind": kind, "rate": rate, "delay_ms": 100}))
            .await;
    }
    for on in ["capture", "refund"] {
        sandbox
            .add_fault(json!({"kind": "decline", "on": on, "rate": 0.1}))
            .await;
    }
    sandbox
        .add_fault(json!({"kind": "error_500", "on": "read", "rate": 0.1}))
        .await;
}

async fn end_ride(rig: &Rig, ride: &Ride, rng: &mut ChaCha8Rng) {
    match rng.random_range(0..10) {
        0 => rig.deliver(&ride.cancelled(0)).await,
        1 => rig.deliver(&ride.cancelled(500)).await,
        2 => rig.deliver(&ride.expired()).await,
        3 => rig.deliver(&ride.no_show(600, 300)).await,
        waited => {
            if waited > 7 {
                rig.deliver(&ride.started(400)).await;
            }
            let charge = [2_000, 1_500, 2_300, 2_400][rng.random_range(0..4)];
            rig.deliver(&ride.completed(charge)).await;
        }
    }
}

/// Requests a refund or a tip. Some requests are refused, because nothing was captured.
async fn request_refund_or_tip(rig: &Rig, ride: &Ride, rng: &mut ChaCha8Rng) {
    if rng.random_bool(0.5) {
        let terms = hexcab_payment::intents::domain::refund::RefundTerms {
            amount: rng.random_bool(0.5).then(|| usd(700)),
            clawback: rng.random_bool(0.5),
            earlier: Default::default(),
            reason: "late".into(),
            operator: uuid::Uuid::now_v7().into(),
        };
        let _ = rig.intents.refund(&request(), ride.trip, &terms).await;
    }
    if rng.random_bool(0.4) {
        let key = request();
        let _ = rig.intents.tip(&key, ride.trip, ride.rider, usd(300)).await;
    }
}

/// Opens a dispute about a random captured payment, if there is one.
async fn open_dispute(rig: &Rig, rng: &mut ChaCha8Rng) {
    let taken: Vec<String> = sqlx::query_scalar(
        "SELECT id FROM payment_intents p WHERE status = 'succeeded' AND capture_method = 'manual'
           AND NOT EXISTS (SELECT FROM disputes WHERE payment_intent = p.id)
           AND NOT EXISTS (SELECT FROM refunds WHERE payment_intent = p.id) ORDER BY seq",
    )
    .fetch_all(rig.sandbox.pg.pool())
    .await
    .unwrap();
    if taken.is_empty() {
        return;
    }
    let payment = &taken[rng.random_range(0..taken.len())];
    let url = format!("{}/sandbox/disputes", rig.sandbox.url());
    let _ = reqwest::Client::new()
        .post(url)
        .json(&json!({"payment_intent": payment}))
        .send()
        .await;
}

/// Finishes all steps, and waits until every webhook was delivered.
async fn wait_until_settled(rig: &Rig) {
    rig.finish_all_steps().await;
    eventually(|| async {
        let pending: i64 =
            sqlx::query_scalar("SELECT count(*) FROM deliveries WHERE delivered_at IS NULL")
                .fetch_one(rig.sandbox.pg.pool())
                .await
                .unwrap();
        (pending == 0).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn our_records_match_the_processors_after_random_faults() {
    hexcab_testkit::telemetry();
    let (_, mut rng) = seeded("faulted");
    let port = ReservedPort::reserve();
    let listen = port.addr();
    let sandbox = Sandbox::with_webhooks(format!("http://{listen}/webhooks")).await;
    let rig = Arc::new(Rig::start_with(sandbox, Clock::system()).await);
    let config = WebhookConfig {
        listen,
        ..WebhookConfig::default()
    };
    let webhooks = Arc::new(WebhookFixture::start_with(&rig, config).await);
    faults(&rig.sandbox).await;
    let of_losses = ChaCha8Rng::seed_from_u64(rng.random());
    rig.losses.at_random(LOST, of_losses);

    let of_pool = ChaCha8Rng::seed_from_u64(rng.random());
    let mut pool = WorkerPool::new(rig.clone(), webhooks.clone(), of_pool);
    let rides: Vec<Ride> = (0..RIDES).map(|_| Ride::new()).collect();
    for ride in &rides {
        rig.deliver(&ride.requested()).await;
        pool.kill_one().await;
    }
    for (number, ride) in rides.iter().enumerate() {
        end_ride(&rig, ride, &mut rng).await;
        pool.kill_one().await;
        let ended = &rides[rng.random_range(0..=number)];
        request_refund_or_tip(&rig, ended, &mut rng).await;
        if rng.random_bool(0.2) {
            open_dispute(&rig, &mut rng).await;
        }
    }
    rig.losses.stop();
    rig.sandbox.clear_faults().await;
    // Running workers would take steps from each other whenever the leases expire, and their
    // transactions could use up the attempts of the requests below.
    pool.stop().await;
    wait_until_settled(&rig).await;
    // Make sure that there is at least one refund and one dispute to compare.
    let refunded = rig.captured().await;
    let disputed = rig.captured().await;
    rig.refund(&refunded, 500).await;
    let payment = rig.payment_of(&disputed).await;
    let body = json!({"payment_intent": payment.0});
    rig.sandbox.trigger("disputes", body).await;
    wait_until_settled(&rig).await;

    let run = rig.reconcile().await;
    let mut open = rig.open_mismatches().await;
    open.retain(|(kind, ..)| kind != "CHARGEBACK_UNANSWERED");
    assert_eq!(open, []);
    assert_eq!(rig.ledger_violations().await, []);
    assert!(run.tally.refunds > 0 && run.tally.disputes > 0);
    println!("{:?}", run.tally);

    // Nobody was charged twice: each key has at most one payment that is held or captured.
    let twice: Vec<(String, i64)> = sqlx::query_as(
        "SELECT metadata->>'key', count(*) FROM payment_intents WHERE status IN ('requires_capture', 'succeeded')
         GROUP BY 1 HAVING count(*) > 1
         UNION ALL SELECT metadata->>'key', count(*) FROM refunds WHERE status = 'succeeded' GROUP BY 1 HAVING count(*) > 1",
    )
    .fetch_all(rig.sandbox.pg.pool())
    .await
    .unwrap();
    assert_eq!(twice, []);
    let states: Vec<(String, i64)> =
        sqlx::query_as("SELECT state, count(*) FROM intents GROUP BY 1 ORDER BY 1")
            .fetch_all(rig.pg.pool())
            .await
            .unwrap();
    let states: BTreeMap<String, i64> = states.into_iter().collect();
    println!("{states:?}");
    for state in ["REQUIRES_HOLD", "UNKNOWN", "HELD"] {
        assert!(!states.contains_key(state), "every ride ended: {states:?}");
    }
}
