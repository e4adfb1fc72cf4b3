//! `./dev test`: runs all test binaries with one Postgres, or those that a filter selects.
//!
//! Tests often wait, so several binaries run at the same time. The output of each is printed as a
//! whole when it has finished.

mod admission;
mod failure;
mod plan;
mod postgres;
mod progress;
mod recorded;
mod selection;
mod skipped;

use std::{
    fs::{self, File},
    io::{self, Seek as _, Write as _},
    num::NonZero,
    path::PathBuf,
    process::{Command, Stdio},
    sync::atomic::{AtomicBool, Ordering::Relaxed},
    time::{Duration, Instant},
};

use anyhow::{Context as _, ensure};

use self::{
    admission::Admission, plan::Job, postgres::Postgres, recorded::RecordedSuite,
    selection::Filters, skipped::Skipped,
};
use crate::{
    cleanup::Session,
    compile::{self, SCENARIOS},
    environment::variable,
    parallel, process, terminal,
    workspace::{Workspace, create_folder},
};

/// Each scenario names its groups: the shared city on the local stack, which has the real stores,
/// one of the two on the embedded stack, those that start their own city, or those that run alone.
const GROUPS: &str = "local embedded browser own alone";
/// A single certificate in place of the system's, which every new HTTP client would parse.
const CERTIFICATE: &str = "libs/testkit/src/smtp_server/server.pem";
/// Selects one stack for all scenarios.
const STACK: &str = "HEXCAB_STACK";
/// At most one binary runs for each processor, and these in addition.
const WAITING_BINARIES: usize = 4;

/// Prints the files with the tests that these arguments select, or nothing if they select all.
/// `./dev` installs the tools that these files need.
pub fn print_files(workspace: &Workspace, arguments: &[&str]) -> anyhow::Result<()> {
    let selection = Filters::parse(arguments).select(workspace)?;
    for file in selection.unwrap_or_default().files {
        writeln!(io::stdout(), "{}", file.display())?;
    }
    Ok(())
}

pub fn run(workspace: &Workspace, arguments: &[&str]) -> anyhow::Result<()> {
    let filters = Filters::parse(arguments);
    let limit = progress::limit()?;
    let _lock = workspace.lock("test")?;
    let binaries = match filters.select(workspace)? {
        None => compile::all_tests(workspace)?,
        Some(selection) => compile::tests(workspace, &selection.targets)?,
    };
    // `hexcab` runs the shared server, and building it means building every service. So tests that
    // need no city start servers of their own.
    let postgres = if binaries.iter().any(|binary| binary.target == SCENARIOS) {
        compile::binary(workspace, "hexcab")?;
        Some(Postgres::start(workspace)?)
    } else {
        None
    };
    let logs = workspace.target().join("test-logs");
    create_folder(&logs)?;
    let count = binaries.len();
    ensure!(
        count > 0,
        "cargo lists no test binary in target/artifacts.json"
    );
    let groups = variable(STACK).unwrap_or_else(|| GROUPS.to_owned());
    let jobs = plan::jobs(binaries, &groups, |file| {
        fs::metadata(file).map_or(0, |metadata| metadata.len())
    });
    let processors = std::thread::available_parallelism().map_or(1, NonZero::get);
    let runner = Runner {
        workspace,
        has_run_a_test: AtomicBool::new(false),
        logs,
        limit,
        admission: Admission::new(processors + 1),
        postgres,
        arguments: &filters.arguments,
        skipped: Skipped::default(),
        recorded: RecordedSuite::default(),
    };

    let began = Instant::now();
    terminal::step(format_args!("running {count} test binaries"));
    let failed = parallel::failures(&jobs, processors + WAITING_BINARIES, |job| {
        runner
            .run(job)
            .inspect_err(terminal::error)
            .unwrap_or(false)
    });
    let seconds = began.elapsed().as_secs();

    for job in &failed {
        runner.print_failure(job);
    }
    let other_stack = variable(STACK)
        .filter(|_| jobs.iter().any(|job| job.group.is_some()))
        .map(|stack| format!("only on the stack {stack} ({STACK})"));
    drop(runner.postgres);
    let skipped = runner.skipped.summary();
    let is_whole_run = arguments.is_empty();
    let but: String = skipped
        .iter()
        .chain(&other_stack)
        .chain(&runner.recorded.summary())
        .chain(&is_whole_run.then(crate::long_suites::not_run))
        .flat_map(|remark| ["; ", remark])
        .collect();
    ensure!(
        failed.is_empty(),
        "{} of {} runs of test binaries failed after {seconds} s{but}",
        failed.len(),
        jobs.len()
    );
    ensure!(
        skipped.is_none() || variable("CI").is_none(),
        "CI must run every test{but}"
    );
    ensure!(
        runner.has_run_a_test.into_inner() || arguments.contains(&"--list"),
        "no test has run: the selected ones are ignored, or --exact lacks a whole path such as money::tests::NAME"
    );
    let which = if skipped.is_some() {
        "the other"
    } else if is_whole_run {
        "all"
    } else {
        "the selected"
    };
    terminal::step(format_args!("{which} tests passed after {seconds} s{but}"));
    Ok(())
}

struct Runner<'a> {
    workspace: &'a Workspace,
    has_run_a_test: AtomicBool,
    logs: PathBuf,
    limit: Duration,
    admission: Admission,
    postgres: Option<Postgres>,
    arguments: &'a [&'a str],
    skipped: Skipped,
    recorded: RecordedSuite,
}

impl Runner<'_> {
    /// Runs one binary and prints its output. Returns whether it has passed.
    fn run(&self, job: &Job) -> anyhow::Result<bool> {
        let _permit = self.admission.wait(job.position, job.load());
        let began = Instant::now();
        // A file and not a pipe: a process that a test leaves behind would keep a pipe open.
        let log = self.logs.join(job.log_name());
        let output = File::create(&log).with_context(|| format!("cannot write {log:?}"))?;
        let mut tests = Session::start(self.workspace, &mut self.command(job, &output)?)?;
        let name = job.name(&self.workspace.root);
        let status = progress::wait(&mut tests.leader, &name, &log, self.limit)?;
        let exit_code = process::exit_code(status);
        let process_id = tests.leader.id();
        drop(tests);
        (&output).seek(io::SeekFrom::End(0))?;
        if let Some(postgres) = &self.postgres
            && let Err(error) = postgres.drop_databases(process_id, &output)
        {
            writeln!(&output, "the databases were not dropped: {error:#}")?;
        }

        let seconds = began.elapsed().as_secs();
        let printed = fs::read(&log)?;
        let text = String::from_utf8_lossy(&printed);
        let passed = progress::passed(&text);
        self.has_run_a_test
            .fetch_or(passed.is_some_and(|count| count > 0), Relaxed);
        // A test that exits the process with 0 also ends all others.
        let has_ended_early = passed.is_none() && !self.arguments.contains(&"--list");
        self.skipped.read(&text);
        self.recorded.read(&text);
        let mut stdout = io::stdout().lock();
        writeln!(stdout, "\n     Running {name} ({seconds} s)")?;
        stdout.write_all(&printed)?;
        if exit_code != 0 {
            writeln!(stdout, "FAILED: {name}, exit code {exit_code}")?;
        } else if has_ended_early {
            writeln!(stdout, "FAILED: {name} has exited without a result")?;
        }
        stdout.flush()?;
        Ok(exit_code == 0 && !has_ended_early)
    }

    fn print_failure(&self, job: &Job) {
        terminal::line(format_args!(
            "    failed: {}",
            job.name(&self.workspace.root)
        ));
        // A job without a log has printed why it could not start.
        let printed = fs::read(self.logs.join(job.log_name())).unwrap_or_default();
        for line in failure::excerpt(&String::from_utf8_lossy(&printed)) {
            terminal::line(format_args!("        {line}"));
        }
    }

    fn command(&self, job: &Job, output: &File) -> io::Result<Command> {
        let setting = |name, default: &str| variable(name).unwrap_or_else(|| default.to_owned());
        let mut command = Session::command(&job.binary.file);
        command
            .args(self.arguments)
            .current_dir(&job.binary.package)
            // Without backtraces the message of a failed test is easier to find.
            .env("RUST_BACKTRACE", setting("HEXCAB_BACKTRACE", "0"))
            .env("RUST_TEST_THREADS", setting("RUST_TEST_THREADS", "4"))
            .env("SSL_CERT_FILE", self.workspace.root.join(CERTIFICATE))
            .env_remove("SSL_CERT_DIR")
            .stdin(Stdio::null())
            .stdout(output.try_clone()?)
            .stderr(output.try_clone()?);
        if let Some(group) = &job.group
            && variable(STACK).is_none()
        {
            let stack = if group == "local" { group } else { "embedded" };
            command
                .env("HEXCAB_SCENARIO_GROUP", group)
                .env(STACK, stack);
        }
        if let Some(postgres) = &self.postgres {
            postgres.connect(&mut command);
        }
        Ok(command)
    }
}
