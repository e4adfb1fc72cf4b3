//! Runs the scripts of `services/web/tests` that open a web app in a browser.

use std::path::{Path, PathBuf};

use tokio::process::Command;

pub struct Browser {
    web: PathBuf,
}

impl Browser {
    pub fn for_console() -> Option<Self> {
        Self::find(&["console"])
    }

    pub fn for_apps() -> Option<Self> {
        Self::find(&["drive", "ride"])
    }

    /// Prints a message and returns none if Chromium or one of these built apps is missing.
    fn find(apps: &[&str]) -> Option<Self> {
        let web = Path::new(env!("CARGO_MANIFEST_DIR")).join("../services/web");
        let is_installed = has_chromium() && web.join("node_modules").exists();
        if !is_installed || !apps.iter().all(|app| web.join("dist").join(app).exists()) {
            hexcab_fixtures::skip_named(
                &format!("the browser scenario of {}", apps.join(" and ")),
                "./dev setup installs a browser, and ./dev web builds the apps",
            );
            return None;
        }
        Some(Self { web })
    }

    /// Panics with the output of the script if it fails.
    pub async fn run(&self, script: &str, arguments: &[&str]) {
        let output = Command::new("node")
            .arg(self.web.join("tests").join(script))
            .args(arguments)
            .kill_on_drop(true)
            .output()
            .await
            .expect("run node");
        let printed =
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert!(output.status.success(), "{script}: {printed}");
    }
}

/// Whether `services/web/tests/browser.mjs` finds a browser.
fn has_chromium() -> bool {
    #[expect(clippy::disallowed_methods, reason = "tests find their browser here")]
    let is_configured = std::env::var("HEXCAB_CHROMIUM").is_ok_and(|program| !program.is_empty());
    let programs = [
        "chromium-headless-shell",
        "chromium",
        "chromium-browser",
        "google-chrome",
    ];
    is_configured || programs.iter().any(|name| which::which(name).is_ok())
}
