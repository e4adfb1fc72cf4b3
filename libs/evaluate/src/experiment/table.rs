//! Formats the result of an analysis as table rows.

use super::analysis::{Analysis, ArmFigures, Compared, FIGURES};

pub const COLUMNS: [&str; FIGURES + 2] = [
    "arm",
    "requests",
    "served %",
    "wait s",
    "median s",
    "p95 s",
    "≤ 5 min %",
    "≤ 8 min %",
];

/// Whether a statistic is a share. The others are in seconds.
const SHARES: [bool; FIGURES] = [true, false, false, false, true, true];

/// Describes what was compared.
pub fn summary(of: &Analysis) -> String {
    format!(
        "experiment {}: {} pairs of blocks, {} cell groups, {} periods; {}",
        of.experiment, of.pairs, of.groups, of.periods, of.left_out
    )
}

/// Returns a row for each arm, one for the difference with its interval, and one for the p-value.
pub fn rows(of: &Analysis) -> Vec<[String; FIGURES + 2]> {
    let [a, b] = &of.arms;
    let difference = of.compared.each_ref();
    vec![
        arm("A", a),
        arm("B", b),
        row("B minus A", String::new(), |at| {
            with_interval(difference[at], SHARES[at])
        }),
        row("p", String::new(), |at| p(difference[at].p_value)),
    ]
}

fn arm(name: &str, of: &ArmFigures) -> [String; FIGURES + 2] {
    let figures = of.figures.all();
    let name = format!("{name} {}", of.policy);
    row(&name, of.requests.to_string(), |at| {
        number(figures[at], SHARES[at], false)
    })
}

fn row(name: &str, requests: String, figure: impl Fn(usize) -> String) -> [String; FIGURES + 2] {
    let mut cells = [name.to_owned(), requests].into_iter();
    std::array::from_fn(|at| cells.next().unwrap_or_else(|| figure(at - 2)))
}

fn with_interval(of: &Compared, share: bool) -> String {
    let it = of.difference;
    format!(
        "{} ({} to {})",
        number(it.mean, share, true),
        number(it.low, share, true),
        number(it.high, share, true)
    )
}

/// Formats shares as percentages and seconds as they are. Missing values are shown as a dash.
fn number(figure: f64, share: bool, signed: bool) -> String {
    if !figure.is_finite() {
        return "–".to_owned();
    }
    match (share, signed) {
        (true, false) => format!("{:.1}", figure * 100.0),
        (true, true) => format!("{:+.1}", figure * 100.0),
        (false, false) => format!("{figure:.0}"),
        (false, true) => format!("{figure:+.1}"),
    }
}

fn p(value: f64) -> String {
    if value < 0.001 {
        "< 0.001".to_owned()
    } else {
        format!("{value:.3}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        compare::Difference,
        experiment::{analysis::Figures, blocks::LeftOut},
    };

    fn analysis() -> Analysis {
        let figures = |served_share| Figures {
            served_share,
            wait_mean_s: 201.4,
            wait_median_s: 180.0,
            wait_p95_s: f64::NAN,
            within_5_min_share: 0.5,
            within_8_min_share: 0.75,
        };
        let arm = |policy: &str, served_share| ArmFigures {
            policy: policy.to_owned(),
            requests: 40,
            figures: figures(served_share),
        };
        let compared = Compared {
            difference: Difference {
                mean: 0.03,
                low: -0.01,
                high: 0.07,
            },
            p_value: 0.0002,
        };
        Analysis {
            experiment: "x".to_owned(),
            arms: [arm("batched", 0.9), arm("swaps", 0.93)],
            compared: [compared; FIGURES],
            pairs: 20,
            groups: 4,
            periods: 10,
            left_out: LeftOut::default(),
        }
    }

    #[test]
    fn the_table_has_a_row_for_each_arm_and_for_the_difference() {
        let rows = rows(&analysis());
        let named: Vec<_> = rows.iter().map(|row| row[0].as_str()).collect();
        assert_eq!(named, ["A batched", "B swaps", "B minus A", "p"]);
        assert_eq!(rows[0][1..6], ["40", "90.0", "201", "180", "–"]);
        assert_eq!(rows[2][2], "+3.0 (-1.0 to +7.0)");
        assert_eq!(
            (rows[2][3].as_str(), rows[3][3].as_str()),
            ("+0.0 (-0.0 to +0.1)", "< 0.001")
        );
        assert!(
            summary(&analysis()).starts_with("experiment x: 20 pairs of blocks, 4 cell groups")
        );
    }
}
