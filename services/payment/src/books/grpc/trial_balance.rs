//! The RPC `PaymentService.GetTrialBalance`.

use std::collections::BTreeMap;

use hexcab_ledger::{Account, Balance};
use hexcab_proto::payment::v1::{self as proto, GetTrialBalanceRequest, GetTrialBalanceResponse};
use hexcab_types::{Currency, Money, MoneyError};
use tonic::{Request, Response, Status};

use crate::{books::store::BookStore, database::StoreError, wire::fields::some};

pub async fn get_trial_balance(
    store: &BookStore,
    request: Request<GetTrialBalanceRequest>,
) -> Result<Response<GetTrialBalanceResponse>, Status> {
    let request = request.into_inner();
    let balances = if request.without_settled {
        store.unsettled_balances().await?
    } else {
        store.trial_balance().await?
    };
    let accounts = if request.summed {
        summed(&balances).map_err(StoreError::from)?
    } else {
        balances.iter().map(balance).collect()
    };
    Ok(Response::new(GetTrialBalanceResponse { accounts }))
}

pub fn balance(balance: &Balance) -> proto::AccountBalance {
    proto::AccountBalance {
        account: balance.account.to_string(),
        posted: some(balance.net()),
        pending: some(pending(balance)),
    }
}

/// The balances of all accounts, with one sum each for riders, drivers, fleets and customers.
///
/// # Errors
/// Fails if a sum exceeds the range of 64-bit integers.
pub fn summed(balances: &[Balance]) -> Result<Vec<proto::AccountBalance>, MoneyError> {
    let mut sums: BTreeMap<(String, Currency), (Money, Money)> = BTreeMap::new();
    for balance in balances {
        let name = match balance.account {
            Account::Rider(_) => "riders".to_owned(),
            Account::Driver(_) => "drivers".to_owned(),
            Account::Fleet(_) => "fleets".to_owned(),
            Account::Customer(_) => "customers".to_owned(),
            Account::Processor
            | Account::Disputes
            | Account::Terminal
            | Account::Revenue
            | Account::Commissions
            | Account::Tax
            | Account::Fees
            | Account::Losses
            | Account::Payouts
            | Account::Bank => balance.account.to_string(),
        };
        let zero = Money::zero(balance.currency);
        let sum = sums.entry((name, balance.currency)).or_insert((zero, zero));
        *sum = (sum.0.plus(balance.net())?, sum.1.plus(pending(balance))?);
    }
    let account = |((account, _), (posted, pending)): ((String, Currency), (Money, Money))| {
        proto::AccountBalance {
            account,
            posted: some(posted),
            pending: some(pending),
        }
    };
    Ok(sums.into_iter().map(account).collect())
}

fn pending(balance: &Balance) -> Money {
    let minor = balance.totals.credits_pending - balance.totals.debits_pending;
    Money::new(minor, balance.currency)
}
