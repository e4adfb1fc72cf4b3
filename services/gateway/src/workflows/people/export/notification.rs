//! How a person is notified, and their messages.

use std::sync::Arc;

use futures::stream::{self, StreamExt as _};
use hexcab_proto::{
    convert::EnumText as _,
    notification::v1::{
        Alert, GetPreferencesRequest, ListAlertsRequest, ListDevicesRequest, ListMessagesRequest,
        ListWrittenLinesRequest,
    },
};
use serde_json::{Value, json};

use super::pages::{PAGE, Pages, once, paged, values};
use crate::{
    api::problem::Problem,
    call,
    callers::auth::User,
    peers::Peers,
    views::{
        PointView, instant,
        notification::{ConversationLineView, DeviceView, MessageView},
        optional_resource_id,
        preferences::PreferencesView,
    },
};

pub(super) fn preferences(peers: Arc<Peers>, person: User) -> Pages {
    once(async move {
        let request = GetPreferencesRequest {
            user: person.to_string(),
        };
        let preferences = &peers.notification()?.preferences;
        let found = call!(preferences, get_preferences(request))
            .await?
            .preferences
            .into_iter()
            .collect();
        Ok(values::<_, PreferencesView>(found))
    })
}

pub(super) fn devices(peers: Arc<Peers>, person: User) -> Pages {
    once(async move {
        let request = ListDevicesRequest {
            user: person.to_string(),
        };
        let devices = &peers.notification()?.devices;
        let listed = call!(devices, list_devices(request));
        Ok(values::<_, DeviceView>(listed.await?.devices))
    })
}

pub(super) fn messages(peers: Arc<Peers>, person: User) -> Pages {
    let pages = stream::try_unfold(Some(0), move |since| {
        let peers = peers.clone();
        async move {
            let Some(since) = since else { return Ok(None) };
            let request = ListMessagesRequest {
                user: person.to_string(),
                since,
                page_size: PAGE,
            };
            let messages = &peers.notification()?.messages;
            let page = call!(messages, list_messages(request)).await?.messages;
            let last = page.last().map(|message| message.seq);
            let entries = page.iter().map(|message| json!(MessageView::from(message)));
            Ok::<_, Problem>(Some((entries.collect::<Vec<_>>(), last)))
        }
    });
    pages.boxed()
}

pub(super) fn lines(peers: Arc<Peers>, person: User) -> Pages {
    paged(peers, move |peers, page_token| async move {
        let request = ListWrittenLinesRequest {
            writer: person.to_string(),
            page_size: PAGE,
            page_token,
        };
        let conversations = &peers.notification()?.conversations;
        let page = call!(conversations, list_written_lines(request)).await?;
        let entries = page.lines.into_iter().map(|line| {
            let trip = optional_resource_id(&line.trip);
            let mut entry = json!(ConversationLineView::from(line));
            entry["trip"] = json!(trip);
            entry
        });
        Ok((entries.collect(), page.next_page_token))
    })
}

pub(super) fn alerts(peers: Arc<Peers>, person: User) -> Pages {
    paged(peers, move |peers, page_token| async move {
        let request = ListAlertsRequest {
            user: person.to_string(),
            page_token,
            page_size: PAGE,
            ..ListAlertsRequest::default()
        };
        let alerts = &peers.notification()?.alerts;
        let page = call!(alerts, list_alerts(request)).await?;
        let entries = page
            .alerts
            .into_iter()
            .filter_map(|alert| alert_for(person, &alert));
        Ok((entries.collect(), page.next_page_token))
    })
}

/// An alert without the ids of operators and of the other person. `None` for a call for help of the
/// other person: whoever is its reason must not learn about it.
fn alert_for(person: User, alert: &Alert) -> Option<Value> {
    (alert.user.is_empty() || alert.user == person.to_string()).then(|| {
        json!({
            "kind": alert.kind().text(),
            "trip": optional_resource_id(&alert.trip),
            "position": alert.position.map(PointView::from),
            "created_at": instant(alert.create_time),
            "closed_at": instant(alert.close_time),
            "note": alert.note,
        })
    })
}

#[cfg(test)]
mod tests {
    use hexcab_types::{DriverId, RiderId};
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_driver_does_not_learn_that_their_rider_called_for_help() {
        let rider = User::Rider(RiderId::from(Uuid::from_u128(1)));
        let driver = User::Driver(DriverId::from(Uuid::from_u128(2)));
        let alert = |user: &str| Alert {
            user: user.to_owned(),
            rider: rider.to_string(),
            driver: driver.to_string(),
            ..Alert::default()
        };
        let sos = alert(&rider.to_string());
        assert_eq!(alert_for(driver, &sos), None);
        assert!(alert_for(rider, &sos).is_some());
        // An alert about the ride is for both.
        assert!(alert_for(driver, &alert("")).is_some());
    }
}
