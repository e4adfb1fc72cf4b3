//! Checks the rules of a city. The error names the first invalid field.

use super::{
    Area, City, DispatchPolicy, DispatchRules, ExchangeRules, ExperimentRules, FarePolicy,
    RepositionRules, SurgeRules, TripRules, books, brand, by_distance, company, country, extras,
    needs, pickup_area, queues, safety, shifts, tariffs,
};
use hexcab_types::BasisPoints;

/// The maximum for most durations: one day.
const DAY_S: u32 = 86_400;

/// The maximum time in advance for a booking: 30 days.
const AHEAD_MAX_S: u32 = 30 * DAY_S;

/// The maximum amount in a fare, in minor units. Real fares are lower, so a higher amount is a
/// typing error.
pub(super) const AMOUNT_MAX: i64 = 100_000_000;

const EXPERIMENT_ID_MAX: usize = 64;

pub(super) struct InvalidRule {
    pub(super) field: String,
    pub(super) problem: String,
    /// How many tariffs with the same name are above the one in `field`. Tariffs of different
    /// products can have the same name.
    pub(super) same_name_above: usize,
}

pub(super) type CheckResult = Result<(), InvalidRule>;

pub(super) fn city(city: &City) -> CheckResult {
    require(
        "name",
        !city.name.trim().is_empty(),
        "must not be empty",
        &city.name,
    )?;
    within("quote_ttl_s", city.quote_ttl_s, 1, DAY_S)?;
    country::check(city)?;
    area("area", &city.area)?;
    pickup_area::check(city)?;
    require(
        "products",
        !city.products.is_empty(),
        "must have at least one product",
        &0,
    )?;
    for (i, product) in city.products.iter().enumerate() {
        let once = city
            .products
            .iter()
            .take(i)
            .all(|before| before.id != product.id);
        require("products.id", once, "must be unique", &product.id)?;
        within(
            &format!("products.{}.seats", product.id),
            product.seats,
            1,
            100,
        )?;
        fare(
            &format!("products.{}.fare", product.id),
            &product.fare,
            city,
        )?;
        if let Some(meter) = &product.meter {
            let field = format!("products.{}.meter", product.id);
            within(&format!("{field}.reserve"), meter.reserve.0, 0, 100_000)?;
            let least = BasisPoints::ONE.0 + meter.reserve.0;
            within(&format!("{field}.limit"), meter.limit.0, least, 1_000_000)?;
        }
    }
    surge(&city.surge)?;
    dispatch(&city.dispatch)?;
    trip(&city.trip)?;
    company::check(&city.company)?;
    city.brand.iter().try_for_each(brand::check)?;
    books::check(&city.books)?;
    tariffs::check::check(city)?;
    safety::check(&city.safety)?;
    needs::check(&city.needs)?;
    extras::check(&city.extras)?;
    shifts::check(&city.shifts)?;
    queues::check(&city.queues)?;
    within("fairness.credit_max_s", city.fairness.credit_max_s, 0, 600)?;
    city.reposition.as_ref().map_or(Ok(()), reposition)
}

pub(super) fn area(name: &str, area: &Area) -> CheckResult {
    let Area {
        south,
        west,
        north,
        east,
    } = *area;
    require(
        &format!("{name}.south"),
        (-90.0..=90.0).contains(&south),
        "must be a latitude",
        &south,
    )?;
    require(
        &format!("{name}.west"),
        (-180.0..=180.0).contains(&west),
        "must be a longitude",
        &west,
    )?;
    require(
        &format!("{name}.north"),
        north <= 90.0 && north > south,
        &format!("must be a latitude north of {name}.south"),
        &north,
    )?;
    require(
        &format!("{name}.east"),
        east <= 180.0 && east > west,
        &format!("must be a longitude east of {name}.west"),
        &east,
    )
}

pub(super) fn fare(name: &str, fare: &FarePolicy, city: &City) -> CheckResult {
    for (field, amount) in [
        ("base_minor", fare.base_minor),
        ("per_km_minor", fare.per_km_minor),
        ("per_minute_minor", fare.per_minute_minor),
        ("minimum_minor", fare.minimum_minor),
        ("booking_fee_minor", fare.booking_fee_minor),
        ("cancellation_minor", fare.cancellation_minor),
        ("waiting_per_minute_minor", fare.waiting_per_minute_minor),
        ("per_passenger_minor", fare.per_passenger_minor),
        ("group_minor", fare.group_minor),
        ("per_luggage_minor", fare.per_luggage_minor),
    ] {
        let fits = (0..=AMOUNT_MAX).contains(&amount);
        require(
            &format!("{name}.{field}"),
            fits,
            &format!("must be 0 to {AMOUNT_MAX}"),
            &amount,
        )?;
    }
    within(
        &format!("{name}.free_cancellation_s"),
        fare.free_cancellation_s,
        0,
        DAY_S,
    )?;
    within(
        &format!("{name}.waiting_free_s"),
        fare.waiting_free_s,
        0,
        DAY_S,
    )?;
    let included = fare.included_passengers.into();
    within(&format!("{name}.included_passengers"), included, 1, 100)?;
    by_distance::check_steps(&format!("{name}.steps"), &fare.steps)?;
    by_distance::check_tax_rates(&format!("{name}.tax_rates"), &fare.tax_rates, city)?;
    share(&format!("{name}.driver_share"), fare.driver_share)?;
    share(&format!("{name}.tax"), fare.tax)
}

fn surge(surge: &SurgeRules) -> CheckResult {
    within("surge.interval_s", surge.interval_s, 1, DAY_S)?;
    within("surge.good_pickup_s", surge.good_pickup_s, 30, 3_600)?;
    within("surge.half_life_s", surge.half_life_s, 1, DAY_S)?;
    within(
        "surge.cap",
        surge.cap.0,
        BasisPoints::ONE.0,
        100 * BasisPoints::ONE.0,
    )?;
    within("surge.step", surge.step.0, 1, BasisPoints::ONE.0)?;
    within(
        "surge.hysteresis",
        surge.hysteresis.0,
        0,
        BasisPoints::ONE.0,
    )?;
    within(
        "surge.stale_after_s",
        surge.stale_after_s,
        surge.interval_s,
        DAY_S,
    )
}

fn dispatch(dispatch: &DispatchRules) -> CheckResult {
    within("dispatch.window_ms", dispatch.window_ms, 0, 60_000)?;
    within("dispatch.offer_ttl_s", dispatch.offer_ttl_s, 1, DAY_S)?;
    within(
        "dispatch.text_offer_ttl_s",
        dispatch.text_offer_ttl_s,
        1,
        DAY_S,
    )?;
    within(
        "dispatch.request_ttl_s",
        dispatch.request_ttl_s,
        dispatch.offer_ttl_s,
        DAY_S,
    )?;
    within("dispatch.max_candidates", dispatch.max_candidates, 1, 1_000)?;
    within("dispatch.radius_m", dispatch.radius_m, 1, 200_000)?;
    within(
        "dispatch.max_position_age_s",
        dispatch.max_position_age_s,
        1,
        180,
    )?;
    if let Some(patience_s) = dispatch.patience_s {
        within("dispatch.patience_s", patience_s, 1, DAY_S)?;
    }
    within(
        "dispatch.waiting_credit",
        dispatch.waiting_credit.0,
        0,
        100_000,
    )?;
    within("dispatch.ride_weight", dispatch.ride_weight.0, 0, 100_000)?;
    exchange(&dispatch.exchange)?;
    let exchanges = dispatch.exchange.on;
    dispatch
        .experiment
        .as_ref()
        .map_or(Ok(()), |rules| experiment(rules, exchanges))
}

fn experiment(rules: &ExperimentRules, exchanges: bool) -> CheckResult {
    let of_id = |it: char| it.is_ascii_lowercase() || it.is_ascii_digit() || it == '-';
    let id = &rules.id;
    require(
        "dispatch.experiment.id",
        !id.is_empty() && id.len() <= EXPERIMENT_ID_MAX && id.chars().all(of_id),
        "must be lower-case letters, digits and dashes, at most 64",
        &format_args!("{id:?}"),
    )?;
    require(
        "dispatch.experiment.arms",
        exchanges || !rules.arms.contains(&DispatchPolicy::Swaps),
        "must not have swaps while dispatch.exchange.on is false, because no trip would be exchanged",
        &rules.arms.map(DispatchPolicy::as_str).join(", "),
    )?;
    within("dispatch.experiment.period_s", rules.period_s, 60, DAY_S)?;
    within(
        "dispatch.experiment.cell_resolution",
        rules.cell_resolution.into(),
        3,
        9,
    )
}

fn exchange(rules: &ExchangeRules) -> CheckResult {
    within("dispatch.exchange.until_s", rules.until_s, 0, DAY_S)?;
    within("dispatch.exchange.min_gain_s", rules.min_gain_s, 0, DAY_S)?;
    for (field, amount) in [
        ("dispatch.exchange.lost_minor", rules.lost_minor),
        ("dispatch.exchange.turned_minor", rules.turned_minor),
    ] {
        let fits = (0..=AMOUNT_MAX).contains(&amount);
        let rule = format!("must be 0 to {AMOUNT_MAX}");
        require(field, fits, &rule, &amount)?;
    }
    Ok(())
}

fn trip(trip: &TripRules) -> CheckResult {
    within("trip.pickup_geofence_m", trip.pickup_geofence_m, 1, 10_000)?;
    within("trip.boarding_s", trip.boarding_s, 0, DAY_S)?;
    within("trip.schedule_lead_s", trip.schedule_lead_s, 0, DAY_S)?;
    within(
        "trip.schedule_ahead_s",
        trip.schedule_ahead_s,
        trip.schedule_lead_s,
        AHEAD_MAX_S,
    )?;
    within("trip.no_show_after_s", trip.no_show_after_s, 1, DAY_S)?;
    within("trip.cash_step_minor", trip.cash_step_minor, 1, 100_000)?;
    for (field, limit) in [
        ("trip.rider_open_max", trip.rider_open_max),
        ("trip.rider_booked_max", trip.rider_booked_max),
        ("trip.office_open_max", trip.office_open_max),
        ("trip.office_booked_max", trip.office_booked_max),
    ] {
        within(field, limit, 1, 100_000)?;
    }
    within("trip.stall_min_s", trip.stall_min_s, 1, DAY_S)
}

fn reposition(rules: &RepositionRules) -> CheckResult {
    within("reposition.rider_worth_s", rules.rider_worth_s, 60, DAY_S)?;
    within("reposition.near_s", rules.near_s, 0, 3_600)?;
    within("reposition.every_s", rules.every_s, 5, DAY_S)?;
    within("reposition.answer_s", rules.answer_s, 10, DAY_S)?;
    within(
        "reposition.dismissed_rest_s",
        rules.dismissed_rest_s,
        0,
        DAY_S,
    )?;
    share("reposition.assumed_follow", rules.assumed_follow)?;
    within(
        "reposition.measured_from",
        rules.measured_from,
        0,
        1_000_000,
    )
}

pub(super) fn share(field: &str, rate: BasisPoints) -> CheckResult {
    within(field, rate.0, 0, BasisPoints::ONE.0)
}

pub(super) fn within(field: &str, figure: u32, least: u32, most: u32) -> CheckResult {
    require(
        field,
        (least..=most).contains(&figure),
        &format!("must be {least} to {most}"),
        &figure,
    )
}

pub(super) fn require(
    field: &str,
    holds: bool,
    rule: &str,
    given: &dyn std::fmt::Display,
) -> CheckResult {
    if holds {
        return Ok(());
    }
    Err(InvalidRule {
        field: field.to_owned(),
        problem: format!("{rule}, but it is {given}"),
        same_name_above: 0,
    })
}
