//! The objections of a rider or driver to what trips cost or paid.

use std::sync::Arc;

use hexcab_proto::trip::v1::ListObjectionsRequest;
use serde_json::json;

use super::pages::{PAGE, Pages, paged};
use crate::{call, callers::auth::User, peers::Peers, views::payments::objection::ObjectionView};

pub(super) fn objections(peers: &Arc<Peers>, person: User) -> Pages {
    paged(peers.clone(), move |peers, page_token| async move {
        let request = ListObjectionsRequest {
            user: person.to_string(),
            page_size: PAGE,
            page_token,
            ..ListObjectionsRequest::default()
        };
        let objections = &peers.objections;
        let page = call!(objections, list_objections(request)).await?;
        let views = page.objections.iter().map(ObjectionView::from);
        Ok((
            views.map(|view| json!(view)).collect(),
            page.next_page_token,
        ))
    })
}
