//! What an order says in words: the places that were chosen, and who rides.

use hexcab_proto::trip::v1::{Passenger, Place};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};

use super::{
    phone,
    problem::Problem,
    text::{Label, Line},
};

/// What was chosen for a point, in words.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PlaceBody {
    /// The name of the place.
    #[serde(default)]
    #[schemars(example = &"General Hospital")]
    pub(crate) name: Option<Line<200>>,
    /// The street and the house number.
    #[serde(default)]
    #[schemars(example = &"1001 Potrero Avenue")]
    pub(crate) address: Option<Line<200>>,
    /// Which entrance.
    #[serde(default)]
    #[schemars(example = &"Dialysis, gate 2")]
    pub(crate) entrance: Option<Line<200>>,
    /// What the driver should know there. They read it once they have accepted the trip.
    #[serde(default)]
    #[schemars(example = &"back door, ring twice")]
    pub(crate) note: Option<Line<200>>,
}

impl From<PlaceBody> for Place {
    fn from(place: PlaceBody) -> Self {
        Self {
            name: place.name.unwrap_or_default().into(),
            address: place.address.unwrap_or_default().into(),
            entrance: place.entrance.unwrap_or_default().into(),
            note: place.note.unwrap_or_default().into(),
        }
    }
}

/// The place of a request; `None` if it has no words.
pub fn chosen_place(place: Option<PlaceBody>) -> Option<Place> {
    place
        .map(Place::from)
        .filter(|place| *place != Place::default())
}

/// The person who rides, if it is not the one who orders.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PassengerBody {
    /// The name by which the driver asks for them.
    #[schemars(example = &"Maria Gruber")]
    pub(crate) name: Line<100>,
    /// Their phone number, in national or international form.
    #[serde(default)]
    #[schemars(example = &"+14155550101")]
    pub(crate) phone: Option<Label>,
}

impl PassengerBody {
    /// Reads the passenger of a ride in this country.
    ///
    /// # Errors
    /// 400 for an empty name or an invalid phone number.
    pub fn passenger(self, country: Option<&str>) -> Result<Passenger, Problem> {
        let name = String::from(self.name);
        if name.is_empty() {
            let problem = "is empty; leave `passenger` out if the one who orders rides";
            return Err(Problem::field("passenger.name", problem));
        }
        let phone = match self.phone.unwrap_or_default().as_str().trim() {
            "" => String::new(),
            typed => phone::international(typed, country, "passenger.phone")?,
        };
        Ok(Passenger { name, phone })
    }
}

/// Tells a field that is `null` from one that is left out.
pub fn present<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    field: D,
) -> Result<Option<T>, D::Error> {
    T::deserialize(field).map(Some)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, from_value, json};

    use super::*;

    #[test]
    fn a_place_without_words_is_no_place() {
        let place = |json: Value| chosen_place(from_value(json).unwrap());
        for empty in [json!(null), json!({}), json!({"name": " ", "note": null})] {
            assert_eq!(place(empty), None);
        }
        assert_eq!(place(json!({"note": "ring"})).unwrap().note, "ring");
    }

    #[test]
    fn a_passenger_has_a_name_and_may_have_a_national_number() {
        let read = |json: Value| {
            let body: PassengerBody = from_value(json).unwrap();
            let read = body.passenger(Some("AT"));
            read.map(|passenger| passenger.phone)
                .map_err(|problem| problem.field.unwrap())
        };
        let with_phone = |phone: &str| read(json!({"name": "Maria", "phone": phone}));
        assert_eq!(with_phone("0664 7654321").unwrap(), "+436647654321");
        assert_eq!(with_phone(" ").unwrap(), "");
        assert_eq!(with_phone("room 12").unwrap_err(), "passenger.phone");
        assert_eq!(read(json!({"name": " "})).unwrap_err(), "passenger.name");
    }
}
