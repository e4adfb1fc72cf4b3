//! Tests of the bookkeeper's reports and files, with a fake of the payment service.

use hexcab_proto::payment::v1::{self as payment, books_service_server::BooksService};
use serde_json::json;
use tonic::{Request, Response, codegen::BoxStream};
use uuid::Uuid;

use crate::{
    harness::Harness,
    peers::{FakeServer, GrpcResult},
};

#[tonic::async_trait]
impl BooksService for FakeServer {
    async fn get_sales_report(
        &self,
        request: Request<payment::GetSalesReportRequest>,
    ) -> GrpcResult<payment::GetSalesReportResponse> {
        self.0.record("get_sales_report", request)?;
        let row = payment::SalesRow {
            tax_bp: 700,
            method: payment::PaymentMethod::Account.into(),
            plate: String::new(),
            rides: 2,
            net_minor: 1_000,
            tax_minor: 70,
            gross_minor: 1_070,
            is_fee: false,
        };
        Ok(Response::new(payment::GetSalesReportResponse {
            currency_code: "EUR".to_owned(),
            rows: vec![row],
        }))
    }

    async fn get_shift_report(
        &self,
        request: Request<payment::GetShiftReportRequest>,
    ) -> GrpcResult<payment::GetShiftReportResponse> {
        let shift = payment::ShiftTakings {
            driver: self.0.record("get_shift_report", request)?.driver,
            cash_minor: 500,
            ..payment::ShiftTakings::default()
        };
        Ok(Response::new(payment::GetShiftReportResponse {
            currency_code: "EUR".to_owned(),
            shifts: vec![shift],
        }))
    }

    async fn stream_books(
        &self,
        request: Request<payment::StreamBooksRequest>,
    ) -> GrpcResult<BoxStream<payment::StreamBooksResponse>> {
        let request = self.0.record("stream_books", request)?;
        let file = request.file();
        let period = request.period.unwrap_or_default();
        let content = format!(
            "{file:?} {} {} {} {}",
            period.city, period.first_day, period.last_day, request.language
        );
        let part = payment::StreamBooksResponse {
            file_name: "books.csv".to_owned(),
            content_type: "text/csv".to_owned(),
            content: content.into_bytes(),
        };
        Ok(Response::new(Box::pin(tokio_stream::once(Ok(part)))))
    }
}

#[tokio::test]
async fn an_operator_gets_the_reports_and_files_of_a_period() {
    let harness = Harness::with(|config| config.peers.payment = config.peers.trip.clone()).await;
    let operator = harness.user(&format!("operators/{}", Uuid::new_v4()));
    let get = async |report: &str, more: &str| {
        let period = "city=sf&from=2026-12-01&to=2026-12-31";
        let path = format!("/v1/operator/books/{report}?{period}{more}");
        operator.get(&path).await
    };
    let sales = get("sales", "").await;
    let row = &sales.body["rows"][0];
    assert_eq!(row["payment_method"], "ACCOUNT", "{sales:?}");
    assert_eq!(row["plate"], json!(null));
    assert_eq!(row["gross"]["amount_minor"], 1_070);

    let driver = Uuid::new_v4().to_string();
    let shifts = get("shifts", &format!("&driver={driver}")).await;
    let shift = &shifts.body["shifts"][0];
    assert_eq!(shift["driver"], driver, "{shifts:?}");
    assert_eq!(shift["cash"]["amount_minor"], 500);

    let file = get("file", "&file=open_items&language=de").await;
    assert_eq!(file.body, "OpenItems sf 2026-12-01 2026-12-31 de");
    get("file", "&file=pdf").await.refused(400, "FIELD_INVALID");
}
