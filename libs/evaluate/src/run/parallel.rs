//! Runs simulations at the same time.

use std::{
    sync::{
        atomic::{AtomicUsize, Ordering},
        mpsc,
    },
    thread,
};

/// Runs all jobs, up to `threads` at the same time, and calls `done` after each one. The results
/// are in the order of the jobs.
pub(crate) fn in_parallel<R: Send>(
    threads: usize,
    jobs: usize,
    work: impl Fn(usize) -> R + Sync,
    mut done: impl FnMut(usize, &R),
) -> Vec<R> {
    let next = AtomicUsize::new(0);
    let (sender, receiver) = mpsc::channel();
    let next = &next;
    let work = &work;
    thread::scope(|scope| {
        for _ in 0..threads.clamp(1, jobs.max(1)) {
            let sender = sender.clone();
            scope.spawn(move || {
                loop {
                    let job = next.fetch_add(1, Ordering::Relaxed);
                    // The receiver is dropped only after this thread has ended.
                    if job >= jobs || sender.send((job, work(job))).is_err() {
                        break;
                    }
                }
            });
        }
        drop(sender);
        let mut results: Vec<(usize, R)> = receiver
            .into_iter()
            .inspect(|(job, result)| done(*job, result))
            .collect();
        results.sort_unstable_by_key(|&(job, _)| job);
        results.into_iter().map(|(_, result)| result).collect()
    })
}
