//! The routes for the bookkeeper's reports and files. The payment service writes all of them.

mod download;

use axum::{Json, extract::State};
use chrono::NaiveDate;
use hexcab_proto::payment::v1::{
    BooksFile, BooksPeriod, GetSalesReportRequest, GetShiftReportRequest, StreamBooksRequest,
};
use hexcab_types::DriverId;
use schemars::JsonSchema;
use serde::Deserialize;
use uuid::Uuid;

use self::download::Download;
use crate::{
    api::{
        problem::Problem,
        text::{EnumName, Label, enum_value},
    },
    call,
    callers::access::{Access, Scope},
    rest::{
        Shared,
        input::{Operator, Query},
        route::{Route, get},
    },
    views::payments::books::{SalesReportView, ShiftReportView},
};

const READ: Access = Access::Operator(Scope::PaymentsRead);

pub fn routes() -> Vec<Route> {
    vec![
        get("/v1/operator/books/sales", READ, sales, "Get the sales of a period")
            .details(
                "By VAT rate, payment method and vehicle. Receipts and credit notes count on the day of their issue, and rides on \
                 account on the day of their end.",
            )
            .long_report()
            .calls(&["BooksService/GetSalesReport"]),
        get("/v1/operator/books/shifts", READ, shifts, "Get what drivers took in")
            .details("A row for each shift and car. A shift ends with five hours without a trip, or with the period.")
            .long_report()
            .calls(&["BooksService/GetShiftReport"]),
        get("/v1/operator/books/file", READ, file, "Get a file for the bookkeeper")
            .details("CSV for a spreadsheet, or the journal for DATEV or QuickBooks. docs/fleet/bookkeeping.md describes each file.")
            .long_report()
            .calls(&["BooksService/StreamBooks"]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct SalesQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// The first day, in the city's time zone.
    #[schemars(example = &"2008-05-01")]
    from: NaiveDate,
    /// The last day. A period has at most 93 days.
    #[schemars(example = &"2008-05-31")]
    to: NaiveDate,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct TakingsQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// The first day, in the city's time zone.
    #[schemars(example = &"2008-05-01")]
    from: NaiveDate,
    /// The last day. A period has at most 93 days.
    #[schemars(example = &"2008-05-31")]
    to: NaiveDate,
    /// Only the shifts of this driver.
    #[serde(default)]
    driver: Option<Uuid>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct BooksFileQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// The first day, in the city's time zone.
    #[schemars(example = &"2008-05-01")]
    from: NaiveDate,
    /// The last day. A period has at most 93 days.
    #[schemars(example = &"2008-05-31")]
    to: NaiveDate,
    /// What the file contains, or for which program it is.
    #[serde(deserialize_with = "enum_value")]
    #[schemars(with = "EnumName<BooksFile>")]
    file: BooksFile,
    /// `de` for a German spreadsheet, with semicolons and decimal commas, or `en`. By default the
    /// language of the city.
    #[serde(default)]
    language: Option<Label>,
}

fn period(city: Label, from: NaiveDate, to: NaiveDate) -> BooksPeriod {
    BooksPeriod {
        city: city.into(),
        first_day: from.to_string(),
        last_day: to.to_string(),
    }
}

async fn sales(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<SalesQuery>,
) -> Result<Json<SalesReportView>, Problem> {
    let request = GetSalesReportRequest {
        period: Some(period(query.city, query.from, query.to)),
    };
    let report = call!(gateway.peers.books, get_sales_report(request)).await?;
    Ok(Json(report.into()))
}

async fn shifts(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<TakingsQuery>,
) -> Result<Json<ShiftReportView>, Problem> {
    let driver = query.driver.map(|id| DriverId::from(id).name());
    let request = GetShiftReportRequest {
        period: Some(period(query.city, query.from, query.to)),
        driver: driver.unwrap_or_default(),
    };
    let report = call!(gateway.peers.books, get_shift_report(request)).await?;
    Ok(Json(report.into()))
}

async fn file(
    State(gateway): Shared,
    Operator(_): Operator,
    version: http::Version,
    Query(query): Query<BooksFileQuery>,
) -> Result<Download, Problem> {
    let request = StreamBooksRequest {
        period: Some(period(query.city, query.from, query.to)),
        file: query.file.into(),
        language: query.language.map(String::from).unwrap_or_default(),
    };
    let books = &gateway.peers.books;
    // HTTP/1.0 has no chunks, so a stream that breaks off would look complete.
    if version <= http::Version::HTTP_10 {
        return books
            .call(request, |books, request| {
                Box::pin(Download::whole(books, request))
            })
            .await;
    }
    books
        .call(request, |books, request| {
            Box::pin(Download::begin(books, request))
        })
        .await
}
