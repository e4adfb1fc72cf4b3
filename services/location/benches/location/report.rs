//! Creates the tables of docs/reference/benchmarks.md: medians of all rounds, and ratios to peers.

use std::{fmt::Write as _, path::Path};

use anyhow::Context as _;

use super::{
    LIMIT, Options, RADIUS_M,
    latency::Latency,
    process::{load_average, machine},
};

const PAGE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../docs/reference/benchmarks.md"
);
const BEGIN: &str = "<!-- ./dev bench location -->";
const END: &str = "<!-- end of ./dev bench location -->";

/// The results of one round at one size. Rates are per second of the server's CPU time.
#[derive(Debug, Clone, Default)]
pub struct Figures {
    pub pings: f64,
    pub nearby: f64,
    pub nearby_batch: f64,
    pub decode_only: f64,
    pub empty_call: f64,
    /// Rates of position updates and of searches.
    pub redis: Option<(f64, f64)>,
    pub tile38: Option<(f64, f64)>,
    pub bytes_each: f64,
    pub latency: Option<Latency>,
    /// The latency of an empty call to the bare server during the same pings.
    pub empty_latency: Option<Latency>,
}

pub struct Report {
    sizes: Vec<usize>,
    rounds: Vec<(usize, Figures)>,
}

type Of = fn(&Figures) -> Option<f64>;

/// The name of a ratio, and its calculation.
const RATIOS: [(&str, Of); 6] = [
    ("pings / Redis GEOADD", |round| {
        Some(round.pings / round.redis?.0)
    }),
    ("pings / decode-only stream", |round| {
        Some(round.pings / round.decode_only)
    }),
    ("FindNearby / empty unary call", |round| {
        Some(round.nearby / round.empty_call)
    }),
    ("FindNearbyBatch points / empty unary call", |round| {
        Some(round.nearby_batch / round.empty_call)
    }),
    ("FindNearby / Redis GEOSEARCH", |round| {
        Some(round.nearby / round.redis?.1)
    }),
    ("FindNearby / Tile38 NEARBY", |round| {
        Some(round.nearby / round.tile38?.1)
    }),
];

const RATES: [(&str, Of); 9] = [
    ("Redis GEOADD, 100 per command, pipelined", |round| {
        Some(round.redis?.0)
    }),
    ("Tile38 SET, pipelined", |round| Some(round.tile38?.0)),
    ("decode-only stream (floor)", |round| {
        Some(round.decode_only)
    }),
    ("**hexcab pings, stream of batches of 1,000**", |round| {
        Some(round.pings)
    }),
    ("Redis GEOSEARCH, pipelined", |round| Some(round.redis?.1)),
    ("Tile38 NEARBY, pipelined", |round| Some(round.tile38?.1)),
    ("empty unary call (floor)", |round| Some(round.empty_call)),
    ("**hexcab FindNearby**", |round| Some(round.nearby)),
    (
        "**hexcab FindNearbyBatch, points of batches of 100**",
        |round| Some(round.nearby_batch),
    ),
];

impl Report {
    pub fn new(options: &Options) -> Self {
        Self {
            sizes: options.sizes.clone(),
            rounds: Vec::new(),
        }
    }

    pub fn add(&mut self, size: usize, figures: Figures) {
        self.rounds.push((size, figures));
    }

    fn sorted(&self, size: usize, of: impl Fn(&Figures) -> Option<f64>) -> Vec<f64> {
        let mut values: Vec<f64> = self
            .rounds
            .iter()
            .filter(|(known, _)| *known == size)
            .filter_map(|(_, round)| of(round))
            .collect();
        values.sort_by(f64::total_cmp);
        values
    }

    fn median(&self, size: usize, of: impl Fn(&Figures) -> Option<f64>) -> Option<f64> {
        let values = self.sorted(size, of);
        values.get(values.len() / 2).copied()
    }

    pub fn table(&self) -> String {
        let rounds = self.rounds.len() / self.sizes.len();
        let mut table = format!(
            "Per second of the server's CPU time, over TCP on one machine, the server on one core and the client on \
             the other; {LIMIT} nearest within {RADIUS_M} m; medians of {rounds} rounds; {}, load average {}.\n\n",
            machine(),
            load_average(),
        );
        self.head(&mut table);
        for (name, of) in RATES {
            self.row(&mut table, name, |size| self.median(size, of).map(rate));
        }
        table.push_str("\nRatios in the same rounds, with the lowest and the highest:\n\n");
        self.head(&mut table);
        for (name, of) in RATIOS {
            self.row(&mut table, name, |size| {
                let ratio = self.median(size, of)?;
                let all = self.sorted(size, of);
                Some(format!(
                    "{ratio:.2} ({:.2} to {:.2})",
                    all.first()?,
                    all.last()?
                ))
            });
        }
        self.row(&mut table, "memory per driver, bytes", |size| {
            Some(format!(
                "{:.0}",
                self.median(size, |round| Some(round.bytes_each))?
            ))
        });
        self.rest(&mut table);
        table
    }

    fn rest(&self, table: &mut String) {
        if let (Some(small), Some(large)) = (
            self.median(10_000, |round| Some(round.pings)),
            self.median(1_000_000, |round| Some(round.pings)),
        ) {
            let _ = writeln!(
                table,
                "\nA ping at 1,000,000 drivers costs {:.2} times what it costs at 10,000.",
                small / large
            );
        }
        let latencies = |of: fn(&Figures) -> Option<Latency>| {
            let quantile = |part: fn(Latency) -> u64| {
                let value = self.median(100_000, |round| Some(part(of(round)?) as f64))?;
                Some(value / 1000.0)
            };
            let p50 = quantile(|latency| latency.p50_us)?;
            let p99 = quantile(|latency| latency.p99_us)?;
            Some((p50, p99, quantile(|latency| latency.p999_us)?))
        };
        let said = |(p50, p99, p999): (f64, f64, f64)| {
            format!("p50 {p50:.2} ms, p99 {p99:.2} ms, p99.9 {p999:.2} ms")
        };
        if let (Some(query), Some(empty)) = (
            latencies(|round| round.latency),
            latencies(|round| round.empty_latency),
        ) {
            let _ = writeln!(
                table,
                "\nA query at 100,000 drivers during 50,000 pings per second: {}. An empty call to a bare server that \
                 only decodes the same pings: {}. Ratio of the p99: {:.2}.",
                said(query),
                said(empty),
                query.1 / empty.1
            );
        }
    }

    fn head(&self, table: &mut String) {
        self.row(table, "", |size| Some(format!("{size} drivers")));
        let _ = writeln!(table, "|---|{}", "---:|".repeat(self.sizes.len()));
    }

    /// Leaves out a row without values: that of a peer that is not installed.
    fn row(&self, table: &mut String, name: &str, cell: impl Fn(usize) -> Option<String>) {
        let cells: Option<Vec<String>> = self.sizes.iter().map(|size| cell(*size)).collect();
        if let Some(cells) = cells {
            let _ = writeln!(table, "| {name} | {} |", cells.join(" | "));
        }
    }

    pub fn write(&self, table: &str) -> anyhow::Result<()> {
        let path = Path::new(PAGE);
        let page = std::fs::read_to_string(path).unwrap_or_else(|_| "# Benchmarks\n".to_owned());
        let section = format!("{BEGIN}\n{table}{END}");
        let written = match (page.find(BEGIN), page.find(END)) {
            (Some(begin), Some(end)) => {
                format!("{}{section}{}", &page[..begin], &page[end + END.len()..])
            }
            _ => format!("{page}\n## Location\n\n{section}\n"),
        };
        std::fs::write(path, written).with_context(|| format!("cannot write {}", path.display()))
    }
}

fn rate(value: f64) -> String {
    if value >= 1e6 {
        format!("{:.2}M", value / 1e6)
    } else if value >= 1e3 {
        format!("{:.1}k", value / 1e3)
    } else {
        format!("{value:.0}")
    }
}
