//! Each movement of the bank account counts once, whichever files report it and in whatever order.

use std::fmt::Write as _;

use hexcab_proto::payment::v1::{self as proto, invoice_service_server::InvoiceService as _};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng, seq::SliceRandom as _};
use tonic::Request;

use super::{InvoiceRig, OPERATOR, new_id, reason};
use crate::rig::usd;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Format {
    /// Has the bank's references, and only the total of a batch.
    Statement,
    /// Has other references, and the parts of a batch.
    Notification,
    /// Like a notification, without references.
    Report,
    /// Like a statement, without references and with a shortened name.
    Csv,
}

const FORMATS: [Format; 4] = [
    Format::Statement,
    Format::Notification,
    Format::Report,
    Format::Csv,
];

/// One line of the account.
#[derive(Debug, Clone)]
struct Movement {
    reference: String,
    day: String,
    /// Dollars and text. Several make a batch.
    parts: Vec<(i64, String)>,
    is_reversal: bool,
}

impl Movement {
    fn new(reference: &str, day: &str, dollars: i64, text: &str) -> Self {
        Self {
            reference: reference.to_owned(),
            day: day.to_owned(),
            parts: vec![(dollars, text.to_owned())],
            is_reversal: false,
        }
    }

    fn reversed(&self) -> Self {
        let (dollars, text) = &self.parts[0];
        Self {
            is_reversal: true,
            ..Self::new(
                &format!("{}R", self.reference),
                &self.day,
                *dollars,
                &format!("Returned {text}"),
            )
        }
    }

    fn dollars(&self) -> i64 {
        self.parts.iter().map(|(dollars, _)| dollars).sum()
    }

    fn camt(&self, format: Format) -> String {
        let mut details = String::new();
        for (dollars, text) in self
            .parts
            .iter()
            .filter(|_| self.parts.len() == 1 || format != Format::Statement)
        {
            let _ = write!(
                details,
                "<TxDtls><Amt Ccy=\"USD\">{dollars}</Amt><RltdPties><Dbtr><Nm>Linden Hotel</Nm></Dbtr></RltdPties>\
                 <RmtInf><Ustrd>{text}</Ustrd></RmtInf></TxDtls>"
            );
        }
        let reference = match format {
            Format::Statement => self.reference.clone(),
            Format::Notification => format!("N{}", self.reference),
            Format::Report | Format::Csv => "NOTPROVIDED".to_owned(),
        };
        format!(
            "<Ntry><Amt Ccy=\"USD\">{}</Amt><CdtDbtInd>{}</CdtDbtInd><RvslInd>{}</RvslInd><Sts>BOOK</Sts><BookgDt><Dt>{}</Dt></BookgDt>\
             <AcctSvcrRef>{reference}</AcctSvcrRef><NtryDtls>{details}</NtryDtls></Ntry>",
            self.dollars(),
            if self.is_reversal { "DBIT" } else { "CRDT" },
            self.is_reversal,
            self.day,
        )
    }

    fn csv(&self) -> String {
        let sign = if self.is_reversal { "-" } else { "" };
        let text = match &self.parts[..] {
            [(_, text)] => format!("LINDEN HOT {}", text.to_uppercase()),
            _ => "BATCH CREDIT".to_owned(),
        };
        format!("{},{text},{sign}{}.00\n", self.day, self.dollars())
    }
}

fn file(format: Format, movements: &[Movement]) -> String {
    let (outer, inner) = match format {
        Format::Statement => ("BkToCstmrStmt", "Stmt"),
        Format::Notification => ("BkToCstmrDbtCdtNtfctn", "Ntfctn"),
        Format::Report => ("BkToCstmrAcctRpt", "Rpt"),
        Format::Csv => {
            return "Date,Memo,Amount\n".to_owned()
                + &String::from_iter(movements.iter().map(Movement::csv));
        }
    };
    let entries = String::from_iter(movements.iter().map(|movement| movement.camt(format)));
    format!(
        "<Document><{outer}><{inner}><Acct><Id><IBAN>DE02</IBAN></Id></Acct>{entries}</{inner}></{outer}></Document>"
    )
}

impl InvoiceRig {
    async fn report(&self, format: Format, movements: &[Movement]) {
        self.import_file(file(format, movements), &new_id())
            .await
            .unwrap();
    }

    async fn save_layout(&self) {
        let content = file(Format::Csv, &[]).into_bytes();
        let checked = self
            .api
            .check_bank_file(Request::new(proto::CheckBankFileRequest { content }))
            .await;
        let request = proto::SaveBankLayoutRequest {
            request_id: new_id(),
            layout: checked
                .unwrap()
                .into_inner()
                .layout
                .map(|suggested| proto::BankLayout {
                    currency_code: "USD".to_owned(),
                    ..suggested
                }),
            operator: OPERATOR.to_owned(),
        };
        self.api
            .save_bank_layout(Request::new(request))
            .await
            .unwrap();
    }

    async fn waiting_minor(&self) -> i64 {
        let sum = "SELECT coalesce(sum(unassigned_minor * CASE WHEN is_reversal THEN -1 ELSE 1 END), 0)::bigint
                   FROM bank_entries WHERE dismissed_by IS NULL";
        sqlx::query_scalar(sum)
            .fetch_one(self.rig.pg.pool())
            .await
            .unwrap()
    }
}

/// Few amounts and texts, so that many single transfers look the same.
fn random_day(day: &str, random: &mut StdRng) -> Vec<Movement> {
    let mut movements = Vec::new();
    for number in 0..random.random_range(2..6) {
        let is_batch = random.random_bool(0.3);
        let mut part = || {
            let order = if is_batch {
                random.random_range(1_000..1_000_000)
            } else {
                random.random_range(700..703)
            };
            (random.random_range(1..4), format!("ORDER{order}X"))
        };
        let movement = Movement {
            parts: if is_batch {
                vec![part(), part()]
            } else {
                vec![part()]
            },
            ..Movement::new(&format!("{day}/{number}"), day, 0, "")
        };
        if !is_batch && random.random_bool(0.2) {
            movements.push(movement.reversed());
        }
        movements.push(movement);
    }
    movements
}

#[tokio::test]
async fn each_movement_counts_once_in_any_order_of_overlapping_files() {
    let rig = InvoiceRig::start().await;
    rig.save_layout().await;
    let mut expected = 0;
    for seed in 1..=28 {
        let mut random = StdRng::seed_from_u64(seed);
        let movements = random_day(&format!("2008-02-{seed:02}"), &mut random);
        // Each format reports the beginning of the day, and some also all of it, once or twice.
        let mut files = Vec::new();
        for format in FORMATS {
            files.push((format, random.random_range(0..=movements.len())));
            files.extend((0..random.random_range(0..3)).map(|_| (format, movements.len())));
        }
        files.push((
            FORMATS[random.random_range(0..FORMATS.len())],
            movements.len(),
        ));
        files.shuffle(&mut random);
        for (format, count) in &files {
            rig.report(*format, &movements[..*count]).await;
        }
        let signed = |movement: &Movement| {
            if movement.is_reversal {
                -movement.dollars()
            } else {
                movement.dollars()
            }
        };
        expected += 100 * movements.iter().map(signed).sum::<i64>();
        assert_eq!(
            rig.waiting_minor().await,
            expected,
            "seed {seed}: {files:?} {movements:#?}"
        );
    }
}

#[tokio::test]
async fn a_reversal_reopens_the_invoice_before_or_after_its_transfer() {
    let rig = InvoiceRig::start().await;
    for is_reversal_first in [false, true] {
        let invoice = rig.invoice(1).await;
        let transfer = Movement::new(&invoice.number, "2008-05-19", 20, &invoice.number);
        let mut files = [transfer.clone(), transfer.reversed()];
        if is_reversal_first {
            files.reverse();
        }
        rig.report(Format::Statement, &files[..1]).await;
        let expected = if is_reversal_first {
            (2_000, -2_000)
        } else {
            (0, 0)
        };
        assert_eq!(
            (rig.open_minor(&invoice).await, rig.waiting_minor().await),
            expected
        );
        rig.report(Format::Statement, &files).await;
        rig.report(Format::Notification, &files).await;
        assert_eq!(rig.open_minor(&invoice).await, 2_000);
        assert_eq!(
            (rig.unmatched().await, rig.balance("bank").await),
            (vec![], 0)
        );
    }
    rig.assert_ledger_agrees().await;
}

#[tokio::test]
async fn the_parts_of_a_batch_do_not_count_after_its_total_was_assigned() {
    let rig = InvoiceRig::start().await;
    let invoice = rig.invoice(1).await;
    let batch = [Movement {
        parts: vec![(20, "A".to_owned()), (5, "B".to_owned())],
        ..Movement::new("R1", "2008-05-19", 0, "")
    }];
    rig.report(Format::Statement, &batch).await;
    let total = rig.unmatched().await.remove(0);
    rig.pay(&invoice, 2_000, &total.name, &new_id())
        .await
        .unwrap();
    rig.report(Format::Notification, &batch).await;
    assert_eq!(rig.waiting_minor().await, 500);
}

#[tokio::test]
async fn waiting_money_holds_the_reminder_and_a_deducted_rest_is_written_off() {
    let rig = InvoiceRig::start().await;
    let invoice = rig.invoice(2).await;
    rig.report(
        Format::Statement,
        &[Movement::new("R1", "2008-05-20", 39, &invoice.number)],
    )
    .await;
    rig.work_at("2008-06-11T18:00:00Z").await;
    assert_eq!(rig.get(&invoice).await.reminder_count, 0);
    let transfer = rig.unmatched().await.remove(0);
    assert_eq!(
        rig.pay(&invoice, 3_900, &transfer.name, &new_id())
            .await
            .unwrap(),
        100
    );
    rig.work_at("2008-06-11T18:01:00Z").await;
    assert_eq!(rig.get(&invoice).await.reminder_count, 1);

    let write_off = async |amount_minor| {
        let request = proto::CreateCreditNoteRequest {
            request_id: new_id(),
            invoice: invoice.name.clone(),
            amount: usd(amount_minor),
            reason: "Discount".to_owned(),
            operator: OPERATOR.to_owned(),
            ..proto::CreateCreditNoteRequest::default()
        };
        rig.api.create_credit_note(Request::new(request)).await
    };
    assert_eq!(reason(write_off(4_001).await), "CREDIT_TOO_HIGH");
    write_off(100).await.unwrap();
    assert_eq!(rig.open_minor(&invoice).await, 0);
    rig.assert_ledger_agrees().await;
}

#[tokio::test]
async fn a_reversal_that_is_not_certain_waits_for_an_operator() {
    let rig = InvoiceRig::start().await;
    rig.save_layout().await;
    let invoice = rig.invoice(1).await;
    let paying = |reference, number: &str| {
        Movement::new(
            reference,
            "2008-05-19",
            20,
            &format!("Payment for taxi rides in February invoice {number}"),
        )
    };
    let hotel = paying("hotel", &invoice.number);
    rig.report(Format::Statement, std::slice::from_ref(&hotel))
        .await;

    let school = Movement {
        day: "2008-05-20".to_owned(),
        ..paying("school", "SF-INV-2008-000987")
    };
    rig.report(Format::Statement, &[school.reversed()]).await;
    rig.report(Format::Csv, &[hotel.reversed()]).await;
    assert_eq!(
        (rig.open_minor(&invoice).await, rig.waiting_minor().await),
        (0, -4_000)
    );

    rig.report(Format::Statement, &[hotel.reversed()]).await;
    assert_eq!(
        (rig.open_minor(&invoice).await, rig.waiting_minor().await),
        (2_000, -2_000)
    );
}

#[tokio::test]
async fn equal_payments_with_different_end_to_end_ids_count_once_each() {
    let rig = InvoiceRig::start().await;
    let report = file(
        Format::Report,
        &[Movement::new("", "2008-05-19", 42, "Rides in May")],
    );
    for (id, expected) in [(1, 4_200), (2, 8_400), (1, 8_400)] {
        let with_id = format!("<TxDtls><Refs><EndToEndId>ORDER-{id}</EndToEndId></Refs>");
        rig.import_file(report.replace("<TxDtls>", &with_id), &new_id())
            .await
            .unwrap();
        assert_eq!(rig.waiting_minor().await, expected);
    }
}
