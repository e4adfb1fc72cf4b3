//! The parameter in the path of a request: the `{id}` of an object, or the `{key}` of a secret
//! address.
//!
//! Invariant: it is decoded once, before anything else looks at the request. The access check, the
//! audit log, the trace and the handler read it here. So all of them mean the same object, however
//! the client has written its id.

use axum::{
    RequestExt as _,
    extract::{RawPathParams, Request},
};
use hexcab_types::id::parse_uuid;
use http::Extensions;
use uuid::Uuid;

use super::problem::Problem;

/// The decoded parameter. No route has more than one.
#[derive(Debug, Clone)]
pub struct PathParameter(Result<String, Problem>);

impl PathParameter {
    /// The parameter of an RPC, which has it in its message.
    pub(crate) fn new(text: Result<String, Problem>) -> Self {
        Self(text)
    }

    /// Decodes the parameter of a request, if its route has one, and adds it to the request.
    pub async fn decode(route: &str, request: &mut Request) {
        let Some(name) = name_in(route) else {
            return;
        };
        let decoded = request.extract_parts::<RawPathParams>().await;
        let text = match &decoded {
            Ok(parameters) => parameters
                .iter()
                .next()
                .map(|(_, value)| value.to_owned())
                .ok_or_else(Problem::internal),
            Err(error) => Err(Problem::field(name, error.body_text())),
        };
        request.extensions_mut().insert(Self(text));
    }

    /// The parameter of a request.
    ///
    /// # Errors
    /// 500 INTERNAL if its route has none.
    pub fn get(extensions: &Extensions) -> Result<&Self, Problem> {
        extensions.get().ok_or_else(Problem::internal)
    }

    /// The decoded text.
    ///
    /// # Errors
    /// 400 FIELD_INVALID if it is not UTF-8.
    pub fn text(&self) -> Result<&str, Problem> {
        self.0.as_deref().map_err(Clone::clone)
    }

    /// The id of an object.
    ///
    /// # Errors
    /// 400 FIELD_INVALID if it is not a UUID.
    pub fn id(&self) -> Result<Uuid, Problem> {
        parse_uuid(self.text()?).map_err(|error| Problem::field("id", error.to_string()))
    }
}

fn name_in(route: &str) -> Option<&str> {
    let (_, name) = route.split_once('{')?;
    name.split('}').next()
}
