//! `hexcab token`: prints an access token for curl and grpcurl.

use std::process::ExitCode;

use anyhow::bail;
use hexcab_stack::{
    folder::CityFile,
    sign_in::{Role, SignIn, request_token},
    terminal,
};

use crate::{
    cli::{TokenArguments, TokenRole},
    command::connection,
};

/// Prints the token to stdout, and its owner to stderr.
///
/// # Errors
/// Fails when no city is running.
pub async fn run(arguments: TokenArguments) -> anyhow::Result<ExitCode> {
    let role = match arguments.role {
        TokenRole::Rider => Role::Rider,
        TokenRole::Driver => Role::Driver,
        TokenRole::Operator => Role::Operator,
        TokenRole::Service => return service(&arguments),
    };
    let endpoint = match &arguments.sign_in {
        Some(endpoint) => endpoint.clone(),
        None => CityFile::find(arguments.city.dir.as_deref())?.1.sign_in,
    };
    let signed = request_token(
        &endpoint,
        SignIn {
            role,
            id: arguments.id,
        },
    )
    .await?;
    terminal::step(format_args!(
        "{}, valid for {} minutes",
        role.name(signed.id),
        signed.expires_in_s / 60
    ));
    println!("{}", signed.token);
    Ok(ExitCode::SUCCESS)
}

/// Prints the service token, which is stored in a file. The sign-in endpoint does not issue it.
fn service(arguments: &TokenArguments) -> anyhow::Result<ExitCode> {
    if arguments.sign_in.is_some() {
        bail!(
            "--role service: a cluster's sign-in endpoint does not issue this token; read it from /keys/service-token"
        );
    }
    let (_, city) = CityFile::find(arguments.city.dir.as_deref())?;
    let token = connection::read_token(&city.service_token_file)?;
    println!("{token}");
    Ok(ExitCode::SUCCESS)
}
