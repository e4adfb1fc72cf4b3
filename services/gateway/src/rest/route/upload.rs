//! A body that is a file, and the limits with which the middleware receives it.

use std::{sync::Arc, time::Duration};

use axum::{
    body::Bytes,
    extract::{FromRequest, Request},
};

use crate::{
    api::{
        operation::{Describe, Operation},
        problem::Problem,
    },
    gateway::Gateway,
    rest::input::read_body,
};

/// The file in the body, on a route that declares it with
/// [`Route::takes_upload`](super::Route::takes_upload). Its content type is ignored.
pub struct Upload(pub Bytes);

impl Upload {
    /// Identity's limit for a photo. With the other fields, it fits into a gRPC message of 4 MiB.
    pub const MAX_BYTES: usize = 3 << 20;
    /// Enough for a photo of the driver's app at 64 kbit/s.
    pub const TIME_MAX: Duration = Duration::from_secs(120);
    /// Maximum number of concurrent uploads of one user. Each is held in memory.
    pub const PER_USER_MAX: usize = 3;
}

impl FromRequest<Arc<Gateway>> for Upload {
    type Rejection = Problem;
    async fn from_request(request: Request, _: &Arc<Gateway>) -> Result<Self, Problem> {
        let content = read_body(request.into_body(), Self::MAX_BYTES).await?;
        Ok(Self(content))
    }
}

impl Describe for Upload {
    fn describe(operation: &mut Operation<'_>) {
        operation.body_file();
    }
}
