//! The gRPC service `hexcab.payment.v1.DebtService`: what riders owe, how they pay it, and refunds
//! of these payments.

use hexcab_proto::{
    convert::{name, page, parsed, request_key, to_timestamp},
    payment::v1::{
        self as proto, ListDebtPaymentsRequest, ListDebtPaymentsResponse, ListDebtsRequest,
        ListDebtsResponse, PayDebtRequest, PayDebtResponse, PayInvoiceRequest, PayInvoiceResponse,
        RefundDebtPaymentRequest, RefundDebtPaymentResponse, debt_service_server::DebtService,
    },
};
use hexcab_types::{Money, RiderId};
use tonic::{Request, Response, Status};

use super::{RiderPayments, web_address};
use crate::{
    cards::domain::debt_payment::DebtPayment,
    intents::{
        domain::Refund,
        grpc::{parse, view},
    },
    invoices::hooks::InvoiceKey,
};

#[tonic::async_trait]
impl DebtService for RiderPayments {
    async fn list_debts(
        &self,
        request: Request<ListDebtsRequest>,
    ) -> Result<Response<ListDebtsResponse>, Status> {
        let rider = name(&request.into_inner().rider, "rider")?;
        let debts = self.checkout.debts(rider).await?;
        Ok(Response::new(ListDebtsResponse {
            debts: debts.into_iter().map(Money::into).collect(),
        }))
    }

    async fn pay_debt(
        &self,
        request: Request<PayDebtRequest>,
    ) -> Result<Response<PayDebtResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("PayDebt", &request.request_id, &request)?;
        let rider = name(&request.rider, "rider")?;
        let currency = parsed(&request.currency_code, "currency_code")?;
        let return_url = web_address(&request.return_url, "return_url")?;
        let page = self
            .checkout
            .pay_debt(&key, rider, currency, &return_url)
            .await?;
        Ok(Response::new(PayDebtResponse {
            url: page.url,
            amount: page.price.map(Money::into),
        }))
    }

    async fn pay_invoice(
        &self,
        request: Request<PayInvoiceRequest>,
    ) -> Result<Response<PayInvoiceResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("PayInvoice", &request.request_id, &request)?;
        let return_url = web_address(&request.return_url, "return_url")?;
        let invoice = InvoiceKey::Page(request.page_key);
        let page = self
            .checkout
            .pay_invoice(&key, &invoice, &return_url)
            .await?;
        Ok(Response::new(PayInvoiceResponse {
            url: page.url,
            amount: page.price.map(Money::into),
        }))
    }

    async fn list_debt_payments(
        &self,
        request: Request<ListDebtPaymentsRequest>,
    ) -> Result<Response<ListDebtPaymentsResponse>, Status> {
        let request = request.into_inner();
        let rider = name(&request.rider, "rider")?;
        let page = page(request.page_size, &request.page_token)?;
        let (payments, next) = self.store.debt_payments(rider, page).await?;
        Ok(Response::new(ListDebtPaymentsResponse {
            payments: payments.iter().map(|one| payment(one, rider)).collect(),
            next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
        }))
    }

    async fn refund_debt_payment(
        &self,
        request: Request<RefundDebtPaymentRequest>,
    ) -> Result<Response<RefundDebtPaymentResponse>, Status> {
        let (key, id, terms) = parse::refund_debt_payment(request.into_inner())?;
        let refund = self.checkout.refund_debt_payment(&key, id, &terms).await?;
        Ok(Response::new(RefundDebtPaymentResponse {
            refund: Some(debt_refund(&refund)),
        }))
    }
}

fn payment(payment: &DebtPayment, rider: RiderId) -> proto::DebtPayment {
    proto::DebtPayment {
        name: payment.id.name(),
        rider: rider.name(),
        amount: Some(payment.amount.into()),
        processor_id: payment.processor_id.0.clone(),
        pay_time: Some(to_timestamp(payment.paid_at)),
        refunds: payment.refunds.iter().map(debt_refund).collect(),
        disputes: payment.disputes.iter().map(view::dispute).collect(),
    }
}

fn debt_refund(refund: &Refund) -> proto::DebtRefund {
    let refund = view::refund(refund);
    proto::DebtRefund {
        name: refund.name,
        amount: refund.amount,
        state: refund.state,
        reason: refund.reason,
        operator: refund.operator,
        processor_id: refund.processor_id,
        failure_code: refund.failure_code,
        create_time: refund.create_time,
    }
}
