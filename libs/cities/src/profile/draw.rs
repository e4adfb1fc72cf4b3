//! Draws random items by weight. The caller passes the random number generator, so the same seed
//! gives the same result.

use rand::{Rng, RngExt};

/// Items with weights. Items with weight 0 are never drawn.
pub(super) struct Weighted<T> {
    items: Vec<T>,
    /// The sum of the weights up to and including each item.
    sums: Vec<f64>,
}

impl<T: PartialEq> Weighted<T> {
    pub(super) fn new(weighted: impl IntoIterator<Item = (T, f64)>) -> Self {
        let mut items = Vec::new();
        let mut sums = Vec::new();
        let mut sum = 0.0;
        for (item, weight) in weighted.into_iter().filter(|(_, weight)| *weight > 0.0) {
            sum += weight;
            items.push(item);
            sums.push(sum);
        }
        Self { items, sums }
    }

    pub(super) fn total(&self) -> f64 {
        self.sums.last().copied().unwrap_or(0.0)
    }

    /// The item's share of all weights, or 0 if it is not in the list.
    #[cfg(test)]
    pub(super) fn share(&self, item: &T) -> f64 {
        let Some(at) = self.items.iter().position(|other| other == item) else {
            return 0.0;
        };
        let before = at.checked_sub(1).map_or(0.0, |before| self.sums[before]);
        (self.sums[at] - before) / self.total()
    }

    /// Draws an item. Returns `None` if there are no items.
    pub(super) fn draw(&self, rng: &mut impl Rng) -> Option<&T> {
        if self.items.is_empty() {
            return None;
        }
        let aim = rng.random::<f64>() * self.total();
        let at = self.sums.partition_point(|&sum| sum <= aim);
        self.items.get(at).or(self.items.last())
    }
}

pub(super) fn one_of<'a, T>(items: &'a [T], rng: &mut impl Rng) -> Option<&'a T> {
    if items.is_empty() {
        None
    } else {
        items.get(rng.random_range(0..items.len()))
    }
}
