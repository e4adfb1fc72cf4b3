//! The costs that a driver pays on the way and adds to the ride, such as a toll.

use serde::{Deserialize, Serialize};

use super::check::{AMOUNT_MAX, CheckResult, require};

const EXTRAS_MAX: usize = 16;
const ID_MAX: usize = 32;
/// The maximum length of a name, characters. Longer ones do not fit on a receipt.
const NAME_MAX: usize = 60;

/// A kind of cost that a driver can add to a ride.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Extra {
    /// Lower-case letters, digits and `_`, such as `toll` or `parking`.
    pub id: String,
    /// The line on the receipt.
    pub name: String,
    /// The highest amount that a driver can enter for one ride.
    pub max_minor: i64,
}

/// The extras of a city that lists none.
pub(super) fn usual() -> Vec<Extra> {
    vec![Extra {
        id: "toll".to_owned(),
        name: "Toll".to_owned(),
        max_minor: 5_000,
    }]
}

pub(super) fn check(extras: &[Extra]) -> CheckResult {
    let rule = format!("must have at most {EXTRAS_MAX} entries");
    require("extras", extras.len() <= EXTRAS_MAX, &rule, &extras.len())?;
    for (at, extra) in extras.iter().enumerate() {
        let Extra {
            id,
            name,
            max_minor,
        } = extra;
        let field = |name: &str| format!("extras.{id}.{name}");
        let is_allowed = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_';
        let is_id = (1..=ID_MAX).contains(&id.len()) && id.bytes().all(is_allowed);
        let rule = format!("must be 1 to {ID_MAX} lower-case letters, digits and _");
        require(&field("id"), is_id, &rule, &format_args!("{id:?}"))?;
        let is_unique = extras.iter().take(at).all(|above| above.id != *id);
        require("extras.id", is_unique, "must be unique", id)?;
        let is_name = !name.trim().is_empty()
            && name.chars().count() <= NAME_MAX
            && !name.contains(char::is_control);
        let rule = format!("must be one line of 1 to {NAME_MAX} characters");
        require(&field("name"), is_name, &rule, &format_args!("{name:?}"))?;
        let fits = (1..=AMOUNT_MAX).contains(max_minor);
        let rule = format!("must be 1 to {AMOUNT_MAX}");
        require(&field("max_minor"), fits, &rule, max_minor)?;
    }
    Ok(())
}
