//! Generates docs/api from the comments in the protos: what each RPC does, its request, response
//! and errors, and a runnable example.
//!
//! The comment of an RPC consists of a description, a paragraph `Errors: CODE REASON, REASON; CODE
//! REASON.`, and an example. The example is a code block with the language `grpcurl` that contains
//! the request as JSON (several for a stream) and may use shell variables. `grpcurl` may be
//! followed by the expected status code, if it is not OK, and by flags for grpcurl.
//!
//! The examples are run by the scenario `api`, not here.

mod comments;
pub mod events;
mod page;

use std::{collections::BTreeMap, path::Path};

use anyhow::{Context as _, ensure};
pub use hexcab_proto::errors::CODES;
use prost_reflect::{DescriptorPool, MethodDescriptor, ServiceDescriptor};

/// The folder of the pages, relative to the root of the repository.
pub const FOLDER: &str = "docs/api";
/// The index page. It is written by hand, except for the list of the other pages.
pub const INDEX: &str = "README.md";

const PUBLIC_PACKAGE: &str = "hexcab.gateway.v1";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rpc {
    /// The full name, such as `hexcab.trip.v1.TripService/GetTrip`.
    pub path: String,
    pub description: String,
    /// The errors: gRPC status codes, each with its reasons.
    pub errors: Vec<(String, Vec<String>)>,
    pub example: Option<Example>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Example {
    /// The full name, such as `hexcab.trip.v1.TripService/GetTrip`.
    pub path: String,
    /// The expected gRPC status code, usually `OK`.
    pub code: String,
    pub flags: String,
    /// The request, or several for a stream. It may contain shell variables.
    pub request: String,
}

impl Example {
    /// The command to run in a shell that has evaluated `hexcab env`.
    pub fn command(&self) -> String {
        let service = self.path.split('.').nth(1).unwrap_or_default();
        let token = match service {
            "gateway" if self.path.contains(".Driver") => "DRIVER_TOKEN",
            "gateway" if self.path.contains(".Caller") => "OPERATOR_TOKEN",
            "gateway" => "RIDER_TOKEN",
            _ => "SERVICE_TOKEN",
        };
        let address = service.to_uppercase();
        let Self { path, request, .. } = self;
        let flags = match &self.flags[..] {
            "" => String::new(),
            flags => format!(" {flags}"),
        };
        format!(
            "grpcurl -plaintext -H \"authorization: Bearer ${token}\"{flags} -d @ ${address}_GRPC \\\n    \
             {path} <<END\n{request}\nEND\n"
        )
    }
}

/// All packages, with their comments.
///
/// # Errors
/// If the descriptors cannot be read.
pub(crate) fn pool() -> anyhow::Result<DescriptorPool> {
    DescriptorPool::decode(hexcab_proto::FILE_DESCRIPTOR_SET).context("cannot read the descriptors")
}

fn services(pool: &DescriptorPool) -> Vec<ServiceDescriptor> {
    let mut services: Vec<_> = pool.services().collect();
    services.sort_by(|a, b| a.full_name().cmp(b.full_name()));
    services
}

/// All RPCs of all services, sorted by package and service, in the order of their definition.
///
/// # Errors
/// If a comment cannot be parsed.
pub fn rpcs() -> anyhow::Result<Vec<Rpc>> {
    let pool = pool()?;
    let methods: Vec<MethodDescriptor> = services(&pool)
        .iter()
        .flat_map(|service| service.methods().collect::<Vec<_>>())
        .collect();
    methods.iter().map(comments::rpc).collect()
}

/// Generates all pages by file name. `index` is the current text of the index page.
///
/// # Errors
/// If a comment cannot be parsed, or the index page has no markers for the list.
pub fn pages(index: &str) -> anyhow::Result<BTreeMap<String, String>> {
    let pool = pool()?;
    let mut pages = BTreeMap::new();
    let mut public = String::from("| service | RPCs | |\n|---|---|---|\n");
    let mut internal = public.clone();
    for service in services(&pool) {
        let file = format!("{}.md", service.name());
        let list = if service.package_name() == PUBLIC_PACKAGE {
            &mut public
        } else {
            &mut internal
        };
        *list += &page::row(&service, &file);
        let page = page::generate(&service).with_context(|| service.full_name().to_owned())?;
        ensure!(
            pages.insert(file, page).is_none(),
            "two services are named {}",
            service.name()
        );
    }
    pages.insert(events::MESSAGES_PAGE.to_owned(), events::messages(&pool)?);
    pages.insert(
        INDEX.to_owned(),
        replace_part(
            &replace_part(index, "public", &public)?,
            "services",
            &internal,
        )?,
    );
    Ok(pages)
}

/// Replaces what stands between `<!-- NAME: begin -->` and `<!-- NAME: end -->`.
fn replace_part(page: &str, name: &str, text: &str) -> anyhow::Result<String> {
    let begin = format!("<!-- {name}: begin -->\n");
    let end = format!("<!-- {name}: end -->");
    let (before, rest) = page
        .split_once(&begin)
        .with_context(|| format!("missing: {begin}"))?;
    let (_, after) = rest
        .split_once(&end)
        .with_context(|| format!("missing: {end}"))?;
    Ok(format!("{before}{begin}{text}{end}{after}"))
}

/// Writes all pages, and removes the pages of services that no longer exist.
///
/// # Errors
/// The errors of [`pages`], or if the folder cannot be written.
pub fn write(root: &Path) -> anyhow::Result<()> {
    let folder = root.join(FOLDER);
    let pages = pages(&std::fs::read_to_string(folder.join(INDEX))?)?;
    for name in written(root)? {
        if !pages.contains_key(&name) {
            std::fs::remove_file(folder.join(name))?;
        }
    }
    let of_events = root.join(events::PAGE);
    std::fs::write(
        &of_events,
        events::page(&std::fs::read_to_string(&of_events)?)?,
    )?;
    for (name, page) in pages {
        std::fs::write(folder.join(name), page)?;
    }
    Ok(())
}

/// The names of the files in the folder.
///
/// # Errors
/// If the folder cannot be read.
pub fn written(root: &Path) -> anyhow::Result<Vec<String>> {
    let entries = std::fs::read_dir(root.join(FOLDER)).context(FOLDER)?;
    entries
        .map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()))
        .collect()
}
