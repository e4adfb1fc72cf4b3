//! The texts that a person reads on a document. The page and the PDF lay out the same [`Sheet`], so
//! they cannot differ in what they say.

use hexcab_text::{joined, plain};
use hexcab_types::conventions::Conventions;

use crate::{
    BankAccount, CostCentre, Document, Header, Item, ItemKind, Kind, Line, Party, Ride,
    locale::Locale,
};

pub struct Sheet {
    pub locale: &'static Locale,
    pub title: &'static str,
    pub number: String,
    /// The name, and the lines of the address.
    pub seller: Vec<String>,
    pub buyer: Vec<String>,
    pub facts: Vec<Labelled>,
    pub groups: Vec<Group>,
    /// The net total, and the VAT of each rate.
    pub sums: Vec<Labelled>,
    pub total: Labelled,
    pub notes: Vec<String>,
    pub bank_account: Vec<Labelled>,
    /// The seller's name, tax id and contact.
    pub imprint: String,
}

pub struct Labelled {
    pub label: String,
    pub value: String,
}

impl Labelled {
    fn new(label: &str, value: &str) -> Self {
        Self {
            label: plain(label),
            value: plain(value),
        }
    }
}

/// The rows of one cost centre.
pub struct Group {
    /// `None` if the document has no cost centres.
    pub heading: Option<String>,
    pub rows: Vec<Row>,
    /// `None` for the only group of a document.
    pub subtotal: Option<Amounts>,
}

pub struct Row {
    pub position: usize,
    pub time: String,
    pub description: String,
    /// The passenger and the fields.
    pub details: String,
    pub rate: String,
    pub amounts: Amounts,
}

pub struct Amounts {
    pub net: String,
    pub gross: String,
}

impl Sheet {
    pub fn new(document: &Document) -> Self {
        let header = &document.header;
        let locale = Locale::in_country(header.language, &header.seller.country);
        let is_abroad = header.seller.country != header.buyer.country;
        let total = locale.money(document.gross_minor, header.currency);
        Self {
            locale,
            title: locale.title(&header.kind),
            number: plain(&header.number),
            seller: address(&header.seller, is_abroad),
            buyer: address(&header.buyer, is_abroad),
            facts: facts(header, locale),
            groups: groups(document, locale),
            sums: sums(document, locale),
            total: Labelled::new(locale.total, &total),
            notes: notes(document, locale),
            bank_account: header
                .payee_account()
                .map(|account| bank_account(account, locale))
                .unwrap_or_default(),
            imprint: imprint(&header.seller, locale),
        }
    }
}

fn address(party: &Party, with_country: bool) -> Vec<String> {
    let mut lines = party.postal_lines();
    lines.extend(with_country.then(|| plain(&party.country)));
    lines.retain(|line| !line.is_empty());
    lines
}

fn facts(header: &Header, locale: &Locale) -> Vec<Labelled> {
    let first_day = locale.day(header.period.first_day);
    let last_day = locale.day(header.period.last_day);
    let period = if first_day == last_day {
        first_day
    } else {
        format!("{first_day} – {last_day}")
    };
    let by_kind = match &header.kind {
        Kind::Invoice { due_on } => Labelled::new(locale.due_on, &locale.day(*due_on)),
        Kind::CreditNote {
            invoice_number,
            invoice_issued_on,
            ..
        } => Labelled::new(
            locale.corrected_invoice,
            &format!("{invoice_number} ({})", locale.day(*invoice_issued_on)),
        ),
    };
    with_values([
        Labelled::new(locale.date, &locale.day(header.issued_on)),
        Labelled::new(locale.period, &period),
        by_kind,
        Labelled::new(locale.customer_number, &header.customer_number),
        Labelled::new(locale.buyer_reference, &header.buyer_reference),
        Labelled::new(locale.buyer_tax_id, &header.buyer.tax_id),
    ])
}

fn with_values(facts: impl IntoIterator<Item = Labelled>) -> Vec<Labelled> {
    facts
        .into_iter()
        .filter(|fact| !fact.value.is_empty())
        .collect()
}

fn groups(document: &Document, locale: &Locale) -> Vec<Group> {
    let amounts = |lines: &[Line]| {
        let net_minor = lines.iter().map(|line| line.net_minor).sum();
        let gross_minor = lines.iter().map(|line| line.item.gross_minor).sum();
        Amounts {
            net: locale.amount(net_minor, document.header.currency),
            gross: locale.amount(gross_minor, document.header.currency),
        }
    };
    let conventions = Conventions::new(&document.header.seller.country);
    let mut positions = 1..;
    document
        .lines
        .chunk_by(|a, b| a.item.cost_centre.code == b.item.cost_centre.code)
        .map(|lines| {
            let is_only = lines.len() == document.lines.len();
            let rows = lines.iter().zip(&mut positions).map(|(line, position)| {
                let own_amounts = amounts(std::slice::from_ref(line));
                row(position, &line.item, own_amounts, locale, conventions)
            });
            Group {
                heading: heading(&lines[0].item.cost_centre, is_only, locale),
                rows: rows.collect(),
                subtotal: (!is_only).then(|| amounts(lines)),
            }
        })
        .collect()
}

fn heading(centre: &CostCentre, is_only: bool, locale: &Locale) -> Option<String> {
    if centre.code.is_empty() {
        return (!is_only).then(|| locale.no_cost_centre.to_owned());
    }
    let code = format!("{} {}", locale.cost_centre, centre.code);
    Some(joined([&code, &centre.name], " – "))
}

fn row(
    position: usize,
    item: &Item,
    amounts: Amounts,
    locale: &Locale,
    conventions: Conventions,
) -> Row {
    let way = way(&item.ride);
    let description = if item.kind == ItemKind::Ride && !way.is_empty() {
        way
    } else {
        joined([locale.item_name(item.kind), way.as_str()], ": ")
    };
    let details = details(&item.ride, locale)
        .into_iter()
        .map(|detail| format!("{}: {}", detail.label, detail.value));
    Row {
        position,
        time: locale.day_and_time(item.ride.local_time, conventions),
        description,
        details: joined(details, " · "),
        rate: locale.rate(item.tax_rate),
        amounts,
    }
}

/// Pickup, stops and destination. It is empty if the rider was erased before the invoice.
pub fn way(ride: &Ride) -> String {
    let places = std::iter::once(&ride.pickup).chain(&ride.stops);
    joined(places.chain([&ride.destination]), " → ")
}

/// The passenger and the fields.
pub fn details(ride: &Ride, locale: &Locale) -> Vec<Labelled> {
    let passenger = Labelled::new(locale.passenger, &ride.passenger);
    let fields = ride
        .fields
        .iter()
        .map(|field| Labelled::new(&field.label, &field.value));
    with_values([passenger].into_iter().chain(fields))
}

fn sums(document: &Document, locale: &Locale) -> Vec<Labelled> {
    let money = |minor| locale.money(minor, document.header.currency);
    let mut sums = vec![Labelled::new(locale.net_total, &money(document.net_minor))];
    for total in &document.rates {
        let label = locale
            .vat_on
            .replace("{rate}", &locale.rate(total.rate))
            .replace("{net}", &money(total.net_minor));
        sums.push(Labelled::new(&label, &money(total.tax_minor)));
    }
    sums
}

fn notes(document: &Document, locale: &Locale) -> Vec<String> {
    let mut notes = Vec::new();
    if document.rates.iter().any(|total| total.rate.0 == 0) {
        notes.push(locale.no_vat_reason.to_owned());
    }
    if let Kind::CreditNote { reason, .. } = &document.header.kind
        && !plain(reason).is_empty()
    {
        notes.push(joined([locale.reason, reason], ": "));
    }
    notes.push(payment_terms(document, locale));
    notes
}

/// The sentence that says what to pay, or what is credited.
pub fn payment_terms(document: &Document, locale: &Locale) -> String {
    let header = &document.header;
    let sentence = match &header.kind {
        Kind::Invoice { due_on } => locale
            .please_pay
            .replace("{date}", &locale.day(*due_on))
            .replace("{number}", &header.number),
        Kind::CreditNote { invoice_number, .. } => {
            locale.credited.replace("{number}", invoice_number)
        }
    };
    let total = locale.money(document.gross_minor, header.currency);
    plain(&sentence.replace("{total}", &total))
}

fn bank_account(account: &BankAccount, locale: &Locale) -> Vec<Labelled> {
    let characters: Vec<char> = account.iban.chars().collect();
    let blocks = characters.chunks(4).map(String::from_iter);
    with_values([
        Labelled::new(locale.account_holder, &account.holder),
        Labelled::new("IBAN", &joined(blocks, " ")),
        Labelled::new("BIC", &account.bic),
        Labelled::new(locale.bank_details, &account.details),
    ])
}

fn imprint(seller: &Party, locale: &Locale) -> String {
    let tax_id = match seller.vat_id() {
        Some(id) => format!("{} {id}", locale.vat_id),
        None if seller.tax_id.is_empty() => String::new(),
        None => format!("{} {}", locale.tax_number, seller.tax_id),
    };
    joined([&seller.name, &tax_id, &seller.email, &seller.phone], " · ")
}
