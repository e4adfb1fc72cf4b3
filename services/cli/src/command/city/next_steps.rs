//! The commands that are suggested at the end of an evening.

use hexcab_stack::{
    folder::CityFile,
    services,
    sign_in::{Role, SignIn, request_token},
};

use crate::command::ride::Places;

/// What to try when the city has stopped. In a clone, `./dev` stands for the program.
pub fn after_stop() -> String {
    let program = match services::binaries() {
        Ok(folder) if folder.join("../../dev").is_file() => "./dev",
        Ok(_) | Err(_) => "hexcab",
    };
    format!(
        "next     {program} ride          one ride, step by step\n\
         {:9}{program} up            a city in which you order and drive in the apps\n\
         {:9}{program} city --help   more drivers, other demand, other dispatch policies",
        "", ""
    )
}

/// Returns `grpcurl`, or its path in `tools/bin` when `./dev setup` installed it there and it is
/// not in the PATH.
fn grpcurl() -> String {
    let built = services::binaries()
        .ok()
        .and_then(|binaries| Some(binaries.parent()?.join("tools/bin/grpcurl")));
    match built {
        Some(built) if which::which("grpcurl").is_err() && built.is_file() => {
            built.display().to_string()
        }
        _ => "grpcurl".to_owned(),
    }
}

/// Returns example commands: a quote with curl, and the latest trips with grpcurl.
///
/// # Errors
/// Fails when the rules of the city cannot be read, or when the sign-in endpoint does not answer.
pub async fn ready_lines(city: &CityFile) -> anyhow::Result<String> {
    let signed = request_token(
        &city.sign_in,
        SignIn {
            role: Role::Rider,
            id: None,
        },
    )
    .await?;
    let rules = city.rules()?;
    let quote = Places::inside(&rules.area)
        .quote_request(&rules.id)
        .json
        .unwrap_or_default();
    let gateway = &city.gateway;
    let token = &signed.token;
    let trip = city
        .services
        .get("trip")
        .map(|trip| trip.grpc.trim_start_matches("http://"))
        .unwrap_or_default();
    let secret = city.service_token_file.display();
    let grpcurl = grpcurl();
    Ok(format!(
        "get a quote (the token is valid for {} minutes; `hexcab token --role rider` prints a new one):\n\
         curl -s -w '\\n' {gateway}/v1/quotes -H 'Authorization: Bearer {token}' -H 'Content-Type: application/json' \
         -d '{quote}'\n\
         list the latest trips:\n\
         {grpcurl} -plaintext -H \"authorization: Bearer $(cat {secret})\" -d '{{\"page_size\":3}}' {trip} hexcab.trip.v1.TripService/ListTrips",
        signed.expires_in_s / 60,
    ))
}
