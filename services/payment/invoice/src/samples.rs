//! Documents for tests.

use chrono::NaiveDate;
use hexcab_types::{BasisPoints, Currency};

use crate::{
    BankAccount, CostCentre, Document, Field, Header, Item, ItemKind, Kind, Language, Party,
    Period, Ride,
};

pub fn day(day_of_march: u32) -> NaiveDate {
    NaiveDate::from_ymd_opt(2027, 3, day_of_march).unwrap()
}

pub fn header() -> Header {
    Header {
        kind: Kind::Invoice {
            due_on: "2027-04-15".parse().unwrap(),
        },
        number: "EX-INV-2027-000001".into(),
        issued_on: "2027-04-01".parse().unwrap(),
        period: Period {
            first_day: day(1),
            last_day: day(31),
        },
        language: Language::English,
        currency: Currency::Eur,
        seller: Party {
            name: "Example Cabs Ltd".into(),
            address: vec!["5 Depot Lane".into(), "12345 Exampletown".into()],
            post_code: "12345".into(),
            town: "Exampletown".into(),
            country: "DE".into(),
            tax_id: "DE123456789".into(),
            email: "invoices@cabs.example".into(),
            phone: "+49 30 23125000".into(),
        },
        bank_account: Some(BankAccount {
            holder: "Example Cabs Ltd".into(),
            iban: "DE02120300000000202051".into(),
            bic: "BYLADEM1001".into(),
            details: String::new(),
        }),
        buyer: Party {
            name: "Example Clinic".into(),
            address: vec!["Accounts payable".into(), "Südstraße 2".into()],
            post_code: "12347".into(),
            town: "Exampletown".into(),
            country: "DE".into(),
            tax_id: "DE987654321".into(),
            email: "accounts@clinic.example".into(),
            phone: String::new(),
        },
        customer_number: "10001".into(),
        buyer_reference: "04011000-12345-03".into(),
    }
}

pub fn ride(day_of_march: u32, rate_bp: u32, gross_minor: i64) -> Item {
    let trip = format!("00000000-0000-7000-8000-{day_of_march:012}");
    Item {
        kind: ItemKind::Ride,
        ride: Ride {
            trip: trip.parse().unwrap(),
            local_time: day(day_of_march).and_hms_opt(8, 5, 0).unwrap(),
            pickup: "1 Station Road".into(),
            stops: Vec::new(),
            destination: "Example Clinic".into(),
            passenger: String::new(),
            fields: vec![Field {
                label: "Order number".into(),
                value: "A-17".into(),
            }],
        },
        cost_centre: cost_centre("4100", "Dialysis"),
        tax_rate: BasisPoints(rate_bp),
        gross_minor,
    }
}

fn cost_centre(code: &str, name: &str) -> CostCentre {
    CostCentre {
        code: code.into(),
        name: name.into(),
    }
}

/// It has three rates, two cost centres and a line without one.
pub fn invoice() -> Document {
    let items = vec![
        Item {
            cost_centre: cost_centre("4200", "Radiology"),
            ..ride(2, 700, 1999)
        },
        ride(9, 1900, 11_900),
        ride(3, 700, 2140),
        Item {
            kind: ItemKind::Extras,
            ..ride(3, 0, 350)
        },
        Item {
            kind: ItemKind::CancellationFee,
            cost_centre: CostCentre::default(),
            ..ride(20, 0, 500)
        },
    ];
    Document::new(header(), items).unwrap()
}

pub fn credit_note() -> Document {
    let invoice = header();
    let header = Header {
        kind: Kind::CreditNote {
            invoice_number: invoice.number.clone(),
            invoice_issued_on: invoice.issued_on,
            reason: "The car was late".into(),
        },
        number: "EX-INV-2027-000002".into(),
        ..invoice
    };
    let mut fee = Item {
        kind: ItemKind::NoShowFee,
        cost_centre: CostCentre::default(),
        ..ride(4, 1900, 500)
    };
    fee.ride.stops = vec!["Pharmacy".into(), "Bakery".into()];
    Document::new(header, vec![ride(3, 700, 2140), fee]).unwrap()
}

/// A German invoice with 300 rides.
pub fn month() -> Document {
    let header = Header {
        language: Language::German,
        ..header()
    };
    let items = (0..300).map(|index| {
        let rate_bp = if index % 10 == 0 { 1900 } else { 700 };
        Item {
            cost_centre: cost_centre(&format!("4{}00", index % 3), "Station"),
            ..ride(1 + index % 31, rate_bp, i64::from(890 + index * 37))
        }
    });
    Document::new(header, items.collect()).unwrap()
}

/// An invoice and a credit note in which every text that a person can enter is `text`.
pub fn with_every_text(text: &str) -> [Document; 2] {
    [invoice(), credit_note()].map(|mut document| {
        let header = &mut document.header;
        let mut texts = vec![&mut header.buyer_reference];
        for party in [&mut header.seller, &mut header.buyer] {
            party.address.resize(4, String::new());
            texts.extend([&mut party.name, &mut party.post_code, &mut party.town]);
            texts.extend(party.address.iter_mut().chain([&mut party.tax_id]));
        }
        if let Some(account) = &mut header.bank_account {
            texts.extend([&mut account.holder, &mut account.details]);
        }
        if let Kind::CreditNote { reason, .. } = &mut header.kind {
            texts.push(reason);
        }
        for item in document.lines.iter_mut().map(|line| &mut line.item) {
            texts.extend([&mut item.cost_centre.code, &mut item.cost_centre.name]);
            let ride = &mut item.ride;
            texts.extend([&mut ride.pickup, &mut ride.destination, &mut ride.passenger]);
            texts.extend(&mut ride.stops);
            for field in &mut ride.fields {
                texts.extend([&mut field.label, &mut field.value]);
            }
        }
        for entered in texts {
            text.clone_into(entered);
        }
        document
    })
}
