//! Exact minimum-cost assignment on a sparse bipartite graph, where each row has a price for
//! staying unassigned.
//!
//! The algorithm finds shortest augmenting paths, like that of Jonker and Volgenant (Computing 38,
//! 1987). A few rounds of row reduction assign most rows. Then one Dijkstra search on reduced costs
//! assigns each remaining row. Their method assigns every row; here a path may also end by leaving
//! one of its rows unassigned. A search stays in the connected component of its row and stops at
//! the first path end, so the graph need not be split into components.
//!
//! The invariants between any two steps, with `v` for the columns' potentials and `u` for the
//! rows':
//! - `u + v <= cost` on every edge, with equality on chosen edges. `u <= price`, with equality on
//!   unassigned rows. `v <= 0`, with equality on unassigned columns. By linear programming duality
//!   this proves that the result is minimal.
//! - A column that was assigned once stays assigned. A row that the search left unassigned stays
//!   unassigned.
//! - The result depends only on the problem, not on the order of a row's edges.
//!
//! If several solutions have the same minimal cost, it is not specified which one is returned. It
//! may leave more rows unassigned than another one.

#[cfg(test)]
mod tests;

use std::{cmp::Reverse, collections::BinaryHeap};

/// Costs and prices must be between minus and plus this value. Potentials then stay within twice
/// the value and distances within four times, so 64 bits suffice.
pub const COST_LIMIT: i64 = 1 << 40;

/// The maximum number of rows and of columns. It ensures that a sum of costs fits 64 bits.
pub const SIZE_LIMIT: usize = 1 << 22;

/// The number of row reduction rounds before the search. Each is a cheap pass over the unassigned
/// rows. Two is the value of Jonker and Volgenant. Measured run times differ by less than 10 % from
/// 1 to 64 rounds, except that more rounds are slower when columns are scarce.
const REDUCTION_ROUNDS: usize = 2;

/// Rows, columns and the edges between them.
#[derive(Debug, Clone)]
pub struct Problem {
    columns: usize,
    rows: Vec<Row>,
    edges: Vec<Edge>,
}

/// One possible column for a row, with its cost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Edge {
    /// The cost of assigning the row to this column.
    pub cost: i64,
    column: u32,
}

/// An assignment of minimal cost, with the potentials that prove it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Solution {
    /// The chosen edge of each row, or `None` if the row is unassigned.
    pub chosen: Vec<Option<Edge>>,
    /// The sum of the chosen edges' costs and the unassigned rows' prices. It equals the sum of all
    /// potentials.
    pub cost: i64,
    /// The dual value of each row.
    pub row_potentials: Vec<i64>,
    /// The dual value of each column, 0 or less.
    pub column_potentials: Vec<i64>,
}

/// Finds an assignment of minimal cost.
pub fn solve(problem: &Problem) -> Solution {
    let mut solver = Solver::new(problem);
    for row in solver.reduce() {
        solver.search(row);
    }
    solver.solution()
}

impl Problem {
    /// Creates a problem with this number of columns and no rows.
    ///
    /// # Panics
    /// Panics if there are more columns than [`SIZE_LIMIT`].
    pub fn new(columns: usize) -> Self {
        assert!(columns <= SIZE_LIMIT, "{columns} columns are too many");
        Self {
            columns,
            rows: Vec::new(),
            edges: Vec::new(),
        }
    }

    /// Adds a row with the price of leaving it unassigned, and its possible columns with their
    /// costs. An edge is never chosen if it costs as much as the price or more.
    ///
    /// # Panics
    /// Panics if a column does not exist, if a cost or the price exceeds [`COST_LIMIT`], or if
    /// there are more rows than [`SIZE_LIMIT`].
    pub fn push_row(&mut self, price: i64, edges: impl IntoIterator<Item = (usize, i64)>) {
        assert!(self.rows.len() < SIZE_LIMIT, "too many rows");
        assert!(
            (-COST_LIMIT..=COST_LIMIT).contains(&price),
            "price {price} is out of range"
        );
        let start = self.edges.len();
        for (column, cost) in edges {
            assert!(column < self.columns, "column {column} of {}", self.columns);
            assert!(
                (-COST_LIMIT..=COST_LIMIT).contains(&cost),
                "cost {cost} is out of range"
            );
            // An edge that is left out satisfies the invariants, because u <= price <= cost and v
            // <= 0.
            if cost < price {
                self.edges.push(Edge {
                    cost,
                    column: column as u32,
                });
            }
        }
        self.edges[start..].sort_unstable();
        self.rows.push(Row {
            price,
            start,
            end: self.edges.len(),
        });
    }

    /// The edges of a row, cheapest first.
    fn edges(&self, row: usize) -> &[Edge] {
        let Row { start, end, .. } = self.rows[row];
        &self.edges[start..end]
    }
}

impl Edge {
    pub const fn column(self) -> usize {
        self.column as usize
    }
}

#[derive(Debug, Clone, Copy)]
struct Row {
    price: i64,
    /// The row's edges are `edges[start..end]`.
    start: usize,
    end: usize,
}

/// The shortest known path to a column: its length, the last row on it, and the edge from that row.
#[derive(Clone, Copy)]
struct Label {
    distance: i64,
    row: u32,
    edge: Edge,
}

const UNREACHED: Label = Label {
    distance: i64::MAX,
    row: 0,
    edge: Edge { cost: 0, column: 0 },
};

/// The end of an augmenting path: an unassigned column, or a row that becomes unassigned.
enum End {
    Column(usize),
    Unassigned(usize),
}

struct Solver<'a> {
    problem: &'a Problem,
    /// The chosen edge of each row.
    chosen: Vec<Option<Edge>>,
    /// The row that each column is assigned to.
    assigned_row: Vec<Option<u32>>,
    potential: Vec<i64>,
    labels: Vec<Label>,
    /// The columns whose labels must be cleared after this search.
    reached: Vec<usize>,
    /// The columns whose shortest distance is final.
    scanned: Vec<usize>,
    queue: BinaryHeap<Reverse<(i64, u32)>>,
}

impl<'a> Solver<'a> {
    fn new(problem: &'a Problem) -> Self {
        Self {
            problem,
            chosen: vec![None; problem.rows.len()],
            assigned_row: vec![None; problem.columns],
            potential: vec![0; problem.columns],
            labels: vec![UNREACHED; problem.columns],
            reached: Vec::new(),
            scanned: Vec::new(),
            queue: BinaryHeap::new(),
        }
    }

    /// Assigns most rows. Each row lowers the potential of its best column by as much as its second
    /// best choice allows. A row that loses its column to another one tries again in the next
    /// round. Returns the rows that are still free after the last round.
    fn reduce(&mut self) -> Vec<usize> {
        let mut free: Vec<usize> = (0..self.problem.rows.len()).collect();
        for _ in 0..REDUCTION_ROUNDS {
            free = free.into_iter().filter_map(|row| self.bid(row)).collect();
        }
        free
    }

    /// Assigns `row` to its best column, or leaves it unassigned if that is cheaper. Returns the
    /// row that lost the column.
    fn bid(&mut self, row: usize) -> Option<usize> {
        let price = self.problem.rows[row].price;
        let mut best = None;
        let mut best_cost = price;
        let mut second_cost = price;
        for edge in self.problem.edges(row) {
            // Edges are sorted by cost, and potentials only add to the cost.
            if edge.cost >= second_cost {
                break;
            }
            let cost = edge.cost - self.potential[edge.column()];
            if cost < best_cost {
                (best, best_cost, second_cost) = (Some(*edge), cost, best_cost);
            } else if cost < second_cost {
                second_cost = cost;
            }
        }
        self.chosen[row] = best;
        let column = best?.column();
        self.potential[column] -= second_cost - best_cost;
        let displaced_row = self.assigned_row[column].replace(row as u32)? as usize;
        self.chosen[displaced_row] = None;
        Some(displaced_row)
    }

    /// Finds the shortest augmenting path for `root` and changes the assignment along it.
    fn search(&mut self, root: usize) {
        let mut end = End::Unassigned(root);
        let mut length = self.problem.rows[root].price;
        // Continuing from a row costs the edge's cost plus `base`. `base` is the distance so far
        // minus the row's own potential.
        let mut row = root;
        let mut base = 0;
        loop {
            let give_up = base + self.problem.rows[row].price;
            if give_up < length {
                (end, length) = (End::Unassigned(row), give_up);
            }
            for &edge in self.problem.edges(row) {
                if base + edge.cost >= length {
                    break;
                }
                let column = edge.column();
                let distance = base + edge.cost - self.potential[column];
                let known = self.labels[column].distance;
                if distance >= length || distance >= known {
                    continue;
                }
                if known == UNREACHED.distance {
                    self.reached.push(column);
                }
                self.labels[column] = Label {
                    distance,
                    row: row as u32,
                    edge,
                };
                match self.assigned_row[column] {
                    Some(_) => self.queue.push(Reverse((distance, edge.column))),
                    None => (end, length) = (End::Column(column), distance),
                }
            }
            let Some((column, distance)) = self.nearest(length) else {
                break;
            };
            self.scanned.push(column);
            row = self.assigned_row[column].expect("only assigned columns are queued") as usize;
            let held = self.chosen[row].expect("an assigned row has a chosen edge");
            base = distance - (held.cost - self.potential[column]);
        }
        for column in self.scanned.drain(..) {
            self.potential[column] += self.labels[column].distance - length;
        }
        self.augment(root, end);
        self.queue.clear();
        for column in self.reached.drain(..) {
            self.labels[column] = UNREACHED;
        }
    }

    /// The nearest column that is not yet scanned, if it is nearer than `length`.
    fn nearest(&mut self, length: i64) -> Option<(usize, i64)> {
        while let Some(Reverse((distance, column))) = self.queue.pop() {
            if distance >= length {
                return None;
            }
            // A shorter path was found after this entry was queued.
            if distance > self.labels[column as usize].distance {
                continue;
            }
            return Some((column as usize, distance));
        }
        None
    }

    /// Reassigns the rows on the path from `root` to `end`, starting at its end.
    fn augment(&mut self, root: usize, end: End) {
        let mut open = match end {
            End::Column(column) => Some(column),
            End::Unassigned(row) => self.chosen[row].take().map(Edge::column),
        };
        while let Some(column) = open {
            let Label { row, edge, .. } = self.labels[column];
            self.assigned_row[column] = Some(row);
            open = self.chosen[row as usize].replace(edge).map(Edge::column);
            assert_eq!(
                open.is_none(),
                row as usize == root,
                "a path starts at its root"
            );
        }
    }

    fn solution(self) -> Solution {
        let rows = self.problem.rows.iter().zip(&self.chosen);
        let cost = rows
            .clone()
            .map(|(row, chosen)| chosen.map_or(row.price, |edge| edge.cost))
            .sum();
        let row_potentials = rows
            .map(|(row, chosen)| {
                chosen.map_or(row.price, |edge| edge.cost - self.potential[edge.column()])
            })
            .collect();
        Solution {
            chosen: self.chosen,
            cost,
            row_potentials,
            column_potentials: self.potential,
        }
    }
}
