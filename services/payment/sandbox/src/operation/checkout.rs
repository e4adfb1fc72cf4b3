//! Parses requests for the pages on which customers enter a card (`mode=setup`) or pay
//! (`mode=payment`).

use super::{
    Metadata, Operation,
    fields::{Fields, field, invalid, positive, required},
};
use crate::{amount, response::ApiResponse};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewSession {
    /// The customer who uses the page; `None` for a guest, who can only pay.
    pub customer: Option<String>,
    /// Where they continue afterwards.
    pub success_url: String,
    /// Where they continue if they change their mind.
    pub cancel_url: Option<String>,
    /// What they have to pay; `None` if they only enter a card.
    pub price: Option<Price>,
    pub metadata: Metadata,
}

/// What a customer has to pay on a page.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Price {
    /// Minor units of ISO 4217, more than zero.
    pub amount: i64,
    /// The ISO 4217 code in lower case.
    pub currency: String,
    pub description: String,
}

impl Operation {
    /// Parses a request for a new page.
    ///
    /// # Errors
    /// Returns status 400 with the name of the invalid field.
    pub fn create_session(fields: &Fields) -> Result<Self, ApiResponse> {
        let price = match field(fields, "mode") {
            Some("setup") => {
                check_setup_currency(fields)?;
                None
            }
            Some("payment") => Some(price(fields)?),
            Some(_) | None => return Err(invalid("mode", "must be setup or payment")),
        };
        let cancel_url = field(fields, "cancel_url").map(|url| web_address("cancel_url", url));
        let is_guest = price.is_some() && !fields.iter().any(|(name, _)| name == "customer");
        let customer = (!is_guest).then(|| required(fields, "customer"));
        Ok(Self::CreateSession(NewSession {
            customer: customer.transpose()?.map(str::to_owned),
            success_url: web_address("success_url", required(fields, "success_url")?)?,
            cancel_url: cancel_url.transpose()?,
            price,
            metadata: metadata(fields),
        }))
    }
}

/// Stripe needs a currency to choose the payment methods, unless the request lists them.
fn check_setup_currency(fields: &Fields) -> Result<(), ApiResponse> {
    let has_types = fields
        .iter()
        .any(|(name, _)| name.starts_with("payment_method_types["));
    match field(fields, "currency") {
        None if !has_types => Err(invalid(
            "currency",
            "is required in setup mode without payment_method_types",
        )),
        Some(code) if amount::currency(&code.to_ascii_lowercase()).is_none() => {
            Err(invalid("currency", "must be a three-letter ISO code"))
        }
        None | Some(_) => Ok(()),
    }
}

/// The price of the only item.
fn price(fields: &Fields) -> Result<Price, ApiResponse> {
    let name = "line_items[0][price_data][unit_amount]";
    let currency = required(fields, "line_items[0][price_data][currency]")?.to_ascii_lowercase();
    let asked = positive(fields, name)?.ok_or_else(|| invalid(name, "is required"))?;
    let description = required(fields, "line_items[0][price_data][product_data][name]")?;
    Ok(Price {
        amount: amount::charge(name, asked, &currency)?,
        description: description.to_owned(),
        currency,
    })
}

fn metadata(fields: &Fields) -> Metadata {
    let entry = |(name, value): &(String, String)| {
        let key = name.strip_prefix("payment_intent_data[metadata][")?;
        Some((key.strip_suffix(']')?.to_owned(), value.clone()))
    };
    fields.iter().filter_map(entry).collect()
}

/// The page has links to these addresses, so no other scheme is allowed.
fn web_address(name: &str, url: &str) -> Result<String, ApiResponse> {
    if url.starts_with("https://") || url.starts_with("http://") {
        Ok(url.to_owned())
    } else {
        Err(invalid(name, "must begin with https:// or http://"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(changes: &[(&str, &str)]) -> Result<Operation, ApiResponse> {
        let mut fields = vec![
            ("mode", "payment"),
            ("customer", "cus_1"),
            ("success_url", "https://rides.example/"),
            ("line_items[0][price_data][currency]", "USD"),
            ("line_items[0][price_data][unit_amount]", "500"),
            ("line_items[0][price_data][product_data][name]", "Rides"),
            ("payment_intent_data[metadata][rider]", "r1"),
        ];
        for (name, value) in changes {
            fields.retain(|(known, _)| known != name);
            fields.push((name, value));
        }
        let owned = |(name, value): (&str, &str)| (name.to_owned(), value.to_owned());
        Operation::create_session(&fields.into_iter().map(owned).collect::<Vec<_>>())
    }

    #[test]
    fn a_page_for_a_payment_has_a_price_and_one_for_a_card_has_none() {
        let Ok(Operation::CreateSession(new)) = parse(&[]) else {
            panic!("the request is valid");
        };
        let price = new.price.unwrap();
        assert_eq!((price.amount, price.currency.as_str()), (500, "usd"));
        assert_eq!(new.metadata["rider"], "r1");
        let Ok(Operation::CreateSession(new)) = parse(&[("mode", "setup"), ("currency", "usd")])
        else {
            panic!("the request is valid");
        };
        assert_eq!(new.price, None);
    }

    #[test]
    fn a_page_for_a_card_needs_a_currency_or_payment_method_types() {
        let setup = ("mode", "setup");
        assert!(parse(&[setup, ("payment_method_types[]", "card")]).is_ok());
        for more in [
            ("allowed_payment_method_types[]", "card"),
            ("currency", "dollar"),
        ] {
            let refused = parse(&[setup, more]).unwrap_err();
            assert!(refused.body.to_string().contains("currency"), "{refused:?}");
        }
    }

    #[test]
    fn an_invalid_page_is_refused_with_the_field() {
        for (name, value) in [
            ("mode", "subscription"),
            ("customer", ""),
            ("success_url", "javascript:alert(1)"),
            ("cancel_url", "file:///etc/passwd"),
            ("line_items[0][price_data][unit_amount]", "0"),
        ] {
            let refused = parse(&[(name, value)]).unwrap_err();
            assert!(refused.body.to_string().contains(name), "{refused:?}");
        }
    }
}
