//! Operators manage customers, their members, desks and vouchers.

use serde_json::json;
use uuid::Uuid;

use crate::harness::{Harness, operator};

#[tokio::test]
async fn a_customer_can_be_sent_back_as_it_was_received() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    let customer = json!({
        "id": "", "number": 10_007, "city": "sf", "title": "Bay Clinic", "version": 3, "created_at": null,
        "address": {"street": "1 Main St", "addition": "Accounts", "post_code": "94105", "town": "San Francisco", "country": "US"},
        "vat_id": "DE123456789", "invoice_email": "accounts@example.com", "language": "de", "buyer_reference": "04011000",
        "payment_days": 30, "invoice_period": "BY_RIDE", "shows_passengers": true, "credit_limit_minor": 0, "is_blocked": true,
        "cost_centres": [{"code": "A", "title": "Dialysis"}],
        "fields": [{"label": "Patient", "is_required": true, "pattern": "P-[0-9]", "example": "P-1"}],
        "rules": {
            "hours": [{"weekdays": [1, 7], "from": "06:00", "to": "20:00"}],
            "areas": [{"title": "Clinic", "centre": {"lat": 37.75, "lon": -122.5}, "radius_m": 300}],
            "max_ride_minor": 8_000,
        },
        "price_terms": {
            "discount_bp": 500,
            "rates": [{"product": "standard", "base_minor": 1, "per_km_minor": 2, "per_minute_minor": 3, "minimum_minor": 4}],
        },
    });
    let created = operator
        .post("/v1/operator/customers", customer.clone())
        .await;
    assert_eq!((created.status, &created.body), (201, &customer));

    for (pointer, value, reason, field) in [
        ("/city", json!("la"), "CITY_UNKNOWN", "city"),
        (
            "/rules/max_ride_minor",
            json!(0),
            "FIELD_INVALID",
            "rules.max_ride_minor",
        ),
        (
            "/price_terms/rates/0/product",
            json!("boat"),
            "FIELD_INVALID",
            "price_terms.rates[0].product",
        ),
    ] {
        let mut invalid = customer.clone();
        *invalid.pointer_mut(pointer).unwrap() = value;
        let refused = operator.post("/v1/operator/customers", invalid).await;
        assert_eq!(refused.refused(400, reason).body["field"], field);
    }

    let members = format!("/v1/operator/customers/{}/members", Uuid::new_v4());
    let body = json!({"members": [{"contact": "(415) 555-0100"}, {"contact": "ana@example.com"}]});
    assert_eq!(operator.post(&members, body).await.status, 204);
    let saved = &harness.peers.calls("save_members")[0].body;
    assert!(
        saved.contains("+14155550100") && saved.contains("ana@example.com"),
        "{saved}"
    );
}

#[tokio::test]
async fn an_import_with_a_problem_saves_nothing_and_names_every_line() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    let import = async |csv: &str| {
        let body = json!({"csv": csv, "city": "sf"});
        operator
            .post("/v1/operator/customers/import", body)
            .await
            .body
    };
    let answer =
        import("city,title,payment_days\nla,Hotel,\n,,\n,,7\n,School,x\n,Bay Clinic,7\n").await;
    let problems = answer["problems"].as_array().unwrap();
    let places: Vec<_> = problems
        .iter()
        .map(|one| json!([one["line"], one["column"]]))
        .collect();
    assert_eq!(
        json!(places),
        json!([[2, "city"], [4, "title"], [5, "payment_days"]])
    );
    assert_eq!(answer["is_saved"], false);

    let answer = import("title;payment_days\nSchool;\nBay Clinic;7\n").await;
    let expected = json!({"is_saved": true, "created": 1, "changed": 1, "unchanged": 0, "problems": [], "problem_count": 0, "unused_columns": [],
            "changes": [{"line": 3, "title_before": "Bay Clinic", "title": "Bay Clinic", "columns": ["payment_days"]}]});
    assert_eq!(answer, expected);
    let calls = harness.peers.calls("import_customers");
    let dry_runs: Vec<_> = calls
        .iter()
        .map(|call| call.body.contains("dry_run: true"))
        .collect();
    assert_eq!(dry_runs, [true, false]);
}
