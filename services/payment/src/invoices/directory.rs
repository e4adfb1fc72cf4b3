//! Finds the two parties of an invoice: the customer in identity, and the company in the rules of
//! the customer's city.

use std::sync::Arc;

use async_trait::async_trait;
use hexcab_chassis::client::{Channel, ClientConfig, channel};
use hexcab_cities::City;
use hexcab_invoice::{BankAccount, Party};
use hexcab_proto::identity::v1::{
    self as identity, Customer, GetCustomerRequest, customer_service_client::CustomerServiceClient,
};
use hexcab_types::id::CustomerId;
use tonic::{Code, Status};

use super::domain::{
    draft::{BilledCustomer, Issuer, Parties},
    period::InvoicePeriod,
};
use crate::config::{Config, cities::Cities};

#[async_trait]
pub trait Customers: Send + Sync {
    async fn customer(&self, id: CustomerId) -> Result<Customer, Status>;
}

#[async_trait]
impl Customers for CustomerServiceClient<Channel> {
    async fn customer(&self, id: CustomerId) -> Result<Customer, Status> {
        let request = GetCustomerRequest { name: id.name() };
        let response = self.clone().get_customer(request).await?;
        let customer = response.into_inner().customer;
        customer.ok_or_else(|| Status::internal("the response has no customer"))
    }
}

#[derive(Debug, thiserror::Error)]
pub enum DirectoryError {
    #[error("invoices need the customers in identity; set peers.identity of payment")]
    NoIdentity,
    #[error("the city {0} is not in the setting `cities` of payment, so its company is unknown")]
    UnknownCity(String),
    #[error(
        "an invoice needs the name and address of the company; enter them in the console under Company, or under [company] in the city.toml of {0}"
    )]
    CompanyIncomplete(String),
    #[error("there is no such customer")]
    UnknownCustomer,
    #[error("cannot ask identity for the customer")]
    Identity(#[source] Status),
}

#[derive(Clone)]
pub struct Directory {
    customers: Option<Arc<dyn Customers>>,
    cities: Cities,
    requires_company: bool,
}

impl Directory {
    pub fn new(customers: Option<Arc<dyn Customers>>, cities: Cities) -> Self {
        Self {
            customers,
            cities,
            requires_company: false,
        }
    }

    /// Uses the identity service in `peers`, if there is one.
    ///
    /// # Errors
    /// If its endpoint is not a valid URL.
    pub fn connect(config: &Config, cities: Cities) -> anyhow::Result<Self> {
        if config.peers.identity.is_empty() {
            return Ok(Self::new(None, cities));
        }
        let client = ClientConfig {
            service_token: config.peers_token.clone(),
            ..ClientConfig::default()
        };
        let identity = CustomerServiceClient::new(channel(&config.peers.identity, &client)?);
        Ok(Self {
            requires_company: !config.trial,
            ..Self::new(Some(Arc::new(identity)), cities)
        })
    }

    /// Whether the city of this customer names a company with an address.
    pub fn has_company(&self, parties: &Parties) -> bool {
        let rules = self.cities.get(&parties.customer.city);
        rules.is_some_and(|rules| rules.get().company.is_complete())
    }

    /// # Errors
    /// If no invoice may be issued, because it would have no seller.
    pub fn require_company(&self, parties: &Parties) -> Result<(), DirectoryError> {
        if self.requires_company && !self.has_company(parties) {
            return Err(DirectoryError::CompanyIncomplete(
                parties.customer.city.clone(),
            ));
        }
        Ok(())
    }

    /// # Errors
    /// If the customer or their city is unknown, or identity does not answer.
    pub async fn parties(&self, id: CustomerId) -> Result<Parties, DirectoryError> {
        let customers = self.customers.as_ref().ok_or(DirectoryError::NoIdentity)?;
        let customer = customers.customer(id).await.map_err(|status| {
            if status.code() == Code::NotFound {
                DirectoryError::UnknownCustomer
            } else {
                DirectoryError::Identity(status)
            }
        })?;
        let rules = self
            .cities
            .get(&customer.city)
            .ok_or_else(|| DirectoryError::UnknownCity(customer.city.clone()))?;
        Ok(Parties {
            issuer: issuer(&rules.get()),
            customer: billed(id, customer),
        })
    }
}

fn issuer(city: &City) -> Issuer {
    let company = city.company();
    let has_account = !company.iban.is_empty() || !company.bank_details.is_empty();
    let bank_account = has_account.then(|| BankAccount {
        holder: company.name.clone(),
        iban: company.iban,
        bic: company.bic,
        details: company.bank_details,
    });
    // `address` is free text for receipts, and ends with the town in any form.
    let address = if company.town.is_empty() {
        company.address
    } else {
        lines([company.street])
    };
    Issuer {
        prefix: format!("{}-INV", company.receipt_prefix),
        time_zone: city.time_zone,
        language: city.language(),
        bank_account,
        seller: Party {
            name: company.name,
            address,
            post_code: company.post_code,
            town: company.town,
            country: company.country,
            tax_id: company.tax_id,
            email: company.email,
            phone: company.phone,
        },
    }
}

fn billed(id: CustomerId, customer: Customer) -> BilledCustomer {
    let period = match customer.invoice_period() {
        identity::InvoicePeriod::Unspecified | identity::InvoicePeriod::Monthly => {
            InvoicePeriod::Monthly
        }
        identity::InvoicePeriod::Weekly => InvoicePeriod::Weekly,
        identity::InvoicePeriod::ByRide => InvoicePeriod::ByRide,
    };
    let address = customer.address.unwrap_or_default();
    let cost_centres = customer.cost_centres.into_iter();
    BilledCustomer {
        id,
        number: customer.number,
        city: customer.city,
        buyer: Party {
            name: customer.title,
            address: lines([address.addition, address.street]),
            post_code: address.post_code,
            town: address.town,
            country: address.country,
            tax_id: customer.vat_id,
            email: customer.invoice_email,
            phone: String::new(),
        },
        language: customer.language,
        buyer_reference: customer.buyer_reference,
        payment_days: customer.payment_days.try_into().unwrap_or_default(),
        period,
        shows_passengers: customer.shows_passengers,
        cost_centres: cost_centres.map(|one| (one.code, one.title)).collect(),
    }
}

fn lines<const N: usize>(texts: [String; N]) -> Vec<String> {
    texts.into_iter().filter(|text| !text.is_empty()).collect()
}
