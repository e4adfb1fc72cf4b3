//! Converts trips to rows of the table `trips` and back.

mod course;

use hexcab_pg::parameters;
use hexcab_types::{
    BasisPoints, Billing, CardId, CityId, Currency, DriverId, FeatureSet, Journey, MeterTerms,
    Money, OperatorId, Point, ProductId, QuoteId, SeriesId, Timestamp, TripId, WaitingTerms,
    id::FleetId,
};
use sqlx::{FromRow, types::Json};
use uuid::Uuid;

use self::course::CourseColumn;
use super::ExecuteError;
use crate::domain::{
    Acceptance, Additions, Arrival, Booking, Cancellation, CancelledBy, Commission, Completion,
    Event, Evidence, Exclusion, ExclusionReason, Extra, Offer, Order, Passenger, PaymentMethod,
    Places, Progress, Promise, Ride, StartCode, State, Trip,
};

/// Declares the columns of the table `trips` in structs, and `columns!()` with the names of all of
/// them. The column `id` is in no struct, because it selects the row.
macro_rules! trip_columns {
    ($($(#[$meta:meta])* pub struct $name:ident { $($column:ident: $type:ty,)+ })+) => {
        $(parameters! {
            $(#[$meta])*
            #[derive(Debug, FromRow)]
            pub struct $name { $($column: $type,)+ }
        })+

        macro_rules! columns {
            () => { concat!("t.id" $($(, ", t.", stringify!($column))+)+) };
        }
        pub(super) use columns;
    };
}

trip_columns! {
    /// What the rider ordered. These columns are written only for events that change the order.
    pub struct OrderColumns {
        rider: Uuid,
        city: String,
        product: String,
        pickup_lat_e7: i32,
        pickup_lon_e7: i32,
        dropoff_lat_e7: i32,
        dropoff_lon_e7: i32,
        journey: Option<Json<Journey>>,
        places: Option<Json<Places>>,
        passenger: Option<Json<Passenger>>,
        quote: Uuid,
        currency: String,
        fare_minor: i64,
        driver_pay_minor: i64,
        tax_minor: i64,
        cancellation_minor: i64,
        taxed_fees: Option<bool>,
        duration_s: i32,
        distance_m: i32,
        start_code: String,
        starts_without_code: bool,
        is_street_ride: bool,
        waits_for_call: bool,
        pickup_time: Option<Timestamp>,
        activates_at: Option<Timestamp>,
        payment_method: String,
        card: Option<Uuid>,
        billing: Option<Json<Billing>>,
        tax_bp: Option<i32>,
        note: Option<String>,
        booked_by: Option<Uuid>,
        needs: Vec<String>,
        series: Option<Uuid>,
        waiting_free_s: Option<i32>,
        waiting_paid_after_s: Option<i32>,
        waiting_minute_minor: Option<i64>,
        meter_hold_minor: Option<i64>,
        meter_limit_minor: Option<i64>,
        meter_tax_bp: Option<i32>,
        meter_by_way: bool,
        traceparent: Option<String>,
        created_at: Timestamp,
    }

    /// What an event can change.
    pub struct StateColumns {
        version: i64,
        epoch: i32,
        state: String,
        last_event: String,
        request_expires_at: Timestamp,
        held_since: Option<Timestamp>,
        reminded: bool,
        promised_driver: Option<Uuid>,
        promised_at: Option<Timestamp>,
        promise_confirmed: bool,
        offer_driver: Option<Uuid>,
        offer_expires_at: Option<Timestamp>,
        offer_decision: Option<Uuid>,
        offer_eta_s: Option<i32>,
        offer_distance_m: Option<i32>,
        excluded_drivers: Vec<Uuid>,
        excluded_epochs: Vec<i32>,
        excluded_reasons: Vec<String>,
        driver: Option<Uuid>,
        accepted_epoch: Option<i32>,
        accepted_at: Option<Timestamp>,
        stalls_at: Option<Timestamp>,
        exchange_until: Option<Timestamp>,
        keeps_driver: bool,
        arrived_at: Option<Timestamp>,
        no_show_from: Option<Timestamp>,
        started_at: Option<Timestamp>,
        started_by: Option<Uuid>,
        waiting_fee_minor: Option<i64>,
        ended_at: Option<Timestamp>,
        charge_minor: Option<i64>,
        driver_due_minor: Option<i64>,
        metered_minor: Option<i64>,
        metered_tax_minor: Option<i64>,
        extras: Option<Json<Vec<Extra>>>,
        extras_minor: i64,
        rounding_minor: i64,
        cancelled_by: Option<String>,
        cancel_operator: Option<Uuid>,
        cancel_note: Option<String>,
        replaced_by: Option<Uuid>,
        updated_at: Timestamp,
        fleet: Option<String>,
        commissions: Option<Json<Vec<Commission>>>,
        evidence: Option<Json<Evidence>>,
        payment_unconfirmed: bool,
        course: Option<Json<CourseColumn>>,
    }
}

#[derive(Debug, FromRow)]
pub struct TripRow {
    id: Uuid,
    #[sqlx(flatten)]
    order: OrderColumns,
    #[sqlx(flatten)]
    state: StateColumns,
}

impl TripRow {
    /// Converts the row to a trip. A row that cannot be converted is a bug.
    pub fn trip(self) -> Result<Trip, ExecuteError> {
        let id = TripId::from(self.id);
        self.read()
            .ok_or_else(|| ExecuteError::Unreadable(format!("the row of {id}")))
    }

    fn read(self) -> Option<Trip> {
        let order = self.order.read()?;
        let fleet = self.state.fleet.clone().map(FleetId::new);
        let course = self.state.course();
        Some(Trip {
            id: TripId::from(self.id),
            fleet: fleet.transpose().ok()?,
            commissions: or_default(self.state.commissions.as_ref()),
            state: self.state.state(order.fare.currency)?,
            order,
            version: self.state.version,
            offer_number: self.state.epoch,
            wrong_codes: 0,
            excluded: self.state.excluded()?,
            unassigned_driver: course.unassigned_driver,
            request_expires_at: self.state.request_expires_at,
            held_since: self.state.held_since,
            evidence: self.state.evidence.as_ref().map(|json| json.0),
            is_payment_unconfirmed: self.state.payment_unconfirmed,
            card_edit: course.card_edit,
            doubt: course.doubt,
            created_at: self.order.created_at,
            updated_at: self.state.updated_at,
        })
    }
}

impl OrderColumns {
    pub fn new(trip: &Trip) -> Self {
        let order = &trip.order;
        Self {
            rider: order.rider.uuid(),
            city: order.city.as_str().to_owned(),
            product: order.product.as_str().to_owned(),
            pickup_lat_e7: order.pickup.lat_e7(),
            pickup_lon_e7: order.pickup.lon_e7(),
            dropoff_lat_e7: order.dropoff.lat_e7(),
            dropoff_lon_e7: order.dropoff.lon_e7(),
            journey: unless_default(&order.journey),
            places: unless_default(&order.places),
            tax_bp: order.tax_rate.map(|rate| rate.0.cast_signed()),
            billing: order.billing.clone().map(Json),
            passenger: order.passenger.clone().map(Json),
            quote: order.quote.uuid(),
            currency: order.fare.currency.code().to_owned(),
            fare_minor: order.fare.minor,
            driver_pay_minor: order.driver_pay.minor,
            tax_minor: order.tax.minor,
            cancellation_minor: order.cancellation_fee.minor,
            taxed_fees: order.taxed_fees,
            duration_s: order.duration_s,
            distance_m: order.distance_m,
            start_code: order.start_code.as_str().to_owned(),
            starts_without_code: order.starts_without_code,
            is_street_ride: order.is_street_ride,
            waits_for_call: order.waits_for_call,
            pickup_time: order.pickup_time,
            activates_at: order.activates_at,
            payment_method: order.payment_method.as_str().to_owned(),
            card: order.card.map(CardId::uuid),
            note: order.note.clone(),
            booked_by: order.booked_by.map(OperatorId::uuid),
            needs: order.needs.names(),
            series: order.series.map(SeriesId::uuid),
            waiting_free_s: order.waiting_free_s,
            waiting_paid_after_s: order.waiting.map(|terms| terms.free_s),
            waiting_minute_minor: order.waiting.map(|terms| terms.per_minute.minor),
            meter_hold_minor: order.meter.map(|terms| terms.hold.minor),
            meter_limit_minor: order.meter.map(|terms| terms.limit.minor),
            meter_tax_bp: order.meter.map(|terms| terms.tax.0.cast_signed()),
            meter_by_way: order.meter.is_some_and(|terms| terms.is_by_way),
            traceparent: order.traceparent.clone(),
            created_at: trip.created_at,
        }
    }

    fn meter(&self, currency: Currency) -> Option<MeterTerms> {
        Some(MeterTerms {
            hold: Money::new(self.meter_hold_minor?, currency),
            limit: Money::new(self.meter_limit_minor?, currency),
            tax: BasisPoints(self.meter_tax_bp?.cast_unsigned()),
            is_by_way: self.meter_by_way,
        })
    }

    fn waiting(&self, currency: Currency) -> Option<WaitingTerms> {
        Some(WaitingTerms {
            free_s: self.waiting_paid_after_s?,
            per_minute: Money::new(self.waiting_minute_minor?, currency),
        })
    }

    fn read(&self) -> Option<Order> {
        let currency: Currency = self.currency.parse().ok()?;
        Some(Order {
            rider: self.rider.into(),
            city: CityId::new(self.city.as_str()).ok()?,
            product: ProductId::new(self.product.as_str()).ok()?,
            pickup: Point::from_e7(self.pickup_lat_e7, self.pickup_lon_e7).ok()?,
            dropoff: Point::from_e7(self.dropoff_lat_e7, self.dropoff_lon_e7).ok()?,
            journey: or_default(self.journey.as_ref()),
            places: or_default(self.places.as_ref()),
            tax_rate: self.tax_bp.map(|rate| BasisPoints(rate.cast_unsigned())),
            billing: self.billing.clone().map(|json| json.0),
            passenger: self.passenger.clone().map(|json| json.0),
            quote: QuoteId::from(self.quote),
            fare: Money::new(self.fare_minor, currency),
            driver_pay: Money::new(self.driver_pay_minor, currency),
            tax: Money::new(self.tax_minor, currency),
            cancellation_fee: Money::new(self.cancellation_minor, currency),
            taxed_fees: self.taxed_fees,
            duration_s: self.duration_s,
            distance_m: self.distance_m,
            start_code: StartCode::parse(&self.start_code)?,
            starts_without_code: self.starts_without_code,
            is_street_ride: self.is_street_ride,
            waits_for_call: self.waits_for_call,
            pickup_time: self.pickup_time,
            activates_at: self.activates_at,
            payment_method: PaymentMethod::parse(&self.payment_method)?,
            card: self.card.map(Into::into),
            note: self.note.clone().filter(|note| !note.is_empty()),
            booked_by: self.booked_by.map(Into::into),
            needs: FeatureSet::parse(self.needs.iter().map(String::as_str)).ok()?,
            series: self.series.map(Into::into),
            waiting_free_s: self.waiting_free_s,
            waiting: self.waiting(currency),
            meter: self.meter(currency),
            traceparent: self.traceparent.clone(),
        })
    }
}

impl StateColumns {
    pub fn new(after: &Trip, event: &Event) -> Self {
        let booking = after.state.booking();
        let offer = after.state.offer();
        let promise = booking.and_then(|booking| booking.promise.as_ref());
        let progress = after.state.progress();
        let acceptance = progress.acceptance();
        let arrival = progress.arrival();
        let ride = progress.ride();
        let excluded = || after.excluded.iter();
        let (cancelled_by, operator) = end_columns(&after.state);
        let (cancel_operator, cancel_note) = operator.unzip();
        let metered = after.metered();
        let additions = after.additions();
        Self {
            version: after.version,
            epoch: after.offer_number,
            state: after.state.name().to_owned(),
            last_event: event.kind().to_owned(),
            request_expires_at: after.request_expires_at,
            held_since: after.held_since,
            reminded: booking.is_some_and(|booking| booking.is_reminded),
            promised_driver: promise.map(|promise| promise.driver.uuid()),
            promised_at: promise.map(|promise| promise.at),
            promise_confirmed: promise.is_some_and(|promise| promise.is_confirmed),
            offer_driver: offer.map(|offer| offer.driver.uuid()),
            offer_expires_at: offer.map(|offer| offer.expires_at),
            offer_decision: offer.and_then(|offer| Some(offer.decision?.uuid())),
            offer_eta_s: offer.map(|offer| offer.pickup_eta_s),
            offer_distance_m: offer.map(|offer| offer.pickup_distance_m),
            excluded_drivers: excluded().map(|it| it.driver.uuid()).collect(),
            excluded_epochs: excluded().map(|it| it.offer_number).collect(),
            excluded_reasons: excluded().map(|it| it.reason.as_str().to_owned()).collect(),
            driver: acceptance.map(|acceptance| acceptance.driver.uuid()),
            accepted_epoch: acceptance.map(|acceptance| acceptance.offer_number),
            accepted_at: acceptance.map(|acceptance| acceptance.at),
            stalls_at: acceptance.map(|acceptance| acceptance.state_deadline),
            exchange_until: acceptance.map(|acceptance| acceptance.exchange_until),
            keeps_driver: acceptance.is_some_and(|acceptance| acceptance.is_kept),
            arrived_at: arrival.map(|arrival| arrival.at),
            no_show_from: arrival.map(|arrival| arrival.no_show_from),
            started_at: ride.map(|ride| ride.at),
            started_by: ride.and_then(|ride| Some(ride.started_by?.uuid())),
            waiting_fee_minor: ride.map(|ride| ride.waiting_fee.minor),
            ended_at: after.state.ended_at(),
            charge_minor: after.charge().map(|charge| charge.minor),
            driver_due_minor: after.driver_due().map(|due| due.minor),
            metered_minor: metered.map(|metered| metered.shown.minor),
            metered_tax_minor: metered.map(|metered| metered.tax.minor),
            extras: additions.and_then(|additions| unless_default(&additions.extras)),
            extras_minor: additions.map_or(0, Additions::extras_minor),
            rounding_minor: additions.map_or(0, |additions| additions.rounding_minor),
            cancelled_by: cancelled_by.map(|by| by.as_str().to_owned()),
            cancel_operator,
            cancel_note,
            replaced_by: cancelled_by
                .and_then(CancelledBy::replacement)
                .map(TripId::uuid),
            updated_at: after.updated_at,
            fleet: after.fleet.as_ref().map(ToString::to_string),
            commissions: unless_default(&after.commissions),
            evidence: after.evidence.map(Json),
            payment_unconfirmed: after.is_payment_unconfirmed,
            course: unless_default(&CourseColumn::new(after, arrival)),
        }
    }

    fn state(&self, currency: Currency) -> Option<State> {
        let money = |minor: Option<i64>| Some(Money::new(minor?, currency));
        Some(match self.state.as_str() {
            "SCHEDULED" => State::Scheduled(self.booking()),
            "REQUESTED" => State::Requested,
            "OFFERED" => State::Offered(self.offer()?),
            "EN_ROUTE" => State::EnRoute(self.acceptance()?),
            "ARRIVED" => State::Arrived(self.arrival()?),
            "IN_PROGRESS" => State::InProgress(self.ride(currency)?),
            "COMPLETED" => State::Completed {
                ride: self.ride(currency)?,
                charge: money(self.charge_minor)?,
                driver_due: money(self.driver_due_minor)?,
                additions: Additions {
                    extras: or_default(self.extras.as_ref()),
                    rounding_minor: self.rounding_minor,
                },
                unpaid: money(self.course().unpaid_minor),
                completion: self.completion(),
                at: self.ended_at?,
            },
            "CANCELLED" => State::Cancelled {
                cancellation: Cancellation {
                    by: self.cancelled_by()?,
                    fee: money(self.charge_minor)?,
                    driver_due: money(self.driver_due_minor)?,
                },
                progress: self.progress(currency)?,
                at: self.ended_at?,
            },
            "EXPIRED" => State::Expired { at: self.ended_at? },
            _ => return None,
        })
    }

    fn course(&self) -> CourseColumn {
        or_default(self.course.as_ref())
    }

    fn booking(&self) -> Booking {
        let promise = self.promised_driver.zip(self.promised_at);
        Booking {
            is_reminded: self.reminded,
            promise: promise.map(|(driver, at)| Promise {
                driver: driver.into(),
                at,
                is_confirmed: self.promise_confirmed,
            }),
        }
    }

    fn offer(&self) -> Option<Offer> {
        Some(Offer {
            driver: self.offer_driver?.into(),
            offer_number: self.epoch,
            expires_at: self.offer_expires_at?,
            decision: self.offer_decision.map(Into::into),
            pickup_eta_s: self.offer_eta_s?,
            pickup_distance_m: self.offer_distance_m?,
        })
    }

    fn acceptance(&self) -> Option<Acceptance> {
        Some(Acceptance {
            driver: self.driver?.into(),
            offer_number: self.accepted_epoch?,
            at: self.accepted_at?,
            state_deadline: self.stalls_at?,
            exchange_until: self.exchange_until?,
            is_kept: self.keeps_driver,
        })
    }

    fn arrival(&self) -> Option<Arrival> {
        Some(Arrival {
            acceptance: self.acceptance()?,
            at: self.arrived_at?,
            announced_at: self.course().announced_at.or(self.arrived_at)?,
            no_show_from: self.no_show_from?,
        })
    }

    fn ride(&self, currency: Currency) -> Option<Ride> {
        Some(Ride {
            arrival: self.arrival()?,
            at: self.started_at?,
            waiting_fee: Money::new(self.waiting_fee_minor?, currency),
            started_by: self.started_by.map(Into::into),
            stop_visits: self.course().stop_visits,
        })
    }

    fn progress(&self, currency: Currency) -> Option<Progress> {
        Some(match (self.driver, self.arrived_at, self.started_at) {
            (None, _, _) => Progress::Searching,
            (Some(_), None, _) => Progress::Accepted(self.acceptance()?),
            (Some(_), Some(_), None) => Progress::Arrived(self.arrival()?),
            (Some(_), Some(_), Some(_)) => Progress::Started(self.ride(currency)?),
        })
    }

    /// The operator who completed the ride, if one did.
    fn completion(&self) -> Option<Completion> {
        Some(Completion {
            operator: OperatorId::from(self.cancel_operator?),
            note: self.cancel_note.clone()?,
        })
    }

    fn cancelled_by(&self) -> Option<CancelledBy> {
        Some(match self.cancelled_by.as_deref()? {
            "RIDER_CHANGED_MIND" => CancelledBy::RiderChangedMind,
            "RIDER_WAITED_TOO_LONG" => CancelledBy::RiderWaitedTooLong,
            "PAYMENT_DECLINED" => CancelledBy::PaymentDeclined,
            "RIDER_BUSY" => CancelledBy::RiderBusy,
            "NOT_CALLED" => CancelledBy::NotCalled,
            "UNCONFIRMED" => CancelledBy::Unconfirmed,
            "NO_SHOW" => CancelledBy::NoShow,
            "OPERATOR" if self.replaced_by.is_some() => CancelledBy::Replaced {
                operator: OperatorId::from(self.cancel_operator?),
                replacement: TripId::from(self.replaced_by?),
            },
            "OPERATOR" => CancelledBy::Operator {
                operator: OperatorId::from(self.cancel_operator?),
                note: self.cancel_note.clone()?,
            },
            _ => return None,
        })
    }

    fn excluded(&self) -> Option<Vec<Exclusion>> {
        let columns = self
            .excluded_drivers
            .iter()
            .zip(&self.excluded_epochs)
            .zip(&self.excluded_reasons);
        columns
            .map(|((driver, offer_number), reason)| {
                Some(Exclusion {
                    driver: DriverId::from(*driver),
                    offer_number: *offer_number,
                    reason: ExclusionReason::parse(reason)?,
                })
            })
            .collect()
    }
}

/// The value of a JSON column. It is NULL for most trips.
fn unless_default<T: Clone + Default + PartialEq>(value: &T) -> Option<Json<T>> {
    (*value != T::default()).then(|| Json(value.clone()))
}

fn or_default<T: Clone + Default>(column: Option<&Json<T>>) -> T {
    column.map(|json| json.0.clone()).unwrap_or_default()
}

/// Who cancelled the trip, and the operator who ended it with their note.
fn end_columns(state: &State) -> (Option<&CancelledBy>, Option<(Uuid, String)>) {
    match state {
        State::Cancelled { cancellation, .. } => {
            let operator = cancellation
                .by
                .operator_and_note()
                .map(|(operator, note)| (operator.uuid(), note));
            (Some(&cancellation.by), operator)
        }
        State::Completed { completion, .. } => {
            let operator = completion.as_ref();
            (
                None,
                operator.map(|by| (by.operator.uuid(), by.note.clone())),
            )
        }
        State::Scheduled(_)
        | State::Requested
        | State::Offered(_)
        | State::EnRoute(_)
        | State::Arrived(_)
        | State::InProgress(_)
        | State::Expired { .. } => (None, None),
    }
}
