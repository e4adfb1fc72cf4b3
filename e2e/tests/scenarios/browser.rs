//! Runs the scripts of `services/web/tests` that open the console in a browser.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use tokio::process::Command;

/// For each script. Together they must end before the token of the operator.
const TIMEOUT: Duration = Duration::from_secs(900);

pub struct Browser {
    web: PathBuf,
}

impl Browser {
    /// Prints a message and returns none if Chromium or the built console is missing.
    pub fn find() -> Option<Self> {
        let web = Path::new(env!("CARGO_MANIFEST_DIR")).join("../services/web");
        let is_installed = which::which("chromium").is_ok() && web.join("node_modules").exists();
        if !is_installed || !web.join("dist/console").exists() {
            eprintln!(
                "skipped: the console: ./dev setup installs a browser, and ./dev web builds it"
            );
            return None;
        }
        Some(Self { web })
    }

    /// Panics with the output of the script if it fails.
    pub async fn run(&self, script: &str, arguments: &[&str]) {
        let node = Command::new("node")
            .arg(self.web.join("tests").join(script))
            .args(arguments)
            .kill_on_drop(true)
            .output();
        let output = tokio::time::timeout(TIMEOUT, node)
            .await
            .expect("the browser took too long")
            .expect("run node");
        let printed =
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert!(output.status.success(), "{script}: {printed}");
    }
}
