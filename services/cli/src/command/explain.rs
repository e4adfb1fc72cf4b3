//! `hexcab explain`: prints why dispatch chose a driver in its latest decision about a trip.
//!
//! Dispatch keeps only its latest decisions. Older ones are on the topic `hexcab.dispatch.v1` for
//! as long as the broker stores them.

use std::process::ExitCode;

use anyhow::Context as _;
use comfy_table::Table;
use hexcab_proto::dispatch::v1::{
    DecisionMade, ExplainOfferRequest, dispatch_service_client::DispatchServiceClient,
    explain_offer_request::What,
};
use hexcab_stack::{folder::CityFile, services::Service};

use super::connection;
use crate::cli::ExplainArguments;

/// Prints the explanation. The exit code is 1 when dispatch has no decision about the trip.
///
/// # Errors
/// Fails when no city is running, or dispatch does not answer.
pub async fn run(arguments: ExplainArguments) -> anyhow::Result<ExitCode> {
    let (_, city) = CityFile::find(arguments.city.dir.as_deref())?;
    let mut dispatch =
        DispatchServiceClient::new(connection::to_service(&city, Service::Dispatch)?);
    let request = ExplainOfferRequest {
        what: Some(What::Trip(format!("trips/{}", arguments.trip))),
    };
    let explanation = match dispatch.explain_offer(request).await {
        Ok(explanation) => explanation.into_inner(),
        Err(status) if status.code() == tonic::Code::NotFound => {
            println!(
                "dispatch has no stored decision about trip {}; it remembers only its latest decisions, until it restarts",
                arguments.trip
            );
            return Ok(ExitCode::FAILURE);
        }
        Err(status) => {
            anyhow::bail!("dispatch: {} ({})", status.message(), status.code());
        }
    };
    for sentence in &explanation.words {
        println!("{sentence}");
    }
    if arguments.all {
        let decision = explanation
            .decision
            .context("the response of dispatch contains no decision")?;
        println!("{}", table(&decision));
    }
    Ok(ExitCode::SUCCESS)
}

fn table(decision: &DecisionMade) -> Table {
    let mut table =
        crate::table::with_header(["driver", "ETA s", "metres", "position ms", "cost ms", ""]);
    for considered in &decision.considered {
        let mark = match () {
            () if considered.driver == decision.driver => "chosen",
            () if considered.driver == decision.held_driver => "previous driver",
            () => "",
        };
        table.add_row([
            considered.driver.clone(),
            considered.eta_s.to_string(),
            considered.distance_m.to_string(),
            considered.position_age_ms.to_string(),
            considered.cost_ms.to_string(),
            mark.to_owned(),
        ]);
    }
    table
}
