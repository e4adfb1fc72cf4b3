//! The gRPC API for the phone numbers of accounts.

use hexcab_phone::{Phone, PhoneInvalid};
use hexcab_proto::{
    convert::{optional_name, parsed, request_key, to_timestamp},
    identity::v1::{self as pb, contact_service_server::ContactService},
};
use hexcab_types::OperatorId;
use tonic::{Request, Response, Status};

use crate::{
    fields::person,
    sign_in::{
        phones::Phones,
        store::{accounts::PhoneOwner, attempt::Attempt},
    },
    status::{Failure, phone_invalid},
};

/// Implements the gRPC service `ContactService`.
#[derive(Clone)]
pub struct ContactApi(pub Phones);

#[tonic::async_trait]
impl ContactService for ContactApi {
    async fn get_contact(
        &self,
        request: Request<pb::GetContactRequest>,
    ) -> Result<Response<pb::GetContactResponse>, Status> {
        let account = person(&request.get_ref().account)?;
        let found = self.0.store().phone(account).await.map_err(Failure::from)?;
        let (phone, changed_at) = found.ok_or(Failure::ContactNotFound)?;
        Ok(Response::new(pb::GetContactResponse {
            phone,
            fleet_change_time: changed_at.map(to_timestamp),
        }))
    }

    async fn change_phone(
        &self,
        request: Request<pb::ChangePhoneRequest>,
    ) -> Result<Response<pb::ChangePhoneResponse>, Status> {
        let request = request.get_ref();
        let account = person(&request.account)?;
        let operator: Option<OperatorId> = optional_name(&request.operator, "operator")?;
        let phone = match request.phone.as_str() {
            // An operator takes the number away.
            "" if operator.is_some() => None,
            phone => Some(phone.parse::<Phone>().map_err(phone_invalid)?),
        };
        match operator {
            None => {
                let attempt = Attempt {
                    request: parsed(&request.request_id, "request_id")?,
                    owner: PhoneOwner {
                        phone: phone.clone().ok_or_else(|| phone_invalid(PhoneInvalid))?,
                        role: account.role(),
                    },
                    code: parsed(&request.code, "code")?,
                    device: String::new(),
                    installation: None,
                };
                let kept = optional_name(&request.session, "session")?;
                self.0.change_own(account, &attempt, kept).await?;
            }
            Some(operator) => {
                let key = request_key("ChangePhone", &request.request_id, request)?;
                let phone = phone.as_ref();
                self.0.change_for(&key, account, phone, operator).await?;
            }
        }
        Ok(Response::new(pb::ChangePhoneResponse {
            phone: phone.as_ref().map(ToString::to_string).unwrap_or_default(),
        }))
    }
}
