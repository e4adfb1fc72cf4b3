//! Tests of the API reference. [`check`] compares it with every answer that a test gets, and
//! [`check_message`] with every message of a WebSocket.

use std::{collections::HashMap, fmt::Write as _, path::Path, sync::LazyLock};

use boon::{Compiler, SchemaIndex, Schemas};
use hexcab_gateway::{
    CORS_METHODS,
    routes::{
        groups,
        reference::{document, sessions},
    },
};
use http::Method;
use serde_json::{Value, json};
use tokio::process::Command;
use uuid::Uuid;

use crate::{
    access,
    harness::{Harness, HttpResponse, TEST_TIMEOUT, driver, read, rider},
};

/// The URL under which the validator knows the document.
const URL: &str = "https://gateway.test/openapi.json";

static REFERENCE: LazyLock<Reference> = LazyLock::new(|| Reference::new(document(&groups())));
static SESSIONS: LazyLock<Reference> = LazyLock::new(|| Reference::new(sessions::document()));

struct Reference {
    document: Value,
    /// The segments of each route's path. Every request of every test looks its route up.
    paths: Vec<Vec<String>>,
    schemas: Schemas,
    /// The schemas of bodies, parameters and messages by their JSON pointer.
    known: HashMap<String, SchemaIndex>,
}

impl Reference {
    fn new(document: Value) -> Self {
        let mut compiler = Compiler::new();
        let mut schemas = Schemas::new();
        compiler.enable_format_assertions();
        compiler.add_resource(URL, document.clone()).unwrap();
        let mut known = HashMap::new();
        visit(&document, "", &mut |pointer, _| {
            let is_example = pointer.contains("/examples/");
            if pointer.ends_with("/schema") || pointer.ends_with("/payload") && !is_example {
                let fragment = pointer.replace('{', "%7B").replace('}', "%7D");
                let compiled = compiler.compile(&format!("{URL}#{fragment}"), &mut schemas);
                let index = compiled.unwrap_or_else(|error| panic!("{pointer}: {error:#}"));
                known.insert(pointer.to_owned(), index);
            }
        });
        let paths = document["paths"]
            .as_object()
            .into_iter()
            .flatten()
            .map(|(path, _)| path.split('/').map(str::to_owned).collect())
            .collect();
        Self {
            document,
            paths,
            schemas,
            known,
        }
    }

    /// Checks that a value matches the schema at this JSON pointer.
    fn validate(&self, pointer: &str, value: &Value) -> Result<(), String> {
        let index = self.known.get(pointer).ok_or("there is no such schema")?;
        let result = self.schemas.validate(value, *index);
        result.map_err(|error| format!("{pointer}: {error}\n{value:#}"))
    }

    fn at(&self, pointer: &str) -> Option<&Value> {
        self.document.pointer(pointer)
    }

    /// The pointer to the operation for this request, or `None` if there is no such route.
    fn operation(&self, method: &Method, path: &str) -> Option<String> {
        let given: Vec<&str> = path.split('/').collect();
        // `/v1/sessions/refresh` also fits `/v1/sessions/{id}`.
        let found = self
            .paths
            .iter()
            .filter(|known| fits(known, &given))
            .map(|known| known.join("/"))
            .min_by_key(|known| known.contains('{'))?;
        let operation = format!(
            "/paths/{}/{}",
            escaped(&found),
            method.as_str().to_lowercase()
        );
        self.at(&operation).is_some().then_some(operation)
    }
}

fn fits(known: &[String], given: &[&str]) -> bool {
    known.len() == given.len()
        && std::iter::zip(known, given)
            .all(|(known, given)| known == given || known.starts_with('{'))
}

/// Escapes a part of a JSON pointer (RFC 6901).
fn escaped(part: &str) -> String {
    part.replace('~', "~0").replace('/', "~1")
}

/// Checks that the reference describes this answer: its status, its content type and its body.
///
/// # Panics
/// If it does not.
pub fn check(method: &Method, path: &str, answer: &HttpResponse) {
    let Some(operation) = REFERENCE.operation(method, path) else {
        let reason = answer.body["reason"].as_str().unwrap_or_default();
        let is_known = ["/healthz", "/readyz"].contains(&path)
            || method == Method::OPTIONS
            || ["ROUTE_NOT_FOUND", "METHOD_NOT_ALLOWED"].contains(&reason);
        assert!(
            is_known,
            "{method} {path} is not in the reference: {answer:?}"
        );
        return;
    };
    let mut pointer = format!("{operation}/responses/{}", answer.status);
    let response = REFERENCE
        .at(&pointer)
        .unwrap_or_else(|| panic!("{method} {path} has no {answer:?}"));
    if let Some(reference) = response["$ref"].as_str() {
        pointer = reference.trim_start_matches('#').to_owned();
    }
    let Some(content) = REFERENCE.at(&pointer).unwrap().get("content") else {
        assert_eq!(answer.body, json!(""), "{method} {path} has no content");
        return;
    };
    let sent = answer.header("content-type").unwrap_or_default();
    let media = sent.split(';').next().unwrap_or_default();
    assert!(
        content.get(media).is_some(),
        "{method} {path} has no {sent}"
    );
    let schema = format!("{pointer}/content/{}/schema", escaped(media));
    if let Err(error) = REFERENCE.validate(&schema, &answer.body) {
        panic!("{method} {path}: {error}");
    }
}

/// Checks that the reference describes this message of the gateway.
///
/// # Panics
/// If it does not.
pub fn check_message(message: &Value) {
    let name = message["type"].as_str().unwrap_or_default();
    let pointer = |channel| format!("/channels/{channel}/messages/{name}/payload");
    let checked = ["rider", "driver", "operator", "dry_run"]
        .map(|channel| SESSIONS.validate(&pointer(channel), message));
    assert!(
        checked.iter().any(Result::is_ok),
        "{message:#}: {checked:?}"
    );
}

/// Checks that the reference describes this request: its route, the names in its query, and its
/// body.
pub fn check_request(method: &Method, path: &str, body: Option<&Value>) -> Result<(), String> {
    let (path, query) = path.split_once('?').unwrap_or((path, ""));
    let operation = REFERENCE
        .operation(method, path)
        .ok_or("there is no such route")?;
    let parameters = &REFERENCE.at(&operation).unwrap()["parameters"];
    let unknown = query
        .split('&')
        .filter_map(|field| field.split('=').next())
        .find(|name| {
            let mut known = parameters.as_array().into_iter().flatten();
            !name.is_empty() && !known.any(|parameter| parameter["name"] == *name)
        });
    if let Some(name) = unknown {
        return Err(format!("there is no parameter {name}"));
    }
    let schema = format!("{operation}/requestBody/content/application~1json/schema");
    body.map_or(Ok(()), |body| REFERENCE.validate(&schema, body))
}

/// The example request of a route. `id` replaces the example in the path.
pub fn example_request(
    client: &reqwest::Client,
    gateway: &str,
    method: &Method,
    path: &str,
    id: &str,
) -> reqwest::RequestBuilder {
    let operation = REFERENCE.operation(method, path).unwrap();
    let operation = REFERENCE.at(&operation).unwrap();
    let mut url = path.replace("{id}", id);
    let mut query = Vec::new();
    let mut headers = Vec::new();
    for parameter in operation["parameters"].as_array().unwrap() {
        let name = parameter["name"].as_str().unwrap();
        let example = text(&parameter["example"]);
        match parameter["in"].as_str().unwrap() {
            "path" => url = url.replace(&format!("{{{name}}}"), &example),
            "header" => headers.push((name.to_owned(), example)),
            _ if parameter["required"] == true => query.push((name.to_owned(), example)),
            _ => {}
        }
    }
    let mut request = client
        .request(method.clone(), format!("{gateway}{url}"))
        .query(&query);
    for (name, value) in headers {
        request = request.header(name, value);
    }
    match operation.pointer("/requestBody/content/application~1json/example") {
        Some(body) => request.json(body),
        None => request,
    }
}

fn text(value: &Value) -> String {
    value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned)
}

fn visit(value: &Value, pointer: &str, seen: &mut impl FnMut(&str, &Value)) {
    seen(pointer, value);
    match value {
        Value::Object(fields) => {
            for (name, field) in fields {
                visit(field, &format!("{pointer}/{}", escaped(name)), seen);
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                visit(item, &format!("{pointer}/{index}"), seen);
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

#[test]
fn every_field_has_a_description_and_every_example_is_valid() {
    let mut examples = 0;
    let mut problems = Vec::new();
    visit(&REFERENCE.document, "", &mut |pointer, part| {
        for (name, field) in part["properties"].as_object().into_iter().flatten() {
            let is_fixed = field.get("const").is_some() || field.get("enum").is_some();
            if field.get("description").is_none() && !is_fixed {
                problems.push(format!("{pointer}: {name} has no description"));
            }
        }
        if part["in"].is_string() && !part["description"].is_string() {
            problems.push(format!("{pointer} has no description"));
        }
        if let (Some(example), Some(_)) = (part.get("example"), part.get("schema")) {
            let schema = format!("{pointer}/schema");
            problems.extend(REFERENCE.validate(&schema, example).err());
            examples += 1;
        }
    });
    assert!(problems.is_empty(), "{}", problems.join("\n"));
    assert!(examples > 0);
}

#[test]
fn every_example_of_a_message_is_valid() {
    for (name, channel) in SESSIONS.document["channels"].as_object().unwrap() {
        let messages = channel["messages"].as_object().unwrap();
        assert!(!messages.is_empty(), "{name}");
        for (message, described) in messages {
            let payload = format!("/channels/{name}/messages/{message}/payload");
            let example = &described["examples"][0]["payload"];
            assert_eq!(SESSIONS.validate(&payload, example), Ok(()));
            assert!(described["summary"].is_string(), "{name} {message}");
        }
    }
}

#[test]
fn every_operation_has_a_unique_id_and_describes_its_path() {
    let mut ids = Vec::new();
    for route in groups().into_iter().flat_map(|(_, routes)| routes) {
        let method = route.method.as_str();
        assert!(
            CORS_METHODS.contains(method),
            "web apps may not send {method}"
        );
    }
    for (path, methods) in REFERENCE.document["paths"].as_object().unwrap() {
        for operation in methods.as_object().unwrap().values() {
            ids.push(operation["operationId"].as_str().unwrap());
            let in_path = path.matches('{').count();
            let described = operation["parameters"]
                .as_array()
                .unwrap()
                .iter()
                .filter(|one| {
                    let name = one["name"].as_str().unwrap();
                    one["in"] == "path" && path.contains(&format!("{{{name}}}"))
                });
            assert_eq!(described.count(), in_path, "{path}");
        }
    }
    let all = ids.len();
    ids.sort_unstable();
    ids.dedup();
    assert_eq!(ids.len(), all);
}

/// A program of the tools for OpenAPI. `./dev test` installs them.
fn tool(name: &str) -> Option<Command> {
    let tools = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/tools/openapi/bin");
    let program = tools.join(name);
    if !program.is_file() {
        hexcab_fixtures::skip(format_args!(
            "{name} is not installed; ./dev test installs it"
        ));
        return None;
    }
    Some(Command::new(program))
}

async fn succeeds(mut command: Command) {
    let output = command.kill_on_drop(true).output().await.unwrap();
    let printed = [output.stdout, output.stderr].concat();
    let printed = String::from_utf8_lossy(&printed);
    assert!(output.status.success(), "{printed}");
}

#[tokio::test]
async fn the_reference_is_valid_openapi() {
    let Some(mut validator) = tool("openapi-spec-validator") else {
        return;
    };
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), REFERENCE.document.to_string()).unwrap();
    validator.args(["--schema", "3.1"]).arg(file.path());
    succeeds(validator).await;
}

#[tokio::test]
async fn a_property_based_client_gets_only_documented_answers() {
    let harness = access::open().await;
    // The tests of `access` send the examples of all routes, so this sends only other values. The
    // phase "coverage" sends hundreds of values at the limits of each type. The extractors are the
    // same for all routes, so this is done only for two, which have a body and parameters.
    let random = "fuzzing";
    // The first client leaves its tables of characters and constants there for the others.
    let folder = tempfile::tempdir().unwrap();
    for (name, paths, phases) in [
        (rider(), "^/v1/(quotes|nearby)$", "coverage,fuzzing"),
        (rider(), "^/v1/(trips|surge|sessions|rider)", random),
        (driver(), "^/v1/(driver|trips)", random),
        (
            format!("operators/{}", Uuid::new_v4()),
            "^/v1/operator",
            random,
        ),
    ] {
        let Some(mut client) = tool("st") else { return };
        client.current_dir(folder.path());
        client.args([
            "run",
            &harness.url("/v1/openapi.json"),
            "--include-path-regex",
            paths,
        ]);
        client.args(["--phases", phases, "--max-examples", "2", "--seed", "1"]);
        // By default it fails after 10 s without an answer, and when it creates its values slowly.
        client.args(["--request-timeout", &TEST_TIMEOUT.as_secs().to_string()]);
        client.args(["--suppress-health-check", "too_slow"]);
        client.args([
            "--checks",
            "status_code_conformance,content_type_conformance,response_schema_conformance",
        ]);
        client.args([
            "--header",
            &format!("authorization: Bearer {}", harness.token(&name)),
        ]);
        succeeds(client).await;
    }
}

#[tokio::test]
async fn the_gateway_serves_the_reference_and_a_page_that_loads_nothing_from_elsewhere() {
    let harness = Harness::open().await;
    let get = async |path: &str| read(reqwest::Client::new().get(harness.url(path))).await;
    let served = get("/v1/openapi.json").await;
    assert_eq!(served.body, REFERENCE.document);
    let served = get("/v1/asyncapi.json").await;
    assert_eq!(served.body, SESSIONS.document);
    let page = get("/docs").await;
    let policy = page.header("content-security-policy").unwrap();
    assert!(
        policy.starts_with("default-src 'none'; connect-src 'self';"),
        "{policy}"
    );
    assert!(
        !policy.contains("unsafe") && !policy.contains("http"),
        "{policy}"
    );
    let html = page.body.as_str().unwrap();
    assert!(html.contains("<title>hexcab API</title>"), "{html}");
    assert!(!html.contains("://"), "the page names another host");
}

/// The table in docs/reference/routes.md is between these lines.
const BEGIN: &str =
    "<!-- written by the tests of services/gateway from the declarations of the routes -->\n";
const END: &str = "<!-- end of the table -->\n";

fn table() -> String {
    let mut table = String::new();
    for (group, routes) in groups() {
        let group = group.to_lowercase();
        write!(table, "| {group} | | for |\n|---|---|---|\n").unwrap();
        for route in routes {
            let mut callers = route.access.callers().to_owned();
            let access = route.access;
            if let Some(scope) = access.scope().or(access.scope_of_role()) {
                write!(callers, ", `{}`", scope.as_str()).unwrap();
            }
            if let Some(rule) = route.fleets {
                write!(callers, "; a partner fleet: {}", rule.as_str()).unwrap();
            }
            let method = route.method;
            let path = route.path;
            let summary = route.summary;
            writeln!(table, "| `{method} {path}` | {summary} | {callers} |").unwrap();
        }
        table.push('\n');
    }
    table
}

/// If the table is out of date, this replaces it and fails.
#[test]
fn rest_md_lists_all_routes() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/routes.md");
    let text = std::fs::read_to_string(&page).unwrap();
    let (before, rest) = text.split_once(BEGIN).unwrap();
    let (_, after) = rest.split_once(END).unwrap();
    let expected = format!("{before}{BEGIN}{}{END}{after}", table());
    if text != expected {
        std::fs::write(&page, expected).unwrap();
        panic!(
            "docs/reference/routes.md showed other routes than services/gateway declares. This test has replaced the table: commit the page."
        );
    }
}
