//! Creates the matching policies of a city from its rules and the settings.

use std::sync::Arc;

use anyhow::Context as _;
use hexcab_cities::City;
use hexcab_market::options;
use hexcab_matching::{Policy, PolicyChoice, Switchback};

use crate::{config::Config, domain::Policies};

/// The policy in the settings that replaces the policies of the cities.
pub fn named_policy(config: &Config) -> anyhow::Result<Option<PolicyChoice>> {
    let named = config.policy.as_deref().map(str::parse::<PolicyChoice>);
    named.transpose().context("invalid setting `policy`")
}

/// The policies of a city: the one in the settings, or else the one in the city's rules or
/// experiment.
pub fn policies(named: Option<&PolicyChoice>, city: &City) -> anyhow::Result<Policies> {
    let rules = &city.dispatch;
    match (named, &rules.experiment) {
        (Some(named), experiment) => {
            if let Some(off) = experiment {
                tracing::warn!(city = %city.id, experiment = off.id, policy = %named, "the setting `policy` disables the city's experiment");
            }
            Ok(Policies::One(policy(&named.matching, city)?))
        }
        (None, None) => Ok(Policies::One(policy(rules.policy.as_str(), city)?)),
        (None, Some(of)) => {
            let seed = of.seed.into();
            let switchback = Switchback::new(&of.id, of.period_s, of.cell_resolution, seed)?;
            let [a, b] = of.arms.map(|arm| policy(arm.as_str(), city));
            tracing::info!(city = %city.id, experiment = of.id, "the city runs an experiment");
            Ok(Policies::Experiment {
                switchback: Arc::new(switchback),
                arms: [a?, b?],
            })
        }
    }
}

fn policy(matching: &str, city: &City) -> anyhow::Result<Arc<dyn Policy>> {
    Ok(hexcab_matching::policy(matching, options::matching(&city.dispatch))?.into())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use hexcab_matching::{Candidate, OpenRequest, Options, Window};
    use hexcab_types::{BasisPoints, Point};
    use uuid::Uuid;

    use super::*;

    #[test]
    fn the_options_of_a_policy_come_from_the_citys_rules() {
        let mut city = City::load("sf").unwrap();
        let rules = &mut city.dispatch;
        (rules.waiting_credit, rules.ride_weight) = (BasisPoints(1_500), BasisPoints(3_500));
        rules.patience_s = Some(500);
        (rules.exchange.min_gain_s, rules.exchange.takeover) = (17, false);
        let expected = Options {
            max_eta_s: 500.0,
            waiting_credit: 0.15,
            ride_weight: 0.35,
            swap_price_s: 17.0,
            takeover: false,
            ..Options::default()
        };
        assert_eq!(options::matching(&city.dispatch), expected);
    }

    #[test]
    fn a_driver_in_the_radius_gets_the_offer_however_long_the_way_is() {
        let mut city = City::load("sf").unwrap();
        (city.dispatch.radius_m, city.dispatch.patience_s) = (30_000, None);
        let request = OpenRequest {
            trip: Uuid::from_u128(1).into(),
            pickup: Point::from_degrees(37.77, -122.41).unwrap(),
            waiting_s: 0.0,
            excluded: BTreeSet::new(),
            held: None,
            leaves_in_s: f64::INFINITY,
            end_cost_s: 0.0,
            ride_s: 600.0,
        };
        let far = Candidate {
            driver: Uuid::from_u128(2).into(),
            eta_s: 2_700.0,
            free_in_s: 0.0,
            here_cost_s: 0.0,
            reserve_s: 0.0,
            distance_m: 29_000.0,
            position_age_s: 5.0,
        };
        let window = Window {
            requests: vec![(request, vec![far])],
        };
        for matching in hexcab_matching::POLICIES {
            let plan = policy(matching, &city).unwrap().plan(&window);
            assert_eq!(plan.pairs.len(), 1, "{matching}");
        }
    }
}
