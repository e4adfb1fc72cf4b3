//! Reads the parts of an export page by page.

use std::{future::Future, sync::Arc};

use futures::stream::{self, BoxStream, StreamExt as _};
use serde::Serialize;
use serde_json::{Value, json};

use crate::{
    api::{problem::Problem, text::non_empty},
    peers::Peers,
};

/// How many trips, quotes, payments or messages are read at once.
pub(super) const PAGE: i32 = 500;

pub(super) type Pages = BoxStream<'static, Result<Vec<Value>, Problem>>;

pub(super) fn values<T: Into<V>, V: Serialize>(all: Vec<T>) -> Vec<Value> {
    all.into_iter().map(|one| json!(one.into())).collect()
}

pub(super) fn once(
    all: impl Future<Output = Result<Vec<Value>, Problem>> + Send + 'static,
) -> Pages {
    stream::once(all).boxed()
}

/// A part that is read page by page. `read` gets the token of a page, and returns its entries and
/// the token of the next page.
pub(super) fn paged<F>(
    peers: Arc<Peers>,
    read: impl Fn(Arc<Peers>, String) -> F + Send + 'static,
) -> Pages
where
    F: Future<Output = Result<(Vec<Value>, String), Problem>> + Send + 'static,
{
    let pages = stream::try_unfold(Some(String::new()), move |token| {
        let page = token.map(|token| read(peers.clone(), token));
        async move {
            let Some(page) = page else { return Ok(None) };
            let (entries, next) = page.await?;
            Ok(Some((entries, non_empty(next))))
        }
    });
    pages.boxed()
}
