//! Payouts to the bank accounts that drivers have stored, over the service's API.

use std::{
    io::Write as _,
    path::Path,
    process::{Command, Stdio},
};

use hexcab_chassis::status;
use hexcab_payment::{app::grpc::Payments, payouts::domain::pain001::Debtor};
use hexcab_proto::payment::v1::{
    ConfirmPayoutBatchRequest, CreatePayoutBatchRequest, FailedPayout, GetPayoutAccountRequest,
    GetPayoutBatchRequest, GetPayoutFileRequest, GetPayoutFileResponse, LeftOutReason,
    ListPayoutBatchesRequest, PayoutAccount, PayoutAccounts, PayoutBatch, PayoutFileFormat,
    PayoutLineState, PayoutState, SetPayoutAccountRequest,
    payment_service_server::PaymentService as _,
};
use hexcab_types::{Currency, DriverId};
use tonic::{Code, Request, Status};
use uuid::Uuid;

use crate::rig::{Ride, Rig};

const GERMAN: &str = "DE89 3704 0044 0532 0130 00";
const FRENCH: &str = "FR14 2004 1010 0505 0001 3M02 606";

/// The payment service of a fleet that pays its drivers by SEPA.
fn payments(rig: &Rig) -> Payments {
    let debtor = Debtor::new("Fleet", FRENCH, "").unwrap();
    Payments::new(rig.db.clone(), debtor)
}

/// Completes a ride in euros, and returns its driver, who is owed 14.00.
async fn driver_with_pay(rig: &Rig) -> DriverId {
    let ride = Ride::new();
    for event in [ride.requested(), ride.completed(2_000)] {
        rig.deliver(&Ride::in_currency(&event, Currency::Eur)).await;
    }
    rig.run_due_steps().await;
    ride.driver
}

fn new_account(driver: DriverId, holder: &str, iban: &str) -> SetPayoutAccountRequest {
    SetPayoutAccountRequest {
        request_id: Uuid::now_v7().to_string(),
        driver: driver.name(),
        changed_by: driver.name(),
        holder: holder.to_owned(),
        iban: iban.to_owned(),
        ..SetPayoutAccountRequest::default()
    }
}

async fn set(
    payments: &Payments,
    request: SetPayoutAccountRequest,
) -> Result<PayoutAccount, Status> {
    let answer = payments.set_payout_account(Request::new(request)).await?;
    Ok(answer.into_inner().account.unwrap())
}

fn batch_for(accounts: PayoutAccounts) -> CreatePayoutBatchRequest {
    CreatePayoutBatchRequest {
        request_id: Uuid::now_v7().to_string(),
        currency_code: "EUR".into(),
        accounts: accounts.into(),
        ..CreatePayoutBatchRequest::default()
    }
}

async fn create(
    payments: &Payments,
    request: CreatePayoutBatchRequest,
) -> Result<PayoutBatch, Status> {
    let answer = payments.create_payout_batch(Request::new(request)).await?;
    Ok(answer.into_inner().batch.unwrap())
}

async fn file(
    payments: &Payments,
    batch: &PayoutBatch,
    format: PayoutFileFormat,
) -> Result<GetPayoutFileResponse, Status> {
    let request = GetPayoutFileRequest {
        name: batch.name.clone(),
        format: format.into(),
    };
    let answer = payments.get_payout_file(Request::new(request)).await?;
    Ok(answer.into_inner())
}

fn refusal(status: &Status) -> (Code, String) {
    (status.code(), status::reason(status).unwrap_or_default())
}

/// Checks a file against the schema of pain.001.001.09. `./dev test` installs the schema.
fn validate(file: &[u8]) {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR"));
    let python = tests.join("../../target/tools/pain001/bin/python");
    if !python.is_file() {
        hexcab_fixtures::skip("the schema of pain.001 is not installed; ./dev test installs it");
        return;
    }
    let mut validator = Command::new(python)
        .arg(tests.join("tests/pain001/validate.py"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    validator.stdin.take().unwrap().write_all(file).unwrap();
    let output = validator.wait_with_output().unwrap();
    let errors = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{errors}");
}

#[tokio::test]
async fn a_sepa_batch_has_a_valid_file_and_lists_the_drivers_whom_it_cannot_pay() {
    let rig = Rig::start().await;
    let payments = payments(&rig);
    let german = driver_with_pay(&rig).await;
    let french = driver_with_pay(&rig).await;
    let local = driver_with_pay(&rig).await;
    let none = driver_with_pay(&rig).await;
    let account = set(&payments, new_account(german, "Jörg Weiß", GERMAN))
        .await
        .unwrap();
    assert_eq!(account.number_end, "3000", "most of the number is hidden");
    assert_eq!(account.sepa_holder, "Joerg Weiss");
    let with_bic = SetPayoutAccountRequest {
        bic: "PSSTFRPPLIL".into(),
        ..new_account(french, "Zoë d’Arc, née \"Noël\"", FRENCH)
    };
    let refused = set(&payments, with_bic.clone()).await.unwrap_err();
    assert!(refused.message().starts_with("holder: must not contain"));
    let with_bic = SetPayoutAccountRequest {
        holder: "Zoë d’Arc & Fils".into(),
        ..with_bic
    };
    set(&payments, with_bic).await.unwrap();
    let british = SetPayoutAccountRequest {
        country: "GB".into(),
        bank_code: "20-00-00".into(),
        account_number: "55779911".into(),
        ..new_account(local, "Bob Ray", "")
    };
    set(&payments, british).await.unwrap();

    let request = batch_for(PayoutAccounts::Sepa);
    let batch = create(&payments, request.clone()).await.unwrap();
    let paid: Vec<&str> = batch.lines.iter().map(|line| &*line.driver).collect();
    assert_eq!(paid, [german.name(), french.name()]);
    let left_out: Vec<(String, LeftOutReason)> = batch
        .left_out
        .iter()
        .map(|one| (one.driver.clone(), one.reason()))
        .collect();
    let expected = [
        (local.name(), LeftOutReason::NotSepa),
        (none.name(), LeftOutReason::NoAccount),
    ];
    assert_eq!(left_out, expected);
    let repeated = create(&payments, request).await.unwrap();
    assert_eq!(repeated, batch);

    let pain001 = file(&payments, &batch, PayoutFileFormat::Pain001)
        .await
        .unwrap();
    validate(&pain001.content);
    let text = String::from_utf8(pain001.content).unwrap();
    for part in [
        "Zoe d&apos;Arc + Fils",
        "<CtrlSum>28.00</CtrlSum>",
        "PSSTFRPPLIL",
    ] {
        assert!(text.contains(part), "{part} is not in {text}");
    }
    let csv = file(&payments, &batch, PayoutFileFormat::Unspecified)
        .await
        .unwrap();
    assert_eq!(csv.sha256, batch.file_sha256);
    assert!(
        String::from_utf8(csv.content)
            .unwrap()
            .contains(",DE,,DE89370400440532013000,")
    );

    // The bank names a payment that it could not make by its reference.
    let failed = |reference: &str| ConfirmPayoutBatchRequest {
        request_id: Uuid::now_v7().to_string(),
        name: batch.name.clone(),
        failed: vec![FailedPayout {
            reference: reference.to_owned(),
            reason: "AC04 the account is closed".into(),
            ..FailedPayout::default()
        }],
    };
    let unknown = payments.confirm_payout_batch(Request::new(failed("17")));
    let unknown = refusal(&unknown.await.unwrap_err());
    assert_eq!(unknown, (Code::InvalidArgument, "NO_SUCH_LINE".into()));
    let reference = &batch.lines[1].reference;
    assert!(text.contains(&format!("<EndToEndId>{reference}</EndToEndId>")));
    let confirmed = payments
        .confirm_payout_batch(Request::new(failed(reference)))
        .await
        .unwrap()
        .into_inner()
        .batch
        .unwrap();
    let states: Vec<PayoutLineState> = confirmed.lines.iter().map(|line| line.state()).collect();
    assert_eq!(states, [PayoutLineState::Paid, PayoutLineState::Failed]);
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_batch_keeps_its_accounts_and_a_changed_account_is_not_paid_for_a_day() {
    let rig = Rig::start().await;
    let payments = payments(&rig);
    let driver = driver_with_pay(&rig).await;
    let first = new_account(driver, "Ann Lee", GERMAN);
    let stored = set(&payments, first.clone()).await.unwrap();
    let batch = create(&payments, batch_for(PayoutAccounts::Any))
        .await
        .unwrap();
    let before = file(&payments, &batch, PayoutFileFormat::Csv)
        .await
        .unwrap();

    let operator = "operators/00000000-0000-0000-0000-000000000007";
    let second = SetPayoutAccountRequest {
        changed_by: operator.into(),
        ..new_account(driver, "Ann Lee", FRENCH)
    };
    let changed = set(&payments, second.clone()).await.unwrap();
    assert_eq!(
        (&*changed.number_end, &*changed.changed_by),
        ("2606", operator)
    );
    assert_eq!(
        set(&payments, first).await.unwrap(),
        stored,
        "a repeated request"
    );
    let same = SetPayoutAccountRequest {
        request_id: Uuid::now_v7().to_string(),
        ..second
    };
    assert_eq!(
        set(&payments, same).await.unwrap(),
        changed,
        "the same account"
    );
    let request = GetPayoutAccountRequest {
        driver: driver.name(),
    };
    let current = payments.get_payout_account(Request::new(request)).await;
    assert_eq!(current.unwrap().into_inner().account, Some(changed));

    let after = file(&payments, &batch, PayoutFileFormat::Csv)
        .await
        .unwrap();
    assert_eq!(after, before, "the batch still pays to the first account");
    let request = GetPayoutBatchRequest {
        name: batch.name.clone(),
    };
    let read = payments.get_payout_batch(Request::new(request)).await;
    assert_eq!(read.unwrap().into_inner().batch.unwrap(), batch);
    let failed = ConfirmPayoutBatchRequest {
        request_id: Uuid::now_v7().to_string(),
        name: batch.name.clone(),
        failed: vec![FailedPayout {
            driver: driver.name(),
            reason: "closed".into(),
            ..FailedPayout::default()
        }],
    };
    payments
        .confirm_payout_batch(Request::new(failed))
        .await
        .unwrap();
    let listed = ListPayoutBatchesRequest::default();
    let listed = payments
        .list_payout_batches(Request::new(listed))
        .await
        .unwrap()
        .into_inner()
        .batches;
    let confirmed = PayoutBatch {
        state: PayoutState::Confirmed.into(),
        confirm_time: listed[0].confirm_time,
        lines: Vec::new(),
        ..batch
    };
    assert_eq!(listed, [confirmed]);
    let refused = create(&payments, batch_for(PayoutAccounts::Any)).await;
    let refused = refusal(&refused.unwrap_err());
    assert_eq!(
        refused,
        (Code::FailedPrecondition, "NO_PAYABLE_ACCOUNT".into())
    );
    let other = driver_with_pay(&rig).await;
    set(&payments, new_account(other, "Bob Ray", GERMAN))
        .await
        .unwrap();
    let next = create(&payments, batch_for(PayoutAccounts::Any))
        .await
        .unwrap();
    assert_eq!(next.left_out[0].reason(), LeftOutReason::AccountChanged);
    assert_eq!((next.left_out.len(), next.lines.len()), (1, 1));
}

#[tokio::test]
async fn a_batch_without_accounts_pays_every_driver_and_names_no_account() {
    let rig = Rig::start().await;
    let payments = payments(&rig);
    let with_account = driver_with_pay(&rig).await;
    let _without_account = driver_with_pay(&rig).await;
    let account = new_account(with_account, "Ann Lee", GERMAN);
    set(&payments, account).await.unwrap();
    let batch = create(&payments, batch_for(PayoutAccounts::Unspecified))
        .await
        .unwrap();
    assert_eq!((batch.lines.len(), batch.left_out.len()), (2, 0));
    assert!(batch.lines.iter().all(|line| line.account.is_none()));
    let csv = file(&payments, &batch, PayoutFileFormat::Csv)
        .await
        .unwrap();
    let csv = String::from_utf8(csv.content).unwrap();
    let columns = "record,batch,number,driver,amount_minor,currency,exponent,as_of";
    assert_eq!(csv.lines().next(), Some(columns));
    let refused = file(&payments, &batch, PayoutFileFormat::Pain001).await;
    let refused = refusal(&refused.unwrap_err());
    assert_eq!(
        refused,
        (Code::FailedPrecondition, "NOT_A_SEPA_BATCH".into())
    );
}

#[tokio::test]
async fn sepa_payouts_need_a_debtor_and_euros() {
    let rig = Rig::start().await;
    let without_debtor = Payments::new(rig.db.clone(), None);
    let refused = create(&without_debtor, batch_for(PayoutAccounts::Sepa)).await;
    let refused = refusal(&refused.unwrap_err());
    assert_eq!(
        refused,
        (Code::FailedPrecondition, "DEBTOR_NOT_CONFIGURED".into())
    );
    let dollars = CreatePayoutBatchRequest {
        currency_code: "USD".into(),
        ..batch_for(PayoutAccounts::Sepa)
    };
    let refused = create(&payments(&rig), dollars).await.unwrap_err();
    assert!(refused.message().starts_with("currency_code: must be EUR"));
}

#[tokio::test]
async fn only_the_driver_or_an_operator_changes_an_account() {
    let rig = Rig::start().await;
    let payments = payments(&rig);
    let driver = Ride::new().driver;
    let by_another_driver = SetPayoutAccountRequest {
        changed_by: Ride::new().driver.name(),
        ..new_account(driver, "Ann Lee", GERMAN)
    };
    let refused = set(&payments, by_another_driver).await.unwrap_err();
    assert!(refused.message().starts_with("changed_by: "), "{refused}");
    let request = GetPayoutAccountRequest {
        driver: driver.name(),
    };
    let missing = payments.get_payout_account(Request::new(request)).await;
    let missing = refusal(&missing.unwrap_err());
    assert_eq!(missing, (Code::NotFound, "PAYOUT_ACCOUNT_NOT_FOUND".into()));
}

#[tokio::test]
async fn paused_payouts_give_neither_a_batch_nor_a_file() {
    let rig = Rig::start().await;
    let payments = payments(&rig);
    driver_with_pay(&rig).await;
    let new_batch = || create(&payments, batch_for(PayoutAccounts::Unspecified));
    let batch = new_batch().await.unwrap();
    driver_with_pay(&rig).await;
    sqlx::query("INSERT INTO paused_access VALUES (gen_random_uuid())")
        .execute(rig.pg.pool())
        .await
        .unwrap();
    let paused = (Code::FailedPrecondition, "PAYOUTS_PAUSED".to_owned());
    assert_eq!(refusal(&new_batch().await.unwrap_err()), paused);
    let refused = file(&payments, &batch, PayoutFileFormat::Csv).await;
    assert_eq!(refusal(&refused.unwrap_err()), paused);
}
