//! The gRPC API for the accounts of operators. It converts requests and responses; [`Operators`]
//! does the work.

use hexcab_proto::{
    convert::{FieldError, enum_text, name, optional_name, page, parsed, to_timestamp},
    identity::v1::{self as pb, operator_service_server::OperatorService},
};
use hexcab_types::{Email, OperatorRole, RequestId, id::FleetId};
use tonic::{Request, Response, Status};

use crate::{
    fields::device,
    operators::{
        Enrolment, Invitation, Login, Operators,
        domain::password::Password,
        invitation_mail::InvitationMail,
        store::operators::{Changed, Operator},
    },
    sign_in::sessions::Sessions,
    status::{Failure, email_invalid, password_invalid},
};

/// Implements the gRPC service `OperatorService`.
#[derive(Clone)]
pub struct OperatorApi {
    /// Invites operators and signs them in.
    pub operators: Operators,
    pub sessions: Sessions,
    pub mail: InvitationMail,
}

#[tonic::async_trait]
impl OperatorService for OperatorApi {
    async fn invite_operator(
        &self,
        request: Request<pb::InviteOperatorRequest>,
    ) -> Result<Response<pb::InviteOperatorResponse>, Status> {
        let request = request.into_inner();
        let invitation = Invitation {
            request: parsed(&request.request_id, "request_id")?,
            email: email(&request.email)?,
            fleet: optional_name(&request.fleet, "fleet")?,
            role: (request.role != 0)
                .then(|| read_role(request.role))
                .transpose()?,
            invited_by: optional_name(&request.invited_by, "invited_by")?,
        };
        let id = invitation.request;
        let email = invitation.email.clone();
        let (link_secret, expires_at) = self.operators.invite(invitation).await?;
        let email_sent = match &email {
            Some(email) => self.mail.send(id, &link_secret, email).await,
            None => false,
        };
        Ok(Response::new(pb::InviteOperatorResponse {
            link_secret,
            expire_time: Some(to_timestamp(expires_at)),
            email_sent,
        }))
    }

    async fn get_operator_link(
        &self,
        request: Request<pb::GetOperatorLinkRequest>,
    ) -> Result<Response<pb::GetOperatorLinkResponse>, Status> {
        let secret = &request.get_ref().link_secret;
        let (link, key) = self.operators.open_link(secret).await?;
        Ok(Response::new(pb::GetOperatorLinkResponse {
            totp_secret: key.text(),
            totp_uri: key.uri(link.email.as_ref()),
            email: link
                .email
                .map_or_else(String::new, |email| email.as_str().to_owned()),
            expire_time: Some(to_timestamp(link.expires_at)),
        }))
    }

    async fn set_up_operator(
        &self,
        request: Request<pb::SetUpOperatorRequest>,
    ) -> Result<Response<pb::SetUpOperatorResponse>, Status> {
        let request = request.into_inner();
        let enrolment = Enrolment {
            request: parsed(&request.request_id, "request_id")?,
            link_secret: request.link_secret,
            email: email(&request.email)?,
            password: Password::new(request.password).map_err(password_invalid)?,
            code: parsed(&request.code, "code")?,
            device: device(&request.device),
        };
        let session = self.operators.set_up(enrolment).await?;
        let tokens = self.sessions.first_tokens(&session).await?;
        Ok(Response::new(pb::SetUpOperatorResponse {
            operator: session.account.name(),
            session: session.id.name(),
            tokens: Some(tokens.into()),
        }))
    }

    async fn sign_in_operator(
        &self,
        request: Request<pb::SignInOperatorRequest>,
    ) -> Result<Response<pb::SignInOperatorResponse>, Status> {
        let request = request.into_inner();
        let login = Login {
            request: parsed(&request.request_id, "request_id")?,
            email: request.email,
            password: request.password,
            code: parsed(&request.code, "code")?,
            device: device(&request.device),
            address: request.address,
        };
        let session = self.operators.sign_in(login).await?;
        let tokens = self.sessions.first_tokens(&session).await?;
        Ok(Response::new(pb::SignInOperatorResponse {
            operator: session.account.name(),
            session: session.id.name(),
            tokens: Some(tokens.into()),
        }))
    }

    async fn list_operators(
        &self,
        request: Request<pb::ListOperatorsRequest>,
    ) -> Result<Response<pb::ListOperatorsResponse>, Status> {
        let request = request.get_ref();
        let page = page(request.page_size, &request.page_token)?;
        let listed = self.operators.store().operators(&page).await;
        let (operators, next) = listed.map_err(Failure::from)?;
        Ok(Response::new(pb::ListOperatorsResponse {
            operators: operators.into_iter().map(Into::into).collect(),
            next_page_token: next.map_or_else(String::new, |token| token.to_string()),
        }))
    }

    async fn set_operator_role(
        &self,
        request: Request<pb::SetOperatorRoleRequest>,
    ) -> Result<Response<pb::SetOperatorRoleResponse>, Status> {
        let request = request.get_ref();
        // Setting a role twice has the effect of once, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let operator = name(&request.operator, "operator")?;
        let role = read_role(request.role)?;
        let changed = self
            .operators
            .store()
            .set_operator_role(operator, role, self.operators.clock.now())
            .await;
        let operator = done(changed.map_err(Failure::from)?)?;
        Ok(Response::new(pb::SetOperatorRoleResponse {
            operator: Some(operator.into()),
        }))
    }

    async fn remove_operator(
        &self,
        request: Request<pb::RemoveOperatorRequest>,
    ) -> Result<Response<pb::RemoveOperatorResponse>, Status> {
        let request = request.get_ref();
        // Removing an operator twice has the effect of once, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let operator = name(&request.operator, "operator")?;
        let removed = self
            .operators
            .store()
            .remove_operator(operator, self.operators.clock.now())
            .await;
        done(removed.map_err(Failure::from)?)?;
        Ok(Response::new(pb::RemoveOperatorResponse {}))
    }
}

fn done<T>(changed: Changed<T>) -> Result<T, Failure> {
    match changed {
        Changed::Done(value) => Ok(value),
        Changed::NotFound => Err(Failure::OperatorNotFound),
        Changed::LastAdministrator => Err(Failure::LastAdministrator),
    }
}

fn read_role(role: i32) -> Result<OperatorRole, FieldError> {
    let text = enum_text::<pb::OperatorRole>(role, "role")?;
    OperatorRole::parse(text).ok_or_else(|| FieldError::new("role", "is unknown"))
}

const fn written_role(role: OperatorRole) -> pb::OperatorRole {
    match role {
        OperatorRole::Administrator => pb::OperatorRole::Administrator,
        OperatorRole::Accountant => pb::OperatorRole::Accountant,
        OperatorRole::Dispatcher => pb::OperatorRole::Dispatcher,
        OperatorRole::Viewer => pb::OperatorRole::Viewer,
    }
}

fn email(text: &str) -> Result<Option<Email>, Status> {
    let email = (!text.is_empty()).then(|| text.parse());
    email.transpose().map_err(email_invalid)
}

impl From<Operator> for pb::Operator {
    fn from(operator: Operator) -> Self {
        Self {
            name: operator.id.name(),
            email: operator.email,
            create_time: Some(to_timestamp(operator.created_at)),
            fleet: operator
                .fleet
                .as_ref()
                .map(FleetId::name)
                .unwrap_or_default(),
            role: written_role(operator.role).into(),
        }
    }
}
