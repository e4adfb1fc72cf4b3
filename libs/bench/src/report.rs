//! The medians of all rounds, and the tables in docs/reference/benchmarks.md.

use anyhow::Context as _;
use sqlx::{Connection as _, PgConnection};

const PAGE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../docs/reference/benchmarks.md"
);

/// The median of a figure over all rounds. There must be one.
pub fn median<T>(rounds: &[T], of: impl Fn(&T) -> f64) -> f64 {
    let mut values: Vec<f64> = rounds.iter().map(of).collect();
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// A sentence with the lowest and the highest ratio to pgbench in these rounds.
pub fn ratio_spread<T>(rounds: &[T], ratio: impl Fn(&T) -> f64) -> String {
    let lowest = rounds.iter().map(&ratio).fold(f64::INFINITY, f64::min);
    let highest = rounds.iter().map(&ratio).fold(0.0, f64::max);
    format!("The rounds' ratios range from {lowest:.2} to {highest:.2}.")
}

/// Describes the machine, the server with this database, and the build.
///
/// # Errors
/// Fails if the server does not answer.
pub async fn machine(url: &str) -> anyhow::Result<String> {
    let mut database = PgConnection::connect(url).await?;
    let mut setting = async |sql: &'static str| {
        let value = sqlx::query_scalar::<_, String>(sql);
        value.fetch_one(&mut database).await
    };
    let version = setting("SHOW server_version").await?;
    let fsync = setting("SHOW fsync").await?;
    let averages = std::fs::read_to_string("/proc/loadavg").unwrap_or_default();
    let load = averages.split(' ').next().unwrap_or("unknown").to_owned();
    let cores = std::thread::available_parallelism().map_or(0, usize::from);
    Ok(format!(
        "{cores} cores, PostgreSQL {version}, fsync {fsync}, load average {load}"
    ))
}

/// Replaces the tables of `./dev bench NAME` in docs/reference/benchmarks.md.
pub(crate) fn write(name: &str, tables: &str) -> anyhow::Result<()> {
    let page = std::fs::read_to_string(PAGE).with_context(|| format!("cannot read {PAGE}"))?;
    std::fs::write(PAGE, replaced(&page, name, tables)?)
        .with_context(|| format!("cannot write {PAGE}"))
}

fn replaced(page: &str, name: &str, tables: &str) -> anyhow::Result<String> {
    let begin = format!("<!-- ./dev bench {name} -->");
    let end = format!("<!-- end of ./dev bench {name} -->");
    let (before, rest) = page
        .split_once(&begin)
        .with_context(|| format!("docs/reference/benchmarks.md has no line {begin}"))?;
    let (_, after) = rest
        .split_once(&end)
        .with_context(|| format!("docs/reference/benchmarks.md has no line {end}"))?;
    Ok(format!("{before}{begin}\n{tables}{end}{after}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_tables_of_a_benchmark_are_replaced() {
        let page = "# B\n<!-- ./dev bench a -->\nold\n<!-- end of ./dev bench a -->\nrest\n";
        let written = replaced(page, "a", "new\n").unwrap();
        assert_eq!(written, page.replace("old", "new"));
        assert!(replaced(page, "b", "new").is_err());
        assert_eq!(median(&[3.0, 1.0, 2.0], |value| *value), 2.0);
        assert!(ratio_spread(&[3.0, 1.0, 2.0], |value| *value).contains("1.00 to 3.00"));
    }
}
