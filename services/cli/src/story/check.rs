//! Finds the steps that cannot work, before a story starts.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use anyhow::{Context as _, bail, ensure};
use hexcab_client::Role;
use hexcab_proto::{
    convert::point,
    gateway::v1::{SearchPlacesRequest, city_service_client::CityServiceClient},
};
use hexcab_types::Point;

use super::{
    app::{App, rpc},
    faults::Faults,
    file::{Line, MISTAKES_MAX, Story, fail_on},
    sentence::suggest,
    step::{Fact, Fault, Mention, RiderAction, RiderFact, Step},
};

/// What the earlier steps have established.
#[derive(Default)]
struct Plot<'a> {
    people: BTreeMap<String, Role>,
    ordered: BTreeSet<&'a str>,
    down: BTreeSet<&'a str>,
    declined: BTreeSet<&'a str>,
    hanging: BTreeSet<&'a str>,
}

/// The mistakes that need no city to be found.
pub fn find_mistakes(story: &Story) -> Vec<anyhow::Error> {
    let mut plot = Plot::default();
    story
        .lines
        .iter()
        .filter_map(|line| Some(story.mistake(line.number, plot.add(line).err()?)))
        .take(MISTAKES_MAX)
        .collect()
}

impl<'a> Plot<'a> {
    fn add(&mut self, line: &'a Line) -> anyhow::Result<()> {
        for mention in &line.mentions {
            if let Mention::Person(role, name) = mention {
                self.ensure_known(*role, name)?;
            }
        }
        if let Step::Rider(rider, RiderAction::Order { .. } | RiderAction::OfficeOrder { .. }) =
            &line.step
        {
            self.ordered.insert(rider);
        }
        match &line.step {
            Step::Enter { role, name, .. } => ensure!(
                self.people.insert(name.to_lowercase(), *role).is_none(),
                "{name:?} is introduced twice; choose another name"
            ),
            Step::Fault(Fault::Down(part)) => {
                ensure!(self.down.insert(part), "{part} is already down")
            }
            Step::Fault(Fault::Crash(part)) => {
                ensure!(!self.down.contains(&**part), "{part} is already down")
            }
            Step::Fault(Fault::Back(part)) => ensure!(
                self.down.remove(&**part),
                "{part} is not down; write \"{part} is down\" first"
            ),
            Step::Fault(Fault::DeclineCard(rider)) => self.declined.extend([&**rider]),
            Step::Fault(Fault::HangAtCapture(rider)) => self.hanging.extend([&**rider]),
            Step::Rider(rider, RiderAction::OfficeOrder { .. }) => ensure!(
                !self.declined.contains(&**rider) && !self.hanging.contains(&**rider),
                "this order creates the account of {rider:?}, so faults of their card must follow it"
            ),
            Step::Expect(Fact::Rider(rider, RiderFact::CaptureReceived), _) => ensure!(
                self.hanging.contains(&**rider),
                "write \"the processor hangs at {rider}'s capture\" first"
            ),
            Step::Rider(rider, action)
                if !matches!(action, RiderAction::PayInCash | RiderAction::ComeToCar(_)) =>
            {
                ensure!(
                    self.ordered.contains(&**rider),
                    "this step needs an order of {rider:?} before it"
                )
            }
            Step::Rider(..)
            | Step::Refused(..)
            | Step::Driver(..)
            | Step::GiveBack(_)
            | Step::Fault(Fault::ProcessorResponds)
            | Step::Wait(_)
            | Step::Expect(..) => {}
        }
        Ok(())
    }

    fn ensure_known(&self, role: Role, name: &str) -> anyhow::Result<()> {
        let Some(own) = self.people.get(name) else {
            let known = self
                .people
                .iter()
                .filter(|(_, own)| **own == role)
                .map(|(name, _)| name.as_str());
            bail!(
                "there is no {} {name:?}; {}",
                role.as_str(),
                suggest(name, known)
            );
        };
        ensure!(
            *own == role,
            "{name:?} is a {}, and this step needs a {}",
            own.as_str(),
            role.as_str()
        );
        Ok(())
    }
}

pub struct Place {
    pub point: Point,
    /// What the address search has found; empty for coordinates.
    pub found: String,
}

/// Checks that the city has the story's parts and places, and returns the places by their text.
pub async fn resolve(
    story: &Story,
    office: &App,
    city: &str,
    faults: &Faults,
) -> anyhow::Result<HashMap<String, Place>> {
    let mut places = HashMap::new();
    let mut mistakes = Vec::new();
    for line in &story.lines {
        for mention in &line.mentions {
            let checked = match mention {
                Mention::Part(part) => faults.ensure_controllable(part),
                Mention::Place(text) => find_place(office, city, text)
                    .await
                    .map(|place| places.extend([(text.clone(), place)])),
                Mention::Person(..) => Ok(()),
            };
            mistakes.extend(
                checked
                    .err()
                    .map(|problem| story.mistake(line.number, problem)),
            );
        }
    }
    fail_on(&mistakes).map(|()| places)
}

async fn find_place(office: &App, city: &str, text: &str) -> anyhow::Result<Place> {
    if let Some((lat, lon)) = text.split_once(',')
        && let (Ok(lat), Ok(lon)) = (lat.trim().parse(), lon.trim().parse())
    {
        let point =
            Point::from_degrees(lat, lon).context("write the latitude first, in degrees")?;
        return Ok(Place {
            point,
            found: String::new(),
        });
    }
    let request = SearchPlacesRequest {
        city: city.to_owned(),
        query: text.to_owned(),
        limit: 1,
        near: None,
    };
    let found = rpc!(office, CityServiceClient::search_places(request))
        .context("cannot search for addresses; write coordinates, as LATITUDE, LONGITUDE")?;
    let Some(best) = found.places.into_iter().next() else {
        bail!("the town has no place {text:?}; write an address, or LATITUDE, LONGITUDE");
    };
    ensure!(
        best.unknown_words.is_empty() && best.unknown_number.is_empty(),
        "the town has no place {text:?}; did you mean {:?}?",
        best.name
    );
    Ok(Place {
        point: point(best.point, "point")?,
        found: best.name,
    })
}
