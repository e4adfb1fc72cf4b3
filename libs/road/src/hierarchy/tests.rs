//! The hierarchy against a plain search, and the quality of its order.

use std::sync::Arc;

use proptest::{collection::vec, prelude::*};

use super::*;

const NODES: u32 = 30;

/// Bellman and Ford's algorithm.
fn costs_from(start: u32, edges: &[(u32, u32, Cost)]) -> Vec<Option<Cost>> {
    let mut costs = vec![None; NODES as usize];
    costs[start as usize] = Some(0);
    for &(from, to, cost) in (0..NODES).flat_map(|_| edges) {
        let over = costs[from as usize].map(|before| before + cost);
        costs[to as usize] = over.into_iter().chain(costs[to as usize]).min();
    }
    costs
}

proptest! {
    #[test]
    fn every_path_is_a_cheapest_one(
        positions in vec([0f32..9.0, 0f32..9.0], NODES as usize),
        mut edges in vec((0..NODES, 0..NODES, 1..6_u64), 0..120),
        ends in vec((0..NODES, 0..6_u64), 1..4),
    ) {
        edges.retain(|(from, to, _)| from != to);
        let pairs: Vec<_> = edges.iter().map(|&(from, to, _)| [from, to]).collect();
        let hierarchy = Arc::new(Hierarchy::new(order::dissect(&positions, &pairs), &pairs));
        let weighted = edges.iter().map(|&(from, to, cost)| WeightedEdge { from, to, cost });
        let metric = Arc::new(Metric::new(hierarchy, weighted));
        let mut search = Search::new(&metric, ends.clone());
        for start in 0..NODES {
            let costs = costs_from(start, &edges);
            let totals = ends.iter().filter_map(|(end, more)| Some(costs[*end as usize]? + more));
            let cheapest = totals.min();
            assert_eq!(search.cost(start), cheapest);
            let Some(cheapest) = cheapest else { continue };
            let (path, last) = search.path_from(start).unwrap();
            let (end, cost) = path.fold((start, 0), |(at, sum), edge| {
                let (from, to, cost) = edges[edge as usize];
                assert_eq!(from, at);
                (to, sum + cost)
            });
            assert_eq!(last, end);
            assert!(ends.contains(&(end, cheapest - cost)));
        }
    }
}

#[test]
fn the_only_bridge_over_a_river_gets_the_highest_rank() {
    let positions: Vec<_> = (0..100_u8)
        .map(|node| [node % 10, node / 10].map(f32::from))
        .collect();
    let east = (0..100)
        .filter(|node| node % 10 < 9)
        .map(|node| [node, node + 1]);
    let north = (0..90)
        .filter(|node| node / 10 != 5 || *node == 53)
        .map(|node| [node, node + 10]);
    let order = order::dissect(&positions, &east.chain(north).collect::<Vec<_>>());
    assert_eq!(order.last(), Some(&53));
}

#[test]
fn a_stale_or_damaged_order_is_not_read() {
    let dir = tempfile::tempdir().unwrap();
    let edges = [[0, 1], [1, 2]];
    assert_eq!(order_file::read(dir.path(), 3, &edges), None);
    order_file::write(dir.path(), &[0, 2, 1], &edges).unwrap();
    assert_eq!(order_file::read(dir.path(), 3, &edges), Some(vec![0, 2, 1]));
    assert_eq!(order_file::read(dir.path(), 3, &[[0, 1], [0, 2]]), None);

    let file = dir.path().join(order_file::ORDER_FILE);
    let good = std::fs::read(&file).unwrap();
    for at in 0..good.len() {
        let mut flipped = good.clone();
        flipped[at] ^= 1;
        for damaged in [&flipped[..], &good[..at]] {
            std::fs::write(&file, damaged).unwrap();
            assert_eq!(order_file::read(dir.path(), 3, &edges), None);
        }
    }
}
