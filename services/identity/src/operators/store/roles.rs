//! Reads an operator's role from its column.

use hexcab_pg::{PgError, invalid_row};
use hexcab_types::OperatorRole;

/// The role as a column has it: none for an administrator.
pub fn stored_role(role: OperatorRole) -> Option<&'static str> {
    // The operators that an earlier release has stored have no role, and keep all rights.
    (role != OperatorRole::Administrator).then(|| role.as_str())
}

pub fn stored_or_administrator(role: Option<String>) -> Result<OperatorRole, PgError> {
    let Some(role) = role else {
        return Ok(OperatorRole::Administrator);
    };
    OperatorRole::parse(&role).ok_or_else(|| invalid_row("the role of an operator is unknown"))
}
