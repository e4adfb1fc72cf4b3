//! `hexcab ledger post`: enters a transfer that hexcab cannot know.

use anyhow::Context as _;
use hexcab_chassis::client::Channel;
use hexcab_proto::payment::v1::{
    PostTransferRequest, payment_service_client::PaymentServiceClient,
};
use hexcab_types::{Currency, Money};
use serde_json::json;
use tonic::Code;
use uuid::Uuid;

use super::refused;
use crate::cli::PostArguments;

pub async fn run(
    channel: Channel,
    currency: Currency,
    transfer: PostArguments,
    json: bool,
) -> anyhow::Result<()> {
    let amount = parse_amount(&transfer.amount, currency).with_context(|| {
        format!(
            "{:?} is no amount in {}; use a point for decimals, and no other separator",
            transfer.amount, currency
        )
    })?;
    let id = transfer.id.unwrap_or_else(Uuid::now_v7);
    let request = PostTransferRequest {
        request_id: id.to_string(),
        code: transfer.code,
        debit: transfer.debit.clone(),
        credit: transfer.credit.clone(),
        amount: Some(amount.into()),
    };
    match PaymentServiceClient::new(channel)
        .post_transfer(request)
        .await
    {
        Ok(_) if json => println!("{}", json!({"id": id})),
        Ok(_) => println!(
            "posted {amount} as {id}: debit {}, credit {}",
            transfer.debit, transfer.credit
        ),
        Err(status) if status.code() == Code::InvalidArgument => {
            return Err(refused(status));
        }
        Err(status) => {
            let remedy = format!("the transfer may have been posted; retry with --id {id}");
            return Err(refused(status).context(remedy));
        }
    }
    Ok(())
}

fn parse_amount(text: &str, currency: Currency) -> Option<Money> {
    let digits = currency.minor_digits() as usize;
    let (major, fraction) = text.split_once('.').unwrap_or((text, ""));
    let minor = format!("0{major}{fraction:0<digits$}").parse().ok()?;
    (fraction.len() <= digits).then_some(Money::new(minor, currency))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_amount_with_a_separator_of_thousands_is_not_guessed() {
        let minor = ["1250", "12.5", "0.05", "1.250", "1,250", "-3"]
            .map(|text| parse_amount(text, Currency::Usd).map(|amount| amount.minor));
        assert_eq!(
            minor,
            [Some(125_000), Some(1_250), Some(5), None, None, None]
        );
    }
}
