//! `hexcab reconcile`: compares the payment processor's records with ours, and lets an operator
//! resolve mismatches.
//!
//! Payment does the comparison; this command only requests it and prints the result.

use std::{process::ExitCode, time::Duration};

use anyhow::Context as _;
use comfy_table::Table;
use hexcab_chassis::client::Channel;
use hexcab_proto::{
    convert::EnumText as _,
    payment::v1::{
        AdoptRefundRequest, GetReconciliationRequest, ListMismatchesRequest, Mismatch,
        MismatchState, Reconciliation, ReconciliationState, ResolveMismatchRequest,
        RunReconciliationRequest, reconciliation_service_client::ReconciliationServiceClient,
    },
};
use hexcab_stack::{folder::CityFile, services::Service};
use uuid::Uuid;

use super::refused;
use crate::{
    cli::{ReconcileArguments, ReconcileCommand},
    command::connection,
};

/// Number of mismatches per page.
const PAGE: i32 = 200;

/// Runs the subcommand. The exit code is 1 when a mismatch is open.
///
/// # Errors
/// Fails when no city is running, or when payment does not answer or refuses the request.
pub async fn run(arguments: ReconcileArguments) -> anyhow::Result<ExitCode> {
    let (_, city) = CityFile::find(arguments.city.dir.as_deref())?;
    let mut payment =
        ReconciliationServiceClient::new(connection::to_service(&city, Service::Payment)?);
    match arguments.command {
        None => {
            let run = compare(&mut payment).await?;
            println!("{}", summary(&run));
            let open = list(&mut payment, false).await?;
            if !open.is_empty() {
                println!("{}", table(&open));
            }
            let ended = run.state() == ReconciliationState::Done;
            Ok(crate::command::exit_code(ended && open.is_empty()))
        }
        Some(ReconcileCommand::List { all }) => {
            let found = list(&mut payment, all).await?;
            println!("{}", table(&found));
            let open = found.iter().any(|one| one.state() == MismatchState::Open);
            Ok(crate::command::exit_code(!open))
        }
        Some(ReconcileCommand::Adopt {
            mismatch,
            operator,
            reason,
            clawback,
        }) => {
            let request = AdoptRefundRequest {
                name: format!("mismatches/{mismatch}"),
                request_id: Uuid::now_v7().to_string(),
                operator: format!("operators/{operator}"),
                reason,
                clawback,
            };
            let adopted = payment
                .adopt_refund(request)
                .await
                .map_err(refused)?
                .into_inner();
            print_resolved(adopted.mismatch)
        }
        Some(ReconcileCommand::Resolve {
            mismatch,
            operator,
            reason,
        }) => {
            let request = ResolveMismatchRequest {
                name: format!("mismatches/{mismatch}"),
                request_id: Uuid::now_v7().to_string(),
                operator: format!("operators/{operator}"),
                reason,
            };
            let resolved = payment
                .resolve_mismatch(request)
                .await
                .map_err(refused)?
                .into_inner();
            print_resolved(resolved.mismatch)
        }
    }
}

fn print_resolved(mismatch: Option<Mismatch>) -> anyhow::Result<ExitCode> {
    let mismatch = mismatch.context("the response of payment contains no mismatch")?;
    println!("{}", table(&[mismatch]));
    Ok(ExitCode::SUCCESS)
}

/// Starts a comparison and waits until it ends.
async fn compare(
    payment: &mut ReconciliationServiceClient<Channel>,
) -> anyhow::Result<Reconciliation> {
    let request_id = Uuid::now_v7().to_string();
    let started = payment
        .run_reconciliation(RunReconciliationRequest { request_id })
        .await
        .map_err(refused)?;
    let mut run = started.into_inner().reconciliation;
    loop {
        let current = run.context("the response of payment contains no reconciliation")?;
        if current.state() != ReconciliationState::Running {
            return Ok(current);
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
        let name = current.name;
        let response = payment
            .get_reconciliation(GetReconciliationRequest { name })
            .await
            .map_err(refused)?;
        run = response.into_inner().reconciliation;
    }
}

async fn list(
    payment: &mut ReconciliationServiceClient<Channel>,
    all: bool,
) -> anyhow::Result<Vec<Mismatch>> {
    let states = if all {
        Vec::new()
    } else {
        vec![MismatchState::Open.into()]
    };
    let mut found = Vec::new();
    let mut page_token = String::new();
    loop {
        let request = ListMismatchesRequest {
            states: states.clone(),
            page_size: PAGE,
            page_token,
        };
        let page = payment
            .list_mismatches(request)
            .await
            .map_err(refused)?
            .into_inner();
        found.extend(page.mismatches);
        page_token = page.next_page_token;
        if page_token.is_empty() {
            return Ok(found);
        }
    }
}

fn summary(run: &Reconciliation) -> String {
    let counts = format!(
        "{} payments, {} refunds, {} disputes, {} intents compared: {} new, {} gone, {} open",
        run.payments, run.refunds, run.disputes, run.intents, run.found, run.resolved, run.open
    );
    if run.error.is_empty() {
        counts
    } else {
        format!("{counts}\nthe comparison did not finish: {}", run.error)
    }
}

fn table(mismatches: &[Mismatch]) -> Table {
    let mut table = crate::table::with_header([
        "mismatch", "kind", "subject", "ours", "theirs", "seen", "resolved",
    ]);
    for one in mismatches {
        let resolved = match (one.operator.as_str(), one.reason.as_str()) {
            ("", "") => String::new(),
            ("", reason) => reason.to_owned(),
            (operator, reason) => format!("{operator}: {reason}"),
        };
        table.add_row([
            one.name.trim_start_matches("mismatches/").to_owned(),
            one.kind().text().to_owned(),
            one.subject.clone(),
            one.ours.clone(),
            one.theirs.clone(),
            one.times_seen.to_string(),
            resolved,
        ]);
    }
    table
}
