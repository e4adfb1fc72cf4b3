//! The fake of the customers in identity. It has one, with two members, a desk and a voucher.

use hexcab_proto::{
    common::v1::{Billing, PriceTerms},
    identity::v1::{
        self as pb, customer_service_server::CustomerService,
        orderer_service_server::OrdererService,
    },
};
use tonic::{Code, Request, Response, Status};

use super::{ACCOUNT, FakeServer, GrpcResult, record_only, refuse};

pub const CUSTOMER: &str = "customers/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e01";
pub const DESK: &str = "desks/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e02";
pub const DESK_KEY: &str = "q83vEjRWeJCrze8SNFZ4kA";
pub const VOUCHER_CODE: &str = "GALA-2026";
/// The address of one member. The other one is the rider [`ACCOUNT`].
pub const MEMBER_EMAIL: &str = "ben@example.com";
const VOUCHER: &str = "vouchers/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e03";
const MEMBER: &str = "members/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e04";

fn price_terms() -> PriceTerms {
    PriceTerms {
        discount_bp: 1_250,
        rates: Vec::new(),
    }
}

fn is_member(rider: &str, email: &str) -> bool {
    rider == ACCOUNT || email == MEMBER_EMAIL
}

fn clinic() -> pb::Payer {
    pb::Payer {
        customer: CUSTOMER.to_owned(),
        title: "Bay Clinic".to_owned(),
        city: "sf".to_owned(),
        cost_centres: vec![pb::CostCentre {
            code: "A".to_owned(),
            title: "Dialysis".to_owned(),
        }],
        fields: vec![pb::CustomerField {
            label: "Patient".to_owned(),
            ..pb::CustomerField::default()
        }],
        price_terms: Some(price_terms()),
        ..pb::Payer::default()
    }
}

fn payer(orderer: &pb::Orderer) -> Result<pb::Payer, Status> {
    let mut payer = clinic();
    let (is_known, reason) = if !orderer.desk_key.is_empty() {
        payer.desk = Some(pb::Desk {
            name: DESK.to_owned(),
            title: "Reception".to_owned(),
            ..pb::Desk::default()
        });
        (orderer.desk_key == DESK_KEY, "DESK_NOT_FOUND")
    } else if !orderer.desk.is_empty() {
        (orderer.desk == DESK, "DESK_NOT_FOUND")
    } else if orderer.voucher_code.is_empty() && orderer.voucher.is_empty() {
        let may_order = orderer.is_operator || is_member(&orderer.rider, &orderer.confirmed_email);
        (
            may_order && orderer.customer == CUSTOMER,
            "CUSTOMER_NOT_FOUND",
        )
    } else {
        "Gala".clone_into(&mut payer.voucher_title);
        let is_known = orderer.voucher_code == VOUCHER_CODE || orderer.voucher == VOUCHER;
        (is_known, "VOUCHER_NOT_FOUND")
    };
    is_known
        .then_some(payer)
        .ok_or_else(|| refuse(Code::NotFound, reason))
}

#[tonic::async_trait]
impl CustomerService for FakeServer {
    async fn save_customer(
        &self,
        request: Request<pb::SaveCustomerRequest>,
    ) -> GrpcResult<pb::SaveCustomerResponse> {
        let customer = self.0.record("save_customer", request)?.customer;
        Ok(Response::new(pb::SaveCustomerResponse { customer }))
    }

    /// A customer without a title has a problem.
    async fn import_customers(
        &self,
        request: Request<pb::ImportCustomersRequest>,
    ) -> GrpcResult<pb::ImportCustomersResponse> {
        let customers = self.0.record("import_customers", request)?.customers;
        let problems = (0..)
            .zip(customers)
            .filter(|(_, customer)| customer.title.is_empty())
            .map(|(index, _)| pb::CustomerProblem {
                index,
                field: "title".to_owned(),
                problem: "is required".to_owned(),
            })
            .collect();
        Ok(Response::new(pb::ImportCustomersResponse { problems }))
    }

    async fn list_customers(
        &self,
        request: Request<pb::ListCustomersRequest>,
    ) -> GrpcResult<pb::ListCustomersResponse> {
        self.0.record("list_customers", request)?;
        let customer = pb::Customer {
            name: CUSTOMER.to_owned(),
            number: 10_001,
            city: "sf".to_owned(),
            title: "Bay Clinic".to_owned(),
            ..pb::Customer::default()
        };
        Ok(Response::new(pb::ListCustomersResponse {
            customers: vec![customer],
            next_page_token: String::new(),
        }))
    }

    async fn get_customer(
        &self,
        request: Request<pb::GetCustomerRequest>,
    ) -> GrpcResult<pb::GetCustomerResponse> {
        let customer = Some(pb::Customer {
            name: self.0.record("get_customer", request)?.name,
            number: 10_001,
            city: "sf".to_owned(),
            title: "Bay Clinic".to_owned(),
            invoice_period: pb::InvoicePeriod::Monthly.into(),
            price_terms: Some(price_terms()),
            ..pb::Customer::default()
        });
        Ok(Response::new(pb::GetCustomerResponse { customer }))
    }

    async fn list_memberships(
        &self,
        request: Request<pb::ListMembershipsRequest>,
    ) -> GrpcResult<pb::ListMembershipsResponse> {
        let request = self.0.record("list_memberships", request)?;
        let membership =
            is_member(&request.rider, &request.confirmed_email).then(|| pb::Membership {
                payer: Some(clinic()),
                member: Some(pb::Member {
                    name: MEMBER.to_owned(),
                    contact: request.confirmed_email,
                    ..pb::Member::default()
                }),
                is_blocked: false,
            });
        Ok(Response::new(pb::ListMembershipsResponse {
            memberships: membership.into_iter().collect(),
        }))
    }

    async fn find_payer(
        &self,
        request: Request<pb::FindPayerRequest>,
    ) -> GrpcResult<pb::FindPayerResponse> {
        let orderer = self.0.record("find_payer", request)?.orderer;
        let payer = Some(payer(&orderer.unwrap())?);
        Ok(Response::new(pb::FindPayerResponse { payer }))
    }

    /// The customer pays for no ride from 22:00 to midnight.
    async fn authorize_order(
        &self,
        request: Request<pb::AuthorizeOrderRequest>,
    ) -> GrpcResult<pb::AuthorizeOrderResponse> {
        let request = self.0.record("authorize_order", request)?;
        let payer = payer(&request.orderer.unwrap())?;
        if request.local_pickup_time.split_once('T').unwrap().1 >= "22:00" {
            return Err(refuse(Code::FailedPrecondition, "ORDER_OUTSIDE_HOURS"));
        }
        let mut response = pb::AuthorizeOrderResponse {
            credit_limit_minor: Some(90_000),
            ..pb::AuthorizeOrderResponse::default()
        };
        let mut billing = Billing {
            customer: CUSTOMER.to_owned(),
            cost_centre: request.cost_centre,
            fields: request.fields,
            voucher: String::new(),
            desk: payer.desk.clone().unwrap_or_default().name,
        };
        if !payer.voucher_title.is_empty() {
            VOUCHER.clone_into(&mut billing.voucher);
            response.voucher_max_uses = 40;
            response.voucher_budget_minor = 70_000;
        }
        response.billing = Some(billing);
        response.payer = Some(payer);
        Ok(Response::new(response))
    }
}

#[tonic::async_trait]
impl OrdererService for FakeServer {
    record_only! {
        save_members(pb::SaveMembersRequest) -> pb::SaveMembersResponse;
        list_members(pb::ListMembersRequest) -> pb::ListMembersResponse;
        list_desks(pb::ListDesksRequest) -> pb::ListDesksResponse;
        remove_desk(pb::RemoveDeskRequest) -> pb::RemoveDeskResponse;
        list_vouchers(pb::ListVouchersRequest) -> pb::ListVouchersResponse;
        end_voucher(pb::EndVoucherRequest) -> pb::EndVoucherResponse;
        remove_member(pb::RemoveMemberRequest) -> pb::RemoveMemberResponse;
    }

    async fn create_desk(
        &self,
        request: Request<pb::CreateDeskRequest>,
    ) -> GrpcResult<pb::CreateDeskResponse> {
        let desk = self.0.record("create_desk", request)?.desk;
        Ok(Response::new(pb::CreateDeskResponse {
            desk: desk.map(|desk| pb::Desk {
                name: DESK.to_owned(),
                ..desk
            }),
            key: DESK_KEY.to_owned(),
        }))
    }

    async fn create_voucher(
        &self,
        request: Request<pb::CreateVoucherRequest>,
    ) -> GrpcResult<pb::CreateVoucherResponse> {
        let voucher = self.0.record("create_voucher", request)?.voucher;
        Ok(Response::new(pb::CreateVoucherResponse {
            voucher: voucher.map(|voucher| pb::Voucher {
                name: VOUCHER.to_owned(),
                ..voucher
            }),
        }))
    }
}
