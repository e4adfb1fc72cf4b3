//! Writes and sends text messages about a ride. The phone number comes from identity for each
//! message, that of a passenger from the trip. Neither is stored.

use std::sync::Arc;

use async_trait::async_trait;
use hexcab_proto::{
    convert::timestamp,
    identity::v1::{Driver, GetContactRequest, GetDriverRequest},
    trip::v1::{CreateFollowLinkRequest, CreateOfferLinkRequest, GetTripRequest, Trip},
};
use hexcab_sender::{
    SendError,
    text::{Purpose, TextMessage, TextSender},
};
use hexcab_types::{DriverId, Timestamp};
use serde_json::json;

use super::{
    NotComposed, Transport,
    ride_text::{self, RideFacts},
};
use crate::{
    domain::{
        channel::Channel,
        message::{Kind, NEW_PHONE},
        phone::is_landline,
        text,
        user::User,
    },
    peers::{IdentityPeers, Links, Trips},
    store::notices::Notice,
    texts::{Language, Texts},
};

/// Text messages are configured in `sms`.
pub const PURPOSE: Purpose = Purpose {
    section: "sms",
    content: "text",
    text: "{text}",
};

/// Sends text messages.
pub struct SmsTransport {
    pub sender: Arc<dyn TextSender>,
    /// Knows phone numbers and cars.
    pub identity: IdentityPeers,
    /// Knows passengers, places and codes, if it is configured.
    pub trips: Option<Trips>,
    /// Knows the links to trips, if it is configured.
    pub links: Option<Links>,
    /// The address of the gateway for people, without a slash at its end. Without it, messages have
    /// no links.
    pub public_url: String,
    pub texts: Arc<Texts>,
}

impl SmsTransport {
    /// The driver of a trip. A message is useful without them, too.
    async fn driver(&self, name: &str) -> Driver {
        if DriverId::from_name(name).is_err() {
            return Driver::default();
        }
        let request = GetDriverRequest {
            name: name.to_owned(),
        };
        let found = self.identity.drivers.clone().get_driver(request).await;
        let driver = found.ok().and_then(|found| found.into_inner().driver);
        driver.unwrap_or_default()
    }

    async fn trip(&self, notice: &Notice) -> Result<Trip, NotComposed> {
        let mut trips = self.trips.clone().ok_or(NotComposed::Unwanted)?;
        let request = GetTripRequest {
            name: notice.trip.name(),
        };
        let found = trips.get_trip(request).await?;
        Ok(found.into_inner().trip.unwrap_or_default())
    }

    async fn phone(&self, user: User) -> Result<String, NotComposed> {
        let request = GetContactRequest {
            account: user.to_string(),
        };
        let contact = self.identity.contacts.clone().get_contact(request).await?;
        Ok(contact.into_inner().phone)
    }

    fn language(&self, notice: &Notice) -> &Language {
        self.texts
            .language(&notice.city, &notice.preferences.language)
    }

    /// The phone of the user's account, and the text.
    async fn to_user(
        &self,
        notice: &Notice,
        now: Timestamp,
    ) -> Result<(String, String), NotComposed> {
        let preferences = &notice.preferences;
        if !preferences.sms || !preferences.allow(notice.kind, now) {
            return Err(NotComposed::Unwanted);
        }
        let phone = self.phone(notice.user).await?;
        if is_landline(&phone) {
            return Err(NotComposed::Landline);
        }
        let text = match notice.user {
            User::Rider(_) => self.for_rider(notice, None).await,
            User::Driver(driver) => self.for_driver(notice, driver).await?,
        };
        Ok((phone, text))
    }

    /// The phone of the trip's passenger, and the text. Of the orderer's preferences, only the
    /// language applies.
    async fn to_passenger(&self, notice: &Notice) -> Result<(String, String), NotComposed> {
        let trip = self.trip(notice).await?;
        let phone = trip.passenger.clone().unwrap_or_default().phone;
        if phone.is_empty() || is_landline(&phone) {
            return Err(NotComposed::Unwanted);
        }
        // The orderer has a notice of their own about everything but lines.
        if notice.kind != Kind::LineWritten
            && self.phone(notice.user).await.is_ok_and(|own| own == phone)
        {
            return Err(NotComposed::Unwanted);
        }
        // The car, the code and the link went to the former number.
        if notice.kind == Kind::RideEdited
            && notice.reason.ends_with(NEW_PHONE)
            && !trip.driver.is_empty()
        {
            let found = Notice {
                kind: Kind::DriverFound,
                ..notice.clone()
            };
            return Ok((phone, self.for_rider(&found, Some(trip)).await));
        }
        Ok((phone, self.for_rider(notice, Some(trip)).await))
    }

    async fn for_rider(&self, notice: &Notice, trip: Option<Trip>) -> String {
        let (driver, (link, linked)) =
            tokio::join!(self.driver(&notice.about), self.follow_link(notice));
        let trip = match trip.or(linked) {
            Some(trip) => trip,
            // A message is useful without the trip, too.
            None => self.trip(notice).await.unwrap_or_default(),
        };
        // The events of payments do not name the city.
        let city = if notice.city.is_empty() {
            &trip.city
        } else {
            &notice.city
        };
        let language = self.texts.language(city, &notice.preferences.language);
        let pickup_time = timestamp(trip.pickup_time, "pickup_time")
            .ok()
            .and_then(|at| self.texts.local_time(city, at))
            .unwrap_or_default();
        ride_text::for_rider(
            notice,
            &RideFacts {
                trip,
                driver,
                link,
                pickup_time,
            },
            language,
        )
    }

    /// The link to the bank or to follow the trip, if the message has one, and the trip that comes
    /// with it. A message is useful without the link, too.
    async fn follow_link(&self, notice: &Notice) -> (String, Option<Trip>) {
        if notice.kind == Kind::ConfirmationRequired {
            return (notice.about.clone(), None);
        }
        let has_link = Channel::follows_car(notice.kind) && !self.public_url.is_empty();
        let Some(mut links) = self.links.clone().filter(|_| has_link) else {
            return Default::default();
        };
        let request = CreateFollowLinkRequest {
            request_id: notice.id.to_string(),
            trip: notice.trip.name(),
        };
        match links.create_follow_link(request).await {
            Ok(created) => {
                let created = created.into_inner();
                let key = created.link.unwrap_or_default().key;
                (format!("{}/f/{key}", self.public_url), created.trip)
            }
            Err(error) => {
                tracing::info!(notice = %notice.id, %error, "an SMS has no link, because the trip service does not respond");
                Default::default()
            }
        }
    }

    /// The text for a driver without the app. An offer needs its link.
    async fn for_driver(&self, notice: &Notice, driver: DriverId) -> Result<String, NotComposed> {
        let mut link = String::new();
        if Channel::has_offer_link(notice.kind) {
            let Some(mut links) = self.links.clone().filter(|_| !self.public_url.is_empty()) else {
                return Err(NotComposed::Unwanted);
            };
            let request = CreateOfferLinkRequest {
                request_id: notice.id.to_string(),
                trip: notice.trip.name(),
                driver: driver.name(),
                epoch: notice.about.parse().unwrap_or_default(),
            };
            let created = links.create_offer_link(request).await;
            // The offer can have ended in the meantime.
            let created = created.map_err(|status| {
                if status.code() == tonic::Code::FailedPrecondition {
                    NotComposed::Unwanted
                } else {
                    NotComposed::from(status)
                }
            })?;
            let key = created.into_inner().link.unwrap_or_default().key;
            link = format!("{}/o/{key}", self.public_url);
        }
        let language = self.language(notice);
        let template = language.text(&format!("driver_sms.{}", notice.kind.as_str()));
        let values = [
            ("link", &*link),
            ("text", &*ride_text::line(notice, language)),
        ];
        Ok(text::message(template, &values))
    }
}

#[async_trait]
impl Transport for SmsTransport {
    type Message = TextMessage;

    const CHANNEL: Channel = Channel::Sms;

    async fn compose(&self, notice: &Notice, now: Timestamp) -> Result<TextMessage, NotComposed> {
        let is_erased_line = notice.kind == Kind::LineWritten
            && ride_text::line(notice, self.language(notice)).is_empty();
        if is_erased_line {
            return Err(NotComposed::Unwanted);
        }
        let (phone, text) = if notice.is_to_passenger {
            self.to_passenger(notice).await?
        } else {
            self.to_user(notice, now).await?
        };
        Ok(TextMessage {
            id: notice.id,
            event: "message.sms",
            data: json!({"phone": phone, "kind": notice.kind.as_str(), "text": text}),
            phone,
            content: text,
        })
    }

    async fn send(&self, message: &TextMessage) -> Result<(), SendError> {
        self.sender.send(message).await
    }

    fn is_idempotent(&self) -> bool {
        self.sender.is_idempotent()
    }
}

#[cfg(test)]
mod tests {
    use hexcab_proto::identity::v1::Vehicle;

    use super::{ride_text::car, *};

    #[test]
    fn a_rider_learns_the_approved_vehicle_that_their_driver_uses() {
        let vehicle = |plate: &str, approved| Vehicle {
            plate: plate.to_owned(),
            make: "Toyota".to_owned(),
            model: "Prius".to_owned(),
            approved,
            ..Vehicle::default()
        };
        let driver = |in_use: &str| Driver {
            vehicles: vec![vehicle("7ABC123", true), vehicle("8XYZ999", false)],
            vehicle_in_use: in_use.to_owned(),
            ..Driver::default()
        };
        assert_eq!(car(&driver("7ABC123")), "Toyota Prius, 7ABC123");
        assert_eq!(car(&driver("8XYZ999")), "");
        assert_eq!(car(&driver("")), "");
    }
}
