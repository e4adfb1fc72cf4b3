//! The routes with which the console searches for riders and drivers, and loads the names for its
//! lists.

use std::collections::BTreeSet;

use axum::{Json, extract::State};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use hexcab_proto::{
    convert::EnumText as _,
    identity::v1::{
        AccountMatch, AccountSummary, DriverState, GetAccountSummariesRequest, MatchedField,
        SearchAccountsRequest,
    },
};
use hexcab_types::{DriverId, RiderId, id::FleetId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    api::{
        problem::Problem,
        text::{EnumName, Label, Line, non_empty},
    },
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::{self, FleetRule, Relation},
    },
    peers::Peers,
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{Body, LoggedIn, OfFleet, Operator, Query},
        route::{Route, get, post},
    },
    views::resource_id,
};

/// How many riders, and how many drivers, a search returns.
const MATCHES_MAX: u8 = 20;
/// Among how many matches the riders of a partner fleet are searched. Identity does not know whom a
/// fleet has driven, so each costs a call to trip.
const CANDIDATES_OF_FLEET: u8 = 50;
/// About how many riders trip is asked at the same time.
const CHECKS_AT_ONCE: usize = 8;
/// So many ids of each kind fit into the 8 kB that proxies allow for an address.
const IDS_MAX: usize = 100;
/// How many digits of a phone number tell riders without a name apart.
const PHONE_END_DIGITS: usize = 4;
/// So many last digits of a number show that an operator knows it already.
const KNOWN_PHONE_DIGITS: usize = 7;

pub fn routes() -> Vec<Route> {
    const READS: Access = Access::OperatorWith(Scope::TripsRead);
    vec![
        post("/v1/operator/accounts/search", READS, search, "Search for riders and drivers")
            .for_fleets(FleetRule::Limited)
            .details(
                "By a part of the name, the beginning or the end of the phone number, or a part of a plate. Case, accents, spaces and \
                 dashes do not matter. A partner fleet finds its drivers, and the riders of its rides among the first 50 matches. \
                 Without the scope `trips:write`, riders have no `phone`, and a search by number needs its last seven digits.",
            )
            .calls(&["DirectoryService/SearchAccounts"])
            .fails(NOT_CONFIGURED),
        get("/v1/operator/names", READS, names, "Get the names of many riders and drivers")
            .for_fleets(FleetRule::Limited)
            .details("Unknown accounts are left out. A partner fleet gets its drivers, and the riders of its rides.")
            .calls(&["DirectoryService/GetAccountSummaries"])
            .fails(NOT_CONFIGURED),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AccountSearchBody {
    /// What the operator has typed. A name needs two letters, and a phone number four digits.
    #[schemars(example = &"silva")]
    text: Line<100>,
    /// The id of the city, for the country of a national number. It is needed only if the gateway
    /// serves several countries.
    #[serde(default)]
    city: Option<Label>,
}

/// The accounts that a search has found, the best matches first.
#[derive(Default, Serialize, JsonSchema)]
pub struct FoundAccounts {
    /// At most 20 riders.
    riders: Vec<FoundAccount>,
    /// At most 20 drivers.
    drivers: Vec<FoundAccount>,
}

/// A rider or a driver whom a search has found.
#[derive(Serialize, JsonSchema)]
pub struct FoundAccount {
    /// The id of the rider or driver.
    #[schemars(with = "Uuid")]
    id: String,
    /// The whole name, if it is known.
    #[schemars(example = &"Ana Silva")]
    name: Option<String>,
    /// The phone number, if the account has one.
    #[schemars(example = &"+14155550100")]
    phone: Option<String>,
    /// The plate that was found, or else that of the driver's vehicle in use.
    #[schemars(example = &"7ABC123")]
    plate: Option<String>,
    /// The state of a driver; null for a rider.
    #[schemars(with = "Option<EnumName<DriverState>>")]
    state: Option<&'static str>,
    /// What the account was found by.
    #[schemars(with = "EnumName<MatchedField>")]
    found_by: &'static str,
}

impl From<AccountMatch> for FoundAccount {
    fn from(found: AccountMatch) -> Self {
        let found_by = found.field().text();
        let account = found.account.unwrap_or_default();
        let state = account.driver_state();
        Self {
            id: resource_id(&account.name),
            name: non_empty(account.full_name),
            phone: non_empty(account.phone),
            plate: non_empty(account.plate),
            state: (state != DriverState::Unspecified).then(|| state.text()),
            found_by,
        }
    }
}

/// `POST /v1/operator/accounts/search`. The text is in the body, so that it gets into no log of
/// addresses.
pub async fn search(
    State(gateway): Shared,
    Operator(_): Operator,
    LoggedIn(caller): LoggedIn,
    OfFleet(fleet): OfFleet,
    Body(body): Body<AccountSearchBody>,
) -> Result<Json<FoundAccounts>, Problem> {
    let text = String::from(body.text);
    if text.is_empty() {
        return Ok(Json(FoundAccounts::default()));
    }
    let city = body.city.as_ref().map(Label::as_str);
    let limit = match fleet {
        Some(_) => CANDIDATES_OF_FLEET,
        None => MATCHES_MAX,
    };
    let request = SearchAccountsRequest {
        text: text.clone(),
        country: gateway.shown_cities.country(city).unwrap_or_default(),
        fleet: fleet_access::name(fleet.as_ref()),
        limit: limit.into(),
    };
    let directory = &gateway.peers.identity()?.directory;
    let found = call!(directory, search_accounts(request)).await?;
    let mut riders = match &fleet {
        Some(fleet) => matches_of_fleet(&gateway.peers, fleet, found.riders).await?,
        None => found.riders,
    };
    if !caller.may_read_rider_details() {
        hide_phones(&mut riders, &text);
    }
    Ok(Json(FoundAccounts {
        riders: first_matches(riders),
        drivers: first_matches(found.drivers),
    }))
}

/// Also removes matches by a part of a number, with which it could be guessed digit by digit.
fn hide_phones(riders: &mut Vec<AccountMatch>, text: &str) {
    let digits: String = text.chars().filter(char::is_ascii_digit).collect();
    let digits = digits.trim_start_matches('0');
    riders.retain_mut(|found| {
        let phone = std::mem::take(&mut found.account.get_or_insert_default().phone);
        found.field() != MatchedField::Phone
            || (digits.len() >= KNOWN_PHONE_DIGITS && phone.ends_with(digits))
    });
}

fn first_matches(matches: Vec<AccountMatch>) -> Vec<FoundAccount> {
    let first = matches.into_iter().take(MATCHES_MAX.into());
    first.map(Into::into).collect()
}

/// A fleet that may not read the name of a rider does not find them by it, either.
async fn matches_of_fleet(
    peers: &Peers,
    fleet: &FleetId,
    matches: Vec<AccountMatch>,
) -> Result<Vec<AccountMatch>, Problem> {
    let fields: Vec<MatchedField> = matches.iter().map(AccountMatch::field).collect();
    let riders = matches
        .into_iter()
        .map(|found| found.account.unwrap_or_default())
        .collect();
    let visible = visible_to_fleet(peers, fleet, riders).await?;
    let allowed = |(rider, field): (Option<AccountSummary>, MatchedField)| {
        let rider =
            rider.filter(|rider| field != MatchedField::Name || !rider.full_name.is_empty())?;
        Some(AccountMatch {
            account: Some(rider),
            field: field.into(),
        })
    };
    Ok(visible
        .into_iter()
        .zip(fields)
        .filter_map(allowed)
        .collect())
}

/// What a partner fleet may see of each of these riders, in their order.
async fn visible_to_fleet(
    peers: &Peers,
    fleet: &FleetId,
    riders: Vec<AccountSummary>,
) -> Result<Vec<Option<AccountSummary>>, Problem> {
    stream::iter(riders)
        .map(|rider| visible_part(peers, fleet, rider))
        .buffered(CHECKS_AT_ONCE)
        .try_collect()
        .await
}

async fn visible_part(
    peers: &Peers,
    fleet: &FleetId,
    rider: AccountSummary,
) -> Result<Option<AccountSummary>, Problem> {
    let id = RiderId::from_name(&rider.name).map_err(|_| Problem::internal())?;
    Ok(match fleet_access::relation(peers, fleet, id).await? {
        Relation::None => None,
        Relation::Booked => Some(AccountSummary {
            full_name: String::new(),
            ..rider
        }),
        Relation::Driven | Relation::Requested => Some(rider),
    })
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NamesQuery {
    /// Ids of riders, separated by commas. At most 100.
    #[serde(default)]
    #[schemars(example = &"7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f")]
    riders: String,
    /// Ids of drivers, separated by commas. At most 100.
    #[serde(default)]
    #[schemars(example = &"0d9c8b7a-6f3e-4f43-8e3a-1a2b3c4d5e6f")]
    drivers: String,
}

/// The names of riders and drivers, in any order.
#[derive(Serialize, JsonSchema)]
pub struct AccountNames {
    /// The riders that are known.
    riders: Vec<NamedRider>,
    /// The drivers that are known.
    drivers: Vec<NamedDriver>,
    /// The ids of the accounts that were erased. A partner fleet gets none.
    #[schemars(with = "Vec<Uuid>")]
    erased: Vec<String>,
}

/// How lists name a rider.
#[derive(Serialize, JsonSchema)]
pub struct NamedRider {
    /// The id of the rider.
    #[schemars(with = "Uuid")]
    id: String,
    /// The name, if an operator wrote one.
    #[schemars(example = &"Ana Silva")]
    name: Option<String>,
    /// The last four digits of the phone number, if the account has one.
    #[schemars(example = &"0100")]
    phone_end: Option<String>,
}

impl From<AccountSummary> for NamedRider {
    fn from(rider: AccountSummary) -> Self {
        let end = rider.phone.len().checked_sub(PHONE_END_DIGITS);
        Self {
            id: resource_id(&rider.name),
            name: non_empty(rider.full_name),
            phone_end: end.and_then(|at| rider.phone.get(at..)).map(str::to_owned),
        }
    }
}

/// How lists name a driver.
#[derive(Serialize, JsonSchema)]
pub struct NamedDriver {
    /// The id of the driver.
    #[schemars(with = "Uuid")]
    id: String,
    /// The first name; null if the driver has not applied.
    #[schemars(example = &"Ana")]
    first_name: Option<String>,
    /// The plate of the vehicle in use, or else of another one.
    #[schemars(example = &"7ABC123")]
    plate: Option<String>,
}

impl From<AccountSummary> for NamedDriver {
    fn from(driver: AccountSummary) -> Self {
        Self {
            id: resource_id(&driver.name),
            first_name: non_empty(driver.first_name),
            plate: non_empty(driver.plate),
        }
    }
}

/// `GET /v1/operator/names`
pub async fn names(
    State(gateway): Shared,
    Operator(_): Operator,
    OfFleet(fleet): OfFleet,
    Query(query): Query<NamesQuery>,
) -> Result<Json<AccountNames>, Problem> {
    let rider_names = ids(&query.riders, "riders")?.map(|id| RiderId::from(id).name());
    let driver_names = ids(&query.drivers, "drivers")?.map(|id| DriverId::from(id).name());
    let request = GetAccountSummariesRequest {
        names: rider_names.chain(driver_names).collect(),
        fleet: fleet_access::name(fleet.as_ref()),
    };
    let directory = &gateway.peers.identity()?.directory;
    let found = call!(directory, get_account_summaries(request)).await?;
    let (mut riders, drivers): (Vec<_>, Vec<_>) = found
        .accounts
        .into_iter()
        .partition(|account| RiderId::from_name(&account.name).is_ok());
    if let Some(fleet) = &fleet {
        let visible = visible_to_fleet(&gateway.peers, fleet, riders).await?;
        riders = visible.into_iter().flatten().collect();
    }
    Ok(Json(AccountNames {
        riders: riders.into_iter().map(Into::into).collect(),
        drivers: drivers.into_iter().map(Into::into).collect(),
        erased: found.erased.iter().map(|name| resource_id(name)).collect(),
    }))
}

/// The different ids in a list with commas.
fn ids(list: &str, field: &str) -> Result<impl Iterator<Item = Uuid> + use<>, Problem> {
    let ids: BTreeSet<Uuid> = list
        .split_terminator(',')
        .map(Uuid::parse_str)
        .collect::<Result<_, _>>()
        .map_err(|_| Problem::field(field, "must be ids, separated by commas"))?;
    if ids.len() > IDS_MAX {
        let problem = format!("has more than {IDS_MAX} ids");
        return Err(Problem::field(field, &problem));
    }
    Ok(ids.into_iter())
}
