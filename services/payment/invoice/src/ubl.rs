//! The electronic invoice: EN 16931 in the syntax UBL 2.1. It declares XRechnung 3.0, the German
//! profile, if the document has all that this profile demands.
//!
//! The order of the elements is that of the UBL schema. `BT-…` and `BR-…` name the terms and rules
//! of the standard. After a change, run `./dev e-invoice`.

use hexcab_text::{joined, plain};
use hexcab_types::{BasisPoints, Currency};

use self::xml::{Xml, aggregate, basic, basic_with};
use crate::{
    Document, Header, Kind, Line, Party, Period, RateTotal,
    locale::{Locale, decimal, percent},
    sheet,
};

mod xml;

const EN_16931: &str = "urn:cen.eu:en16931:2017";
const XRECHNUNG: &str = "urn:cen.eu:en16931:2017#compliant#urn:xeinkauf.de:kosit:xrechnung_3.0";
const BUSINESS_PROCESS: &str = "urn:fdc:peppol.eu:2017:poacc:billing:01:1.0";
const NAMESPACE: &str = "urn:oasis:names:specification:ubl:schema:xsd";

/// Why a document has no electronic invoice. An issued document never changes, so each remedy helps
/// only later ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum FileError {
    #[error(
        "an electronic invoice needs the company's name, country and tax id, and this document was issued without one of them; use its PDF, and complete [company] in city.toml for later invoices"
    )]
    SellerIncomplete,
    #[error(
        "an electronic invoice needs the customer's name and country, and this document was issued without one of them; use its PDF, and complete the customer's address for later invoices"
    )]
    BuyerIncomplete,
    #[error("EN 16931 allows two decimals, and {0} has more; use the PDF or the CSV file")]
    TooManyDecimals(Currency),
}

pub fn check(header: &Header) -> Result<(), FileError> {
    let Header { seller, buyer, .. } = header;
    if !are_given([&seller.name, &seller.country, &seller.tax_id]) {
        Err(FileError::SellerIncomplete)
    } else if !are_given([&buyer.name, &buyer.country]) {
        Err(FileError::BuyerIncomplete)
    } else if header.currency.minor_digits() > 2 {
        Err(FileError::TooManyDecimals(header.currency))
    } else {
        Ok(())
    }
}

fn are_given<const N: usize>(texts: [&str; N]) -> bool {
    texts.iter().all(|text| !plain(text).is_empty())
}

fn is_xrechnung(header: &Header) -> bool {
    let is_complete = |party: &Party| are_given([&party.post_code, &party.town, &party.email]);
    is_complete(&header.seller)
        && is_complete(&header.buyer)
        && are_given([&header.seller.phone, buyer_reference(header)])
}

/// XRechnung demands one (BR-DE-15), but only authorities have one of their own.
fn buyer_reference(header: &Header) -> &str {
    if are_given([&header.buyer_reference]) {
        &header.buyer_reference
    } else {
        &header.customer_number
    }
}

pub fn write(document: &Document) -> Result<String, FileError> {
    let header = &document.header;
    check(header)?;
    let locale = Locale::get(header.language);
    let bank_details = header
        .payee_account()
        .map_or("", |account| &account.details);
    let terms = joined([&sheet::payment_terms(document, locale), bank_details], " ");
    let lines = (1..).zip(&document.lines);
    let content = Xml::from_iter([
        heading(header),
        aggregate("AccountingSupplierParty", [seller(&header.seller)]),
        aggregate("AccountingCustomerParty", [buyer(header)]),
        payment_means(header),
        aggregate("PaymentTerms", [basic("Note", &terms)]),
        totals(document),
        lines
            .map(|(position, item)| line(header, position, item))
            .collect(),
    ]);
    let root = match header.kind {
        Kind::Invoice { .. } => "Invoice",
        Kind::CreditNote { .. } => "CreditNote",
    };
    Ok(format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<{root} xmlns=\"{NAMESPACE}:{root}-2\" \
         xmlns:cac=\"{NAMESPACE}:CommonAggregateComponents-2\" \
         xmlns:cbc=\"{NAMESPACE}:CommonBasicComponents-2\">\n{}</{root}>\n",
        content.indented()
    ))
}

/// The elements before the parties.
fn heading(header: &Header) -> Xml {
    let specification = if is_xrechnung(header) {
        XRECHNUNG
    } else {
        EN_16931
    };
    let mut elements = vec![
        basic("CustomizationID", specification),
        basic("ProfileID", BUSINESS_PROCESS),
        basic("ID", &header.number),
        basic("IssueDate", &header.issued_on.to_string()),
    ];
    elements.extend(match &header.kind {
        Kind::Invoice { due_on } => [
            basic("DueDate", &due_on.to_string()),
            basic("InvoiceTypeCode", "380"),
        ],
        // In a note, text between two `#` is the code of its subject (BR-CL-08).
        Kind::CreditNote { reason, .. } => [
            basic("CreditNoteTypeCode", "381"),
            basic("Note", &reason.replace('#', "＃")),
        ],
    });
    elements.extend([
        basic("DocumentCurrencyCode", header.currency.code()),
        basic("BuyerReference", buyer_reference(header)),
        period(header.period),
    ]);
    if let Kind::CreditNote {
        invoice_number,
        invoice_issued_on,
        ..
    } = &header.kind
    {
        let invoice = [
            basic("ID", invoice_number),
            basic("IssueDate", &invoice_issued_on.to_string()),
        ];
        let reference = aggregate("InvoiceDocumentReference", invoice);
        elements.push(aggregate("BillingReference", [reference]));
    }
    Xml::from_iter(elements)
}

fn period(period: Period) -> Xml {
    aggregate(
        "InvoicePeriod",
        [
            basic("StartDate", &period.first_day.to_string()),
            basic("EndDate", &period.last_day.to_string()),
        ],
    )
}

fn seller(party: &Party) -> Xml {
    let (identifier, registration) = match party.vat_id() {
        Some(id) => ("", tax_registration(&id, "VAT")),
        // A seller without a VAT id needs another identifier (BR-CO-26).
        None => (party.tax_id.as_str(), tax_registration(&party.tax_id, "FC")),
    };
    let contact = [
        basic("Name", &party.name),
        basic("Telephone", &party.phone),
        basic("ElectronicMail", &party.email),
    ];
    aggregate(
        "Party",
        [
            identity(party, identifier, registration),
            aggregate("Contact", contact),
        ],
    )
}

fn buyer(header: &Header) -> Xml {
    // The standard has no term for the national tax number of a buyer.
    let registration = header
        .buyer
        .vat_id()
        .map(|id| tax_registration(&id, "VAT"))
        .unwrap_or_default();
    let identity = identity(&header.buyer, &header.customer_number, registration);
    aggregate("Party", [identity])
}

fn identity(party: &Party, identifier: &str, tax_registration: Xml) -> Xml {
    Xml::from_iter([
        basic_with("EndpointID", " schemeID=\"EM\"", &party.email),
        aggregate("PartyIdentification", [basic("ID", identifier)]),
        postal_address(party),
        tax_registration,
        aggregate("PartyLegalEntity", [basic("RegistrationName", &party.name)]),
    ])
}

fn postal_address(party: &Party) -> Xml {
    let mut lines = party.street_lines().into_iter();
    aggregate(
        "PostalAddress",
        [
            basic("StreetName", &lines.next().unwrap_or_default()),
            basic("AdditionalStreetName", &lines.next().unwrap_or_default()),
            basic("CityName", &party.town),
            basic("PostalZone", &party.post_code),
            aggregate("AddressLine", [basic("Line", &joined(lines, ", "))]),
            aggregate("Country", [basic("IdentificationCode", &party.country)]),
        ],
    )
}

fn tax_registration(id: &str, scheme: &str) -> Xml {
    aggregate(
        "PartyTaxScheme",
        [basic("CompanyID", id), tax_scheme(scheme)],
    )
}

fn tax_scheme(scheme: &str) -> Xml {
    aggregate("TaxScheme", [basic("ID", scheme)])
}

fn payment_means(header: &Header) -> Xml {
    // The codes of UNTDID 4461.
    const NOT_DEFINED: &str = "1";
    const CREDIT_TRANSFER: &str = "30";
    const SEPA_CREDIT_TRANSFER: &str = "58";

    let Some(account) = header
        .payee_account()
        .filter(|account| !account.iban.is_empty())
    else {
        return aggregate("PaymentMeans", [basic("PaymentMeansCode", NOT_DEFINED)]);
    };
    let code = if header.currency == Currency::Eur {
        SEPA_CREDIT_TRANSFER
    } else {
        CREDIT_TRANSFER
    };
    let payee = [
        basic("ID", &account.iban),
        basic("Name", &account.holder),
        aggregate("FinancialInstitutionBranch", [basic("ID", &account.bic)]),
    ];
    aggregate(
        "PaymentMeans",
        [
            basic("PaymentMeansCode", code),
            basic("PaymentID", &header.number),
            aggregate("PayeeFinancialAccount", payee),
        ],
    )
}

fn amount(name: &str, minor: i64, currency: Currency) -> Xml {
    let attribute = format!(" currencyID=\"{currency}\"");
    basic_with(name, &attribute, &decimal(minor, currency, '.'))
}

fn totals(document: &Document) -> Xml {
    let header = &document.header;
    let amount = |name, minor| amount(name, minor, header.currency);
    let no_vat_reason = Locale::get(header.language).no_vat_reason;
    let subtotal = |total: &RateTotal| {
        aggregate(
            "TaxSubtotal",
            [
                amount("TaxableAmount", total.net_minor),
                amount("TaxAmount", total.tax_minor),
                aggregate("TaxCategory", tax_category(total.rate, no_vat_reason)),
            ],
        )
    };
    let tax = [
        amount("TaxAmount", document.tax_minor),
        document.rates.iter().map(subtotal).collect(),
    ];
    let sums = [
        amount("LineExtensionAmount", document.net_minor),
        amount("TaxExclusiveAmount", document.net_minor),
        amount("TaxInclusiveAmount", document.gross_minor),
        amount("PayableAmount", document.gross_minor),
    ];
    Xml::from_iter([
        aggregate("TaxTotal", tax),
        aggregate("LegalMonetaryTotal", sums),
    ])
}

/// Lines without VAT are exempt (`E`). The category for amounts outside the scope of VAT (`O`)
/// would describe a toll better, but it must not stand on an invoice with taxed lines (BR-O-11).
fn tax_category(rate: BasisPoints, no_vat_reason: &str) -> [Xml; 4] {
    let is_exempt = rate == BasisPoints(0);
    [
        basic("ID", if is_exempt { "E" } else { "S" }),
        basic("Percent", &percent(rate, '.')),
        basic(
            "TaxExemptionReason",
            if is_exempt { no_vat_reason } else { "" },
        ),
        tax_scheme("VAT"),
    ]
}

fn line(header: &Header, position: usize, line: &Line) -> Xml {
    let (name, quantity) = match header.kind {
        Kind::Invoice { .. } => ("InvoiceLine", "InvoicedQuantity"),
        Kind::CreditNote { .. } => ("CreditNoteLine", "CreditedQuantity"),
    };
    let day = line.item.ride.local_time.date();
    let price = amount("PriceAmount", line.net_minor, header.currency);
    aggregate(
        name,
        [
            basic("ID", &position.to_string()),
            // C62 is the unit "one".
            basic_with(quantity, " unitCode=\"C62\"", "1"),
            amount("LineExtensionAmount", line.net_minor, header.currency),
            basic("AccountingCost", &line.item.cost_centre.code),
            period(Period {
                first_day: day,
                last_day: day,
            }),
            item(line, Locale::get(header.language)),
            aggregate("Price", [price]),
        ],
    )
}

fn item(Line { item, .. }: &Line, locale: &Locale) -> Xml {
    let time = locale.day_and_time(
        item.ride.local_time,
        hexcab_types::conventions::Conventions::default(),
    );
    let properties = sheet::details(&item.ride, locale)
        .into_iter()
        .filter(|detail| !detail.label.is_empty())
        .map(|detail| {
            let property = [basic("Name", &detail.label), basic("Value", &detail.value)];
            aggregate("AdditionalItemProperty", property)
        });
    aggregate(
        "Item",
        [
            basic("Description", &joined([time, sheet::way(&item.ride)], ", ")),
            basic("Name", locale.item_name(item.kind)),
            aggregate("ClassifiedTaxCategory", tax_category(item.tax_rate, "")),
            properties.collect(),
        ],
    )
}

#[cfg(test)]
mod tests;
