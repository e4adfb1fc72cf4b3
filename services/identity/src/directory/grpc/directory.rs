//! The gRPC API with which operators search for riders and drivers, and read their names. The text
//! of a search is personal data, so no error and no log repeats it.

use hexcab_proto::{
    convert::{EnumText as _, FieldError, optional_name},
    identity::v1::{self as pb, directory_service_server::DirectoryService},
};
use hexcab_types::id::FleetId;
use tonic::{Request, Response, Status};
use uuid::Uuid;

use crate::{
    database::Database,
    directory::{
        domain::{Lookup, lookups},
        store::{
            DirectoryStore,
            directory::{Among, Summary},
        },
    },
    domain::account::{AccountId, Role},
    status::Failure,
};

/// Maximum length of a text, in characters.
const TEXT_MAX: usize = 100;
const MATCHES_DEFAULT: u8 = 10;
const MATCHES_MAX: u8 = 50;
const NAMES_MAX: usize = 1000;

/// Implements the gRPC service `DirectoryService`.
#[derive(Clone)]
pub struct DirectoryApi(pub Database);

#[tonic::async_trait]
impl DirectoryService for DirectoryApi {
    async fn search_accounts(
        &self,
        request: Request<pb::SearchAccountsRequest>,
    ) -> Result<Response<pb::SearchAccountsResponse>, Status> {
        let request = request.get_ref();
        let typed = checked_text(&request.text)?;
        let fleet: Option<FleetId> = optional_name(&request.fleet, "fleet")?;
        let limit = checked_limit(request.limit)?;
        let text = self
            .store()
            .search_text(typed)
            .await
            .map_err(Failure::from)?;
        let lookups = lookups(&text, Some(&request.country));
        let among = |role| Among {
            role,
            fleet: fleet.as_ref(),
        };
        // One after the other, so that a search takes only one connection from sign-ins.
        Ok(Response::new(pb::SearchAccountsResponse {
            riders: self.search(&lookups, among(Role::Rider), limit).await?,
            drivers: self.search(&lookups, among(Role::Driver), limit).await?,
        }))
    }

    async fn get_account_summaries(
        &self,
        request: Request<pb::GetAccountSummariesRequest>,
    ) -> Result<Response<pb::GetAccountSummariesResponse>, Status> {
        let request = request.get_ref();
        let fleet: Option<FleetId> = optional_name(&request.fleet, "fleet")?;
        let wanted = checked_accounts(&request.names)?;
        let ids: Vec<Uuid> = wanted.iter().map(|account| account.uuid()).collect();
        let found = self
            .store()
            .summaries(&ids, fleet.as_ref())
            .await
            .map_err(Failure::from)?;
        let erased = match fleet {
            Some(_) => Vec::new(),
            None => self
                .store()
                .erased_among(&ids)
                .await
                .map_err(Failure::from)?,
        };
        Ok(Response::new(pb::GetAccountSummariesResponse {
            // The id of a rider, asked for as that of a driver, is unknown.
            accounts: found
                .into_iter()
                .filter(|summary| wanted.contains(&account_id(summary)))
                .map(to_proto)
                .collect(),
            erased: wanted
                .iter()
                .filter(|account| erased.contains(&account.uuid()))
                .map(|account| account.name())
                .collect(),
        }))
    }
}

impl DirectoryApi {
    fn store(&self) -> DirectoryStore {
        DirectoryStore::new(self.0.clone())
    }

    /// Runs the lookups in their order, until `limit` accounts are found.
    async fn search(
        &self,
        lookups: &[Lookup],
        among: Among<'_>,
        limit: u8,
    ) -> Result<Vec<pb::AccountMatch>, Failure> {
        let mut seen = Vec::new();
        let mut matches = Vec::new();
        for lookup in lookups {
            let mut found = self.store().look_up(lookup, among, limit).await?;
            found.sort_by(|a, b| (&a.full_name, &a.phone).cmp(&(&b.full_name, &b.phone)));
            for summary in found {
                if seen.contains(&summary.account_id) {
                    continue;
                }
                seen.push(summary.account_id);
                matches.push(pb::AccountMatch {
                    account: Some(to_proto(summary)),
                    field: matched_field(lookup).into(),
                });
                if matches.len() == usize::from(limit) {
                    return Ok(matches);
                }
            }
        }
        Ok(matches)
    }
}

fn checked_text(text: &str) -> Result<&str, FieldError> {
    if text.is_empty() {
        return Err(FieldError::new("text", "is required"));
    }
    if text.chars().count() > TEXT_MAX {
        let problem = format!("has more than {TEXT_MAX} characters");
        return Err(FieldError::new("text", problem));
    }
    if text.contains(char::is_control) {
        return Err(FieldError::new("text", "contains control characters"));
    }
    Ok(text)
}

fn checked_limit(limit: i32) -> Result<u8, FieldError> {
    match u8::try_from(limit.min(MATCHES_MAX.into())) {
        Ok(0) => Ok(MATCHES_DEFAULT),
        Ok(limit) => Ok(limit),
        Err(_) => Err(FieldError::new("limit", "must not be negative")),
    }
}

fn checked_accounts(names: &[String]) -> Result<Vec<AccountId>, FieldError> {
    if names.len() > NAMES_MAX {
        let problem = format!("has more than {NAMES_MAX} entries");
        return Err(FieldError::new("names", problem));
    }
    let account = |name: &String| {
        AccountId::from_name(name)
            .ok()
            .filter(|account| account.role() != Role::Operator)
            .ok_or_else(|| FieldError::new("names", "must be names of riders or drivers"))
    };
    names.iter().map(account).collect()
}

fn matched_field(lookup: &Lookup) -> pb::MatchedField {
    match lookup {
        Lookup::Name(_) => pb::MatchedField::Name,
        Lookup::Plate(_) => pb::MatchedField::Plate,
        Lookup::PhoneBeginning(_) | Lookup::PhoneEnd(_) => pb::MatchedField::Phone,
        Lookup::EarlierPhone(_) => pb::MatchedField::EarlierPhone,
    }
}

fn account_id(summary: &Summary) -> AccountId {
    if summary.is_driver {
        AccountId::Driver(summary.account_id.into())
    } else {
        AccountId::Rider(summary.account_id.into())
    }
}

fn to_proto(summary: Summary) -> pb::AccountSummary {
    let driver_state = match &summary.driver_state {
        Some(state) => pb::DriverState::from_text(state).unwrap_or_default(),
        None if summary.is_driver => pb::DriverState::New,
        None => pb::DriverState::Unspecified,
    };
    pb::AccountSummary {
        name: account_id(&summary).name(),
        full_name: summary.full_name.unwrap_or_default(),
        phone: summary.phone.unwrap_or_default(),
        first_name: summary.first_name.unwrap_or_default(),
        plate: summary.plate.unwrap_or_default(),
        driver_state: driver_state.into(),
    }
}
