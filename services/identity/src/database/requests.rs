//! Recognises a repeated request.

use std::convert::Infallible;

use hexcab_pg::{PgError, requests};
use hexcab_types::RequestKey;
use sqlx::PgConnection;

/// Fails if the id of a repeated request belongs to another request.
pub async fn check_repeated(
    connection: &mut PgConnection,
    key: &RequestKey,
) -> Result<(), PgError> {
    // Only the hash matters here. The constant stands for an answer, which `replay` expects.
    let query = "SELECT body_hash, NULL::text, 'done' FROM requests WHERE request_id = $1";
    let no_refusal = |_: &str| None::<Infallible>;
    let repeated = requests::replay::<String, _>(connection, key, query, no_refusal).await?;
    let Ok(_) = repeated;
    Ok(())
}
