//! The stored answers to requests: the ids of the created objects, or a refusal. A repeated request
//! gets the refund or payout as it was created, even if its state has changed since.

use hexcab_types::RequestKey;
use sqlx::PgConnection;
use uuid::Uuid;

use crate::{database::RequestError, refusal::RequestRefusal};

pub use hexcab_pg::requests::claim;

/// Returns the answer to an earlier request: the ids of the created objects, or the refusal.
pub async fn replay(
    conn: &mut PgConnection,
    key: &RequestKey,
) -> Result<Result<Vec<Uuid>, RequestRefusal>, RequestError> {
    let query = "SELECT body_hash, refusal, made FROM requests WHERE request_id = $1";
    let from_reason = RequestRefusal::from_reason;
    Ok(hexcab_pg::requests::replay(conn, key, query, from_reason).await?)
}

/// Stores the ids of the created objects as the answer.
pub async fn store_created(
    conn: &mut PgConnection,
    key: &RequestKey,
    created: &[Uuid],
) -> Result<(), RequestError> {
    sqlx::query("UPDATE requests SET made = $2 WHERE request_id = $1")
        .bind(key.id.uuid())
        .bind(created)
        .execute(conn)
        .await?;
    Ok(())
}

/// Stores a refusal as the answer. If the same request can succeed later, the refusal is the outer
/// error instead, which rolls back the claim.
pub async fn refuse<T>(
    conn: &mut PgConnection,
    key: &RequestKey,
    refusal: impl Into<RequestRefusal>,
) -> Result<Result<T, RequestRefusal>, RequestError> {
    let refusal = refusal.into();
    if !refusal.is_stored() {
        return Err(refusal.into());
    }
    hexcab_pg::requests::store_refusal(conn, key, refusal.reason()).await?;
    Ok(Err(refusal))
}
