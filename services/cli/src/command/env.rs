//! `hexcab env`: prints shell variables for calling a running city, for `eval "$(hexcab env)"` and
//! the examples in docs/api.
//!
//! The variables are not exported, so they do not affect a city that is started from the same
//! shell.

use std::process::ExitCode;

use anyhow::Context as _;
use hexcab_chassis::ClockConfig;
use hexcab_stack::{
    folder::CityFile,
    sign_in::{Role, SignIn, request_token},
};

use crate::{cli::RunningCity, command::connection};

/// Prints the address of every service, the token for internal services, and a new rider, driver
/// and operator with their tokens.
///
/// # Errors
/// Fails when no city is running.
pub async fn run(city: RunningCity) -> anyhow::Result<ExitCode> {
    let (_, city) = CityFile::find(city.dir.as_deref())?;
    println!("GATEWAY={}", city.gateway);
    println!("SIGN_IN={}", city.sign_in);
    println!("GATEWAY_GRPC={}", address(&city.gateway_grpc));
    println!("BROKERS={}", city.brokers);
    let clock = present_clock(&city.clock)?;
    println!("CLOCK={clock}");
    if let Some(sandbox) = city.services.get("sandbox") {
        println!("SANDBOX={}", sandbox.grpc);
    }
    // The sandbox has no gRPC API, and the gateway's gRPC address was printed above.
    for (name, service) in &city.services {
        if name.contains('-') || ["gateway", "sandbox"].contains(&name.as_str()) {
            continue;
        }
        println!("{}_GRPC={}", name.to_uppercase(), address(&service.grpc));
    }
    let token = connection::read_token(&city.service_token_file)?;
    println!("SERVICE_TOKEN={token}");
    for (role, name) in [
        (Role::Rider, "RIDER"),
        (Role::Driver, "DRIVER"),
        (Role::Operator, "OPERATOR"),
    ] {
        let signed = request_token(&city.sign_in, SignIn { role, id: None }).await?;
        println!("{name}={}\n{name}_TOKEN={}", signed.id, signed.token);
    }
    println!("{}", now_ms(&clock)?);
    println!("command -v uuidgen >/dev/null || uuidgen() {{ cat /proc/sys/kernel/random/uuid; }}");
    Ok(ExitCode::SUCCESS)
}

/// The clock as it runs now, in three parts. Scripts cannot read the file through which `hexcab
/// city` changes its speed.
fn present_clock(clock: &str) -> anyhow::Result<String> {
    Ok(clock.parse::<ClockConfig>()?.fixed().to_string())
}

/// Returns a shell function that prints the time of the city's clock in milliseconds since 1970. A
/// portable shell knows the time only in seconds, so the function returns the end of the current
/// second. The location service treats a time in the future as the current time.
fn now_ms(clock: &str) -> anyhow::Result<String> {
    let clock = if clock == "system" { "0,0,1" } else { clock };
    let mut parts = clock.splitn(3, ',');
    let mut next = || {
        parts
            .next()
            .context("the city's clock needs three parts: epoch, base and speed")
    };
    let epoch_ms = next()?;
    let base_ms = next()?;
    let speed = next()?;
    Ok(format!(
        "now_ms() {{ awk -v s=\"$(date +%s)\" \
         'BEGIN {{ printf \"%.0f\", {base_ms} + ((s + 1) * 1000 - {epoch_ms}) * {speed} }}'; }}"
    ))
}

/// Removes `http://`, as grpcurl requires.
fn address(url: &str) -> &str {
    url.trim_start_matches("http://")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scripts_get_a_clock_without_the_file_of_its_speed() {
        assert_eq!(present_clock("1,2,20,/city/pace").unwrap(), "1,2,20");
        assert_eq!(present_clock("system").unwrap(), "system");
    }
}
