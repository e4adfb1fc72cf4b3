//! Refuses tariffs that are incomplete, that contradict each other, or that can never apply.

use std::collections::BTreeMap;

use hexcab_types::{BasisPoints, Point};

use super::{
    Effect, Tariff,
    dates::{Date, Day},
    hours::Hours,
    zone::TariffZone,
};
use crate::{
    City, Product,
    city::by_distance::check_steps,
    city::check::{AMOUNT_MAX, CheckResult, InvalidRule, fare, require, within},
};

/// The maximum number of tariffs of a city. Each quote compares all of them.
const TARIFFS_MAX: usize = 1_000;
/// Enough for a town's border as maps have it. Each quote passes all sides of the zones.
const CORNERS_MAX: usize = 20_000;
/// The maximum length of names, characters. Longer ones do not fit on a receipt.
const NAME_MAX: usize = 60;
/// The highest surcharge: ten times the fare.
const SHARE_MAX: u32 = 100_000;

pub(in crate::city) fn check(city: &City) -> CheckResult {
    zones(city)?;
    for product in &city.products {
        changes(product, city)?;
    }
    let count = city.tariffs.len();
    let rule = format!("must have at most {TARIFFS_MAX} entries");
    require("tariffs", count <= TARIFFS_MAX, &rule, &count)?;
    for (at, tariff) in city.tariffs.iter().enumerate() {
        let above = city.tariffs.iter().take(at);
        let checked = single(tariff, city)
            .map_err(|invalid| in_tariff(tariff, invalid))
            .and_then(|()| above.clone().try_for_each(|above| pair(above, tariff)));
        checked.map_err(|invalid| InvalidRule {
            same_name_above: above.filter(|above| above.name == tariff.name).count(),
            ..invalid
        })?;
    }
    Ok(())
}

fn in_tariff(tariff: &Tariff, invalid: InvalidRule) -> InvalidRule {
    InvalidRule {
        field: format!("tariffs.{}.{}", tariff.name, invalid.field),
        ..invalid
    }
}

fn zones(city: &City) -> CheckResult {
    for (name, zone) in &city.zones {
        let field = format!("zones.{name}");
        let TariffZone {
            lat,
            lon,
            radius_m,
            corners,
            waiting_free_s,
        } = zone;
        let circle = [lat.is_some(), lon.is_some(), radius_m.is_some()];
        let is_circle = circle == [true; 3] && corners.is_empty();
        let is_polygon = circle == [false; 3] && corners.len() >= 3;
        let rule = "must have either lat, lon and radius_m, or at least 3 corners";
        require(&field, is_circle || is_polygon, rule, &"neither or both")?;
        let rule = format!("must have at most {CORNERS_MAX} corners, so simplify its border");
        require(&field, corners.len() <= CORNERS_MAX, &rule, &corners.len())?;
        let center = lat.zip(*lon).map(|(lat, lon)| [lat, lon]);
        for [lat, lon] in corners.iter().copied().chain(center) {
            let is_on_earth = Point::from_degrees(lat, lon).is_ok();
            let given = format!("{lat}, {lon}");
            require(
                &field,
                is_on_earth,
                "must have latitudes and longitudes",
                &given,
            )?;
        }
        let rule = "must be in the service area, or no ride can begin or end there";
        // With a home area, rides can end outside of the service area.
        let is_outlying = city
            .outlying_areas
            .iter()
            .filter_map(|area| area.centre())
            .any(|centre| zone.contains(centre));
        let is_reached = city.pickup_area.is_some()
            || city.reach_km > Some(0)
            || zone.is_near(&city.area)
            || is_outlying;
        require(&field, is_reached, rule, &"outside of it")?;
        if let Some(free_s) = waiting_free_s {
            within(&format!("{field}.waiting_free_s"), *free_s, 0, 86_400)?;
        }
    }
    Ok(())
}

fn changes(product: &Product, city: &City) -> CheckResult {
    let field = format!("products.{}.changes", product.id);
    let mut before: Option<Date> = None;
    for change in &product.changes {
        let is_later = before.is_none_or(|before| before < change.from);
        let rule = "must be sorted by `from`, with one entry for each date";
        require(&field, is_later, rule, &format_args!("at {}", change.from))?;
        before = Some(change.from);
        let changed = product.fare_on(change.from.0);
        fare(&format!("{field}.{}", change.from), &changed, city)?;
    }
    Ok(())
}

/// Checks a tariff by itself. Errors name its field only.
fn single(tariff: &Tariff, city: &City) -> CheckResult {
    name(&tariff.name)?;
    effect(tariff)?;
    steps(tariff, city)?;
    let from = tariff.from;
    let until = tariff.until;
    let is_in_order = from.zip(until).is_none_or(|(from, until)| from <= until);
    let given = until.map(|until| until.to_string()).unwrap_or_default();
    require("until", is_in_order, "must not be before `from`", &given)?;
    for (field, zones) in [("pickup", &tariff.pickup), ("dropoff", &tariff.dropoff)] {
        for zone in zones {
            known_zone(field, zone, city)?;
        }
    }
    let has_zone = !tariff.pickup.is_empty() || !tariff.dropoff.is_empty();
    let rule = "needs zones in `pickup` or `dropoff`";
    require("both_ways", has_zone || !tariff.both_ways, rule, &"true")?;
    for product in &tariff.products {
        let is_known = city.product(product).is_some();
        require("products", is_known, "must be ids of products", product)?;
    }
    let needs: Vec<String> = tariff.needs.iter().map(ToString::to_string).collect();
    city.parse_needs(&needs).map_err(|error| InvalidRule {
        field: "needs".to_owned(),
        problem: format!("has a wrong value: {error}"),
        same_name_above: 0,
    })?;
    let has_holidays = !tariff.days.contains(&Day::Holiday) || !city.holidays.is_empty();
    let rule = "can have `holiday` only if the file has a table [holidays]";
    require("days", has_holidays, rule, &"without one")
}

/// The name must not be the label of another line of a price. Those labels have only small letters
/// and underscores, also the ones of later versions.
fn name(name: &str) -> CheckResult {
    let is_label = name.bytes().all(|b| b.is_ascii_lowercase() || b == b'_');
    let is_short = name.chars().count() <= NAME_MAX && !name.contains(char::is_control);
    let rule = format!(
        "must be one line of at most {NAME_MAX} characters with a capital letter, a digit or a space in it"
    );
    let is_trimmed = name.trim() == name;
    let given = format_args!("{name:?}");
    require("name", !is_label && is_short && is_trimmed, &rule, &given)
}

fn effect(tariff: &Tariff) -> CheckResult {
    let rates = [
        ("base_minor", tariff.base_minor),
        ("per_km_minor", tariff.per_km_minor),
        ("per_minute_minor", tariff.per_minute_minor),
        ("minimum_minor", tariff.minimum_minor),
    ];
    let effects = [
        rates.iter().any(|(_, amount)| amount.is_some()) || tariff.steps.is_some(),
        tariff.surcharge_minor.is_some(),
        tariff.surcharge.is_some(),
        tariff.price_minor.is_some(),
    ];
    let count = effects.into_iter().filter(|effect| *effect).count();
    let rule = "must be one of: other rates (base_minor, per_km_minor, steps, per_minute_minor, minimum_minor), a surcharge \
                (surcharge_minor or surcharge), or a fixed price (price_minor)";
    let given = if count == 0 {
        "none of them"
    } else {
        "several of them"
    };
    require("effect", count == 1, rule, &given)?;
    let amounts = [
        ("surcharge_minor", tariff.surcharge_minor),
        ("price_minor", tariff.price_minor),
    ];
    for (field, amount) in rates.into_iter().chain(amounts) {
        let fits = amount.is_none_or(|amount| (0..=AMOUNT_MAX).contains(&amount));
        let rule = format!("must be 0 to {AMOUNT_MAX}");
        require(field, fits, &rule, &amount.unwrap_or_default())?;
    }
    let BasisPoints(share) = tariff.surcharge.unwrap_or(BasisPoints(0));
    within("surcharge", share, 0, SHARE_MAX)
}

fn steps(tariff: &Tariff, city: &City) -> CheckResult {
    if let Some(steps) = &tariff.steps {
        return check_steps("steps", steps);
    }
    // The tariff would change the first kilometres only, which its author may not expect.
    let has_steps = |product: &Product| {
        let later = product
            .changes
            .iter()
            .filter_map(|change| change.steps.as_ref());
        later
            .chain([&product.fare.steps])
            .any(|steps| !steps.is_empty())
    };
    let is_unclear = tariff.per_km_minor.is_some()
        && city
            .products
            .iter()
            .any(|product| tariff.is_for(&product.id) && has_steps(product));
    let rule = "needs `steps` beside it, because the fare has steps; write steps = [] for one price for all kilometres";
    require("per_km_minor", !is_unclear, rule, &"alone")
}

pub(in crate::city) fn known_zone(field: &str, zone: &str, city: &City) -> CheckResult {
    if city.zones.contains_key(zone) {
        return Ok(());
    }
    require(field, false, &known(&city.zones), &format_args!("{zone:?}"))
}

fn known(zones: &BTreeMap<String, TariffZone>) -> String {
    match zones.keys().map(String::as_str).collect::<Vec<_>>() {
        none if none.is_empty() => "needs a table [zones.NAME] for each zone".to_owned(),
        names => format!("must be zones of this file ({})", names.join(", ")),
    }
}

/// Checks two tariffs, of which the first is above the other in the file.
fn pair(above: &Tariff, below: &Tariff) -> CheckResult {
    // Of tariffs that replace a price only the first one applies. Surcharges add up.
    let replaces_same = matches!(
        (above.effect(), below.effect()),
        (Effect::Rates(_), Effect::Rates(_)) | (Effect::FixedPrice(_), Effect::FixedPrice(_))
    );
    // All pairs are compared, so only a pair that fails may cost a message.
    let refuse =
        |rule: &str, given: &str| require(&format!("tariffs.{}", below.name), false, rule, &given);
    if replaces_same && covers(above, below) {
        let rule = format!(
            "can never apply, because {:?} is above it and applies to the same rides; move the more specific one up",
            above.name
        );
        return refuse(&rule, "below");
    }
    if above.name == below.name && !replaces_same && can_meet(above, below) {
        let rule = "has the name of another tariff that can apply to the same ride; give them different names";
        return refuse(rule, "the same");
    }
    Ok(())
}

/// Whether the first tariff holds whenever the second one does. It can miss combinations of several
/// tariffs, but is never wrong.
fn covers(above: &Tariff, below: &Tariff) -> bool {
    let covers_way = |pickup: &[String], dropoff: &[String]| {
        (includes(&above.pickup, pickup) && includes(&above.dropoff, dropoff))
            || (above.both_ways
                && includes(&above.dropoff, pickup)
                && includes(&above.pickup, dropoff))
    };
    let begins = above
        .from
        .is_none_or(|above| below.from.is_some_and(|below| above <= below));
    let ends = above
        .until
        .is_none_or(|above| below.until.is_some_and(|below| below <= above));
    begins
        && ends
        && includes(&above.products, &below.products)
        && includes(&above.needs, &below.needs)
        && covers_way(&below.pickup, &below.dropoff)
        && (!below.both_ways || covers_way(&below.dropoff, &below.pickup))
        && covers_times(above, below)
}

/// Whether a condition has all values of another one. An empty condition always holds.
fn includes<T: PartialEq>(above: &[T], below: &[T]) -> bool {
    above.is_empty() || (!below.is_empty() && below.iter().all(|value| above.contains(value)))
}

fn covers_times(above: &Tariff, below: &Tariff) -> bool {
    if above.days.is_empty() {
        return edges(above, below)
            .all(|minute| is_within(&above.hours, minute) || !is_within(&below.hours, minute));
    }
    let periods = |hours: &[Hours]| match hours {
        [] => vec![Hours::ALL_DAY.minutes()],
        hours => hours.iter().map(|hours| hours.minutes()).collect(),
    };
    let above_periods = periods(&above.hours);
    includes(&above.days, &below.days)
        && periods(&below.hours).iter().all(|(from, until)| {
            above_periods
                .iter()
                .any(|(above_from, above_until)| above_from <= from && until <= above_until)
        })
}

/// Whether two tariffs can apply to the same ride. It can be wrong if only days or zones prevent
/// it.
fn can_meet(one: &Tariff, other: &Tariff) -> bool {
    let share_value = one.products.is_empty()
        || other.products.is_empty()
        || one
            .products
            .iter()
            .any(|product| other.products.contains(product));
    let is_before = |one: &Tariff, other: &Tariff| {
        one.until
            .zip(other.from)
            .is_some_and(|(until, from)| until < from)
    };
    share_value
        && !is_before(one, other)
        && !is_before(other, one)
        && edges(one, other)
            .any(|minute| is_within(&one.hours, minute) && is_within(&other.hours, minute))
}

/// Midnight, and each minute of a day at which one of the tariffs begins or ends.
fn edges<'a>(one: &'a Tariff, other: &'a Tariff) -> impl Iterator<Item = u16> {
    one.hours
        .iter()
        .chain(&other.hours)
        .flat_map(|hours| <[u16; 2]>::from(hours.minutes()))
        .map(|minute| minute % 1_440)
        .chain([0])
}

fn is_within(hours: &[Hours], minute: u16) -> bool {
    hours.is_empty()
        || hours.iter().any(|hours| {
            let (from, until) = hours.minutes();
            (from..until).contains(&minute) || (from..until).contains(&(minute + 1_440))
        })
}
