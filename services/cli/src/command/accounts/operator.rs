//! `hexcab operator`: invites operators. [`invite_first`] makes the link that `hexcab up` prints.

use std::process::ExitCode;

use anyhow::bail;
use hexcab_chassis::client::Channel;
use hexcab_proto::identity::v1::{
    InviteOperatorRequest, InviteOperatorResponse, OperatorRole,
    operator_service_client::OperatorServiceClient,
};
use hexcab_stack::{folder::CityFile, services::Service, terminal};
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    cli::{InvitedRole, OperatorArguments, OperatorCommand},
    command::connection,
};

/// Runs the subcommand.
///
/// # Errors
/// Fails when no city is running, a new operator has no role, or the identity service does not
/// answer.
pub async fn run(arguments: OperatorArguments) -> anyhow::Result<ExitCode> {
    let OperatorCommand::Invite(invitation) = arguments.command;
    let (gateway, identity) = match (
        invitation.gateway,
        invitation.identity,
        invitation.service_token_file,
    ) {
        (Some(gateway), Some(address), Some(token_file)) => {
            (gateway, connection::to_address(&address, &token_file)?)
        }
        _ => {
            let (_, city) = CityFile::find(arguments.city.dir.as_deref())?;
            let identity = connection::to_service(&city, Service::Identity)?;
            (city.address().to_owned(), identity)
        }
    };
    let role = invitation
        .role
        .map_or(OperatorRole::Unspecified, role_of_api);
    let invited = match invite(identity, &invitation.email, role).await {
        Ok(invited) => invited,
        Err(status)
            if status.code() == Code::InvalidArgument && status.message().starts_with("role") =>
        {
            bail!("--{}", status.message())
        }
        Err(status) => bail!("identity: {}", status.message()),
    };
    terminal::step(
        "open this link in a browser to set up the account; it works once, within 24 hours",
    );
    if invited.email_sent {
        terminal::step(format!("{} gets it by e-mail", invitation.email));
    }
    println!("{}", link(&gateway, &invited));
    Ok(ExitCode::SUCCESS)
}

/// Makes a link for the first operator of a city. Returns none if there is an operator.
///
/// # Errors
/// Fails when the identity service does not answer.
pub async fn invite_first(city: &CityFile) -> anyhow::Result<Option<String>> {
    let identity = connection::to_service(city, Service::Identity)?;
    match invite(identity, "", OperatorRole::Administrator).await {
        Ok(invited) => Ok(Some(link(city.address(), &invited))),
        Err(status) if status.code() == Code::FailedPrecondition => Ok(None),
        Err(status) => bail!("identity: {}", status.message()),
    }
}

/// Makes a link for the operator with this address, or for the first one if it is empty.
async fn invite(
    identity: Channel,
    email: &str,
    role: OperatorRole,
) -> Result<InviteOperatorResponse, Status> {
    let request = InviteOperatorRequest {
        request_id: Uuid::now_v7().to_string(),
        email: email.to_owned(),
        role: role.into(),
        ..InviteOperatorRequest::default()
    };
    Ok(OperatorServiceClient::new(identity)
        .invite_operator(request)
        .await?
        .into_inner())
}

fn link(gateway: &str, invited: &InviteOperatorResponse) -> String {
    format!(
        "{}/v1/operator/link#{}",
        gateway.trim_end_matches('/'),
        invited.link_secret
    )
}

const fn role_of_api(role: InvitedRole) -> OperatorRole {
    match role {
        InvitedRole::Administrator => OperatorRole::Administrator,
        InvitedRole::Accountant => OperatorRole::Accountant,
        InvitedRole::Dispatcher => OperatorRole::Dispatcher,
        InvitedRole::Viewer => OperatorRole::Viewer,
    }
}
