//! The members of customers: phone numbers and e-mail addresses of riders who may order.

use hexcab_pg::{PgError, Tx, push_page};
use hexcab_types::{Email, Page, PageToken, RequestKey, RiderId, Timestamp, id::CustomerId};
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::{
    CustomerStore,
    customers::{CustomerRow, LimitsRow, check_cost_centre, claim, customer, customer_columns},
};
use crate::customers::{
    domain::{
        customer::Customer,
        orderer::{MEMBERS_MAX, Member, MemberId},
    },
    status::CustomerFailure,
};

/// Maximum number of memberships that are listed for a rider.
const MEMBERSHIPS_MAX: i64 = 100;

macro_rules! columns {
    () => {
        "m.member_id, m.contact, m.cost_centre, m.max_ride_minor, m.orders_for_others, m.create_time"
    };
}

#[derive(sqlx::FromRow)]
struct MemberRow {
    member_id: Uuid,
    contact: String,
    #[sqlx(flatten)]
    limits: LimitsRow,
    orders_for_others: bool,
    create_time: Timestamp,
}

#[derive(sqlx::FromRow)]
struct MembershipRow {
    #[sqlx(flatten)]
    customer: CustomerRow,
    #[sqlx(flatten)]
    member: MemberRow,
}

impl From<MemberRow> for Member {
    fn from(row: MemberRow) -> Self {
        Self {
            id: MemberId(row.member_id),
            contact: row.contact,
            limits: row.limits.into(),
            orders_for_others: row.orders_for_others,
            created_at: row.create_time,
        }
    }
}

impl CustomerStore {
    /// Adds members, or replaces the rights of those with the same contact. No contact may be there
    /// twice.
    pub async fn save_members(
        &self,
        key: &RequestKey,
        id: CustomerId,
        members: &[Member],
        now: Timestamp,
    ) -> Result<(), CustomerFailure> {
        let save = |mut tx: Tx| async move {
            if !claim(&mut tx, key, now).await? {
                return Ok(());
            }
            let customer = customer(&mut *tx, id).await?;
            for (index, member) in members.iter().enumerate() {
                let field = format!("members[{index}].cost_centre");
                check_cost_centre(&customer, member.limits.cost_centre.as_deref(), &field)?;
            }
            upsert(&mut tx, id, members, now).await?;
            let count: i64 =
                sqlx::query_scalar("SELECT count(*) FROM customer_members WHERE customer_id = $1")
                    .bind(id.uuid())
                    .fetch_one(&mut *tx)
                    .await?;
            if count > MEMBERS_MAX {
                return Err(CustomerFailure::OrderersLimited);
            }
            Ok(())
        };
        self.db.pg.idempotent("identity.save_members", save).await
    }

    /// A page of the members of a customer, the newest first, and the token of the next page.
    pub async fn members(
        &self,
        customer: CustomerId,
        page: &Page,
    ) -> Result<(Vec<Member>, Option<PageToken>), PgError> {
        let mut query = QueryBuilder::<Postgres>::new(concat!(
            "SELECT ",
            columns!(),
            " FROM customer_members m WHERE customer_id = "
        ));
        query.push_bind(customer.uuid());
        push_page(&mut query, page, "create_time", "member_id");
        let mut rows: Vec<MemberRow> = query.build_query_as().fetch_all(self.db.pg.pool()).await?;
        let next = page.next_token(&mut rows, |last| PageToken {
            created_at: last.create_time,
            id: last.member_id,
        });
        Ok((rows.into_iter().map(Into::into).collect(), next))
    }

    pub async fn remove_member(
        &self,
        customer: CustomerId,
        member: MemberId,
    ) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.remove_member", || {
                sqlx::query(
                    "DELETE FROM customer_members WHERE member_id = $1 AND customer_id = $2",
                )
                .bind(member.0)
                .bind(customer.uuid())
            })
            .await?;
        Ok(())
    }

    /// The customers of which a rider is a member, or only one of them. A customer that lists both
    /// the phone number and the e-mail address is there twice, with the number first.
    pub async fn memberships(
        &self,
        rider: RiderId,
        email: Option<&Email>,
        only: Option<CustomerId>,
    ) -> Result<Vec<(Customer, Member)>, PgError> {
        self.memberships_of(Some(rider), email.map(Email::as_str), only)
            .await
    }

    /// The memberships of a number that has no account.
    pub async fn memberships_of_phone(
        &self,
        phone: &str,
    ) -> Result<Vec<(Customer, Member)>, PgError> {
        self.memberships_of(None, Some(phone), None).await
    }

    async fn memberships_of(
        &self,
        rider: Option<RiderId>,
        contact: Option<&str>,
        only: Option<CustomerId>,
    ) -> Result<Vec<(Customer, Member)>, PgError> {
        // An operator of a partner fleet can give an account any free number without its code. Such
        // a number does not prove that the rider is the member.
        let rows: Vec<MembershipRow> = sqlx::query_as(concat!(
            "SELECT ", columns!(), ", ",
            customer_columns!(),
            " FROM customer_members m JOIN customers c USING (customer_id) \
             WHERE m.contact IN ($2, (SELECT phone FROM accounts WHERE account_id = $1 AND role = 'RIDER' AND fleet_phone_time IS NULL)) \
             AND customer_id = coalesce($3, customer_id) AND NOT EXISTS (SELECT FROM paused_access WHERE id = customer_id) \
             ORDER BY c.number, m.contact LIKE '%@%' LIMIT $4"
        ))
        .bind(rider.map(RiderId::uuid))
        .bind(contact)
        .bind(only.map(CustomerId::uuid))
        .bind(MEMBERSHIPS_MAX)
        .fetch_all(self.db.pg.pool())
        .await?;
        rows.into_iter()
            .map(|row| Ok((row.customer.try_into()?, row.member.into())))
            .collect()
    }
}

async fn upsert(
    connection: &mut PgConnection,
    customer: CustomerId,
    members: &[Member],
    now: Timestamp,
) -> Result<(), PgError> {
    fn column<'a, T>(members: &'a [Member], value: impl Fn(&'a Member) -> T) -> Vec<T> {
        members.iter().map(value).collect()
    }
    sqlx::query(
        "INSERT INTO customer_members (customer_id, create_time, member_id, contact, cost_centre, max_ride_minor, orders_for_others) \
         SELECT $1, $2, * FROM unnest($3::uuid[], $4::text[], $5::text[], $6::bigint[], $7::boolean[]) \
         ON CONFLICT ON CONSTRAINT customer_members_contact_once DO UPDATE SET cost_centre = excluded.cost_centre, \
         max_ride_minor = excluded.max_ride_minor, orders_for_others = excluded.orders_for_others",
    )
    .bind(customer.uuid())
    .bind(now)
    .bind(column(members, |member| member.id.0))
    .bind(column(members, |member| member.contact.as_str()))
    .bind(column(members, |member| member.limits.cost_centre.as_deref()))
    .bind(column(members, |member| member.limits.max_ride_minor))
    .bind(column(members, |member| member.orders_for_others))
    .execute(connection)
    .await?;
    Ok(())
}

/// Deletes the members with the phone number of a rider who loses it. Otherwise the next owner of
/// the number could order at the customers' cost.
pub(crate) const DELETE_OF_ACCOUNT: &str = "DELETE FROM customer_members \
     WHERE contact = (SELECT phone FROM accounts WHERE account_id = $1 AND role = 'RIDER' AND fleet_phone_time IS NULL)";

/// Deletes the members with these addresses, of all customers.
pub(crate) async fn delete_by_email(
    connection: &mut PgConnection,
    emails: &[Email],
) -> Result<(), PgError> {
    let contacts: Vec<&str> = emails.iter().map(Email::as_str).collect();
    sqlx::query("DELETE FROM customer_members WHERE contact = ANY ($1)")
        .bind(contacts)
        .execute(connection)
        .await?;
    Ok(())
}
