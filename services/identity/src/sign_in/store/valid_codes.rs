//! Lists the codes that can still be used, for a fleet without an SMS provider.

use hexcab_pg::{PgError, invalid_row};
use hexcab_types::Timestamp;
use uuid::Uuid;

use super::SignInStore;
use crate::{
    domain::{account::Role, hash_key::HashKey},
    sign_in::domain::code::{Code, TRIES_MAX},
};

const LISTED_MAX: i64 = 100;

pub struct ValidCode {
    pub phone: String,
    pub role: Role,
    pub code: Code,
    pub expires_at: Timestamp,
}

#[derive(sqlx::FromRow)]
struct CodeRow {
    code_id: Uuid,
    phone: String,
    role: String,
    code_hash: Vec<u8>,
    expire_time: Timestamp,
}

impl SignInStore {
    /// The newest valid code of each phone number and role, the newest first.
    pub async fn valid_codes(
        &self,
        key: &HashKey,
        now: Timestamp,
    ) -> Result<Vec<ValidCode>, PgError> {
        let rows: Vec<CodeRow> = sqlx::query_as(
            "SELECT * FROM ( \
                 SELECT DISTINCT ON (phone, role) code_id, phone, role, code_hash, expire_time FROM codes \
                 WHERE expire_time > $1 AND session_id IS NULL AND tries < $2 \
                 ORDER BY phone, role, expire_time DESC, code_id DESC \
             ) newest ORDER BY expire_time DESC, code_id DESC LIMIT $3",
        )
        .bind(now)
        .bind(TRIES_MAX)
        .bind(LISTED_MAX)
        .fetch_all(self.db.pg.pool())
        .await?;
        let mut codes = Vec::new();
        for row in rows {
            let code = Code::derive(row.code_id, key);
            // The code differs if the secret was replaced after the request.
            if code.hash(row.code_id, key).as_slice() == row.code_hash {
                codes.push(ValidCode {
                    phone: row.phone,
                    role: Role::parse(&row.role)
                        .ok_or_else(|| invalid_row("the role is unknown"))?,
                    code,
                    expires_at: row.expire_time,
                });
            }
        }
        Ok(codes)
    }
}
