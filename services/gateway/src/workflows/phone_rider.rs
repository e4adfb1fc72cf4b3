//! Finds or creates the rider for whom an operator books a trip on the phone.

use hexcab_chassis::crash;
use hexcab_proto::identity::v1::{AddRiderRequest, FindRiderRequest, FindRiderResponse};
use hexcab_types::RiderId;
use http::StatusCode;

use super::trip_payment::DEBTS_OPEN;
use crate::{
    api::{
        phone,
        problem::Problem,
        text::{FreeText, Label},
    },
    call,
    callers::{auth::Login, fleet_access, quote_token::VerifiedQuote},
    gateway::Gateway,
    views::MoneyView,
};

/// The international form of the number that an operator has typed for a caller in this city.
///
/// # Errors
/// 400 PHONE_INVALID.
pub fn caller_phone(
    gateway: &Gateway,
    typed: &Label,
    city: Option<&str>,
) -> Result<String, Problem> {
    let country = gateway.shown_cities.country(city);
    phone::international(typed.as_str(), country.as_deref(), "phone")
}

/// The rider with a phone number in international form.
///
/// # Errors
/// 400 PHONE_INVALID.
pub async fn find_rider(gateway: &Gateway, phone: String) -> Result<FindRiderResponse, Problem> {
    let request = FindRiderRequest { phone };
    let riders = &gateway.peers.identity()?.riders;
    call!(riders, find_rider(request)).await
}

/// The rider for whom the price of a caller is made, whether they have an account or not.
///
/// # Errors
/// The error of the identity service.
pub async fn rider_to_quote(gateway: &Gateway, phone: String) -> Result<RiderId, Problem> {
    rider_id(&find_rider(gateway, phone).await?)
}

/// The id that a number's account has or will get.
fn rider_id(found: &FindRiderResponse) -> Result<RiderId, Problem> {
    let name = found
        .rider
        .as_ref()
        .map_or(&found.new_rider, |rider| &rider.name);
    RiderId::from_name(name).map_err(|_| Problem::internal())
}

pub struct PhoneRider {
    /// In international form.
    pub phone: String,
    /// The name; empty if the operator did not ask.
    pub name: FreeText,
}

/// The rider for whom the quote was made. Creates their account if the phone number has none.
///
/// # Errors
/// NOT_YOUR_QUOTE if the quote is for somebody else or another fleet, or the error of the identity
/// service.
pub async fn rider_of(
    gateway: &Gateway,
    caller: &PhoneRider,
    quote: &VerifiedQuote,
    login: &Login,
    request_id: &str,
) -> Result<RiderId, Problem> {
    let quoted_rider = quote.claims().rider;
    // A fleet books only trips for its own cars.
    let quoted_needs = quote.claims().needs.names();
    if !fleet_access::needs(login.fleet.as_ref())
        .iter()
        .all(|need| quoted_needs.contains(need))
    {
        return Err(not_your_quote());
    }
    // A valid signature is not enough. Operators also get quotes for existing trips, whose rider
    // may have no account, and whoever gets an account with that id can read all of their trips.
    let found = find_rider(gateway, caller.phone.clone()).await?;
    if rider_id(&found)? != quoted_rider {
        return Err(not_your_quote());
    }
    let known = found.rider.map(|_| quoted_rider);
    let request = AddRiderRequest {
        request_id: request_id.to_owned(),
        phone: caller.phone.clone(),
        full_name: new_name(gateway, caller, known, login).await?,
        new_rider: quoted_rider.name(),
    };
    let riders = &gateway.peers.identity()?.riders;
    let added = call!(riders, add_rider(request));
    let rider = match added.await {
        Ok(added) => added.rider.map(|rider| rider.name),
        Err(problem) if problem.reason == "RIDER_ID_USED" => None,
        Err(problem) => return Err(problem),
    };
    crash::point("gateway.caller.added");
    if rider == Some(quoted_rider.name()) {
        return Ok(quoted_rider);
    }
    Err(not_your_quote())
}

fn not_your_quote() -> Problem {
    let detail = "the quote was made for another phone number or fleet; get the price again";
    Problem::new(StatusCode::FORBIDDEN, "NOT_YOUR_QUOTE", detail)
}

/// The caller's name, if it may replace the known one. A key that is limited to its orders names
/// only new riders, and a fleet also those of its own rides.
async fn new_name(
    gateway: &Gateway,
    caller: &PhoneRider,
    known: Option<RiderId>,
    login: &Login,
) -> Result<String, Problem> {
    let name = String::from(caller.name.clone());
    let Some(known) = known.filter(|_| !name.is_empty()) else {
        return Ok(name);
    };
    let may_rename = match &login.fleet {
        _ if login.has_only_own_orders() => false,
        Some(fleet) => fleet_access::is_rider_of_fleet(&gateway.peers, fleet, known).await?,
        None => true,
    };
    Ok(if may_rename { name } else { String::new() })
}

/// Refuses an API key's order that does not say how it is paid. The default is the caller's card,
/// which no program may charge by omission. A key that is limited to its orders never charges one.
///
/// # Errors
/// 400 FIELD_INVALID.
pub fn require_payment(login: &Login, is_named: bool, field: &str) -> Result<(), Problem> {
    if is_named || login.scopes.is_none() || login.has_only_own_orders() {
        return Ok(());
    }
    let problem =
        "is required with an API key; send cash, terminal or card, or order with `billing`";
    Err(Problem::field(field, problem))
}

/// Words an error for the operator, whose caller owes money.
pub fn for_operator(problem: Problem) -> Problem {
    if problem.reason != DEBTS_OPEN {
        return problem;
    }
    let amounts: Vec<String> = problem
        .debts
        .iter()
        .map(|debt| {
            let MoneyView {
                amount_minor,
                currency,
            } = debt;
            format!("{amount_minor} {currency}")
        })
        .collect();
    Problem {
        detail: format!(
            "the rider owes {} (minor units) for earlier trips, and pays it in the app before the next trip by card; book the trip \
             in cash",
            amounts.join(" and ")
        ),
        ..problem
    }
}
