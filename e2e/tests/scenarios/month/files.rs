//! Saves what the customers and the bookkeeper get.

use std::path::Path;

use hexcab_e2e::eventually;
use hexcab_testkit::SmtpServer;

use super::CITY_ID;
use crate::customers::Office;

const BOOKS: [&str; 7] = [
    "sales",
    "shifts",
    "documents",
    "open_items",
    "journal",
    "datev",
    "quickbooks",
];
/// The folders of the books, with the last day of each. The school is overdue on 23 December.
const PERIODS: [(&str, &str); 2] = [("2026-11", "30"), ("2026-12", "23")];

pub async fn save_all(office: &Office<'_>, mail: &SmtpServer, folder: &Path) {
    let documents = save_invoices(office, &folder.join("invoices")).await;
    // The last one is the school's reminder.
    save_mails(mail, documents + 1, &folder.join("mail")).await;
    for (month, last_day) in PERIODS {
        let period = format!("city={CITY_ID}&from={month}-01&to={month}-{last_day}");
        for file in BOOKS {
            let path = format!("/v1/operator/books/file?{period}&file={file}");
            let saved = folder.join(format!("books/{month}/{file}.csv"));
            save(&saved, &office.download(&path).await);
        }
    }
}

/// Returns the number of invoices and credit notes.
async fn save_invoices(office: &Office<'_>, folder: &Path) -> usize {
    let listed = office.get("invoices").await;
    let invoices = listed["invoices"].as_array().expect("invoices");
    for invoice in invoices {
        let number = invoice["number"].as_str().expect("a number");
        let url = invoice["url"].as_str().expect("a page");
        let page = office.download(url).await;
        save(&folder.join(format!("{number}.html")), &page);
        for format in ["pdf", "csv", "xml"] {
            let file = office
                .download(&format!("{url}/file?format={format}"))
                .await;
            save(&folder.join(format!("{number}.{format}")), &file);
        }
    }
    invoices.len()
}

async fn save_mails(server: &SmtpServer, count: usize, folder: &Path) {
    let mails = eventually(&format!("{count} e-mails have arrived"), || async {
        Some(server.received()).filter(|mails| mails.len() >= count)
    })
    .await;
    for (number, mail) in (1..).zip(mails) {
        let text = mail.lines.join("\r\n");
        save(&folder.join(format!("{number:02}.eml")), text.as_bytes());
    }
}

pub fn save(file: &Path, content: &[u8]) {
    std::fs::create_dir_all(file.parent().expect("a folder")).unwrap();
    std::fs::write(file, content).unwrap();
}
