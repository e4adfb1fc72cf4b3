//! Operators create, change, import and find customers.

use hexcab_chassis::client::Channel;
use hexcab_proto::{
    common::v1::{AgreedRate, LatLng, PriceTerms},
    identity::v1::{
        CostCentre, Customer, CustomerField, GetCustomerRequest, ImportCustomersRequest,
        InvoicePeriod, ListCustomersRequest, OrderArea, OrderHours, OrderRules, PostalAddress,
        SaveCustomerRequest, customer_service_client::CustomerServiceClient,
    },
};
use tonic::Status;

use crate::{
    drivers::new_id,
    guards::refused_by,
    test_service::{TestService, assert_refused, refusal},
};

pub const CLINIC: LatLng = LatLng {
    lat_e7: 377_749_000,
    lon_e7: -1_224_194_000,
};

/// A new customer in which every field has a value.
pub fn clinic(title: &str) -> Customer {
    let centre = |code: &str| CostCentre {
        code: code.into(),
        title: "Ward".into(),
    };
    Customer {
        city: "sf".into(),
        title: title.into(),
        address: Some(PostalAddress {
            street: "1 Main St".into(),
            addition: "Accounts".into(),
            post_code: "94105".into(),
            town: "San Francisco".into(),
            country: "US".into(),
        }),
        vat_id: "DE123456789".into(),
        invoice_email: "office@example.com".into(),
        language: "de".into(),
        buyer_reference: "04011000-12345-03".into(),
        payment_days: 30,
        invoice_period: InvoicePeriod::ByRide.into(),
        shows_passengers: true,
        credit_limit_minor: Some(90_000),
        cost_centres: vec![centre("A"), centre("B")],
        fields: vec![CustomerField {
            label: "Patient".into(),
            is_required: true,
            pattern: "P-[0-9]+".into(),
            example: "P-1".into(),
        }],
        rules: Some(OrderRules {
            hours: vec![OrderHours {
                weekdays: vec![5, 7],
                from: "06:00".into(),
                to: "20:00".into(),
            }],
            areas: vec![OrderArea {
                title: "Clinic".into(),
                centre: Some(CLINIC),
                radius_m: 200,
            }],
            max_ride_minor: 8_000,
        }),
        price_terms: Some(PriceTerms {
            discount_bp: 500,
            rates: vec![AgreedRate {
                product: "standard".into(),
                base_minor: 300,
                per_km_minor: 180,
                per_minute_minor: 10,
                minimum_minor: 700,
            }],
        }),
        ..Customer::default()
    }
}

impl TestService {
    pub fn customers(&self) -> CustomerServiceClient<Channel> {
        CustomerServiceClient::new(self.channel.clone())
    }

    pub async fn save_customer(&self, id: &str, customer: Customer) -> Result<Customer, Status> {
        let request = SaveCustomerRequest {
            request_id: id.to_owned(),
            customer: Some(customer),
        };
        let saved = self.customers().save_customer(request).await?;
        Ok(saved.into_inner().customer.unwrap())
    }

    /// The numbers of the customers, read two per page.
    async fn customer_numbers(&self, city: &str, text: &str) -> Vec<i32> {
        let mut request = ListCustomersRequest {
            city: city.into(),
            text: text.into(),
            page_size: 2,
            page_token: String::new(),
        };
        let mut numbers = Vec::new();
        loop {
            let page = self
                .customers()
                .list_customers(request.clone())
                .await
                .unwrap()
                .into_inner();
            numbers.extend(page.customers.iter().map(|customer| customer.number));
            if page.next_page_token.is_empty() {
                return numbers;
            }
            request.page_token = page.next_page_token;
        }
    }
}

#[tokio::test]
async fn a_customer_is_created_once_and_keeps_its_number_and_city() {
    let service = TestService::start().await;
    let creation = new_id();
    let created = service
        .save_customer(&creation, clinic("Bay"))
        .await
        .unwrap();
    let expected = Customer {
        name: created.name.clone(),
        number: 10_001,
        version: 1,
        create_time: created.create_time,
        ..clinic("Bay")
    };
    assert_eq!(created, expected);
    let repeated = service.save_customer(&creation, clinic("Bay")).await;
    assert_eq!(repeated.unwrap(), created);
    let reused = service.save_customer(&creation, clinic("Other")).await;
    assert_refused(reused, "REQUEST_ID_REUSED");

    let change = new_id();
    let blocked = Customer {
        is_blocked: true,
        ..created.clone()
    };
    for _ in 0..2 {
        let changed = service
            .save_customer(&change, blocked.clone())
            .await
            .unwrap();
        assert_eq!((changed.version, changed.is_blocked), (2, true));
    }
    type Case = (fn(&mut Customer), &'static str);
    let cases: [Case; 5] = [
        (|it| it.version = 1, "CUSTOMER_CHANGED"),
        (|it| it.number += 1, "FIELD_INVALID"),
        (|it| it.city = "la".into(), "FIELD_INVALID"),
        (|it| it.name.clear(), "CUSTOMER_NUMBER_TAKEN"),
        (
            |it| it.name = format!("customers/{}", new_id()),
            "CUSTOMER_NOT_FOUND",
        ),
    ];
    for (change, reason) in cases {
        let mut customer = Customer {
            version: 0,
            ..created.clone()
        };
        change(&mut customer);
        assert_eq!(
            refusal(service.save_customer(&new_id(), customer).await).0,
            reason
        );
    }
    let request = GetCustomerRequest { name: created.name };
    let stored = service.customers().get_customer(request).await.unwrap();
    assert_eq!(stored.into_inner().customer.unwrap().version, 2);

    let last = Customer {
        number: 69_999,
        ..clinic("Last")
    };
    service.save_customer(&new_id(), last).await.unwrap();
    let next = service.save_customer(&new_id(), clinic("Next")).await;
    assert_refused(next, "CUSTOMERS_LIMITED");
    let pg = service.db.connect().await;
    let moved = refused_by(&pg, "UPDATE customers SET city = 'la'").await;
    assert_eq!(moved, "customers_keep_number_and_city");
}

#[tokio::test]
async fn an_import_saves_all_customers_or_none() {
    let service = TestService::start().await;
    let numbered = |number, city: &str, title| Customer {
        number,
        city: city.into(),
        ..clinic(title)
    };
    let import = async |id: &str, customers: &[Customer], dry_run| -> Vec<(i32, String)> {
        let request = ImportCustomersRequest {
            request_id: id.to_owned(),
            customers: customers.to_vec(),
            dry_run,
        };
        let answer = service.customers().import_customers(request).await.unwrap();
        let problems = answer.into_inner().problems.into_iter();
        problems.map(|one| (one.index, one.field)).collect()
    };
    let all = [
        numbered(0, "sf", "Hotel Müller"),
        numbered(10_001, "sf", "Bay Clinic"),
        numbered(10_007, "la", "School"),
        numbered(10_001, "sf", "Same number"),
        numbered(0, "sf", ""),
    ];
    let expected = [(3, String::new()), (4, "title".to_owned())];
    assert_eq!(import(&new_id(), &all, false).await, expected);
    assert!(import(&new_id(), &all[..3], true).await.is_empty());
    assert!(service.customer_numbers("", "").await.is_empty());

    let id = new_id();
    for _ in 0..2 {
        assert!(import(&id, &all[..3], false).await.is_empty());
    }
    for (city, text, expected) in [
        ("", "", &[10_001, 10_007, 10_008][..]),
        ("sf", "", &[10_001, 10_008]),
        ("", "MUELL", &[10_008]),
        ("", "10007", &[10_007]),
        ("sf", "school", &[]),
    ] {
        assert_eq!(
            service.customer_numbers(city, text).await,
            expected,
            "{city} {text}"
        );
    }
}
