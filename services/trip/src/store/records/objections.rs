//! Stores objections to what trips cost or paid, and how operators decided. An objection changes
//! nothing about the trip, so it is no event.

use hexcab_pg::{named, push_page};
use hexcab_proto::erased::ErasedPerson;
use hexcab_types::{
    CityId, Currency, Money, ObjectionId, OperatorId, Page, PageToken, RequestId, Timestamp, TripId,
};
use sqlx::{FromRow, Postgres, QueryBuilder, types::Json};
use uuid::Uuid;

use crate::{
    domain::records::objection::{Claim, Objector},
    store::{ExecuteError, TripStore},
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Objection {
    /// Its id, which is the id of the request.
    pub id: ObjectionId,
    pub trip: TripId,
    pub city: CityId,
    pub by: Objector,
    pub text: String,
    /// What the rider paid, or the driver got.
    pub charge: Money,
    /// When it was made, by the city's clock.
    pub created_at: Timestamp,
    /// The decision of an operator; `None` while there is none.
    pub decision: Option<Decision>,
    /// The decision whose money moves now; only before there is a decision.
    pub claim: Option<Box<Claim>>,
}

/// How an operator decided.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Decision {
    pub operator: OperatorId,
    pub answer: String,
    /// What the person gets; `None` if the objection is rejected.
    pub amount: Option<Money>,
    /// When it was decided, by the city's clock.
    pub at: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ObjectionState {
    /// No operator has decided.
    Open,
    /// The person gets an amount.
    Accepted,
    Rejected,
}

/// Selects objections, the newest first.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ObjectionFilter {
    /// Only in this city.
    pub city: Option<CityId>,
    /// Only of this person.
    pub by: Option<Objector>,
    /// Only to this trip.
    pub trip: Option<TripId>,
    /// Only in this state.
    pub state: Option<ObjectionState>,
    pub page: Page,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Objected {
    /// The objection is saved, now or by the same request earlier.
    Saved(Box<Objection>),
    /// The person has objected to this trip before.
    Before,
}

/// The result of a decision or its claim.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decided {
    /// The decision is saved, now or earlier.
    Saved(Box<Objection>),
    /// Another decision was made before.
    Otherwise,
    /// The money of another decision moves now, or was to move when the gateway failed.
    Claimed,
    /// There is no such objection.
    Unknown,
}

#[derive(FromRow)]
struct Row {
    id: Uuid,
    trip: Uuid,
    city: String,
    by_driver: bool,
    person: Uuid,
    reason: String,
    currency: String,
    charge_minor: i64,
    created_at: Timestamp,
    operator: Option<Uuid>,
    answer: Option<String>,
    amount_minor: Option<i64>,
    decided_at: Option<Timestamp>,
    claim: Option<Json<Claim>>,
}

const COLUMNS: &str = "id, trip, city, by_driver, person, reason, currency, charge_minor, created_at, operator, answer, amount_minor, decided_at, claim";

impl Row {
    fn read(self) -> Result<Objection, ExecuteError> {
        let unreadable = || ExecuteError::Unreadable(format!("the objection {}", self.id));
        let currency: Currency = self.currency.parse().map_err(|_| unreadable())?;
        let decided = self.operator.zip(self.answer.clone()).zip(self.decided_at);
        Ok(Objection {
            id: self.id.into(),
            trip: self.trip.into(),
            city: CityId::new(self.city.as_str()).map_err(|_| unreadable())?,
            by: if self.by_driver {
                Objector::Driver(self.person.into())
            } else {
                Objector::Rider(self.person.into())
            },
            text: self.reason.clone(),
            charge: Money::new(self.charge_minor, currency),
            created_at: self.created_at,
            decision: decided.map(|((operator, answer), at)| Decision {
                operator: operator.into(),
                answer,
                amount: self.amount_minor.map(|minor| Money::new(minor, currency)),
                at,
            }),
            claim: self.claim.map(|claim| Box::new(claim.0)),
        })
    }
}

const fn person(by: Objector) -> (bool, Uuid) {
    match by {
        Objector::Rider(rider) => (false, rider.uuid()),
        Objector::Driver(driver) => (true, driver.uuid()),
    }
}

impl TripStore {
    /// Saves an objection. Each person can object to a trip once. A repeated request finds its own
    /// objection.
    pub async fn object(&self, new: &Objection) -> Result<Objected, ExecuteError> {
        let (by_driver, person) = person(new.by);
        named!(
            query,
            "INSERT INTO trip_objections (id, trip, city, by_driver, person, reason,
                 currency, charge_minor, created_at)
             VALUES ($id, $trip, $city, $by_driver, $person, $reason,
                 $currency, $charge_minor, $created_at)
             ON CONFLICT DO NOTHING",
            id = new.id.uuid(),
            trip = new.trip.uuid(),
            city = new.city.as_str(),
            by_driver,
            person,
            reason = &new.text,
            currency = new.charge.currency.code(),
            charge_minor = new.charge.minor,
            created_at = new.created_at,
        )
        .execute(self.pg.pool())
        .await?;
        let saved = self.objection(new.id).await?;
        // An id that belongs to another objection is no repetition.
        let saved = saved.filter(|saved| (saved.trip, saved.by) == (new.trip, new.by));
        Ok(saved.map_or(Objected::Before, |saved| Objected::Saved(Box::new(saved))))
    }

    pub async fn objection(&self, id: ObjectionId) -> Result<Option<Objection>, ExecuteError> {
        let mut query = QueryBuilder::<Postgres>::new("SELECT ");
        query
            .push(COLUMNS)
            .push(" FROM trip_objections WHERE id = ");
        query.push_bind(id.uuid());
        let row: Option<Row> = query
            .build_query_as()
            .fetch_optional(self.pg.pool())
            .await?;
        row.map(Row::read).transpose()
    }

    /// The claimed objections, and those that were decided since this time.
    pub(crate) async fn recent_decisions(
        &self,
        since: Timestamp,
    ) -> Result<Vec<Objection>, ExecuteError> {
        let sql = format!(
            "SELECT {COLUMNS} FROM trip_objections WHERE (decided_at IS NULL AND claim IS NOT NULL) OR decided_at >= $1
             ORDER BY decided_at DESC LIMIT 1000"
        );
        let rows: Vec<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
            .bind(since)
            .fetch_all(self.pg.pool())
            .await?;
        rows.into_iter().map(Row::read).collect()
    }

    /// Reads a page of objections, the newest first, and the token of the next page.
    pub async fn objections(
        &self,
        filter: &ObjectionFilter,
    ) -> Result<(Vec<Objection>, Option<PageToken>), ExecuteError> {
        let rows: Vec<Row> = select(filter)
            .build_query_as()
            .fetch_all(self.pg.pool())
            .await?;
        let mut found = rows
            .into_iter()
            .map(Row::read)
            .collect::<Result<Vec<_>, _>>()?;
        let next = filter.page.next_token(&mut found, |last| PageToken {
            created_at: last.created_at,
            id: last.id.uuid(),
        });
        Ok((found, next))
    }

    /// Claims an open objection for a decision, whose money moves next. Of several operators who do
    /// this at the same moment, one gets it. The same decision finds the claim, or the recorded
    /// decision.
    pub async fn claim_objection(
        &self,
        id: ObjectionId,
        claim: &Claim,
    ) -> Result<Decided, ExecuteError> {
        let sql = "UPDATE trip_objections SET claim = $2 WHERE id = $1 AND claim IS NULL AND decided_at IS NULL";
        sqlx::query(sql)
            .bind(id.uuid())
            .bind(Json(claim))
            .execute(self.pg.pool())
            .await?;
        // The update may have changed nothing. The stored row shows whether this claim, an equal
        // one or another one has won.
        let Some(saved) = self.objection(id).await? else {
            return Ok(Decided::Unknown);
        };
        Ok(match (&saved.decision, &saved.claim) {
            (Some(made), _)
                if (&made.answer, made.amount) == (&claim.answer, Some(claim.amount)) =>
            {
                Decided::Saved(Box::new(saved))
            }
            (Some(_), _) => Decided::Otherwise,
            (None, Some(held)) if held.is_same_decision(claim) => Decided::Saved(Box::new(saved)),
            (None, _) => Decided::Claimed,
        })
    }

    /// Ends a claim whose money was refused. Nothing changes if it has ended.
    pub async fn release_objection(
        &self,
        id: ObjectionId,
        claim: RequestId,
    ) -> Result<(), ExecuteError> {
        let sql = "UPDATE trip_objections SET claim = NULL WHERE id = $1 AND claim ->> 'id' = $2";
        sqlx::query(sql)
            .bind(id.uuid())
            .bind(claim.to_string())
            .execute(self.pg.pool())
            .await?;
        Ok(())
    }

    /// Saves the decision of an operator, if there is none, and no claim for another one. The same
    /// decision can be repeated.
    pub async fn decide_objection(
        &self,
        id: ObjectionId,
        decision: &Decision,
    ) -> Result<Decided, ExecuteError> {
        sqlx::query(
            "UPDATE trip_objections SET operator = $2, answer = $3, amount_minor = $4, decided_at = $5, claim = NULL
             WHERE id = $1 AND decided_at IS NULL
               AND (claim IS NULL OR ((claim -> 'amount' ->> 'minor')::bigint = $4 AND claim ->> 'answer' IN ($3, '')))",
        )
        .bind(id.uuid())
        .bind(decision.operator.uuid())
        .bind(&decision.answer)
        .bind(decision.amount.map(|amount| amount.minor))
        .bind(decision.at)
        .execute(self.pg.pool())
        .await?;
        let Some(saved) = self.objection(id).await? else {
            return Ok(Decided::Unknown);
        };
        let is_same = saved.decision.as_ref().is_some_and(|made| {
            (made.operator, &made.answer, made.amount)
                == (decision.operator, &decision.answer, decision.amount)
        });
        Ok(if is_same {
            Decided::Saved(Box::new(saved))
        } else if saved.decision.is_none() {
            Decided::Claimed
        } else {
            Decided::Otherwise
        })
    }

    /// Removes what a person wrote and was answered.
    pub async fn erase_objections(&self, erased: ErasedPerson) -> Result<(), ExecuteError> {
        let (by_driver, person) = person(match erased {
            ErasedPerson::Rider(rider) => Objector::Rider(rider),
            ErasedPerson::Driver(driver) => Objector::Driver(driver),
        });
        sqlx::query(
            "UPDATE trip_objections SET reason = '', answer = CASE WHEN answer IS NOT NULL THEN '' END,
                                        claim = claim || '{\"answer\": \"\"}'
             WHERE person = $1 AND by_driver = $2",
        )
        .bind(person)
        .bind(by_driver)
        .execute(self.pg.pool())
        .await?;
        Ok(())
    }
}

fn select(filter: &ObjectionFilter) -> QueryBuilder<Postgres> {
    let mut query = QueryBuilder::<Postgres>::new("SELECT ");
    query.push(COLUMNS).push(" FROM trip_objections WHERE true");
    if let Some(city) = &filter.city {
        query
            .push(" AND city = ")
            .push_bind(city.as_str().to_owned());
    }
    if let Some((by_driver, person)) = filter.by.map(person) {
        query.push(" AND person = ").push_bind(person);
        query.push(" AND by_driver = ").push_bind(by_driver);
    }
    if let Some(trip) = filter.trip {
        query.push(" AND trip = ").push_bind(trip.uuid());
    }
    query.push(match filter.state {
        None => "",
        Some(ObjectionState::Open) => " AND decided_at IS NULL",
        Some(ObjectionState::Accepted) => " AND amount_minor IS NOT NULL",
        Some(ObjectionState::Rejected) => " AND decided_at IS NOT NULL AND amount_minor IS NULL",
    });
    push_page(&mut query, &filter.page, "created_at", "id");
    query
}
