//! The gRPC API for the members, desks and vouchers of customers.

use chrono::NaiveDate;
use hexcab_chassis::Clock;
use hexcab_phone::Phone;
use hexcab_proto::{
    convert::{FieldError, name, page, parsed, request_key, required},
    identity::v1::{self as pb, orderer_service_server::OrdererService},
};
use hexcab_types::{Email, RequestId, Timestamp, time::parse_date};
use tonic::{Request, Response, Status};
use uuid::Uuid;

use super::customers::read::{LABEL_MAX, LINE_MAX, limit, list, required_text, unique, within};
use crate::{
    customers::{
        domain::orderer::{
            Desk, Member, MemberId, OrdererLimits, Voucher, VoucherCode, desk_key, desk_key_hash,
        },
        store::CustomerStore,
    },
    database::Database,
    domain::hash_key::HashKey,
    fields::{optional, text},
    status::Failure,
};

/// Maximum number of members in a request.
const MEMBERS_AT_ONCE: usize = 1_000;
const VOUCHER_USES_MAX: i32 = 1_000_000;

/// Implements the gRPC service `OrdererService`. Removing or ending something twice has the effect
/// of once, so the ids of those requests are only checked.
#[derive(Clone)]
pub struct OrdererApi {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
    pub hash_key: HashKey,
}

impl OrdererApi {
    fn store(&self) -> CustomerStore {
        CustomerStore::new(self.store.clone())
    }
}

#[tonic::async_trait]
impl OrdererService for OrdererApi {
    async fn save_members(
        &self,
        request: Request<pb::SaveMembersRequest>,
    ) -> Result<Response<pb::SaveMembersResponse>, Status> {
        let request = request.get_ref();
        let key = request_key("SaveMembers", &request.request_id, request)?;
        let customer = name(&request.customer, "customer")?;
        let now = self.clock.now();
        let members = list(&request.members, "members", MEMBERS_AT_ONCE, |one| {
            member(one, now)
        })?;
        unique(
            members.iter().map(|one| &*one.contact),
            "members",
            "contact",
        )?;
        self.store()
            .save_members(&key, customer, &members, now)
            .await?;
        Ok(Response::new(pb::SaveMembersResponse {}))
    }

    async fn list_members(
        &self,
        request: Request<pb::ListMembersRequest>,
    ) -> Result<Response<pb::ListMembersResponse>, Status> {
        let request = request.get_ref();
        let customer = name(&request.customer, "customer")?;
        let page = page(request.page_size, &request.page_token)?;
        let (members, next) = self
            .store()
            .members(customer, &page)
            .await
            .map_err(Failure::from)?;
        Ok(Response::new(pb::ListMembersResponse {
            members: members.into_iter().map(Into::into).collect(),
            next_page_token: next.map_or_else(String::new, |token| token.to_string()),
        }))
    }

    async fn remove_member(
        &self,
        request: Request<pb::RemoveMemberRequest>,
    ) -> Result<Response<pb::RemoveMemberResponse>, Status> {
        let request = request.get_ref();
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let customer = name(&request.customer, "customer")?;
        let member = name(&request.member, "member")?;
        self.store()
            .remove_member(customer, member)
            .await
            .map_err(Failure::from)?;
        Ok(Response::new(pb::RemoveMemberResponse {}))
    }

    async fn create_desk(
        &self,
        request: Request<pb::CreateDeskRequest>,
    ) -> Result<Response<pb::CreateDeskResponse>, Status> {
        let request = request.get_ref();
        let key = request_key("CreateDesk", &request.request_id, request)?;
        let customer = name(&request.customer, "customer")?;
        let desk = required(request.desk.as_ref(), "desk")?;
        let new = Desk {
            id: Uuid::now_v7().into(),
            title: required_text(&desk.title, "title", LINE_MAX)?,
            limits: limits(&desk.cost_centre, desk.max_ride_minor)?,
            created_at: self.clock.now(),
        };
        let key_hash = desk_key_hash(&desk_key(new.id, &self.hash_key));
        let created = self
            .store()
            .create_desk(&key, customer, &new, key_hash)
            .await?;
        Ok(Response::new(pb::CreateDeskResponse {
            key: desk_key(created.id, &self.hash_key),
            desk: Some(created.into()),
        }))
    }

    async fn list_desks(
        &self,
        request: Request<pb::ListDesksRequest>,
    ) -> Result<Response<pb::ListDesksResponse>, Status> {
        let customer = name(&request.get_ref().customer, "customer")?;
        let desks = self.store().desks(customer).await.map_err(Failure::from)?;
        Ok(Response::new(pb::ListDesksResponse {
            desks: desks.into_iter().map(Into::into).collect(),
        }))
    }

    async fn remove_desk(
        &self,
        request: Request<pb::RemoveDeskRequest>,
    ) -> Result<Response<pb::RemoveDeskResponse>, Status> {
        let request = request.get_ref();
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let customer = name(&request.customer, "customer")?;
        let desk = name(&request.desk, "desk")?;
        self.store()
            .remove_desk(customer, desk)
            .await
            .map_err(Failure::from)?;
        Ok(Response::new(pb::RemoveDeskResponse {}))
    }

    async fn create_voucher(
        &self,
        request: Request<pb::CreateVoucherRequest>,
    ) -> Result<Response<pb::CreateVoucherResponse>, Status> {
        let request = request.get_ref();
        let key = request_key("CreateVoucher", &request.request_id, request)?;
        let customer = name(&request.customer, "customer")?;
        let new = voucher(
            required(request.voucher.as_ref(), "voucher")?,
            self.clock.now(),
        )?;
        let created = self.store().create_voucher(&key, customer, &new).await?;
        Ok(Response::new(pb::CreateVoucherResponse {
            voucher: Some(created.into()),
        }))
    }

    async fn list_vouchers(
        &self,
        request: Request<pb::ListVouchersRequest>,
    ) -> Result<Response<pb::ListVouchersResponse>, Status> {
        let request = request.get_ref();
        let customer = name(&request.customer, "customer")?;
        let page = page(request.page_size, &request.page_token)?;
        let (vouchers, next) = self
            .store()
            .vouchers(customer, &page)
            .await
            .map_err(Failure::from)?;
        Ok(Response::new(pb::ListVouchersResponse {
            vouchers: vouchers.into_iter().map(Into::into).collect(),
            next_page_token: next.map_or_else(String::new, |token| token.to_string()),
        }))
    }

    async fn end_voucher(
        &self,
        request: Request<pb::EndVoucherRequest>,
    ) -> Result<Response<pb::EndVoucherResponse>, Status> {
        let request = request.get_ref();
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let customer = name(&request.customer, "customer")?;
        let voucher = name(&request.voucher, "voucher")?;
        self.store()
            .end_voucher(customer, voucher, self.clock.now())
            .await?;
        Ok(Response::new(pb::EndVoucherResponse {}))
    }
}

fn limits(cost_centre: &str, max_ride_minor: i64) -> Result<OrdererLimits, FieldError> {
    let code = text(cost_centre, "cost_centre", LABEL_MAX)?;
    Ok(OrdererLimits {
        cost_centre: Some(code).filter(|code| !code.is_empty()),
        max_ride_minor: limit(max_ride_minor, "max_ride_minor")?,
    })
}

fn member(member: &pb::Member, now: Timestamp) -> Result<Member, FieldError> {
    let contact = if member.contact.contains('@') {
        parsed::<Email>(&member.contact, "contact")?
            .as_str()
            .to_owned()
    } else {
        parsed::<Phone>(&member.contact, "contact")?.to_string()
    };
    Ok(Member {
        id: MemberId(Uuid::now_v7()),
        contact,
        limits: limits(&member.cost_centre, member.max_ride_minor)?,
        orders_for_others: member.orders_for_others,
        created_at: now,
    })
}

fn voucher(voucher: &pb::Voucher, now: Timestamp) -> Result<Voucher, FieldError> {
    let max_uses = within(voucher.max_uses, 0..=VOUCHER_USES_MAX, "max_uses")?;
    let voucher = Voucher {
        id: Uuid::now_v7().into(),
        title: required_text(&voucher.title, "title", LINE_MAX)?,
        code: optional(&voucher.code, "code")?.unwrap_or_else(|| VoucherCode::new(rand::random())),
        limits: limits(&voucher.cost_centre, voucher.max_ride_minor)?,
        max_uses: Some(max_uses).filter(|uses| *uses > 0),
        budget_minor: limit(voucher.budget_minor, "budget_minor")?,
        first_date: date(&voucher.first_date, "first_date")?,
        last_date: date(&voucher.last_date, "last_date")?,
        created_at: now,
        ended_at: None,
    };
    if voucher.max_uses.is_none() && voucher.budget_minor.is_none() {
        let problem = "is required without a budget, because anybody who has the code can ride";
        return Err(FieldError::new("max_uses", problem));
    }
    if voucher.last_date.is_some() && voucher.last_date < voucher.first_date {
        return Err(FieldError::new(
            "last_date",
            "must not be before first_date",
        ));
    }
    Ok(voucher)
}

fn date(text: &str, field: &str) -> Result<Option<NaiveDate>, FieldError> {
    if text.is_empty() {
        return Ok(None);
    }
    parse_date(text)
        .map(Some)
        .ok_or_else(|| FieldError::new(field, "must be a date, such as 2026-05-30"))
}
