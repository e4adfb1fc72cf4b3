//! `hexcab operator`: invites operators. [`invite_first`] makes the link that `hexcab up` prints.

use std::{path::Path, process::ExitCode, time::Duration};

use anyhow::Context as _;
use hexcab_chassis::{
    Secret,
    client::{ClientConfig, channel},
};
use hexcab_proto::identity::v1::{
    InviteOperatorRequest, operator_service_client::OperatorServiceClient,
};
use hexcab_stack::{folder::CityFile, terminal};
use tonic::{Code, Status};
use uuid::Uuid;

use crate::cli::{InviteArguments, OperatorArguments, OperatorCommand};

const CALL_TIMEOUT: Duration = Duration::from_secs(20);

/// The services of the city for which a link is made.
struct Installation<'a> {
    /// The gateway's address, as operators know it.
    gateway: &'a str,
    identity: &'a str,
    service_token_file: &'a Path,
}

struct Invited {
    link: String,
    /// Whether the operator got it by e-mail.
    email_sent: bool,
}

/// Runs the subcommand.
///
/// # Errors
/// Fails when no city is running, or the identity service does not answer.
pub async fn run(arguments: OperatorArguments) -> anyhow::Result<ExitCode> {
    let OperatorCommand::Invite(invitation) = arguments.command;
    let invited = match cluster(&invitation) {
        Some(place) => place.invite(&invitation.email).await?,
        None => {
            let (_, city) = CityFile::find(arguments.city.dir.as_deref())?;
            of_city(&city)?.invite(&invitation.email).await?
        }
    };
    let invited = invited.map_err(|status| anyhow::anyhow!("identity: {}", status.message()))?;
    terminal::step(
        "open this link in a browser to set up the account; it works once, within 24 hours",
    );
    if invited.email_sent {
        terminal::step(format!("{} gets it by e-mail", invitation.email));
    }
    println!("{}", invited.link);
    Ok(ExitCode::SUCCESS)
}

fn cluster(arguments: &InviteArguments) -> Option<Installation<'_>> {
    Some(Installation {
        gateway: arguments.gateway.as_deref()?,
        identity: arguments.identity.as_deref()?,
        service_token_file: arguments.service_token_file.as_deref()?,
    })
}

fn of_city(city: &CityFile) -> anyhow::Result<Installation<'_>> {
    let identity = city.services.get("identity");
    Ok(Installation {
        gateway: city.address(),
        identity: &identity.context("this city has no identity service")?.grpc,
        service_token_file: &city.service_token_file,
    })
}

/// Makes a link for the first operator of a city. Returns none if there is an operator.
///
/// # Errors
/// Fails when the identity service does not answer.
pub async fn invite_first(city: &CityFile) -> anyhow::Result<Option<String>> {
    match of_city(city)?.invite("").await? {
        Ok(invited) => Ok(Some(invited.link)),
        Err(status) if status.code() == Code::FailedPrecondition => Ok(None),
        Err(status) => Err(anyhow::anyhow!("identity: {}", status.message())),
    }
}

impl Installation<'_> {
    /// Makes a link for the operator with this address, or for the first one if it is empty.
    async fn invite(&self, email: &str) -> anyhow::Result<Result<Invited, Status>> {
        let file = self.service_token_file;
        let token = std::fs::read_to_string(file)
            .with_context(|| format!("cannot read {}", file.display()))?;
        let config = ClientConfig {
            timeout_ms: u64::try_from(CALL_TIMEOUT.as_millis()).unwrap_or(u64::MAX),
            service_token: Some(Secret::new(token.trim_end())),
        };
        let mut operators = OperatorServiceClient::new(channel(self.identity, &config)?);
        let request = InviteOperatorRequest {
            request_id: Uuid::now_v7().to_string(),
            email: email.to_owned(),
            ..InviteOperatorRequest::default()
        };
        let invited = operators.invite_operator(request).await;
        Ok(invited.map(|invited| {
            let gateway = self.gateway.trim_end_matches('/');
            let invited = invited.into_inner();
            Invited {
                link: format!("{gateway}/v1/operator/link#{}", invited.link_secret),
                email_sent: invited.email_sent,
            }
        }))
    }
}
