//! Groups that are submitted together have the effect of the same groups one after the other.

use hexcab_ledger::{Account, LedgerError, Refusal, Transfer};

use crate::rig::{Rig, driver, pend, post, post_pending, rider, void};

async fn submit_all(rig: &Rig, groups: &[Vec<Transfer>]) -> Result<(), LedgerError> {
    rig.pg
        .serializable("test.submit_all", |mut tx| async move {
            hexcab_ledger::submit_all(&mut tx, groups).await
        })
        .await
}

#[tokio::test]
async fn each_group_is_applied_once_even_if_it_exists_or_is_repeated() {
    let rig = Rig::start().await;
    let hold = pend(Account::Processor, rider(1), 1_000);
    let capture = vec![post_pending(&hold, 800), post(rider(1), driver(1), 600)];
    submit_all(&rig, &[vec![hold], capture.clone()])
        .await
        .unwrap();
    let fee = vec![post(rider(1), driver(2), 50)];
    submit_all(&rig, &[capture, fee.clone()]).await.unwrap();
    let tip = vec![post(rider(1), driver(1), 20)];
    submit_all(&rig, &[fee, tip.clone()]).await.unwrap();
    let second_tip = vec![post(rider(1), driver(1), 5)];
    submit_all(&rig, &[second_tip.clone(), second_tip, tip])
        .await
        .unwrap();

    assert_eq!(rig.usd(rider(1)).await, [125, 0, 0]);
    assert_eq!(rig.usd(driver(1)).await, [625, 0, 0]);
    assert_eq!(rig.violations().await, []);
}

#[tokio::test]
async fn one_refused_group_refuses_all() {
    let rig = Rig::start().await;
    let hold = pend(Account::Processor, rider(1), 1_000);
    let fee = post(rider(2), driver(1), 50);
    submit_all(&rig, &[vec![hold], vec![fee]]).await.unwrap();
    let other_fee = Transfer {
        id: fee.id,
        ..post(rider(2), driver(1), 51)
    };
    for (second, expected) in [
        (post_pending(&hold, 800), Refusal::AlreadyVoided(hold.id)),
        (other_fee, Refusal::TransferExists(fee.id)),
    ] {
        let refused = submit_all(&rig, &[vec![void(&hold)], vec![second]]).await;
        assert!(
            matches!(refused, Err(LedgerError::Refused(refusal)) if refusal == expected),
            "{refused:?}"
        );
        assert_eq!(rig.usd(rider(1)).await, [0, 0, 1_000]);
    }
}
