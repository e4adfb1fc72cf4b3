//! The gRPC service `hexcab.payment.v1.PaymentService`. Its RPCs belong to three capabilities, to
//! which it passes them.

use crate::intents::grpc::corrections::correct_trip;
use hexcab_proto::payment::v1::{
    self as proto, ConfirmPayoutBatchRequest, ConfirmPayoutBatchResponse, CreatePayoutBatchRequest,
    CreatePayoutBatchResponse, GetDriverStatementRequest, GetDriverStatementResponse,
    GetIntentRequest, GetIntentResponse, GetPayoutAccountRequest, GetPayoutAccountResponse,
    GetPayoutBatchRequest, GetPayoutBatchResponse, GetPayoutFileRequest, GetPayoutFileResponse,
    GetTrialBalanceRequest, GetTrialBalanceResponse, ListIntentsRequest, ListIntentsResponse,
    ListPayoutBatchesRequest, ListPayoutBatchesResponse, PostTransferRequest, PostTransferResponse,
    RecordDriverPaymentRequest, RecordDriverPaymentResponse, RefundTripRequest, RefundTripResponse,
    SetPayoutAccountRequest, SetPayoutAccountResponse, TipTripRequest, TipTripResponse,
    payment_service_server::PaymentService,
};
use hexcab_proto::payment::v1::{CorrectTripRequest, CorrectTripResponse};
use tonic::{Request, Response, Status};

use crate::{
    books::{
        grpc::{manual_transfer::post_transfer, trial_balance::get_trial_balance},
        store::BookStore,
    },
    database::Database,
    intents::{
        grpc::{get_intent, list_intents, refund_trip, tip_trip},
        store::IntentStore,
    },
    payouts::{
        domain::pain001::Debtor,
        grpc::{
            confirm_payout_batch, create_payout_batch, get_driver_statement, get_payout_account,
            get_payout_batch, get_payout_file, get_payout_preview, list_payout_batches,
            record_driver_payment, set_payout_account,
        },
        store::PayoutStore,
    },
};

/// The implementation of the gRPC service.
#[derive(Debug, Clone)]
pub struct Payments {
    store: Database,
    /// The account from which drivers are paid by SEPA, if it is configured.
    debtor: Option<Debtor>,
}

impl Payments {
    /// Creates the service with this store. Without a debtor there are no SEPA payouts.
    pub const fn new(store: Database, debtor: Option<Debtor>) -> Self {
        Self { store, debtor }
    }

    fn intents(&self) -> IntentStore {
        IntentStore::new(self.store.clone())
    }

    fn payouts(&self) -> PayoutStore {
        PayoutStore::new(self.store.clone())
    }

    fn books(&self) -> BookStore {
        BookStore::new(self.store.clone())
    }
}

#[tonic::async_trait]
impl PaymentService for Payments {
    async fn get_intent(
        &self,
        request: Request<GetIntentRequest>,
    ) -> Result<Response<GetIntentResponse>, Status> {
        get_intent(&self.intents(), request).await
    }

    async fn list_intents(
        &self,
        request: Request<ListIntentsRequest>,
    ) -> Result<Response<ListIntentsResponse>, Status> {
        list_intents(&self.intents(), request).await
    }

    async fn refund_trip(
        &self,
        request: Request<RefundTripRequest>,
    ) -> Result<Response<RefundTripResponse>, Status> {
        refund_trip(&self.intents(), request).await
    }

    async fn correct_trip(
        &self,
        request: Request<CorrectTripRequest>,
    ) -> Result<Response<CorrectTripResponse>, Status> {
        correct_trip(&self.intents(), request).await
    }

    async fn tip_trip(
        &self,
        request: Request<TipTripRequest>,
    ) -> Result<Response<TipTripResponse>, Status> {
        tip_trip(&self.intents(), request).await
    }

    async fn get_payout_preview(
        &self,
        request: Request<proto::GetPayoutPreviewRequest>,
    ) -> Result<Response<proto::GetPayoutPreviewResponse>, Status> {
        get_payout_preview(&self.payouts(), self.debtor.as_ref(), request).await
    }

    async fn create_payout_batch(
        &self,
        request: Request<CreatePayoutBatchRequest>,
    ) -> Result<Response<CreatePayoutBatchResponse>, Status> {
        create_payout_batch(&self.payouts(), self.debtor.as_ref(), request).await
    }

    async fn confirm_payout_batch(
        &self,
        request: Request<ConfirmPayoutBatchRequest>,
    ) -> Result<Response<ConfirmPayoutBatchResponse>, Status> {
        confirm_payout_batch(&self.payouts(), request).await
    }

    async fn get_payout_batch(
        &self,
        request: Request<GetPayoutBatchRequest>,
    ) -> Result<Response<GetPayoutBatchResponse>, Status> {
        get_payout_batch(&self.payouts(), request).await
    }

    async fn list_payout_batches(
        &self,
        request: Request<ListPayoutBatchesRequest>,
    ) -> Result<Response<ListPayoutBatchesResponse>, Status> {
        list_payout_batches(&self.payouts(), request).await
    }

    async fn get_payout_file(
        &self,
        request: Request<GetPayoutFileRequest>,
    ) -> Result<Response<GetPayoutFileResponse>, Status> {
        get_payout_file(&self.payouts(), self.debtor.as_ref(), request).await
    }

    async fn get_payout_account(
        &self,
        request: Request<GetPayoutAccountRequest>,
    ) -> Result<Response<GetPayoutAccountResponse>, Status> {
        get_payout_account(&self.payouts(), request).await
    }

    async fn set_payout_account(
        &self,
        request: Request<SetPayoutAccountRequest>,
    ) -> Result<Response<SetPayoutAccountResponse>, Status> {
        set_payout_account(&self.payouts(), request).await
    }

    async fn record_driver_payment(
        &self,
        request: Request<RecordDriverPaymentRequest>,
    ) -> Result<Response<RecordDriverPaymentResponse>, Status> {
        record_driver_payment(&self.payouts(), request).await
    }

    async fn post_transfer(
        &self,
        request: Request<PostTransferRequest>,
    ) -> Result<Response<PostTransferResponse>, Status> {
        post_transfer(&self.books(), request).await
    }

    async fn get_trial_balance(
        &self,
        request: Request<GetTrialBalanceRequest>,
    ) -> Result<Response<GetTrialBalanceResponse>, Status> {
        get_trial_balance(&self.books(), request).await
    }

    async fn get_driver_statement(
        &self,
        request: Request<GetDriverStatementRequest>,
    ) -> Result<Response<GetDriverStatementResponse>, Status> {
        get_driver_statement(&self.payouts(), request).await
    }
}
