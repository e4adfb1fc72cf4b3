//! The routes that export and import customers as CSV. [`super::table`] has the columns.

use axum::{
    Json,
    extract::State,
    response::{IntoResponse, Response},
};
use hexcab_proto::identity::v1::{Customer, ImportCustomersRequest, ListCustomersRequest};
use hexcab_table::LineProblem;
use hexcab_text::csv::Separator;
use http::header;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{
    READ, WRITE, check_city,
    table::{self, Change, Changes},
};
use crate::{
    api::{
        operation::{Describe, Operation},
        problem::Problem,
        text::Label,
    },
    call,
    gateway::Gateway,
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{Body, Query},
        route::{Route, get, post},
    },
    views::table::{LineProblemView, PROBLEMS_MAX},
};

/// Maximum number of lines of a file. Each is compared with all customers.
const LINES_MAX: usize = 2_000;
/// Maximum number of customers that an import creates or changes. Identity has the same limit.
const CHANGES_MAX: usize = 500;

pub fn routes() -> Vec<Route> {
    vec![
        get("/v1/operator/customers.csv", READ, export, "Export customers as CSV")
            .details("The file has no rules, members and patterns of fields. It can be changed and imported again.")
            .calls(&["CustomerService/ListCustomers"])
            .fails(NOT_CONFIGURED),
        post("/v1/operator/customers/import", WRITE, import, "Import customers from CSV")
            .details(
                "The file has some or all columns of the export. A line changes the customer with its number, or without one the \
                 customer with its title and city; otherwise it creates one. So an import is safe to retry. If a line has a \
                 problem, nothing is saved.",
            )
            .calls(&["CustomerService/ListCustomers", "CustomerService/ImportCustomers"])
            .fails(NOT_CONFIGURED),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CustomerExportQuery {
    /// Only customers in this city.
    #[serde(default)]
    #[schemars(example = &"sf")]
    city: Label,
    /// Whether semicolons separate the cells in place of commas, as a German Excel expects.
    #[serde(default)]
    semicolons: bool,
}

pub struct CustomerFile(String);

impl IntoResponse for CustomerFile {
    fn into_response(self) -> Response {
        let headers = [
            (header::CONTENT_TYPE, "text/csv; charset=utf-8"),
            (
                header::CONTENT_DISPOSITION,
                "attachment; filename=\"customers.csv\"",
            ),
        ];
        (headers, self.0).into_response()
    }
}

impl Describe for CustomerFile {
    fn describe(operation: &mut Operation<'_>) {
        operation.result_file(&["text/csv"], "The file, with a line of names first.");
    }
}

/// `GET /v1/operator/customers.csv`
pub async fn export(
    State(gateway): Shared,
    Query(query): Query<CustomerExportQuery>,
) -> Result<CustomerFile, Problem> {
    let customers = all(&gateway, query.city.into()).await?;
    let separator = if query.semicolons {
        Separator::Semicolon
    } else {
        Separator::Comma
    };
    Ok(CustomerFile(table::write(&customers, separator)))
}

async fn all(gateway: &Gateway, city: String) -> Result<Vec<Customer>, Problem> {
    let customers = &gateway.peers.identity()?.customers;
    let mut request = ListCustomersRequest {
        city,
        ..ListCustomersRequest::default()
    };
    let mut all = Vec::new();
    loop {
        let page = call!(customers, list_customers(request.clone())).await?;
        all.extend(page.customers);
        if page.next_page_token.is_empty() {
            return Ok(all);
        }
        request.page_token = page.next_page_token;
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CustomerImportBody {
    /// The text of the file, with commas, semicolons or tabs. It can have 2,000 lines, of which 500
    /// change something. The body can have 256 KiB by default.
    #[schemars(example = &"title,street,post_code,town,country\nBay Hotel,2 Main St,94105,San Francisco,US")]
    csv: String,
    /// The id of the city for lines that name none.
    #[serde(default)]
    #[schemars(example = &"sf")]
    city: Label,
    /// Whether the file is only checked.
    #[serde(default)]
    dry_run: bool,
}

/// What an import has done, or would do without its problems.
#[derive(Serialize, JsonSchema)]
pub struct CustomerImportView {
    /// Whether the customers were saved. They were not in a dry run, or if there is a problem.
    is_saved: bool,
    /// The number of new customers.
    created: usize,
    /// The number of changed customers.
    changed: usize,
    /// The number of lines that change nothing.
    unchanged: usize,
    /// The first problem of each line that has one, for the first 100 of them.
    problems: Vec<LineProblemView>,
    /// The number of all lines that have a problem.
    problem_count: usize,
    /// The existing customers that change.
    changes: Vec<CustomerChangeView>,
    /// The columns that were not read.
    unused_columns: Vec<String>,
}

/// How a line changes an existing customer.
#[derive(Serialize, JsonSchema)]
struct CustomerChangeView {
    /// The line, from 1.
    #[schemars(example = 2)]
    line: u64,
    /// The title before the import.
    #[schemars(example = &"Bay Hotel")]
    title_before: String,
    /// The title after it. If it is another one, the line may have the number of another customer.
    #[schemars(example = &"Bay Hotel")]
    title: String,
    /// The columns that change.
    #[schemars(example = ["street"])]
    columns: Vec<&'static str>,
}

impl CustomerChangeView {
    /// `None` for a new customer.
    fn new(change: Change) -> Option<Self> {
        Some(Self {
            line: change.line,
            title_before: change.title_before?,
            title: change.customer.title,
            columns: change.columns,
        })
    }
}

/// `POST /v1/operator/customers/import`
pub async fn import(
    State(gateway): Shared,
    Body(body): Body<CustomerImportBody>,
) -> Result<Json<CustomerImportView>, Problem> {
    let invalid = |problem| Problem::field("csv", problem);
    if body
        .csv
        .split(['\r', '\n'])
        .filter(|line| !line.is_empty())
        .count()
        > LINES_MAX
    {
        return Err(invalid(format!(
            "has more than {LINES_MAX} lines; split the file"
        )));
    }
    let known = all(&gateway, String::new()).await?;
    let mut changes = table::read(&body.csv, body.city.as_str(), &known)
        .map_err(|error| invalid(error.to_string()))?;
    if changes.customers.len() > CHANGES_MAX {
        return Err(invalid(format!(
            "changes more than {CHANGES_MAX} customers; split the file"
        )));
    }
    save(&gateway, &mut changes, body.dry_run).await?;
    changes.mistakes.sort_by_key(|mistake| mistake.line);
    let count = changes.customers.len();
    let changed: Vec<_> = changes
        .customers
        .into_iter()
        .filter_map(CustomerChangeView::new)
        .collect();
    Ok(Json(CustomerImportView {
        is_saved: !body.dry_run && changes.mistakes.is_empty(),
        created: count - changed.len(),
        changed: changed.len(),
        unchanged: changes.unchanged,
        problem_count: changes.mistakes.len(),
        problems: changes
            .mistakes
            .into_iter()
            .take(PROBLEMS_MAX)
            .map(Into::into)
            .collect(),
        changes: changed,
        unused_columns: changes.unused_columns,
    }))
}

/// Saves the customers unless there is a mistake, and adds the mistakes that it finds.
async fn save(gateway: &Gateway, changes: &mut Changes, is_dry_run: bool) -> Result<(), Problem> {
    let Changes {
        customers,
        mistakes,
        ..
    } = changes;
    customers.retain(|Change { line, customer, .. }| {
        let Err(problem) = check_city(gateway, customer) else {
            return true;
        };
        mistakes.push(LineProblem {
            line: *line,
            column: problem.field.as_deref().and_then(table::column_of),
            problem: problem.detail,
        });
        false
    });
    let request = ImportCustomersRequest {
        // A repeated import finds the customers of the first one, so it is another request.
        request_id: Uuid::now_v7().to_string(),
        customers: customers
            .iter()
            .map(|change| change.customer.clone())
            .collect(),
        dry_run: is_dry_run || !mistakes.is_empty(),
    };
    let imports = &gateway.peers.identity()?.customer_imports;
    for found in call!(imports, import_customers(request)).await?.problems {
        let index = usize::try_from(found.index).ok();
        let Change { line, .. } = index
            .and_then(|index| customers.get(index))
            .ok_or_else(Problem::internal)?;
        mistakes.push(LineProblem {
            line: *line,
            column: table::column_of(&found.field),
            problem: found.problem,
        });
    }
    Ok(())
}
