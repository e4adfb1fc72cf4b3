//! The routes of the REST API and the WebSockets, with their handlers. A folder has those of one
//! capability; begin with [`ride`].
//!
//! - [`mod@reference`]: the API reference, generated from the declarations of the routes
//! - [`web`]: the web apps; [`cell_cities`]: the exchange of cities with other cells
//!
//! No handler imports another one. What several need is in `workflows`, `lookups` or `rest`.

mod accounts;
mod billing;
mod booking;
pub mod cell_cities;
mod console;
mod fleet;
mod money;
mod notifications;
pub mod reference;
mod ride;
pub mod web;

// Released paths.
pub use self::{
    billing::customers, booking::bookings, money::objections, notifications::preferences,
    ride::ratings,
};
pub use crate::rest::{Shared, input, output, route, signed_in};

/// All routes, by who uses them.
pub fn groups() -> Vec<reference::Group> {
    vec![
        ("Signing in", accounts::sign_in::routes()),
        ("Current session", accounts::current_session::routes()),
        ("Names and phone numbers", accounts::contact::routes()),
        ("Privacy", accounts::privacy::routes()),
        ("Riders", ride::rider::routes()),
        ("Cards and debts", money::cards::routes()),
        ("Drivers", ride::driver::routes()),
        ("No-shows", ride::no_show::routes()),
        ("Unconfirmed payments", booking::pay_in_car::routes()),
        ("Rides from the street", ride::street_rides::routes()),
        ("Destinations", ride::destination::routes()),
        ("Conversations", ride::conversation::routes()),
        ("Blocks", ride::blocks::routes()),
        ("Work of drivers", fleet::driver_work::routes()),
        ("Messages", notifications::messages::routes()),
        (
            "Reports about text messages",
            notifications::text_reports::routes(),
        ),
        ("Preferences", notifications::preferences::routes()),
        ("Operators", console::operator::routes()),
        ("Search for trips", console::trip_search::routes()),
        ("Pickups", booking::pickup::routes()),
        ("Details of a trip", console::trip_details::routes()),
        ("Callers", booking::phone_callers::routes()),
        ("Search for people", console::directory::routes()),
        ("Trips for callers", booking::phone_bookings::routes()),
        ("Booked trips", booking::bookings::routes()),
        ("Promises of drivers", booking::promises::routes()),
        ("Series of trips", booking::series::routes()),
        ("Rides on account", billing::memberships::routes()),
        ("Reception desks", billing::desks::routes()),
        ("Objections to fees", money::objections::routes()),
        ("Drivers for trips", console::assignment::routes()),
        (
            "Messages from operators",
            notifications::operator_messages::routes(),
        ),
        ("Links to trips", ride::links::routes()),
        ("SOS and alerts", ride::alerts::routes()),
        ("Figures of a day", console::today::routes()),
        ("What waits for a decision", console::pending::routes()),
        ("Live map", console::live::routes()),
        ("Replay", console::replay::routes()),
        ("Rules of a city", console::city_rules::routes()),
        ("Closed streets", console::closures::routes()),
        ("Learning", console::learning::routes()),
        ("Arrival times and surge", console::quality::routes()),
        ("Dry runs", console::dry_run::routes()),
        ("Dead letters", console::dead_letters::routes()),
        ("Problems of the server", console::server_problems::routes()),
        (
            "Accounts of operators",
            accounts::operator_account::routes(),
        ),
        ("Passkeys and recovery codes", accounts::passkeys::routes()),
        ("Single sign-on", accounts::single_sign_on::routes()),
        ("API keys", accounts::api_key::routes()),
        ("Audit log", accounts::audit::routes()),
        ("Webhooks", notifications::webhooks::routes()),
        ("Fleet", fleet::driver_profiles::routes()),
        ("Photos of drivers", fleet::photos::routes()),
        ("Partner fleets", fleet::partner_fleets::routes()),
        ("Rides between fleets", fleet::handovers::routes()),
        ("Position keys", fleet::position_keys::routes()),
        ("Positions from Traccar Client", fleet::traccar::routes()),
        ("Money", money::payments::routes()),
        ("Receipts", money::receipts::routes()),
        ("Customers", billing::customers::routes()),
        ("Invoices", billing::invoices::routes()),
        ("Rides moved to an account", billing::moved_rides::routes()),
        ("Books", money::books::routes()),
        ("Chargebacks", money::evidence::routes()),
        ("Ratings", ride::ratings::routes()),
        ("Paid debts", money::debt_payment::routes()),
        ("Payouts", money::payouts::routes()),
        ("Drivers' accounts", money::payout_account::routes()),
        ("Cities", ride::city::routes()),
        ("Places", ride::places::routes()),
        ("Ways", ride::ways::routes()),
        ("Reference", reference::pages::routes()),
    ]
}
