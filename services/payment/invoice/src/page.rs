//! The page of a document, for a phone, a desk and paper. It has no script and loads nothing.
//!
//! Invariant: every text from a person or a file goes through [`escaped`].

use hexcab_text::escaped;

use crate::{
    Document, Format, Kind,
    sheet::{Amounts, Group, Labelled, Row, Sheet},
};

/// The gateway's `Content-Security-Policy` allows only the first `<style>` of the page.
const PAGE_STYLE: &str = include_str!("page/style.css");

/// What the page shows besides the document.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PageOptions {
    /// What is left to pay of an invoice. With `None`, the page does not say.
    pub open_minor: Option<i64>,
    pub downloads: Vec<Download>,
    /// The address to which the button "Pay by card" posts. It is shown while something is open.
    pub pay_action: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Download {
    pub format: Format,
    pub href: String,
}

/// The whole HTML of a document.
pub fn page(document: &Document, options: &PageOptions) -> String {
    let sheet = Sheet::new(document);
    let notes: String = sheet
        .notes
        .iter()
        .map(|note| format!("<p>{}</p>", escaped(note)))
        .collect();
    format!(
        "<!doctype html><html lang=\"{tag}\"><head><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\
         <meta name=\"color-scheme\" content=\"light dark\"><meta name=\"robots\" content=\"noindex\">\
         <title>{title} {number} – {company}</title><style>{PAGE_STYLE}</style></head><body><main>\
         <header>{seller}<div><h1>{title}</h1><p class=\"number\">{number}</p></div></header>\
         {actions}<div class=\"parties\">{buyer}{facts}</div>{table}{sums}\
         <section>{notes}{bank_account}</section><footer>{imprint}</footer></main></body></html>",
        tag = sheet.locale.tag,
        title = sheet.title,
        number = escaped(&sheet.number),
        company = escaped(&document.header.seller.name),
        seller = address(&sheet.seller),
        actions = actions(document, &sheet, options),
        buyer = address(&sheet.buyer),
        facts = list(&sheet.facts),
        table = table(&sheet),
        sums = sums(&sheet),
        bank_account = list(&sheet.bank_account),
        imprint = escaped(&sheet.imprint),
    )
}

fn address(lines: &[String]) -> String {
    let Some((name, rest)) = lines.split_first() else {
        return String::new();
    };
    let rest: String = rest
        .iter()
        .map(|line| format!("<br>{}", escaped(line)))
        .collect();
    format!(
        "<address><strong>{}</strong>{rest}</address>",
        escaped(name)
    )
}

fn list(facts: &[Labelled]) -> String {
    if facts.is_empty() {
        return String::new();
    }
    let entries: String = facts
        .iter()
        .map(|Labelled { label, value }| {
            format!("<dt>{}</dt><dd>{}</dd>", escaped(label), escaped(value))
        })
        .collect();
    format!("<dl>{entries}</dl>")
}

/// What is open, the button to pay it, and the downloads.
fn actions(document: &Document, sheet: &Sheet, options: &PageOptions) -> String {
    let locale = sheet.locale;
    let is_invoice = matches!(document.header.kind, Kind::Invoice { .. });
    let is_settled = options.open_minor.is_some_and(|open| open <= 0);
    let mut html = match options.open_minor.filter(|_| is_invoice) {
        None => String::new(),
        Some(_) if is_settled => format!("<p class=\"settled\">{}</p>", locale.settled),
        Some(open) => {
            let amount = locale.money(open, document.header.currency);
            format!("<p class=\"open\">{}: {amount}</p>", locale.open)
        }
    };
    if let Some(action) = &options.pay_action
        && is_invoice
        && !is_settled
    {
        html += &format!(
            "<form method=\"post\" action=\"{}\"><button>{}</button></form>",
            escaped(action),
            locale.pay_by_card
        );
    }
    for Download { format, href } in &options.downloads {
        let name = match format {
            Format::Pdf => "PDF",
            Format::Csv => "CSV",
            Format::Xml => locale.electronic_invoice,
        };
        html += &format!("<a href=\"{}\" download>{name}</a>", escaped(href));
    }
    if html.is_empty() {
        html
    } else {
        format!("<div class=\"actions\">{html}</div>")
    }
}

fn table(sheet: &Sheet) -> String {
    let locale = sheet.locale;
    let headings: String = [
        ("position", locale.position),
        ("time", locale.date),
        ("description", locale.description),
        ("rate", locale.vat),
        ("net", locale.net),
        ("gross", locale.gross),
    ]
    .iter()
    .map(|(class, text)| format!("<th scope=\"col\" class=\"{class}\">{text}</th>"))
    .collect();
    let groups: String = sheet
        .groups
        .iter()
        .map(|rows| group(rows, locale.subtotal))
        .collect();
    format!("<table class=\"lines\"><thead><tr>{headings}</tr></thead>{groups}</table>")
}

fn group(group: &Group, subtotal: &str) -> String {
    let mut html = String::new();
    if let Some(heading) = &group.heading {
        html += &format!(
            "<tr class=\"group\"><th scope=\"rowgroup\" colspan=\"6\">{}</th></tr>",
            escaped(heading)
        );
    }
    html.extend(group.rows.iter().map(row));
    if let Some(amounts) = &group.subtotal {
        html += &format!(
            "<tr class=\"subtotal\"><th scope=\"row\" colspan=\"4\">{subtotal}</th>{}</tr>",
            amount_cells(amounts)
        );
    }
    format!("<tbody>{html}</tbody>")
}

fn row(row: &Row) -> String {
    format!(
        "<tr><td class=\"position\">{}</td><td class=\"time\">{}</td>\
         <td class=\"description\">{} <small>{}</small></td><td class=\"rate\">{}</td>{}</tr>",
        row.position,
        row.time,
        escaped(&row.description),
        escaped(&row.details),
        row.rate,
        amount_cells(&row.amounts),
    )
}

fn amount_cells(Amounts { net, gross }: &Amounts) -> String {
    format!("<td class=\"net\">{net}</td><td class=\"gross\">{gross}</td>")
}

fn sums(sheet: &Sheet) -> String {
    let row = |Labelled { label, value }: &Labelled| {
        format!("<tr><th scope=\"row\">{label}</th><td>{value}</td></tr>")
    };
    format!(
        "<table class=\"sums\">{}{}</table>",
        sheet.sums.iter().map(row).collect::<String>(),
        row(&sheet.total)
    )
}

#[cfg(test)]
mod tests;
