//! The gRPC API for exports and erasures. It converts requests and responses; [`Privacy`] does the
//! work.

use hexcab_proto::{
    convert::{optional_name, parsed, to_timestamp},
    identity::v1::{self as pb, privacy_service_server::PrivacyService},
};
use hexcab_types::{OperatorId, RequestId, Timestamp};
use tonic::{Request, Response, Status};

use super::store::ErasedAccount;
use crate::{
    domain::account::AccountId,
    drivers::{domain::vehicle_use::VehicleUse, grpc::drivers::DriverApi},
    fields::person,
    privacy::Privacy,
    status::phone_invalid,
};

/// Implements the gRPC service `PrivacyService`.
#[derive(Clone)]
pub struct PrivacyApi {
    /// Exports and erases accounts.
    pub privacy: Privacy,
    pub drivers: DriverApi,
}

#[tonic::async_trait]
impl PrivacyService for PrivacyApi {
    async fn export_account(
        &self,
        request: Request<pb::ExportAccountRequest>,
    ) -> Result<Response<pb::ExportAccountResponse>, Status> {
        let request = request.get_ref();
        let id: RequestId = parsed(&request.request_id, "request_id")?;
        let account = person(&request.account)?;
        let operator: Option<OperatorId> = optional_name(&request.operator, "operator")?;
        let records = self.privacy.export(id, account, operator).await?;
        let account = records.phone.map(|stored| pb::ExportAccountResponse {
            phone: stored.phone.unwrap_or_default(),
            full_name: stored.full_name.unwrap_or_default(),
            create_time: Some(to_timestamp(stored.created_at)),
            codes: stored
                .codes
                .into_iter()
                .map(|(at, address)| requested_code(at, address))
                .collect(),
            earlier_phones: stored
                .earlier
                .into_iter()
                .map(|(phone, at)| earlier_phone(phone, at))
                .collect(),
            ..pb::ExportAccountResponse::default()
        });
        Ok(Response::new(pb::ExportAccountResponse {
            sessions: records.sessions.into_iter().map(Into::into).collect(),
            driver: records.driver.map(|driver| self.drivers.driver(&driver)),
            position_keys: records.position_keys.into_iter().map(Into::into).collect(),
            vehicle_use: records.vehicle_use.map(last_vehicle_use),
            ..account.unwrap_or_default()
        }))
    }

    async fn find_accounts(
        &self,
        request: Request<pb::FindAccountsRequest>,
    ) -> Result<Response<pb::FindAccountsResponse>, Status> {
        let phone = request.get_ref().phone.parse().map_err(phone_invalid)?;
        let (accounts, earlier) = self.privacy.accounts(&phone).await?;
        let names = |accounts: Vec<AccountId>| accounts.into_iter().map(AccountId::name).collect();
        Ok(Response::new(pb::FindAccountsResponse {
            accounts: names(accounts),
            earlier_accounts: names(earlier),
        }))
    }

    async fn erase_account(
        &self,
        request: Request<pb::EraseAccountRequest>,
    ) -> Result<Response<pb::EraseAccountResponse>, Status> {
        let request = request.get_ref();
        let id: RequestId = parsed(&request.request_id, "request_id")?;
        let account = ErasedAccount {
            id: person(&request.account)?,
            confirmed_emails: request
                .confirmed_emails
                .iter()
                .map(|email| parsed(email, "confirmed_emails"))
                .collect::<Result<_, _>>()?,
        };
        let erased_at = match optional_name(&request.operator, "operator")? {
            Some(operator) => self.privacy.erase_for(id, account, operator).await?,
            None => {
                let code = parsed(&request.code, "code")?;
                self.privacy.erase_own(id, account, &code).await?
            }
        };
        Ok(Response::new(pb::EraseAccountResponse {
            erase_time: Some(to_timestamp(erased_at)),
            email_members_erased: true,
        }))
    }
}

fn requested_code(requested_at: Timestamp, address: Option<String>) -> pb::RequestedCode {
    pb::RequestedCode {
        create_time: Some(to_timestamp(requested_at)),
        address: address.unwrap_or_default(),
    }
}

fn earlier_phone(phone: String, changed_at: Timestamp) -> pb::EarlierPhone {
    pb::EarlierPhone {
        phone,
        end_time: Some(to_timestamp(changed_at)),
    }
}

fn last_vehicle_use(last: VehicleUse) -> pb::LastVehicleUse {
    pb::LastVehicleUse {
        plate: last.plate,
        on_trip: last.on_trip,
        online_time: Some(to_timestamp(last.online_at)),
        report_time: Some(to_timestamp(last.reported_at)),
    }
}
