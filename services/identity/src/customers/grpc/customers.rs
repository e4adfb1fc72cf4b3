//! The gRPC API for customers, and for orders at their cost.

pub(super) mod read;
mod write;

use chrono::NaiveDateTime;
use hexcab_chassis::Clock;
use hexcab_proto::{
    common::v1 as common,
    convert::{FieldError, name, optional_name, page, parsed, point, request_key, required},
    identity::v1::{self as pb, customer_service_server::CustomerService},
};
use hexcab_types::{
    ApiKeyId, Billing, BillingField, Email,
    id::{CustomerId, DeskId},
};
use tonic::{Request, Response, Status};

use self::read::{AMOUNTS, FIELDS_MAX, LABEL_MAX, LINE_MAX};
use crate::{
    customers::{
        domain::{
            order::{InvoiceDetails, Order, Orderer, Payer},
            orderer::desk_key_hash,
        },
        status::CustomerFailure,
        store::{CustomerStore, customers::CustomerFilter},
    },
    database::Database,
    fields::{optional, text},
    operators::hooks::may_key_bill,
    status::Failure,
};

/// Maximum number of customers in an import.
const IMPORT_MAX: usize = 500;
/// Maximum number of customers in a page. Each can have 200 cost centres.
const PAGE_MAX: u32 = 100;

/// Implements the gRPC service `CustomerService`.
#[derive(Clone)]
pub struct CustomerApi {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
}

impl CustomerApi {
    fn store(&self) -> CustomerStore {
        CustomerStore::new(self.store.clone())
    }

    async fn payer(&self, orderer: Option<&pb::Orderer>) -> Result<Payer, CustomerFailure> {
        let orderer = required(orderer, "orderer")?;
        let named: Option<CustomerId> = optional_name(&orderer.customer, "customer")?;
        let key: Option<ApiKeyId> = optional_name(&orderer.key, "key")?;
        let is_named = |id: &CustomerId| named.is_none_or(|named| named == *id);
        let (id, orderer) = if !orderer.desk_key.is_empty() {
            let found = self
                .store()
                .find_desk(desk_key_hash(&orderer.desk_key))
                .await?;
            let (id, desk) = found
                .filter(|(id, _)| is_named(id))
                .ok_or(CustomerFailure::DeskNotFound)?;
            (id, Orderer::Desk(desk))
        } else if let Some(wanted) = optional_name::<DeskId>(&orderer.desk, "desk")? {
            let id = required(named, "customer")?;
            let desks = self.store().desks(id).await?;
            let desk = desks.into_iter().find(|desk| desk.id == wanted);
            (
                id,
                Orderer::Desk(desk.ok_or(CustomerFailure::DeskNotFound)?),
            )
        } else if !orderer.voucher_code.is_empty() {
            let code = orderer
                .voucher_code
                .parse()
                .map_err(|_| CustomerFailure::VoucherNotFound)?;
            let found = self.store().find_voucher(&code).await?;
            let (id, voucher) = found
                .filter(|(id, _)| is_named(id))
                .ok_or(CustomerFailure::VoucherNotFound)?;
            (id, Orderer::Voucher(voucher))
        } else if let Some(wanted) = optional_name(&orderer.voucher, "voucher")? {
            let id = required(named, "customer")?;
            let found = self.store().active_voucher(id, wanted).await?;
            let voucher = found.ok_or(CustomerFailure::VoucherNotFound)?;
            (id, Orderer::Voucher(voucher))
        } else if orderer.is_operator || key.is_some() {
            (required(named, "customer")?, Orderer::Operator)
        } else {
            return self
                .payer_of_member(orderer, required(named, "customer")?)
                .await;
        };
        // Before the customer is read, so that the key does not learn which ones exist.
        if let Some(key) = key
            && !may_key_bill(self.store.pg.pool(), key, id).await?
        {
            return Err(CustomerFailure::NotNamedByKey);
        }
        let customer = self.store().customer(id).await?;
        Ok(Payer { customer, orderer })
    }

    async fn payer_of_member(
        &self,
        orderer: &pb::Orderer,
        id: CustomerId,
    ) -> Result<Payer, CustomerFailure> {
        let rider = name(&orderer.rider, "rider")?;
        let email = optional::<Email>(&orderer.confirmed_email, "confirmed_email")?;
        let found = self
            .store()
            .memberships(rider, email.as_ref(), Some(id))
            .await?;
        let (customer, member) = found.into_iter().next().ok_or(CustomerFailure::NotFound)?;
        let orderer = Orderer::Member(member);
        Ok(Payer { customer, orderer })
    }
}

#[tonic::async_trait]
impl CustomerService for CustomerApi {
    async fn save_customer(
        &self,
        request: Request<pb::SaveCustomerRequest>,
    ) -> Result<Response<pb::SaveCustomerResponse>, Status> {
        let request = request.get_ref();
        let key = request_key("SaveCustomer", &request.request_id, request)?;
        let change = read::customer(required(request.customer.as_ref(), "customer")?)?;
        let saved = self
            .store()
            .save_customer(&key, &change, self.clock.now())
            .await?;
        Ok(Response::new(pb::SaveCustomerResponse {
            customer: Some(saved.into()),
        }))
    }

    async fn import_customers(
        &self,
        request: Request<pb::ImportCustomersRequest>,
    ) -> Result<Response<pb::ImportCustomersResponse>, Status> {
        let request = request.get_ref();
        let key = request_key("ImportCustomers", &request.request_id, request)?;
        if request.customers.len() > IMPORT_MAX {
            let problem = format!("can have at most {IMPORT_MAX} items; split the import");
            return Err(FieldError::new("customers", problem).into());
        }
        let mut changes = Vec::new();
        let mut problems = Vec::new();
        for (index, customer) in request.customers.iter().enumerate() {
            match read::customer(customer) {
                Ok(change) => changes.push((index, change)),
                Err(invalid) => problems.push((index, invalid.into())),
            }
        }
        // The valid ones are tried all the same, so that one answer has all problems.
        let is_dry_run = request.dry_run || !problems.is_empty();
        let store = self.store();
        let imported = store.import_customers(&key, &changes, is_dry_run, self.clock.now());
        problems.extend(imported.await.map_err(Failure::from)?);
        problems.sort_by_key(|(index, _)| *index);
        Ok(Response::new(pb::ImportCustomersResponse {
            problems: problems
                .into_iter()
                .map(|(index, failure)| problem(index, failure))
                .collect(),
        }))
    }

    async fn get_customer(
        &self,
        request: Request<pb::GetCustomerRequest>,
    ) -> Result<Response<pb::GetCustomerResponse>, Status> {
        let id = name(&request.get_ref().name, "name")?;
        Ok(Response::new(pb::GetCustomerResponse {
            customer: Some(self.store().customer(id).await?.into()),
        }))
    }

    async fn list_customers(
        &self,
        request: Request<pb::ListCustomersRequest>,
    ) -> Result<Response<pb::ListCustomersResponse>, Status> {
        let request = request.get_ref();
        let size = page(request.page_size, "")?.size.min(PAGE_MAX);
        let filter = CustomerFilter {
            city: optional(&request.city, "city")?,
            text: text(&request.text, "text", LINE_MAX)?,
            after_number: optional(&request.page_token, "page_token")?.unwrap_or_default(),
            limit: i64::from(size) + 1,
        };
        let mut customers = self
            .store()
            .customers(&filter)
            .await
            .map_err(Failure::from)?;
        let has_next = customers.len() > size as usize;
        customers.truncate(size as usize);
        let last = customers.last().filter(|_| has_next);
        Ok(Response::new(pb::ListCustomersResponse {
            next_page_token: last.map_or_else(String::new, |last| last.number.to_string()),
            customers: customers.into_iter().map(Into::into).collect(),
        }))
    }

    async fn list_memberships(
        &self,
        request: Request<pb::ListMembershipsRequest>,
    ) -> Result<Response<pb::ListMembershipsResponse>, Status> {
        let request = request.get_ref();
        let found = match optional::<hexcab_phone::Phone>(&request.phone, "phone")? {
            Some(phone) => self.store().memberships_of_phone(&phone.to_string()).await,
            None => {
                let rider = name(&request.rider, "rider")?;
                let email = optional::<Email>(&request.confirmed_email, "confirmed_email")?;
                self.store().memberships(rider, email.as_ref(), None).await
            }
        };
        let memberships = found
            .map_err(Failure::from)?
            .into_iter()
            .map(|(customer, member)| {
                let orderer = Orderer::Member(member.clone());
                pb::Membership {
                    is_blocked: customer.account.is_blocked,
                    payer: Some((&Payer { customer, orderer }).into()),
                    member: Some(member.into()),
                }
            });
        Ok(Response::new(pb::ListMembershipsResponse {
            memberships: memberships.collect(),
        }))
    }

    async fn find_payer(
        &self,
        request: Request<pb::FindPayerRequest>,
    ) -> Result<Response<pb::FindPayerResponse>, Status> {
        let payer = self.payer(request.get_ref().orderer.as_ref()).await?;
        payer.check_open()?;
        Ok(Response::new(pb::FindPayerResponse {
            payer: Some((&payer).into()),
        }))
    }

    async fn authorize_order(
        &self,
        request: Request<pb::AuthorizeOrderRequest>,
    ) -> Result<Response<pb::AuthorizeOrderResponse>, Status> {
        let request = request.get_ref();
        let order = order(request)?;
        let payer = self.payer(request.orderer.as_ref()).await?;
        let details = if request.is_change {
            payer.check_rules(&order)?;
            InvoiceDetails::default()
        } else {
            payer.authorize(&order)?
        };
        let voucher = payer.voucher();
        Ok(Response::new(pb::AuthorizeOrderResponse {
            billing: Some(billing(&payer, details)),
            credit_limit_minor: payer.customer.account.credit_limit_minor,
            voucher_max_uses: voucher
                .and_then(|voucher| voucher.max_uses)
                .unwrap_or_default(),
            voucher_budget_minor: voucher
                .and_then(|voucher| voucher.budget_minor)
                .unwrap_or_default(),
            payer: Some((&payer).into()),
        }))
    }
}

fn problem(index: usize, failure: CustomerFailure) -> pb::CustomerProblem {
    let error = if let CustomerFailure::Field(error) = failure {
        error
    } else {
        FieldError::new("", failure.to_string())
    };
    pb::CustomerProblem {
        index: index as i32,
        field: error.field,
        problem: error.problem,
    }
}

fn order(request: &pb::AuthorizeOrderRequest) -> Result<Order, FieldError> {
    let pickup_at = NaiveDateTime::parse_from_str(&request.local_pickup_time, "%Y-%m-%dT%H:%M")
        .map_err(|_| FieldError::new("local_pickup_time", "must look like 2026-05-30T08:30"))?;
    let dropoff = request
        .dropoff
        .map(|dropoff| point(Some(dropoff), "dropoff"));
    let field = |field: &common::BillingField| {
        Ok(BillingField {
            label: text(&field.label, "label", LABEL_MAX)?,
            value: text(&field.value, "value", Billing::VALUE_MAX)?,
        })
    };
    Ok(Order {
        city: parsed(&request.city, "city")?,
        pickup_at,
        pickup: point(request.pickup, "pickup")?,
        dropoff: dropoff.transpose()?,
        amount_minor: read::within(request.amount_minor, AMOUNTS, "amount_minor")?,
        is_for_other_passenger: request.is_for_other_passenger,
        details: InvoiceDetails {
            cost_centre: text(&request.cost_centre, "billing.cost_centre", LABEL_MAX)?,
            fields: read::list(&request.fields, "billing.fields", FIELDS_MAX, field)?,
        },
    })
}

fn billing(payer: &Payer, details: InvoiceDetails) -> common::Billing {
    common::Billing::from(&Billing {
        customer: payer.customer.id,
        cost_centre: details.cost_centre,
        fields: details.fields,
        voucher: payer.voucher().map(|voucher| voucher.id),
        desk: payer.desk().map(|desk| desk.id),
    })
}
