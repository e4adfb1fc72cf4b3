//! Checks fields that the requests of several capabilities have.

use hexcab_proto::{
    convert::{FieldError, enum_text, parsed},
    identity::v1 as pb,
};
use tonic::Status;

use crate::{
    domain::account::{AccountId, Role},
    sign_in::hooks::PhoneOwner,
    status::phone_invalid,
};

/// Parses a text on one line that may be empty.
pub fn text(text: &str, field: &str, characters_max: usize) -> Result<String, FieldError> {
    let text = text.trim();
    if text.chars().count() > characters_max || text.contains(char::is_control) {
        let problem = format!("must be one line of at most {characters_max} characters");
        return Err(FieldError::new(field, problem));
    }
    Ok(text.to_owned())
}

/// Parses an optional field. An empty one is none.
pub fn optional<T>(text: &str, field: &str) -> Result<Option<T>, FieldError>
where
    T: std::str::FromStr<Err: std::fmt::Display>,
{
    let given = Some(text).filter(|text| !text.trim().is_empty());
    given.map(|text| parsed(text, field)).transpose()
}

/// The account of a rider or driver. Operators are removed in another way.
pub fn person(name: &str) -> Result<AccountId, FieldError> {
    match account(name)? {
        AccountId::Operator(_) => {
            let problem = "must be of the form riders/{uuid} or drivers/{uuid}";
            Err(FieldError::new("account", problem))
        }
        person @ (AccountId::Rider(_) | AccountId::Driver(_)) => Ok(person),
    }
}

/// Maximum length of a device's name. Longer ones are cut.
const DEVICE_MAX: usize = 100;

pub fn phone_owner(phone: &str, role: i32) -> Result<PhoneOwner, Status> {
    let role = enum_text::<pb::Role>(role, "role")?;
    Ok(PhoneOwner {
        phone: phone.parse().map_err(phone_invalid)?,
        role: Role::parse(role)
            .ok_or_else(|| FieldError::new("role", "has no sign-in by phone"))?,
    })
}

pub fn account(name: &str) -> Result<AccountId, FieldError> {
    AccountId::from_name(name).map_err(|_| {
        let problem = "must be of the form riders/{uuid}, drivers/{uuid} or operators/{uuid}";
        FieldError::new("account", problem)
    })
}

/// Cleans the name of a device. Postgres stores no NUL characters, and others would break a list.
pub fn device(name: &str) -> String {
    hexcab_text::plain(name).chars().take(DEVICE_MAX).collect()
}
