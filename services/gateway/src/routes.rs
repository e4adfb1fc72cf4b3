//! The routes of the REST API and the WebSockets, with their handlers. A folder has those of one
//! capability; begin with [`ride`].
//!
//! - [`mod@reference`]: the API reference, generated from the declarations of the routes
//! - [`web`]: the web apps; [`cell_cities`]: the exchange of cities with other cells
//!
//! No handler imports another one. What several need is in `workflows`, `lookups` or `rest`.

pub(crate) mod accounts;
mod billing;
pub(crate) mod booking;
pub(crate) mod cell_cities;
pub(crate) mod console;
pub(crate) mod fleet;
pub(crate) mod money;
pub(crate) mod notifications;
pub mod reference;
pub(crate) mod ride;
pub(crate) mod web;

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
        ("Editing bookings", booking::edits::routes()),
        ("Unconfirmed payments", booking::pay_in_car::routes()),
        ("Street hails", ride::street_rides::routes()),
        ("Destinations", ride::destination::routes()),
        ("Conversations", ride::conversation::routes()),
        ("Blocks", ride::blocks::routes()),
        ("Working time and ranks", fleet::driver_work::routes()),
        ("Messages", notifications::messages::routes()),
        (
            "SMS delivery reports",
            notifications::text_reports::routes(),
        ),
        ("Preferences", notifications::preferences::routes()),
        ("Operators", console::operator::routes()),
        ("Trip search", console::trip_search::routes()),
        ("Pickups", booking::pickup::routes()),
        ("Settlements", console::settlement::routes()),
        ("Trip details", console::trip_details::routes()),
        ("Callers", booking::phone_callers::routes()),
        ("People search", console::directory::routes()),
        ("Phone orders", booking::phone_bookings::routes()),
        ("Pre-bookings", booking::bookings::routes()),
        ("Accepted pre-bookings", booking::promises::routes()),
        ("Recurring bookings", booking::series::routes()),
        ("Rides on account", billing::memberships::routes()),
        ("Reception desks", billing::desks::routes()),
        ("Disputes", money::objections::routes()),
        ("Manual assignment", console::assignment::routes()),
        (
            "Messages from operators",
            notifications::operator_messages::routes(),
        ),
        ("Tracking and offer links", ride::links::routes()),
        ("SOS and alerts", ride::alerts::routes()),
        ("Daily figures", console::today::routes()),
        ("Pending decisions", console::pending::routes()),
        ("Live map", console::live::routes()),
        ("Replay", console::replay::routes()),
        ("City rules", console::city_rules::routes()),
        ("Road closures", console::closures::routes()),
        ("Learning", console::learning::routes()),
        ("Arrival times and surge", console::quality::routes()),
        ("Dry runs", console::dry_run::routes()),
        ("Dead letters", console::dead_letters::routes()),
        ("Server health", console::server_problems::routes()),
        ("Operator accounts", accounts::operator_account::routes()),
        ("Passkeys and recovery codes", accounts::passkeys::routes()),
        ("Single sign-on", accounts::single_sign_on::routes()),
        ("API keys", accounts::api_key::routes()),
        ("Audit log", accounts::audit::routes()),
        ("Webhooks", notifications::webhooks::routes()),
        ("Fleet", fleet::driver_profiles::routes()),
        ("Driver photos", fleet::photos::routes()),
        ("Partner fleets", fleet::partner_fleets::routes()),
        ("Handovers", fleet::handovers::routes()),
        ("Position keys", fleet::position_keys::routes()),
        ("Positions from Traccar Client", fleet::traccar::routes()),
        ("Money", money::payments::routes()),
        ("Receipts", money::receipts::routes()),
        ("Customers", billing::customers::routes()),
        ("Invoices", billing::invoices::routes()),
        ("Rides moved to an account", billing::moved_rides::routes()),
        ("Bookkeeping", money::books::routes()),
        ("Chargebacks", money::evidence::routes()),
        ("Ratings", ride::ratings::routes()),
        ("Paid debts", money::debt_payment::routes()),
        ("Payouts", money::payouts::routes()),
        ("Drivers' accounts", money::payout_account::routes()),
        ("Cities", ride::city::routes()),
        ("Places", ride::places::routes()),
        ("Directions", ride::ways::routes()),
        ("Reference", reference::pages::routes()),
    ]
}
