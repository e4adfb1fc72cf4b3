//! Messages for the person at the terminal. Progress goes to stderr and results go to stdout, so a
//! pipe receives only results.
//!
//! These functions do not write logs. Services log to files.
//!
//! Invariant: they never panic. `hexcab up` must also stop its processes when the terminal or the
//! reader of a pipe is gone, and `eprintln!` would panic then.

use std::{
    fmt::Display,
    io::Write,
    sync::atomic::{AtomicBool, Ordering},
};

use hexcab_text::printable;

static IS_QUIET: AtomicBool = AtomicBool::new(false);

/// Leaves out all further steps and titles, for a command that reports its own progress.
pub fn be_quiet() {
    IS_QUIET.store(true, Ordering::Relaxed);
}

pub fn step(text: impl Display) {
    title(format_args!("  {text}"));
}

pub fn title(text: impl Display) {
    if !IS_QUIET.load(Ordering::Relaxed) {
        print(std::io::stderr(), text);
    }
}

/// Prints a line of the result, for a command that must clean up even if its reader is gone.
pub fn result(text: impl Display) {
    print(std::io::stdout(), text);
}

/// Prints a warning. The command continues.
pub fn warn(text: impl Display) {
    print(std::io::stderr(), format_args!("! {text}"));
}

/// Prints a line, unless nobody can read it.
fn print(mut to: impl Write, line: impl Display) {
    // One write, so that lines of several processes do not mix.
    let _nobody_reads = to.write_all(printable(&format!("{line}\n")).as_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_that_nobody_can_read_is_no_error() {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        print(writer, "stopping");
    }
}
