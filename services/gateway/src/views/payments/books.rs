//! The views of the bookkeeper's reports.

use hexcab_proto::{
    common::v1::Money,
    convert::EnumText as _,
    payment::v1::{
        GetSalesReportResponse, GetShiftReportResponse, PaymentMethod, SalesRow, ShiftTakings,
    },
};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    api::text::{EnumName, non_empty},
    views::{MoneyView, instant, resource_id},
};

/// The sales of a period.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct SalesReportView {
    /// By rate, method and plate.
    pub rows: Vec<SalesRowView>,
}

/// The sales with one VAT rate, payment method and vehicle, less their credit notes.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct SalesRowView {
    /// The VAT rate in hundredths of a percent. Extras, rounding and untaxed fees have 0.
    pub tax_bp: i32,
    /// How the rides were paid.
    #[schemars(with = "EnumName<PaymentMethod>")]
    pub payment_method: &'static str,
    /// Null if the vehicle is not known, and for credit notes of invoices.
    pub plate: Option<String>,
    /// Whether these are fees for cancellations and no-shows, which nobody collects in the car.
    pub is_fee: bool,
    /// The number of rides. Each counts once, at the rate of its fare.
    pub rides: i64,
    /// Without VAT.
    pub net: MoneyView,
    /// The VAT.
    pub tax: MoneyView,
    /// With VAT.
    pub gross: MoneyView,
}

/// What drivers took in during a period.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct ShiftReportView {
    /// The oldest first.
    pub shifts: Vec<TakingsView>,
}

/// What a driver took in with one car during one shift, before refunds.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct TakingsView {
    /// The id of the driver.
    pub driver: String,
    /// Null if it is not known.
    pub driver_name: Option<String>,
    /// Null if the vehicle is not known.
    pub plate: Option<String>,
    /// When the first trip ended.
    pub first_at: Option<Timestamp>,
    /// When the last trip ended.
    pub last_at: Option<Timestamp>,
    /// The number of rides.
    pub rides: i64,
    /// What the driver collected.
    pub cash: MoneyView,
    /// Paid by card in the car.
    pub terminal: MoneyView,
    /// Paid by card in the app, with fees that riders owe.
    pub card: MoneyView,
    /// Billed to customers.
    pub account: MoneyView,
    /// Tips by card in the app.
    pub tips: MoneyView,
    /// The driver's share of the charges, without tips.
    pub driver_share: MoneyView,
}

fn money(amount_minor: i64, currency_code: &str) -> MoneyView {
    let currency_code = currency_code.to_owned();
    MoneyView::from(Money {
        currency_code,
        amount_minor,
    })
}

impl From<GetSalesReportResponse> for SalesReportView {
    fn from(report: GetSalesReportResponse) -> Self {
        let currency = &report.currency_code;
        let view = |row: SalesRow| SalesRowView {
            tax_bp: row.tax_bp,
            payment_method: row.method().text(),
            plate: non_empty(row.plate),
            is_fee: row.is_fee,
            rides: row.rides,
            net: money(row.net_minor, currency),
            tax: money(row.tax_minor, currency),
            gross: money(row.gross_minor, currency),
        };
        Self {
            rows: report.rows.into_iter().map(view).collect(),
        }
    }
}

impl From<GetShiftReportResponse> for ShiftReportView {
    fn from(report: GetShiftReportResponse) -> Self {
        let currency = &report.currency_code;
        let view = |shift: ShiftTakings| TakingsView {
            driver: resource_id(&shift.driver),
            driver_name: non_empty(shift.driver_name),
            plate: non_empty(shift.plate),
            first_at: instant(shift.start_time),
            last_at: instant(shift.end_time),
            rides: shift.rides,
            cash: money(shift.cash_minor, currency),
            terminal: money(shift.terminal_minor, currency),
            card: money(shift.card_minor, currency),
            account: money(shift.account_minor, currency),
            tips: money(shift.tips_minor, currency),
            driver_share: money(shift.driver_share_minor, currency),
        };
        Self {
            shifts: report.shifts.into_iter().map(view).collect(),
        }
    }
}
