//! Sends what an app has stored, back to back and without waiting for results where the transport
//! allows that.

use futures::stream;
use hexcab_chassis::{
    Secret,
    client::{ClientConfig, channel},
};
use hexcab_client::{
    ride,
    wire::{AppMessage, Command, Status},
};
use hexcab_e2e::{City, LatLon};
use hexcab_proto::gateway::v1::{
    OpenSessionRequest, driver_app_service_client::DriverAppServiceClient, open_session_response,
};
use hexcab_types::Timestamp;

use crate::{
    positions::{ping, send_pings},
    websocket::next_message,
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
                send_pings(self.city, self.token, &[ping(*at, *time, Status::OnTrip)]).await;
                continue;
            };
            let request = match *name {
                "arrive" => ride::arrive(self.trip, *at),
                "start" => ride::start(self.trip, self.code),
                _ => ride::complete(self.trip, *at),
            };
            let request = request.field("recorded_at_ms", time.timestamp_millis());
            self.city.api.send(request.token(self.token).key(key)).await;
        }
    }

    async fn send_over_websocket(&self, stored: &[Stored]) {
        let mut socket = self.city.api.open_driver_socket(self.token).await;
        let texts = Vec::from_iter(stored.iter().map(|it| self.to_message(it).to_json()));
        socket.send_all(texts).await.unwrap();
        for _step in stored.iter().filter(|it| it.step.is_some()) {
            while next_message(&mut socket).await["type"] != "result" {}
        }
        socket.close().await;
        socket.drain().await;
    }

    async fn send_over_grpc(&self, stored: &[Stored]) {
        let config = ClientConfig {
            timeout_ms: 0,
            service_token: Some(Secret::new(self.token)),
        };
        let gateway = channel(self.city.file["gateway_grpc"].as_str().unwrap(), &config).unwrap();
        let messages = Vec::from_iter(
            stored
                .iter()
                .map(|it| OpenSessionRequest::from(self.to_message(it))),
        );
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

    fn to_message(&self, &Stored { at, time, ref step }: &Stored) -> AppMessage {
        let Some((name, key)) = step else {
            return AppMessage::Ping(ping(at, time, Status::OnTrip));
        };
        let trip = self.trip.parse().unwrap();
        let command = match *name {
            "arrive" => Command::Arrive { trip, at },
            "start" => Command::Start {
                trip,
                code: self.code.to_owned(),
            },
            _ => Command::complete(trip, at),
        };
        AppMessage::command(key, command, Some(time))
    }
}
