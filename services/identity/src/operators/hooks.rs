//! What other capabilities may use of operators: a session has its operator's role.

pub(crate) use super::store::roles::stored_or_administrator;
