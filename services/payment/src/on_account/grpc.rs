//! The gRPC service `hexcab.payment.v1.CreditService`: the limits of customers and vouchers.

use std::collections::HashSet;

use hexcab_chassis::status;
use hexcab_ledger::AMOUNT_MAX_MINOR;
use hexcab_proto::{
    common::v1::Money as WireMoney,
    convert::{FieldError, money, name, optional_name, parsed, required},
    payment::v1::{self as proto, credit_service_server::CreditService},
    trip::v1::{PaymentMethod, TripEvent},
};
use hexcab_types::{Currency, Money, QuoteId, RequestId, id::VoucherId};
use tonic::{Code, Request, Response, Status};

use super::{
    domain::credit::{CreditRequest, QuotedRide, VoucherLimits},
    store::OnAccountStore,
};
use crate::{database::Database, wire::status::DOMAIN};

/// How many rides, quotes or vouchers one request can have.
const ENTRIES_MAX: usize = 1_000;

pub struct Credit {
    store: OnAccountStore,
}

impl Credit {
    pub const fn new(store: Database) -> Self {
        Self {
            store: OnAccountStore::new(store),
        }
    }
}

#[tonic::async_trait]
impl CreditService for Credit {
    async fn reserve_credit(
        &self,
        request: Request<proto::ReserveCreditRequest>,
    ) -> Result<Response<proto::ReserveCreditResponse>, Status> {
        let request = credit_request(request.into_inner())?;
        self.store.reserve_credit(&request).await??;
        Ok(Response::new(proto::ReserveCreditResponse {}))
    }

    async fn move_ride_to_account(
        &self,
        request: Request<proto::MoveRideToAccountRequest>,
    ) -> Result<Response<proto::MoveRideToAccountResponse>, Status> {
        let request = request.into_inner();
        // The trip identifies the change, so a retry needs no stored response.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let operator = name(&request.operator, "operator")?;
        let mut trip = required(request.trip, "trip")?;
        trip.set_payment_method(PaymentMethod::Account);
        let event = TripEvent {
            version: trip.version,
            after: Some(trip),
            ..TripEvent::default()
        };
        let ride = required(super::events::read(&event)?, "trip")?;
        self.store
            .move_ride(&ride, operator)
            .await?
            .map_err(|refusal| {
                status::error(
                    Code::FailedPrecondition,
                    refusal.reason(),
                    DOMAIN,
                    refusal.to_string(),
                )
            })?;
        Ok(Response::new(proto::MoveRideToAccountResponse {}))
    }

    async fn get_moved_ride(
        &self,
        request: Request<proto::GetMovedRideRequest>,
    ) -> Result<Response<proto::GetMovedRideResponse>, Status> {
        let moved = self
            .store
            .moved_ride(name(&request.get_ref().trip, "trip")?)
            .await?;
        let response = moved.map(|(customer, cost_centre)| proto::GetMovedRideResponse {
            customer: customer.name(),
            cost_centre,
        });
        Ok(Response::new(response.unwrap_or_default()))
    }

    async fn release_credit(
        &self,
        request: Request<proto::ReleaseCreditRequest>,
    ) -> Result<Response<proto::ReleaseCreditResponse>, Status> {
        let request = request.into_inner();
        let id = parsed(&request.request_id, "request_id")?;
        check_length(&request.quotes, "quotes")?;
        let quotes: Vec<QuoteId> = request
            .quotes
            .iter()
            .map(|quote| name(quote, "quotes"))
            .collect::<Result<_, _>>()?;
        self.store.release_credit(id, &quotes).await?;
        Ok(Response::new(proto::ReleaseCreditResponse {}))
    }

    async fn get_customer_balance(
        &self,
        request: Request<proto::GetCustomerBalanceRequest>,
    ) -> Result<Response<proto::GetCustomerBalanceResponse>, Status> {
        let request = request.into_inner();
        let customer = name(&request.customer, "customer")?;
        let currency = parsed(&request.currency_code, "currency_code")?;
        let balance = self.store.customer_balance(customer, currency).await?;
        Ok(Response::new(proto::GetCustomerBalanceResponse {
            invoiced: Some(balance.invoiced.into()),
            uninvoiced: Some(balance.uninvoiced.into()),
            ordered: Some(balance.ordered.into()),
            total: Some(balance.total().into()),
        }))
    }

    async fn get_voucher_use(
        &self,
        request: Request<proto::GetVoucherUseRequest>,
    ) -> Result<Response<proto::GetVoucherUseResponse>, Status> {
        let request = request.into_inner();
        check_length(&request.vouchers, "vouchers")?;
        let vouchers: Vec<VoucherId> = request
            .vouchers
            .iter()
            .map(|voucher| name(voucher, "vouchers"))
            .collect::<Result<_, _>>()?;
        let currency = parsed(&request.currency_code, "currency_code")?;
        let uses = self.store.voucher_use(&vouchers, currency).await?;
        let shown = vouchers
            .iter()
            .zip(uses)
            .map(|(voucher, used)| proto::VoucherUse {
                voucher: voucher.name(),
                ride_count: used.ride_count,
                amount: Some(used.amount.into()),
            });
        Ok(Response::new(proto::GetVoucherUseResponse {
            uses: shown.collect(),
        }))
    }
}

fn check_length<T>(entries: &[T], field: &str) -> Result<(), FieldError> {
    if entries.len() > ENTRIES_MAX {
        let problem = format!("must have at most {ENTRIES_MAX} entries");
        return Err(FieldError::new(field, problem));
    }
    Ok(())
}

fn credit_request(request: proto::ReserveCreditRequest) -> Result<CreditRequest, FieldError> {
    check_length(&request.rides, "rides")?;
    let rides: Vec<QuotedRide> = request
        .rides
        .into_iter()
        .map(quoted_ride)
        .collect::<Result<_, _>>()?;
    let currency = required(rides.first(), "rides")?.amount.currency;
    if rides.iter().any(|ride| ride.amount.currency != currency) {
        return Err(FieldError::new("rides.amount", "must have one currency"));
    }
    let quotes: HashSet<QuoteId> = rides.iter().map(|ride| ride.quote).collect();
    if quotes.len() < rides.len() {
        return Err(FieldError::new("rides.quote", "must not be repeated"));
    }
    if request.voucher_max_uses < 0 {
        return Err(FieldError::new("voucher_max_uses", "is below zero"));
    }
    let budget = limit(request.voucher_budget, currency, "voucher_budget")?;
    let voucher = optional_name(&request.voucher, "voucher")?.map(|id| VoucherLimits {
        id,
        max_uses: Some(request.voucher_max_uses).filter(|uses| *uses > 0),
        budget,
    });
    Ok(CreditRequest {
        id: parsed(&request.request_id, "request_id")?,
        customer: name(&request.customer, "customer")?,
        currency,
        rides,
        credit_limit: limit(request.credit_limit, currency, "credit_limit")?,
        voucher,
        is_change: request.is_change,
    })
}

fn quoted_ride(ride: proto::QuotedRide) -> Result<QuotedRide, FieldError> {
    let amount = money(ride.amount, "rides.amount")?;
    if !(0..=AMOUNT_MAX_MINOR).contains(&amount.minor) {
        let problem = format!("must be 0 to {AMOUNT_MAX_MINOR} minor units");
        return Err(FieldError::new("rides.amount", problem));
    }
    Ok(QuotedRide {
        quote: name(&ride.quote, "rides.quote")?,
        amount,
    })
}

fn limit(
    given: Option<WireMoney>,
    currency: Currency,
    field: &str,
) -> Result<Option<Money>, FieldError> {
    let limit = given.map(|given| money(Some(given), field)).transpose()?;
    if limit.is_some_and(|limit| limit.currency != currency) {
        return Err(FieldError::new(
            field,
            "has another currency than the rides",
        ));
    }
    Ok(limit)
}
