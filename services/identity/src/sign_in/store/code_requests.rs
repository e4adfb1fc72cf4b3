//! The codes that were sent, and the limits that count them.
//!
//! The limit of a phone number counts its few codes. The others can count millions, so a trigger
//! keeps their number for each interval of five minutes (`code_counts`). Only a limit that is
//! almost reached needs to read codes, and then only those of one interval.
//!
//! One limit counts all codes, so requests check the limits one after another. They take
//! an advisory lock under READ COMMITTED, because SERIALIZABLE transactions would all conflict on
//! the same row of `code_counts`. So more replicas do not send more codes per second. A request
//! waits for the disk only after it has released the lock, and before its SMS is sent.

use hexcab_pg::{PgError, Tx, named};
use hexcab_types::{RequestId, Timestamp};
use sqlx::{Executor as _, PgConnection};
use uuid::Uuid;

use super::{SignInStore, accounts::PhoneOwner};
use crate::{
    database::read_committed,
    sign_in::domain::{
        installation::Installation,
        limits::{CodeLimits, Interval, Limit, LimitReached, Scope, nth_newest},
    },
};

/// A code that is about to be sent.
#[derive(Debug, Clone)]
pub struct NewCode {
    pub id: Uuid,
    pub request: RequestId,
    pub owner: PhoneOwner,
    /// The address that requested it, if known.
    pub address: Option<String>,
    /// The installation that requested it; none if the app has no id.
    pub installation: Option<Installation>,
    /// [`crate::sign_in::domain::code::Code::hash`]
    pub hash: [u8; 32],
    pub created_at: Timestamp,
    pub expires_at: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Requested {
    Send,
    /// Nothing: the same request has already sent a code, which expires at this time.
    WasSent(Timestamp),
    /// Nothing: a limit is reached.
    Limited(LimitReached),
}

impl NewCode {
    fn installation(&self) -> Option<&[u8]> {
        self.installation.as_ref().map(Installation::as_bytes)
    }

    /// Which codes this limit counts; none if it does not apply.
    fn counted(&self, scope: Scope) -> Option<&str> {
        match scope {
            Scope::Number => Some(self.owner.phone.as_str()),
            Scope::Address => self.address.as_deref(),
            Scope::Prefix => Some(self.owner.phone.prefix()),
            Scope::Service => Some(""),
        }
    }
}

impl SignInStore {
    /// Stores a code before it is sent, if the limits allow it.
    pub async fn request_code(
        &self,
        code: &NewCode,
        limits: &CodeLimits,
    ) -> Result<Requested, PgError> {
        let requested = self.insert_within_limits(code, limits).await?;
        if requested == Requested::Send {
            // The commit has not waited for the disk. This one does, and so for all earlier ones.
            // Otherwise a crash of Postgres could lose a code that was sent, and its count.
            sqlx::query("UPDATE codes SET sent = false WHERE code_id = $1 RETURNING code_id")
                .bind(code.id)
                .fetch_one(self.db.pg.pool())
                .await?;
        }
        Ok(requested)
    }

    async fn insert_within_limits(
        &self,
        code: &NewCode,
        limits: &CodeLimits,
    ) -> Result<Requested, PgError> {
        let _permit = self
            .db
            .open_code_requests
            .acquire()
            .await
            .expect("the semaphore is never closed");
        self.db
            .pg
            .serializable("identity.request_code", |mut tx| async move {
                read_committed(&mut tx).await?;
                lock_limits(&mut tx).await?;
                let phone = read_phone(&mut tx, code, limits).await?;
                if let Some(expires_at) = phone.sent_until {
                    return Ok(Requested::WasSent(expires_at));
                }
                if let Some(limit) = reached_limit(&mut tx, code, limits, &phone.sent).await? {
                    return Ok(Requested::Limited(limit));
                }
                insert(&mut tx, code, phone.known).await?;
                Ok(Requested::Send)
            })
            .await
    }

    /// Records that a code was sent, so that a repeated request does not send another one.
    pub async fn code_was_sent(&self, id: Uuid) -> Result<(), PgError> {
        // Not `single_statement`, which is SERIALIZABLE: new codes share a page of the index, so
        // Postgres would find conflicts between different codes.
        sqlx::query("UPDATE codes SET sent = true WHERE code_id = $1")
            .bind(id)
            .execute(self.db.pg.pool())
            .await?;
        Ok(())
    }

    /// Deletes a code that was not sent, so that no limit counts it.
    pub async fn code_was_not_sent(&self, id: Uuid) -> Result<(), PgError> {
        // Not SERIALIZABLE either: the trigger changes the count of all codes, as every request
        // does.
        sqlx::query("DELETE FROM codes WHERE code_id = $1")
            .bind(id)
            .execute(self.db.pg.pool())
            .await?;
        Ok(())
    }
}

/// Waits until the other requests for codes have ended, in all replicas. The commit of the
/// transaction then does not wait for the disk.
async fn lock_limits(tx: &mut Tx) -> Result<(), PgError> {
    tx.execute(concat!(
        // Postgres keeps locks while a commit waits for the disk. With 4 ms for that, only 250
        // codes could be sent per second.
        "SET LOCAL synchronous_commit = off;",
        // A lock on a row of `code_counts` is not enough: two requests can be in different
        // intervals.
        "SELECT pg_advisory_xact_lock(hashtext('code limits'))",
    ))
    .await?;
    Ok(())
}

#[derive(sqlx::FromRow)]
struct PhoneRow {
    /// When the code expires that the same request has sent.
    sent_until: Option<Timestamp>,
    /// Whether the owner of the phone has signed in with this installation before. Its codes are
    /// counted apart from those of strangers.
    known: bool,
    /// When the last codes were sent, the newest first. There are as many as the limits need.
    sent: Vec<Timestamp>,
}

async fn read_phone(
    connection: &mut PgConnection,
    code: &NewCode,
    limits: &CodeLimits,
) -> Result<PhoneRow, PgError> {
    Ok(named!(
        query_as,
        "SELECT i.known, \
             (SELECT expire_time FROM codes \
                 WHERE phone = $phone AND role = $role AND request_id = $request AND sent \
                 LIMIT 1) AS sent_until, \
             ARRAY(SELECT c.create_time FROM codes c WHERE c.phone = $phone AND c.known = i.known \
                 ORDER BY c.create_time DESC LIMIT $needed) AS sent \
         FROM (SELECT EXISTS (SELECT FROM accounts JOIN installations USING (account_id) \
             WHERE role = $role AND phone = $phone AND installation = $installation) AS known) i",
        phone = code.owner.phone.as_str(),
        role = code.owner.role.as_str(),
        request = code.request.uuid(),
        installation = code.installation(),
        needed = i64::from(limits.per_number_per_hour.max(limits.per_number_per_day)),
    )
    .fetch_one(connection)
    .await?)
}

/// The first limit that allows no further code. A limit is reached as long as its `max`th newest
/// code is in the window.
async fn reached_limit(
    connection: &mut PgConnection,
    code: &NewCode,
    limits: &CodeLimits,
    sent_to_phone: &[Timestamp],
) -> Result<Option<LimitReached>, PgError> {
    let counts = read_counts(connection, code, limits).await?;
    for limit in limits.all() {
        let Some(value) = code.counted(limit.scope) else {
            continue;
        };
        let newest = match limit.max {
            0 => Some(code.created_at),
            max if limit.scope == Scope::Number => sent_to_phone.get(max as usize - 1).copied(),
            _ => last_allowed_at(connection, &limit, value, &counts).await?,
        };
        if let Some(reached) = newest.and_then(|newest| limit.reached(newest, code.created_at)) {
            return Ok(Some(reached));
        }
    }
    Ok(None)
}

/// When the `max`th newest code of a limit was requested; none if its window has fewer codes.
async fn last_allowed_at(
    connection: &mut PgConnection,
    limit: &Limit,
    value: &str,
    counts: &[CountRow],
) -> Result<Option<Timestamp>, PgError> {
    let intervals: Vec<Interval> = counts
        .iter()
        .filter(|row| row.scope == limit.scope.as_str())
        .map(|row| Interval {
            begin: row.begin_time,
            codes: u32::try_from(row.codes).unwrap_or_default(),
        })
        .collect();
    let Some((interval, offset)) = nth_newest(&intervals, limit.max) else {
        return Ok(None);
    };
    let query = match limit.scope {
        Scope::Number => return Ok(None),
        Scope::Address => {
            "SELECT create_time FROM codes WHERE address = $1 AND create_time < $2 \
             ORDER BY create_time DESC OFFSET $3 LIMIT 1"
        }
        Scope::Prefix => {
            "SELECT create_time FROM codes WHERE prefix = $1 AND create_time < $2 \
             ORDER BY create_time DESC OFFSET $3 LIMIT 1"
        }
        Scope::Service => {
            "SELECT create_time FROM codes WHERE $1 = '' AND create_time < $2 \
             ORDER BY create_time DESC OFFSET $3 LIMIT 1"
        }
    };
    Ok(sqlx::query_scalar(query)
        .bind(value)
        .bind(interval.begin + Interval::LENGTH)
        .bind(i64::from(offset))
        .fetch_optional(connection)
        .await?)
}

#[derive(sqlx::FromRow)]
struct CountRow {
    scope: String,
    begin_time: Timestamp,
    codes: i64,
}

/// The intervals that overlap the window of each limit, the newest first. This is one statement,
/// because other requests wait for it. A scope in `code_counts` has only one limit.
async fn read_counts(
    connection: &mut PgConnection,
    code: &NewCode,
    limits: &CodeLimits,
) -> Result<Vec<CountRow>, PgError> {
    let limits = limits.all();
    Ok(sqlx::query_as(
        "SELECT scope, begin_time, codes \
         FROM unnest($1::text[], $2::text[], $3::timestamptz[]) i (scope, value, since) \
         JOIN code_counts USING (scope, value) WHERE begin_time > since ORDER BY begin_time DESC",
    )
    .bind(limits.map(|limit| limit.scope.as_str()))
    .bind(limits.map(|limit| code.counted(limit.scope)))
    .bind(limits.map(|limit| code.created_at - limit.window - Interval::LENGTH))
    .fetch_all(connection)
    .await?)
}

async fn insert(connection: &mut PgConnection, code: &NewCode, known: bool) -> Result<(), PgError> {
    named!(
        query,
        "INSERT INTO codes (code_id, request_id, role, phone, prefix, address, code_hash, \
             create_time, expire_time, installation, known) \
         VALUES ($id, $request, $role, $phone, $prefix, $address, $hash, \
             $created_at, $expires_at, $installation, $known)",
        id = code.id,
        request = code.request.uuid(),
        role = code.owner.role.as_str(),
        phone = code.owner.phone.as_str(),
        prefix = code.owner.phone.prefix(),
        address = code.address.as_deref(),
        hash = code.hash.as_slice(),
        created_at = code.created_at,
        expires_at = code.expires_at,
        installation = code.installation(),
        known,
    )
    .execute(connection)
    .await?;
    Ok(())
}
