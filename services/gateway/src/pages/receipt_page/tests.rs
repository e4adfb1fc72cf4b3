//! Tests of the page: its texts in several languages, escaping, and the drawing of the route.

use hexcab_cities::messages::ReceiptLanguages;
use hexcab_proto::{
    common::v1::LatLng,
    payment::v1::{CreditNote, ReceiptPlace, ReceiptRide, ReceiptRoute, ReceiptStop},
};

use super::*;
use crate::pages::language::PreferredLanguages;

fn built_in(language: &str) -> Locale {
    Locale::new(
        ReceiptLanguages::built_in(),
        &PreferredLanguages::new("", language),
    )
}

fn usd(amount_minor: i64) -> Option<Money> {
    Some(Money {
        currency_code: "USD".to_owned(),
        amount_minor,
    })
}

fn at(seconds: i64) -> Option<prost_types::Timestamp> {
    Some(prost_types::Timestamp { seconds, nanos: 0 })
}

/// A ride in San Francisco on 30 May 2008, of which a part was refunded.
fn receipt() -> Receipt {
    let line = |label: &str, minor| ReceiptLine {
        label: label.to_owned(),
        amount: usd(minor),
        extra_kind: String::new(),
    };
    let place = |lat_e7, lon_e7| LatLng { lat_e7, lon_e7 };
    let way = [
        (377_800_000, -1_224_100_000),
        (377_750_000, -1_224_100_000),
        (377_700_000, -1_224_200_000),
    ];
    Receipt {
        kind: ReceiptKind::Receipt.into(),
        number: "SF-2008-000042".to_owned(),
        issue_time: at(1_212_184_800),
        time_zone: "America/Los_Angeles".to_owned(),
        company: Some(ReceiptCompany {
            name: "<b>Cabs & \"Sons\"</b>".to_owned(),
            address: vec!["1 Market St".to_owned()],
            tax_id: "12-3456789".to_owned(),
            contact: String::new(),
        }),
        lines: vec![
            line("base", 220),
            line("distance", 99_780),
            line("<i>new</i>", 100),
            line("tax", 3_253),
        ],
        total: usd(103_353),
        tax: usd(3_253),
        tax_bp: 325,
        payment_method: PaymentMethod::Card.into(),
        owed: usd(0),
        ride: Some(ReceiptRide {
            city_name: "San Francisco".to_owned(),
            product_name: "Standard".to_owned(),
            start_time: at(1_212_183_000),
            end_time: at(1_212_184_800),
            distance_m: 4_249,
            duration_s: 780,
            surge_bp: 10_000,
            priced_by: PricedBy::Quote.into(),
        }),
        route: Some(ReceiptRoute {
            pickup: Some(place(way[0].0, way[0].1)),
            dropoff: Some(place(way[2].0, way[2].1)),
            line: way.map(|(lat, lon)| place(lat, lon)).to_vec(),
            ..ReceiptRoute::default()
        }),
        tip: usd(200),
        credit_notes: vec![CreditNote {
            number: "SF-2008-000043".to_owned(),
            total: usd(-500),
            issue_time: at(1_212_184_900),
            page_path: "/receipts/abc".to_owned(),
            ..CreditNote::default()
        }],
        ..Receipt::default()
    }
}

fn addresses() -> Addresses {
    Addresses {
        pickup: Some("1 <Market> Street".to_owned()),
        ..Addresses::default()
    }
}

#[test]
fn a_page_shows_the_receipt_in_the_readers_language() {
    let english = render(&receipt(), &addresses(), &built_in("en"));
    for text in [
        "<h1>Receipt</h1>",
        "SF-2008-000042",
        "30 May 2008, 14:30–15:00",
        "4.2 km",
        "997.80",
        "1,033.53 USD",
        "3.25 %",
        "Paid by card",
        "Tip: 2.00 USD",
        "Total and tip: 1,035.53 USD",
        "Refunded: 5.00 USD",
        "href=\"../receipts/abc\"",
        "<polyline class=\"way\"",
    ] {
        assert!(english.contains(text), "{text} is not in {english}");
    }
    let german = render(&receipt(), &addresses(), &built_in("de"));
    for text in [
        "<h1>Quittung</h1>",
        "30. Mai 2008, 14:30–15:00",
        "4,2 km",
        "1.033,53 USD",
        "Trinkgeld: 2,00 USD",
    ] {
        assert!(german.contains(text), "{text} is not in {german}");
    }
}

#[test]
fn texts_of_people_and_files_stay_texts() {
    let page = render(&receipt(), &addresses(), &built_in("en"));
    assert!(
        page.contains("&lt;b&gt;Cabs &amp; &quot;Sons&quot;&lt;/b&gt;"),
        "{page}"
    );
    assert!(page.contains("&lt;i&gt;new&lt;/i&gt;"), "{page}");
    assert!(page.contains("1 &lt;Market&gt; Street"), "{page}");
    assert!(!page.contains("<b>") && !page.contains("<i>"), "{page}");
}

#[test]
fn a_ride_in_the_car_of_a_partner_fleet_names_its_company() {
    let carried = Receipt {
        carrier: Some(ReceiptCompany {
            name: "Acme & Co".to_owned(),
            address: vec!["2 Dock Road".to_owned(), "Oakland".to_owned()],
            tax_id: "98-7654321".to_owned(),
            contact: String::new(),
        }),
        ..receipt()
    };
    let page = render(&carried, &addresses(), &built_in("en"));
    let row =
        "<dt>Driven by</dt><dd>Acme &amp; Co<br>2 Dock Road<br>Oakland<br>Tax ID: 98-7654321</dd>";
    assert!(page.contains(row), "{page}");
    let own = render(&receipt(), &addresses(), &built_in("en"));
    assert!(!own.contains("Driven by"), "{own}");
}

#[test]
fn chosen_places_replace_the_nearest_addresses() {
    let place = |name: &str, address: &str, entrance: &str| {
        Some(ReceiptPlace {
            name: name.to_owned(),
            address: address.to_owned(),
            entrance: entrance.to_owned(),
        })
    };
    let stop = |place| ReceiptStop { point: None, place };
    let ordered = Receipt {
        passenger_name: "Ada <Berger>".to_owned(),
        route: Some(ReceiptRoute {
            pickup_place: place("Hotel <Post>", "2 Main St", "Yard"),
            stops: vec![stop(place("3 Oak St", "3 Oak St", "")), stop(None)],
            dropoff_place: place("", "", "Gate 2"),
            ..ReceiptRoute::default()
        }),
        ..receipt()
    };
    let nearest = Addresses {
        stops: vec![Some("5 Oak St".to_owned()), Some("7 Elm St".to_owned())],
        dropoff: Some("9 Pine St".to_owned()),
        ..addresses()
    };
    let page = render(&ordered, &nearest, &built_in("en"));
    let rows = [
        ("Passenger", "Ada &lt;Berger&gt;"),
        ("From", "Hotel &lt;Post&gt;<br>2 Main St<br>Yard"),
        ("Stop", "3 Oak St"),
        ("Stop", "7 Elm St"),
        ("To", "9 Pine St<br>Gate 2"),
    ]
    .map(|(name, text)| format!("<div><dt>{name}</dt><dd>{text}</dd></div>"));
    assert!(page.contains(&rows.concat()), "{page}");
}

#[test]
fn a_page_says_what_decided_the_price_and_what_the_tax_is_a_part_of() {
    let line = |label: &str, minor, extra_kind: &str| ReceiptLine {
        label: label.to_owned(),
        amount: usd(minor),
        extra_kind: extra_kind.to_owned(),
    };
    let page = |priced_by: PricedBy, language| {
        let metered = Receipt {
            lines: vec![
                line("ride", 2_000, ""),
                line("tax", 200, ""),
                line("Toll", 877, "toll"),
                line("rounding", -2, ""),
            ],
            total: usd(3_075),
            tax: usd(200),
            tax_bp: 1_000,
            taxed: usd(2_200),
            payment_method: PaymentMethod::Terminal.into(),
            ride: Some(ReceiptRide {
                priced_by: priced_by.into(),
                ..ReceiptRide::default()
            }),
            ..receipt()
        };
        render(&metered, &addresses(), &built_in(language))
    };
    for (language, text) in [
        ("en", "Ride <small>by distance driven</small>"),
        ("en", "Tax <small>10 % of 20.00</small>"),
        ("en", "Toll <small>without tax</small></th><td>8.77"),
        ("en", "Rounding</th><td>−0.02"),
        ("en", "Paid by card in the car</th><td>30.75"),
        ("de", "Maut <small>ohne Steuer</small>"),
    ] {
        let page = page(PricedBy::DrivenWay, language);
        assert!(page.contains(text), "{text} is not in {page}");
    }
    assert!(!page(PricedBy::DrivenWay, "en").contains("taximeter"));
    assert!(page(PricedBy::Taximeter, "en").contains("by the taximeter"));
}

#[test]
fn a_receipt_that_was_not_paid_is_an_invoice() {
    let unpaid = Receipt {
        owed: usd(103_353),
        route: None,
        ..receipt()
    };
    let page = render(&unpaid, &addresses(), &built_in("en"));
    assert!(
        page.contains("<h1>Invoice</h1>") && page.contains("Still to be paid"),
        "{page}"
    );
    assert!(
        !page.contains("Paid by card") && !page.contains("<svg"),
        "{page}"
    );
}

#[test]
fn a_city_translates_the_page_and_what_it_leaves_out_is_english() {
    let french = r#"
        [receipt]
        base = "Prise <en> charge"
        tax = "TVA"
        [receipt_page]
        language = "Français"
        receipt = "Reçu d'une course"
        months = "janvier, février, mars, avril, mai, juin, juillet, août, septembre, octobre, novembre, décembre"
        decimal_separator = ","
        thousands_separator = " "
    "#;
    let italian = "[receipt_page]\nmonths = \"gennaio\"\ndate = \"{day}/{month}/{year}\"";
    let city = tempfile::tempdir().unwrap();
    let folder = city.path().join("messages");
    std::fs::create_dir(&folder).unwrap();
    std::fs::write(folder.join("fr.toml"), french).unwrap();
    std::fs::write(folder.join("it.toml"), italian).unwrap();
    let languages = ReceiptLanguages::load(city.path().to_str().unwrap());
    let page = |accepted| {
        let locale = Locale::new(&languages, &PreferredLanguages::new("", accepted));
        render(&receipt(), &addresses(), &locale)
    };
    for (accepted, text) in [
        ("fr-CA", "<html lang=\"fr\">"),
        (
            "fr",
            "<title>Reçu d&#39;une course SF-2008-000042 – &lt;b&gt;Cabs &amp; ",
        ),
        ("fr", "Prise &lt;en&gt; charge"),
        ("fr", "TVA <small>3,25 %"),
        ("fr", "30 mai 2008"),
        ("fr", "1 033,53 USD"),
        ("fr", "Distance <small>4,2 km"),
        ("fr", "Paid by card"),
        ("it", "30/5/2008"),
        ("es", "<h1>Receipt</h1>"),
        ("en", "lang=\"de\">Deutsch</a>"),
        ("en", "lang=\"fr\">Français</a>"),
        ("en", "lang=\"it\">it</a>"),
    ] {
        let page = page(accepted);
        assert!(page.contains(text), "{text} is not in {page}");
    }
}

#[test]
fn a_route_of_any_size_fits_into_the_drawing() {
    let place = |lat_e7, lon_e7| LatLng { lat_e7, lon_e7 };
    let known = Addresses {
        fastest_way: vec![place(377_000_000, 1), place(377_010_000, 1)],
        ..Addresses::default()
    };
    for line in [
        vec![],
        vec![place(0, 0), place(0, 0)],
        vec![place(899_999_999, 0), place(899_999_000, 1)],
        vec![
            place(-400_000_000, -700_000_000),
            place(700_000_000, 1_700_000_000),
        ],
    ] {
        let route = ReceiptRoute {
            pickup: Some(place(377_000_000, 1)),
            dropoff: Some(place(377_000_000, 1)),
            line,
            ..ReceiptRoute::default()
        };
        assert!(tiles(&route, &known.fastest_way).len() <= 8);
        let drawing = map::draw(&route, &known, &built_in("en")).unwrap();
        let (_, points) = drawing.split_once("points=\"").unwrap();
        let points = points.split_once('"').unwrap().0;
        for point in points.split(' ') {
            let (x, y) = point.split_once(',').unwrap();
            let x: f64 = x.parse().unwrap();
            let y: f64 = y.parse().unwrap();
            assert!(
                (0.0..=640.0).contains(&x) && (0.0..=260.0).contains(&y),
                "{drawing}"
            );
        }
        assert!(drawing.len() < 5_000, "{drawing}");
    }
}

#[test]
fn a_route_lies_on_the_map_if_the_city_has_one() {
    let on_map = Addresses {
        tiles: tiles(&receipt().route.unwrap(), &[]),
        ..addresses()
    };
    let page = render(&receipt(), &on_map, &built_in("en"));
    assert!(page.contains("href=\"../map/14/2620/6332.svg\""), "{page}");
    assert!(!page.contains("class=\"grid\""), "{page}");
    let bare = render(&receipt(), &addresses(), &built_in("en"));
    assert!(bare.contains("class=\"grid\"") && !bare.contains("<image"));
}

#[test]
fn a_page_names_the_driver_the_plate_and_the_product_in_its_language() {
    let mut known = receipt();
    known.ride.as_mut().unwrap().product_name = "Accessible".to_owned();
    let route = known.route.as_mut().unwrap();
    route.driver_first_name = "<Tom>".to_owned();
    route.plate = "7ABC123".to_owned();
    let page = render(&known, &addresses(), &built_in("de"));
    for text in [
        "<dt>Fahrer</dt><dd>&lt;Tom&gt; · 7ABC123</dd>",
        "Barrierefrei · San Francisco",
    ] {
        assert!(page.contains(text), "{text} is not in {page}");
    }
    assert!(!render(&receipt(), &addresses(), &built_in("de")).contains("<dt>Fahrer"));
}

#[test]
fn the_policy_allows_only_the_style_of_the_page() {
    let hash = STANDARD.encode(Sha256::digest(STYLE));
    assert!(policy().contains(&format!("style-src 'sha256-{hash}'")));
    let page = render(&receipt(), &addresses(), &built_in("en"));
    assert!(page.contains(&format!("<style>{STYLE}</style>")));
    for forbidden in ["<script", "style=\"", "src=", "http"] {
        assert!(!page.contains(forbidden), "{forbidden}");
    }
}

#[test]
fn the_notes_of_a_settlement_claim_no_movement_of_money() {
    let page = |receipt: &Receipt| render(receipt, &Addresses::default(), &built_in("en"));
    let debit_note = page(&Receipt {
        kind: ReceiptKind::DebitNote.into(),
        receipt_number: "SF-2008-000001".to_owned(),
        lines: vec![ReceiptLine {
            label: ADJUSTMENT.to_owned(),
            amount: usd(400),
            extra_kind: String::new(),
        }],
        total: usd(400),
        credit_notes: Vec::new(),
        ..receipt()
    });
    assert!(
        debit_note.contains("Adjustment: Receipt SF-2008-000001"),
        "{debit_note}"
    );
    assert!(!debit_note.contains("your bank"), "{debit_note}");

    let raised_and_lowered = page(&Receipt {
        credit_notes: [400, -400]
            .map(|minor| CreditNote {
                total: usd(minor),
                ..CreditNote::default()
            })
            .into(),
        ..receipt()
    });
    for text in ["Debit note: 4.00 USD", "Credit note: 4.00 USD"] {
        assert!(raised_and_lowered.contains(text), "{raised_and_lowered}");
    }
}
