//! The command line of a benchmark.

use anyhow::{Context as _, ensure};

const HELP: &str = "
  --seconds N  length of each measurement (6)
  --rounds N   number of rounds (3); the table has their medians
  --write      also write the table into docs/reference/benchmarks.md";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Options {
    /// The length of each measurement.
    pub seconds: u64,
    pub rounds: usize,
    /// Whether to write the table into docs/reference/benchmarks.md.
    pub write: bool,
}

impl Options {
    /// Reads the arguments of this process, and runs the benchmark. `about` says what it measures.
    ///
    /// # Errors
    /// Fails for an unknown option, or if the benchmark fails.
    pub fn run<F>(about: &str, benchmark: impl FnOnce(Self) -> F) -> anyhow::Result<()>
    where
        F: Future<Output = anyhow::Result<()>>,
    {
        let Some(options) = Self::parse(std::env::args().skip(1))? else {
            println!("{about}\n{HELP}");
            return Ok(());
        };
        tokio::runtime::Builder::new_multi_thread()
            .enable_all()
            .build()?
            .block_on(benchmark(options))
    }

    /// Measures once for each round, and prints the figures of each.
    ///
    /// # Errors
    /// Fails if a measurement fails.
    pub async fn repeat<T: std::fmt::Display>(
        self,
        mut measure: impl AsyncFnMut() -> anyhow::Result<T>,
    ) -> anyhow::Result<Vec<T>> {
        let mut rounds = Vec::new();
        for round in 1..=self.rounds {
            eprintln!("round {round} of {}", self.rounds);
            let figures = measure().await?;
            eprintln!("  {figures}");
            rounds.push(figures);
        }
        Ok(rounds)
    }

    /// Prints the tables of `./dev bench NAME`. With `--write`, it also writes them into the page.
    ///
    /// # Errors
    /// Fails if docs/reference/benchmarks.md has no place for them.
    pub fn publish(self, name: &str, tables: &str) -> anyhow::Result<()> {
        println!("{tables}");
        if self.write {
            crate::report::write(name, tables)?;
        }
        Ok(())
    }

    /// Parses the arguments. Returns `None` if they ask for help.
    fn parse(arguments: impl Iterator<Item = String>) -> anyhow::Result<Option<Self>> {
        let mut options = Self {
            seconds: 6,
            rounds: 3,
            write: false,
        };
        let mut arguments = arguments;
        while let Some(argument) = arguments.next() {
            let mut value = || {
                let value = arguments.next().context("a value is missing")?;
                let number: u32 = value.parse().context("it must be a whole number")?;
                ensure!(number > 0, "it must be more than 0");
                anyhow::Ok(number)
            };
            match argument.as_str() {
                "--seconds" => options.seconds = value().context("--seconds")?.into(),
                "--rounds" => options.rounds = usize::try_from(value().context("--rounds")?)?,
                "--write" => options.write = true,
                "--help" | "-h" => return Ok(None),
                // cargo adds this argument.
                "--bench" => {}
                other => anyhow::bail!("there is no option {other}\n{HELP}"),
            }
        }
        Ok(Some(options))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(arguments: &str) -> anyhow::Result<Option<Options>> {
        Options::parse(arguments.split_whitespace().map(str::to_owned))
    }

    #[test]
    fn options_are_read_and_errors_name_them() {
        let options = parse("--seconds 2 --write --bench").unwrap().unwrap();
        assert_eq!(
            (options.seconds, options.rounds, options.write),
            (2, 3, true)
        );
        assert_eq!(parse("--help").unwrap(), None);
        for (arguments, named) in [
            ("--rounds 0", "--rounds"),
            ("--seconds", "--seconds"),
            ("--fast", "--fast"),
        ] {
            let error = format!("{:#}", parse(arguments).unwrap_err());
            assert!(error.contains(named), "{error}");
        }
    }
}
