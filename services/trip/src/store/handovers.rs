//! Trips that fleets offer to each other. An acceptance is one SERIALIZABLE transaction with the
//! change of the trip, so that a trip that got a driver in the meantime is not handed over.

use std::sync::Arc;

use hexcab_pg::{PgError, push_page};
use hexcab_types::{
    BasisPoints, Page, PageToken, Timestamp, TripId,
    id::{FleetId, HandoverId},
};
use sqlx::{FromRow, PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::{
    ExecuteError, TripStore, fetch,
    row::{TripRow, columns},
};
use crate::domain::{Acceptor, Command, Refusal, Submission, Trip, reassignment::handover};

/// Who makes or gets an offer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fleets {
    /// Every fleet and the house.
    All,
    House,
    One(FleetId),
}

impl Fleets {
    fn new(fleet: Option<FleetId>) -> Self {
        fleet.map_or(Self::House, Self::One)
    }

    fn fleet(&self) -> Option<&FleetId> {
        match self {
            Self::All | Self::House => None,
            Self::One(fleet) => Some(fleet),
        }
    }
}

hexcab_types::text_enum! {
    pub enum HandoverState {
        /// It can be accepted.
        Open = "OPEN",
        /// The trip was handed over.
        Accepted = "ACCEPTED",
        /// It was withdrawn, declined or replaced, or the trip got a driver or ended.
        Ended = "ENDED",
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewHandover {
    /// Its id, which is the id of the request.
    pub id: HandoverId,
    pub trip: TripId,
    /// Who can accept it.
    pub to: Fleets,
    /// What they owe for it.
    pub commission: BasisPoints,
}

/// An offer of a trip to other fleets.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Handover {
    pub id: HandoverId,
    /// The fleet that offers the trip; `None` for the house.
    pub from: Option<FleetId>,
    /// Who can accept it, or has.
    pub to: Fleets,
    /// The part of the charge that the fleet that accepts owes.
    pub commission: BasisPoints,
    pub state: HandoverState,
    /// When it was made.
    pub offered_at: Timestamp,
    /// When it was accepted.
    pub handed_at: Option<Timestamp>,
    /// The trip as it is now.
    pub trip: Trip,
}

impl Handover {
    /// Whether this request made the offer. An offer to all names the fleet that has accepted it.
    fn is_made_by(&self, new: &NewHandover) -> bool {
        let is_accepted = self.state == HandoverState::Accepted;
        let is_to_same = self.to == new.to || (is_accepted && new.to == Fleets::All);
        is_to_same && (self.trip.id, self.commission) == (new.trip, new.commission)
    }

    /// Whether it can be accepted by, or was handed to, this fleet.
    fn is_for(&self, fleet: Option<&FleetId>) -> bool {
        match &self.to {
            Fleets::All => self.from.as_ref() != fleet,
            Fleets::House => fleet.is_none(),
            Fleets::One(one) => Some(one) == fleet,
        }
    }
}

/// Selects offers, the newest first.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HandoverFilter {
    /// Only offers that this fleet made or got.
    pub fleets: Fleets,
    /// Only offers of this trip.
    pub trip: Option<TripId>,
    /// Only in one of these states; all if empty.
    pub states: Vec<&'static str>,
    /// Only offers made at this time or later.
    pub from: Option<Timestamp>,
    /// Only offers made before this time.
    pub until: Option<Timestamp>,
    pub page: Page,
}

/// Why an offer cannot be accepted or ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum HandoverRefusal {
    #[error("there is no such offer for this fleet; GET /v1/operator/handovers lists them")]
    Unknown,
    #[error("the offer has ended; another fleet was faster, or it was withdrawn")]
    Ended,
    /// It was accepted before it could be withdrawn or declined.
    #[error(
        "the ride is already handed over, so the offer cannot end; the other fleet can hand it back"
    )]
    Accepted,
    /// All fleets got it, so none can decline it for the others.
    #[error("all fleets got this offer, so it can only be withdrawn by the one that made it")]
    ToAll,
}

/// The state of an offer: it ends by itself when the trip gets a driver, also one who promises it,
/// or ends.
const STATE: &str = "CASE WHEN h.state = 'OPEN' AND (t.state NOT IN ('SCHEDULED', 'REQUESTED', 'OFFERED') \
                                           OR t.promised_driver IS NOT NULL) THEN 'ENDED' ELSE h.state END";

/// An offer with its trip. The names of the columns differ from those of the trip.
#[derive(FromRow)]
struct Row {
    handover: Uuid,
    from_fleet: Option<String>,
    to_all: bool,
    to_fleet: Option<String>,
    commission_bp: i32,
    handover_state: String,
    offered_at: Timestamp,
    handed_at: Option<Timestamp>,
    #[sqlx(flatten)]
    trip: TripRow,
}

impl Row {
    fn read(self) -> Result<Handover, ExecuteError> {
        let unreadable = || ExecuteError::Unreadable(format!("the hand-over {}", self.handover));
        let fleet = |text: Option<String>| text.map(FleetId::new).transpose();
        let to = fleet(self.to_fleet).map_err(|_| unreadable())?;
        Ok(Handover {
            id: self.handover.into(),
            from: fleet(self.from_fleet).map_err(|_| unreadable())?,
            to: if self.to_all {
                Fleets::All
            } else {
                Fleets::new(to)
            },
            commission: u32::try_from(self.commission_bp)
                .map(BasisPoints)
                .map_err(|_| unreadable())?,
            state: HandoverState::parse(&self.handover_state).ok_or_else(unreadable)?,
            offered_at: self.offered_at,
            handed_at: self.handed_at,
            trip: self.trip.trip()?,
        })
    }
}

fn select() -> QueryBuilder<Postgres> {
    let mut query = QueryBuilder::new(
        "SELECT h.id AS handover, h.from_fleet, h.to_all, h.to_fleet, h.commission_bp, h.offered_at, h.handed_at, ",
    );
    query.push(STATE).push(" AS handover_state, ");
    query.push(concat!(
        columns!(),
        " FROM handovers h JOIN trips t ON t.id = h.trip WHERE true"
    ));
    query
}

async fn read(
    connection: &mut PgConnection,
    id: HandoverId,
) -> Result<Option<Handover>, ExecuteError> {
    let mut query = select();
    query.push(" AND h.id = ").push_bind(id.uuid());
    let row: Option<Row> = query.build_query_as().fetch_optional(connection).await?;
    row.map(Row::read).transpose()
}

impl TripStore {
    /// Offers a trip to other fleets. An earlier open offer of the trip ends. A repeated request
    /// returns the same offer.
    pub async fn offer_handover(&self, new: &NewHandover) -> Result<Handover, ExecuteError> {
        self.pg
            .idempotent("trip.offer_handover", |mut tx| async move {
                if let Some(offered) = read(&mut tx, new.id).await? {
                    return if offered.is_made_by(new) {
                        Ok(offered)
                    } else {
                        Err(PgError::RequestIdReused.into())
                    };
                }
                let trip = fetch::fetch(&mut tx, new.trip).await?.ok_or(ExecuteError::NoSuchTrip)?;
                handover::check_offer(&trip)?;
                if new.to != Fleets::All && new.to.fleet() == trip.fleet.as_ref() {
                    return Err(Refusal::SameFleet.into());
                }
                sqlx::query("UPDATE handovers SET state = 'ENDED' WHERE trip = $1 AND state = 'OPEN'")
                    .bind(new.trip.uuid())
                    .execute(&mut *tx)
                    .await?;
                sqlx::query(
                    "INSERT INTO handovers (id, trip, from_fleet, to_all, to_fleet, commission_bp, state, offered_at) \
                     VALUES ($1, $2, $3, $4, $5, $6, 'OPEN', $7)",
                )
                .bind(new.id.uuid())
                .bind(new.trip.uuid())
                .bind(trip.fleet.as_ref().map(FleetId::as_str))
                .bind(new.to == Fleets::All)
                .bind(new.to.fleet().map(FleetId::as_str))
                .bind(new.commission.0.cast_signed())
                .bind(self.clock.now())
                .execute(&mut *tx)
                .await?;
                read(&mut tx, new.id).await?.ok_or(ExecuteError::NoSuchTrip)
            })
            .await
    }

    /// Accepts an offer for a fleet, or for the house: only its cars serve the trip from now on.
    /// Accepting it again changes nothing.
    pub async fn accept_handover(
        &self,
        id: HandoverId,
        fleet: Option<&FleetId>,
    ) -> Result<Result<Handover, HandoverRefusal>, ExecuteError> {
        let accepted = self.pg.idempotent("trip.accept_handover", |mut tx| async move {
            let Some(offered) = read(&mut tx, id).await?.filter(|offered| offered.is_for(fleet)) else {
                return Ok((Err(HandoverRefusal::Unknown), None));
            };
            match offered.state {
                HandoverState::Open => {}
                // `is_for` has passed, so this fleet has accepted it: the request is a repetition.
                HandoverState::Accepted => return Ok((Ok(offered), None)),
                HandoverState::Ended => return Ok((Err(HandoverRefusal::Ended), None)),
            }
            let now = self.clock.now();
            let command = Command::HandOver(Acceptor {
                handover: id,
                fleet: fleet.cloned(),
                commission: offered.commission,
            });
            let written = self.apply_command(&mut tx, offered.trip, Submission::from(&command), now, None).await??;
            sqlx::query(
                "UPDATE handovers SET state = 'ACCEPTED', to_all = false, to_fleet = $2, handed_at = $3 WHERE id = $1",
            )
            .bind(id.uuid())
            .bind(fleet.map(FleetId::as_str))
            .bind(now)
            .execute(&mut *tx)
            .await?;
            let accepted = read(&mut tx, id).await?.ok_or(ExecuteError::NoSuchTrip)?;
            Ok::<_, ExecuteError>((Ok(accepted), Some(written)))
        });
        let (accepted, written) = accepted.await?;
        // Outside of the transaction, which can run several times and must not change the cache.
        if let Some((trip, location)) = written {
            self.after_commit(&Arc::clone(&trip), Some(location));
        }
        Ok(accepted)
    }

    /// Ends an offer: the fleet that made it withdraws it, or the one that got it declines it. One
    /// that has ended stays so.
    pub async fn end_handover(
        &self,
        id: HandoverId,
        by: &Fleets,
    ) -> Result<Result<(), HandoverRefusal>, ExecuteError> {
        self.pg
            .idempotent("trip.end_handover", |mut tx| async move {
                let Some(offered) = read(&mut tx, id).await? else {
                    return Ok(Err(HandoverRefusal::Unknown));
                };
                let withdraws = *by == Fleets::All || by.fleet() == offered.from.as_ref();
                if !withdraws {
                    match &offered.to {
                        Fleets::All => return Ok(Err(HandoverRefusal::ToAll)),
                        to if to != by => return Ok(Err(HandoverRefusal::Unknown)),
                        Fleets::House | Fleets::One(_) => {}
                    }
                }
                if offered.state == HandoverState::Accepted {
                    return Ok(Err(HandoverRefusal::Accepted));
                }
                sqlx::query(
                    "UPDATE handovers SET state = 'ENDED' WHERE id = $1 AND state = 'OPEN'",
                )
                .bind(id.uuid())
                .execute(&mut *tx)
                .await?;
                Ok(Ok(()))
            })
            .await
    }

    /// Reads a page of offers, the newest first, and the token of the next page.
    pub async fn handovers(
        &self,
        filter: &HandoverFilter,
    ) -> Result<(Vec<Handover>, Option<PageToken>), ExecuteError> {
        let mut query = select();
        if filter.fleets != Fleets::All {
            let fleet = filter.fleets.fleet().map(FleetId::as_str);
            query
                .push(" AND (h.from_fleet IS NOT DISTINCT FROM ")
                .push_bind(fleet);
            query
                .push(" OR (NOT h.to_all AND h.to_fleet IS NOT DISTINCT FROM ")
                .push_bind(fleet);
            query
                .push(") OR (h.to_all AND ")
                .push(STATE)
                .push(" = 'OPEN'))");
        }
        if let Some(trip) = filter.trip {
            query.push(" AND h.trip = ").push_bind(trip.uuid());
        }
        if !filter.states.is_empty() {
            query.push(" AND ").push(STATE).push(" = ANY (");
            query.push_bind(&filter.states).push(")");
        }
        if let Some(from) = filter.from {
            query.push(" AND h.offered_at >= ").push_bind(from);
        }
        if let Some(until) = filter.until {
            query.push(" AND h.offered_at < ").push_bind(until);
        }
        push_page(&mut query, &filter.page, "h.offered_at", "h.id");
        let rows: Vec<Row> = query.build_query_as().fetch_all(self.pg.pool()).await?;
        let mut handovers = rows
            .into_iter()
            .map(Row::read)
            .collect::<Result<Vec<_>, _>>()?;
        let next = filter.page.next_token(&mut handovers, |last| PageToken {
            created_at: last.offered_at,
            id: last.id.uuid(),
        });
        Ok((handovers, next))
    }
}
