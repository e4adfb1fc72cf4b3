//! The steps of the ride. Each is printed with the service that did it and the time of the city's
//! clock.
//!
//! Only the trace at the end comes from the `hexcab up` process; everything else uses the public
//! API.

use std::time::Duration;

use anyhow::{Context as _, bail};
use hexcab_client::{
    Role, new_key, ride,
    wire::{Command, Status},
};
use hexcab_stack::stop::Stop;
use serde_json::Value;
use uuid::Uuid;

use super::{
    Places, RideTarget,
    apps::{DriverApp, User},
};

/// The longest time to wait for an offer, in city time. The search ends by itself after eight
/// minutes.
const OFFER_TIMEOUT: Duration = Duration::from_secs(480);
/// How often to look for the complete trace.
const TRACE_ATTEMPTS: u32 = 40;

/// Takes the ride and prints its steps.
///
/// # Errors
/// Fails when a step is refused, or when an expected message does not arrive in time.
pub async fn run(target: &RideTarget, stop: &Stop) -> anyhow::Result<()> {
    tokio::select! {
        result = take_ride(target) => result,
        () = stop.cancelled() => bail!("stopped before the ride was completed"),
    }
}

async fn take_ride(target: &RideTarget) -> anyhow::Result<()> {
    let Places {
        pickup,
        dropoff,
        start,
    } = target.places;
    let rider = User::sign_in(target, Role::Rider).await?;
    let driver = User::sign_in(target, Role::Driver).await?;
    let step = |service: &str, what: String| {
        println!(
            "{}  {service:<9} {what}",
            target.clock.now().format("%H:%M:%S")
        )
    };
    step(
        "sign-in",
        format!("rider {}, driver {}", rider.id, driver.id),
    );
    let mut app = DriverApp::connect(target, &driver, start).await?;
    step(
        "location",
        format!(
            "the driver is at {}, {} and available",
            start.lat, start.lon
        ),
    );

    let quote = rider
        .send(target.places.quote_request(&target.city).key(new_key()))
        .await?;
    let surge = quote["surge_bp"].as_f64().unwrap_or_default() / 10_000.0;
    step(
        "pricing",
        format!(
            "quote {}: {} for {} m in {} s, surge {surge:.2}",
            text(&quote["id"]),
            money(&quote["price"]),
            quote["distance_m"],
            quote["duration_s"]
        ),
    );
    let order = ride::order(text(&quote["token"])).key(new_key());
    let ordered = rider.send(order).await?;
    let trip: Uuid = text(&ordered["id"]).parse()?;
    step(
        "trip",
        format!("trip {trip} is {}", text(&ordered["state"])),
    );
    step("payment", format!("holds {}", money(&ordered["fare"])));

    let timeout = target.clock.to_real(OFFER_TIMEOUT) + Duration::from_secs(60);
    let offer = app
        .wait_for(timeout, |message| {
            message["type"] == "offer" && message["trip"] == ordered["id"]
        })
        .await
        .context(
            "the trip was not offered to this command's driver; another driver may be nearer",
        )?;
    step(
        "dispatch",
        format!(
            "offer {} to the driver, who is {} s away; expires at {}",
            offer["epoch"],
            offer["pickup_eta_s"],
            text(&offer["expires_at"])
        ),
    );
    let epoch = serde_json::from_value(offer["epoch"].clone())?;
    let state = app.command(Command::Accept { trip, epoch }).await?;
    step("trip", format!("accepted: {state}"));

    app.go(pickup, Status::EnRoute).await?;
    let state = app.command(Command::Arrive { trip, at: pickup }).await?;
    step("trip", format!("the driver arrived at the pickup: {state}"));
    let view = rider.send(ride::get_trip(trip)).await?;
    let code = text(&view["start_code"]);
    let state = app
        .command(Command::Start {
            trip,
            code: code.to_owned(),
        })
        .await?;
    step("trip", format!("the rider says {code}: {state}"));

    app.go(dropoff, Status::OnTrip).await?;
    let state = app.command(Command::complete(trip, dropoff)).await?;
    step("trip", format!("arrived at the destination: {state}"));
    app.go(dropoff, Status::Offline).await?;
    let end = rider.send(ride::get_trip(trip)).await?;
    step("payment", format!("captures {}", money(&end["charge"])));
    let trace = text(&end["trace_id"]).to_owned();
    println!("trace {trace}");
    if let Some(control) = &target.control {
        show_trace(control, &trace).await?;
    }
    Ok(())
}

/// Waits until the trace is complete, and prints the services in it.
async fn show_trace(control: &str, trace: &str) -> anyhow::Result<()> {
    const ALL: [&str; 6] = [
        "gateway", "pricing", "trip", "dispatch", "location", "payment",
    ];
    let mut view = Value::Null;
    for _ in 0..TRACE_ATTEMPTS {
        let answer = reqwest::get(format!("{control}/traces/{trace}"))
            .await
            .context("cannot request the trace from the `hexcab up` process")?;
        if answer.status().is_success() {
            view = answer.json().await?;
            let there = |service: &&str| {
                view["services"]
                    .as_array()
                    .is_some_and(|all| all.iter().any(|one| one == *service))
            };
            if view["connected"] == true && ALL.iter().all(there) {
                break;
            }
        }
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
    let services: Vec<&str> = view["services"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
        .collect();
    let how = if view["connected"] == true {
        "one connected tree"
    } else {
        "NOT connected"
    };
    println!("{} spans, {how}, of {}", view["spans"], services.join(", "));
    Ok(())
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or("?")
}

fn money(value: &Value) -> String {
    let currency = value["currency"]
        .as_str()
        .and_then(|code| code.parse().ok());
    match (value["amount_minor"].as_i64(), currency) {
        (Some(minor), Some(currency)) => hexcab_types::Money::new(minor, currency).to_string(),
        (Some(_) | None, Some(_) | None) => "nothing".to_owned(),
    }
}
