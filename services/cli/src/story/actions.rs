//! The requests of riders, drivers and the office.

use anyhow::{Context as _, ensure};
use chrono::TimeDelta;
use hexcab_client::{Role, new_key, wire::LatLon};
use hexcab_proto::{
    convert::{money, name, point, to_timestamp},
    gateway::v1::{
        self as pb, caller_service_client::CallerServiceClient,
        driver_trip_service_client::DriverTripServiceClient,
        rider_app_service_client::RiderAppServiceClient,
    },
    trip::v1::{CancelReason, PaymentMethod, State},
};
use hexcab_simulator::{PickupDetails, RIDER_AREAS};
use hexcab_types::{Money, Point, RiderId};
use serde_json::{Value, json};

use super::{
    app::{Refusal, rpc},
    cast::{Driver, Rider, Stage, trip_id},
    step::RiderAction,
};

/// The reason that the office gives.
const NOTE: &str = "hexcab scenario";

impl Rider {
    /// Returns the price of a new order.
    pub async fn act(
        &mut self,
        action: &RiderAction,
        stage: &Stage,
    ) -> anyhow::Result<Option<Money>> {
        match action {
            RiderAction::Order { to, ahead } => {
                return self.order(stage, stage.point(to), *ahead).await.map(Some);
            }
            RiderAction::OfficeOrder { to, price } => {
                return self
                    .order_by_phone(stage, stage.point(to), *price)
                    .await
                    .map(Some);
            }
            RiderAction::RepeatOrder => return self.send_order(stage).await.map(Some),
            RiderAction::PayInCash => {
                ensure!(
                    self.trips.is_empty() || self.has_no_open_trip().await?,
                    "this step is for the next order, so write it before that one"
                );
                self.pays_cash = true;
            }
            RiderAction::ComeToCar(comes) => {
                self.comes_to_car = *comes;
                self.tell_code(stage)?;
            }
            RiderAction::Cancel => {
                let request = pb::CancelTripRequest {
                    request_id: new_key(),
                    name: self.trip()?.name.clone(),
                    reason: CancelReason::ChangedMind.into(),
                };
                rpc!(self.app, RiderAppServiceClient::cancel_trip(request))?;
            }
            RiderAction::Tip(amount) => {
                self.wait_for_payment(stage).await?;
                let request = pb::TipTripRequest {
                    request_id: new_key(),
                    name: self.trip()?.name.clone(),
                    amount: Some(stage.amount(*amount).into()),
                };
                rpc!(self.app, RiderAppServiceClient::tip_trip(request))?;
            }
            RiderAction::ChangeDestination(to) => {
                let path = format!("{}/destination", self.trip()?.name);
                let quote = self
                    .app
                    .post(
                        &format!("{path}/quote"),
                        json!({"dropoff": LatLon::from(stage.point(to))}),
                    )
                    .await?;
                self.app
                    .post(&path, json!({"quote_token": quote["token"]}))
                    .await?;
            }
            RiderAction::CallForHelp => {
                let trip = trip_id(&self.trip()?.name);
                self.app
                    .post("sos", json!({"city": stage.city(), "trip": trip}))
                    .await?;
            }
            RiderAction::OfficeCancel => stage.cancel(&self.trip()?.name).await?,
            RiderAction::OfficeAssign(name) => {
                let driver = stage
                    .drivers
                    .iter()
                    .find(|driver| driver.name == *name)
                    .map(|driver| driver.id.to_string());
                self.ask_office(stage, "assign", json!({"driver": driver, "note": NOTE}))
                    .await?;
            }
            RiderAction::OfficeReassign => {
                self.ask_office(stage, "reassign", json!({"note": NOTE}))
                    .await?;
            }
            RiderAction::OfficeMovePickup(to) => {
                let quote = self
                    .ask_office(
                        stage,
                        "edit/quote",
                        json!({"pickup": LatLon::from(stage.point(to))}),
                    )
                    .await?;
                self.refresh().await?;
                self.ask_office(
                    stage,
                    "edit",
                    json!({"version": self.trip()?.version, "quote_token": quote["token"]}),
                )
                .await?;
            }
            RiderAction::OfficeRefund(amount) => {
                self.wait_for_payment(stage).await?;
                let Money { minor, currency } = stage.amount(*amount);
                let amount = json!({"amount_minor": minor, "currency": currency.to_string()});
                self.ask_office(stage, "refund", json!({"amount": amount, "reason": NOTE}))
                    .await?;
            }
        }
        Ok(None)
    }

    async fn has_no_open_trip(&mut self) -> anyhow::Result<bool> {
        self.refresh().await?;
        Ok(!self.is_waiting_or_riding())
    }

    /// Payment learns of a ride's end a moment after the story does.
    async fn wait_for_payment(&mut self, stage: &Stage) -> anyhow::Result<()> {
        if self.has_no_open_trip().await? {
            let is_settled = async || {
                self.payment()
                    .await
                    .is_ok_and(|it| super::facts::is_settled(&it))
            };
            super::tempo::wait_for(stage.patience.get(), is_settled).await;
        }
        Ok(())
    }

    pub async fn payment(&self) -> anyhow::Result<pb::Payment> {
        let request = pb::GetPaymentRequest {
            trip: self.trip()?.name.clone(),
        };
        Ok(rpc!(self.app, RiderAppServiceClient::get_payment(request))?
            .payment
            .unwrap_or_default())
    }

    async fn ask_office(&self, stage: &Stage, command: &str, body: Value) -> anyhow::Result<Value> {
        let path = format!("operator/{}/{command}", self.trip()?.name);
        Ok(stage.office.post(&path, body).await?)
    }

    /// After a ride, the rider is at its destination.
    async fn pickup(&mut self) -> anyhow::Result<Point> {
        if !self.trips.is_empty()
            && self.has_no_open_trip().await?
            && self.trip()?.state() == State::Completed
        {
            self.place = point(self.trip()?.dropoff, "dropoff")?;
        }
        Ok(self.place)
    }

    const fn payment_method(&self) -> PaymentMethod {
        if self.pays_cash {
            PaymentMethod::Cash
        } else {
            PaymentMethod::Card
        }
    }

    async fn order(
        &mut self,
        stage: &Stage,
        to: Point,
        ahead: Option<TimeDelta>,
    ) -> anyhow::Result<Money> {
        let request = pb::CreateQuoteRequest {
            city: stage.city(),
            pickup: Some(self.pickup().await?.into()),
            dropoff: Some(to.into()),
            pickup_time: ahead.map(|ahead| to_timestamp(stage.now() + ahead)),
            ..Default::default()
        };
        let quote = rpc!(self.app, RiderAppServiceClient::create_quote(request))?.quote;
        self.last_order = Some(pb::CreateTripRequest {
            request_id: new_key(),
            quote_token: quote.unwrap_or_default().token,
            payment_method: self.payment_method().into(),
            ..Default::default()
        });
        self.send_order(stage).await
    }

    async fn send_order(&mut self, stage: &Stage) -> anyhow::Result<Money> {
        let request = self
            .last_order
            .clone()
            .context("there is no order from the app to repeat")?;
        let created = rpc!(self.app, RiderAppServiceClient::create_trip(request))?;
        self.follow(stage, created.trip.unwrap_or_default())
    }

    async fn order_by_phone(
        &mut self,
        stage: &Stage,
        to: Point,
        price: Option<f64>,
    ) -> anyhow::Result<Money> {
        let phone = self
            .phone
            .get_or_insert_with(|| {
                hexcab_simulator::phone(&RIDER_AREAS, self.id.as_u64_pair().1, 0)
            })
            .clone();
        let request = pb::CreateCallerQuoteRequest {
            phone: phone.clone(),
            city: stage.city(),
            pickup: Some(self.pickup().await?.into()),
            dropoff: Some(to.into()),
            agreed_price: price.map(|price| stage.amount(price).into()),
            ..Default::default()
        };
        let quote = rpc!(
            stage.office,
            CallerServiceClient::create_caller_quote(request)
        )?
        .quote;
        let request = pb::CreateCallerTripRequest {
            request_id: new_key(),
            phone,
            quote_token: quote.unwrap_or_default().token,
            payment_method: self.payment_method().into(),
            ..Default::default()
        };
        let created = rpc!(
            stage.office,
            CallerServiceClient::create_caller_trip(request)
        )?;
        // The trip belongs to the account of the phone number.
        self.id = name::<RiderId>(&created.office.unwrap_or_default().rider, "rider")?.uuid();
        self.app = stage.sign_in(Role::Rider, self.id);
        self.follow(stage, created.trip.unwrap_or_default())
    }

    fn follow(&mut self, stage: &Stage, trip: pb::Trip) -> anyhow::Result<Money> {
        let price = money(trip.fare.clone(), "fare")?;
        if !self.trips.contains(&trip.name) {
            self.trips.push(trip.name.clone());
            self.history = vec![trip];
        }
        self.tell_code(stage)?;
        Ok(price)
    }

    fn tell_code(&self, stage: &Stage) -> anyhow::Result<()> {
        let Some(trip) = self.history.first() else {
            return Ok(());
        };
        let id = trip_id(&trip.name).parse()?;
        let waiting = &stage.simulation.waiting_riders;
        if self.comes_to_car {
            waiting.add(
                id,
                PickupDetails {
                    code: trip.start_code.clone(),
                    ride_s: None,
                    late: TimeDelta::zero(),
                },
            );
        } else {
            waiting.remove(id);
        }
        Ok(())
    }
}

impl Stage {
    fn amount(&self, units: f64) -> Money {
        self.money((units * self.minor_per_unit()).round() as i64)
    }

    pub async fn cancel(&self, trip: &str) -> Result<(), Refusal> {
        let request = pb::CancelCallerTripRequest {
            request_id: new_key(),
            name: trip.to_owned(),
            note: NOTE.to_owned(),
        };
        rpc!(
            self.office,
            CallerServiceClient::cancel_caller_trip(request)
        )
        .map(drop)
    }
}

impl Driver {
    pub async fn current_trip(&self) -> Result<Option<pb::Trip>, Refusal> {
        let request = pb::GetCurrentOfferRequest {};
        Ok(rpc!(
            self.app,
            DriverTripServiceClient::get_current_offer(request)
        )?
        .trip
        .filter(|trip| !trip.driver.is_empty()))
    }

    pub async fn give_back(&self) -> anyhow::Result<()> {
        ensure!(
            !self.controls.conduct().has_no_network,
            "{} has no network",
            self.name
        );
        let trip = self
            .current_trip()
            .await?
            .with_context(|| format!("{} has no trip", self.name))?;
        let request = pb::ReleaseTripRequest {
            request_id: new_key(),
            name: trip.name,
        };
        rpc!(self.app, DriverTripServiceClient::release_trip(request))?;
        Ok(())
    }
}
