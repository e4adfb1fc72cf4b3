//! Complete tables of the comparison, written by hand.

use hexcab_types::Timestamp;
use uuid::Uuid;

use super::*;
use crate::{intents::domain::ProcessorId, processor::Label};

fn intent() -> IntentId {
    Uuid::from_u128(7).into()
}

fn usd(minor: i64) -> Money {
    Money::new(minor, Currency::Usd)
}

fn label() -> Option<Label> {
    Some(Label {
        purpose: Purpose::Trip(intent()),
        key: "k-hold".into(),
    })
}

fn theirs(status: PaymentStatus) -> Payment {
    Payment {
        id: ProcessorId("pi_1".into()),
        status,
        amount: usd(2_000),
        label: label(),
        created_at: Timestamp::UNIX_EPOCH,
    }
}

fn ours(expected: ExpectedState) -> OurRecords {
    OurRecords {
        purpose: Purpose::Trip(intent()),
        currency: Currency::Usd,
        busy: false,
        payments: vec![OurPayment {
            id: Some("pi_1".into()),
            key: "k-hold".into(),
            expected,
        }],
        refunds: Vec::new(),
        disputes: Vec::new(),
    }
}

#[test]
fn comparing_each_expected_state_gives_the_result_in_the_table() {
    use Kind::{AmountDiffers as A, MissingHere as H, StateDiffers as S};
    let answers = [
        PaymentStatus::Held,
        PaymentStatus::Captured {
            amount_minor: 1_500,
        },
        PaymentStatus::Canceled,
        PaymentStatus::Declined { code: "x".into() },
        PaymentStatus::Open {
            status: "processing".into(),
            confirm_url: None,
        },
    ];
    #[rustfmt::skip]
    let table = [
        //                 held     taken 1500  canceled  declined  open
        (ExpectedState::Held(2_000),  [None,    Some(S),    Some(S),  Some(S),  Some(S)]),
        (ExpectedState::Held(1_999),  [Some(A), Some(S),    Some(S),  Some(S),  Some(S)]),
        (ExpectedState::Taken(1_500), [Some(S), None,       Some(S),  Some(S),  Some(S)]),
        (ExpectedState::Taken(1_501), [Some(S), Some(A),    Some(S),  Some(S),  Some(S)]),
        (ExpectedState::GivenBack,    [Some(S), Some(S),    None,     Some(S),  Some(S)]),
        (ExpectedState::Refused,      [Some(S), Some(S),    None,     None,     Some(S)]),
        (ExpectedState::Nothing,      [Some(H), Some(H),    None,     None,     None]),
        (ExpectedState::Open,         [None,    None,       None,     None,     None]),
    ];
    for (expected_state, row) in table {
        for (answer, expected) in answers.iter().zip(row) {
            let found = payment(Some(&ours(expected_state)), &theirs(answer.clone()));
            assert_eq!(
                found.map(|finding| finding.kind),
                expected,
                "{expected_state:?} × {answer:?}"
            );
        }
    }
}

#[test]
fn only_unknown_payments_with_our_metadata_are_reported_as_missing_here() {
    let kind =
        |ours: Option<&OurRecords>, theirs: &Payment| payment(ours, theirs).map(|found| found.kind);
    let held = theirs(PaymentStatus::Held);
    assert_eq!(kind(None, &held), Some(Kind::MissingHere));
    let foreign = Payment {
        label: None,
        ..held.clone()
    };
    assert_eq!(kind(None, &foreign), None);
    // The step has a payment, and this is another one: the money was held twice.
    let second = Payment {
        id: ProcessorId("pi_2".into()),
        ..held.clone()
    };
    assert_eq!(
        kind(Some(&ours(ExpectedState::Held(2_000))), &second),
        Some(Kind::MissingHere)
    );
    // The response with the id was lost, so the payment is found by its idempotency key.
    let mut declined = ours(ExpectedState::Refused);
    declined.payments[0].id = None;
    assert_eq!(kind(Some(&declined), &held), Some(Kind::StateDiffers));
    let refused = theirs(PaymentStatus::Declined { code: "x".into() });
    assert_eq!(kind(Some(&declined), &refused), None);
}

#[test]
fn the_same_number_in_another_currency_is_a_different_amount() {
    let yen = Payment {
        amount: Money::new(2_000, Currency::Jpy),
        ..theirs(PaymentStatus::Held)
    };
    let found = payment(Some(&ours(ExpectedState::Held(2_000))), &yen).unwrap();
    assert_eq!(found.kind, Kind::AmountDiffers);
}

fn refund(id: &str, key: Option<&str>, minor: i64, status: RefundStatus) -> Refund {
    Refund {
        id: id.into(),
        payment: Some(ProcessorId("pi_1".into())),
        amount: usd(minor),
        status,
        label: key.map(|key| Label {
            purpose: Purpose::Trip(intent()),
            key: key.into(),
        }),
        created_at: Timestamp::UNIX_EPOCH,
    }
}

fn with_refund(id: Option<&str>, done: Option<bool>) -> OurRecords {
    let mut ours = ours(ExpectedState::Taken(1_500));
    ours.refunds.push(OurRefund {
        id: id.map(Into::into),
        payment: "pi_1".into(),
        key: "k-refund".into(),
        amount: 300,
        done,
    });
    ours
}

#[test]
fn refunds_are_compared_by_id_or_key_and_amount_and_state() {
    let taken = theirs(PaymentStatus::Captured {
        amount_minor: 1_500,
    });
    let kinds = |ours: &OurRecords, refund: Option<Refund>| -> Vec<Kind> {
        let all: Vec<Refund> = refund.into_iter().collect();
        let found = refunds(Some(ours), &taken, &all);
        found.into_iter().map(|finding| finding.kind).collect()
    };
    let failed = || RefundStatus::Failed { reason: "x".into() };
    let made = |minor, status| Some(refund("re_1", Some("k-refund"), minor, status));
    let done = with_refund(Some("re_1"), Some(true));
    assert_eq!(kinds(&done, made(300, RefundStatus::Succeeded)), []);
    assert_eq!(kinds(&done, made(300, RefundStatus::Pending)), []);
    assert_eq!(
        kinds(&done, made(299, RefundStatus::Succeeded)),
        [Kind::AmountDiffers]
    );
    assert_eq!(kinds(&done, made(300, failed())), [Kind::StateDiffers]);
    assert_eq!(kinds(&done, None), [Kind::MissingThere]);

    let refused = with_refund(None, Some(false));
    assert_eq!(
        kinds(&refused, made(300, RefundStatus::Succeeded)),
        [Kind::StateDiffers]
    );
    assert_eq!(kinds(&refused, made(300, failed())), []);
    assert_eq!(kinds(&refused, None), []);

    let open = with_refund(None, None);
    assert_eq!(kinds(&open, made(300, RefundStatus::Succeeded)), []);
    assert_eq!(kinds(&open, None), []);

    let none = ours(ExpectedState::Taken(1_500));
    let by_hand = |minor| Some(refund("re_9", None, minor, RefundStatus::Succeeded));
    assert_eq!(kinds(&none, by_hand(400)), [Kind::MissingHere]);
    assert_eq!(
        kinds(&none, by_hand(500)),
        [],
        "the released part of the hold"
    );
    assert_eq!(
        kinds(&none, made(500, RefundStatus::Succeeded)),
        [Kind::MissingHere]
    );
}

#[test]
fn refunds_of_other_applications_are_ignored() {
    let foreign = Payment {
        label: None,
        ..theirs(PaymentStatus::Captured {
            amount_minor: 2_000,
        })
    };
    let made = refund("re_1", None, 5, RefundStatus::Succeeded);
    assert_eq!(refunds(None, &foreign, &[made]), []);
}

#[test]
fn disputes_are_compared_by_id_amount_and_state() {
    use DisputeStatus as D;
    let describe_dispute = |status, minor| Dispute {
        id: "dp_1".into(),
        payment: Some(ProcessorId("pi_1".into())),
        amount: usd(minor),
        status,
        respond_by: None,
        reason: "fraudulent".into(),
        created_at: Timestamp::UNIX_EPOCH,
    };
    let mut known = ours(ExpectedState::Taken(1_500));
    known.disputes.push(OurDispute {
        id: "dp_1".into(),
        amount: 1_500,
        status: D::Open,
    });
    let unknown = ours(ExpectedState::Taken(1_500));
    let kind = |ours: Option<&OurRecords>, theirs: Option<Dispute>| {
        dispute(ours, "dp_1", theirs.as_ref()).map(|finding| finding.kind)
    };
    assert_eq!(
        kind(Some(&known), Some(describe_dispute(D::Open, 1_500))),
        None
    );
    assert_eq!(
        kind(Some(&known), Some(describe_dispute(D::Lost, 1_500))),
        Some(Kind::StateDiffers)
    );
    assert_eq!(
        kind(Some(&known), Some(describe_dispute(D::Open, 1_400))),
        Some(Kind::AmountDiffers)
    );
    assert_eq!(kind(Some(&known), None), Some(Kind::MissingThere));
    assert_eq!(
        kind(Some(&unknown), Some(describe_dispute(D::Open, 1_500))),
        Some(Kind::MissingHere)
    );
    assert_eq!(
        kind(Some(&unknown), Some(describe_dispute(D::Inquiry, 1_500))),
        None
    );
    assert_eq!(
        kind(None, Some(describe_dispute(D::Open, 1_500))),
        None,
        "none of ours"
    );
}
