//! Configures Caddy, which gets the certificate and forwards requests to the city.
//!
//! The site is a file of its own, which one line in the Caddyfile imports. So other sites on the
//! machine stay as they are. Only the gateway and the webhook of the payment processor are forwarded.

use std::{
    fs,
    os::unix::{fs::PermissionsExt as _, process::CommandExt as _},
    path::Path,
};

use anyhow::Context as _;
use nix::unistd::User;

use super::{Domain, Layout, files, programs};

/// The user of Caddy's packages.
pub const USER: &str = "caddy";
/// The path at which phones download the root certificate of the local authority.
pub const ROOT_CERTIFICATE_PATH: &str = "/root.crt";
const GRPC_UPSTREAM: &str = "h2c://127.0.0.1";
const LOCAL_AUTHORITY: &str = "tls internal";

/// Where the certificate of a server comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Https {
    /// Caddy gets a certificate that every phone trusts. The domain must point to this machine
    LetsEncrypt,
    /// Caddy's local CA issues it, for a trial. Each phone must install its root certificate
    Local,
    /// You run another proxy, such as nginx. Caddy is neither installed nor configured
    OwnProxy,
}

impl Https {
    /// What the server uses. Without a site, HTTPS is not Caddy's job.
    pub fn read(layout: &Layout) -> Self {
        Self::chosen(layout).unwrap_or(Self::OwnProxy)
    }

    /// What an earlier `hexcab setup` has configured, if it came so far.
    pub fn chosen(layout: &Layout) -> Option<Self> {
        match fs::read_to_string(layout.caddy_site()) {
            Ok(site) if has_line(&site, LOCAL_AUTHORITY) => Some(Self::Local),
            Ok(_) => Some(Self::LetsEncrypt),
            Err(_) => layout.own_proxy().exists().then_some(Self::OwnProxy),
        }
    }
}

/// The site of a fleet.
#[derive(Debug, Clone)]
pub struct Site {
    pub domain: Domain,
    pub has_local_authority: bool,
    pub gateway_port: u16,
    pub webhook_port: u16,
    /// The gateway's port for gRPC. A site without one forwards no gRPC.
    pub grpc_port: Option<u16>,
}

impl Site {
    /// Writes the site and its import, and returns whether a file has changed. A site that its
    /// owner has edited stays while its domain, authority and ports are right.
    ///
    /// # Errors
    /// Fails when a file cannot be written or `validate` fails. Both files then are as before.
    pub fn install(
        &self,
        layout: &Layout,
        validate: impl FnOnce() -> anyhow::Result<()>,
    ) -> anyhow::Result<bool> {
        let site_path = layout.caddy_site();
        let old_site = files::read_optional(&site_path)?;
        let old_caddyfile = files::read_optional(&layout.caddyfile())?;
        let is_current = old_site
            .as_deref()
            .is_some_and(|old| self.is_in(old) && !self.lacks_grpc(layout, old));
        let is_imported = old_caddyfile
            .as_deref()
            .is_some_and(|old| old.lines().any(|line| imports(line, &site_path)));
        if is_current && is_imported {
            return Ok(false);
        }
        if !is_current {
            files::replace_file(&site_path, &self.text(layout))?;
        }
        if !is_imported {
            let old = old_caddyfile.as_deref().unwrap_or_default();
            write_caddyfile(layout, &format!("{old}\n{}\n", import_line(layout)))?;
        }
        let Err(error) = validate() else {
            return Ok(true);
        };
        match old_caddyfile {
            Some(old) => write_caddyfile(layout, &old)?,
            None => fs::remove_file(layout.caddyfile())?,
        }
        match old_site {
            Some(old) => files::write_file(&site_path, &old, files::READABLE)?,
            None => fs::remove_file(&site_path)?,
        }
        Err(error.context(format!(
            "Caddy refuses {} with the site {}, so its files were not changed. Each site in that file \
             needs braces and a domain of its own; correct it, and run `hexcab setup` again",
            layout.caddyfile().display(),
            self.domain
        )))
    }

    fn is_in(&self, text: &str) -> bool {
        let forwards_to = |port| {
            let upstream = format!("127.0.0.1:{port}");
            text.split_whitespace().any(|word| word == upstream)
        };
        let mut addresses = text
            .lines()
            .filter(|line| line.ends_with('{'))
            .flat_map(|line| line.split([' ', ',']));
        addresses.any(|address| address == self.domain.url())
            && has_line(text, LOCAL_AUTHORITY) == self.has_local_authority
            && forwards_to(self.gateway_port)
            && forwards_to(self.webhook_port)
    }

    /// Whether the text has another port for gRPC, or is an unedited site without gRPC.
    fn lacks_grpc(&self, layout: &Layout, text: &str) -> bool {
        let Some(port) = self.grpc_port else {
            return false;
        };
        let without_grpc = Self {
            grpc_port: None,
            ..self.clone()
        };
        let upstream = format!("{GRPC_UPSTREAM}:{port}");
        text == without_grpc.text(layout)
            || (text.contains(GRPC_UPSTREAM)
                && text.split_whitespace().all(|word| word != upstream))
    }

    fn text(&self, layout: &Layout) -> String {
        let Self {
            domain,
            gateway_port,
            webhook_port,
            ..
        } = self;
        let mut authority = String::new();
        let mut download = String::new();
        if self.has_local_authority {
            authority = format!("\t{LOCAL_AUTHORITY}\n");
            download = self.download_of_root_certificate(layout);
        }
        let grpc = self.grpc_port.map_or_else(String::new, |port| {
            format!(
                "\t# Driver apps that use gRPC.
\t@grpc path /hexcab.gateway.v1.* /grpc.reflection.* /grpc.health.v1.*
\thandle @grpc {{
\t\treverse_proxy {GRPC_UPSTREAM}:{port}
\t}}
"
            )
        });
        format!(
            "\
# Written by `hexcab setup`. Your changes stay until the domain, the authority or a port changes.
https://{domain} {{
{authority}\t# Events of the payment processor.
\thandle /webhooks {{
\t\treverse_proxy 127.0.0.1:{webhook_port}
\t}}
{grpc}\t# The apps, the API and their WebSockets.
\thandle {{
\t\treverse_proxy 127.0.0.1:{gateway_port} {{
\t\t\t# Requests wait while hexcab restarts.
\t\t\tlb_try_duration 15s
\t\t\ttransport http {{
\t\t\t\t# The gateway closes idle connections after two minutes.
\t\t\t\tkeepalive 60s
\t\t\t}}
\t\t}}
\t}}
}}
{download}"
        )
    }

    fn download_of_root_certificate(&self, layout: &Layout) -> String {
        let domain = &self.domain;
        let certificate = layout.root_certificate();
        let folder = certificate.parent().unwrap_or(&certificate).display();
        format!(
            "
# A phone needs the root certificate before it can use HTTPS.
http://{domain} {{
\thandle {ROOT_CERTIFICATE_PATH} {{
\t\t# The folder also has the authority's keys, so no other name may reach the file server.
\t\trewrite * /root.crt
\t\troot * {folder}
\t\theader Content-Type application/x-x509-ca-cert
\t\tfile_server
\t}}
\thandle {{
\t\tredir https://{domain}{{uri}} 308
\t}}
}}
"
        )
    }
}

/// Records that the owner runs another proxy, takes the site out of Caddy's configuration, and
/// returns whether it was there. Its text stays in `hexcab.caddy.old`.
///
/// # Errors
/// Fails when a file cannot be changed.
pub fn leave_to_own_proxy(layout: &Layout) -> anyhow::Result<bool> {
    let note = "While this file exists, `hexcab setup` adds no site to Caddy without --https.\n";
    files::write_file(&layout.own_proxy(), note, files::READABLE)?;
    let site = layout.caddy_site();
    if !site.exists() {
        return Ok(false);
    }
    if let Some(caddyfile) = files::read_optional(&layout.caddyfile())? {
        let others: String = caddyfile
            .split_inclusive('\n')
            .filter(|line| line.contains('*') || !imports(line, &site))
            .collect();
        write_caddyfile(layout, &others)?;
    }
    fs::rename(&site, files::old_copy(&site))
        .with_context(|| format!("cannot rename {}", site.display()))?;
    Ok(true)
}

/// Whether Caddy is installed as its packages do it, with a user of its own.
pub fn is_installed() -> bool {
    programs::find("caddy").is_some() && matches!(User::from_name(USER), Ok(Some(_)))
}

/// Runs a subcommand of Caddy for the Caddyfile, such as `validate` or `reload`. It runs as Caddy's
/// user, because it can create log files and the local authority, which Caddy must be able to use.
///
/// # Errors
/// Fails when Caddy refuses the file, or does not run for a `reload`.
pub fn run(layout: &Layout, subcommand: &str) -> anyhow::Result<()> {
    let user = User::from_name(USER)?.with_context(|| format!("there is no user {USER}"))?;
    let mut caddy = programs::command("caddy");
    caddy
        .args([subcommand, "--config"])
        .arg(layout.caddyfile())
        .env("HOME", &user.dir)
        .env_remove("XDG_CONFIG_HOME")
        .env_remove("XDG_DATA_HOME")
        .gid(user.gid.as_raw())
        .uid(user.uid.as_raw());
    programs::output(&mut caddy).map(drop)
}

fn import_line(layout: &Layout) -> String {
    format!("import {}", layout.caddy_site().display())
}

/// Whether a line of the Caddyfile imports the site, by its name or with all files of its kind.
fn imports(line: &str, site: &Path) -> bool {
    let mut words = line.split_whitespace();
    let (Some("import"), Some(pattern)) = (words.next(), words.next()) else {
        return false;
    };
    let imported = site.with_file_name("").join(pattern);
    imported == site || imported == site.with_file_name("*.caddy")
}

/// The Caddyfile can contain secrets and be a link, so it keeps its mode and its place.
fn write_caddyfile(layout: &Layout, text: &str) -> anyhow::Result<()> {
    let path = fs::canonicalize(layout.caddyfile()).unwrap_or_else(|_| layout.caddyfile());
    let mode = path
        .metadata()
        .map_or(files::READABLE, |file| file.permissions().mode());
    files::write_file(&path, text, mode)
}

fn has_line(text: &str, wanted: &str) -> bool {
    text.lines().any(|line| line.trim() == wanted)
}

#[cfg(test)]
mod tests {
    use anyhow::anyhow;

    use super::*;

    const OTHER_SITE: &str = "shop.test {\n\trespond shop\n}";

    fn site(domain: &str) -> Site {
        Site {
            domain: domain.parse().unwrap(),
            has_local_authority: true,
            gateway_port: 8080,
            webhook_port: 7081,
            grpc_port: Some(7082),
        }
    }

    fn machine_with(caddyfile: &str) -> (tempfile::TempDir, Layout) {
        let root = tempfile::tempdir().unwrap();
        let layout = Layout::under(root.path());
        files::write_file(&layout.caddyfile(), caddyfile, 0o640).unwrap();
        (root, layout)
    }

    fn read(path: impl AsRef<Path>) -> String {
        fs::read_to_string(path).unwrap()
    }

    #[test]
    fn a_caddyfile_keeps_its_sites_and_gets_one_import() {
        let (_root, layout) = machine_with(OTHER_SITE);
        assert!(site("a.test").install(&layout, || Ok(())).unwrap());
        assert!(site("b.test").install(&layout, || Ok(())).unwrap());
        let expected = format!("{OTHER_SITE}\n{}\n", import_line(&layout));
        assert_eq!(read(layout.caddyfile()), expected);
        let mode = layout.caddyfile().metadata().unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o640);
        assert_eq!(Https::read(&layout), Https::Local);

        assert!(leave_to_own_proxy(&layout).unwrap());
        assert_eq!(read(layout.caddyfile()).trim_end(), OTHER_SITE);
        assert_eq!(Https::chosen(&layout), Some(Https::OwnProxy));
    }

    #[test]
    fn a_site_that_a_pattern_imports_is_not_imported_twice() {
        let (_root, layout) = machine_with("import *.caddy\n");
        site("a.test").install(&layout, || Ok(())).unwrap();
        assert_eq!(read(layout.caddyfile()), "import *.caddy\n");
    }

    #[test]
    fn a_refused_configuration_leaves_the_files_as_they_were() {
        let (_root, layout) = machine_with(OTHER_SITE);
        let refuse = || Err(anyhow!("ambiguous site"));
        site("shop.test").install(&layout, refuse).unwrap_err();
        assert_eq!(read(layout.caddyfile()), OTHER_SITE);
        assert_eq!(Https::chosen(&layout), None);

        site("a.test").install(&layout, || Ok(())).unwrap();
        let working = read(layout.caddy_site());
        site("shop.test").install(&layout, refuse).unwrap_err();
        assert_eq!(read(layout.caddy_site()), working);
    }

    #[test]
    fn a_site_without_grpc_gets_it_unless_it_was_edited() {
        let without_grpc = Site {
            grpc_port: None,
            ..site("a.test")
        };
        for (wait, gets_grpc) in [("15s", true), ("20s", false)] {
            let (_root, layout) = machine_with("");
            without_grpc.install(&layout, || Ok(())).unwrap();
            fs::write(
                layout.caddy_site(),
                read(layout.caddy_site()).replace("15s", wait),
            )
            .unwrap();
            site("a.test").install(&layout, || Ok(())).unwrap();
            let has_grpc = read(layout.caddy_site()).contains("h2c://127.0.0.1:7082");
            assert_eq!(has_grpc, gets_grpc);
        }
    }

    #[test]
    fn an_edited_site_stays_until_its_values_change() {
        let (_root, layout) = machine_with("");
        site("a.test").install(&layout, || Ok(())).unwrap();
        let edited = read(layout.caddy_site()).replace("15s", "20s");
        fs::write(layout.caddy_site(), &edited).unwrap();
        assert!(!site("a.test").install(&layout, || Ok(())).unwrap());

        let public = Site {
            has_local_authority: false,
            ..site("a.test")
        };
        assert!(public.install(&layout, || Ok(())).unwrap());
        assert_eq!(Https::read(&layout), Https::LetsEncrypt);
        assert!(!read(layout.caddy_site()).contains("file_server"));
        assert_eq!(read(files::old_copy(&layout.caddy_site())), edited);
    }
}
