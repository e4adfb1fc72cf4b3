//! Every sentence that a story can contain. A word in capitals is a blank, and `a/b` allows both
//! words. The first phrase that fits counts.

use hexcab_client::Role;
use hexcab_simulator::OfferAnswer;

use super::{
    sentence::{Blanks, Phrase},
    step::{Fact, Fault, RiderAction as Action, RiderFact, Step},
};

#[rustfmt::skip]
pub const STEPS: &[Phrase<Step>] = &[
    ("rider NAME is at PLACE", |b| enter(b, Role::Rider, 1)),
    ("driver NAME is at PLACE", |b| enter(b, Role::Driver, 1)),
    ("rider/driver REST is at PLACE", |_| Err("a name is one word, such as Mary-Ann".to_owned())),
    ("COUNT riders are near/at PLACE", |b| enter_crowd(b, Role::Rider)),
    ("COUNT drivers are near/at PLACE", |b| enter_crowd(b, Role::Driver)),
    ("COUNT riders called NAME are near/at PLACE", |b| enter_crowd(b, Role::Rider)),
    ("COUNT drivers called NAME are near/at PLACE", |b| enter_crowd(b, Role::Driver)),

    ("the office orders a ride for RIDER to PLACE at a price of NUMBER", |b| b.act(Action::OfficeOrder { to: b.place(), price: Some(b.number()?) })),
    ("the office orders a ride for RIDER to PLACE", |b| b.act(Action::OfficeOrder { to: b.place(), price: None })),
    ("the office cancels RIDER's trip/trips", |b| b.act(Action::OfficeCancel)),
    ("the office assigns RIDER's trip to NAME", |b| b.act(Action::OfficeAssign(b.person(Role::Driver, "NAME")))),
    ("the office reassigns RIDER's trip/trips", |b| b.act(Action::OfficeReassign)),
    ("the office moves RIDER's pickup to PLACE", |b| b.act(Action::OfficeMovePickup(b.place()))),
    ("the office refunds NUMBER to RIDER", |b| b.act(Action::OfficeRefund(b.number()?))),

    ("RIDER pays/pay in cash", |b| b.act(Action::PayInCash)),
    ("RIDER orders/order a ride to PLACE", |b| b.act(Action::Order { to: b.place(), ahead: None })),
    ("RIDER books/book a ride to PLACE in TIME", |b| b.act(Action::Order { to: b.place(), ahead: Some(b.time()?) })),
    ("RIDER repeats/repeat the order", |b| b.act(Action::RepeatOrder)),
    ("RIDER cancels/cancel", |b| b.act(Action::Cancel)),
    ("RIDER does/do not come to the car", |b| b.act(Action::ComeToCar(false))),
    ("RIDER comes/come to the car", |b| b.act(Action::ComeToCar(true))),
    ("RIDER changes/change the destination to PLACE", |b| b.act(Action::ChangeDestination(b.place()))),
    ("RIDER tips/tip NUMBER", |b| b.act(Action::Tip(b.number()?))),
    ("RIDER calls/call for help", |b| b.act(Action::CallForHelp)),

    ("DRIVER declines/decline offers", |b| Ok(Step::Driver(b.driver(), |it| it.answer = Some(OfferAnswer::Decline)))),
    ("DRIVER ignores/ignore offers", |b| Ok(Step::Driver(b.driver(), |it| it.answer = Some(OfferAnswer::Ignore)))),
    ("DRIVER accepts/accept offers", |b| Ok(Step::Driver(b.driver(), |it| it.answer = None))),
    ("DRIVER stands/stand still", |b| Ok(Step::Driver(b.driver(), |it| it.stands_still = true))),
    ("DRIVER drives/drive on", |b| Ok(Step::Driver(b.driver(), |it| it.stands_still = false))),
    ("DRIVER goes/go offline", |b| Ok(Step::Driver(b.driver(), |it| it.is_offline = true))),
    ("DRIVER goes/go online", |b| Ok(Step::Driver(b.driver(), |it| it.is_offline = false))),
    ("DRIVER has/have no network", |b| Ok(Step::Driver(b.driver(), |it| it.has_no_network = true))),
    ("DRIVER has/have a network again", |b| Ok(Step::Driver(b.driver(), |it| it.has_no_network = false))),
    ("DRIVER gives/give the trip/trips back", |b| Ok(Step::GiveBack(b.driver()))),

    ("PART is down", |b| Ok(Step::Fault(Fault::Down(b.part())))),
    ("PART is back", |b| Ok(Step::Fault(Fault::Back(b.part())))),
    ("PART crashes", |b| Ok(Step::Fault(Fault::Crash(b.part())))),
    ("RIDER's card/cards is/are declined", |b| Ok(Step::Fault(Fault::DeclineCard(b.rider())))),
    ("the processor hangs at RIDER's capture", |b| Ok(Step::Fault(Fault::HangAtCapture(b.rider())))),
    ("the processor responds again", |_| Ok(Step::Fault(Fault::ProcessorResponds))),

    ("wait TIME", |b| Ok(Step::Wait(b.time()?))),
];

#[rustfmt::skip]
pub const FACTS: &[Phrase<Fact>] = &[
    ("RIDER's trip/trips is/are cancelled with KIND", |b| b.state(RiderFact::CancelledWith(b.choice("KIND")?))),
    ("RIDER's trip/trips is/are STATE", |b| b.state(RiderFact::State(b.choice("STATE")?))),
    ("RIDER's driver is NAME", |b| b.state(RiderFact::Driver(b.person(Role::Driver, "NAME")))),
    ("RIDER has/have COUNT trips/trip", |b| b.state(RiderFact::Trips(b.count()?))),
    ("RIDER's price/prices is/are AMOUNT", |b| b.state(RiderFact::Price(b.bound()?))),
    ("RIDER has/have paid the price", |b| b.state(RiderFact::Paid(None))),
    ("RIDER has/have paid AMOUNT", |b| b.state(RiderFact::Paid(Some(b.bound()?)))),
    ("RIDER's payment/payments is/are STATE", |b| b.state(RiderFact::Payment(b.choice("STATE")?))),
    ("DRIVER has/have earned AMOUNT", |b| Ok(Fact::Earned(b.driver(), b.bound()?))),
    ("the surge at PLACE is AMOUNT", |b| Ok(Fact::Surge(b.place(), b.bound()?))),
    ("AMOUNT %/percent of the RIDER are served", |b| Ok(Fact::Served { riders: b.rider(), bound: b.bound()?, is_percent: true })),
    ("AMOUNT of the RIDER are/is served", |b| Ok(Fact::Served { riders: b.rider(), bound: b.bound()?, is_percent: false })),
    ("the office has no alert about RIDER", |b| b.state(RiderFact::Alert(None))),
    ("the office has the alert KIND about RIDER", |b| b.state(RiderFact::Alert(Some(b.choice("KIND")?)))),
    ("RIDER's trip/trips has/have no broken promise", |b| b.state(RiderFact::BrokenPromise(None))),
    ("RIDER's trip/trips has/have the broken promise KIND", |b| b.state(RiderFact::BrokenPromise(Some(b.choice("KIND")?)))),
    ("the processor has received RIDER's capture", |b| b.state(RiderFact::CaptureReceived)),
];

fn enter(blanks: &Blanks, role: Role, count: usize) -> Result<Step, String> {
    let name = blanks
        .get("NAME")
        .map_or_else(|| format!("{}s", role.as_str()), str::to_owned);
    Ok(Step::Enter {
        role,
        name,
        count,
        place: blanks.place(),
    })
}

fn enter_crowd(blanks: &Blanks, role: Role) -> Result<Step, String> {
    match blanks.count()? {
        0 => Err("a crowd needs at least one person".to_owned()),
        count => enter(blanks, role, count),
    }
}

#[cfg(test)]
mod tests {
    use super::{super::sentence::shown, *};

    #[test]
    fn the_manual_has_every_phrase() {
        let path = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../docs/integrate/stories.md"
        );
        let manual = std::fs::read_to_string(path).unwrap();
        for pattern in STEPS
            .iter()
            .map(|it| it.0)
            .chain(FACTS.iter().map(|it| it.0))
        {
            assert!(
                pattern.contains("REST") || manual.contains(&format!("`{}`", shown(pattern))),
                "{pattern}"
            );
        }
    }
}
