//! Each rule of ordering refuses what breaks it, and nothing else.

use hexcab_types::Timestamp;
use uuid::Uuid;

use super::*;
use crate::customers::domain::{
    customer::CustomerAccount,
    order_rules::{OrderArea, OrderHours, OrderRules},
    orderer::{MemberId, VoucherCode},
};

fn north(degrees: f64) -> Point {
    Point::from_degrees(48.0 + degrees, 11.0).unwrap()
}

fn clinic(orderer: Orderer) -> Payer {
    let centre = |code: &str| CostCentre {
        code: code.to_owned(),
        title: String::new(),
    };
    let field = |label: &str, is_required, pattern: &str| CustomerField {
        label: label.to_owned(),
        is_required,
        pattern: pattern.to_owned(),
        example: "P-1".to_owned(),
    };
    let account = CustomerAccount {
        cost_centres: vec![centre("A"), centre("B")],
        fields: vec![field("Patient", true, "P-[0-9]"), field("Room", false, "")],
        rules: OrderRules {
            hours: vec![OrderHours {
                weekdays: Vec::new(),
                from: "06:00".parse().unwrap(),
                to: "20:00".parse().unwrap(),
            }],
            areas: vec![OrderArea {
                title: "Clinic".to_owned(),
                centre: north(0.0),
                radius_m: 200,
            }],
            max_ride_minor: Some(5_000),
        },
        ..CustomerAccount::default()
    };
    let customer = Customer {
        id: Uuid::from_u128(1).into(),
        number: 10_001,
        city: "sf".parse().unwrap(),
        version: 1,
        account,
        created_at: Timestamp::UNIX_EPOCH,
    };
    Payer { customer, orderer }
}

fn value(label: &str, value: &str) -> BillingField {
    BillingField {
        label: label.to_owned(),
        value: value.to_owned(),
    }
}

fn order() -> Order {
    Order {
        city: "sf".parse().unwrap(),
        pickup_at: "2026-05-29T08:30:00".parse().unwrap(),
        pickup: north(0.0),
        dropoff: Some(north(0.1)),
        amount_minor: 5_000,
        is_for_other_passenger: true,
        details: InvoiceDetails {
            cost_centre: "A".to_owned(),
            fields: vec![value("Room", "12"), value("Patient", "P-7")],
        },
    }
}

fn limits(cost_centre: &str, max_ride_minor: i64) -> OrdererLimits {
    OrdererLimits {
        cost_centre: Some(cost_centre.to_owned()),
        max_ride_minor: Some(max_ride_minor),
    }
}

fn member(limits: OrdererLimits, orders_for_others: bool) -> Payer {
    clinic(Orderer::Member(Member {
        id: MemberId(Uuid::from_u128(2)),
        contact: "+14155550100".to_owned(),
        limits,
        orders_for_others,
        created_at: Timestamp::UNIX_EPOCH,
    }))
}

#[test]
fn the_fields_of_an_order_get_the_order_of_the_customer() {
    let details = clinic(Orderer::Operator).authorize(&order()).unwrap();
    assert_eq!(details.cost_centre, "A");
    assert_eq!(
        details.fields,
        [value("Patient", "P-7"), value("Room", "12")]
    );
}

#[test]
fn the_rules_of_a_customer_apply_to_operators_too() {
    use OrderRefused as R;
    type Case = (fn(&mut Order), OrderRefused);
    let wrong_form = R::FieldForm {
        label: "Patient".to_owned(),
        example: "P-1".to_owned(),
    };
    let cases: [Case; 10] = [
        (
            |order| order.city = "la".parse().unwrap(),
            R::OtherCity(order().city),
        ),
        (
            |order| order.pickup_at = "2026-05-29T20:00:00".parse().unwrap(),
            R::OutsideHours("06:00 to 20:00".to_owned()),
        ),
        (
            |order| order.pickup = north(0.2),
            R::OutsideAreas("Clinic".to_owned()),
        ),
        (|order| order.amount_minor += 1, R::OverLimit),
        (
            |order| order.details.cost_centre.clear(),
            R::CostCentreMissing,
        ),
        (
            |order| order.details.cost_centre.push('x'),
            R::CostCentreNotAllowed,
        ),
        (
            |order| order.details.fields[1].value.clear(),
            R::FieldMissing("Patient".to_owned()),
        ),
        (|order| order.details.fields[1].value.push('7'), wrong_form),
        (
            |order| order.details.fields[0].label.push('s'),
            R::FieldUnknown("Rooms".to_owned()),
        ),
        (
            |order| order.details.fields.push(value("Room", "13")),
            R::FieldUnknown("Room".to_owned()),
        ),
    ];
    let mut payer = clinic(Orderer::Operator);
    for (change, expected) in cases {
        let mut order = order();
        change(&mut order);
        assert_eq!(payer.authorize(&order), Err(expected));
    }
    payer.customer.account.is_blocked = true;
    assert_eq!(payer.authorize(&order()), Err(R::Blocked));
}

#[test]
fn a_member_has_their_own_limits_within_those_of_the_customer() {
    use OrderRefused as R;
    for (payer, named, amount_minor, expected) in [
        (member(limits("B", 9_000), true), "", 5_000, Ok("B")),
        (
            member(limits("B", 9_000), true),
            "",
            5_001,
            Err(R::OverLimit),
        ),
        (
            member(limits("B", 1_000), true),
            "",
            1_001,
            Err(R::OverLimit),
        ),
        (
            member(limits("B", 1_000), true),
            "A",
            1,
            Err(R::CostCentreNotAllowed),
        ),
        (
            member(limits("C", 1_000), true),
            "",
            1,
            Err(R::CostCentreRemoved),
        ),
        (member(limits("B", 1_000), false), "", 1, Err(R::ForOthers)),
    ] {
        let mut order = order();
        order.amount_minor = amount_minor;
        order.details.cost_centre = named.to_owned();
        let found = payer.authorize(&order).map(|details| details.cost_centre);
        assert_eq!(found, expected.map(str::to_owned));
    }
}

#[test]
fn a_voucher_needs_no_fields_and_is_valid_on_its_first_and_last_date() {
    let first = "2026-05-29".parse().unwrap();
    let last = "2026-05-30".parse().unwrap();
    let payer = clinic(Orderer::Voucher(Voucher {
        id: Uuid::from_u128(3).into(),
        title: "Party".to_owned(),
        code: VoucherCode::new([0; 10]),
        limits: limits("B", 5_000),
        max_uses: Some(1),
        budget_minor: None,
        first_date: Some(first),
        last_date: Some(last),
        created_at: Timestamp::UNIX_EPOCH,
        ended_at: None,
    }));
    for (day, refusal) in [
        (28, Some(OrderRefused::VoucherNotYetValid(first))),
        (29, None),
        (30, None),
        (31, Some(OrderRefused::VoucherExpired(last))),
    ] {
        let order = Order {
            pickup_at: format!("2026-05-{day}T19:59:00").parse().unwrap(),
            details: InvoiceDetails::default(),
            ..order()
        };
        assert_eq!(payer.authorize(&order).err(), refusal, "{day}");
    }
}
