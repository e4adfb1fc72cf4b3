//! Begins and ends a transaction, so that sqlx and the server agree on whether one is open.
//!
//! sqlx 0.9.1 records COMMIT and ROLLBACK only after they have succeeded. If the caller stops
//! waiting for one, or the COMMIT fails, sqlx rolls back a transaction that has ended, and Postgres
//! warns that "there is no transaction in progress". So both statements are completed in the
//! background when their futures are dropped.

use std::{
    future::Future,
    pin::Pin,
    task::{Context, Poll},
};

use futures::future::BoxFuture;
use sqlx::{Executor as _, PgPool, Postgres, Transaction, postgres::PgTransactionManager};
use sqlx_core::transaction::TransactionManager as _;
use tokio::runtime::Handle;

const BEGIN: &str = "BEGIN ISOLATION LEVEL SERIALIZABLE";

/// Begins a SERIALIZABLE transaction. If the future is dropped, the transaction is rolled back.
pub fn begin(pool: &PgPool) -> BoxFuture<'_, sqlx::Result<Transaction<'static, Postgres>>> {
    // In a box, sqlx's pool is compiled and checked here, and not for each transaction's body.
    Box::pin(pool.begin_with(BEGIN))
}

pub async fn commit(mut transaction: Transaction<'static, Postgres>) -> sqlx::Result<()> {
    CompleteOnDrop(Some(Box::pin(async move {
        // `Transaction::commit` would queue the ROLLBACK before it returns the error.
        let committed = PgTransactionManager::commit(&mut transaction).await;
        if matches!(committed, Err(sqlx::Error::Database(_))) {
            // The server has rolled back, but only a ROLLBACK of its own tells sqlx so. It gets an
            // empty transaction for that. If this fails, the connection is lost.
            let _ = transaction.execute("BEGIN").await;
        }
        committed
    })))
    .await
}

pub async fn rollback(transaction: Transaction<'static, Postgres>) -> sqlx::Result<()> {
    CompleteOnDrop(Some(Box::pin(transaction.rollback()))).await
}

/// Completes a statement in the background when it is dropped.
struct CompleteOnDrop<T: Send + 'static>(Option<BoxFuture<'static, T>>);

impl<T: Send> Future for CompleteOnDrop<T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<T> {
        let statement = self.0.as_mut().expect("not polled after completion");
        let result = statement.as_mut().poll(context);
        if result.is_ready() {
            self.0 = None;
        }
        result
    }
}

impl<T: Send> Drop for CompleteOnDrop<T> {
    fn drop(&mut self) {
        // Without a runtime the pool is gone, too.
        if let (Some(statement), Ok(runtime)) = (self.0.take(), Handle::try_current()) {
            runtime.spawn(statement);
        }
    }
}
