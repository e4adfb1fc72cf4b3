//! Sends what an app has stored, back to back and without waiting for results where the transport
//! allows that.

use futures::{SinkExt as _, StreamExt as _, stream};
use hexcab_chassis::{
    Secret,
    client::{ClientConfig, channel},
};
use hexcab_e2e::{City, LatLon};
use hexcab_proto::{
    common::v1::LatLng,
    gateway::v1::{
        DriverPing, OpenSessionRequest, TripAction,
        driver_app_service_client::DriverAppServiceClient, open_session_request,
        open_session_response, trip_action::Step,
    },
    location::v1::DriverStatus,
};
use hexcab_types::Timestamp;
use serde_json::json;
use tokio_tungstenite::tungstenite::Message;

use crate::{
    positions::{ping, send_pings},
    websocket::{connect_driver, next_message},
};

/// The gateway runs at most eight commands of a session.
const STEPS_PER_SESSION: usize = 4;

#[derive(Debug, Clone, Copy)]
pub enum Transport {
    Rest,
    WebSocket,
    Grpc,
}

pub struct Stored {
    pub at: LatLon,
    pub time: Timestamp,
    /// The name of a step with its idempotency key; `None` for a position.
    pub step: Option<(&'static str, String)>,
}

/// A driver's phone during one trip.
pub struct App<'a> {
    pub city: &'a City,
    pub token: &'a str,
    pub trip: &'a str,
    pub code: &'a str,
}

impl App<'_> {
    /// Returns when all steps have their results.
    pub async fn send(&self, transport: Transport, stored: &[Stored]) {
        let mut steps = 0;
        let sessions = stored.split_inclusive(move |it| {
            steps += usize::from(it.step.is_some());
            it.step.is_some() && steps % STEPS_PER_SESSION == 0
        });
        for stored in Vec::from_iter(sessions) {
            match transport {
                Transport::Rest => self.send_over_rest(stored).await,
                Transport::WebSocket => self.send_over_websocket(stored).await,
                Transport::Grpc => self.send_over_grpc(stored).await,
            }
        }
    }

    async fn send_over_rest(&self, stored: &[Stored]) {
        for Stored { at, time, step } in stored {
            let Some((name, key)) = step else {
                send_pings(self.city, self.token, &[ping(*at, *time, "on_trip")]).await;
                continue;
            };
            let mut body = match *name {
                "start" => json!({"code": self.code}),
                _ => json!({"position": at.json()}),
            };
            body["recorded_at_ms"] = time.timestamp_millis().into();
            let path = format!("/v1/trips/{}/{name}", self.trip);
            self.city
                .api
                .post_with_key(self.token, &path, key, &body)
                .await;
        }
    }

    async fn send_over_websocket(&self, stored: &[Stored]) {
        let mut socket = connect_driver(self.city, self.token).await;
        for Stored { at, time, step } in stored {
            let mut message = match step {
                None => ping(*at, *time, "on_trip"),
                Some(("start", key)) => {
                    json!({"request_id": key, "trip": self.trip, "code": self.code})
                }
                Some((_, key)) => {
                    json!({"request_id": key, "trip": self.trip, "lat": at.lat, "lon": at.lon})
                }
            };
            message["type"] = step.as_ref().map_or("ping", |(name, _)| name).into();
            message["recorded_at_ms"] = time.timestamp_millis().into();
            socket
                .feed(Message::text(message.to_string()))
                .await
                .unwrap();
        }
        socket.flush().await.unwrap();
        for _step in stored.iter().filter(|it| it.step.is_some()) {
            while next_message(&mut socket).await["type"] != "result" {}
        }
        socket.close(None).await.unwrap();
        while let Some(Ok(_)) = socket.next().await {}
    }

    async fn send_over_grpc(&self, stored: &[Stored]) {
        let config = ClientConfig {
            timeout_ms: 0,
            service_token: Some(Secret::new(self.token)),
        };
        let gateway = channel(self.city.file["gateway_grpc"].as_str().unwrap(), &config).unwrap();
        let messages = Vec::from_iter(stored.iter().map(|it| OpenSessionRequest {
            message: Some(self.to_proto(it)),
        }));
        let mut client = DriverAppServiceClient::new(gateway);
        let mut responses = client
            .open_session(stream::iter(messages))
            .await
            .unwrap()
            .into_inner();
        let mut results = 0;
        while let Some(response) = responses.message().await.unwrap() {
            results += usize::from(matches!(
                response.message,
                Some(open_session_response::Message::Result(_))
            ));
        }
        assert_eq!(
            results,
            stored.iter().filter(|it| it.step.is_some()).count()
        );
    }

    fn to_proto(&self, Stored { at, time, step }: &Stored) -> open_session_request::Message {
        let position = LatLng {
            lat_e7: (at.lat * 1e7).round() as i32,
            lon_e7: (at.lon * 1e7).round() as i32,
        };
        let record_time_ms = time.timestamp_millis();
        let Some((name, key)) = step else {
            return open_session_request::Message::Ping(DriverPing {
                position: Some(position),
                record_time_ms,
                status: DriverStatus::OnTrip.into(),
                accuracy_m: 15,
                speed_cm_s: u32::MAX,
                ..DriverPing::default()
            });
        };
        open_session_request::Message::Action(TripAction {
            request_id: key.clone(),
            trip: format!("trips/{}", self.trip),
            step: Some(match *name {
                "arrive" => Step::Arrive(position),
                "start" => Step::Start(self.code.to_owned()),
                _ => Step::Complete(position),
            }),
            record_time_ms,
            ..TripAction::default()
        })
    }
}
