//! The audit log. The result of an action is added once; nothing else changes.

use hexcab_pg::{PgError, named, push_page};
use hexcab_types::{Page, PageToken, Timestamp};
use sqlx::{PgExecutor, Postgres, QueryBuilder};
use uuid::Uuid;

use super::OperatorStore;

/// Something that an operator or an API key did.
#[derive(Debug, Clone, PartialEq, Eq, sqlx::FromRow)]
pub struct Action {
    pub action_id: Uuid,
    /// Who did it: `operators/{uuid}` or `keys/{uuid}`; empty for somebody with access to the
    /// services.
    pub actor: String,
    /// The operator's address or the key's title. It is only read, never stored.
    pub actor_title: String,
    /// What they did, such as `POST /v1/operator/payouts`.
    pub method: String,
    /// The resource name of the object, or empty.
    pub object: String,
    /// The idempotency key that the client sent, or empty.
    pub idempotency_key: String,
    /// The trace of the request, or empty.
    pub trace_id: String,
    /// The client's address, or empty.
    pub address: String,
    /// The result. None as long as it is unknown.
    pub http_status: Option<i32>,
    /// Why the request was refused, or empty.
    pub reason: String,
    /// Why they did it, in their words, or empty.
    pub note: String,
    pub create_time: Timestamp,
}

#[derive(Debug, Clone, Default)]
pub struct ActionFilter {
    /// Only actions of this operator or API key.
    pub actor: Option<String>,
    pub object: Option<String>,
    pub method: Option<String>,
    /// Only actions at this time or later.
    pub from: Option<Timestamp>,
    /// Only actions before this time.
    pub to: Option<Timestamp>,
    pub page: Page,
}

/// Adds an action, or its result if it was added without one.
fn record(action: &Action) -> sqlx::query::Query<'_, Postgres, sqlx::postgres::PgArguments> {
    named!(
        query,
        "INSERT INTO actions (action_id, actor, method, object, idempotency_key, trace_id, \
             address, http_status, reason, create_time, note) \
         VALUES ($id, $actor, $method, $object, $idempotency_key, $trace_id, \
             $address, $http_status, $reason, $create_time, $note) \
         ON CONFLICT (action_id) DO UPDATE SET object = excluded.object, \
             http_status = excluded.http_status, reason = excluded.reason, note = excluded.note \
         WHERE actions.http_status IS NULL AND excluded.http_status IS NOT NULL",
        id = action.action_id,
        actor = &action.actor,
        method = &action.method,
        object = &action.object,
        idempotency_key = &action.idempotency_key,
        trace_id = &action.trace_id,
        address = &action.address,
        http_status = action.http_status,
        reason = &action.reason,
        create_time = action.create_time,
        note = &action.note,
    )
}

/// Records an action in the transaction of its effect.
pub(super) async fn insert(executor: impl PgExecutor<'_>, action: &Action) -> Result<(), PgError> {
    record(action).execute(executor).await?;
    Ok(())
}

impl OperatorStore {
    /// Adds an action, or its result if it was added without one. Anything else changes nothing.
    pub async fn record_action(&self, action: &Action) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.record_action", || record(action))
            .await?;
        Ok(())
    }

    /// Reads a page of actions, newest first, and the token of the next page.
    pub async fn actions(
        &self,
        filter: &ActionFilter,
    ) -> Result<(Vec<Action>, Option<PageToken>), PgError> {
        let mut query = QueryBuilder::<Postgres>::new(
            "SELECT a.*, coalesce(\
             (SELECT email FROM accounts WHERE account_id = substring(a.actor FROM '^operators/(.+)$')::uuid), \
             (SELECT title FROM api_keys WHERE key_id = substring(a.actor FROM '^keys/(.+)$')::uuid), \
             '') AS actor_title FROM actions a WHERE true",
        );
        for (column, value) in [
            ("actor", &filter.actor),
            ("object", &filter.object),
            ("method", &filter.method),
        ] {
            if let Some(value) = value {
                query.push(format_args!(" AND a.{column} = "));
                query.push_bind(value);
            }
        }
        if let Some(from) = filter.from {
            query.push(" AND a.create_time >= ").push_bind(from);
        }
        if let Some(to) = filter.to {
            query.push(" AND a.create_time < ").push_bind(to);
        }
        push_page(&mut query, &filter.page, "a.create_time", "a.action_id");
        let mut actions: Vec<Action> = query.build_query_as().fetch_all(self.db.pg.pool()).await?;
        let next = filter.page.next_token(&mut actions, |last| PageToken {
            created_at: last.create_time,
            id: last.action_id,
        });
        Ok((actions, next))
    }
}
