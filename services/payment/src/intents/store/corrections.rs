//! Corrects a trip that has ended. One transaction writes the correction, its transfers, its refund,
//! its event and the answer to the request.

mod rows;

use hexcab_bus::outbox;
use hexcab_types::{Money, OperatorId, RequestKey, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

pub(crate) use self::rows::fetch;
use super::{
    IntentStore, charges_and_refunds, intent_rows, intents, refunds_and_tips::begin_refund,
    refunds_and_tips::new_refund,
};
use crate::{
    database::{RequestError, StoreError, requests, submit},
    intents::{
        domain::{
            Charge, Ending, Intent, Method, Refund, State,
            correction::{self, Correction, Entered, EntryError, History, Settled},
            refund::{self, EarlierRefunds, RefundRefusal, RefundTerms},
            settlement::{EndingKind, TripNotice, TripProgress},
        },
        events::outgoing,
        journal,
    },
    on_account::hooks::{AccountRide, correct_account_ride, is_account_ride_final},
    refusal::RequestRefusal,
};

#[derive(Debug)]
pub(crate) struct CorrectionRequest {
    pub(crate) key: RequestKey,
    /// The trip as it was ordered.
    pub(crate) ordered: TripNotice,
    pub(crate) city: String,
    pub(crate) account_ride: Option<Box<AccountRide>>,
    /// The quoted fare and its shares, with the driver who is entered or recorded.
    pub(crate) quoted: Charge,
    pub(crate) entered: Entered,
    pub(crate) operator: OperatorId,
    pub(crate) note: String,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum CorrectionError {
    #[error("the entered values do not fit the trip")]
    Entry(EntryError),
    #[error(transparent)]
    Request(RequestError),
}

impl<E: Into<RequestError>> From<E> for CorrectionError {
    fn from(error: E) -> Self {
        Self::Request(error.into())
    }
}

impl hexcab_pg::PgFailure for CorrectionError {
    fn pg(&self) -> Option<&hexcab_pg::PgError> {
        match self {
            Self::Entry(_) => None,
            Self::Request(error) => error.pg(),
        }
    }
}

fn refused(refusal: RefundRefusal) -> CorrectionError {
    RequestRefusal::from(refusal).into()
}

impl IntentStore {
    /// A repeated request returns the correction of the first one. A refusal is not stored.
    pub(crate) async fn correct(
        &self,
        request: &CorrectionRequest,
    ) -> Result<Correction, CorrectionError> {
        let now = self.db.clock.now();
        let transaction = self
            .db
            .pg
            .idempotent("payment.correct", |mut tx| async move {
                let known = intents::lock_by_trip(&mut tx, request.ordered.trip).await?;
                if !requests::claim(&mut tx, &request.key, now).await? {
                    let created = requests::replay(&mut tx, &request.key).await??;
                    let intent = known.ok_or(RequestError::NoIntent)?;
                    let mut earlier = fetch(&mut tx, intent.id).await?.into_iter();
                    return Ok(earlier
                        .find(|it| created.contains(&it.id))
                        .ok_or(RequestError::NoIntent)?);
                }
                let correction = match known {
                    Some(intent) if !is_settled(&intent) => {
                        return Err(refused(RefundRefusal::Unsettled));
                    }
                    Some(intent)
                        if intent
                            .ending
                            .is_some_and(|ending| ending.charge.amount.minor > 0) =>
                    {
                        correct_charge(&mut tx, &intent, request, now).await?
                    }
                    // Only a free trip never gets an intent.
                    None if request.ordered.fare.minor > 0 => {
                        return Err(refused(RefundRefusal::Unsettled));
                    }
                    free => self.charge_anew(&mut tx, free, request, now).await?,
                };
                requests::store_created(&mut tx, &request.key, &[correction.id]).await?;
                Ok(correction)
            });
        transaction.await
    }

    /// A trip that ended without a charge gets a new intent, which is paid like that of any ride.
    async fn charge_anew(
        &self,
        conn: &mut PgConnection,
        free: Option<Intent>,
        request: &CorrectionRequest,
        now: Timestamp,
    ) -> Result<Correction, CorrectionError> {
        let CorrectionRequest {
            ordered,
            entered,
            quoted,
            ..
        } = request;
        let fare = entered.fare.unwrap_or(quoted.amount);
        let charge = correction::with_fare(quoted, fare).map_err(StoreError::from)?;
        let method = match entered.collected {
            Some(collected) if collected.minor > 0 && !ordered.method.is_in_car() => Method::Cash,
            Some(_) | None => ordered.method,
        };
        let method = entered
            .paid_with
            .filter(|_| ordered.method != Method::Account)
            .unwrap_or(method);
        let whole_minor = if method.is_in_car() { fare.minor } else { 0 };
        let collected_minor = entered
            .collected
            .map_or(whole_minor, |collected| collected.minor);
        let former = Settled::from(&charge).paid_in_car(method, whole_minor);
        if charge.driver.is_none() {
            return Err(CorrectionError::Entry(EntryError::NoDriver));
        }
        correction::check(&former, collected_minor, ordered.method)
            .map_err(CorrectionError::Entry)?;

        if let Some(free) = &free {
            intent_rows::supersede(conn, free.id).await?;
        }
        let notice = TripNotice {
            method,
            fare: quoted.amount,
            is_rider_absent: true,
            progress: TripProgress::Ended(Ending {
                charge,
                kind: EndingKind::Driven,
                at: now,
            }),
            event: free
                .and_then(|free| free.trip_event)
                .unwrap_or(ordered.event),
            ..*ordered
        };
        let trace = hexcab_telemetry::current_traceparent();
        let intent = self
            .open_settled(conn, &notice, trace.as_deref(), now)
            .await?;
        let intent = intent.ok_or(RequestError::NoIntent)?;
        let correction = new_correction(
            former,
            former.paid_in_car(method, collected_minor),
            request,
            now,
        );
        let owed_minor = whole_minor - collected_minor;
        save(
            conn,
            &intent,
            &correction,
            request.account_ride.as_deref(),
            &request.city,
            owed_minor,
        )
        .await?;
        Ok(correction)
    }
}

/// Whether the processor has answered everything that decides what the trip has paid.
fn is_settled(intent: &Intent) -> bool {
    let Some(ending) = intent.ending else {
        return false;
    };
    let charge_minor = ending.charge.amount.minor;
    match intent.state.taken() {
        Some(taken) => {
            taken.captured.minor + taken.remainder.minor + taken.owed.minor == charge_minor
        }
        None if matches!(intent.state, State::Declined { owed: None, .. }) => charge_minor == 0,
        None => intent.state.is_terminal(),
    }
}

async fn correct_charge(
    conn: &mut PgConnection,
    intent: &Intent,
    request: &CorrectionRequest,
    now: Timestamp,
) -> Result<Correction, CorrectionError> {
    let details = charges_and_refunds::fetch(conn, intent).await?;
    if details
        .refunds
        .iter()
        .any(|refund| refund.answer.is_outstanding())
    {
        return Err(refused(RefundRefusal::Unsettled));
    }
    if is_account_ride_final(conn, intent.trip).await? {
        return Err(refused(RefundRefusal::OnAccount));
    }
    let history = History {
        intent,
        refunds: &details.refunds,
        corrections: &fetch(conn, intent.id).await?,
    };
    let wanted = history
        .corrected(&request.entered, &request.quoted)
        .map_err(CorrectionError::Entry)?;
    let unpaid_minor = history.unpaid_minor(&wanted);

    let mut refunds: Vec<Refund> = Vec::new();
    if unpaid_minor < 0 {
        let terms = RefundTerms {
            amount: Some(Money::new(-unpaid_minor, intent.amount.currency)),
            // The correction itself changes the driver's share.
            clawback: false,
            earlier: EarlierRefunds::Added,
            // The rider sees the reason of a refund, and must not see the note.
            reason: "corrected fare".to_owned(),
            operator: request.operator,
        };
        let parts = refund::parts(intent, (&details).into(), &terms).map_err(refused)?;
        refunds.extend(
            parts
                .into_iter()
                .map(|part| new_refund(Uuid::now_v7().into(), part, &terms, now)),
        );
    }
    let former = history.settled();
    let refunded_minor = (-unpaid_minor).max(0);
    let charge = wanted.charge + refunded_minor;
    // Tax changes only with a document, so a cent of rounding stays as the refund leaves it.
    let tax = if charge == former.charge {
        former.tax
    } else {
        wanted.tax
            + refunds
                .iter()
                .map(|refund| refund.tax_part.minor)
                .sum::<i64>()
    };
    let correction = Correction {
        refunded_minor,
        ..new_correction(
            former,
            Settled {
                charge,
                tax,
                ..wanted
            },
            request,
            now,
        )
    };
    let account_ride = request
        .account_ride
        .as_deref()
        .filter(|_| intent.method == Method::Account);
    save(
        conn,
        intent,
        &correction,
        account_ride,
        &request.city,
        unpaid_minor.max(0),
    )
    .await?;
    let trace = hexcab_telemetry::current_traceparent();
    for refund in &refunds {
        begin_refund(conn, intent, refund, trace.as_deref()).await?;
    }
    Ok(correction)
}

fn new_correction(
    former: Settled,
    settled: Settled,
    request: &CorrectionRequest,
    now: Timestamp,
) -> Correction {
    Correction {
        id: Uuid::now_v7(),
        former,
        settled,
        refunded_minor: 0,
        operator: Some(request.operator),
        note: request.note.clone(),
        created_at: now,
    }
}

/// Records that a ride which has just been entered as paid in the car was paid only in part.
pub(super) async fn record_part_payment(
    conn: &mut PgConnection,
    intent: &Intent,
    collected: Money,
    city: &str,
    now: Timestamp,
) -> Result<(), StoreError> {
    let former = History {
        intent,
        refunds: &[],
        corrections: &[],
    }
    .settled();
    let correction = Correction {
        id: Uuid::now_v7(),
        former,
        settled: former.paid_in_car(intent.method, collected.minor),
        refunded_minor: 0,
        operator: None,
        note: String::new(),
        created_at: now,
    };
    save(
        conn,
        intent,
        &correction,
        None,
        city,
        former.charge - collected.minor,
    )
    .await
}

async fn save(
    conn: &mut PgConnection,
    intent: &Intent,
    correction: &Correction,
    account_ride: Option<&AccountRide>,
    city: &str,
    owed_minor: i64,
) -> Result<(), StoreError> {
    let at = correction.created_at;
    rows::insert(conn, intent.id, correction).await?;
    let customer = account_ride.map(|ride| ride.customer);
    if let Some(ride) = account_ride {
        let settled = &correction.settled;
        let money = |minor| Money::new(minor, intent.amount.currency);
        correct_account_ride(
            conn,
            ride,
            money(settled.charge),
            money(settled.tax),
            settled.driver,
        )
        .await?;
    }
    submit(
        conn,
        &journal::correction::corrected(intent, correction, customer, at),
    )
    .await?;
    outbox::append(
        conn,
        &outgoing::of_correction(intent, correction, city, owed_minor),
    )
    .await?;
    Ok(())
}
