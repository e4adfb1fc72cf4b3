//! Runs each night's job in a process of its own, so that a lack of memory ends only the job.
//!
//! The worker is the gateway's program with the argument `learn`. Its standard input is a Unix
//! socket, on which it gets one line of JSON and replies with one. It exits when the gateway closes
//! the socket. With `learn SOCKET`, the program starts a worker for each connection, which gives
//! learning a container of its own.

use std::{
    ffi::OsString,
    io::{self, BufRead as _, Write as _},
    os::{
        fd::{AsFd as _, OwnedFd},
        unix::{fs::FileTypeExt as _, net},
    },
    path::Path,
    sync::OnceLock,
    thread,
    time::Duration,
};

use anyhow::Context as _;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::{UnixListener, UnixStream},
    process::{Child, Command},
    sync::oneshot,
    task::spawn_blocking,
};

use super::job::{Job, Model};

pub(crate) const ARGUMENT: &str = "learn";
/// The worker has the lowest priority, so a busy machine slows it down many times.
const TIME_LIMIT: Duration = Duration::from_secs(3 * 3_600);
/// On Linux, this is the running program even after an upgrade has replaced its file.
const OWN_PROGRAM: &str = "/proc/self/exe";
const ENDED: &str = "the learning process has ended without a result; check that it has the memory that `hexcab city import` has printed";

/// The words that start the gateway's program. A program that embeds the gateway has none.
static COMMAND: OnceLock<Vec<OsString>> = OnceLock::new();

/// `argument_count` words at the end of the command line are the gateway's own arguments.
pub(crate) fn remember_command(argument_count: usize) {
    let words = std::env::args_os();
    let count = words.len().saturating_sub(argument_count);
    COMMAND.get_or_init(|| words.take(count).collect());
}

pub(super) async fn compute(job: Job, socket: Option<&Path>) -> anyhow::Result<Model> {
    if let Some(socket) = socket {
        let stream = UnixStream::connect(socket).await.with_context(|| {
            format!(
                "nothing listens on {}; start the learning container, or unset learning_socket",
                socket.display()
            )
        })?;
        return exchange(stream, job).await;
    }
    if COMMAND.get().is_none() {
        let (sender, result) = oneshot::channel();
        // A shutdown would wait for a thread of the runtime.
        thread::Builder::new().spawn(move || drop(sender.send(job.run())))?;
        return result.await.context("the computation has panicked")?;
    }
    let (own_end, other_end) = UnixStream::pair()?;
    let _worker = spawn(other_end)?;
    exchange(own_end, job).await
}

async fn exchange(mut stream: UnixStream, job: Job) -> anyhow::Result<Model> {
    let request = spawn_blocking(move || serde_json::to_string(&job)).await?? + "\n";
    let mut reply = Vec::new();
    let exchanged = async {
        stream.write_all(request.as_bytes()).await?;
        drop(request);
        stream.read_to_end(&mut reply).await
    };
    tokio::time::timeout(TIME_LIMIT, exchanged)
        .await
        .context("learning has taken more than three hours")?
        .context(ENDED)?;
    let result: Result<Model, String> = serde_json::from_slice(&reply).ok().context(ENDED)?;
    result.map_err(anyhow::Error::msg)
}

fn spawn(stream: UnixStream) -> anyhow::Result<Child> {
    let (name, words) = COMMAND
        .get()
        .and_then(|words| words.split_first())
        .context("the command line is unknown")?;
    let program = if Path::new(OWN_PROGRAM).exists() {
        OWN_PROGRAM.into()
    } else {
        std::env::current_exe()?
    };
    let stream = stream.into_std()?;
    stream.set_nonblocking(false)?;
    Command::new(program)
        .arg0(name)
        .args(words)
        .arg(ARGUMENT)
        .stdin(OwnedFd::from(stream))
        .kill_on_drop(true)
        .spawn()
        .context("cannot start the learning process")
}

/// Starts a worker for each connection, one at a time, so that they share no memory limit.
pub(crate) async fn listen(socket: &Path) -> anyhow::Result<()> {
    if socket
        .metadata()
        .is_ok_and(|left| left.file_type().is_socket())
    {
        std::fs::remove_file(socket)?;
    }
    let listener = UnixListener::bind(socket)
        .with_context(|| format!("cannot listen on {}", socket.display()))?;
    loop {
        spawn(listener.accept().await?.0)?.wait().await?;
    }
}

/// The health check of [`listen`]. A connection would start a worker, or wait for hours behind one.
/// So this uses the wrong type of socket, which Linux reports only if the path has a listener.
pub(crate) fn check_listener(socket: &Path) -> anyhow::Result<()> {
    use io::ErrorKind::{ConnectionRefused, NotFound, PermissionDenied};

    match net::UnixDatagram::unbound()?.connect(socket) {
        Err(error)
            if matches!(
                error.kind(),
                ConnectionRefused | NotFound | PermissionDenied
            ) =>
        {
            Err(error).with_context(|| format!("nothing listens on {}", socket.display()))
        }
        _ => Ok(()),
    }
}

/// The life of a worker.
pub(crate) fn work() -> anyhow::Result<()> {
    // If the machine runs out of memory, Linux then ends this process first.
    let _unsupported = std::fs::write("/proc/self/oom_score_adj", "1000");
    let mut gateway = net::UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
    gateway
        .peer_addr()
        .context("only a gateway can start a worker; to wait for gateways, run `learn SOCKET`")?;
    let job = serde_json::from_str::<Job>(
        &io::stdin()
            .lock()
            .lines()
            .next()
            .context("the gateway has left")??,
    );
    thread::spawn(|| {
        let _closed = io::copy(&mut io::stdin(), &mut io::sink());
        std::process::exit(1);
    });
    let result = job
        .context("the gateway and the learning process have different versions")
        .and_then(Job::run);
    Ok(gateway.write_all(&serde_json::to_vec(
        &result.map_err(|error| format!("{error:#}")),
    )?)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_health_check_finds_a_listener_without_connecting() {
        let folder = tempfile::tempdir().unwrap();
        let socket = folder.path().join("socket");
        assert!(check_listener(&socket).is_err());

        let listener = net::UnixListener::bind(&socket).unwrap();
        listener.set_nonblocking(true).unwrap();
        check_listener(&socket).unwrap();
        assert!(listener.accept().is_err());
    }

    #[test]
    fn the_health_check_fails_for_a_file_without_a_listener() {
        let file = tempfile::NamedTempFile::new().unwrap();
        assert!(check_listener(file.path()).is_err());
    }
}
